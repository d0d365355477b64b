using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>The body that sets a secret. It is not a record, so that no <c>ToString</c> shows its value.</summary>
internal sealed class SecretRequest
{
    public required string Value { get; init; }

    public required string Host { get; init; }

    public IReadOnlyList<string>? Paths { get; init; }

    public string? Header { get; init; }

    public string? Template { get; init; }

    [JsonConverter(typeof(BasicConverter))]
    public string? Basic { get; init; }

    public string? Query { get; init; }

    public string? Segment { get; init; }

    [JsonPropertyName("oauth")]
    public OAuthClient? OAuth { get; init; }

    public string? Sign { get; init; }

    /// <summary>Also reads <c>{"username": "ada"}</c>, and <c>true</c> for a value that has the user name.</summary>
    private sealed class BasicConverter : JsonConverter<string>
    {
        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            JsonElement user = JsonElement.ParseValue(ref reader);
            if (
                user.ValueKind == JsonValueKind.Object
                && user.EnumerateObject().Take(2).ToArray() is [{ Name: "username" } only]
            )
                user = only.Value;
            return user.ValueKind switch
            {
                JsonValueKind.String => user.GetString(),
                JsonValueKind.True => "{value}",
                _ => throw new JsonException(),
            };
        }

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value);
    }
}

/// <summary>An item of the list of secrets: what set it, without the value.</summary>
internal sealed record SecretSummary(
    string Name,
    string Host,
    IReadOnlyList<string>? Paths,
    string? Header,
    string? Template,
    string? Basic,
    string? Query,
    string? Segment,
    [property: JsonPropertyName("oauth")] OAuthClient? OAuth,
    string? Sign,
    string Place,
    DateTimeOffset UpdatedAt
)
{
    public static SecretSummary Of(SecretDescription secret)
    {
        SecretUse use = secret.Use;
        return new(
            secret.Name,
            use.Host,
            use.Paths,
            use.Header,
            use.Template,
            use.Basic,
            use.Query,
            use.Segment,
            use.OAuth,
            use.Sign,
            use.Place,
            secret.UpdatedAt
        );
    }
}

/// <summary>Sets, lists and deletes a tenant's secrets. No route returns a value.</summary>
internal sealed class SecretRoutes(IServiceProvider services)
{
    private const string Secret = "/secrets/{name}";

    /// <summary>The body holds one secret, so it does not need the memory that a call's body may take.</summary>
    private static readonly BodyLimit Limit = new(64 << 10, "MaxSecretBodyBytes");

    public ApiRoute[] All =>
        [
            Get("listSecrets", "/secrets", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Lists the tenant's secrets, without their values.")
                .ReturnsPageOfAll(ListAsync, secret => secret.Name),
            Put("setSecret", Secret, IridiumRoles.Deploy)
                .WithSummary(
                    "Stores or replaces a secret for one host, with one of header, basic, query, segment, oauth, sign."
                )
                .Accepts<SecretRequest>()
                .Runs(SetAsync),
            Delete("deleteSecret", Secret, IridiumRoles.Deploy).WithSummary("Deletes a secret.").Runs(DeleteAsync),
            Post("rotateSecrets", "/store/rotate-secrets", IridiumRoles.Admin)
                .WithSummary("Encrypts all tenants' secrets with the first of the node's keys.")
                .AsClusterWide()
                .Returns(request =>
                    services.GetRequiredService<IIridiumTenants>().RotateSecretsAsync(request.Cancellation)
                ),
        ];

    private static async IAsyncEnumerable<SecretSummary> ListAsync(ApiRequest request)
    {
        foreach (SecretDescription secret in await request.Client.Secrets.ListAsync(request.Cancellation))
            yield return SecretSummary.Of(secret);
    }

    private static async Task SetAsync(ApiRequest request)
    {
        SecretRequest secret = await request.ReadAsync<SecretRequest>(Limit);
        var use = new SecretUse
        {
            Host = secret.Host,
            Paths = secret.Paths,
            Header = secret.Header,
            Template = secret.Template,
            Basic = secret.Basic,
            Query = secret.Query,
            Segment = secret.Segment,
            OAuth = secret.OAuth,
            Sign = secret.Sign,
        };
        await request.Client.Secrets.SetAsync(request.Segment("name"), secret.Value, use, request.Cancellation);
    }

    private static async Task DeleteAsync(ApiRequest request)
    {
        if (!await request.Client.Secrets.DeleteAsync(request.Segment("name"), request.Cancellation))
            throw ApiProblem.NotFound($"There is no secret '{request.Segment("name")}'.");
    }
}
