using System.Net;
using System.Net.ServerSentEvents;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>Sends requests to the HTTP API of a node or an application.</summary>
/// <remarks>
/// Its methods throw <see cref="ApiException"/> for an error response, and <see cref="UserErrorException"/> if no API
/// replies.
/// </remarks>
internal sealed class ApiClient : IDisposable
{
    public const string DefaultServer = "http://127.0.0.1:9110";

    public const string TokenVariable = "IRIDIUM_TOKEN";

    private readonly HttpClient _http;
    private readonly CancellationToken _interrupted;

    /// <param name="server">
    /// <c>host:port</c> or a URL. Its path is the API's prefix; the default is <c>/api</c>.
    /// </param>
    public ApiClient(string server, string? token, string? tenant, CancellationToken interrupted)
    {
        Uri.TryCreate(server.Contains("://") ? server : $"http://{server}", UriKind.Absolute, out Uri? url);
        Address = ApiTransport.AddressOf(url)
            ?? throw new UserErrorException(
                new(
                    $"`{server}` is not a server's address",
                    "the server",
                    $"give host:port or a URL such as {DefaultServer}"
                )
            );
        _interrupted = interrupted;
        _http = new HttpClient(ApiTransport.CreateHandler([url!])) { Timeout = Timeout.InfiniteTimeSpan };
        if (token is { Length: > 0 })
            _http.DefaultRequestHeaders.Add("Authorization", $"Bearer {HeaderValue(token.Trim(), TokenVariable)}");
        if (tenant is not null)
            _http.DefaultRequestHeaders.Add(ApiTransport.TenantHeader, HeaderValue(tenant, "the tenant"));
    }

    public string Address { get; }

    /// <summary>How the user of this command gives another address.</summary>
    public string HowToAddress { get; init; } = "with --server or IRIDIUM_SERVER";

    /// <summary>Returns <c>deployment</c> or <c>deployment/key</c> as segments of a path.</summary>
    public static string PathOf(string program) => string.Join('/', program.Split('/', 2).Select(Segment));

    // Such a segment would make the path that of another route, such as the one that deletes a whole deployment.
    public static string Segment(string name) =>
        name is "" or "." or ".."
            ? throw new UserErrorException(
                new($"`{name}` is not a name", "command line", "give a name that is not empty, `.` or `..`")
            )
            : Uri.EscapeDataString(name);

    /// <summary>Returns a path with the query parameters that have values.</summary>
    public static string WithQuery(string path, params (string Name, string? Value)[] parameters) =>
        parameters
            .Where(one => one.Value is not null)
            .Aggregate(path, (url, one) =>
                $"{url}{(url.Contains('?') ? '&' : '?')}{one.Name}={Uri.EscapeDataString(one.Value!)}"
            );

    public async Task<JsonElement> GetAsync(string path) => (await SendAsync(HttpMethod.Get, path)).Body;

    public async Task<JsonElement> PostAsync(string path, JsonNode? body = null) =>
        (await SendAsync(HttpMethod.Post, path, body?.ToJsonString())).Body;

    /// <returns>The body is undefined for a response without content.</returns>
    public async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(
        HttpMethod method,
        string path,
        string? json = null,
        string? idempotencyKey = null
    )
    {
        using HttpRequestMessage request = RequestOf(method, path, json, idempotencyKey);
        using HttpResponseMessage response = await OpenAsync(request);
        return (
            response.StatusCode,
            response.StatusCode == HttpStatusCode.NoContent ? default : await ReadAsync(response)
        );
    }

    /// <summary>Posts a request, and returns its response before the content has arrived.</summary>
    public async Task<HttpResponseMessage> DownloadAsync(string path)
    {
        using HttpRequestMessage request = RequestOf(HttpMethod.Post, path);
        return await OpenAsync(request);
    }

    public async Task<JsonElement> UploadAsync(string path, HttpContent content, string tenant)
    {
        using HttpRequestMessage request = RequestOf(HttpMethod.Post, path);
        request.Content = content;
        request.Headers.ExpectContinue = true;
        request.Headers.Add(ApiTransport.TenantHeader, HeaderValue(tenant, "the tenant"));
        using HttpResponseMessage response = await OpenAsync(request);
        return await ReadAsync(response);
    }

    public async Task<byte[]> GetBytesAsync(string path)
    {
        using HttpRequestMessage request = RequestOf(HttpMethod.Get, path);
        using HttpResponseMessage response = await OpenAsync(request);
        return await ConnectedAsync(response.Content.ReadAsByteArrayAsync(_interrupted));
    }

