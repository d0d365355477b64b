using System.Net;
using System.Net.Http.Headers;
using Iridium.Actors.Activations;
using Iridium.Actors.Node;
using Iridium.Actors.Tenants;
using Iridium.Palladium;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Actors.HostModules;

/// <summary>The node's side of <c>iridium.http</c>. The grants and the secrets are checked for each redirect.</summary>
internal sealed class HttpModule(HttpOptions options, NodeAccessor accessor, HttpNetwork network) : IDisposable
{
    /// <summary>Ends a redirect loop. CPython's <c>urllib.request</c> has the same limit.</summary>
    private const int MaxRedirects = 10;

    private readonly HttpTransport _transport = new(options, network);
    private readonly OAuthTokens _tokens = new(network.Time);

    public void AddTo(HostFunctions host) => host.Add(HttpLibrary.SendFunction, SendAsync);

    public void Dispose() => _transport.Dispose();

    /// <remarks>Stored programs pass the arguments by position, so only add parameters at the end.</remarks>
    private async Task<HttpReply> SendAsync(
        string method,
        string url,
        Dictionary<string, string> headers,
        byte[] body,
        string? secret,
        double? timeout,
        bool followsRedirects,
        HostCallContext context,
        CancellationToken cancellationToken
    )
    {
        if (body.Length > options.MaxBytes)
            throw new HostException(
                $"the request body exceeds {options.MaxBytes} bytes (iridium.modules.http.max-bytes)"
            );
        var request = OutgoingRequest.Parse(method, url, headers, body);
        // A durable program repeats the request after a node failure. Servers that support this header deduplicate it.
        if (request.Method != HttpMethod.Get && request.Method != HttpMethod.Head)
            request = request.WithDefault("Idempotency-Key", $"{context.IdempotencyKey}");
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        double seconds = timeout > 0 ? timeout.Value : options.Timeout.TotalSeconds;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // A longer wait is ended by the limit for all host calls.
        if (seconds < node.Options.Limits.EffectiveHostCallTimeout.TotalSeconds)
            patience.CancelAfter(TimeSpan.FromSeconds(seconds));
        try
        {
            var exchange = new Exchange(_transport, _tokens, node, context, patience.Token);
            return await exchange.FollowAsync(request, secret, followsRedirects).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw HostException.As("TimeoutError", $"{request.Url.Host} did not respond within {seconds} s");
        }
    }

