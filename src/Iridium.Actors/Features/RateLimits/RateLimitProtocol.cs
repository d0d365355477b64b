using System.Collections.Immutable;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Features.RateLimits;

/// <summary>A request to a node's RateLimitActor. One node, the <i>issuer</i>, grants all permits.</summary>
internal interface IRateLimitRequest : INodeRequest;

/// <summary>Asks the issuer whether a call of the tenant may start. The reply is <see cref="PermitDecided"/>.</summary>
/// <param name="Ticket">Identifies the request, and then its permit, within the asking node.</param>
internal sealed record AskPermit(string Limit, long Node, long Ticket) : IRateLimitRequest
{
    /// <summary>Whether the call has waited in the store, and was woken because it can start soon.</summary>
    public bool IsWoken { get; init; }

    /// <summary>Whether the call cannot wait in the store, and so gets a permit only while it asks.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The limit as the asking node's application declares it. The issuer's may be an older release.</summary>
    public RateLimit? Declared { get; init; }
}

/// <param name="Term">As in <see cref="ListPermits"/>.</param>
internal sealed record PermitDecided(bool IsGranted, long Term) : IResponse;

/// <summary>Ends a permit, or the request for it.</summary>
internal sealed record ReturnPermit(long Node, long Ticket) : IRateLimitRequest
{
    /// <summary>Whether the node could not use it, because the latest list that it gave was for another term.</summary>
    public bool IsOfOtherTerm { get; init; }
}

/// <summary>Tells the issuer that calls of the tenant have begun to wait in the store.</summary>
internal sealed record NoteWaiting(string Limit) : IRateLimitRequest;

/// <param name="IsOfTenant">Whether it holds only the calls of the request's tenant.</param>
internal sealed record PauseLimit(string Limit, TimeSpan Duration, bool IsOfTenant) : IRateLimitRequest;

/// <param name="IsOfTenant">Whether it ends only the pause of the request's tenant, and not all of the limit's.</param>
internal sealed record ResumeLimit(string Limit, bool IsOfTenant) : IRateLimitRequest;

/// <summary>The issuer asks for a node's <see cref="PermitList"/>.</summary>
/// <param name="Term">Identifies this period of being the issuer. The node then accepts no permit of another.</param>
internal sealed record ListPermits(long Issuer, long Term) : IRateLimitRequest;

/// <param name="Asked">The tickets for which the node has no reply yet.</param>
internal sealed record PermitList(ImmutableArray<HeldPermit> Held, ImmutableArray<long> Asked) : IResponse;

internal sealed record HeldPermit(string Limit, string Tenant, long Ticket);

/// <summary>
/// Has a node read the limits again. The reply is <see cref="LimitStates"/> from the issuer, and <see cref="Done"/>
/// from the others.
/// </summary>
internal sealed record RefreshLimits : IRateLimitRequest;

internal sealed record LimitStates(ImmutableArray<LimitState> Limits) : IResponse;

/// <param name="InMemory">The waiting calls that the store does not count.</param>
internal sealed record LimitState(string Name, int Running, int InMemory, TimeSpan PausedFor)
{
    public ImmutableArray<TenantPause> TenantPauses { get; init; } = [];
}

internal sealed record TenantPause(string Tenant, TimeSpan PausedFor);
