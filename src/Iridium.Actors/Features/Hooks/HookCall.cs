using System.Collections.Immutable;
using Google.Protobuf;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Events;
using Iridium.Runtime.Hooks;

namespace Iridium.Actors.Features.Hooks;

/// <summary>One request to a hook, as its functions get it.</summary>
internal sealed record Ask(StoredEvent Event, TimeSpan Timeout, byte[] Seed)
{
    public byte[] Whole { get; } = Event.ToByteArray();
}

/// <summary>Has one function answer some asks in its tenant's worker, and makes the reads that they want.</summary>
/// <remarks>Its caller reads the outcomes at the deadline, whether or not it has ended by then.</remarks>
internal sealed class HookCall(NodeServices node, Tenant tenant, HookFunction function, Ask[] asks)
{
    /// <summary>What its reads and its outcomes may take together.</summary>
    private const long MaxBytes = 16 << 20;

    /// <summary>What a request in flight counts as, besides its asks.</summary>
    private const long RequestBytes = 32 << 10;

    /// <summary>Less takes under a millisecond, unless the worker is cold or its machine is overloaded.</summary>
    private const long MinBlamedFuel = 50_000;

    private readonly Progress[] _items = Array.ConvertAll(asks, ask => new Progress(ask));
    private volatile string? _obstacle;
    private volatile Task? _started;
    private long _requestBytes;
    private long _heldBytes;

    public HookFunction Function => function;

    /// <summary>Why the function could not be asked; otherwise null.</summary>
    public string? Obstacle => _obstacle;

    public bool WaitsForWorker => _started is { IsCompleted: false };

    /// <summary>
    /// The asks that have reached the worker, and their fuel, also that of the repetitions for reads.
    /// </summary>
    public DeploymentUsage Usage =>
        new(function.Deployment, _items.Count(item => item.Fuel > 0), _items.Sum(item => item.Fuel));

    private TimeProvider Time => node.Environment.Time;

    /// <returns>Null until the ask has ended in the worker.</returns>
    public AskOutcome? OutcomeOf(int index) => _items[index].Outcome;

    /// <summary>Returns whether a late ask has computed or read, and has not merely waited for a worker.</summary>
    public bool IsToBlameForDelay(int index) =>
        _items[index] is var item && item.Used >= item.Ask.Timeout / 2 && (item.HasRead || item.Fuel > MinBlamedFuel);

    /// <inheritdoc cref="Progress.Used"/>
    public TimeSpan TimeOf(int index) => _items[index].Used;

    /// <summary>Runs the asks. It never throws.</summary>
    /// <param name="limit">The error of a limit that rejects them; otherwise null.</param>
    /// <param name="left">Returns how long the worker may still take.</param>
    public async Task RunAsync(string? limit, Func<TimeSpan> left, CancellationToken deadline)
    {
        long bytes = RequestBytes + asks.Sum(ask => (long)ask.Whole.Length);
        _obstacle = limit
            ?? FindObstacle()
            ?? (
                tenant.Hooks.TryEnter(bytes) ? null : $"Tenant {tenant.Name} has too many asks in flight on this node."
            );
        if (_obstacle is not null)
            return;
        _requestBytes = bytes;
        try
        {
            // A worker that nobody waits for leaves the queue, so short deadlines would never get one started.
            _started = node.Workers.ProbeAsync(tenant.ProgramsWorker);
            StoredVersion code = await node.Hooks.GetCodeAsync(function.Version).ConfigureAwait(false);
            await _started.ConfigureAwait(false);
            while (await TryRunRoundAsync(code, left, deadline).ConfigureAwait(false))
                continue;
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // The asks without an outcome have missed the deadline.
        }
        catch (Exception failure)
        {
            _obstacle =
                failure is IridiumException ? failure.Message : "The node has failed to ask it. Its log has the cause.";
            if (failure is not IridiumException && tenant.Log.Admits(node.Logger, tenant.Name, failure.Message))
                node.Logger.OperationFailed(failure, $"Asking {function.Deployment} of tenant {tenant.Name}");
        }
    }

    /// <summary>Stops counting its memory. Call it when it has ended, and its outcomes have been used.</summary>
    public void Release() => tenant.Hooks.Leave(_requestBytes + _heldBytes);

    private bool TryHold(long bytes)
    {
        bool fits = _heldBytes + bytes <= MaxBytes && tenant.Hooks.TryEnter(bytes);
        _heldBytes += fits ? bytes : 0;
        return fits;
    }

