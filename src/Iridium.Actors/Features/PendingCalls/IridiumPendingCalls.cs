using System.Diagnostics;
using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Features.PendingCalls;

/// <inheritdoc cref="IIridiumPendingCalls"/>
internal sealed class IridiumPendingCalls(IridiumClient client, ClientContext context) : IIridiumPendingCalls
{
    /// <summary>Bounds the message and the name that a decision stores in a pending call's row.</summary>
    private const int MaxTextLength = 2000;

    /// <summary>Keeps polling from spinning at first, when the interval is a fraction of a very short wait.</summary>
    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>Bounds how late a change is noticed, because the interval grows with the time waited.</summary>
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long <see cref="WaitAsync(string, CancellationToken)"/> lets a program that is still running add further
    /// calls.
    /// </summary>
    private static readonly TimeSpan RestTimeout = TimeSpan.FromSeconds(5);

    private string Tenant => client.Tenant;

    public IAsyncEnumerable<PendingCall> ListAsync(
        PendingCallQuery? query = null,
        CancellationToken cancellationToken = default
    )
    {
        query ??= new PendingCallQuery();
        if (query.After is { } after && !PendingCallId.IsValid(after))
            throw new ArgumentException("A list can continue only after the id of a pending call.", nameof(query));
        if (query.Program is { } program)
            query = query with { Program = ProgramId.Parse(Tenant, program).Name };
        return ReadAsync(query, cancellationToken).Select(stored => stored.Call);
    }

    public async Task<PendingCall?> GetAsync(string id, CancellationToken cancellationToken = default) =>
        (await FindAsync(id, cancellationToken).ConfigureAwait(false))?.Call;

