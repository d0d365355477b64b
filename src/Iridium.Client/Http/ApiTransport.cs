using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace Iridium.Client.Http;

/// <summary>The server responded with problem details.</summary>
internal sealed class ApiException(int status, JsonElement problem) : Exception(problem.Text("detail"))
{
    public int Status => status;

    public JsonElement Problem => problem;

    public TimeSpan? RetryAfter { get; init; }

    /// <summary>What to do next, if the caller knows that better than the status tells.</summary>
    public string? Advice { get; set; }
}

/// <summary>Single requests to the HTTP API, for <see cref="HttpIridiumClient"/> and the command line.</summary>
/// <remarks>
/// An error of the API is an <see cref="ApiException"/>. A response from something else, such as a proxy, is an
/// <see cref="HttpRequestException"/> with a status code.
/// </remarks>
internal static class ApiTransport
{
    public const string TenantHeader = "Iridium-Tenant";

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

    public static HttpRequestMessage RequestOf(HttpMethod method, string url, string? json, string? idempotencyKey)
    {
        var request = new HttpRequestMessage(method, url);
        if (json is not null)
            request.Content = new StringContent(json, Encoding.UTF8, new MediaTypeHeaderValue("application/json"));
        if (idempotencyKey is not null)
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        // Without this, a server that rejects a large body closes the connection before the client reads why.
        request.Headers.ExpectContinue = json?.Length > 1 << 16;
        return request;
    }

    /// <summary>Returns a successful response before its content has arrived.</summary>
    public static async Task<HttpResponseMessage> OpenAsync(
        HttpClient http,
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        HttpResponseMessage response = await http.SendAsync(
                request,
                HttpCompletionOption.ResponseHeadersRead,
                cancellationToken
            )
            .ConfigureAwait(false);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
        {
            int status = (int)response.StatusCode;
            if (response.Content.Headers.ContentType?.MediaType == "application/problem+json")
            {
                JsonElement problem = await ReadAsync(response, cancellationToken).ConfigureAwait(false);
                if (problem.Text("type").StartsWith(Problem.TypePrefix, StringComparison.Ordinal))
                    throw new ApiException(status, problem) { RetryAfter = response.Headers.RetryAfter?.Delta };
            }
            // An application's own authorization responds before the API does.
            string rejected =
                $$"""{"status":{{status}},"detail":"The application rejected the request's credentials."}""";
            throw status is 401 or 403 ? new ApiException(status, JsonElement.Parse(rejected)) : NotAnApi(response);
        }
    }

    public static async Task<JsonElement> ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        byte[] json = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = 256 });
        }
        catch (JsonException)
        {
            throw NotAnApi(response);
        }
    }

    public static HttpRequestException NotAnApi(HttpResponseMessage response) =>
        new(
            $"The response (status {(int)response.StatusCode}) to {response.RequestMessage?.RequestUri} is not from "
                + "Iridium's API. Give the URL under which the application calls MapIridiumApi(), including its path.",
            null,
            response.StatusCode
        );
}
