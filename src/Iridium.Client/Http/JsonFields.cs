using System.Text.Json;

namespace Iridium.Client.Http;

/// <summary>
/// Reads the properties of a response. A missing one is empty, so that clients also work with servers of other
/// versions.
/// </summary>
internal static class JsonFields
{
    public static JsonElement Field(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement value) ? value : default;

    public static string? TextOrNull(this JsonElement json, string name) =>
        json.Field(name) is { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } value
            ? value.ToString()
            : null;

    public static string Text(this JsonElement json, string name) => json.TextOrNull(name) ?? "";

    public static long Number(this JsonElement json, string name) =>
        json.Field(name) is { ValueKind: JsonValueKind.Number } value ? value.GetInt64() : 0;

    public static bool Flag(this JsonElement json, string name) => json.Field(name).ValueKind == JsonValueKind.True;

    public static DateTimeOffset? Time(this JsonElement json, string name) =>
        json.Field(name) is { ValueKind: JsonValueKind.String } value ? value.GetDateTimeOffset() : null;

    public static JsonElement[] Items(this JsonElement json) =>
        json.ValueKind == JsonValueKind.Array ? [.. json.EnumerateArray()] : [];

    public static JsonElement[] Items(this JsonElement json, string name) => json.Field(name).Items();

    public static string[] Texts(this JsonElement json, string name) =>
        [.. json.Items(name).Select(item => item.ToString())];
}
