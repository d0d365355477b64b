using System.Runtime.InteropServices;
using System.Text.Json;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Exchange;

/// <summary>Lets <see cref="DataConverter{TValue}"/> read JSON, which has dates and bytes as strings.</summary>
internal sealed class JsonDataConverter(JsonSerializerOptions options) : DataConverter<JsonElement>(options)
{
    public static JsonDataConverter Default { get; } = new(PythonJson.Default);

    /// <returns>Null if there is a mismatch.</returns>
    /// <exception cref="NotSupportedException">The type can only be written, as an interface can.</exception>
    /// <exception cref="InvalidOperationException">The same, for a constructor that does not fit.</exception>
    public object? Convert(JsonElement json, Type type, out Mismatch? mismatch)
    {
        mismatch = Find(json, type, nullability: null);
        try
        {
            return mismatch is null ? Deserialize(JsonMarshal.GetRawUtf8Value(json), type) : null;
        }
        catch (JsonException wrong)
        {
            mismatch = new Mismatch(Excerpt.Of(wrong.Path?[1..] ?? ""), "has a value that the host's type cannot hold");
            return null;
        }
    }

    protected override bool IsNone(JsonElement value) => value.ValueKind == JsonValueKind.Null;

    protected override string TypeOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => "dict",
            JsonValueKind.Array => "list",
            JsonValueKind.String => "str",
            JsonValueKind.Number => JsonMarshal.GetRawUtf8Value(value).ContainsAny(".eE"u8) ? "float" : "int",
            _ => "bool",
        };

    protected override string? TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    protected override bool TryGetItems(JsonElement value, string name, out ReadOnlySpan<JsonElement> items)
    {
        items = value.ValueKind == JsonValueKind.Array ? value.EnumerateArray().ToArray() : [];
        return value.ValueKind == JsonValueKind.Array;
    }

    protected override (string Name, JsonElement Key, JsonElement Item)[]? EntriesOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object
            ? [.. value.EnumerateObject().Select(entry => (entry.Name, default(JsonElement), entry.Value))]
            : null;

    /// <summary>All keys are strings, and the serializer rejects one that it cannot parse.</summary>
    protected override Mismatch? FindInKey(JsonElement key, Type type) => null;

    protected override Shape ShapeOfScalar(Type type, string name) =>
        name switch
        {
            "str" or "int" or "bool" => Simple(name, value => TypeOf(value) == name),
            "Decimal" => Number(
                name,
                value => TypeOf(value) is "int" or "float",
                value => DecimalHolds(value.GetRawText())
            ),
            "datetime" when type == typeof(DateTimeOffset) => Simple("a datetime with a time zone", HasZone),
            _ => new Shape(name, (_, _) => null),
        };

    private bool HasZone(JsonElement value) =>
        TextOf(value)?.Split('T') is [_, var time] && time.AsSpan().ContainsAny('Z', '+', '-');
}
