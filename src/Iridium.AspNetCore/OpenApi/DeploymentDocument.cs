using System.Text.Json.Nodes;
using Iridium.AspNetCore.Http;
using Iridium.Palladium;

namespace Iridium.AspNetCore.OpenApi;

/// <summary>
/// The OpenAPI document of one deployment: each function can be called or sent, for a key or for the singleton.
/// </summary>
internal static class DeploymentDocument
{
    /// <param name="receipt">The type of a send's response.</param>
    public static JsonObject Describe(
        ApiRequest request,
        Deployment deployment,
        PythonInterface functions,
        ApiParameter[] callParameters,
        ApiParameter[] sendParameters,
        Type receipt
    )
    {
        var builder = new OpenApiBuilder(functions.GetClassSchemas());
        HashSet<string> names = [];
        foreach (PythonFunction function in deployment.Kind == ProgramKind.Service ? functions.Functions : [])
        {
            string name = string.Concat(
                function
                    .Name.Split('_', StringSplitOptions.RemoveEmptyEntries)
                    .Select(word => char.ToUpperInvariant(word[0]) + word[1..])
            );
            name = string.Concat(name.Where(char.IsAsciiLetterOrDigit));
            if (!names.Add(name))
                names.Add(name = $"{name}_{names.Count}");
            JsonObject arguments = function.GetArgumentsSchema();
            bool hasBody =
                arguments["properties"]!.AsObject().Count > 0 || arguments["additionalProperties"] is JsonObject;
            JsonObject? body = hasBody ? builder.AddSchema($"{name}Arguments", arguments) : null;
            foreach ((string key, string suffix) in new[] { ("/{key}", ""), ("", "Singleton") })
            {
                string path = $"{Uri.EscapeDataString(deployment.Name)}{key}/{Uri.EscapeDataString(function.Name)}";
                Document(
                    function,
                    builder.AddOperation(
                        "POST",
                        $"/call/{path}",
                        $"call{name}{suffix}",
                        callParameters,
                        body?.DeepClone().AsObject(),
                        200,
                        function.GetResultSchema()
                    )
                );
                Document(
                    function,
                    builder.AddOperation(
                        "POST",
                        $"/send/{path}",
                        $"send{name}{suffix}",
                        sendParameters,
                        body?.DeepClone().AsObject(),
                        202,
                        builder.SchemaOf(receipt)
                    )
                );
            }
        }
        return builder.Build(
            request,
            deployment.Name,
            $"{deployment.Version}",
            functions.Documentation ?? $"The functions of {deployment.File}."
        );
    }

    private static void Document(PythonFunction function, JsonObject operation)
    {
        operation["summary"] = function.Signature;
        if (function.Documentation is { } text)
            operation["description"] = text;
    }
}
