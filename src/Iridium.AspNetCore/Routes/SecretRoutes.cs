using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore.Routes;

/// <summary>The body that sets a secret. It is not a record, so that no <c>ToString</c> shows its value.</summary>
internal sealed class SecretRequest
{
    public required string Value { get; init; }

    public required string Host { get; init; }

    public required string Header { get; init; }
}

/// <summary>Sets, lists and deletes a tenant's secrets. No route returns a value.</summary>
internal sealed class SecretRoutes(IServiceProvider services)
{
    private const string Secret = "/secrets/{name}";

    private const int MaxBodyBytes = 64 << 10;

    public ApiRoute[] All =>
        [
            new(
                "listSecrets",
                "GET",
                "/secrets",
                IridiumRoles.Read | IridiumRoles.Deploy,
                "Lists the tenant's secrets, without their values.",
                ApiHandler.Json(ListAsync)
            )
            {
                Parameters = [Page.After, Page.Limit],
            },
            new(
                "setSecret",
                "PUT",
                Secret,
                IridiumRoles.Deploy,
                "Stores a secret that programs can send in one header to one host, or replaces it.",
                ApiHandler.NoContent(SetAsync) with
                {
                    Body = typeof(SecretRequest),
                }
            ),
            new(
                "deleteSecret",
                "DELETE",
                Secret,
                IridiumRoles.Deploy,
                "Deletes a secret.",
                ApiHandler.NoContent(DeleteAsync)
            ),
            new(
                "rotateSecrets",
                "POST",
                "/store/rotate-secrets",
                IridiumRoles.Admin,
                "Encrypts all tenants' secrets with the first of the node's keys.",
                ApiHandler.Json(request =>
                    services.GetRequiredService<IIridiumTenants>().RotateSecretsAsync(request.Cancellation)
                )
            )
            {
                IsClusterWide = true,
            },
        ];

    private static async Task<Page<SecretDescription>> ListAsync(ApiRequest request)
    {
        IReadOnlyList<SecretDescription> secrets = await request.Client.Secrets.ListAsync(request.Cancellation);
        return await Page.SkipAndTakeAsync(request, secrets.ToAsyncEnumerable(), secret => secret.Name);
    }

    private static async Task SetAsync(ApiRequest request)
    {
        SecretRequest secret = await request.ReadAsync<SecretRequest>(MaxBodyBytes, "MaxSecretBodyBytes");
        await request.Client.Secrets.SetAsync(
            request.Segment("name"),
            secret.Value,
            secret.Host,
            secret.Header,
            request.Cancellation
        );
        request.AuditDetail = $"for the header {secret.Header} of {secret.Host}";
    }

    private static async Task DeleteAsync(ApiRequest request)
    {
        if (!await request.Client.Secrets.DeleteAsync(request.Segment("name"), request.Cancellation))
            throw ApiProblem.NotFound($"There is no secret '{request.Segment("name")}'.");
    }
}
