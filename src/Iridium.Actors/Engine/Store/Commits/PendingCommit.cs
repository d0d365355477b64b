using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Runs;
using Iridium.Runtime.Events;

namespace Iridium.Actors.Engine.Store;

/// <summary>A commit that is ready to be written, and the task that its program awaits.</summary>
internal sealed class PendingCommit : TaskCompletionSource<CommitOutcome>
{
    /// <summary>
    /// Writing a row takes as long as writing about this many bytes, so many empty rows also fill a batch.
    /// </summary>
    private const long RowBytes = 200;

    public PendingCommit(ProgramCommit commit)
        : base(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        Commit = FirstPage = commit;
        if (commit.Kind == CommitKind.Create || commit.OriginBlobs is not null)
            Origin = OriginKey.Of(commit.Program) with
            {
                IsFromDeployment = commit.IsFromDeployment,
                IsForCreation = commit.Kind == CommitKind.Create,
            };
        if (IsPacked)
        {
            HistoryBytes = 2 * RowBytes + commit.Packing!.Instance.Length + commit.Runs.Sum(CommitPage.TextBytesOf);
            Bytes = HistoryBytes;
            return;
        }
        if (commit.Entry is { } entry)
            Entry = PackedEntry.Pack(Instance, entry, compress: false);
        if (commit.Snapshot is { } snapshot)
            Snapshot = PackedEntry.Pack(Instance, snapshot, compress: true);
        Bytes = (long)(Entry?.Data.Length ?? 0) + (Snapshot?.Data.Length ?? 0);
        if (commit.Output.Count > 0)
            HistoryBytes = commit.Output.Sum(chunk => RowBytes + CommitPage.TextBytesOf(chunk));
        if (commit.Results.Count > 0)
            Bytes += commit.Results.Sum(result => RowBytes + CommitPage.TextBytesOf(result) + result.Data.Length);
        Bytes += RowBytes * (commit.SettledHostCalls.Count + commit.AnsweredHostCalls.Count);
        Bytes += 2 * RowBytes * (commit.Failures.Count + commit.CallWatches.Count + commit.AcceptedEvents.Count);
        Bytes += commit.Failures.Sum(CommitPage.TextBytesOf);
        HistoryBytes += commit.Runs.Sum(run => 2 * RowBytes + CommitPage.TextBytesOf(run));
        Bytes += HistoryBytes + commit.Runs.Sum(run => (long)(run.Call?.Length ?? 0));
        if (commit.OriginBlobs is { } blobs)
            Bytes += blobs.Sum(blob => (long)blob.Length);
        bool isLarge = commit.Packing is null && FairQueue.CostOf(Rows, Bytes) > TransactionSize.Page;
        if (isLarge && CommitPage.Divide(commit) is [var first, _, ..] pages)
            (FirstPage, Surplus) = (first.In(commit), pages[1..]);
    }

    public ProgramCommit Commit { get; }

    /// <summary>The commit without the rows of its <see cref="Surplus"/>.</summary>
    public ProgramCommit FirstPage { get; }

    public CommitPage[] Surplus { get; } = [];

    /// <summary>The origin that it gives to the program; null if the program keeps its origin.</summary>
    public OriginKey? Origin { get; }

    public PackedEntry? Entry { get; }

    public PackedEntry? Snapshot { get; }

    /// <summary>About how much it writes.</summary>
    public long Bytes { get; }

    /// <summary>About how many rows it changes. A kilobyte of a row that it writes again counts as one.</summary>
    public long Rows =>
        4
        + Commit.PromotedRows
        + FirstPage.Output.Count
        + FirstPage.Results.Count
        + FirstPage.Failures.Count
        + FirstPage.CallWatches.Count
        + 2 * (FirstPage.Runs.Count + FirstPage.AcceptedEvents.Count + FirstPage.SettledHostCalls.Count)
        + FirstPage.Runs.Sum(run => (long)(run.CallBytes >>> 10))
        + Math.Min(Snapshot?.SequenceNr ?? 0, TransactionSize.PageRows)
        + (RunTable.Prunes(Commit) ? RunTable.MaxPerProgram + TransactionSize.PageRows : 0)
        + (IsPacked || Closure.Of(Commit, retention: default) is null ? 0 : 4 * RowChange.FewRows)
        + EvictedChunks;

