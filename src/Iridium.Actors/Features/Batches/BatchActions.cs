using System.Text.Json;
using Google.Protobuf;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Retries;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Batches;

namespace Iridium.Actors.Features.Batches;

/// <summary>Acts on the programs of one step of a batch.</summary>
/// <remarks>
/// The filter is checked together with the action, and the action happens once, however often a step is repeated:
/// <list type="bullet">
/// <item>
/// A program that can run gets a <see cref="BatchRequest"/>. It checks the filter itself, and commits a receipt with
/// the action.
/// </item>
/// <item>
/// Any other program is checked by its row, which is changed only if the program has not run since. The change is
/// committed with a receipt, or with the outcome; see <see cref="BatchTable"/>.
/// </item>
/// <item>A <see cref="Retrier"/> checks the filter again if the row changes, and journals the job's key.</item>
/// </list>
/// </remarks>
internal sealed class BatchActions(
    JobRecord job,
    BatchDefinition batch,
    Tenant tenant,
    ClientContext context,
    NodeServices node,
    ProgramStore store
)
{
    /// <summary>Long enough for the rejection of a retry, which ends with what to do next.</summary>
    private const int MaxDetailLength = 600;

    /// <summary>A larger result is not converted for its outcome.</summary>
    private const int MaxShownResultBytes = 4096;

    /// <summary>
    /// A retry is admitted by its tenant's fuel before it has used any, and then waits in line with the tenant's
    /// deploys and plans. So only a few may be in progress.
    /// </summary>
    private const int MaxConcurrentRetries = 16;

    /// <summary>How long one step waits for a program's receipt.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a batch keeps trying a program that does not answer.</summary>
    private static readonly TimeSpan GiveUpAfter = TimeSpan.FromMinutes(10);

    /// <summary>
    /// A step begins no further retry after this time, so that its outcomes are recorded and a cancellation is noticed.
    /// </summary>
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(5);

    public static string Shorten(string detail) => Excerpt.Within(detail, MaxDetailLength);

    public async Task<BatchDecision[]> DecideAsync(SelectedProgram[] programs, BatchSelector selector)
    {
        if (programs.Length == 0)
            return [];
        long[] instances = [.. programs.Select(program => program.Instance)];
        // These rows guard the changes, so they are read before anything that the filter is checked on.
        Dictionary<long, ProgramRecord> rows = (
            await store.Jobs.ReadProgramsAsync(tenant.Name, instances).ConfigureAwait(false)
        ).ToDictionary(row => row.Instance);
        List<ListedProgram> listed = await selector.ReadAgainAsync(instances).ConfigureAwait(false);
        // It may have ended, or stopped waiting, since it was selected.
        if (batch.Action == JobAction.Retry)
            listed.RemoveAll(program => !batch.AppliesTo(program, node.Clock.Now));
        HashSet<long> matching = [.. listed.Select(program => program.Record.Instance)];
        using var retries = new SemaphoreSlim(MaxConcurrentRetries);
        DateTimeOffset lastRetry = node.Clock.Now + RetryPeriod;
        return await Task.WhenAll(programs.Select(ActAsync)).ConfigureAwait(false);

        async Task<BatchDecision> ActAsync(SelectedProgram program)
        {
            if (!rows.TryGetValue(program.Instance, out ProgramRecord? row))
                return new BatchDecision(program, JobOutcomeStatus.Skipped, "It was deleted.");
            bool matches = matching.Contains(program.Instance);
            if (batch.Action != JobAction.Retry)
                return await DecideAsync(program, row, matches).ConfigureAwait(false);
            using var permit = await SemaphorePermit.TakeAsync(retries, default).ConfigureAwait(false);
            try
            {
                return node.Clock.Now > lastRetry
                    ? new BatchDecision(program, Status: null)
                    : await RetryAsync(program, row, matches, selector).ConfigureAwait(false);
            }
            // A program whose retry crashes every worker must not keep the others from their outcomes.
            catch (NodeUnavailableException outage)
            {
                return Postpone(program, outage.Message);
            }
        }
    }

    /// <summary>Returns the outcome of a retry, or of its dry run.</summary>
    /// <param name="retry">Gives null for a program that does not match.</param>
    public static async Task<(JobOutcomeStatus Status, string Detail)> OutcomeOfAsync(Task<RetryResult?> retry)
    {
        try
        {
            return await retry.ConfigureAwait(false) switch
            {
                null => (JobOutcomeStatus.Skipped, BatchReceipt.NoMatch.Detail),
                { FailsAgain: true } result => (JobOutcomeStatus.Failed, $"It fails again: {result.Outcome}"),
                { Outcome: { } value } result => (JobOutcomeStatus.Succeeded, $"{result.Function}() returns {value}"),
                { Next: [var step, ..] } result => (
                    JobOutcomeStatus.Succeeded,
                    $"{result.Function}() goes on with {step}"
                ),
                var result => (JobOutcomeStatus.Succeeded, $"{result.Function}() goes on"),
            };
        }
        catch (Exception nothing)
            when (nothing is ProgramNotFoundException or RetryRejectedException { Reason: RetryRejection.NoFailure })
        {
            return (JobOutcomeStatus.Skipped, nothing.Message);
        }
        catch (Exception rejected)
            when (rejected
                    is RetryRejectedException
                        or ProgramRejectedException
                        or ProgramSuspendedException
                        or InsufficientMemoryException
            )
        {
            return (JobOutcomeStatus.Failed, rejected.Message);
        }
    }

    private static BatchDecision Decided(SelectedProgram program, JobOutcomeStatus status, string detail = "") =>
        new(program, status, Shorten(detail));

    private static bool IsOutage(IResponse? response) =>
        response is Failed { Kind: FailureKind.StoreUnavailable or FailureKind.NodeUnavailable };

    /// <summary>Returns whether the program gets a <see cref="BatchRequest"/>.</summary>
    private bool ChecksItself(ProgramRecord row)
    {
        bool isActive = row.State is { Owner: not null, Status.CanRun: true };
        bool canRun = row is { Suspension: null, DeploymentState: DeploymentState.Active, State.Status.CanRun: true };
        return batch.Action switch
        {
            JobAction.Call or JobAction.Cancel => canRun,
            JobAction.Terminate => isActive
                || (canRun && row.State.Status != ProgramStatus.Stalled && !tenant.IsSuspended),
            // An active program changes without a new epoch, so it is terminated first, together with the check.
            JobAction.Delete => isActive && batch.DependsOnState,
            _ => false,
        };
    }

    /// <param name="matches">Whether it matches all filters that it does not check itself.</param>
    private async Task<BatchDecision> DecideAsync(SelectedProgram program, ProgramRecord row, bool matches)
    {
        // After this time, the receipt of an earlier attempt may have expired.
        bool isTooLate = node.Clock.Now - program.SelectedAt >= context.Options.Store.ResultRetention;
        if (ChecksItself(row) && !isTooLate)
            return await AskAsync(program, row, matches).ConfigureAwait(false);
        BatchReceipt? receipt = await FindReceiptAsync(row).ConfigureAwait(false);
        bool hasEndedByItself = batch.Action == JobAction.Delete && receipt?.Verdict == BatchVerdict.NothingToDo;
        if (receipt is not null && !hasEndedByItself)
            return await ConcludeAsync(program, row, receipt).ConfigureAwait(false);
        if (isTooLate)
            return Decided(
                program,
                JobOutcomeStatus.Failed,
                "The job was interrupted for longer than results are kept, so the outcome is unknown."
            );
        return matches
            ? await ChangeRowAsync(program, row).ConfigureAwait(false)
            : Decided(program, JobOutcomeStatus.Skipped, BatchReceipt.NoMatch.Detail);
    }

    private async Task<BatchDecision> RetryAsync(
        SelectedProgram program,
        ProgramRecord row,
        bool matches,
        BatchSelector selector
    )
    {
        if (tenant.CallRate?.TryTake() == false)
            return new BatchDecision(program, Status: null);
        var retrier = new Retrier(context, node, store, CancellationToken.None)
        {
            Matches = MatchesAgainAsync,
            IsOfBatch = true,
        };
        RetryOptions options = batch.RetryOptions with { IdempotencyKey = $"job {job.Description.Id}" };
        // A program that no longer matches is still searched for the key, because this job may have retried it.
        Task<RetryResult?> retry = retrier.RetryAsync(row, options, isExcluded: !matches);
        (JobOutcomeStatus status, string detail) = await OutcomeOfAsync(retry).ConfigureAwait(false);
        return Decided(program, status, detail);

        async Task<bool> MatchesAgainAsync() =>
            (await selector.ReadAgainAsync([program.Instance]).ConfigureAwait(false)).Exists(current =>
                batch.AppliesTo(current, node.Clock.Now)
            );
    }

    private async Task<BatchDecision> AskAsync(SelectedProgram program, ProgramRecord row, bool matches)
    {
        if (batch.Action == JobAction.Call && tenant.CallRate?.TryTake() == false)
            return new BatchDecision(program, Status: null);
        var request = new PendingRequest(row.Id, batch.ToRequest(job.Id, row, isExcluded: !matches))
        {
            Instance = row.Instance,
            FailsWhenSuspended = true,
        };
        IResponse? response = await node.Transmitter.TrySendAsync(request, RequestTimeout).ConfigureAwait(false);
        // An earlier transmission may have had its effect before the program stopped answering.
        if ((response as BatchReceipt ?? await FindReceiptAsync(row).ConfigureAwait(false)) is { } receipt)
            return await ConcludeAsync(program, row, receipt).ConfigureAwait(false);
        // A program that has ended, was deleted or was suspended shows that in its row, which the next step reads.
        bool showsInRow =
            response is Failed { Kind: FailureKind.Ended or FailureKind.NotFound or FailureKind.Suspended };
        if (response is Failed failed && !showsInRow && !IsOutage(failed))
            return Decided(program, JobOutcomeStatus.Failed, failed.Message);
        return Postpone(program, (response as Failed)?.Message ?? request.BusyReason);
    }

    private BatchDecision Postpone(SelectedProgram program, string? reason)
    {
        Coverage.Reach(RareBranch.BatchProgramPostponed);
        // The time alone would also count an outage of the whole cluster.
        bool givesUp = program.Attempts >= 10 && (node.Clock.Now - program.SelectedAt).Duration() > GiveUpAfter;
        return givesUp
            ? Decided(program, JobOutcomeStatus.Failed, $"It did not answer, so the outcome is unknown. {reason}")
            : new BatchDecision(program, Status: null);
    }

    private async Task<BatchDecision> ConcludeAsync(SelectedProgram program, ProgramRecord row, BatchReceipt receipt) =>
        (receipt.Verdict, batch.Action) switch
        {
            (BatchVerdict.Done, JobAction.Call) => await AwaitResultAsync(program, row).ConfigureAwait(false),
            (BatchVerdict.Done, JobAction.Delete) => Change(program, row),
            (BatchVerdict.Done, _) => Decided(program, JobOutcomeStatus.Succeeded, receipt.Detail),
            (BatchVerdict.NothingToDo, JobAction.Delete) => Postpone(program, receipt.Detail),
            (BatchVerdict.Failed, _) => Decided(program, JobOutcomeStatus.Failed, receipt.Detail),
            _ => Decided(program, JobOutcomeStatus.Skipped, receipt.Detail),
        };

    /// <summary>Acts on a program that matches, and gets no request.</summary>
    private async Task<BatchDecision> ChangeRowAsync(SelectedProgram program, ProgramRecord row)
    {
        DateTimeOffset now = node.Clock.Now;
        bool isFaulted = row.State.Status == ProgramStatus.Faulted;
        switch (batch.Action)
        {
            case JobAction.Delete:
                return Change(program, row) with { RequiresSameRow = batch.DependsOnState };
            case JobAction.Resume when isFaulted:
                return await OverwriteAsync(program, row, Quarantine.Resume(row.State, batch.Skip, now))
                    .ConfigureAwait(false);
            case JobAction.Dismiss when row.OpenFailures > 0:
                return Change(program, row);
            case var _ when BatchDefinition.HasEnded(row):
                return Decided(program, JobOutcomeStatus.Skipped, BatchReceipt.Ended.Detail);
            case JobAction.Terminate:
                return await OverwriteAsync(program, row, Quarantine.Terminate(row.State, now)).ConfigureAwait(false);
            case JobAction.Call or JobAction.Cancel when row.DeploymentState != DeploymentState.Active:
                return Decided(program, JobOutcomeStatus.Failed, "Its deployment is paused. Activate it first.");
            case JobAction.Call or JobAction.Cancel:
                string status = isFaulted ? "quarantined" : "suspended";
                return Decided(program, JobOutcomeStatus.Failed, $"It is {status}. Resume it first.");
            default:
                return Decided(program, JobOutcomeStatus.Skipped, "There was nothing left to do.");
        }
    }

    /// <summary>Leaves the action to the transaction that records its outcome.</summary>
    private static BatchDecision Change(SelectedProgram program, ProgramRecord row) =>
        new(program, JobOutcomeStatus.Succeeded) { Row = row };

    private async Task<BatchDecision> OverwriteAsync(SelectedProgram program, ProgramRecord row, CatalogState state)
    {
        DateTimeOffset now = node.Clock.Now;
        var receipt = new BatchReceipt(BatchVerdict.Done, "");
        var result = new StoredResult(
            BatchRequest.ReceiptKeyOf(job.Id).ToString(),
            now + context.Options.Store.ResultRetention,
            CallResult.Of(receipt, now).ToByteArray()
        );
        return await store.OverwriteAsync(row, state, result).ConfigureAwait(false)
            ? await ConcludeAsync(program, row, receipt).ConfigureAwait(false)
            : Postpone(program, "It kept changing.");
    }

    /// <summary>Waits for the result of a call that the program has accepted, for as long as a caller would.</summary>
    private async Task<BatchDecision> AwaitResultAsync(SelectedProgram program, ProgramRecord row)
    {
        string key = BatchRequest.CallKeyOf(job.Id).ToString();
        var request = new PendingRequest(row.Id, new GetResult(key, Waits: true)) { FailsWhenSuspended = true };
        IResponse? response = (await FindResultAsync(row, key).ConfigureAwait(false))?.ToResponse()
            ?? await node.Transmitter.TrySendAsync(request, context.Options.Limits.CallTimeout).ConfigureAwait(false);
        // Without an answer, it is not known whether the call is still running.
        if (IsOutage(response) || (response is null && !request.IsAccepted))
            return Postpone(program, request.BusyReason);
        return response switch
        {
            Failed failed => Decided(program, JobOutcomeStatus.Failed, failed.Message),
            Returned returned => Decided(program, JobOutcomeStatus.Succeeded, Describe(returned)),
            _ => Decided(program, JobOutcomeStatus.Succeeded, $"It is still running: {new CallId(row.Id.Name, key)}"),
        };
    }

    private string Describe(Returned result)
    {
        try
        {
            return result.Value.Length <= MaxShownResultBytes
                ? context.Deserialize<JsonElement>(result).GetRawText()
                : $"a result of {result.Value.Length:N0} bytes";
        }
        catch (InvalidResultException)
        {
            return "a result that has no JSON form";
        }
    }

    private async Task<BatchReceipt?> FindReceiptAsync(ProgramRecord row) =>
        (await FindResultAsync(row, BatchRequest.ReceiptKeyOf(job.Id).ToString()).ConfigureAwait(false))?.ToReceipt();

    private async Task<CallResult?> FindResultAsync(ProgramRecord row, string key)
    {
        // A result can be large, so a tenant's reads take turns.
        using var permit = await SemaphorePermit.TakeAsync(tenant.ResultRead, default).ConfigureAwait(false);
        try
        {
            StoredResult? stored = await store.Results.FindAsync(row, key, node.Clock.Now).ConfigureAwait(false);
            return stored is null ? null : CallResult.Parser.ParseFrom(stored.Data.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return CallResult.Corrupt();
        }
    }
}
