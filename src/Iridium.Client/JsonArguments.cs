using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// All arguments of a call as JSON. Pass it as the only argument of a call, a send or a batch. The tenant's worker
/// checks it against the function's signature, and converts the values to the types that its hints name.
/// </summary>
/// <remarks>
/// If it does not match, the call throws <see cref="ArgumentMismatchException"/>, and creates no instance.
/// </remarks>
/// <param name="json">
/// An array of positional arguments, an object of named ones, or <see langword="default"/> for none. It is copied.
/// </param>
public sealed class JsonArguments(JsonElement json)
{
    internal byte[] Utf8 { get; } =
        json.ValueKind == JsonValueKind.Undefined ? [] : JsonMarshal.GetRawUtf8Value(json).ToArray();

    /// <summary>Writes arguments as an object, in which the positional ones have the keys "0", "1" and so on.</summary>
    internal static string? Write(IReadOnlyList<object?> arguments, IReadOnlyDictionary<string, object?>? named)
    {
        if (Find(arguments, named) is { } json)
            return json.Utf8.Length == 0 ? null : Encoding.UTF8.GetString(json.Utf8);
        OrderedDictionary<string, object?> all = new(
            arguments
                .Select((value, index) => KeyValuePair.Create($"{index}", value))
                .Concat(named?.AsEnumerable() ?? [])
        );
        try
        {
            return JsonSerializer.Serialize(all, PythonJson.Default);
        }
        catch (Exception unsendable)
            when (unsendable is JsonException or NotSupportedException or InvalidOperationException)
        {
            throw new ArgumentException(
                $"An argument cannot be sent: {unsendable.Message}",
                nameof(arguments),
                unsendable
            );
        }
    }

    /// <returns>Null if the arguments are ordinary values.</returns>
    /// <exception cref="ArgumentException">There are further arguments beside the JSON.</exception>
    internal static JsonArguments? Find(
        IReadOnlyList<object?> arguments,
        IReadOnlyDictionary<string, object?>? named
    ) =>
        arguments is [JsonArguments only] && named is not { Count: > 0 } ? only
        : arguments.Any(argument => argument is JsonArguments)
            ? throw new ArgumentException("JsonArguments must be the only argument.", nameof(arguments))
        : null;
}

/// <summary><see cref="JsonArguments"/> do not match the function's signature. Nothing was changed.</summary>
/// <param name="message">The argument, and the type that is expected.</param>
public sealed class ArgumentMismatchException(string message) : ArgumentException(message);
