using System.Text.Json.Nodes;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;

namespace Iridium.AspNetCore.OpenApi;

/// <summary>The OpenAPI document of the route table.</summary>
internal static class ApiDocument
{
    public static JsonObject Describe(ApiRequest request, IEnumerable<ApiRoute> routes)
    {
        var builder = new OpenApiBuilder();
        foreach (ApiRoute route in routes)
        {
            JsonObject operation = builder.AddOperation(
                route.Method,
                route.Pattern,
                route.Name,
                route.Parameters,
                route.Body is null ? null : builder.SchemaOf(route.Body),
                route.Status,
                route.Result is null ? null : builder.SchemaOf(route.Result),
                route.IsStream ? "text/event-stream" : MediaTypeOf(route.Result),
                MediaTypeOf(route.Body)
            );
            if (route.StartsJob)
                operation["responses"]!["202"] = OpenApiBuilder.Response(
                    "The job has been started.",
                    "application/json",
                    builder.SchemaOf(typeof(JobDescription))
                );
            operation["summary"] = route.Summary;
            string roles = string.Join(" or ", RoleNames.Of(route.Roles));
            string binding = route.IsClusterWide ? ", not bound to a tenant" : "";
            operation["description"] = route.Identify is null ? $"Needs the role {roles}{binding}." : "Needs no token.";
            if (route.Identify is not null)
                operation["security"] = new JsonArray();
        }
        return builder.Build(
            request,
            "Iridium",
            "v1",
            "Calls and manages durable Python programs. Errors are RFC 9457 problem details."
        );
    }

    private static string MediaTypeOf(Type? type) => type == typeof(Stream) ? ApiRoute.BinaryType : "application/json";
}
