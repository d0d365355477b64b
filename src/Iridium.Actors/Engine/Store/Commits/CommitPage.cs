using System.Text;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Failures;
using Iridium.Runtime.Runs;
using Iridium.Runtime.Wire;

namespace Iridium.Actors.Engine.Store;

/// <summary>A page of the rows that a commit names, which have no limit.</summary>
/// <remarks>
/// A commit writes its first page, and stores the surplus as one value, with which its <see cref="Closure"/> begins. So
/// all of it is durable, but a reader that acts on a missing row must call <see cref="FinishAsync"/> first.
/// </remarks>
internal sealed record CommitPage(
    OutputChunk[] Output,
    ProgramRun[] Runs,
    StoredResult[] Results,
    long[] Settled,
    long[] Answered,
    CallWatch[] Watches,
    FailureOccurrence[] Failures
)
{
    /// <summary>The condition that a program <c>p</c> has pages left.</summary>
    /// <remarks>Nobody writes those of a deleted tenant or deployment, whose names are gone.</remarks>
    public static readonly SqlText AreLeft = $"""
        (p.closure IS NOT NULL AND (SELECT own.deleted_by FROM iridium_origin own WHERE own.id = p.origin) IS NULL
            AND (SELECT 1 FROM iridium_surplus s WHERE s.tenant = p.tenant AND s.instance = p.instance) IS NOT NULL)
        """;

    /// <summary>A page with all that its writer needs. The next build may read it, so its fields must stay.</summary>
    public sealed record Stored(CommitPage Page, DateTimeOffset At, TimeSpan History, TimeSpan Ended, int MaxOutput);

    /// <remarks>A watch follows the result that it announces, and a failure the run that it gives a group.</remarks>
    public static CommitPage[] Divide(ProgramCommit commit)
    {
        // A retry can fence the commit, and the run of an accepted event must not stay queued.
        HashSet<long> first = [.. commit.AcceptedEvents.Select(accepted => ProgramRun.KeyOf(accepted.Key))];
        first.UnionWith(commit.Runs.Where(run => run.Status == RunStatus.Retried).Select(run => run.Key));
        HashSet<long> answered = [.. commit.AnsweredHostCalls];
        object[] rows = [.. commit.Output, .. commit.Runs, .. commit.Results, .. commit.SettledHostCalls];
        long cost = 0;
        return [.. rows.Concat(commit.CallWatches).Concat(commit.Failures).GroupBy(NumberOf, PageOf)];

        long NumberOf(object row)
        {
            long number = row is ProgramRun run && first.Contains(run.Key) ? 0 : cost / TransactionSize.Page;
            cost += CostOf(row);
            return number;
        }

        CommitPage PageOf(long number, IEnumerable<object> page) =>
            new(
                [.. page.OfType<OutputChunk>()],
                [.. page.OfType<ProgramRun>()],
                [.. page.OfType<StoredResult>()],
                [.. page.OfType<long>()],
                [.. page.OfType<long>().Where(answered.Contains)],
                [.. page.OfType<CallWatch>()],
                [.. page.OfType<FailureOccurrence>()]
            );
    }

    /// <summary>Stores the pages after the first, and the closure that writes them.</summary>
    public static void StoreSurplus(SqlTransaction transaction, PendingCommit pending, StoreOptions options)
    {
        var writer = new WireWriter();
        List<int> bounds = [0];
        (TimeSpan history, TimeSpan ended) = (options.HistoryRetention, options.EndedRetention);
        foreach (CommitPage page in pending.Surplus)
        {
            writer.Frame(new Stored(page, pending.Commit.SettledAt, history, ended, options.MaxOutputCharacters));
            bounds.Add(writer.Length);
        }
        SqlText values = $"{Owned.TenantOf(pending.Instance)}, {pending.Instance}, {writer.Take()}";
        transaction.Add($"INSERT INTO iridium_surplus (tenant, instance, data) VALUES ({values})");
        Closure closure = (Closure.Of(pending.Commit, history) ?? new()) with { PageBounds = [.. bounds] };
        pending.StoredClosure = transaction.Add(closure.Store(pending.Instance));
    }

    /// <summary>Writes the next page of a locked program's surplus.</summary>
    public static async ValueTask WriteNextAsync(SqlTransaction transaction, ProgramRecord program, Closure closure)
    {
        if (transaction.IsOnReserve)
            throw new StoreUnavailableException("The store's disk is full. Delete data, or free space on the disk.");
        (int start, int end) = (closure.PageBounds[0] + WireWriter.HeaderBytes, closure.PageBounds[1]);
        SqlText surplus = $"FROM iridium_surplus WHERE {Owned.By(program.Instance)}";
        byte[]? bytes = await transaction.FindAsync<byte[]>(
            $"SELECT substr(data, CAST({start + 1} AS INTEGER), CAST({end - start} AS INTEGER)) {surplus}"
        );
        var (page, at, history, ended, output) = WireFormat.Read<Stored>(new WireReader(bytes));
        StoreOptions options = new()
        {
            HistoryRetention = history,
            EndedRetention = ended,
            MaxOutputCharacters = output,
        };
        CommitBatch.WriteData(transaction, page.In(new(program, CommitKind.Append) { SettledAt = at }), options);
        transaction.Add((closure with { PageBounds = closure.PageBounds[1..] }).Store(program.Instance));
        if (closure.PageBounds.Length == 2)
            transaction.Add($"DELETE {surplus}");
    }

    /// <summary>Finishes a commit that had pages left when its program was read.</summary>
    /// <returns>Whether there was one, so that the caller must read again.</returns>
    public static async ValueTask<bool> FinishAsync(SqlDatabase database, ProgramRecord? program)
    {
        if (program is not { HasSurplus: true })
            return false;
        await new Deletions(database).FinishClosuresAsync(program.Id.Tenant, program.Instance).ConfigureAwait(false);
        return true;
    }

    /// <summary>Returns a commit with these rows in place of its own.</summary>
    public ProgramCommit In(ProgramCommit commit) =>
        commit with
        {
            Output = Output,
            Runs = Runs,
            Results = Results,
            SettledHostCalls = Settled,
            AnsweredHostCalls = Answered,
            CallWatches = Watches,
            Failures = Failures,
        };

    /// <summary>Returns the size of the texts of a row, which its program chooses.</summary>
    public static long TextBytesOf(object row) =>
        row switch
        {
            ProgramRun run => run.Cause.CalculateSize() + BytesOf(run.Outcome) + BytesOf(run.Traceback),
            StoredResult result => BytesOf(result.Key),
            OutputChunk chunk => BytesOf(chunk.Text),
            FailureOccurrence failure => BytesOf(failure.Type) + BytesOf(failure.Place.File) + BytesOf(failure.Message),
            _ => 0,
        };

    private static long BytesOf(string text) => Encoding.UTF8.GetByteCount(text);

    private static long CostOf(object row) =>
        TextBytesOf(row)
        + row switch
        {
            ProgramRun run => FairQueue.CostOf(2, run.Call?.Length ?? run.CallBytes),
            StoredResult result => FairQueue.CostOf(1, result.Data.Length),
            OutputChunk => FairQueue.CostOf(1, bytes: 0),
            _ => FairQueue.CostOf(2, bytes: 0),
        };
}
