using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Threading.RateLimiting;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.RateLimits;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Calls the application's host functions for programs, within their tenants' limits. It is thread-safe.
/// </summary>
internal sealed class HostFunctionCaller(
    TenantHosts hosts,
    TenantRegistry tenants,
    LedgerServices ledgers,
    NodePermits rateLimits,
    LimitOptions limits,
    TimeProvider time
)
{
    public async Task<HostResultData> CallAsync(
        Activation activation,
        HostCallRequest.HostFunction function,
        ProgramEffect.CallHost effect,
        CancellationToken cancelled
    )
    {
        var permits = new CallPermits(activation, effect, rateLimits, cancelled);
        if (await permits.CheckPlaceAsync().ConfigureAwait(false) is { } stillWaiting)
            return stillWaiting;
        ProgramId program = activation.Id;
        int heapBytes = activation.Tenant.ProgramLimits.HeapBytes;
        Task running = Task.CompletedTask;
        var ledger = new HostCallLedger(activation, effect, function, ledgers, cancelled);
        var context = new HostCallContext(KeyOf(effect.Cause, program.Tenant))
        {
            Ledger = ledger,
            Permit = permits,
            Program = program.Name,
            CallNumber = effect.Number,
            ProgramKey = effect.Cause,
            Caller = activation.Grants,
            IsFromSharedWorker = activation.IsInSharedWorker,
            Started = call => running = call,
            Meter = activation.Tenant.CpuRate is { } cpu ? (time, used => cpu.Spend(used.TotalSeconds)) : null,
        };
        string? cause = activation.Template is { Deployment: [_, ..] deployment, Module: "" }
            ? $"{program.Tenant}/{deployment}/{effect.Cause:N}"
            : null;
        IridiumEvent.Ambient.Value = (effect.Depth, cause);
        HostCallSlot.Ambient.Value = permits.Slot;
        long began = Stopwatch.GetTimestamp();
        using Activity? span = Telemetry.StartHostCall(program, function.Name, effect.TraceParent);
        HostResultData result;
        try
        {
            await permits.Slot.TakeAsync(cancelled).ConfigureAwait(false);
            HostFunctions host = await hosts.GetAsync(activation.Tenant).ConfigureAwait(false);
            await RequireServedAsync(activation, host).ConfigureAwait(false);
            result = await ledger.RunAsync(host, heapBytes, () => RunAsync(host)).ConfigureAwait(false);
            await permits.EndAsync(result).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancelled.IsCancellationRequested)
        {
            // The runtime no longer waits for this number, and ignores the result.
            result = HostResultData.Cancelled;
        }
        finally
        {
            Task? parking = activation.Parking?.Task;
            _ = ReleaseAfterAsync(running, () => _ = permits.ReleaseAsync(parking));
        }
        Telemetry.EndHostCall(span, program.Tenant, function.Name, began, result.Type);
        return result;

        async Task<HostResultData> RunAsync(HostFunctions host)
        {
            HostFunctionOptions? options = function.Target is null ? host.Function(function.Name)?.Options : null;
            if (
                await permits.AdmitAsync(function, options, context, ledger.IsApproved).ConfigureAwait(false) is
                { } waits
            )
                return waits;
            if (activation.Gate is not { } gate)
                return await StartAsync().ConfigureAwait(false);
            // A pause does not wait for a node that has lost its lease.
            while (!ledgers.Session.HasLease)
                await ledgers.Session.PauseAsync(cancelled).ConfigureAwait(false);
            if (gate.TryStart(effect.Number))
                return await tenants.TrackAsync(gate, StartAsync).ConfigureAwait(false);
            // The activation is about to leave, and the next one makes this call.
            permits.Dispose();
            await Task.Delay(Timeout.InfiniteTimeSpan, time, cancelled)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return HostResultData.Cancelled;

            Task<HostResultData> StartAsync() => HostCalls.CallAsync(host, function, context, heapBytes, cancelled);
        }
    }

    /// <summary>Calls a read-only function for a backtest, within the same limits. It stores nothing.</summary>
    /// <returns>Null if the function is not read-only. The worker that has named it is not trusted.</returns>
    public async Task<HostResultData?> ReadAsync(
        Tenant tenant,
        GrantCheck grants,
        string program,
        HostCallRequest.HostFunction function,
        CancellationToken cancelled
    )
    {
        HostFunctions host = await hosts.GetAsync(tenant).ConfigureAwait(false);
        if (function.Target is not null || host.Function(function.Name)?.Options is not { IsReadOnly: true } options)
            return null;
        if (grants.Deny(function, program) is { } denial)
            return HostResultData.Error(GrantCheck.ErrorType, denial);
        Task running = Task.CompletedTask;
        var context = new HostCallContext(KeyOf(Guid.NewGuid(), tenant.Name))
        {
            Program = program,
            Caller = grants,
            IsFromSharedWorker = tenant.ToolsWorker.Kind == IsolationKind.Shared,
            Started = call => running = call,
            Meter = tenant.CpuRate is { } cpu ? (time, used => cpu.Spend(used.TotalSeconds)) : null,
        };
        RateLimitLease? slot = null;
        long? ticket = null;
        try
        {
            while (options.RateLimit is { } limit && ticket is null)
            {
                ticket = await rateLimits
                    .AskAsync(limit, tenant.Name, isWoken: false, isTransient: true, cancelled)
                    .ConfigureAwait(false);
                if (ticket is null)
                    await Task.Delay(CallPermits.Repetition, time, cancelled).ConfigureAwait(false);
            }
            slot = await tenant.HostCalls.AcquireAsync(1, cancelled).ConfigureAwait(false);
            HostResultData result = await HostCalls
                .CallAsync(host, function, context, tenant.ProgramLimits.HeapBytes, cancelled)
                .WaitAsync(cancelled)
                .ConfigureAwait(false);
            return result with { Retry = null };
        }
        finally
        {
            _ = ReleaseAfterAsync(running, Release);
        }

        void Release()
        {
            slot?.Dispose();
            if (ticket is { } taken)
                rateLimits.Return(taken);
        }
    }

    /// <summary>
    /// Ends an activation whose version this node cannot serve, because a tenant's functions have changed or the
    /// program has rejected its upgrade. The call then waits for another node, instead of failing. Code that only has
    /// to finish before an upgrade continues, and gets <c>HostError</c> from a function that has changed.
    /// </summary>
    private async ValueTask RequireServedAsync(Activation activation, HostFunctions host)
    {
        Template version = activation.Template;
        bool isChecked = activation.Served.Host == host && ReferenceEquals(activation.Served.Version, version);
        bool awaitsUpgrade =
            activation.Upgrade is { Obstacle: null } offer
            && offer.Version > Math.Max(version.Version, activation.HeldVersion);
        if (isChecked || awaitsUpgrade || !activation.IsNamed)
            return;
        if (await hosts.FindObstacleAsync(activation.Id.Tenant, version).ConfigureAwait(false) is { } obstacle)
            throw new NodeUnavailableException($"its node cannot serve its host calls, because of {obstacle}");
        activation.Served = (host, version);
    }

    /// <summary>
    /// Keeps permits while their function runs on after a cancellation. Otherwise a program could start any number of
    /// threads by abandoning its calls. A function that hangs does not keep them for good.
    /// </summary>
    private async Task ReleaseAfterAsync(Task running, Action release)
    {
        await running
            .WaitAsync(limits.EffectiveHostCallTimeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        release();
    }

    /// <summary>Derives a host call's idempotency key.</summary>
    /// <remarks>
    /// A worker or a forged archive can choose the cause. The key is a hash of the cause and the tenant, so no choice
    /// leads to another tenant's key.
    /// </remarks>
    private static IdempotencyKey KeyOf(Guid cause, string tenant)
    {
        byte[] hash = SHA256.HashData([.. cause.ToByteArray(), .. Encoding.UTF8.GetBytes(tenant)]);
        return new IdempotencyKey(new Guid(hash.AsSpan(0, 16))) { Tenant = tenant };
    }
}
