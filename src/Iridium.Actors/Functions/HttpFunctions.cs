using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// The module <c>http</c>: programs fetch from hosts that the configuration allows, and from no address of the inside.
/// Both are looked at where a connection is made, so a name that points elsewhere the second time, or a redirection,
/// leads nowhere else.
/// </summary>
internal sealed class HttpFunctions
{
    private const int MostRedirections = 5;

    /// <summary>They say where a request goes, or where it ends: that is not the program's business.</summary>
    private static readonly ImmutableHashSet<string> OwnHeaders = ImmutableHashSet.Create(
        StringComparer.OrdinalIgnoreCase, "Host", "Connection", "Content-Length", "Expect", "Transfer-Encoding", "TE",
        "Trailer", "Upgrade");

    private readonly HttpOptions _options;
    private readonly Func<IPAddress, bool> _isInside;
    private readonly ImmutableArray<string> _allowed;
    private readonly HttpClient _client;

    /// <param name="isInside">Which addresses nobody may reach.</param>
    public HttpFunctions(HttpOptions options, Func<IPAddress, bool> isInside)
    {
        (_options, _isInside) = (options, isInside);
        _allowed = [.. options.AllowedHosts.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        _client = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = Connect,
            MaxAutomaticRedirections = MostRedirections,
            // What one program is given must not come to another; and a proxy would make the connection in our place.
            UseCookies = false,
            UseProxy = false,
        })
        {
            Timeout = options.Timeout,
            MaxResponseContentBufferSize = options.MaxBytes,
        };
    }

    /// <summary>An answer, whatever its status.</summary>
    public sealed record Answer(int Status, Dictionary<string, string> Headers, string Text);

    public void AddTo(HostFunctions host) => host
        .Add("http.get", (string url, Dictionary<string, string>? headers = null, IdempotencyKey key = default,
            CancellationToken cancelled = default) =>
            Send(HttpMethod.Get, url, null, headers, key, cancelled))
        .Add("http.request", (string method, string url, string? body = null,
            Dictionary<string, string>? headers = null, IdempotencyKey key = default, CancellationToken cancelled = default) =>
            Send(MethodOf(method), url, body, headers, key, cancelled));

    private async Task<Answer> Send(
        HttpMethod method, string url, string? body, Dictionary<string, string>? headers, IdempotencyKey key,
        CancellationToken cancelled)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? target) || target.Scheme is not ("http" or "https"))
            throw new HostException($"'{url}' is no address that begins with https:// or http://");
        using var request = new HttpRequestMessage(method, target);
        if (body is not null)
        {
            if (Encoding.UTF8.GetByteCount(body) > _options.MaxBytes)
                throw new HostException($"more than {_options.MaxBytes} bytes cannot be sent");
            request.Content = new StringContent(body);
        }
        foreach ((string name, string value) in headers ?? []) Add(request, name, value);
        // A durable program whose node died asks again, and servers that know this header do a thing once.
        if (method != HttpMethod.Get) request.Headers.TryAddWithoutValidation("Idempotency-Key", $"{key}");
        try
        {
            using HttpResponseMessage response = await _client.SendAsync(request, cancelled).ConfigureAwait(false);
            var received = response.Headers.Concat(response.Content.Headers).ToDictionary(
                header => header.Key.ToLowerInvariant(), header => string.Join(", ", header.Value));
            return new Answer((int)response.StatusCode, received, await TextOf(response.Content).ConfigureAwait(false));
        }
        catch (HttpRequestException failed)
        {
            throw failed.InnerException as HostException
                ?? new HostException(failed.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded
                ? $"the answer of {target.Host} has more than {_options.MaxBytes} bytes"
                : $"{target.Host} did not answer: {failed.Message}");
        }
        catch (OperationCanceledException) when (!cancelled.IsCancellationRequested)
        {
            throw new HostException($"{target.Host} did not answer within {_options.Timeout.TotalSeconds} s");
        }
    }

    private static HttpMethod MethodOf(string name) => name.Length > 0 && name.All(char.IsAsciiLetter)
        ? new HttpMethod(name.ToUpperInvariant()) : throw new HostException($"'{name}' is no method such as POST");

    private static void Add(HttpRequestMessage request, string name, string value)
    {
        if (OwnHeaders.Contains(name)) throw new HostException($"the header {name} is set by the host");
        if (value.AsSpan().ContainsAny("\r\n\0")) throw new HostException($"the header {name} has more than one line");
        if (request.Headers.TryAddWithoutValidation(name, value)) return;
        // A text has one already, which says that it is plain.
        if (name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase))
            request.Content?.Headers.ContentType = null;
        if (request.Content?.Headers.TryAddWithoutValidation(name, value) == false)
            throw new HostException($"'{name}' is no name of a header");
    }

    /// <summary>In the encoding that the server names, if there is such a one.</summary>
    private static async Task<string> TextOf(HttpContent content)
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

    private async ValueTask<Stream> Connect(SocketsHttpConnectionContext context, CancellationToken cancelled)
    {
        DnsEndPoint wanted = context.DnsEndPoint;
        if (!_allowed.Any(allowed => Allows(allowed, wanted)))
            throw new HostException(
                $"programs may not reach {wanted.Host}:{wanted.Port} (iridium.functions.http.allowed-hosts)");
        IPAddress[] addresses = await Dns.GetHostAddressesAsync(wanted.Host, cancelled).ConfigureAwait(false);
        IPAddress[] outside = [.. addresses.Where(address => !_isInside(address))];
        if (outside.Length == 0) throw new HostException($"{wanted.Host} is inside, where programs may not reach");
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(outside, wanted.Port, cancelled).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static bool Allows(string allowed, DnsEndPoint wanted)
    {
        int colon = allowed.IndexOf(':', StringComparison.Ordinal);
        string host = colon < 0 ? allowed : allowed[..colon];
        bool isPort = colon < 0 ? wanted.Port is 80 or 443 : allowed[(colon + 1)..] == $"{wanted.Port}";
        return isPort && (host.StartsWith("*.", StringComparison.Ordinal)
            ? wanted.Host.EndsWith(host[1..], StringComparison.OrdinalIgnoreCase)
            : wanted.Host.Equals(host, StringComparison.OrdinalIgnoreCase));
    }
}
