using System.Net;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Secrets;
using Iridium.Palladium;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>The node's side of <c>iridium.http</c>. Each redirect is a call of its own.</summary>
internal sealed class HttpModule(HttpOptions options, NodeAccessor accessor, HttpNetwork network) : IDisposable
{
    /// <summary>Each secret of a request is read from the store and decrypted.</summary>
    private const int MaxSecrets = 8;

    private readonly HttpTransport _transport = new(options, network);
    private readonly OAuthTokens _tokens = new(network.Time);

    public void AddTo(HostFunctions host) =>
        host.Add(HttpLibrary.SendFunction, SendAsync, new HostFunctionOptions { HasOwnTimeout = true });

    public void Dispose() => _transport.Dispose();

    /// <remarks>Stored programs pass the arguments by position, so only add parameters at the end.</remarks>
    private async Task<HttpReply> SendAsync(
        string method,
        string url,
        Dictionary<string, string> headers,
        byte[] body,
        string[] secrets,
        double? timeout,
        double? connectTimeout,
        HttpRetries? retries,
        HostCallContext context,
        CancellationToken cancellationToken
    )
    {
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        TimeSpan longest = node.Options.Limits.LongestHttpTimeout;
        double seconds = Math.Min(timeout > 0 ? timeout.Value : options.Timeout.TotalSeconds, longest.TotalSeconds);
        double? connectSeconds = connectTimeout > 0 ? Math.Min(connectTimeout.Value, longest.TotalSeconds) : null;
        using var deadline = new HttpDeadline(seconds, connectSeconds, longest, cancellationToken);
        var exchange = new Exchange(_transport, _tokens, network.Time, node, context, deadline, deadline.Token);
        try
        {
            if (body.Length > options.MaxBytes)
                throw new HostException(
                    $"the request body exceeds {options.MaxBytes} bytes (iridium.modules.http.max-bytes)"
                );
            var request = OutgoingRequest.Parse(method, url, headers, body);
            // A durable program repeats the request after a node failure. Servers that know this header deduplicate it.
            if (request.Method != HttpMethod.Get && request.Method != HttpMethod.Head)
                request = request.WithDefault("Idempotency-Key", $"{context.IdempotencyKey}");
            long began = network.Time.GetTimestamp();
            HttpReply response = await exchange
                .RunAsync(request, secrets)
                .WaitAsync(deadline.Token)
                .ConfigureAwait(false);
            return response with
            {
                Step = $"{context.IdempotencyKey}",
                Elapsed = network.Time.GetElapsedTime(began).TotalSeconds,
                Text = context.Charge(response.DecodeForProgram),
                Retry = retries?.After(response, node.Clock.Now),
            };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw WithRetry(deadline.ToFailure(new Uri(url).Host), wasRefused: false);
        }
        catch (HostException failure)
        {
            throw WithRetry(failure, wasRefused: !exchange.HasPassedChecks);
        }

        HostException WithRetry(HostException failure, bool wasRefused) =>
            new(failure.Message)
            {
                Class = failure.Class,
                Retry = retries?.After(failure),
                WasRefused = wasRefused,
            };
    }

