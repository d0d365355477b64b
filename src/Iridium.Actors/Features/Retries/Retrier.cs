using Google.Protobuf;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Debugger;
using Iridium.Actors.Features.Pauses;
using Iridium.Runtime.Retries;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Retries;

/// <summary>
/// Resumes failed and waiting calls. It works on the store and on copies in the tenant's worker. It is thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// A worker prepares the new state from the program's history. The commit of that state requires the row's epoch and
/// the end of that history, and takes the row from any activation. So a retry is atomic, a rejection disturbs nothing,
/// and a program that has done anything meanwhile is examined again.
/// </para>
/// <para>
/// If the failed step was a call to another program, all programs are prepared first, and commit in one transaction.
/// So a callee never continues for a caller that has acted on the failure meanwhile. A callee that has moved on is only
/// read, and the caller makes its call anew.
/// </para>
/// </remarks>
internal sealed class Retrier(
    ClientContext context,
    NodeServices node,
    ProgramStore store,
    CancellationToken cancellationToken
)
{
    /// <summary>The most programs that one retry examines.</summary>
    private const int MaxPrograms = 100;

    /// <summary>How often a retry is prepared for programs that change meanwhile.</summary>
    private const int MaxAttempts = 10;

    /// <summary>A worker holds these heaps at once: the present, rewound, upgraded and previewed.</summary>
    private const int CopiesPerTrial = 4;

    /// <summary>The most effects that a rejection names. A dry run that repeats the step lists more.</summary>
    private const int MaxListed = 10;

    /// <summary>Most host functions return within this time, and each further look replays the history.</summary>
    private static readonly TimeSpan HostCallWait = TimeSpan.FromMilliseconds(200);

    /// <summary>Decides whether a program is still to be retried, after its row has changed.</summary>
    public Func<Task<bool>>? Matches { get; init; }

    /// <inheritdoc cref="RetryOrder.IsOfBatch"/>
    public bool IsOfBatch { get; init; }

    /// <param name="isExcluded">See <see cref="RetryOrder.IsExcluded"/>.</param>
    /// <returns>Null if the program is excluded, or fails <see cref="Matches"/>.</returns>
    /// <exception cref="RetryRejectedException">The retry is not safe.</exception>
    public async Task<RetryResult?> RetryAsync(ProgramRecord program, RetryOptions options, bool isExcluded = false)
    {
        var order = new RetryOrder(RetryMode.Resume, options.Call?.Key)
        {
            IdempotencyKey = options.IdempotencyKey,
            IsExcluded = isExcluded,
            IsWaiting = options.Waiting,
            Run = options.Run,
        };
        order = await ChooseRunAsync(program, order).ConfigureAwait(false);
        DateTimeOffset deadline = node.Clock.Now + node.Options.Limits.CallTimeout / 2;
        for (int attempts = 0; attempts < MaxAttempts; )
        {
            var plan = new Plan(options.IdempotencyKey, options.RepeatStep);
            RetryResult? result = await PlanUnlessLostAsync(plan, program, order).ConfigureAwait(false);
            if (result is null || options.DryRun)
                return result;
            DeploymentStates.RequireActive(program.Origin.Deployment, program.DeploymentState);
            // Taking the row would interrupt a parallel step, which would then be called a second time.
            bool interrupts = await InterruptsHostCallAsync(plan).ConfigureAwait(false);
            if (interrupts && node.Clock.Now < deadline)
                await Task.Delay(HostCallWait, node.Environment.Time, cancellationToken).ConfigureAwait(false);
            else if (interrupts && options is { Waiting: true, RepeatStep: false })
                throw RetryRules.Reject(
                    program.Id,
                    RetryRejection.StepWouldRepeat,
                    "a host function is still running, and would be called again unless you wait until it returns",
                    string.Join(", ", result.Next.Take(MaxListed))
                );
            else if (await TryCommitAsync(plan).ConfigureAwait(false))
                return result;
            else
                attempts++;
            ProgramRecord? current = await store.FindProgramAsync(program.Id).ConfigureAwait(false);
            if (current?.Instance != program.Instance)
                throw new ProgramNotFoundException($"'{program.Id}' was deleted meanwhile.");
            program = current;
            if (Matches is not null && !await Matches().ConfigureAwait(false))
                order = order with { IsExcluded = true };
        }
        throw RetryRules.Reject(program.Id, RetryRejection.ProgramContinued, "it keeps changing");
    }

    private static Exception FailureOf(Trial trial) =>
        trial.Verdict is RetryVerdict.Rejected rejected
            ? RetryRules.Reject(trial.Program.Id, rejected.Reason, rejected.Message, rejected.Difference)
            : TenantCopies.Impossible($"it answered with {trial.Verdict.GetType().Name}");

    /// <summary>Chooses the latest open failure, unless the order says what to retry.</summary>
    private async Task<RetryOrder> ChooseRunAsync(ProgramRecord program, RetryOrder order) =>
        program.OpenFailures > 0 && order is { Call: null, Run: null, IsWaiting: false }
            ? order with
            {
                Run = await store.Runs.FindLatestFailedAsync(program).ConfigureAwait(false),
            }
            : order;

    /// <remarks>
    /// What a winning repair does next can cause any rejection, whose advice would repeat finished work. A repair
    /// closes the run before it does anything else, so the run is read after the rejection.
    /// </remarks>
    private async Task<RetryResult?> PlanUnlessLostAsync(Plan plan, ProgramRecord program, RetryOrder order)
    {
        try
        {
            // An event's own instance ends as soon as another repair has closed its failure.
            bool hasEnded = order.IsExcluded && program.State.Status.IsFinal;
            if (!hasEnded && await PlanAsync(plan, program, order).ConfigureAwait(false) is { } result)
                return result;
        }
        catch (RetryRejectedException) when (order is { Call: null, IsWaiting: false })
        {
            if (order.Run is not null || program.OpenFailures > 0)
                await RequireFailedAsync(program, order.Run).ConfigureAwait(false);
            throw;
        }
        if (!order.IsWaiting)
            await RequireFailedAsync(program, order.Run).ConfigureAwait(false);
        return null;
    }

    private async Task RequireFailedAsync(ProgramRecord program, long? run)
    {
        if (await store.Runs.IsRepairedAsync(program, run).ConfigureAwait(false))
            throw RetryRules.Lost(program.Id);
    }

    private async Task<RetryResult?> PlanAsync(Plan plan, ProgramRecord program, RetryOrder order)
    {
        Trial trial = await TryAsync(program, order).ConfigureAwait(false);
        switch (trial.Verdict)
        {
            case RetryVerdict.Unmatched when order.IsExcluded:
                return null;
            case RetryVerdict.Repeated repeated:
                return RetryRules.ResultOf(program.Id, repeated.Summary, program.Origin.Version);
            case RetryVerdict.HasCaller caller when plan.Callers < MaxPrograms:
                plan.Callers++;
                return await PlanCallerAsync(plan, program.Id, caller).ConfigureAwait(false);
            case RetryVerdict.Prepared:
                Change change = await AddAsync(plan, trial).ConfigureAwait(false);
                if (plan is { RepeatedEffects.Count: > 0, RepeatsStep: false })
                    throw RetryRules.Reject(
                        program.Id,
                        RetryRejection.StepWouldRepeat,
                        $"{plan.RepeatedSteps[0]} would have to run again from its start, because its program has "
                            + "moved on, and it had done something before it failed",
                        string.Join("; ", plan.RepeatedEffects.Take(MaxListed))
                            + (plan.RepeatedEffects.Count > MaxListed ? "; and more" : "")
                    );
                return RetryRules.ResultOf(program.Id, change.Summary, change.Commit.Program.Origin.Version) with
                {
                    Callees = [.. plan.Changes.SkipLast(1).Select(one => one.Before.Id.Name)],
                    RepeatedSteps = [.. plan.RepeatedSteps.Take(RetrySummary.MaxLines)],
                    RepeatedEffects = [.. plan.RepeatedEffects.Take(RetrySummary.MaxLines)],
                };
            case RetryVerdict.Rejected { Run: { } run } when order.Run is null:
                await RequireFailedAsync(program, run).ConfigureAwait(false);
                throw FailureOf(trial);
            default:
                throw FailureOf(trial);
        }
    }

    /// <summary>Retries the caller of a failed call, provided that it has only failed with it.</summary>
    private async Task<RetryResult> PlanCallerAsync(Plan plan, ProgramId callee, RetryVerdict.HasCaller has)
    {
        string why = $"its caller '{has.Program}' has already acted on the failure";
        string? difference = null;
        try
        {
            if (await FindAsync(callee.Tenant, has.Program).ConfigureAwait(false) is { } caller)
            {
                var order = new RetryOrder(RetryMode.Resume, Call: null) { IdempotencyKey = plan.Key };
                order = await ChooseRunAsync(caller, order).ConfigureAwait(false);
                RetryResult? result = await PlanAsync(plan, caller, order).ConfigureAwait(false);
                if (plan.Calls.Contains((callee.Name, has.Program, has.Message)))
                    return result!;
            }
        }
        catch (RetryRejectedException rejected)
            when (rejected.Reason
                    is RetryRejection.NoFailure
                        or RetryRejection.ProgramContinued
                        or RetryRejection.EffectAfterFailure
                        or RetryRejection.NotRetryable
                && plan.Calls.Count == 0
            )
        {
            difference = rejected.Difference;
        }
        throw RetryRules.Reject(callee, RetryRejection.CallerContinued, why, difference);
    }

    /// <summary>Adds a prepared retry to the plan, after those of its callees.</summary>
    private async Task<Change> AddAsync(Plan plan, Trial trial)
    {
        ProgramRecord program = trial.Program;
        plan.Programs.Add(program.Id.Name);
        TryRetry request = trial.Request;
        foreach (ReopenedCall call in ((RetryVerdict.Prepared)trial.Verdict).Callees)
            request = await PlanCalleeAsync(plan, program, call, request).ConfigureAwait(false);
        // The commit is guarded by the history for which the callees were examined.
        if (!ReferenceEquals(request, trial.Request))
            trial = await AskAsync(program, () => Task.FromResult(request)).ConfigureAwait(false);
        Change change = ChangeOf(trial, trial.Verdict as RetryVerdict.Prepared ?? throw FailureOf(trial));
        // The commit checks this again. If a redelivery or a dismissal wins, the next attempt ends here.
        foreach (ProgramRun run in change.Commit.Runs.Where(run => run.Status == RunStatus.Retried))
        {
            if (await store.Runs.IsClosedAsync(program, run).ConfigureAwait(false))
                throw RetryRules.Lost(program.Id);
        }
        plan.Changes.Add(change);
        return change;
    }

    /// <summary>Decides whether a failed step is resumed in its callee, has its result, or is made anew.</summary>
    /// <returns>The caller's request, with whatever it must know about that.</returns>
    private async Task<TryRetry> PlanCalleeAsync(Plan plan, ProgramRecord caller, ReopenedCall call, TryRetry request)
    {
        // Two retries of one program would each be prepared without the other.
        RetryMode mode = plan.Programs.Contains(call.Program) ? RetryMode.Examine : RetryMode.ResumeForCaller;
        Trial? trial = await TryCalleeAsync(plan, caller, call, mode).ConfigureAwait(false);
        switch (trial?.Verdict)
        {
            case RetryVerdict.NotFailed { Result: { } result }:
                return request with { CalleeResults = request.CalleeResults.Add((call.Message, result)) };
            case RetryVerdict.NotFailed:
            case null when call.WasRefused:
                return request;
            case RetryVerdict.Prepared:
                await AddAsync(plan, trial).ConfigureAwait(false);
                return request;
            // A program that has been deleted may have run the call, and its successor would run it again.
            case null when !(call.HasEnded && plan.RepeatsStep):
                string cause = call.HasEnded
                    ? "it was deleted or its history has expired; choosing to repeat the step runs it again"
                    : "it has been deleted or has yet to receive it";
                string why = $"'{call.Program}' has no record of {call.Text}, because {cause}";
                throw RetryRules.Reject(caller.Id, RetryRejection.HistoryGone, why);
            default:
                plan.RepeatedSteps.Add(call.Text);
                KeptKey? keys = await CollectAsync(plan, call, trial).ConfigureAwait(false);
                var repeated = new RepeatedCall(call.Message, keys?.ToByteArray());
                return request with { RepeatedCalls = request.RepeatedCalls.Add(repeated) };
        }
    }

    /// <summary>Adds what a call that is made anew has done to the plan, also through its own failed calls.</summary>
    /// <returns>Its idempotency keys; null if they are unknown.</returns>
    private async Task<KeptKey?> CollectAsync(Plan plan, ReopenedCall call, Trial? trial)
    {
        if (trial?.Verdict is not RetryVerdict.MovedOn moved)
        {
            if (trial is not null || !call.WasRefused)
                plan.RepeatedEffects.Add($"{call.Program} may have run {call.Text}");
            return null;
        }
        plan.RepeatedEffects.AddRange(moved.Effects.Select(effect => $"{call.Program} {effect}"));
        var keys = new KeptKey { Request = (ulong)call.Request };
        foreach ((long request, Guid key) in moved.Keys)
            keys.Steps.Add(new KeptKey { Request = (ulong)request, Key = Causation.ToBytes(key) });
        foreach (ReopenedCall inner in moved.Callees)
        {
            Trial? callee = await TryCalleeAsync(plan, trial.Program, inner, RetryMode.Examine).ConfigureAwait(false);
            if (await CollectAsync(plan, inner, callee).ConfigureAwait(false) is { } innerKeys)
                keys.Steps.Add(innerKeys);
        }
        return keys;
    }

    /// <returns>Null if the callee has no record of the call.</returns>
    private async Task<Trial?> TryCalleeAsync(Plan plan, ProgramRecord caller, ReopenedCall call, RetryMode mode)
    {
        if (!plan.Calls.Add((call.Program, caller.Id.Name, call.Message)) || plan.Calls.Count > MaxPrograms)
            throw RetryRules.Reject(
                caller.Id,
                RetryRejection.NotRetryable,
                $"more than {MaxPrograms} calls have failed"
            );
        if (await FindAsync(caller.Id.Tenant, call.Program).ConfigureAwait(false) is not { } callee)
            return null;
        string key = CallKey.Of(caller.Sender, call.Message, null).ToString();
        var order = new RetryOrder(mode, key) { IdempotencyKey = plan.Key, RepeatsStep = plan.RepeatsStep };
        Trial trial = await TryAsync(callee, order).ConfigureAwait(false);
        return trial.Verdict switch
        {
            RetryVerdict.Rejected { Reason: RetryRejection.NoFailure or RetryRejection.HistoryGone } => null,
            RetryVerdict.NotFailed or RetryVerdict.MovedOn => trial,
            RetryVerdict.Prepared when mode == RetryMode.ResumeForCaller => trial,
            _ => throw FailureOf(trial),
        };
    }

    private Task<ProgramRecord?> FindAsync(string tenant, string name) =>
        store.FindProgramAsync(
            ProgramId.TryParse(tenant, name) ?? throw TenantCopies.Impossible("it names an invalid program")
        );

    private async Task<Trial> TryAsync(ProgramRecord program, RetryOrder order)
    {
        RetryRules.RequireRetryable(program);
        try
        {
            OfferedVersion? target = await FindTargetAsync(program).ConfigureAwait(false);
            return await AskAsync(program, () => PrepareAsync(target)).ConfigureAwait(false);
        }
        catch (Exception damaged) when (damaged is InvalidDataException or StoreDamagedException)
        {
            throw RetryRules.Reject(program.Id, RetryRejection.HistoryGone, "its history is damaged", damaged.Message);
        }

        async Task<TryRetry> PrepareAsync(OfferedVersion? target)
        {
            RecordedHistory history = await new HistoryLoader(node, program).LoadAsync().ConfigureAwait(false);
            var host = await node.Hosts.GetAsync(node.Tenants[program.Id.Tenant]).ConfigureAwait(false);
            return new TryRetry(history, target, order with { IsOfBatch = IsOfBatch }, node.Clock.Now)
            {
                LatestDeletion = node.Transmitter.LatestDeletion.Value,
                ReadOnlyFunctions = host.ReadOnlyNames,
            };
        }
    }

    private async Task<Trial> AskAsync(ProgramRecord program, Func<Task<TryRetry>> prepare)
    {
        var copies = new TenantCopies(program.Id.Tenant, program.Origin.Deployment, context, cancellationToken);
        TryRetry? request = null;
        long bytes = CopiesPerTrial * program.State.MemoryBytes;
        RetryVerdict verdict = await copies
            .AskAsync<RetryVerdict>(bytes, async _ => request = await prepare().ConfigureAwait(false))
            .ConfigureAwait(false);
        return RetryRules.Check(verdict, request!.History.Stored) is { } violation
            ? throw TenantCopies.Impossible(violation)
            : new Trial(program, request, verdict);
    }

    /// <summary>Returns the version that the program should run, even if it runs it already.</summary>
    private async Task<OfferedVersion?> FindTargetAsync(ProgramRecord program)
    {
        ProgramId id = program.Id;
        ProgramOrigin origin = program.Origin;
        if (origin.Deployment.Length == 0)
            return null;
        // A retry usually follows a deploy, of which this node may not have heard yet.
        DeploymentRecord? target = await store
            .Deployments.FindAsync(id.Tenant, origin.Deployment)
            .ConfigureAwait(false);
        bool wasRestored = target?.Version <= program.State.HeldVersion && program.State.Rejection is null;
        if (wasRestored)
            target = await store
                .Deployments.FindAsync(id.Tenant, origin.Deployment, origin.Version)
                .ConfigureAwait(false);
        if (target is null)
            return null;
        StoredVersion code = await node.Catalog.GetVersionAsync(id.Tenant, target.Template.Hex).ConfigureAwait(false);
        return await node.Upgrades.OfferAsync(id, code).ConfigureAwait(false);
    }

    private Change ChangeOf(Trial trial, RetryVerdict.Prepared prepared)
    {
        ProgramRecord program = trial.Program;
        Template template = trial.Request.History.FindTemplate(prepared.Template)
            ?? throw TenantCopies.Impossible("the state belongs to none of the program's versions");
        IReadOnlyList<ReadOnlyMemory<byte>> blobs = [];
        if (prepared.IsUpgraded)
        {
            OfferedVersion target = trial.Request.Target
                ?? throw TenantCopies.Impossible("no version had been offered");
            (template, _, blobs) = CatalogRow.Upgrade(template, target, prepared.LinkedImage, prepared.SourceHash);
        }
        DateTimeOffset now = node.Clock.Now;
        ProgramRecord next = program.WithNewEpoch(node.Environment.Random) with
        {
            Origin = Activation.OriginOf(template, template.Hash, program.Origin.CreatedAt),
        };
        bool isHeld = template.Version < program.State.HeldVersion;
        CatalogState state = ActivationFailure.Interrupted(program.State, now).WithAllOldCallsOf(template);
        // An activation would only write this, and then take the memory of a program that has work.
        bool needsActivation = state is not { Crashes: null, OldCalls: 0 };
        if (!needsActivation && prepared.Resting is { } resting && resting.Labels == state.Labels)
            state = state with
            {
                Tasks = resting.Tasks.IsEmpty ? null : resting.Tasks,
                WaitsAt = resting.WaitsAt,
                WakeAt = resting.WakeAt,
            };
        var commit = CatalogRow.CommitOf(next, CommitKind.Activate, prepared.Commit, now, node.Options.Store) with
        {
            PreviousEpoch = program.Epoch,
            PreviousFuel = program.State.Fuel,
            OriginBlobs = blobs,
            PinsHistory = true,
            WakesCallers = true,
            ReopenedCall = prepared.Summary.Call.Length > 0 ? prepared.Summary.Call : null,
            State = state with
            {
                Status = StoredStatus.Passivated,
                Owner = null,
                Detail = null,
                HeldVersion = isHeld ? program.State.HeldVersion : 0,
                Rejection = isHeld ? program.State.Rejection : null,
            },
        };
        return new Change(program, commit, prepared.Summary, prepared.IsCallingHost);
    }

    /// <remarks>
    /// The journal does not record that a function has started after its approval or its wait for a rate limit.
    /// </remarks>
    private async Task<bool> InterruptsHostCallAsync(Plan plan)
    {
        foreach (Change change in plan.Changes.Where(one => one.Before.State.Owner is not null))
        {
            if (
                change.IsCallingHost
                || await store.PendingCalls.HasApprovedCallAsync(change.Before).ConfigureAwait(false)
            )
                return true;
            if (await store.RateLimits.HasWokenCallAsync(change.Before).ConfigureAwait(false))
                return true;
        }
        return false;
    }

    /// <returns>False if a program has changed since it was examined.</returns>
    private async Task<bool> TryCommitAsync(Plan plan)
    {
        // A retry that has been made already changes nothing.
        if (plan.Changes.Count == 0)
            return true;
        ProgramCommit[] commits = [.. plan.Changes.Select(change => change.Commit)];
        if (!await store.Writer.TryCommitTogetherAsync(commits).ConfigureAwait(false))
            return false;
        await Task.WhenAll(commits.Select(store.FinishClosureAsync)).ConfigureAwait(false);
        await Task.WhenAll(plan.Changes.Select(change => context.ReleaseAsync(change.Before))).ConfigureAwait(false);
        // The scheduler does this too, if this node fails first.
        foreach (Change change in plan.Changes.Where(one => one.Commit.State!.WakeAt <= node.Clock.Now))
            await node.Transmitter.WakeAsync(change.Before.Id).ConfigureAwait(false);
        return true;
    }

    private sealed record Trial(ProgramRecord Program, TryRetry Request, RetryVerdict Verdict);

    private sealed record Change(ProgramRecord Before, ProgramCommit Commit, RetrySummary Summary, bool IsCallingHost);

    /// <summary>The commits of one retry, and what it has examined.</summary>
    /// <param name="Key">The idempotency key, which each of its programs records.</param>
    private sealed record Plan(string? Key, bool RepeatsStep)
    {
        /// <summary>Callees come before their callers.</summary>
        public List<Change> Changes { get; } = [];

        public HashSet<string> Programs { get; } = [];

        public HashSet<(string Callee, string Caller, long Message)> Calls { get; } = [];

        /// <inheritdoc cref="RetryResult.RepeatedSteps"/>
        public List<string> RepeatedSteps { get; } = [];

        /// <summary>What those calls have done.</summary>
        public List<string> RepeatedEffects { get; } = [];

        /// <summary>How often the retry has been passed on to a caller.</summary>
        public int Callers { get; set; }
    }
}
