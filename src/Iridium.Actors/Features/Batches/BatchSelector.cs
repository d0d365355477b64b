using Iridium.Actors.Client;

namespace Iridium.Actors.Features.Batches;

/// <summary>The programs that a batch takes from one page of the catalog.</summary>
/// <param name="After">The name up to which the catalog has been read.</param>
/// <param name="Others">The programs of the page that it has not selected.</param>
internal sealed record BatchSelection(IReadOnlyList<ListedProgram> Programs, string After, int Others);

/// <summary>Finds the programs of a batch, a page at a time. It activates nothing.</summary>
/// <param name="isExact">Whether it fails rather than miss a program whose status only a silent node knows.</param>
internal sealed class BatchSelector(string tenant, ClientContext context, BatchDefinition batch, bool isExact = false)
{
    private readonly ProgramLister _lister = new(
        tenant,
        context,
        requiresAnswers: isExact && ProgramLister.NeedsNodes(batch.Candidates)
    );

    public Task<long> CountCandidatesAsync(CancellationToken cancellationToken) =>
        _lister.CountAsync(batch.Candidates, cancellationToken);

    /// <returns>Null if there are no more candidates.</returns>
    public async Task<BatchSelection?> ReadAsync(string? after, int size, CancellationToken cancellationToken)
    {
        List<ListedProgram> candidates = await _lister
            .ListAsync(batch.Candidates with { After = after }, cancellationToken)
            .Take(size)
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
        if (candidates.Count == 0)
            return null;
        List<ListedProgram> selected = candidates.FindAll(program => batch.AppliesTo(program, context.Now));
        return new BatchSelection(selected, candidates[^1].Record.Id.Name, candidates.Count - selected.Count);
    }

    /// <summary>Returns those of some programs that match the filters now.</summary>
    public ValueTask<List<ListedProgram>> ReadAgainAsync(long[] instances) =>
        _lister.ListAsync(batch.Candidates with { Instances = instances }, CancellationToken.None).ToListAsync();
}
