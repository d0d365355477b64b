using System.Collections.Immutable;
using System.Net;
using System.Net.Http.Headers;
using System.Net.NetworkInformation;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Tenants;
using Iridium.Palladium;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>What tests replace, because their servers are on the loopback address.</summary>
internal sealed record HttpNetwork
{
    public Func<IPAddress, bool> IsPrivate { get; init; } = PrivateAddress.Is;

    public Func<string, IPAddress[]> Resolve { get; init; } = Dns.GetHostAddresses;

    public RemoteCertificateValidationCallback? Validate { get; init; }

    /// <summary>Answers in place of the network, which the simulator does not have; otherwise null.</summary>
    public HttpMessageHandler? Handler { get; init; }

    /// <summary>The clock by which access tokens expire, and requests are timed.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}

/// <summary>Sends one request to an address that its program may reach, and reads the whole response.</summary>
/// <remarks>
/// A name is looked up once, and the request goes to the address that was checked. The URL names that address, and only
/// the Host header and TLS have the name. So a second lookup, by the node or by its proxy, cannot lead elsewhere, and a
/// pooled connection to a private address serves only those who may reach that address.
/// </remarks>
internal sealed class HttpTransport(HttpOptions options, HttpNetwork network) : IDisposable
{
    /// <summary>A program with the grant <c>*</c> could otherwise leave a socket open for each of many hosts.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(4);

    private static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private static readonly HttpRequestOptionsKey<Action?> BeginSending = new(nameof(BeginSending));

    private readonly string[] _defaultHosts = options.AllowedHosts.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    private readonly string[] _bypass = options.ProxyBypass.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    private readonly NameLookups _lookups = new(network.Resolve);
    private readonly Lock _lock = new();
    private HttpClient? _direct;
    private HttpClient? _proxied;

    /// <summary>Returns a URL's host, with those of its addresses that the grants allow.</summary>
    /// <exception cref="HostException">There are none.</exception>
    public async Task<GrantedHost> FindHostAsync(
        string tenant,
        Uri url,
        GrantCheck grants,
        ClusterView cluster,
        CancellationToken cancellationToken
    )
    {
        string? asPublic = grants.DenyHost(url, _defaultHosts);
        // A lookup tells the name to its DNS server, which is already a way to send data.
        if (asPublic is not null && !IsAddress(url) && grants.DenyPrivateHost(url, address: null) is not null)
            throw HostException.Denied(asPublic);
        List<IPAddress> allowed = [];
        string? denial = null;
        foreach (IPAddress address in await ResolveAsync(tenant, url.IdnHost, cancellationToken).ConfigureAwait(false))
        {
            bool isClosed =
                PrivateAddress.IsClosed(address)
                || await IsOfNodeAsync(tenant, address, url.Port, cluster, cancellationToken).ConfigureAwait(false);
            string? reason =
                isClosed
                    ? $"programs may never reach {url.Host}:{url.Port}: it is a port of a node, a cloud's "
                        + "metadata service, or an address that can lead to one"
                : network.IsPrivate(address) ? grants.DenyPrivateHost(url, address)
                : asPublic;
            if (reason is null)
                allowed.Add(address);
            denial ??= reason;
        }
        if (allowed.Count > 0)
            return new(url, [.. allowed.OrderBy(address => address.AddressFamily != AddressFamily.InterNetwork)]);
        throw (denial ?? asPublic) is { } message
            ? HostException.Denied(message)
            : HostException.As(HttpFailure.NotConnected, $"the host {url.Host} was not found");
    }

    /// <summary>Tries the addresses in turn, until one accepts a connection.</summary>
    /// <param name="beginSending">Called at least once before anything of the request is written.</param>
    /// <exception cref="HostException">It has failed. The message has nothing that the server sent.</exception>
    public async Task<HttpReply> SendAsync(
        CheckedRequest request,
        Action? beginSending,
        CancellationToken cancellationToken
    )
    {
        ImmutableArray<IPAddress> addresses = request.Addresses;
        if (network.Handler is not null)
            beginSending?.Invoke();
        for (int index = 0; ; index++)
        {
            try
            {
                using HttpRequestMessage message = ToMessage(request, addresses[index]);
                message.Options.Set(BeginSending, beginSending);
                using HttpResponseMessage response = await ClientFor(request.Url, addresses[index])
                    .SendAsync(message, cancellationToken)
                    .ConfigureAwait(false);
                return await ReadAsync(response, cancellationToken).ConfigureAwait(false);
            }
            catch (HttpRequestException failed)
                when (failed.HttpRequestError == HttpRequestError.ConnectionError && index + 1 < addresses.Length)
            {
                // Nothing has been sent.
            }
            // The last two are how the decompressors report corrupt data.
            catch (Exception failed)
                when (failed is HttpRequestException or IOException or InvalidDataException or InvalidOperationException
                )
            {
                throw Describe(failed, request.Url.Host);
            }
        }
    }

