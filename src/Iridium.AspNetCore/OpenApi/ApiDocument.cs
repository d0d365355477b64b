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
            JsonObject operation = builder.AddOperation(route);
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
}
