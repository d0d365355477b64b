using System.Text.Json;

namespace Iridium.Actors.HostModules;

/// <summary>
/// One node of a tool's JSON Schema. Schemas can come from other servers, so whatever is malformed reads as absent.
/// </summary>
/// <param name="Root">The schema within which references are resolved.</param>
internal readonly record struct ToolSchema(JsonElement Node, JsonElement Root)
{
    /// <summary>References can form a cycle.</summary>
    private const int MaxReferences = 8;

    private static readonly string[] JsonTypes = ["string", "integer", "number", "boolean", "null", "array", "object"];

    public string Description => Text("description");

    /// <summary>The JSON types that the node allows, apart from its alternatives; empty for any.</summary>
    /// <remarks>No value would fit a type that JSON lacks, such as <c>int</c>, so that allows any.</remarks>
    public string[] Types =>
        (Text("type") is { Length: > 0 } type ? [type] : Texts("type")) is var types && types.All(JsonTypes.Contains)
            ? types
            : [];

    /// <summary>As <see cref="Types"/>, or those of the alternatives if each of them has some.</summary>
    public string[] AllowedTypes =>
        Alternatives.Select(alternative => alternative.Resolve().Types).ToArray() is [_, ..] alternatives
        && alternatives.All(types => types.Length > 0)
            ? [.. alternatives.SelectMany(types => types).Distinct()]
            : Types;

    /// <summary>Whether an object can have keys that <see cref="Properties"/> does not list.</summary>
    public bool TakesOthers =>
        this["additionalProperties"].ValueKind switch
        {
            JsonValueKind.False => this["patternProperties"].ValueKind != default,
            JsonValueKind.Undefined => this["properties"].ValueKind == default
                || this["patternProperties"].ValueKind != default
                || Alternatives.Length + Items("allOf").Length > 0,
            _ => true,
        };

    public JsonElement[] Choices =>
        this["const"] is { ValueKind: not JsonValueKind.Undefined } only ? [only] : Items("enum");

    public ToolSchema[] Alternatives => [.. Items("anyOf").Concat(Items("oneOf")).Select(Child)];

    public (string Key, ToolSchema Schema, bool IsRequired)[] Properties
    {
        get
        {
            if (this["properties"] is not { ValueKind: JsonValueKind.Object } properties)
                return [];
            ToolSchema self = this;
            string[] required = Texts("required");
            return
            [
                .. from property in properties.EnumerateObject().DistinctBy(property => property.Name)
                select (property.Name, self.Child(property.Value), required.Contains(property.Name)),
            ];
        }
    }

    public JsonElement this[string keyword] => Member(Node, keyword);

    public static ToolSchema Of(JsonElement root) => new ToolSchema(root, root).Resolve();

    public static JsonElement Member(JsonElement node, string name) =>
        node.ValueKind == JsonValueKind.Object && node.TryGetProperty(name, out JsonElement value) ? value : default;

    public ToolSchema Child(JsonElement node) => new(node, Root);

    public string Text(string keyword) =>
        this[keyword] is { ValueKind: JsonValueKind.String } text ? text.GetString()! : "";

    /// <summary>Follows references to other parts of the schema, and an <c>allOf</c> with one item.</summary>
    public ToolSchema Resolve()
    {
        ToolSchema schema = this;
        for (int count = 0; count < MaxReferences; count++)
        {
            if (schema.Text("$ref") is ['#', .. var pointer])
                schema = Child(pointer.Split('/').Skip(1).Select(Unescape).Aggregate(Root, Member));
            else if (schema.Items("allOf") is [var only])
                schema = Child(only);
            else
                break;
        }
        return schema;
    }

    private static string Unescape(string segment) =>
        Uri.UnescapeDataString(segment).Replace("~1", "/").Replace("~0", "~");

    private JsonElement[] Items(string keyword) =>
        this[keyword] is { ValueKind: JsonValueKind.Array } items ? [.. items.EnumerateArray()] : [];

    private string[] Texts(string keyword) =>
        [.. Items(keyword).Where(item => item.ValueKind == JsonValueKind.String).Select(item => item.GetString()!)];
}
