using System.Text.Json;
using Iridium.Palladium.Host;

namespace Iridium.Palladium;

/// <summary>
/// Says who calls a host function. Declare a parameter of this type to receive it. The host supplies it, so a program
/// cannot forge it. It is also a service in the scope of a host module's call, and null in any other scope.
/// </summary>
public sealed record HostCallContext
{
    /// <summary>Creates a context, such as for the test of a host function.</summary>
    public HostCallContext(IdempotencyKey idempotencyKey) => IdempotencyKey = idempotencyKey;

    /// <summary>The key that stays the same when the call is repeated.</summary>
    public IdempotencyKey IdempotencyKey { get; init; }

    /// <summary>The program's tenant; empty for a program that does not run on a node.</summary>
    public string Tenant => IdempotencyKey.Tenant;

    /// <summary>The program's name, such as <c>cart/ada</c>; empty for a program that does not run on a node.</summary>
    public string Program { get; init; } = "";

    /// <summary>The qualified name of the function that is called, such as <c>billing.charge</c>.</summary>
    public string Function { get; init; } = "";

    /// <summary>
    /// The call's number among the program's host calls. Numbers ascend, and a call that is repeated keeps its number.
    /// </summary>
    public long CallNumber { get; init; }

    /// <summary>
    /// The key as the program derived it, before the node added the tenant. It stays the same if the tenant moves to
    /// another name.
    /// </summary>
    internal Guid ProgramKey { get; init; }

    /// <summary>What the node knows about the program, for its own modules.</summary>
    internal object? Caller { get; init; }

    /// <summary>Whether the call comes from a worker in which another tenant could have made it.</summary>
    internal bool IsFromSharedWorker { get; init; }

    /// <summary>Receives the function's own task, which can outlast the program's wait for it.</summary>
    internal Action<Task>? Started { get; init; }

    /// <summary>
    /// Measures the conversions of the arguments and the result, which the program causes. Null if nobody pays.
    /// </summary>
    internal (TimeProvider Clock, Action<TimeSpan> Charge)? Meter { get; init; }

    /// <summary>Null for a program that does not run on a node.</summary>
    internal IHostCallLedger? Ledger { get; init; }

    /// <summary>Null for a program that does not run on a node.</summary>
    internal IRateLimitPermit? Permit { get; init; }

    /// <summary>Returns the call's arguments by name. It is set together with <see cref="Ledger"/>.</summary>
    internal Func<JsonElement>? ReadArguments { get; init; }

    /// <summary>Continues only if someone has approved this call, with exactly these arguments.</summary>
    /// <remarks>
    /// Without an approval, it stores a pending call and ends the function with an exception. After the approval, the
    /// function is called again from its start, so do nothing before this method that must not be repeated. A rejection
    /// raises <c>HostRejected</c> in the program, and the timeout raises <c>HostTimeout</c>.
    /// </remarks>
    /// <param name="options">What the approver sees, and how long the call waits.</param>
    /// <exception cref="HostException">
    /// The call has not been approved, or its program does not run on a node. Do not catch it.
    /// </exception>
    public Task RequireApprovalAsync(PendingCallOptions? options = null) =>
        RequireLedger("an approval").RequireApprovalAsync(DraftOf(options));

    /// <summary>
    /// Stores a pending call whose result another system supplies. Pass its id to that system, and return it.
    /// </summary>
    /// <remarks>
    /// The call can be completed as soon as this method has returned. If the function throws instead of returning it,
    /// the call is cancelled. If the node fails first, the function is called again, and gets the same id.
    /// </remarks>
    /// <typeparam name="T">The type of the result.</typeparam>
    /// <param name="options">What people see of the call, and how long it waits.</param>
    /// <exception cref="HostException">
    /// The call cannot be stored, or its program does not run on a node. Do not catch it.
    /// </exception>
    public async Task<Deferred<T>> DeferAsync<T>(PendingCallOptions? options = null) =>
        new() { Id = await RequireLedger("a callback").DeferAsync(DraftOf(options)).ConfigureAwait(false) };

    /// <summary>Commits that this call has started, so that the rest of the function runs at most once.</summary>
    /// <remarks>
    /// If a durable program's node or worker stops before the result is committed, the call raises
    /// <c>HostOutcomeUnknown</c> in the program instead of running again. For other programs this method does nothing.
    /// </remarks>
    /// <exception cref="HostException">The call has started before. Do not catch it.</exception>
    public Task StartAtMostOnceAsync() => Ledger?.StartAtMostOnceAsync(Function) ?? Task.CompletedTask;

    /// <summary>
    /// Lets no further call of the function's <see cref="HostFunctionOptions.RateLimit"/> start for a time, on any
    /// node. That applies to this call's tenant, or to all tenants if the limit has <c>SharedKey</c>. This call
    /// continues. Without a rate limit, the method does nothing.
    /// </summary>
    /// <param name="duration">How long the service behind the function wants no calls. An hour is the most.</param>
    public Task PauseRateLimitAsync(TimeSpan duration) => Permit?.PauseAsync(duration) ?? Task.CompletedTask;

    /// <summary>Does work that the program causes, and reports its time to <see cref="Meter"/>.</summary>
    internal T Charge<T>(Func<T> work)
    {
        if (Meter is not var (clock, charge))
            return work();
        long began = clock.GetTimestamp();
        T result = work();
        charge(clock.GetElapsedTime(began));
        return result;
    }

    private IHostCallLedger RequireLedger(string awaited) =>
        Ledger ?? throw new HostException($"{Function}() waits for {awaited}, which needs a node that runs programs");

    private PendingCallDraft DraftOf(PendingCallOptions? options)
    {
        options ??= new PendingCallOptions();
        return PendingCallDraft.Of(
            Function,
            options.Arguments ?? ReadArguments!(),
            options.Description,
            options.Timeout
        );
    }
}