    /// <summary>Returns an outcome as it is kept: whole, without its history, or as a failure.</summary>
    private AskOutcome Keep(AskOutcome outcome)
    {
        const string NoRoom = "the answers are too large together; ask with fewer requests at once";
        var bare = new AskOutcome(outcome.Result, Read: null, outcome.Fuel, outcome.Elapsed);
        return bare.Bytes > AskOutcome.MaxAnswerBytes ? bare with { Result = AskOutcome.TooLarge }
            : _heldBytes < MaxBytes / 2 && TryHold(outcome.Bytes) ? outcome
            : TryHold(bare.Bytes) ? bare
            : bare with { Result = CallResult.Raised("MemoryError", NoRoom) };
    }

    private string? FindObstacle() =>
        tenant.IsSuspended || function.Version.IsSuspended ? $"Tenant {tenant.Name} is suspended."
        : function.IsPaused
            ? $"'{function.Deployment}' is paused. Activate it, or disable it if it should not be asked."
        : null;

    /// <returns>Whether it has made progress, so that another round may.</returns>
    private async Task<bool> TryRunRoundAsync(StoredVersion code, Func<TimeSpan> left, CancellationToken deadline)
    {
        Progress[] open = Array.FindAll(_items, item => item.Outcome is null);
        if (open.Length == 0)
            return false;
        if (tenant.FuelDelay is { Ticks: > 0 } delay)
        {
            if (delay >= left())
            {
                _obstacle = $"Tenant {tenant.Name} is over its limit of fuel per second (MaxFuelPerSecond).";
                return false;
            }
            await Task.Delay(delay, Time, deadline).ConfigureAwait(false);
        }
        var request = new AskHook(
            tenant.Name,
            code,
            tenant.ProgramLimits,
            [.. open.Select(one => one.ToItem())],
            left()
        );
        HookAsked asked = await node
            .Workers.AskAsync<HookAsked>(tenant.ProgramsWorker, tenant.Name, request, _ => { }, deadline)
            .ConfigureAwait(false);
        foreach ((Progress item, AskOutcome outcome) in open.Zip(asked.Outcomes))
        {
            long fuel = Math.Clamp(outcome.Fuel, 1, 1L << 32);
            item.Fuel += fuel;
            item.Used += TimeSpan.FromTicks(Math.Clamp(outcome.Elapsed.Ticks, 0, HookRequest.MaxTimeout.Ticks));
            item.Outcome = outcome.Read is null ? Keep(outcome) : null;
            tenant.FuelRate?.Spend(fuel);
        }
        foreach ((Progress item, AskOutcome outcome) in open.Zip(asked.Outcomes))
        {
            if (outcome.Read is { } read)
                await ReadAsync(item, read, code.Template, deadline).ConfigureAwait(false);
        }
        return !asked.Outcomes.IsEmpty;
    }

    private async Task ReadAsync(
        Progress item,
        HostCallRequest.HostFunction read,
        Template template,
        CancellationToken deadline
    )
    {
        using var late = new CancellationTokenSource(item.Left, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, deadline);
        var grants = new GrantCheck(tenant.Name, tenant.Grants, Grants.FromStored(template.Grants));
        string program = item.Ask.Event.Route(function.Deployment, [function.Handler], salt: 0).Single().Target;
        long began = Time.GetTimestamp();
        item.HasRead = true;
        try
        {
            HostResultData result = await node
                .Functions.ReadAsync(tenant, grants, program, read, either.Token)
                .ConfigureAwait(false)
                ?? EventGate.Forbid($"call {Palladium.Errors.Excerpt.Of(read.Name)}(), which is not read-only");
            if (!TryHold(Runtime.Backtests.RecordedAnswer.SizeOf(result)))
                result = HostResultData.LimitExceeded(
                    "a hook has read too much; ask for less data, or for fewer requests at once"
                );
            item.Reads = item.Reads.Add(result);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            item.Outcome = new AskOutcome(Result: null, Read: null, item.Fuel, item.Ask.Timeout);
        }
        finally
        {
            item.Used += Time.GetElapsedTime(began);
        }
    }

    private sealed class Progress(Ask ask)
    {
        public volatile AskOutcome? Outcome;

        public Ask Ask => ask;

        public ImmutableArray<HostResultData> Reads { get; set; } = [];

        /// <summary>The time of its copies and its reads, without their waits for the other asks.</summary>
        public TimeSpan Used { get; set; }

        public long Fuel { get; set; }

        public bool HasRead { get; set; }

        public TimeSpan Left => Used < ask.Timeout ? ask.Timeout - Used : TimeSpan.Zero;

        public AskItem ToItem() => new(ask.Whole, ask.Seed, Left, Reads);
    }
}
