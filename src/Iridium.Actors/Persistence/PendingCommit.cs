using System.Diagnostics;
using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>A commit that is ready to be written, and the task that its program awaits.</summary>
internal sealed class PendingCommit : TaskCompletionSource<CommitOutcome>
{
    public PendingCommit(ProgramCommit commit)
        : base(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        Commit = commit;
        if (commit.Entry is { } entry)
            Entry = PackedEntry.Pack(Instance, entry, compress: false);
        if (commit.Snapshot is { } snapshot)
            Snapshot = PackedEntry.Pack(Instance, snapshot, compress: true);
        Bytes = (long)(Entry?.Data.Length ?? 0) + (Snapshot?.Data.Length ?? 0);
        if (HasAttachments)
            Bytes +=
                commit.Output.Sum(chunk => (long)chunk.Text.Length)
                + commit.Results.Sum(result => (long)result.Data.Length);
    }

    public ProgramCommit Commit { get; }

    public PackedEntry? Entry { get; }

    public PackedEntry? Snapshot { get; }

    /// <summary>About how much it writes.</summary>
    public long Bytes { get; }

    public long QueuedAt { get; } = Stopwatch.GetTimestamp();

    public long Instance => Commit.Program.Instance;

    public string Tenant => Commit.Program.Id.Tenant;

    public bool HasAttachments => Snapshot is not null || Commit.Output.Count > 0 || Commit.Results.Count > 0;

    public bool ChangesTenant => Commit.State is not null || Commit.UsedCalls != 0 || Commit.UsedFuel != 0;

    /// <summary>
    /// The statement that changes one row if the commit is accepted; null if it was rejected without one.
    /// </summary>
    public SqlStatement? Guard { get; set; }

    /// <summary>The outcome if it is not accepted.</summary>
    public CommitOutcome Rejection { get; set; }

    public CommitOutcome Outcome => Guard?.Changes == 1 ? CommitOutcome.Committed : Rejection;
}
