using System.Net;
using System.Text;
using System.Text.Json;

namespace Iridium.Client.Http;

/// <summary>The server responded with problem details.</summary>
internal sealed class ApiException(Received<Problem> problem)
    : Exception(problem.Part<string>(nameof(Problem.Detail)).Value)
{
    public int Status { get; } = problem.Part<int>(nameof(Problem.Status)).Value;

    /// <summary>If a newer node sends what this release cannot read, it has only the status and the text.</summary>
    public Problem Problem
    {
        get
        {
            try
            {
                return problem.Value;
            }
            catch (HttpRequestException)
            {
                return new Problem("", "", Status, Message);
            }
        }
    }

    public JsonElement Json => problem.Json;

    public TimeSpan? RetryAfter { get; init; }

    /// <summary>What to do next, if the caller knows that better than the status tells.</summary>
    public string? Advice { get; set; }
}

/// <summary>
/// Sends single requests to the HTTP API of one node, for <see cref="ApiConnection"/> and the command line.
/// </summary>
/// <remarks>
/// An error of the API is an <see cref="ApiException"/>. A response from something else, such as a proxy, is an
/// <see cref="HttpRequestException"/> with a status code.
/// </remarks>
/// <param name="Address">The result of <see cref="AddressOf"/>.</param>
internal sealed record ApiClient(HttpClient Http, string Address, CancellationToken Cancellation)
{
    private const string EventStream = "text/event-stream";

    /// <summary>A node sends a heartbeat every 10 s. A machine that has vanished closes nothing.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(45);

    /// <summary>Null for the token's own tenant, or the default one.</summary>
    public string? Tenant { get; init; }

    /// <summary>The revision of the draft that a request may replace.</summary>
    public long? IfMatch { get; init; }

    /// <summary>It is internal, so that <c>ToString</c> does not show it.</summary>
    internal string? Token { get; init; }

    /// <summary>Returns a server's URL with the API's prefix, by default <c>/api</c>; null if it is invalid.</summary>
    public static string? AddressOf(Uri? url) =>
        url is { IsAbsoluteUri: true, Scheme: "http" or "https", Query: "", UserInfo: "" }
            ? url.GetLeftPart(UriPartial.Authority) + (url.AbsolutePath == "/" ? "/api" : url.AbsolutePath.TrimEnd('/'))
            : null;

    /// <remarks>A proxy would see the token of a plain request, and a redirect is usually to a login page.</remarks>
    public static SocketsHttpHandler CreateHandler(IEnumerable<Uri> servers) =>
        new()
        {
            UseProxy = servers.All(url => url is { Scheme: "https", IsLoopback: false }),
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
        };

    public static HttpRequestException NotAnApi(HttpStatusCode status, Exception? cause = null) =>
        new(
            $"The response (status {(int)status}) is not from Iridium's API. Give the URL under which the "
                + "application calls MapIridiumApi(), including its path.",
            cause,
            status
        );

    public Task<Received<T>> GetAsync<T>(string path) => SendAsync<T>(HttpMethod.Get, path);

    public Task<Received<T>> PostAsync<T>(string path, object? body = null, string? idempotencyKey = null) =>
        SendAsync<T>(HttpMethod.Post, path, body, idempotencyKey);

    /// <summary>Sends a request whose response has no content.</summary>
    public Task SendAsync(HttpMethod method, string path, object? body = null) =>
        SendAsync<JsonElement>(method, path, body);

    public async Task<Received<T>> SendAsync<T>(
        HttpMethod method,
        string path,
        object? body = null,
        string? idempotencyKey = null
    )
    {
        using HttpResponseMessage response = await OpenAsync(method, path, body, idempotencyKey).ConfigureAwait(false);
        return await ReadAsync<T>(response).ConfigureAwait(false);
    }

