using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Host;

namespace Iridium.Actors.Engine.Activations;

/// <summary>What a <see cref="HostCallLedger"/> needs of its node.</summary>
/// <param name="Owner">The node's id.</param>
internal sealed record LedgerServices(
    StoreSession Session,
    ClusterClock Clock,
    StoreOptions Options,
    PendingCallNotifier Notifier,
    long Owner
);

/// <summary>
/// Performs one attempt of a host call together with its rows in the store: its approval, the mark that it has started,
/// and its callback. A call that asks for none of these does not touch the store.
/// </summary>
/// <remarks>
/// A pending call's id is a hash of its cause, function, signature and arguments. So an approval applies only to the
/// very arguments that were shown, whatever the worker sends later.
/// </remarks>
internal sealed class HostCallLedger(
    Activation activation,
    ProgramEffect.CallHost effect,
    HostCallRequest.HostFunction request,
    LedgerServices node,
    CancellationToken cancelled
) : IHostCallLedger
{
    /// <summary>The key comes from an untrusted worker, so a longer one is left out of the stored row.</summary>
    private const int MaxCallKeyLength = 1000;

    private readonly Lock _lock = new();

    /// <summary>The function's operations on the store, which can outlast the wait for the function.</summary>
    private Task _writes = Task.CompletedTask;
    private bool _isFinished;
    private bool _hasRows;
    private bool _isStarted;
    private StoredPendingCall? _callback;

    /// <summary>The row that decides the outcome in place of the function.</summary>
    private StoredPendingCall? _awaited;

    /// <summary>An error that replaces the function's outcome.</summary>
    private HostResultData? _error;
    private ExceptionDispatchInfo? _outage;

    public bool IsApproved { get; private set; }

    private string Tenant => activation.Id.Tenant;

    private long Instance => activation.Record.Instance;

    /// <summary>A retry gives the call another number, so the mark of its start has the id of its key alone.</summary>
    private HostCallRow StartRow =>
        new(Instance, effect.Number, PendingCallId.Of(SHA256.HashData(effect.Cause.ToByteArray())));

    /// <param name="call">Calls the function with this ledger in its context.</param>
    /// <exception cref="StoreUnavailableException">An outage is never a durable program's result.</exception>
    public async Task<HostResultData> RunAsync(HostFunctions host, int heapBytes, Func<Task<HostResultData>> call)
    {
        try
        {
            // An unnamed script has no rows, and can only wait for a rate limit.
            if (effect.IsDeferred && activation.IsNamed)
                await RecallAsync().ConfigureAwait(false);
            bool isKnownToProgram = _awaited is not null;
            HostResultData result = isKnownToProgram
                ? HostResultData.None
                : await CallAsync(call).ConfigureAwait(false);
            if (_error is null && _awaited is { } pending)
            {
                // The program commits the deferral only after this, so a crash repeats the notification.
                if (!isKnownToProgram && pending.Call.Status == PendingCallStatus.Pending)
                    await node.Notifier.NotifyAsync(pending.Call).ConfigureAwait(false);
                result = await OutcomeOfAsync(pending, host, heapBytes).ConfigureAwait(false);
            }
            if (result.Type.Length > 0 && await HasStartedAsync().ConfigureAwait(false))
                result = result with { IsUnrepeatable = true };
            return _hasRows || _error is not null ? (_error ?? result) with { HasRows = _hasRows } : result;
        }
        catch (StoreUnavailableException) when (!activation.IsNamed)
        {
            // An unnamed script would be lost with its activation.
            return HostResultData.Error("HostFailure", "the store is unavailable") with { HasRows = _hasRows };
        }
    }

    public Task RequireApprovalAsync(PendingCallDraft draft) =>
        WriteAsync(async () =>
        {
            if (IsApproved)
                return;
            // The function would be called again after the approval, and would then find that it has started before.
            if (_isStarted)
                throw Fail(
                    "HostError",
                    $"{draft.Function}() asked for an approval after it had started, but it runs at most once. The "
                        + "application must require the approval in the function's options instead"
                );
            StoredPendingCall approval = await OpenAsync(PendingCallKind.Approval, draft).ConfigureAwait(false);
            IsApproved = IsGranted(approval);
            if (IsApproved)
                return;
            _awaited = approval;
            throw new HostException($"{draft.Function}() waits for an approval");
        });

    public async Task<string> DeferAsync(PendingCallDraft draft)
    {
        await WriteAsync(async () =>
                _callback ??= await OpenAsync(PendingCallKind.Callback, draft).ConfigureAwait(false)
            )
            .ConfigureAwait(false);
        return _callback!.Row.Id;
    }

    public void AwaitCallback()
    {
        lock (_lock)
        {
            if (!_isFinished)
                _awaited ??= _callback;
        }
    }

    public Task StartAtMostOnceAsync(string function) =>
        WriteAsync(async () =>
        {
            // No other activation continues an unnamed script.
            if (_isStarted || !activation.IsNamed)
                return;
            if (!effect.MayHaveStarted)
            {
                PendingCallTable table = await PrepareToAddAsync().ConfigureAwait(false);
                _hasRows = true;
                _isStarted = await table.MarkStartedAsync(Tenant, StartRow, node.Owner).ConfigureAwait(false);
            }
            if (!_isStarted)
                throw Fail(
                    "HostOutcomeUnknown",
                    $"{function}() was interrupted, and may or may not have taken effect. It was not repeated. "
                        + "Find out whether it has before you call it again"
                );
        });

    private static bool IsGranted(StoredPendingCall pending) =>
        pending is { IsSettled: false, Call: { Kind: PendingCallKind.Approval, Status: PendingCallStatus.Completed } };

    private async Task<PendingCallTable> GetTableAsync() =>
        (await node.Session.GetAsync().ConfigureAwait(false)).PendingCalls;

    /// <summary>Returns the table, once the program has the row to which those of its host calls belong.</summary>
    private async Task<PendingCallTable> PrepareToAddAsync()
    {
        ProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        await store.ShortRuns.PromoteAsync(activation.Id).ConfigureAwait(false);
        return store.PendingCalls;
    }

    /// <summary>
    /// Returns whether a call that runs at most once has started, in this attempt or before its callback.
    /// </summary>
    private async Task<bool> HasStartedAsync()
    {
        if (_isStarted || _awaited is not { Call.Kind: PendingCallKind.Callback })
            return _isStarted;
        PendingCallTable table = await GetTableAsync().ConfigureAwait(false);
        return await table.ExistsAsync(Tenant, StartRow).ConfigureAwait(false);
    }

    /// <summary>
    /// Finds the row that the program waits for. It has none after an import or a restore, and the function then runs
    /// again from its start.
    /// </summary>
    private async Task RecallAsync()
    {
        PendingCallTable table = await GetTableAsync().ConfigureAwait(false);
        IReadOnlyList<StoredPendingCall> rows = await table
            .FindAsync(activation.Record, effect.Number, node.Clock.Now)
            .ConfigureAwait(false);
        // A callback follows the approval of the same call.
        StoredPendingCall? latest = rows.Where(row => row.Row == RowOf(row.Call.Kind)).MaxBy(row => row.Call.Kind);
        if (latest is null)
            return;
        _hasRows = true;
        latest = await ConfirmExpiryAsync(latest, table).ConfigureAwait(false);
        IsApproved = IsGranted(latest);
        _awaited = IsApproved ? null : latest;
    }

    /// <summary>A decision can race with the end of the call's time, and only one of them wins.</summary>
    private async Task<StoredPendingCall> ConfirmExpiryAsync(StoredPendingCall pending, PendingCallTable table) =>
        pending.Call.Status == PendingCallStatus.Expired
            ? await table.ExpireAsync(Tenant, pending.Row, node.Clock.Now).ConfigureAwait(false) ?? pending
            : pending;

    private async Task<HostResultData> CallAsync(Func<Task<HostResultData>> call)
    {
        HostResultData result;
        try
        {
            result = await call().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancelled.IsCancellationRequested)
        {
            result = HostResultData.Cancelled;
        }
        lock (_lock)
            _isFinished = true;
        await _writes.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cancelled.IsCancellationRequested)
        {
            _awaited = null;
            return result;
        }
        _outage?.Throw();
        return result;
    }

    /// <summary>Runs an operation of the function after its earlier ones, and fails if one of them has.</summary>
    private Task WriteAsync(Func<Task> write)
    {
        lock (_lock)
        {
            if (_isFinished)
                throw new HostException("the program no longer waits for this call");
            _writes = AfterAsync(_writes);
            return _writes;
        }

        async Task AfterAsync(Task earlier)
        {
            await earlier.ConfigureAwait(false);
            cancelled.ThrowIfCancellationRequested();
            try
            {
                await write().ConfigureAwait(false);
            }
            catch (StoreUnavailableException outage)
            {
                _outage = ExceptionDispatchInfo.Capture(outage);
                throw new HostException("the store is unavailable", outage);
            }
            // An activation that has ended meanwhile must not go on to the effect.
            cancelled.ThrowIfCancellationRequested();
        }
    }

    private async Task<StoredPendingCall> OpenAsync(PendingCallKind kind, PendingCallDraft draft)
    {
        if (!activation.IsNamed)
            throw Fail(
                "HostError",
                $"{draft.Function}() has to wait for a decision, which an unnamed script cannot. Deploy the script"
            );
        PendingCallTable table = await PrepareToAddAsync().ConfigureAwait(false);
        DateTimeOffset now = node.Clock.Now;
        var call = new NewPendingCall(
            RowOf(kind),
            kind,
            draft,
            effect.CallKey.Length is > 0 and <= MaxCallKeyLength ? effect.CallKey : null,
            now,
            PendingCallTable.PurgeTime(now + draft.Timeout, node.Options)
        );
        _hasRows = true;
        try
        {
            StoredPendingCall stored = await table
                .OpenAsync(activation.Id.Tenant, call, node.Owner, activation.Tenant.Limits.MaxStoredBytes)
                .ConfigureAwait(false);
            return await ConfirmExpiryAsync(stored, table).ConfigureAwait(false);
        }
        catch (QuotaExceededException exceeded)
        {
            throw Fail("LimitExceeded", exceeded.Message);
        }
    }

    private async Task<HostResultData> OutcomeOfAsync(StoredPendingCall pending, HostFunctions host, int heapBytes)
    {
        PendingCall call = pending.Call;
        bool isApproval = call.Kind == PendingCallKind.Approval;
        switch (call.Status)
        {
            case PendingCallStatus.Pending:
                TimeSpan left = call.ExpiresAt - node.Clock.Now;
                var wait = TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(left.TotalMilliseconds)));
                return HostResultData.Deferred(wait) with { IsUndecided = true };
            case PendingCallStatus.Failed:
                return HostResultData.Error(isApproval ? "HostRejected" : "HostError", call.Message ?? "");
            case PendingCallStatus.Expired:
                string missing = isApproval
                    ? "was not approved in time, and has not run"
                    : "did not get its result in time";
                return HostResultData.Error("HostTimeout", $"{call.Function}() {missing}");
            case PendingCallStatus.Completed when !isApproval:
                PendingCallTable table = await GetTableAsync().ConfigureAwait(false);
                if (await table.ReadResultAsync(Tenant, pending.Row).ConfigureAwait(false) is { } json)
                    return HostCalls.ResultOfJson(host, request.Name, json, heapBytes, request.Signature);
                break;
        }
        return HostResultData.Error("HostError", $"the pending call of {call.Function}() was cancelled");
    }

    private HostException Fail(string type, string message)
    {
        _error = HostResultData.Error(type, message);
        return new HostException(message);
    }

    /// <remarks>
    /// The id depends on neither the tenant nor the store, so a callback still finds a program that has been moved.
    /// </remarks>
    private HostCallRow RowOf(PendingCallKind kind)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[][] parts =
        [
            [(byte)kind, request.IsArranged ? (byte)1 : (byte)0],
            BitConverter.GetBytes(effect.Number),
            effect.Cause.ToByteArray(),
            Encoding.UTF8.GetBytes(activation.Id.Name),
            ColumnCodec.Encode(request.Name),
            request.Target ?? [],
            request.Arguments,
            ColumnCodec.Encode(request.Signature ?? ""),
        ];
        foreach (byte[] part in parts)
        {
            hash.AppendData(BitConverter.GetBytes(part.Length));
            hash.AppendData(part);
        }
        return new HostCallRow(Instance, effect.Number, PendingCallId.Of(hash.GetHashAndReset()));
    }
}