    public void Dispose()
    {
        _direct?.Dispose();
        _proxied?.Dispose();
    }

    private static bool IsAddress(Uri url) => url.HostNameType is UriHostNameType.IPv4 or UriHostNameType.IPv6;

    /// <summary>This is the only callback of .NET between getting a connection and writing a request to it.</summary>
    /// <remarks>
    /// A GET needs content to have a Content-Type, and some servers reject it with the length that content gets. The
    /// length can be removed only now, or .NET would send chunks. Every request has a User-Agent, which precedes it.
    /// </remarks>
    private static Encoding OnWritingHeader(string name, HttpRequestMessage message)
    {
        if (name == "User-Agent" && message is { Method.Method: "GET" or "HEAD", Content.Headers.ContentLength: 0 })
            message.Content.Headers.ContentLength = null;
        if (message.Options.TryGetValue(BeginSending, out Action? beginSending))
            beginSending?.Invoke();
        return Encoding.Latin1;
    }

    private static HttpRequestMessage ToMessage(CheckedRequest request, IPAddress address)
    {
        Uri url = request.Url;
        var pinned = new Uri($"{url.Scheme}://{new IPEndPoint(address, url.Port)}{request.Target}", Verbatim);
        var message = new HttpRequestMessage(request.Method, pinned);
        if (!IsAddress(url))
            message.Headers.TryAddWithoutValidation("Host", url.IdnHost + (url.IsDefaultPort ? "" : $":{url.Port}"));
        // .NET repeats a request without content by itself, if the connection closes before the response.
        if (request.Body.Length > 0 || request.Method == HttpMethod.Post || request.Method == HttpMethod.Patch)
            message.Content = new ReadOnlyMemoryContent(request.Body);
        foreach ((string name, string value) in request.Headers)
        {
            // .NET keeps headers such as Content-Type with the content.
            if (!message.Headers.TryAddWithoutValidation(name, value))
                (message.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(name, value);
        }
        return message;
    }

    /// <remarks>The headers are not parsed, because that could change a quoted secret beyond recognition.</remarks>
    private static async Task<HttpReply> ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        LenientStream.Restore(response);
        string[][] headers =
        [
            .. from header in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
            from value in header.Value
            select new[] { header.Key, value },
        ];
        byte[] content = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        return new HttpReply((int)response.StatusCode, response.ReasonPhrase ?? "", headers, content);
    }

    private static bool IsLocal(IPAddress address) =>
        IPAddress.IsLoopback(address)
        || NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(one => one.GetIPProperties().UnicastAddresses)
            .Any(own => own.Address.Equals(address));

    /// <remarks>The exception's own message can quote a malformed response, and so a secret. No log gets it.</remarks>
    private HostException Describe(Exception failed, string host)
    {
        if (failed is HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded })
            return new HostException(
                $"the response from {host} exceeds {options.MaxBytes} bytes (iridium.modules.http.max-bytes), or has "
                    + "more than 64 KiB of headers"
            );
        string reason = failed.InnerException switch
        {
            HostException ofProxy => ofProxy.Message,
            SocketException socket => socket.Message,
            AuthenticationException tls => $"TLS: {tls.Message} (the server must send its intermediate "
                + "certificates, and the node must trust their root; on Linux, SSL_CERT_FILE names its authorities)",
            _ => "the connection was closed, or the response is not valid HTTP",
        };
        string type = (failed as HttpRequestException)?.HttpRequestError switch
        {
            HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError => HttpFailure.NotConnected,
            HttpRequestError.SecureConnectionError => HttpFailure.NoTls,
            _ => HttpFailure.Broken,
        };
        return HostException.As(type, $"the request to {host} failed: {reason}");
    }

    /// <returns>No address if the host is not found.</returns>
    private async Task<IPAddress[]> ResolveAsync(string tenant, string host, CancellationToken cancellationToken)
    {
        IPAddress[] found = await _lookups.FindAsync(tenant, host, cancellationToken).ConfigureAwait(false);
        // An address must have one form, or a range would miss it. Copying its bytes drops an IPv6 zone.
        return Array.ConvertAll(found, one =>
            one.IsIPv4MappedToIPv6 ? one.MapToIPv4() : new IPAddress(one.GetAddressBytes())
        );
    }

