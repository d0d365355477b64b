using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Iridium.Palladium.Exchange;

/// <summary>The default rules for naming .NET members in Python.</summary>
internal static class Naming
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
