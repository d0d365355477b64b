using System.Text.Json;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Runs;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.Engine.Store;

/// <summary>How the store ends a program without a commit.</summary>
internal enum ForcedEnd
{
    None,
    Disabling,

    /// <summary>Its children stay.</summary>
    Deletion,

    /// <summary>It has ended, and a request needs its name.</summary>
    Replacement,

    /// <summary>As a user asks for it: its events are cancelled, and its children without names follow it.</summary>
    DeletionWithChildren,
}

/// <summary>What a program's creation, end, restore or deletion does to its rows, which have no limit.</summary>
/// <remarks>
/// If they do not fit into that transaction, it stores the closure in the program's row, and the rest follows in pages.
/// Until then the program accepts no commit and keeps its name, so no page can meet a later run or a successor's watch.
/// Whoever has stored the closure continues it. After a crash the sweep does, or whoever needs the program first.
/// </remarks>
internal sealed record Closure(ForcedEnd Ending = ForcedEnd.None, string? Reason = null)
{
    /// <summary>When its runs end; null for the time of each page.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>When the cancelled runs of calls and timers expire.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Fences an activation that has not left yet. A deletion needs none, because the row goes.</summary>
    public long? Epoch { get; init; }

    /// <summary>The keys of the runs that continue after a restore; null for anything else.</summary>
    public long[]? KeptRuns { get; init; }

    /// <summary>Neither an end nor a restore takes back a send, so its run waits while it may be delivered.</summary>
    public bool KeepsSends { get; init; }

    /// <summary>Whether it takes the open runs of its name. One that stayed there would outlive its deletion.</summary>
    /// <remarks>A deletion that takes over from a replacement takes back what that has left to the name.</remarks>
    public bool Adopts { get; init; } = Ending == ForcedEnd.DeletionWithChildren;

    public bool EndsFailures { get; init; }

    public bool DropsWatches { get; init; } = Ending != ForcedEnd.None;

    public bool WakesWatchers { get; init; } = Ending != ForcedEnd.None;

    public bool WakesCallers { get; init; }

    /// <summary>The offsets that delimit each <see cref="CommitPage"/> that is left. Those go first.</summary>
    public int[] PageBounds { get; init; } = [];

    private SqlText Time => SqlText.If(At is null, Db.Now, $"{At}");

    /// <returns>Null if the commit changes only the rows that it names.</returns>
    public static Closure? Of(ProgramCommit commit, TimeSpan retention)
    {
        bool hasEnded = commit.State is { Status.IsFinal: true };
        bool adopts = commit is { Kind: CommitKind.Create, HadFailures: true };
        bool wakesCallers = commit.WakesCallers || commit.State?.Status == ProgramStatus.Faulted;
        if (!(hasEnded || adopts || wakesCallers || commit.DropsWatches || commit.DeletesPendingCalls))
            return null;
        // A termination or a restore ends calls without running them, and may not even load their program.
        bool mayHaveOpenRuns = commit.Kind != CommitKind.Create || commit.Runs.Any(run => run.EndedAt is null);
        string by = Excerpt.Of(commit.StoppedBy);
        string reason =
            !hasEnded ? $"Its instance was restored to an earlier point by {by}."
            : by is "" ? "Its instance has ended."
            : $"Its instance was ended by {by}.";
        DateTimeOffset now = commit.State?.EndedAt ?? commit.SettledAt;
        return new Closure(Reason: commit.DeletesPendingCalls || (hasEnded && mayHaveOpenRuns) ? reason : null)
        {
            At = now,
            ExpiresAt = RunTable.After(now, retention),
            KeptRuns = commit.DeletesPendingCalls ? commit.KeptRuns : null,
            KeepsSends = commit.State is not { Owner: null, WakeAt: null },
            Adopts = adopts,
            EndsFailures = hasEnded && commit.MayHaveFailures,
            DropsWatches = commit.DropsWatches,
            WakesWatchers = hasEnded,
            WakesCallers = wakesCallers,
        };
    }

    /// <summary>Returns a query for the programs <c>p</c> that meet a condition, and have stored closures.</summary>
    public static SqlText Stored(SqlText? condition = null) =>
        $"""
            SELECT instance FROM iridium_program p {Db.Index("iridium_program_closure")}
            WHERE closure IS NOT NULL AND {condition ?? SqlText.Raw("TRUE")}
            """;

    public static async ValueTask<Closure> ReadAsync(SqlTransaction transaction, LockedProgram program)
    {
        SqlText from = $"FROM iridium_program WHERE instance = {program.Instance}";
        SqlText query = $"SELECT closure, {CatalogTable.IsVisible} AS is_visible {from}";
        var found = await transaction.QueryAsync(query, row => (row.Bytes("closure"), row.Bool("is_visible")));
        (byte[] json, bool isVisible) = found[0];
        Closure stored = JsonSerializer.Deserialize<Closure>(json)!;
        if (isVisible)
            return stored;
        // A deleted deployment has closed the runs of its names already, and has no successors. Its surplus is purged.
        ForcedEnd ending = stored.Ending == ForcedEnd.Replacement ? ForcedEnd.Deletion : stored.Ending;
        return stored with { Ending = ending, PageBounds = [] };
    }

