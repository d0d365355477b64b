using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Iridium.Palladium;

namespace Iridium.Actors.HostModules;

/// <summary>
/// The module <c>http</c>. Programs can reach only the allowed hosts, and never a private address. Both rules are
/// checked when a connection is made, so neither a redirect nor DNS rebinding can bypass them.
/// </summary>
internal sealed class HttpModule
{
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

    private readonly HttpOptions _options;
    private readonly Func<IPAddress, bool> _isPrivate;
    private readonly ImmutableArray<string> _allowed;
    private readonly HttpClient _client;

    private HttpModule(HttpOptions options, Func<IPAddress, bool> isPrivate)
    {
        (_options, _isPrivate) = (options, isPrivate);
        _allowed = [.. options.AllowedHosts.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        _client = new HttpClient(
            new SocketsHttpHandler
            {
                ConnectCallback = ConnectAsync,
                MaxAutomaticRedirections = MaxRedirects,
                // Cookies would leak between programs, and a proxy would bypass the check of the address.
                UseCookies = false,
                UseProxy = false,
                PooledConnectionLifetime = TimeSpan.FromMinutes(2),
            }
        )
        {
            Timeout = options.Timeout,
            MaxResponseContentBufferSize = options.MaxBytes,
        };
    }

    /// <summary>A response with any status code.</summary>
    public sealed record Response(int Status, Dictionary<string, string> Headers, string Text);

    /// <summary>Adds <c>http.get</c> and <c>http.request</c>, unless no host is allowed.</summary>
    /// <param name="isPrivate">
    /// Replaces <see cref="PrivateAddress.Is"/> in tests, whose servers are on the loopback address.
    /// </param>
    public static void AddTo(HostFunctions host, HttpOptions options, Func<IPAddress, bool>? isPrivate = null)
    {
        if (!string.IsNullOrWhiteSpace(options.AllowedHosts))
            new HttpModule(options, isPrivate ?? PrivateAddress.Is).AddFunctions(host);
    }

    private void AddFunctions(HostFunctions host) =>
        host.Add(
                "http.get",
                (
                    string url,
                    Dictionary<string, string>? headers = null,
                    IdempotencyKey key = default,
                    CancellationToken cancellationToken = default
                ) => SendAsync(HttpMethod.Get, url, null, headers, key, cancellationToken)
            )
            .Add(
                "http.request",
                (
                    string method,
                    string url,
                    string? body = null,
                    Dictionary<string, string>? headers = null,
                    IdempotencyKey key = default,
                    CancellationToken cancellationToken = default
                ) => SendAsync(MethodOf(method), url, body, headers, key, cancellationToken)
            );

    private async Task<Response> SendAsync(
        HttpMethod method,
        string url,
        string? body,
        Dictionary<string, string>? headers,
        IdempotencyKey key,
        CancellationToken cancellationToken
    )
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? target) || target.Scheme is not ("http" or "https"))
            throw new HostException($"'{url}' is not a URL that starts with https:// or http://");
        using var request = new HttpRequestMessage(method, target);
        if (body is not null)
        {
            if (Encoding.UTF8.GetByteCount(body) > _options.MaxBytes)
                throw new HostException(
                    $"the request body exceeds {_options.MaxBytes} bytes (iridium.modules.http.max-bytes)"
                );
            request.Content = new StringContent(body);
        }
        foreach ((string name, string value) in headers ?? [])
            AddHeader(request, name, value);
        // A durable program repeats the request after a node failure. Servers that support this header deduplicate it.
        if (method != HttpMethod.Get)
            request.Headers.TryAddWithoutValidation("Idempotency-Key", $"{key}");
        try
        {
            using HttpResponseMessage response = await _client
                .SendAsync(request, cancellationToken)
                .ConfigureAwait(false);
            var received = response
                .Headers.Concat(response.Content.Headers)
                .ToDictionary(header => header.Key.ToLowerInvariant(), header => string.Join(", ", header.Value));
            return new Response(
                (int)response.StatusCode,
                received,
                await ReadTextAsync(response.Content).ConfigureAwait(false)
            );
        }
        catch (HttpRequestException failed)
        {
            throw failed.InnerException as HostException
                ?? new HostException(
                    failed.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded
                        ? $"the response from {target.Host} exceeds {_options.MaxBytes} bytes "
                            + $"(iridium.modules.http.max-bytes)"
                        : $"the request to {target.Host} failed: {failed.Message}"
                );
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HostException($"{target.Host} did not respond within {_options.Timeout.TotalSeconds} s");
        }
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

    private async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        CancellationToken cancellationToken
    )
    {
        DnsEndPoint endpoint = context.DnsEndPoint;
        if (!_allowed.Any(allowed => Allows(allowed, endpoint)))
            throw new HostException(
                $"programs may not reach {endpoint.Host}:{endpoint.Port} (iridium.modules.http.allowed-hosts)"
            );
        IPAddress[] addresses = await Dns.GetHostAddressesAsync(endpoint.Host, cancellationToken).ConfigureAwait(false);
        IPAddress[] allowedAddresses = [.. addresses.Where(address => !_isPrivate(address))];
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

    private static bool Allows(string allowed, DnsEndPoint endpoint)
    {
        int colon = allowed.IndexOf(':', StringComparison.Ordinal);
        string host = colon < 0 ? allowed : allowed[..colon];
        bool isPort = colon < 0 ? endpoint.Port is 80 or 443 : allowed[(colon + 1)..] == $"{endpoint.Port}";
        return isPort
            && (
                host.StartsWith("*.", StringComparison.Ordinal)
                    ? endpoint.Host.EndsWith(host[1..], StringComparison.OrdinalIgnoreCase)
                    : endpoint.Host.Equals(host, StringComparison.OrdinalIgnoreCase)
            );
    }
}
