using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.Features.Contracts;

/// <summary>
/// What a tenant's scripts can reach. A deploy reads it from the store, and <c>iridium check</c> from a stub, so that
/// both warn of the same secrets and hosts.
/// </summary>
/// <param name="Grants">The tenant's, with the node's default hosts filled in.</param>
/// <param name="Secrets">The names of its secrets.</param>
internal sealed record TenantConnections(string Tenant, Grants Grants, string[] Secrets)
{
    public const string StubFile = "iridium/http.pyi";

    private const string LineStart = "# connections: ";

    /// <returns>Null if no node has written the stub.</returns>
    /// <exception cref="JsonException">The line is damaged.</exception>
    /// <exception cref="ArgumentException">Its grants are invalid.</exception>
    public static TenantConnections? FromStub(string text)
    {
        if (Array.Find(text.Split('\n'), one => one.StartsWith(LineStart, StringComparison.Ordinal)) is not { } line)
            return null;
        var read = JsonSerializer.Deserialize<TenantConnections>(line[LineStart.Length..]);
        if (read is not { Grants: not null, Secrets: not null } || read.Secrets.Contains(null))
            throw new JsonException();
        read.Grants.Validate(nameof(text));
        return read;
    }

    public PythonModule AddTo(PythonModule stub) =>
        stub.File == StubFile ? new($"{stub.Text}\n{LineStart}{JsonSerializer.Serialize(this)}\n", stub.File) : stub;

    /// <summary>Returns the compiler's warnings and those about what the tenant lacks, by file and line.</summary>
    public ImmutableArray<SourceError> AddWarnings(
        ImmutableArray<SourceError> warnings,
        IEnumerable<ConnectionUse> uses,
        Grants ofDeployment
    ) =>
        [
            .. uses.Take(ErrorList.MaxErrors)
                .Select(use => use.IsSecret ? CheckSecret(use) : CheckServer(use, ofDeployment))
                .OfType<SourceError>()
                .Concat(warnings)
                .GroupBy(warning => warning.File)
                .SelectMany(file => file.OrderBy(warning => warning.Line)),
        ];

    /// <summary>Says what to do about a URL that the grants do not allow; null if they do.</summary>
    /// <exception cref="UriFormatException">Its host has no ASCII form.</exception>
    public string? AdviseOn(Uri url, Grants ofDeployment)
    {
        if (FindMissingGrant(url, ofDeployment) is not { } grant)
            return null;
        string advice = FindMissingGrant(url, new Grants()) is null
            ? $"add it to this deployment's grants; `iridium deploy --grant {grant}=...` sets them"
            : $"ask your administrator to allow it; `iridium tenants grants {Tenant} {grant}=...` sets the hosts";
        return $"check the address, or {advice}";
    }

    private SourceError? CheckSecret(ConnectionUse use)
    {
        if (Secrets.Contains(use.Name))
            return null;
        return use.Place with
        {
            Message = $"there is no secret '{Excerpt.Of(use.Name)}', so the request fails",
            Hint = Vm.Values.Suggestion.For(use.Name, Secrets) is { } near
                ? $"did you mean '{near}'?"
                : "add a secret of that name to your account; `iridium secrets set` does that",
        };
    }

    private SourceError? CheckServer(ConnectionUse use, Grants ofDeployment)
    {
        // The name comes from a worker. IdnHost throws for some hosts that are not ASCII.
        if (!System.Text.Ascii.IsValid(use.Name) || !Uri.TryCreate(use.Name, UriKind.Absolute, out Uri? url))
            return null;
        if (AdviseOn(url, ofDeployment) is not { } advice)
            return null;
        return use.Place with
        {
            Message = $"this script may not reach {Excerpt.Of(url.Authority)}, so the request fails",
            Hint = advice,
        };
    }

    /// <summary>
    /// A check looks no name up, because that would send it to a DNS server. So a name passes if the tenant has a
    /// private range that it could be in, other than loopback.
    /// </summary>
    private string? FindMissingGrant(Uri url, Grants ofDeployment)
    {
        IPAddress? address = IPAddress.TryParse(url.IdnHost, out IPAddress? literal) ? literal : null;
        bool isPrivate = url.IsLoopback || address is not null && PrivateAddress.Is(address);
        IEnumerable<string> ranges = (Grants.PrivateHosts ?? []).Where(one =>
            isPrivate || !HostPattern.IsLoopback(one)
        );
        var check = new GrantCheck(Tenant, Grants with { PrivateHosts = [.. ranges] }, ofDeployment);
        if (check.DenyPrivateHost(url, address) is null)
            return null;
        if (isPrivate)
            return "private-hosts";
        return check.DenyHost(url, []) is null ? null : "http-hosts";
    }
}