    /// <summary>Returns whether it is a program's stored closure, and so is certain to be finished.</summary>
    public ValueTask<bool> IsStoredAsync(SqlTransaction transaction, long instance) =>
        transaction.FindAsync<bool>(
            $"SELECT TRUE FROM iridium_program WHERE instance = {instance} AND closure = {Json()}"
        );

    /// <summary>Does a page of a locked program's stored closure, and finishes that if nothing is left.</summary>
    public async ValueTask ContinueAsync(SqlTransaction transaction, LockedProgram program)
    {
        if (PageBounds.Length > 1)
        {
            await CommitPage.WriteNextAsync(transaction, program.Record, this);
            return;
        }
        foreach (RowChange change in ChangesOf(program.Record))
        {
            // A page can miss a row that another transaction is changing, so its size proves nothing.
            while (await transaction.FindAsync<bool>($"SELECT TRUE {change.From} LIMIT 1"))
            {
                if (transaction.Size!.HasChangedPage)
                    return;
                await transaction.ExecuteAsync(change.Page);
            }
        }
        if (Ending is ForcedEnd.None or ForcedEnd.Disabling)
        {
            transaction.Add($"UPDATE iridium_program SET closure = NULL WHERE instance = {program.Instance}");
            RunRepairs.MarkFailing(transaction, $"instance = {program.Instance}");
        }
        else
        {
            await Deletions.DeleteAsync(transaction, program, Ending);
            Deletions.Announce(transaction, [program]);
        }
    }

    /// <summary>Changes a few rows within a commit, and stores the closure if others are left.</summary>
    public void Begin(SqlTransaction transaction, PendingCommit pending)
    {
        SqlText isLeft = $"FALSE";
        foreach (RowChange change in ChangesOf(pending.Commit.Program))
        {
            SqlStatement statement = transaction.Add(change.Few);
            pending.WokenNotices = WakesWatchers ? statement : null;
            isLeft = $"{isLeft} OR EXISTS (SELECT 1 {change.From})";
        }
        if (Adopts)
            RunRepairs.MarkFailing(transaction, $"instance = {pending.Instance}");
        pending.StoredClosure = transaction.Add($"{Store(pending.Instance)} AND ({isLeft})");
    }

    /// <summary>Returns the statement that stores it.</summary>
    public SqlText Store(long instance) => $"UPDATE iridium_program SET closure = {Json()} WHERE instance = {instance}";

    /// <summary>Terminates those of some locked programs that are alive, before any page tells of their end.</summary>
    public void Terminate(SqlTransaction transaction, List<LockedProgram> programs)
    {
        // No later request can have run in these programs, so a send that waits meanwhile is for their successors.
        programs = programs.FindAll(program => !program.Record.State.Status.IsFinal);
        if (Ending == ForcedEnd.Disabling)
            DeletionLog.Add(transaction, programs, isReplacement: true);
        // A deletion finds the activation to announce by its owner.
        transaction.Add(
            $"""
            UPDATE iridium_program SET epoch = COALESCE({Epoch}, epoch), status = 'terminated', ended_at = {Time},
                detail = {Reason:encoded}, owner = CASE WHEN {Epoch is null} THEN owner END,
                wake_at = NULL, waits_at = NULL, tasks = NULL, reserved_until = NULL
            WHERE instance IN {programs.Select(program => program.Instance).ToArray()}
            """
        );
    }

    /// <summary>Returns its changes in their order. Waking comes last, so that a watcher finds the rest done.</summary>
    public IEnumerable<RowChange> ChangesOf(ProgramRecord program)
    {
        (SqlText tenant, SqlText runs) = (Owned.TenantOf(program.Instance), Owned.By(program.Instance));
        if (DropsWatches)
            yield return Notices.DeletionOf(tenant, program.Id.Name);
        if (KeptRuns is not null)
        {
            yield return PendingCallTable.DeletionOf(program.Instance);
            yield return RateLimitTable.DeletionOf(program.Id);
        }
        if (Adopts)
            yield return RunTable.Adoption(tenant, program);
        if (Ending == ForcedEnd.Replacement)
            yield return RunTable.LeavingToName(program);
        if (Ending is ForcedEnd.Deletion or ForcedEnd.Replacement && program.Parent?.Sender is not null)
            yield return Deletions.PassingOfChildren(program);
        if (Ending != ForcedEnd.None)
        {
            yield return RunTable.Withdrawal(tenant, runs);
            yield return RunTable.Closing(runs, Reason!, Time);
        }
        else if (Reason is not null)
            yield return RunTable.Cancellation(runs, this);
        if (EndsFailures)
            yield return RunRepairs.AfterEnd(program.Instance);
        if (WakesWatchers || WakesCallers)
            yield return Notices.Waking(tenant, program.Id.Name, onlyCallers: !WakesWatchers);
    }

    private byte[] Json() => JsonSerializer.SerializeToUtf8Bytes(this);
}
