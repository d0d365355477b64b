using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Iridium.Palladium;

namespace Iridium.Actors.Operations;

/// <summary>
/// Reads an event's JSON as the type that <c>AddEvent</c> has declared, so that a handler gets the dates and decimals
/// which the stubs promise, whichever way the event has come.
/// </summary>
internal static class DeclaredData
{
    /// <summary>Accepts only JSON from which a declared type loses nothing, and to which it adds nothing.</summary>
    private static readonly JsonSerializerOptions Exact = new(PythonJson.Default)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        RespectRequiredConstructorParameters = true,
    };

    /// <param name="mismatch">How the JSON differs from the type, if it does.</param>
    /// <returns>Null if it has another shape, as an event of another release of the application can.</returns>
    /// <exception cref="ArgumentException">A name follows another convention, as <c>dueDate</c> does.</exception>
    public static object? Read(byte[] json, Type declared, out string? mismatch)
    {
        mismatch = null;
        try
        {
            return JsonSerializer.Deserialize(json, declared, Exact);
        }
        catch (JsonException different)
        {
            CheckNames(JsonElement.Parse(json), declared);
            mismatch = different.Message;
            return null;
        }
        // Some types can only be written, such as an interface.
        catch (Exception unreadable) when (unreadable is NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <remarks>
    /// Releases add, remove and change properties, but all of them convert names to snake case. So a declared name that
    /// was not converted is the publisher's mistake.
    /// </remarks>
    private static void CheckNames(JsonElement json, Type declared)
    {
        JsonTypeInfo type = Exact.GetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared);
        switch (type.Kind, json.ValueKind)
        {
            case (JsonTypeInfoKind.Enumerable, JsonValueKind.Array):
                foreach (JsonElement item in json.EnumerateArray())
                    CheckNames(item, type.ElementType!);
                break;
            case (JsonTypeInfoKind.Dictionary, JsonValueKind.Object):
                foreach (JsonProperty entry in json.EnumerateObject())
                    CheckNames(entry.Value, type.ElementType!);
                break;
            case (JsonTypeInfoKind.Object, JsonValueKind.Object):
                foreach (JsonProperty given in json.EnumerateObject())
                {
                    if (Find(given.Name) is { } property)
                        CheckNames(given.Value, property.PropertyType);
                    else if (
                        Find(JsonNamingPolicy.SnakeCaseLower.ConvertName(given.Name.Replace('-', '_'))) is { } meant
                    )
                        throw new ArgumentException(
                            $"The event's data does not match its declaration. Write '{meant.Name}' in place of "
                                + $"'{given.Name}'."
                        );
                }
                break;
        }

        JsonPropertyInfo? Find(string name) =>
            type.Properties.FirstOrDefault(property => property.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
    }
}
