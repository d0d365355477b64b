using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Iridium.Palladium;

/// <summary>How .NET values are named and shaped in Python, in a process and over HTTP alike.</summary>
internal static class PythonJson
{
    public static JsonSerializerOptions Default { get; } = MakeDefault();

    private static JsonSerializerOptions MakeDefault()
    {
        var options = new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
            PropertyNameCaseInsensitive = true,
            NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
            TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
            Converters = { new JsonStringEnumConverter(), new TupleConverter() },
        };
        options.MakeReadOnly();
        return options;
    }
}
