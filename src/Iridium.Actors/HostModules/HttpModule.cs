using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Iridium.Actors.Node;
using Iridium.Palladium;

namespace Iridium.Actors.HostModules;

/// <summary>The module <c>http</c>. Programs can reach only the granted hosts, and never a private address.</summary>
/// <remarks>
/// All tenants share the pooled connections, so the grants are checked for each request and each redirect. The address
/// is checked when a connection is made, so that DNS rebinding cannot bypass the check.
/// </remarks>
/// <param name="secrets">Null if programs have none.</param>
internal sealed class HttpModule(HttpOptions options, SecretSource? secrets, HttpModule.Network network)
{
    public const string Name = "http";

    private const int MaxRedirects = 5;

    /// <summary>These headers control routing and framing, so programs cannot set them.</summary>
    private static readonly ImmutableHashSet<string> ReservedHeaders = ImmutableHashSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Host",
        "Connection",
        "Content-Length",
        "Expect",
        "Transfer-Encoding",
        "TE",
        "Trailer",
        "Upgrade"
    );

    /// <summary>The grants of a program that does not run on a node.</summary>
    private static readonly GrantCheck DefaultGrants = new(ProgramId.DefaultTenant, new Grants(), new Grants());

    private readonly Lazy<HttpClient> _client = new(() => CreateClient(options, network));

    /// <summary>A response with any status code.</summary>
    public sealed record Response(int Status, Dictionary<string, string> Headers, string Text);

    /// <summary>Which servers are trusted. Tests replace it, because theirs are on the loopback address.</summary>
    public sealed record Network(Func<IPAddress, bool> IsPrivate, RemoteCertificateValidationCallback? Validate = null)
    {
        public static Network Public { get; } = new(PrivateAddress.Is);
    }

    private sealed record Request(HttpMethod Method, Uri Url, string? Body, Dictionary<string, string> Headers);

    /// <summary>The hosts of tenants whose grants name none.</summary>
    public ImmutableArray<string> DefaultHosts { get; } =
    [.. options.AllowedHosts.Split(' ', StringSplitOptions.RemoveEmptyEntries)];

    public static bool IsReserved(string header) => ReservedHeaders.Contains(header);

    /// <summary>Adds <c>http.get</c> and <c>http.request</c>.</summary>
    public void AddTo(HostFunctions host) =>
        host.Add(
                "http.get",
                (
                    HostCallContext context,
                    CancellationToken stop,
                    string url,
                    Dictionary<string, string>? headers = null
                ) => SendAsync(HttpMethod.Get, url, null, headers ?? [], context, stop)
            )
            .Add(
                "http.request",
                (
                    HostCallContext context,
                    CancellationToken stop,
                    string method,
                    string url,
                    string? body = null,
                    Dictionary<string, string>? headers = null
                ) => SendAsync(MethodOf(method), url, body, headers ?? [], context, stop)
            );

    private static HttpClient CreateClient(HttpOptions options, Network network) =>
        new(
            new SocketsHttpHandler
            {
                ConnectCallback = (context, stop) => ConnectAsync(context.DnsEndPoint, network, stop),
                SslOptions = { RemoteCertificateValidationCallback = network.Validate },
                AllowAutoRedirect = false,
                // Cookies would leak between programs, and a proxy would bypass the check of the address.
                UseCookies = false,
                UseProxy = false,
                PooledConnectionLifetime = TimeSpan.FromMinutes(2),
            }
        )
        {
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = options.MaxBytes,
        };

    private async Task<Response> SendAsync(
        HttpMethod method,
        string url,
        string? body,
        Dictionary<string, string> headers,
        HostCallContext context,
        CancellationToken cancellationToken
    )
    {
        if (headers.ContainsValue(null!))
            throw new HostException("the value of a header must be a str");
        string[] names = RequestSecrets.NamesIn(method, url, body, headers);
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? target) || target.Scheme is not ("http" or "https"))
            throw new HostException($"'{url}' is not a URL that starts with https:// or http://");
        if (body is not null && Encoding.UTF8.GetByteCount(body) > options.MaxBytes)
            throw new HostException(
                $"the request body exceeds {options.MaxBytes} bytes (iridium.modules.http.max-bytes)"
            );
        List<OpenSecret> opened = [];
        foreach (string name in names)
        {
            SecretSource source = secrets ?? throw new HostException("secrets need a node");
            opened.Add(await source.OpenAsync(context, name, cancellationToken).ConfigureAwait(false));
        }
        var used = new RequestSecrets(opened);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(options.Timeout);
        try
        {
            var request = new Request(method, target, body, headers);
            return await FollowAsync(request, used, context, patience.Token).ConfigureAwait(false);
        }
        catch (HttpRequestException failed)
        {
            // The message can quote a malformed response, so it is redacted too.
            throw failed.InnerException as HostException
                ?? new HostException(
                    failed.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded
                        ? $"the response from {target.Host} exceeds {options.MaxBytes} bytes "
                            + $"(iridium.modules.http.max-bytes)"
                        : $"the request to {target.Host} failed: {used.Redact(failed.Message)}"
                );
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HostException($"{target.Host} did not respond within {options.Timeout.TotalSeconds} s");
        }
    }

    /// <summary>Sends a request, and follows its redirects unless it has a secret.</summary>
    private async Task<Response> FollowAsync(
        Request request,
        RequestSecrets used,
        HostCallContext context,
        CancellationToken cancellationToken
    )
    {
        GrantCheck grants = context.Caller as GrantCheck ?? DefaultGrants;
        for (int redirects = 0; ; redirects++)
        {
            if (grants.DenyHost(request.Url, DefaultHosts) is { } denial)
                throw HostException.Denied(denial);
            using HttpRequestMessage message = ToMessage(request, used, context.IdempotencyKey);
            using HttpResponseMessage response = await _client
                .Value.SendAsync(message, cancellationToken)
                .ConfigureAwait(false);
            Request? next = used.IsEmpty && redirects < MaxRedirects ? RedirectOf(request, response) : null;
            if (next is null)
                return await ReadAsync(response, used).ConfigureAwait(false);
            request = next;
        }
    }

    private static HttpRequestMessage ToMessage(Request request, RequestSecrets used, IdempotencyKey key)
    {
        var message = new HttpRequestMessage(request.Method, request.Url)
        {
            Content = request.Body is null ? null : new StringContent(request.Body),
        };
        foreach ((string name, string value) in request.Headers)
            AddHeader(message, name, used.Fill(request.Url, name, value));
        // A durable program repeats the request after a node failure. Servers that support this header deduplicate it.
        if (request.Method != HttpMethod.Get)
            message.Headers.TryAddWithoutValidation("Idempotency-Key", $"{key}");
        return message;
    }

    /// <summary>
    /// Returns the request that a response asks for; null if it asks for none, or for one without TLS.
    /// </summary>
    private static Request? RedirectOf(Request request, HttpResponseMessage response)
    {
        int status = (int)response.StatusCode;
        if (status is not (301 or 302 or 303 or 307 or 308) || response.Headers.Location is not { } location)
            return null;
        if (
            !Uri.TryCreate(request.Url, location, out Uri? url)
            || (url.Scheme != "https" && url.Scheme != request.Url.Scheme)
        )
            return null;
        Request next = request with
        {
            Url = url,
            Headers = request
                .Headers.Where(header => !header.Key.Equals("Authorization", StringComparison.OrdinalIgnoreCase))
                .ToDictionary(),
        };
        bool becomesGet =
            status == 303 ? request.Method != HttpMethod.Head : status < 303 && request.Method == HttpMethod.Post;
        return becomesGet ? next with { Method = HttpMethod.Get, Body = null } : next;
    }

    private static async Task<Response> ReadAsync(HttpResponseMessage response, RequestSecrets used)
    {
        // The values are not parsed, because parsing could change an echoed secret so that it is not recognized.
        Dictionary<string, string> headers = [];
        foreach (
            (string name, var values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
        )
            headers[used.Redact(name).ToLowerInvariant()] = used.Redact(string.Join(", ", values));
        // In another encoding, which the server names, the program could decode the text again and find the secret.
        string text = used.IsEmpty
            ? await ReadTextAsync(response.Content).ConfigureAwait(false)
            : Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync().ConfigureAwait(false));
        return new Response((int)response.StatusCode, headers, used.Redact(text));
    }

    private static HttpMethod MethodOf(string name) =>
        name.Length > 0 && name.All(char.IsAsciiLetter)
            ? new HttpMethod(name.ToUpperInvariant())
            : throw new HostException($"'{name}' is not an HTTP method such as POST");

    private static void AddHeader(HttpRequestMessage request, string name, string value)
    {
        if (ReservedHeaders.Contains(name))
            throw new HostException($"the header {name} is set by the host");
        if (value.AsSpan().ContainsAny("\r\n\0"))
            throw new HostException($"the header {name} contains a line break");
        if (request.Headers.TryAddWithoutValidation(name, value))
            return;
        // StringContent has already set it to text/plain.
        if (name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase))
            request.Content?.Headers.ContentType = null;
        if (request.Content?.Headers.TryAddWithoutValidation(name, value) == false)
            throw new HostException($"'{name}' is not a valid header name");
    }

    /// <summary>Uses the encoding that the server names, or UTF-8 if .NET does not know it.</summary>
    private static async Task<string> ReadTextAsync(HttpContent content)
    {
        try
        {
            return await content.ReadAsStringAsync().ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            return Encoding.UTF8.GetString(await content.ReadAsByteArrayAsync().ConfigureAwait(false));
        }
    }

    private static async ValueTask<Stream> ConnectAsync(
        DnsEndPoint endpoint,
        Network network,
        CancellationToken cancellationToken
    )
    {
        IPAddress[] addresses = await Dns.GetHostAddressesAsync(endpoint.Host, cancellationToken).ConfigureAwait(false);
        IPAddress[] allowedAddresses = [.. addresses.Where(address => !network.IsPrivate(address))];
        if (allowedAddresses.Length == 0)
            throw new HostException($"{endpoint.Host} has a private address, which programs may not reach");
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowedAddresses, endpoint.Port, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
