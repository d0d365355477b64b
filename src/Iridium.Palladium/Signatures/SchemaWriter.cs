using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Signatures;

/// <summary>Writes type hints as JSON Schema 2020-12. Classes are written once and referred to by name.</summary>
internal sealed class SchemaWriter
{
    private readonly Dictionary<ClassHint, string> _names = [];

    public SchemaWriter(IEnumerable<ClassHint> classes)
    {
        HashSet<string> taken = [];
        foreach (ClassHint type in classes)
        {
            // OpenAPI allows only ASCII in the names of components, and two modules can have classes of the same name.
            string name = string.Concat(type.Name.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));
            _names[type] = taken.Add(name) ? name : $"{name}.{_names.Count}";
        }
    }

    /// <summary>Writes the classes that other schemas refer to as <c>#/components/schemas/Name</c>.</summary>
    public JsonObject WriteClasses() =>
        new(_names.Select(pair => KeyValuePair.Create<string, JsonNode?>(pair.Value, WriteClass(pair.Key))));

    /// <summary>Describes an object that holds a function's arguments by name.</summary>
    public JsonObject WriteArguments(FunctionSignature function)
    {
        JsonObject schema = WriteFields([
            .. function.Parameters.Where(one => one.Kind is not (ParameterKind.Star or ParameterKind.DoubleStar)),
        ]);
        if (function.Parameters is [.., { Kind: ParameterKind.DoubleStar } rest])
            schema["additionalProperties"] = Write(rest.Type);
        return schema;
    }

    public JsonObject Write(TypeHint hint) =>
        hint switch
        {
            TypeHint.Scalar scalar => WriteScalar(scalar),
            TypeHint.Collection collection => new() { ["type"] = "array", ["items"] = Write(collection.Item) },
            TypeHint.Tuple tuple => WriteTuple(tuple.Items, tuple.Items.Length),
            TypeHint.Mapping mapping => new() { ["type"] = "object", ["additionalProperties"] = Write(mapping.Value) },
            TypeHint.Union([var first, TypeHint.Scalar { Kind: ScalarKind.None }])
                when first is TypeHint.Scalar or TypeHint.Collection or TypeHint.Mapping => AllowNull(Write(first)),
            TypeHint.Union union => new() { ["anyOf"] = new JsonArray([.. union.Options.Select(Write)]) },
            TypeHint.Literal literal => WriteLiteral(literal.Values),
            _ => new() { ["$ref"] = $"#/components/schemas/{_names[((TypeHint.Class)hint).Definition]}" },
        };

    // Client generators map this form to a nullable type, and `anyOf` to a wrapper class.
    private static JsonObject AllowNull(JsonObject schema)
    {
        schema["type"] = new JsonArray((string)schema["type"]!, "null");
        return schema;
    }

    private static JsonObject WriteScalar(TypeHint.Scalar scalar)
    {
        var schema = new JsonObject();
        if (scalar.Type is { } type)
            schema["type"] = type;
        if (scalar.Format is { } format)
            schema["format"] = format;
        return schema;
    }

    private JsonObject WriteTuple(ImmutableArray<TypeHint> items, int required) =>
        new()
        {
            ["type"] = "array",
            ["prefixItems"] = new JsonArray([.. items.Select(Write)]),
            ["items"] = new JsonObject(),
            ["minItems"] = required,
            ["maxItems"] = items.Length,
        };

    private static JsonObject WriteLiteral(ImmutableArray<object?> values)
    {
        var schema = new JsonObject();
        if (values.All(value => value is string))
            schema["type"] = "string";
        else if (values.All(value => value is long))
            schema["type"] = "integer";
        schema["enum"] = new JsonArray([.. values.Distinct().Select(NodeOf)]);
        return schema;
    }

    private JsonObject WriteClass(ClassHint type)
    {
        JsonObject schema = type.Kind switch
        {
            ClassKind.Enum => Write(type.Values),
            ClassKind.NamedTuple => WriteTuple(
                [.. type.Fields.Select(field => field.Type)],
                type.Fields.Count(field => field.IsRequired)
            ),
            _ => WriteFields(type.Fields),
        };
        if (type.Documentation is { } text)
            schema["description"] = text;
        return schema;
    }

    private JsonObject WriteFields(ImmutableArray<Field> fields)
    {
        var properties = new JsonObject();
        foreach (Field field in fields)
        {
            JsonObject property = Write(field.Type);
            if (field.Default is not null)
                property["default"] = NodeOf(field.Default);
            if (field.IsComputed)
                property["readOnly"] = true;
            properties[field.Name] = property;
        }
        var schema = new JsonObject
        {
            ["type"] = "object",
            ["properties"] = properties,
            ["additionalProperties"] = false,
        };
        JsonArray required = [.. fields.Where(field => field.IsRequired).Select(field => NodeOf(field.Name))];
        if (required.Count > 0)
            schema["required"] = required;
        return schema;
    }

    private static JsonNode? NodeOf(object? constant) =>
        constant switch
        {
            string text => text,
            long number => number,
            double number => number,
            bool truth => truth,
            _ => (JsonNode?)null,
        };
}