    /// <inheritdoc cref="OutputTable.MostEvicted"/>
    public int EvictedChunks { get; init; }

    /// <summary>The size of its failed runs, which stay until someone repairs or dismisses them.</summary>
    public long FailureBytes =>
        Commit.Runs.Where(run => run.Status == RunStatus.Failed).Sum(run => RowBytes + (run.Call?.Length ?? 0));

    /// <summary>The part of <see cref="Bytes"/> that does not count toward its tenant's limit.</summary>
    public long HistoryBytes { get; }

    /// <summary>About what it adds outside history, including the rows of its entry and of a new program.</summary>
    public long StoredBytes => Bytes - HistoryBytes + (Commit.Kind == CommitKind.Create ? 3 * RowBytes : RowBytes / 3);

    /// <summary>When it was queued, on the node's monotonic clock.</summary>
    public TimeSpan QueuedAt { get; init; }

    public long Instance => Commit.Program.Instance;

    public string Tenant => Commit.Program.Id.Tenant;

    public bool HasAttachments =>
        Snapshot is not null
        || Commit.Output.Count > 0
        || Commit.Results.Count > 0
        || Commit.Failures.Count > 0
        || Commit.SettledHostCalls.Count > 0
        || Commit.CallWatches.Count > 0
        || Commit.AcceptedEvents.Count > 0
        || Commit.WakesEvents
        || Commit.DeletesPendingCalls;

    public bool ChangesTenant => Commit.State is not null || Commit.UsedCalls != 0 || Commit.UsedFuel != 0;

    /// <summary>Whether its guard is all that it writes, so that nothing depends on the guard's success.</summary>
    public bool IsOnlyGuard =>
        !HasAttachments && !ChangesTenant && Commit is { Labels: null, Runs.Count: 0 } && !IsShort;

    public bool HasEnded => Commit.State is { Status.IsFinal: true };

    /// <summary>Whether it leaves nothing of its program but the row of the run.</summary>
    public bool IsPacked => HasEnded && Commit.Packing is not null;

    /// <summary>Whether this attempt writes it as a commit of a short run; see <see cref="ShortRunTable"/>.</summary>
    public bool IsShort { get; private set; }

    /// <summary>
    /// Whether it updates the catalog row. A new row already has its state.
    /// </summary>
    public bool IsCheckpoint => Commit.State is not null && Commit.Kind != CommitKind.Create && !IsPacked;

    /// <summary>By how much it changes the number of rows in the catalog.</summary>
    public int AddedPrograms => IsShort ? 0 : (Commit.Kind == CommitKind.Create ? 1 : 0) - (IsPacked ? 1 : 0);

    /// <summary>A list of only this commit.</summary>
    public PendingCommit[] Alone => field ??= [this];

    /// <summary>
    /// The statement that changes or returns one row if the commit is accepted; null if it was rejected without one.
    /// </summary>
    public SqlStatement? Guard { get; set; }

    /// <summary>Changes the notices that wait for the end of its program; null if that has not ended.</summary>
    public SqlStatement? WokenNotices { get; set; }

    /// <summary>Changes a row if its <see cref="Closure"/> has rows left.</summary>
    public SqlStatement? StoredClosure { get; set; }

    /// <summary>Reads its <see cref="ProgramCommit.FailuresAfter"/>.</summary>
    public SqlQuery<FailureState>? Failures { get; set; }

    public CommitOutcome Outcome => Guard?.Count == 1 ? CommitOutcome.Committed : CommitOutcome.Fenced;

    /// <summary>Begins an attempt, and forgets the statements of a transaction that was rolled back.</summary>
    /// <remarks>A rejected short commit may only have met a promotion, so it is repeated as any other.</remarks>
    public void Reset(CommitMode mode) =>
        (Guard, IsShort) = (null, mode == CommitMode.Optimistic && Commit.Packing is { MayBeShort: true });
}
