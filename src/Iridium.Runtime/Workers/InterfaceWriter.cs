using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium;
using Iridium.Palladium.Signatures;

namespace Iridium.Runtime.Workers;

/// <summary>Describes a program's functions in forms that the node can pass on without knowing their hints.</summary>
/// <remarks>
/// Inherited fields and aliases let a source of 40 KB stand for tens of megabytes of schemas, so their size is limited.
/// </remarks>
internal sealed class InterfaceWriter(PythonInterface code)
{
    private const string Components = "#/components/schemas/";

    private const string Placeholder = "$function";

    /// <summary>The node holds a document whole while it sends it.</summary>
    private const int MaxDocumentBytes = 4 << 20;

    /// <summary>Type hints nest up to 32 deep, and each takes two levels of a schema.</summary>
    private static readonly JsonSerializerOptions Format = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = 128,
    };

    private long _bytes;

    public DeploymentInterface Describe() => new(code.Documentation, [.. code.Functions.Select(Describe)]);

    /// <summary>Repeats each path of a template for each function.</summary>
    /// <exception cref="RequestRejectedException">The document would be too large.</exception>
    public byte[] WriteOpenApi(string template)
    {
        JsonObject classes = code.Schemas.WriteClasses();
        JsonObject document = ParseBeside(classes, template);
        JsonObject schemas = document["components"]!["schemas"]!.AsObject();
        JsonObject patterns = document["paths"]!.AsObject();
        JsonObject paths = [];
        document["paths"] = paths;
        if (code.Documentation is { } text)
            document["info"]!["description"] = text;
        foreach ((string name, JsonNode? schema) in classes)
        {
            JsonObject copy = schema!.DeepClone().AsObject();
            SchemaDefaults.Describe(copy);
            schemas[name] = Admit(copy);
        }
        HashSet<string> names = [];
        foreach (FunctionSignature function in patterns.Count > 0 ? code.Functions : [])
        {
            string name = IdentifierOf(function.Name);
            if (!names.Add(name))
                names.Add(name = $"{name}_{names.Count}");
            JsonObject arguments = code.Schemas.WriteArguments(function);
            string? body = null;
            if (arguments["properties"]!.AsObject().Count > 0 || arguments["additionalProperties"] is JsonObject)
            {
                body = schemas.ContainsKey($"{name}Arguments")
                    ? $"{name}Arguments-{schemas.Count}"
                    : $"{name}Arguments";
                SchemaDefaults.Describe(arguments);
                schemas[body] = Admit(arguments);
            }
            foreach ((string pattern, JsonNode? item) in patterns)
            {
                JsonNode path = item!.DeepClone();
                Fill(path["post"]!.AsObject(), function, name, body);
                paths[pattern.Replace(Placeholder, Uri.EscapeDataString(function.Name))] = Admit(path);
            }
        }
        return JsonSerializer.SerializeToUtf8Bytes(document, Format);
    }

    private FunctionDescription Describe(FunctionSignature function)
    {
        JsonObject schema = code.Schemas.WriteArguments(function);
        HashSet<string> required = [.. schema["required"]?.AsArray().Select(name => (string)name!) ?? []];
        IEnumerable<ParameterDescription> parameters =
            from property in schema["properties"]!.AsObject()
            let type = property.Value!["type"]
            select new ParameterDescription(
                property.Key,
                (string?)(type is JsonArray options ? options[0] : type),
                required.Contains(property.Key)
            );
        return new FunctionDescription(function.Name, function.Text, function.Documentation, [.. parameters]);
    }

    /// <summary>A program's classes can have any name, so a schema of the template gives way to a namesake.</summary>
    private static JsonObject ParseBeside(JsonObject classes, string template)
    {
        JsonObject own = JsonNode.Parse(template)!["components"]!["schemas"]!.AsObject();
        string[] taken = [.. own.Select(schema => schema.Key).Where(classes.ContainsKey)];
        foreach (string name in taken)
            template = template.Replace($"\"{Components}{name}\"", $"\"{Components}{name}-api\"");
        JsonObject document = JsonNode.Parse(template)!.AsObject();
        foreach (string name in taken)
        {
            JsonNode schemas = document["components"]!["schemas"]!;
            schemas[$"{name}-api"] = schemas[name]!.DeepClone();
        }
        return document;
    }

    private static string IdentifierOf(string function) =>
        string.Concat(
            function
                .Split('_', StringSplitOptions.RemoveEmptyEntries)
                .SelectMany(word => char.ToUpperInvariant(word[0]) + word[1..])
                .Where(char.IsAsciiLetterOrDigit)
        );

    /// <param name="body">The name of the arguments' schema; null if there are none.</param>
    private void Fill(JsonObject operation, FunctionSignature function, string name, string? body)
    {
        operation["operationId"] = ((string)operation["operationId"]!).Replace(Placeholder, name);
        operation["summary"] = function.Text;
        if (function.Documentation is { } text)
            operation["description"] = text;
        if (body is not null)
        {
            JsonObject content = ContentOf(new JsonObject { ["$ref"] = Components + body });
            operation["requestBody"] = new JsonObject { ["required"] = true, ["content"] = content };
        }
        if (operation["responses"]!["200"] is { } success)
            success["content"] = ContentOf(code.Schemas.Write(function.Result));
    }

    private static JsonObject ContentOf(JsonObject schema) =>
        new() { ["application/json"] = new JsonObject { ["schema"] = schema } };

    private JsonNode Admit(JsonNode part)
    {
        _bytes += JsonSerializer.SerializeToUtf8Bytes(part, Format).Length;
        return _bytes <= MaxDocumentBytes
            ? part
            : throw new RequestRejectedException(
                $"The OpenAPI document would be larger than {MaxDocumentBytes:N0} bytes. "
                    + "Start the names of internal functions with an underscore."
            );
    }
}