    /// <summary>One call of a program: its request, and the requests for an access token.</summary>
    private sealed class Exchange(
        HttpTransport transport,
        OAuthTokens tokens,
        TimeProvider time,
        NodeServices node,
        HostCallContext context,
        HttpDeadline deadline,
        CancellationToken cancellationToken
    )
    {
        private readonly GrantCheck _grants = (GrantCheck)context.Caller!;
        private readonly CallPermits _permits = (CallPermits)context.Permit!;
        private readonly SecretSource _secrets = new(node, context, cancellationToken);

        /// <summary>Whether the program's request has been handed to the transport, and so may have arrived.</summary>
        public bool HasPassedChecks { get; private set; }

        public async Task<HttpReply> RunAsync(OutgoingRequest request, string[] names)
        {
            List<OpenSecret> secrets = await OpenAsync(names, request.Url).ConfigureAwait(false);
            await _permits.AdmitAsync(request.Url, cancellationToken).ConfigureAwait(false);
            HttpReply response = await SendAsync(request, secrets).ConfigureAwait(false);
            await PauseIfAskedAsync(response).ConfigureAwait(false);
            response = response with { Url = request.Url.AbsoluteUri };
            if (request.Follow(response) is not var (method, next))
                return response;
            // A secret stays behind for good, or another host could choose a request that carries it.
            secrets.RemoveAll(secret => !SecretRules.Follows(secret.Use, request.Url, next));
            string[] kept = [.. secrets.Select(secret => secret.Name)];
            bool isTrusted = request.SharesCredentialsWith(next);
            string target = OutgoingRequest.TargetOf(next, next.OriginalString);
            string url = next.GetLeftPart(UriPartial.Authority) + target + next.Fragment;
            return response with { Redirect = new(method.Method, url, isTrusted, kept) };
        }

        private async Task<List<OpenSecret>> OpenAsync(string[] names, Uri url)
        {
            if (names.Length > MaxSecrets)
                throw HostException.As("ValueError", $"a request can have {MaxSecrets} secrets");
            List<OpenSecret> secrets = [];
            foreach (string name in names.Distinct())
            {
                OpenSecret secret = await _secrets.OpenAsync(name).ConfigureAwait(false);
                // This spares a name lookup and an access token. The complete request is checked again.
                if (SecretRules.Deny(name, secret.Use, url) is { } denial)
                    throw HostException.Denied(denial);
                secrets.Add(secret);
            }
            return secrets;
        }

        private Task PauseIfAskedAsync(HttpReply response) =>
            response.Status == (int)HttpStatusCode.TooManyRequests && response.RetryAfter(node.Clock.Now) is { } pause
                ? _permits.PauseAsync(pause)
                : Task.CompletedTask;

        private async Task<HttpReply> SendAsync(OutgoingRequest request, List<OpenSecret> secrets)
        {
            GrantedHost host = await FindHostAsync(request, _grants).ConfigureAwait(false);
            // A secret may have been deleted or replaced since it was read.
            OpenSecret[] known = [.. await _secrets.OpenAllAsync(request.Url).ConfigureAwait(false), .. secrets];
            // A second one would collide with it in the Authorization header, so it needs no token of its own.
            if (secrets.Find(one => one.Use.OAuth is not null) is not { } client)
                return await SendWith(token: "").ConfigureAwait(false);
            (string token, bool isNew) = await GetToken(rejected: null).ConfigureAwait(false);
            HttpReply response = await SendWith(token).ConfigureAwait(false);
            if (response.Status != (int)HttpStatusCode.Unauthorized || isNew)
                return response;
            // The token may have been revoked. A server that answers 401 has not acted on the request.
            (token, _) = await GetToken(rejected: token).ConfigureAwait(false);
            await _permits.AdmitAsync(request.Url, cancellationToken).ConfigureAwait(false);
            return await SendWith(token).ConfigureAwait(false);

            Task<HttpReply> SendWith(string token)
            {
                Credential[] credentials =
                [
                    .. secrets.Select(one => new Credential(
                        one.Name,
                        one.Use,
                        one.Use.OAuth is null ? one.Value : token
                    )),
                ];
                // A receiver compares the time with its own clock, so it is not the programs', which a test can move.
                var attempt = new Attempt($"{context.IdempotencyKey}", time.GetUtcNow());
                CheckedRequest complete = context.Charge(() =>
                    CheckedRequest.Create(request, host, credentials, hostHasSecrets: known.Length > 0, attempt)
                );
                HasPassedChecks = true;
                deadline.BeginConnecting();
                return SendAndSearchAsync(complete, known, deadline.BeginSending);
            }
            Task<(string, bool)> GetToken(string? rejected) =>
                tokens.GetAsync(client, rejected, ask => AskForTokenAsync(client, ask), cancellationToken);
        }

        /// <remarks>
        /// The program neither chooses nor reads this, so only its tenant's grants count. It needs no permit, because
        /// calls that wait for this token could hold all of them. The response is searched as any other is: an author
        /// could name a host's log as the token URL, and have what it quotes sent to their own host as the token.
        /// </remarks>
        private async Task<HttpReply> AskForTokenAsync(OpenSecret client, OutgoingRequest request)
        {
            var ofTenant = new GrantCheck(context.Tenant, _grants.OfTenant, new Grants());
            GrantedHost host = await FindHostAsync(request, ofTenant).ConfigureAwait(false);
            OpenSecret[] ofHost = await _secrets.OpenAllAsync(request.Url).ConfigureAwait(false);
            // A token endpoint may repeat a token that it has issued to one of its own clients.
            OpenSecret[] others = Array.FindAll(ofHost, one => one.Use.OAuth?.TokenUrl != client.Use.OAuth!.TokenUrl);
            var complete = CheckedRequest.Create(request, host, credentials: [], hostHasSecrets: true);
            return await SendAndSearchAsync(complete, others, beginSending: null).ConfigureAwait(false);
        }

        /// <summary>Returns a response only if it quotes none of some secrets.</summary>
        private async Task<HttpReply> SendAndSearchAsync(
            CheckedRequest request,
            OpenSecret[] known,
            Action? beginSending
        )
        {
            HttpReply response = await transport
                .SendAsync(request, beginSending, cancellationToken)
                .ConfigureAwait(false);
            if (known.Length == 0)
                return response;
            // The node decodes every encoding that it has offered, and removes this header when it does.
            if (response.Content.Length > 0 && response.Header("Content-Encoding") is not (null or "identity"))
                throw Withheld(request, "it has a Content-Encoding in which the node cannot look for secrets");
            IEnumerable<string> blocks = known.SelectMany(one =>
                SecretRules
                    .PrivatePartsOf(one.Value, one.Use)
                    .SelectMany(SecretScan.BlocksOf)
                    .Concat(tokens.BlocksOf(one))
            );
            return context.Charge(() => new SecretScan([.. blocks]).Finds(response))
                ? throw Withheld(request, "it contains a part of a secret")
                : response;
        }

        private Task<GrantedHost> FindHostAsync(OutgoingRequest request, GrantCheck grants) =>
            transport.FindHostAsync(context.Tenant, request.Url, grants, node.Membership.View, cancellationToken);

        private static HostException Withheld(CheckedRequest request, string reason) =>
            new($"the request was sent, but the response from {request.Url.Host} is withheld: {reason}");
    }
}
