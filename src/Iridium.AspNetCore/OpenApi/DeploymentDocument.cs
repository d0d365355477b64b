using System.Text.Json.Nodes;
using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Http;
using Iridium.Client.Http;

namespace Iridium.AspNetCore.OpenApi;

/// <summary>
/// The OpenAPI document of one deployment: each function can be called or sent, for a key or for the singleton.
/// </summary>
internal static class DeploymentDocument
{
    /// <summary>Returns the template for <see cref="DeploymentHandle.GetOpenApiAsync"/>.</summary>
    public static string TemplateOf(
        ApiRequest request,
        Deployment deployment,
        ApiParameter[] callParameters,
        ApiParameter[] sendParameters
    )
    {
        var builder = new OpenApiBuilder();
        (string, string)[] targets = deployment.Kind == ProgramKind.Service ? [("/{key}", ""), ("", "Singleton")] : [];
        foreach ((string key, string suffix) in targets)
        {
            string path = $"{Uri.EscapeDataString(deployment.Name)}{key}/$function";
            ApiRoute call = ApiRoute.Post($"call$function{suffix}", $"/call/{path}", IridiumRoles.Call);
            ApiRoute send = ApiRoute.Post($"send$function{suffix}", $"/send/{path}", IridiumRoles.Call);
            builder.AddOperation(call.WithParameters([.. callParameters]));
            builder.AddOperation(send.WithParameters([.. sendParameters]).WithStatus(202).Produces<AcceptedCall>());
        }
        JsonObject document = builder.Build(
            request,
            deployment.Name,
            $"{deployment.Version}",
            $"The functions of {deployment.File}."
        );
        foreach (JsonNode operation in document["paths"]!.AsObject().Select(path => path.Value!["post"]!))
        {
            operation["parameters"] = new JsonArray([
                .. operation["parameters"]!.AsArray().Select(one => Share("parameters", (string)one!["name"]!, one)),
            ]);
            JsonNode responses = operation["responses"]!;
            responses["4XX"] = Share("responses", "Rejected", responses["4XX"]!);
            responses["5XX"] = Share("responses", "Unavailable", responses["5XX"]!);
        }
        return document.ToJsonString();

        // What all functions have in common would otherwise be two thirds of the document.
        JsonObject Share(string kind, string name, JsonNode part)
        {
            (document["components"]![kind] ??= new JsonObject())[name] = part.DeepClone();
            return new JsonObject { ["$ref"] = $"#/components/{kind}/{name}" };
        }
    }
}
