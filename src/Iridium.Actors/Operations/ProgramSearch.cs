using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Iridium.Actors.Node;
using Iridium.Actors.Store;
using Iridium.Palladium;

namespace Iridium.Actors.Operations;

/// <summary>
/// One search. It takes the programs that the indexed filters select, in batches, and has the tenant's worker for tools
/// evaluate the filter on copies of them. It reads no further batch until the previous update has been taken.
/// </summary>
internal sealed class ProgramSearch(string tenant, ClientContext context, string filter, SearchOptions options)
{
    /// <summary>Batches begin small, so that the first results come soon.</summary>
    private const int FirstBatch = 16;

    /// <summary>A larger batch would save few requests, and delay the updates.</summary>
    private const int MaxBatch = 256;

    /// <summary>A batch takes no further program once it has read this much.</summary>
    private const long MaxBatchBytes = 4 << 20;

    /// <summary>Hides the store's latency, and leaves most of its connections to others.</summary>
    private const int ConcurrentReads = 8;

    /// <summary>The heaps that the worker holds at once: the copy, and the query's copy of that.</summary>
    private const int CopiesPerProgram = 2;

    private SearchProgress _progress = new();
    private ProgramQuery _query = new();

    public SearchProgress Progress => _progress;

    public static void ValidateFilter(string filter, string parameter)
    {
        if (string.IsNullOrWhiteSpace(filter))
            throw new ArgumentException("The filter must be a Python expression, such as cents > 100.", parameter);
        ProgramHandle.CheckExpression(filter, "filter");
    }

    /// <summary>
    /// Returns those of some programs that match. It ends early if the search runs out of its budget.
    /// </summary>
    public async Task<List<ListedProgram>> FilterAsync(ListedProgram[] programs, CancellationToken cancellationToken)
    {
        List<ListedProgram> waiting = [.. programs];
        HashSet<ProgramId> matches = [];
        while (waiting.Count > 0 && _progress.Status == SearchStatus.Running)
        {
            SearchUpdate update = await ExamineAsync(waiting, cancellationToken).ConfigureAwait(false);
            matches.UnionWith(update.Matches.Select(match => match.Id));
        }
        return [.. programs.Where(program => matches.Contains(program.Record.Id))];
    }

