using System.CommandLine;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>The options and environment variables that say which server and tenant a client command is for.</summary>
/// <param name="variable">Reads an environment variable.</param>
internal sealed class ServerOptions(Func<string, string?> variable)
{
    public const string TokenVariable = "IRIDIUM_TOKEN";

    private const string DefaultServer = "http://127.0.0.1:9110";
    private const string ServerVariable = "IRIDIUM_SERVER";
    private const string TenantVariable = "IRIDIUM_TENANT";

    private readonly TextOption _server = new(
        "--server",
        "url",
        $"URL of a node, or of an application's API ({ServerVariable}, default {DefaultServer}); "
            + $"{TokenVariable} holds the token"
    );

    private readonly TextOption _tenant = new(
        "--tenant",
        "name",
        $"The tenant ({TenantVariable}; the default is the token's own, or `default`)"
    );

    public Option[] All => [_server, _tenant];

    public ApiClient Connect(ParseResult words, CancellationToken interrupted)
    {
        string? ValueOf(Option<string> option, string name) =>
            words.GetValue(option) ?? (variable(name) is { Length: > 0 } value ? value : null);

        ApiClient api = Connect(ValueOf(_server, ServerVariable) ?? DefaultServer, interrupted);
        return api with { Tenant = ApiPath.Header(ValueOf(_tenant, TenantVariable), "the tenant") };
    }

    /// <param name="server">
    /// <c>host:port</c> or a URL. Its path is the API's prefix; the default is <c>/api</c>.
    /// </param>
    public ApiClient Connect(string server, CancellationToken interrupted)
    {
        Uri.TryCreate(server.Contains("://") ? server : $"http://{server}", UriKind.Absolute, out Uri? url);
        if (ApiClient.AddressOf(url) is not { } address)
            throw new UserErrorException(
                $"`{server}` is not a server's address",
                "the server",
                $"give host:port or a URL such as {DefaultServer}"
            );
        var http = new HttpClient(ApiClient.CreateHandler([url!])) { Timeout = Timeout.InfiniteTimeSpan };
        return new(http, address, interrupted)
        {
            Token = ApiPath.Header(variable(TokenVariable)?.Trim(), TokenVariable),
        };
    }
}