    /// <remarks>It polls, because the program can be on any node. The interval grows with the time waited.</remarks>
    public async Task<IReadOnlyList<PendingCall>> WaitAsync(
        string program,
        CancellationToken cancellationToken = default
    )
    {
        var id = ProgramId.Parse(Tenant, program);
        var query = new PendingCallQuery { Program = id.Name };
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            if (await ReadAsync(query, cancellationToken).AnyAsync(cancellationToken).ConfigureAwait(false))
            {
                await WaitForRestAsync(id, cancellationToken).ConfigureAwait(false);
                List<PendingCall> calls = await ReadAsync(query, cancellationToken)
                    .OrderBy(stored => stored.Row.Number)
                    .Select(stored => stored.Call)
                    .ToListAsync(cancellationToken)
                    .ConfigureAwait(false);
                if (calls.Count > 0)
                    return calls;
            }
            await PauseAsync(began, cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<PendingCall> CompleteAsync(
        string id,
        object? result = null,
        string decidedBy = "",
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(decidedBy);
        byte[] json = Serialize(result);
        StoredPendingCall pending = await RequireOpenAsync(id, cancellationToken).ConfigureAwait(false);
        bool isApproval = pending.Call.Kind == PendingCallKind.Approval;
        // Someone who sends false means to reject the call, which must not run.
        if (isApproval && !json.AsSpan().SequenceEqual("null"u8) && !json.AsSpan().SequenceEqual("true"u8))
            throw new ArgumentException(
                $"The call {id} waits for an approval, which takes no result. Nothing was changed. Complete it without "
                    + "a result to let it run, or fail it to reject it.",
                nameof(result)
            );
        if (!isApproval)
            await CheckResultAsync(pending.Call, json, cancellationToken).ConfigureAwait(false);
        var decision = new PendingCallDecision(PendingCallStatus.Completed, decidedBy, null, isApproval ? null : json);
        return await DecideAsync(pending, decision, cancellationToken).ConfigureAwait(false);
    }

    public async Task<PendingCall> FailAsync(
        string id,
        string message,
        string decidedBy = "",
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(message);
        ArgumentNullException.ThrowIfNull(decidedBy);
        if (message.Length > MaxTextLength)
            throw new ArgumentException($"The message can have {MaxTextLength:N0} characters.", nameof(message));
        StoredPendingCall pending = await RequireOpenAsync(id, cancellationToken).ConfigureAwait(false);
        if (string.IsNullOrWhiteSpace(message))
        {
            string outcome = pending.Call.Kind == PendingCallKind.Approval ? "was rejected" : "failed";
            message = $"{pending.Call.Function}() {outcome}";
        }
        var decision = new PendingCallDecision(PendingCallStatus.Failed, decidedBy, message, null);
        return await DecideAsync(pending, decision, cancellationToken).ConfigureAwait(false);
    }

    private static Task PauseAsync(long began, CancellationToken cancellationToken)
    {
        long quarter = Stopwatch.GetElapsedTime(began).Ticks / 4;
        long ticks = Math.Clamp(quarter, MinPollInterval.Ticks, MaxPollInterval.Ticks);
        return Task.Delay(TimeSpan.FromTicks(ticks), cancellationToken);
    }

    private static PendingCallClosedException Closed(PendingCall call)
    {
        string decider = string.IsNullOrEmpty(call.DecidedBy) ? "" : $" by {call.DecidedBy}";
        string fate = call.Status switch
        {
            PendingCallStatus.Completed => $"was already completed{decider} at {call.DecidedAt:u}",
            PendingCallStatus.Failed => $"was already failed{decider} at {call.DecidedAt:u}",
            PendingCallStatus.Cancelled => "was cancelled, because its program no longer waits for it",
            _ => $"expired at {call.ExpiresAt:u}",
        };
        return new PendingCallClosedException($"The pending call {call.Id} {fate}. Nothing was changed.", call);
    }

    private IAsyncEnumerable<StoredPendingCall> ReadAsync(PendingCallQuery query, CancellationToken cancellationToken)
    {
        return context.ReadAllAsync<StoredPendingCall>(ReadAfter, cancellationToken, pageSize: 1);

        Task<IReadOnlyList<StoredPendingCall>> ReadAfter(ProgramStore store, StoredPendingCall? last)
        {
            PendingCallQuery page = query with { After = last?.Row.Id ?? query.After };
            return store.PendingCalls.ListAsync(Tenant, page, context.Now, ClientContext.Page);
        }
    }

    private async Task WaitForRestAsync(ProgramId id, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        ProgramHandle program = client.GetProgram(id);
        try
        {
            while (Stopwatch.GetElapsedTime(began) < RestTimeout)
            {
                ProgramDescription described = await program.DescribeAsync(cancellationToken).ConfigureAwait(false);
                if (described.Status != ProgramStatus.Running)
                    return;
                await PauseAsync(began, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (ProgramNotFoundException)
        {
            // The program's pending calls have been deleted with it.
        }
    }

    private Task<StoredPendingCall?> FindAsync(string id, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(id);
        return PendingCallId.IsValid(id)
            ? context.UseStoreAsync(store => store.PendingCalls.FindAsync(Tenant, id, context.Now), cancellationToken)
            : Task.FromResult<StoredPendingCall?>(null);
    }

    private async Task<StoredPendingCall> RequireAsync(string id, CancellationToken cancellationToken) =>
        await FindAsync(id, cancellationToken).ConfigureAwait(false)
        ?? throw new PendingCallNotFoundException(
            $"The tenant '{Tenant}' has no pending call '{id[..Math.Min(id.Length, 80)]}'. Check the id and the "
                + "tenant. A pending call is deleted with its program."
        );

    private async Task<StoredPendingCall> RequireOpenAsync(string id, CancellationToken cancellationToken)
    {
        StoredPendingCall pending = await RequireAsync(id, cancellationToken).ConfigureAwait(false);
        if (pending.Call.Status != PendingCallStatus.Pending)
            throw Closed(pending.Call);
        if (pending.IsSuspended)
            throw new ProgramSuspendedException(
                $"The program '{pending.Call.Program}' has been moved, so nothing was changed. Decide the call where "
                    + "the program runs now, or resume the program here."
            );
        return pending;
    }

    private byte[] Serialize(object? result)
    {
        try
        {
            byte[] json = JsonSerializer.SerializeToUtf8Bytes(result, context.Host.Json);
            context.CheckSize("The result has", json.Length);
            return json;
        }
        catch (Exception invalid) when (invalid is JsonException or NotSupportedException or InvalidOperationException)
        {
            throw new ArgumentException($"The result cannot be converted to JSON: {invalid.Message}", nameof(result));
        }
    }

    /// <remarks>If this node lacks the function, the program's node checks the result later.</remarks>
    private async Task CheckResultAsync(PendingCall call, byte[] result, CancellationToken cancellationToken)
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        Tenant tenant = await node.Tenants.GetAsync(Tenant).ConfigureAwait(false);
        HostFunctions host = await node.Hosts.GetAsync(tenant).ConfigureAwait(false);
        HostResultData converted = HostCalls.ResultOfJson(host, call.Function, result, tenant.ProgramLimits.HeapBytes);
        if (converted.Value is null)
            throw new ArgumentException(
                $"The result was not stored, and the call is still pending: {converted.Message}.",
                nameof(result)
            );
    }

    private async Task<PendingCall> DecideAsync(
        StoredPendingCall pending,
        PendingCallDecision decision,
        CancellationToken cancellationToken
    )
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Tenant tenant = await node.Tenants.GetAsync(Tenant).ConfigureAwait(false);
        DateTimeOffset now = node.Clock.Now;
        if (decision.DecidedBy.Length > MaxTextLength)
            decision = decision with { DecidedBy = decision.DecidedBy[..MaxTextLength] };
        // The call's description is left out, because it can contain the arguments.
        string verb = decision.Status == PendingCallStatus.Completed ? "complete" : "fail";
        string action =
            $"{verb} the pending call {pending.Call.Id}, {pending.Call.Function}() of {pending.Call.Program}";
        Task<bool> deciding = store.PendingCalls.DecideAsync(pending, decision, now, tenant.Limits.MaxStoredBytes);
        bool isStored = await context
            .Audit.RecordAsync(Tenant, action, deciding, _ => "done", hasEffect: isFirst => isFirst)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        if (!isStored)
            throw Closed((await RequireAsync(pending.Row.Id, cancellationToken).ConfigureAwait(false)).Call);
        node.Inbox.NudgeNotices(Tenant);
        return pending.Call with
        {
            Status = decision.Status,
            DecidedBy = decision.DecidedBy,
            DecidedAt = now,
            Message = decision.Message,
        };
    }
}