    /// <summary>
    /// Reads server-sent events until the server ends the stream. With a body, the request is a POST.
    /// </summary>
    /// <remarks><c>SseParser</c> hides the heartbeats, and so cannot tell a quiet stream from a dead one.</remarks>
    public async IAsyncEnumerable<Received<T>> ReadEventsAsync<T>(string path, object? body = null)
    {
        // A body can take any time to upload.
        using HttpResponseMessage response = await (
            body is null
                ? UnlessSilentAsync(late =>
                    (this with { Cancellation = late }).OpenAsync(HttpMethod.Get, path, accept: EventStream)
                )
                : OpenAsync(HttpMethod.Post, path, body, accept: EventStream)
        ).ConfigureAwait(false);
        if (response.Content.Headers.ContentType?.MediaType != EventStream)
            throw NotAnApi(response.StatusCode);
        using var reader = new StreamReader(
            await response.Content.ReadAsStreamAsync(Cancellation).ConfigureAwait(false)
        );
        (string? type, string? data) = (null, null);
        while (await UnlessSilentAsync(late => reader.ReadLineAsync(late).AsTask()).ConfigureAwait(false) is { } line)
        {
            if (line.Split(": ", 2) is ["event", var name])
                type = name;
            else if (line.Split(": ", 2) is ["data", var text])
                data = text;
            else if (line.Length == 0 && data is not null)
            {
                if (type == "end")
                    yield break;
                var json = JsonElement.Parse(data, new JsonDocumentOptions { MaxDepth = 256 });
                yield return type == "problem" ? throw new ApiException(new(json)) : new Received<T>(json);
                (type, data) = (null, null);
            }
        }
        throw new HttpRequestException("the connection was closed");
    }

    /// <summary>Returns a successful response before its content has arrived.</summary>
    /// <param name="body">An <see cref="HttpContent"/>, a string of JSON, or an object to send as JSON.</param>
    public async Task<HttpResponseMessage> OpenAsync(
        HttpMethod method,
        string path,
        object? body = null,
        string? idempotencyKey = null,
        string? accept = null
    )
    {
        using var request = new HttpRequestMessage(method, Address + path) { Content = ContentOf(body) };
        // Without this, a server that rejects a large body closes the connection before the client reads why.
        request.Headers.ExpectContinue = body is HttpContent || request.Content?.Headers.ContentLength > 1 << 16;
        if (idempotencyKey is not null)
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        if (Tenant is not null)
            request.Headers.Add("Iridium-Tenant", Tenant);
        if (Token is { Length: > 0 })
            request.Headers.Authorization = new("Bearer", Token.Trim());
        if (IfMatch is not null)
            request.Headers.IfMatch.Add(new($"\"{IfMatch}\""));
        if (accept is not null)
            request.Headers.Accept.ParseAdd(accept);

        HttpResponseMessage response = await Http.SendAsync(
                request,
                HttpCompletionOption.ResponseHeadersRead,
                Cancellation
            )
            .ConfigureAwait(false);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
            throw await FailureOfAsync(response).ConfigureAwait(false);
    }

    public async Task<Received<T>> ReadAsync<T>(HttpResponseMessage response)
    {
        if (response.StatusCode == HttpStatusCode.NoContent)
            return new(default, response.StatusCode);
        byte[] json = await response.Content.ReadAsByteArrayAsync(Cancellation).ConfigureAwait(false);
        try
        {
            return new(JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = 256 }), response.StatusCode);
        }
        catch (JsonException invalid)
        {
            throw NotAnApi(response.StatusCode, invalid);
        }
    }

    private static HttpContent? ContentOf(object? body) =>
        body is null or HttpContent
            ? (HttpContent?)body
            : new StringContent(
                body as string ?? JsonSerializer.Serialize(body, ClientJson.Options),
                Encoding.UTF8,
                "application/json"
            );

    private async Task<T> UnlessSilentAsync<T>(Func<CancellationToken, Task<T>> read)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        late.CancelAfter(MaxSilence);
        try
        {
            return await read(late.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested && !Cancellation.IsCancellationRequested)
        {
            throw new HttpRequestException($"nothing has arrived for {MaxSilence.TotalSeconds} s");
        }
    }

    private async Task<Exception> FailureOfAsync(HttpResponseMessage response)
    {
        if (response.Content.Headers.ContentType?.MediaType == "application/problem+json")
        {
            Received<Problem> problem = await ReadAsync<Problem>(response).ConfigureAwait(false);
            string type = problem.Part<string?>(nameof(Problem.Type)).Value ?? "";
            if (type.StartsWith(Problem.TypePrefix, StringComparison.Ordinal))
                return new ApiException(problem) { RetryAfter = response.Headers.RetryAfter?.Delta };
        }

        // The web server and an application's own authorization respond before the API does.
        if (response.StatusCode is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden))
            return NotAnApi(response.StatusCode);
        const string Detail = "The application rejected the request's credentials.";
        return new ApiException(
            new(JsonElement.Parse($$"""{"status":{{(int)response.StatusCode}},"detail":"{{Detail}}"}"""))
        );
    }
}