    /// <summary>One call of a program: its request, the redirects, and the requests for an access token.</summary>
    private sealed class Exchange(
        HttpTransport transport,
        OAuthTokens tokens,
        NodeServices node,
        HostCallContext context,
        CancellationToken cancellationToken
    )
    {
        private readonly GrantCheck _grants = (GrantCheck)context.Caller!;
        private readonly CallPermits _permits = (CallPermits)context.Permit!;
        private readonly SecretSource _secrets = new(node, context, cancellationToken);

        public async Task<HttpReply> FollowAsync(OutgoingRequest request, string? name, bool followsRedirects)
        {
            OpenSecret? secret = name is null ? null : await _secrets.OpenAsync(name).ConfigureAwait(false);
            if (secret is not null && SecretRules.Deny(secret.Name, secret.Use, request.Url) is { } denial)
                throw HostException.Denied(denial);
            for (int redirects = 0; redirects <= MaxRedirects; redirects++)
            {
                await _permits.AdmitAsync(request.Url, cancellationToken).ConfigureAwait(false);
                HttpReply response = await SendAndSearchAsync(request, secret).ConfigureAwait(false);
                await PauseIfAskedAsync(response).ConfigureAwait(false);
                if (!followsRedirects || request.Follow(response) is not { } next)
                    return response with { Url = request.Url.AbsoluteUri };
                request = next;
                // It stays behind for good, or another host could choose a request that carries it.
                if (secret is not null && SecretRules.Deny(secret.Name, secret.Use, request.Url) is not null)
                    secret = null;
            }
            throw new HostException($"the request was redirected more than {MaxRedirects} times");
        }

        private Task PauseIfAskedAsync(HttpReply response) =>
            response.Status == (int)HttpStatusCode.TooManyRequests
            && RetryConditionHeaderValue.TryParse(response.Header("Retry-After"), out RetryConditionHeaderValue? after)
                ? _permits.PauseAsync(after.Delta ?? after.Date!.Value - node.Clock.Now)
                : Task.CompletedTask;

        /// <summary>Returns a response only if it quotes none of its host's secrets.</summary>
        private async Task<HttpReply> SendAndSearchAsync(OutgoingRequest request, OpenSecret? secret)
        {
            IPAddress[] addresses = await FindAddressesAsync(request, _grants).ConfigureAwait(false);
            OpenSecret[] known = await _secrets.OpenAllAsync(request.Url).ConfigureAwait(false);
            // The secret may have been deleted or replaced since it was read.
            known = secret is null ? known : [.. known, secret];
            if (known.Length == 0)
                return await SendAsync(request, addresses).ConfigureAwait(false);
            SecretScan.Check(request);
            HttpReply response = await SendAsync(request, addresses, secret).ConfigureAwait(false);
            // The node decodes every encoding that it has offered, and removes this header when it does.
            if (response.Content.Length > 0 && response.Header("Content-Encoding") is not (null or "identity"))
                throw Withheld(request, "it has a Content-Encoding in which the node cannot look for secrets");
            IEnumerable<string> blocks = known.SelectMany(one =>
                SecretScan.BlocksOf(one.Value).Concat(tokens.BlocksOf(one))
            );
            return context.Charge(() => new SecretScan([.. blocks]).Finds(response))
                ? throw Withheld(request, "it contains a part of a secret")
                : response;
        }

        private async Task<HttpReply> SendAsync(OutgoingRequest request, IPAddress[] addresses, OpenSecret? secret)
        {
            if (secret is null)
                return await SendAsync(request, addresses).ConfigureAwait(false);
            if (secret.Use.OAuth is null)
                return await SendWith(secret.Value).ConfigureAwait(false);
            (string token, bool isNew) = await GetToken(rejected: null).ConfigureAwait(false);
            HttpReply response = await SendWith(token).ConfigureAwait(false);
            if (response.Status != (int)HttpStatusCode.Unauthorized || isNew)
                return response;
            // The token may have been revoked. A server that answers 401 has not acted on the request.
            (token, _) = await GetToken(rejected: token).ConfigureAwait(false);
            await _permits.AdmitAsync(request.Url, cancellationToken).ConfigureAwait(false);
            return await SendWith(token).ConfigureAwait(false);

            Task<HttpReply> SendWith(string value) =>
                SendAsync(SecretRules.Apply(request, secret.Use, value), addresses);
            Task<(string, bool)> GetToken(string? rejected) =>
                tokens.GetAsync(secret, rejected, AskForTokenAsync, cancellationToken);
        }

        /// <remarks>
        /// The program neither chooses nor reads this, so only its tenant's grants count. It needs no permit, because
        /// calls that wait for this token could hold all of them.
        /// </remarks>
        private async Task<HttpReply> AskForTokenAsync(OutgoingRequest request)
        {
            var ofTenant = new GrantCheck(context.Tenant, _grants.OfTenant, new Grants());
            IPAddress[] addresses = await FindAddressesAsync(request, ofTenant).ConfigureAwait(false);
            return await SendAsync(request, addresses).ConfigureAwait(false);
        }

        private Task<IPAddress[]> FindAddressesAsync(OutgoingRequest request, GrantCheck grants) =>
            transport.FindAddressesAsync(context.Tenant, request.Url, grants, node.Membership.View, cancellationToken);

        private Task<HttpReply> SendAsync(OutgoingRequest request, IPAddress[] addresses) =>
            transport.SendAsync(request.WithDefault("User-Agent", "Iridium"), addresses, cancellationToken);

        private static HostException Withheld(OutgoingRequest request, string reason) =>
            new($"the request was sent, but the response from {request.Url.Host} is withheld: {reason}");
    }
}