    /// <exception cref="HostException">That is unknown, and any address could be the node's.</exception>
    private async Task<bool> IsOfNodeAsync(
        string tenant,
        IPAddress address,
        int port,
        ClusterView cluster,
        CancellationToken cancellationToken
    )
    {
        Peer[] listening =
        [
            .. cluster
                .Nodes.Append(cluster.Self)
                .Where(one => one.Address.Port == port || one.Profile.Ports.Contains(port)),
        ];
        if (listening.Length > 0 && IsLocal(address))
            return true;
        foreach (string host in listening.Select(one => one.Address.Host).OfType<string>().Distinct())
        {
            IPAddress[] ofNode = await ResolveAsync(tenant, host, cancellationToken).ConfigureAwait(false);
            if (ofNode.Contains(address))
                return true;
            if (ofNode.Length == 0)
                throw HostException.As(
                    HttpFailure.NotConnected,
                    $"{port} is a port of a node whose address cannot be looked up at the moment; try again"
                );
        }
        return false;
    }

    private HttpClient ClientFor(Uri url, IPAddress address)
    {
        bool isDirect =
            options.Proxy.Length == 0 || _bypass.Any(pattern => HostPattern.MatchesPrivate(pattern, url, address));
        lock (_lock)
        {
            _direct ??= CreateClient(ConnectAsync);
            return isDirect ? _direct : _proxied ??= CreateClient(OpenTunnelAsync);
        }
    }

    private HttpClient CreateClient(Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect) =>
        new(
            network.Handler
                ?? new SocketsHttpHandler
                {
                    ConnectCallback = connect,
                    PlaintextStreamFilter = (context, _) => new(new LenientStream(context.PlaintextStream)),
                    RequestHeaderEncodingSelector = OnWritingHeader,
                    SslOptions =
                    {
                        CertificateChainPolicy = OfflineChain.CreatePolicy(),
                        RemoteCertificateValidationCallback = network.Validate,
                    },
                    AllowAutoRedirect = false,
                    // Not Zstandard, whose sender chooses the decoder's memory, which no limit of the node counts.
                    AutomaticDecompression =
                        DecompressionMethods.GZip | DecompressionMethods.Deflate | DecompressionMethods.Brotli,
                    // Cookies would leak between programs, and the system's proxy would look the name up again.
                    UseCookies = false,
                    UseProxy = false,
                    // Without a propagator, no diagnostic listener or trace receives the request with its secret.
                    ActivityHeadersPropagator = null,
                    PooledConnectionIdleTimeout = IdleTimeout,
                }
        )
        {
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = options.MaxBytes,
        };

    /// <summary>Connects to a checked address, or to the proxy, whose name .NET would look up on the pool.</summary>
    private async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        CancellationToken cancellationToken
    )
    {
        (string host, int port) = (context.DnsEndPoint.Host, context.DnsEndPoint.Port);
        IPAddress[] addresses = await _lookups.FindAsync(tenant: "", host, cancellationToken).ConfigureAwait(false);
        if (addresses.Length == 0)
            throw new SocketException((int)SocketError.HostNotFound);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(addresses, port, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Plain HTTP is tunneled too, because a proxy that forwards it replaces Host by the address.</summary>
    private async ValueTask<Stream> OpenTunnelAsync(
        SocketsHttpConnectionContext context,
        CancellationToken cancellationToken
    )
    {
        var proxy = new Uri(options.Proxy);
        var target = new IPEndPoint(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port);
        using var connect = new HttpRequestMessage(HttpMethod.Connect, proxy) { Headers = { Host = $"{target}" } };
        if (proxy.UserInfo.Length > 0)
        {
            byte[] credentials = Encoding.UTF8.GetBytes(Uri.UnescapeDataString(proxy.UserInfo));
            connect.Headers.ProxyAuthorization = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(credentials)
            );
        }
        HttpResponseMessage response;
        try
        {
            response = await _direct!
                .SendAsync(connect, HttpCompletionOption.ResponseHeadersRead, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (HttpRequestException)
        {
            throw new HostException("the node cannot reach its proxy (iridium.modules.http.proxy)");
        }
        if (response.StatusCode == HttpStatusCode.OK)
            return await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        response.Dispose();
        throw new HostException(
            $"the node's proxy (iridium.modules.http.proxy) has answered CONNECT with {(int)response.StatusCode}"
        );
    }
}