    public async IAsyncEnumerable<SearchUpdate> RunAsync(
        ProgramQuery query,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        _query = query;
        var lister = new ProgramLister(tenant, context);
        _progress = new SearchProgress
        {
            Candidates = await lister.CountAsync(query, cancellationToken).ConfigureAwait(false),
        };
        List<ListedProgram> waiting = [];
        int batch = FirstBatch;
        IAsyncEnumerator<ListedProgram> programs = lister
            .ListAsync(query, cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        await using ConfiguredAsyncDisposable disposal = programs.ConfigureAwait(false);
        while (_progress.Status == SearchStatus.Running)
        {
            while (waiting.Count < batch && await programs.MoveNextAsync().ConfigureAwait(false))
                waiting.Add(programs.Current);
            batch = Math.Min(2 * batch, MaxBatch);
            yield return await ExamineAsync(waiting, cancellationToken).ConfigureAwait(false);
        }
    }

    private static long BytesOf(RecordedHistory? copy) =>
        copy?.Stored.Snapshots.Concat(copy.Stored.Entries).Sum(entry => (long)entry.Data.Length) ?? 0;

    private bool IsPossible(Searched answer, int programs) =>
        answer.Outcomes.Length <= programs
        && (programs == 0 || !answer.Outcomes.IsEmpty)
        && answer.Outcomes.All(outcome => outcome.Reason.Length <= SearchOutcome.MaxReasonLength)
        && answer.Outcomes.All(outcome =>
            outcome.Values.Length == (outcome.Verdict == SearchVerdict.Match ? options.Variables.Count : 0)
            && outcome.Values.All(value => value.Length <= SearchOutcome.MaxReasonLength)
        );

    /// <summary>Examines and removes at least the first of some programs, or else ends the search.</summary>
    private async Task<SearchUpdate> ExamineAsync(List<ListedProgram> waiting, CancellationToken cancellationToken)
    {
        if (waiting.Count == 0 || _progress.Bytes >= options.MaxBytes)
        {
            _progress = _progress with
            {
                Status = waiting.Count == 0 ? SearchStatus.Completed : SearchStatus.OutOfBytes,
            };
            return new SearchUpdate([], _progress);
        }
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        var worker = new TenantCopies(tenant, context, cancellationToken);
        long memory = CopiesPerProgram * waiting.Max(program => program.Record.State.MemoryBytes);
        List<Copy> copies = [];
        Searched answer = await worker.AskAsync<Searched>(memory, PrepareAsync).ConfigureAwait(false);
        _progress = _progress with { Fuel = _progress.Fuel + answer.Fuel };
        if (!answer.Errors.IsEmpty)
            throw new InvalidScriptException(answer.Errors);
        return IsPossible(answer, copies.Count(copy => copy.History is not null))
            ? Record(waiting, copies, answer.Outcomes)
            : throw TenantCopies.Impossible("its outcomes do not fit the search");

        async Task<WorkerRequest> PrepareAsync(RecordedLimits _)
        {
            long end = Math.Min(options.MaxBytes, _progress.Bytes + MaxBatchBytes);
            // Large programs are read one at a time, because only so much memory has been reserved.
            foreach (ListedProgram[] some in waiting.Chunk(memory > MaxBatchBytes ? 1 : ConcurrentReads))
            {
                Copy[] read = await Task.WhenAll(some.Select(program => CopyAsync(node, program.Record)))
                    .WaitAsync(cancellationToken)
                    .ConfigureAwait(false);
                copies.AddRange(read);
                long bytes = read.Sum(copy => BytesOf(copy.History));
                _progress = _progress with { Bytes = _progress.Bytes + bytes, Fuel = _progress.Fuel + bytes };
                worker.Charge(node.Tenants[tenant], bytes);
                if (_progress.Bytes >= end)
                    break;
            }
            ImmutableArray<RecordedHistory> histories =
            [
                .. copies.Select(copy => copy.History).OfType<RecordedHistory>(),
            ];
            var search = new Search(filter, histories, options.MaxFuel - _progress.Fuel, node.Clock.Now);
            return search with { Variables = [.. options.Variables] };
        }
    }

    /// <param name="outcomes">Those of the first copies that could be read, in order.</param>
    private SearchUpdate Record(List<ListedProgram> waiting, List<Copy> copies, ImmutableArray<SearchOutcome> outcomes)
    {
        List<ProgramDescription> matches = [];
        List<ImmutableArray<string>> values = [];
        var answered = new Queue<SearchOutcome>(outcomes);
        int examined = 0;
        foreach (Copy copy in copies.TakeWhile(copy => copy.History is null || answered.Count > 0))
        {
            SearchOutcome outcome = copy.History is null ? new(SearchVerdict.Error, copy.Problem) : answered.Dequeue();
            ProgramDescription program = waiting[examined].Description;
            _progress = _progress with { Last = _query.PositionOf(program) };
            if (outcome.Verdict == SearchVerdict.OutOfFuel)
            {
                _progress = _progress with { Status = SearchStatus.OutOfFuel };
                break;
            }
            examined++;
            if (outcome.Verdict == SearchVerdict.Match)
            {
                matches.Add(program);
                values.Add(outcome.Values);
            }
            if (outcome.Verdict == SearchVerdict.Error)
            {
                string error = _progress.FirstError ?? $"{program.Id.Name}: {outcome.Reason}";
                _progress = _progress with { Errors = _progress.Errors + 1, FirstError = error };
            }
        }
        waiting.RemoveRange(0, examined);
        _progress = _progress with
        {
            Examined = _progress.Examined + examined,
            Matched = _progress.Matched + matches.Count,
        };
        return new SearchUpdate([.. matches], _progress) { Values = [.. values] };
    }

    private static async Task<Copy> CopyAsync(NodeServices node, ProgramRecord program)
    {
        try
        {
            return new Copy(await new HistoryLoader(node, program).LoadLatestAsync().ConfigureAwait(false), "");
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or StoreDamagedException)
        {
            return new Copy(null, unreadable.Message);
        }
    }

    /// <param name="History">Null if the program cannot be read.</param>
    /// <param name="Problem">Why not.</param>
    private sealed record Copy(RecordedHistory? History, string Problem);
}
