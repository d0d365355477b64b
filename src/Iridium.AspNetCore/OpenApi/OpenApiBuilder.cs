using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using Iridium.Runtime.Workers;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Iridium.AspNetCore.OpenApi;

/// <summary>Builds an OpenAPI 3.1 document.</summary>
/// <remarks>
/// Microsoft.AspNetCore.OpenApi needs its own registration and describes .NET endpoints only, not functions that are
/// deployed at run time.
/// </remarks>
internal sealed class OpenApiBuilder
{
    private static readonly ApiParameter Tenant = new(
        AccessGate.TenantHeader,
        "string",
        "The tenant. The default is the one that the identity is bound to, or 'default'.",
        IsHeader: true
    );

    private static readonly JsonSchemaExporterOptions ExporterOptions = new()
    {
        TreatNullObliviousAsNonNullable = true,
        TransformSchemaNode = (context, schema) =>
            context.TypeInfo.Type == typeof(ProgramId) ? new JsonObject { ["type"] = "string" }
            : context.TypeInfo.Type == typeof(byte[])
                ? new JsonObject
                {
                    ["type"] = context.PropertyInfo is null ? "string" : new JsonArray("string", "null"),
                }
            : context.TypeInfo.Type == typeof(TenantIsolation) || context.TypeInfo.Type == typeof(CallId)
                ? new JsonObject { ["type"] = new JsonArray("string", "null") }
            // Not every reader of OpenAPI accepts `true` for a schema that allows any value.
            : schema is JsonValue ? new JsonObject()
            : schema,
    };

    private readonly JsonObject _paths = [];
    private readonly JsonObject _schemas = [];
    private readonly Dictionary<Type, string> _names = [];

    private JsonObject SchemaOf(Type type)
    {
        if (type == typeof(JsonElement))
            return [];
        if (type == typeof(Stream))
            return new JsonObject { ["type"] = "string", ["format"] = "binary" };
        if (type == typeof(JsonObject))
            return new JsonObject { ["type"] = "object" };
        Type? item =
            type.IsArray ? type.GetElementType()
            : type.IsInterface ? type.GenericTypeArguments[0]
            : null;
        if (item is not null)
            return new JsonObject { ["type"] = "array", ["items"] = SchemaOf(item) };
        if (_names.TryGetValue(type, out string? known))
            return Reference(known);

        JsonNode schema = ApiJson.Options.GetJsonSchemaAsNode(type, ExporterOptions);
        Normalize(schema, schema);
        string name = type.IsGenericType ? $"{type.GenericTypeArguments[0].Name}Page" : type.Name;
        _names[type] = _schemas.ContainsKey(name) ? $"{name}-{_schemas.Count}" : name;
        _schemas[_names[type]] = schema;
        return Reference(_names[type]);
    }

    public JsonObject AddOperation(ApiRoute route)
    {
        const string ProblemType = "application/problem+json";
        JsonObject? body = route.Body is null ? null : SchemaOf(route.Body);
        string resultType = route.IsStream ? "text/event-stream" : MediaTypeOf(route.Result);
        var responses = new JsonObject
        {
            [$"{route.Status}"] = Response("Success.", resultType, route.Result),
            ["4XX"] = Response("The request was rejected, or the function failed (422).", ProblemType, typeof(Problem)),
            ["5XX"] = Response(
                "The node is unavailable (503), or the wait timed out (504).",
                ProblemType,
                typeof(Problem)
            ),
        };
        if (route.StartsJob)
            responses["202"] = Response("The job has been started.", "application/json", typeof(JobDescription));
        var operation = new JsonObject
        {
            ["operationId"] = route.Name,
            ["parameters"] = new JsonArray([
                .. RoutePatternFactory
                    .Parse(route.Pattern)
                    .Parameters.Select(segment => Parameter(segment.Name, "path", "string", null)),
                .. route
                    .Parameters.Append(Tenant)
                    .Select(one => Parameter(one.Name, one.IsHeader ? "header" : "query", one.Type, one.Description)),
            ]),
            ["responses"] = responses,
        };
        if (body is not null)
            operation["requestBody"] = new JsonObject
            {
                ["required"] = body.Count > 0,
                ["content"] = Content(MediaTypeOf(route.Body), body),
            };
        (_paths[route.Pattern] ??= new JsonObject())[route.Method.ToLowerInvariant()] = operation;
        return operation;
    }

    public JsonObject Build(ApiRequest request, string title, string version, string description) =>
        new()
        {
            ["openapi"] = "3.1.0",
            ["info"] = new JsonObject
            {
                ["title"] = title,
                ["version"] = version,
                ["description"] = description,
            },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = request.BaseUrl }),
            ["security"] = new JsonArray(new JsonObject { ["bearer"] = new JsonArray() }, new JsonObject()),
            ["paths"] = _paths,
            ["components"] = new JsonObject
            {
                ["schemas"] = _schemas,
                ["securitySchemes"] = new JsonObject
                {
                    ["bearer"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer" },
                },
            },
        };

    /// <summary>
    /// Inlines the exporter's references, which are relative to the schema and not to the document, and lets responses
    /// gain properties without breaking generated clients.
    /// </summary>
    private static void Normalize(JsonNode? node, JsonNode root)
    {
        if (node is not JsonObject schema)
            return;
        if (schema["$ref"] is JsonValue pointer)
        {
            schema.Remove("$ref");
            JsonNode target = ((string)pointer!).Split('/').Skip(1).Aggregate(root, (parent, name) => parent[name]!);
            foreach ((string name, JsonNode? value) in target.AsObject())
                schema[name] = value?.DeepClone();
        }
        if (schema["additionalProperties"] is JsonValue)
            schema.Remove("additionalProperties");
        SchemaDefaults.Describe(schema);
        foreach ((_, JsonNode? child) in schema)
            Normalize(child, root);
    }

    private static JsonObject Reference(string name) => new() { ["$ref"] = $"#/components/schemas/{name}" };

    private static JsonObject Content(string type, JsonObject schema) =>
        new() { [type] = new JsonObject { ["schema"] = schema } };

    private static string MediaTypeOf(Type? type) => type == typeof(Stream) ? ApiRoute.BinaryType : "application/json";

    private JsonObject Response(string description, string mediaType, Type? content) =>
        content is null
            ? new() { ["description"] = description }
            : new() { ["description"] = description, ["content"] = Content(mediaType, SchemaOf(content)) };

    private static JsonObject Parameter(string name, string place, string type, string? description)
    {
        var parameter = new JsonObject
        {
            ["name"] = name,
            ["in"] = place,
            ["required"] = place == "path",
            ["schema"] = new JsonObject { ["type"] = type },
        };
        if (description is not null)
            parameter["description"] = description;
        return parameter;
    }
}