    public async Task PutAsync(string path, HttpContent content)
    {
        using HttpRequestMessage request = RequestOf(HttpMethod.Put, path);
        request.Content = content;
        request.Headers.ExpectContinue = true;
        using HttpResponseMessage response = await OpenAsync(request);
    }

    /// <summary>Reads a list page by page.</summary>
    public async IAsyncEnumerable<JsonElement> ListAsync(string path, string? after = null)
    {
        do
        {
            JsonElement page = await GetAsync(WithQuery(path, ("limit", "1000"), ("after", after)));
            foreach (JsonElement item in page.Items("items"))
                yield return item;
            after = page.TextOrNull("next");
        } while (after is not null);
    }

    /// <summary>Reads server-sent events until the server ends the stream.</summary>
    public async IAsyncEnumerable<JsonElement> ReadEventsAsync(
        string path,
        HttpMethod? method = null,
        string? json = null,
        string? idempotencyKey = null
    )
    {
        using HttpRequestMessage request = RequestOf(method ?? HttpMethod.Get, path, json, idempotencyKey);
        request.Headers.Accept.ParseAdd("text/event-stream");
        using HttpResponseMessage response = await OpenAsync(request);
        if (response.Content.Headers.ContentType?.MediaType != "text/event-stream")
            throw NotAnApi(response.StatusCode);
        await using IAsyncEnumerator<SseItem<string>> events = SseParser
            .Create(await response.Content.ReadAsStreamAsync(_interrupted))
            .EnumerateAsync(_interrupted)
            .GetAsyncEnumerator();
        while (await ConnectedAsync(events.MoveNextAsync().AsTask()))
        {
            if (events.Current.EventType == "end")
                yield break;
            JsonElement data = JsonElement.Parse(events.Current.Data);
            yield return events.Current.EventType == "problem"
                ? throw new ApiException((int)data.Number("status"), data)
                : data;
        }
        throw NotReached("the connection was closed");
    }

    public void Dispose() => _http.Dispose();

    private static string HeaderValue(string value, string where) =>
        value.All(letter => letter is >= ' ' and <= '~')
            ? value
            : throw new UserErrorException(
                new("the value cannot be sent in an HTTP header", where, "use only printable ASCII characters")
            );

    private HttpRequestMessage RequestOf(HttpMethod method, string path, string? json = null, string? key = null) =>
        ApiTransport.RequestOf(
            method,
            Address + path,
            json,
            key is null ? null : HeaderValue(key, "option --idempotency-key")
        );

    private Task<HttpResponseMessage> OpenAsync(HttpRequestMessage request) =>
        ConnectedAsync(ApiTransport.OpenAsync(_http, request, _interrupted));

    private Task<JsonElement> ReadAsync(HttpResponseMessage response) =>
        ConnectedAsync(ApiTransport.ReadAsync(response, _interrupted));

    private async Task<T> ConnectedAsync<T>(Task<T> operation)
    {
        try
        {
            return await operation;
        }
        catch (HttpRequestException failure) when (failure.StatusCode is { } status)
        {
            throw NotAnApi(status);
        }
        catch (HttpRequestException failure) when (failure.InnerException is AuthenticationException tls)
        {
            throw new UserErrorException(
                new(
                    $"the TLS handshake failed: {tls.Message}",
                    Address,
                    "check that the server uses HTTPS, and that its certificate is for this name; "
                        + "SSL_CERT_FILE names a private CA",
                    ExitCode.NotReached
                )
            );
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            _interrupted.ThrowIfCancellationRequested();
            throw NotReached(
                failure is OperationCanceledException ? "the connection timed out" : failure.GetBaseException().Message
            );
        }
    }

    private UserErrorException NotReached(string cause) =>
        new(new($"no node replied: {cause}", Address, SuggestAnotherNode(), ExitCode.NotReached));

    /// <remarks>
    /// The client does not try another node by itself, because that may belong to another cluster, and must not get
    /// this one's token or changes.
    /// </remarks>
    private string SuggestAnotherNode()
    {
        var url = new Uri(Address);
        string[] others = url.IsLoopback
            ? [.. RunningNodes.List().Where(node => !node.EndsWith($":{url.Port}", StringComparison.Ordinal))]
            : [];
        return others.Length == 0
            ? "is the node running? It prints its HTTP address when it starts"
            : $"give the address of a node that is running on this machine, {HowToAddress}:\n"
                + string.Join('\n', others);
    }

    private UserErrorException NotAnApi(HttpStatusCode status) =>
        new(
            new(
                $"the response (status {(int)status}) is not from Iridium's API",
                Address,
                "give the URL under which the application calls MapIridiumApi(), including its path",
                ExitCode.NotReached
            )
        );
}
