using Iridium.Actors.Client;

namespace Iridium.Actors.Features.Batches;

/// <summary>Finds the programs of a batch, a page at a time. It activates nothing.</summary>
/// <param name="isExact">Whether it fails rather than miss a program whose status only a silent node knows.</param>
internal sealed class BatchSelector(string tenant, ClientContext context, BatchDefinition batch, bool isExact = false)
{
    private readonly ProgramLister _lister = new(
        tenant,
        context,
        requiresAnswers: isExact && ProgramLister.NeedsNodes(batch.Candidates)
    );

    /// <param name="Selected">The programs that the batch takes.</param>
    /// <param name="Candidates">All programs that were read, of which there is at least one.</param>
    public sealed record Page(IReadOnlyList<ListedProgram> Selected, IReadOnlyList<ListedProgram> Candidates)
    {
        public string Last => Candidates[^1].Record.Id.Name;
    }

    public Task<long> CountCandidatesAsync(CancellationToken cancellationToken) =>
        _lister.CountAsync(batch.Candidates, cancellationToken);

    /// <returns>Null if there are no more candidates.</returns>
    public async Task<Page?> ReadAsync(string? after, int size, CancellationToken cancellationToken)
    {
        List<ListedProgram> candidates = await _lister
            .ListAsync(batch.Candidates with { After = after }, cancellationToken)
            .Take(size)
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
        if (candidates.Count == 0)
            return null;
        return new Page(candidates.FindAll(program => batch.AppliesTo(program, context.Now)), candidates);
    }

    /// <summary>Returns those of some programs that match the filters now.</summary>
    public ValueTask<List<ListedProgram>> ReadAgainAsync(long[] instances) =>
        _lister.ListAsync(batch.Candidates with { Instances = instances }, CancellationToken.None).ToListAsync();
}
