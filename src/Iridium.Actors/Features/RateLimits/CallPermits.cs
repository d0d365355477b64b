using System.Threading.RateLimiting;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Host;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Actors.Features.RateLimits;

/// <summary>
/// What one attempt of a host call holds: a slot among its tenant's host calls, and a permit of its rate limit.
/// </summary>
/// <remarks>
/// To its program, a call that must wait is a pending call: it is tried again when <see cref="CheckHostCall"/> says so,
/// and in every activation.
/// </remarks>
internal sealed class CallPermits(
    Activation activation,
    ProgramEffect.CallHost effect,
    NodePermits node,
    CancellationToken cancelled
) : IRateLimitPermit, IDisposable
{
    /// <summary>One response can ask for any pause, and with a shared key it holds up every tenant.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromHours(1);

    /// <summary>When a call asks although nobody has woken it, as after a return to an earlier release.</summary>
    private static readonly TimeSpan Reminder = TimeSpan.FromHours(1);

    /// <summary>How soon a call that cannot wait in the store asks again.</summary>
    public static readonly TimeSpan Repetition = TimeSpan.FromMilliseconds(250);

    private long? _ticket;
    private string? _limit;
    private bool _hasSent;

    /// <summary>Whether a wildcard or a range has matched. The tenant's own server must not pause the others.</summary>
    private bool _isAnyHost;

    /// <summary>Null unless the call has waited in the store.</summary>
    private QueuePlace? _place;

    /// <summary>The row of a call that has waited in the store, once it has started.</summary>
    private WaitingCall? _started;

    public HostCallSlot Slot { get; } = new(activation.Tenant);

    private string Tenant => activation.Id.Tenant;

    /// <summary>Whether the call is an unnamed script's, which cannot wait in the store.</summary>
    private bool IsTransient => !activation.IsNamed;

    /// <summary>Finds a pending call's place in its queue. This comes first, and needs no slot.</summary>
    /// <remarks>An activation can repeat thousands of calls, which must not hold up the tenant's others.</remarks>
    /// <returns>The outcome that keeps the call waiting; null if it has no place, or has been woken.</returns>
    public async ValueTask<HostResultData?> CheckPlaceAsync()
    {
        if (effect.IsDeferred && !IsTransient)
            _place = await node.FindPlaceAsync(activation.Id.Tenant, activation.Record.Instance, effect.Number)
                .ConfigureAwait(false);
        return _place is { IsWoken: false } ? HostResultData.Deferred(Reminder) : null;
    }

    /// <summary>Gets the permit that a call needs, if any. It has its slot before, and again if it may start.</summary>
    /// <param name="isApproved">A call that only asks for its approval needs no permit.</param>
    /// <returns>The outcome that makes the call wait; null if it may start.</returns>
    public async ValueTask<HostResultData?> AdmitAsync(
        HostCallRequest.HostFunction function,
        HostFunctionOptions? options,
        HostCallContext context,
        bool isApproved
    )
    {
        _limit = options?.RateLimit;
        if (function.Name == HttpLibrary.SendFunction)
        {
            RateLimitRules rules = await node.Catalog.GetAsync().ConfigureAwait(false);
            if (rules.Hosts.Length > 0 && context.Charge(() => FindUrl(function)) is { } url)
                _limit = rules.Match(url).Limit;
        }
        if (_limit is null || (options is { RequiresApproval: true } && !isApproved))
            return null;
        node.Catalog.WarnIfUndefined(_limit, function.Name);
        var call = new WaitingCall(_limit, Tenant, activation.Record.Instance, effect.Number);
        // A release of the application, or an operator, can move a call to another limit while it waits.
        bool isWoken = _place?.Limit == _limit;
        Slot.Return();
        // A burst would otherwise fill the transmitter with requests, which the issuer could only refuse.
        using RateLimitLease asking = activation.Tenant.PermitRequests.AttemptAcquire();
        if ((asking.IsAcquired || isWoken) && await AskWithSlotAsync(isWoken).ConfigureAwait(false))
        {
            _started = _place is null ? null : call;
            return null;
        }
        asking.Dispose();
        if (IsTransient)
            return HostResultData.Deferred(Repetition);
        Telemetry.RecordRateLimit(_limit, Tenant, "queued");
        await node.EnqueueAsync(activation.Id, call).ConfigureAwait(false);
        return HostResultData.Deferred(Reminder) with { HasRows = true };
    }

    /// <summary>
    /// Gets a permit for each request of an HTTP call. Any but the first waits in memory, because the call cannot be
    /// repeated from its start.
    /// </summary>
    public async Task AdmitAsync(Uri url, CancellationToken cancellationToken)
    {
        bool isAdmitted = !_hasSent && _ticket is not null;
        _hasSent = true;
        (string? pattern, string? limit) = node.Catalog.Current.Match(url);
        _isAnyHost = pattern.AsSpan().ContainsAny('*', '/');
        if (isAdmitted && limit == _limit)
            return;
        ReturnPermit();
        _limit = limit;
        while (limit is not null && !await AskAsync(false, isTransient: true, cancellationToken).ConfigureAwait(false))
            await Task.Delay(Repetition, activation.Tenant.Environment.Time, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Removes the row of a call that goes on to wait for a further attempt or a callback. No commit would, and a retry
    /// of its program would take the function for running.
    /// </summary>
    public Task EndAsync(HostResultData outcome) =>
        _started is not null && (outcome.Retry is not null || outcome.DeferredFor is not null)
            ? node.RemoveAsync(_started)
            : Task.CompletedTask;

    public Task PauseAsync(TimeSpan duration)
    {
        if (_limit is null || duration <= TimeSpan.Zero)
            return Task.CompletedTask;
        Telemetry.RecordRateLimit(_limit, Tenant, "paused");
        bool isOfTenant = _isAnyHost || node.Catalog.Current.Find(_limit) is not { SharedKey: true };
        return node.PauseAsync(Tenant, new PauseLimit(_limit, duration < MaxPause ? duration : MaxPause, isOfTenant));
    }

    /// <summary>Ends the attempt. Its slot stays taken for as long as its outcome waits for a worker.</summary>
    /// <remarks>Otherwise all the tenant's queued calls would run meanwhile, and their results pile up.</remarks>
    /// <param name="parking">
    /// The activation's when the outcome was known. A function that was abandoned ends later and wakes nobody, so a
    /// program that is parked by then could wait for this slot for good.
    /// </param>
    public async Task ReleaseAsync(Task? parking)
    {
        ReturnPermit();
        if (parking is not null)
            await parking.ConfigureAwait(false);
        Slot.Return(hasEnded: true);
    }

    public void Dispose()
    {
        Slot.Return(hasEnded: true);
        ReturnPermit();
    }

    /// <returns>Null if the arguments are invalid, which the call itself then reports.</returns>
    private static Uri? FindUrl(HostCallRequest.HostFunction send)
    {
        try
        {
            var arguments = DataReader.ToHostValue(send.Arguments, isPublic: true).Ref as TupleObject;
            if (!send.IsArranged && arguments is { Count: > 0 })
                arguments = arguments[0].Ref as TupleObject;
            string? text = arguments is { Count: > 1 } ? arguments[1].String : null;
            return Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.IdnHost.Length > 0 ? url : null;
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            return null;
        }
    }

    private async Task<bool> AskWithSlotAsync(bool isWoken)
    {
        if (!await AskAsync(isWoken, IsTransient, cancelled).ConfigureAwait(false))
            return false;
        if (Slot.TryTake())
            return true;
        // A tenant whose slots are taken could otherwise collect permits, and use them all at once.
        ReturnPermit();
        await Slot.TakeAsync(cancelled).ConfigureAwait(false);
        return await AskAsync(isWoken: true, IsTransient, cancelled).ConfigureAwait(false);
    }

    private async Task<bool> AskAsync(bool isWoken, bool isTransient, CancellationToken cancellationToken)
    {
        _ticket = await node.AskAsync(_limit!, Tenant, isWoken, isTransient, cancellationToken).ConfigureAwait(false);
        if (_ticket is not null)
            Telemetry.RecordRateLimit(_limit!, Tenant, "granted");
        return _ticket is not null;
    }

    private void ReturnPermit()
    {
        if (_ticket is { } ticket)
            node.Return(ticket);
        _ticket = null;
    }
}
