using System.Collections.Immutable;
using System.Net;
using Iridium.Actors.Features.Secrets;
using Iridium.Palladium;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>A host and a port that a program's grants allow, with the addresses that they allow for it.</summary>
/// <param name="Url">Any URL of that host and port.</param>
internal sealed record GrantedHost(Uri Url, ImmutableArray<IPAddress> Addresses);

/// <summary>What a request carries for one secret. It is not a record, so that no <c>ToString</c> shows it.</summary>
/// <param name="value">The secret's value, or for OAuth its access token.</param>
internal sealed class Credential(string name, SecretUse use, string value)
{
    public string Name => name;

    public SecretUse Use => use;

    public string Value => value;
}

/// <summary>A complete request that has passed every check. It is all that <see cref="HttpTransport"/> sends.</summary>
/// <remarks>
/// A script's author can store secrets too, so placing one can change a path or add any header. Therefore everything is
/// placed first, the result is checked, and nothing can be added to it afterward.
/// </remarks>
internal sealed class CheckedRequest
{
    /// <summary>Some servers route by these headers, and not by the host and the path that were checked.</summary>
    private static readonly string[] RoutingHeaders =
    [
        "Forwarded",
        "X-Forwarded-Host",
        "X-Original-URL",
        "X-Rewrite-URL",
    ];

    private readonly OutgoingRequest _request;

    private CheckedRequest(OutgoingRequest request, ImmutableArray<IPAddress> addresses, string target) =>
        (_request, Addresses, Target) = (request, addresses, target);

    public HttpMethod Method => _request.Method;

    /// <summary>It can contain a secret, so no message or log may show more than its host.</summary>
    public Uri Url => _request.Url;

    /// <summary>The path and the query to send.</summary>
    public string Target { get; }

    /// <summary>There is at least one, by which <see cref="HttpTransport"/> sees that sending begins.</summary>
    public ImmutableList<(string Name, string Value)> Headers => _request.Headers;

    public ReadOnlyMemory<byte> Body => _request.Body;

    /// <summary>The addresses to try, in this order.</summary>
    public ImmutableArray<IPAddress> Addresses { get; }

    /// <summary>Places the credentials, and checks the result against the grants and each secret.</summary>
    /// <param name="written">The request as its program has written it.</param>
    /// <param name="hostHasSecrets">Whether the host may have seen a secret, from this request or another.</param>
    /// <param name="attempt">What a credential that signs needs.</param>
    /// <exception cref="HostException">The request may not be sent. The message shows no secret.</exception>
    public static CheckedRequest Create(
        OutgoingRequest written,
        GrantedHost host,
        IReadOnlyList<Credential> credentials,
        bool hostHasSecrets,
        Attempt attempt = default
    )
    {
        OutgoingRequest request = SecretRules.Place(written.WithDefault("User-Agent", "Iridium"), credentials, attempt);

        if ((request.Url.IdnHost, request.Url.Port) != (host.Url.IdnHost, host.Url.Port))
            throw HostException.Denied($"the request has left {host.Url.Host}, for which it had the grants");
        foreach (Credential credential in credentials)
        {
            // The paths of a secret that is a segment have the program's text in its place. No other secret can move
            // that one, because a request has at most one segment.
            Uri url = credential.Use.Segment is null ? request.Url : written.Url;
            if (SecretRules.Deny(credential.Name, credential.Use, url) is { } denial)
                throw HostException.Denied(denial);
        }
        if (credentials.Count > 0 && Array.Find(RoutingHeaders, request.Has) is { } routing)
            throw HostException.Denied($"a request with a secret cannot have the header {routing}");
        if (credentials.Count > 0 || hostHasSecrets)
            SecretScan.Check(request);
        // A server that does not decode /%761/refunds would take it for a path that the secret does not have.
        bool hasPaths = credentials.Any(credential => credential.Use.Paths is not null);
        return new(request, host.Addresses, OutgoingRequest.TargetOf(request.Url, hasPaths ? "" : request.Text));
    }
}
