namespace Iridium.Actors.Operations;

/// <summary>Finds the programs of a batch, a page at a time. It activates nothing.</summary>
/// <param name="isExact">Whether it fails rather than miss a program whose status only a silent node knows.</param>
internal sealed class BatchSelector(string tenant, ClientContext context, BatchDefinition batch, bool isExact = false)
{
    private readonly ProgramLister _lister = new(
        tenant,
        context,
        requiresAnswers: isExact && ProgramLister.NeedsNodes(batch.Candidates)
    );

    private readonly ProgramSearch? _search = batch.Where is { } filter
        ? new ProgramSearch(tenant, context, filter, new SearchOptions())
        : null;

    /// <param name="Selected">The programs that the batch takes.</param>
    /// <param name="Candidates">All programs that were read, of which there is at least one.</param>
    public sealed record Page(IReadOnlyList<ListedProgram> Selected, IReadOnlyList<ListedProgram> Candidates)
    {
        public string Last => Candidates[^1].Record.Id.Name;
    }

    /// <summary>What the filter has used and found so far; null if the batch has none.</summary>
    public SearchProgress? Search => _search?.Progress;

    /// <summary>Whether the filter has used up its budget, so that some programs were not examined.</summary>
    public bool IsExhausted => Search is { Status: not SearchStatus.Running };

    /// <exception cref="JobException">The filter has used up its budget.</exception>
    public void ThrowIfExhausted()
    {
        if (IsExhausted)
            throw new JobException(
                $"The filter ran out of fuel or bytes at '{Search!.Last}'. Check that it does not loop."
            );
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
        IEnumerable<ListedProgram> applicable = candidates.Where(program => batch.AppliesTo(program, context.Now));
        return new Page(await FilterAsync(applicable, cancellationToken).ConfigureAwait(false), candidates);
    }

    /// <summary>Returns those of some programs that match the indexed filters now.</summary>
    public ValueTask<List<ListedProgram>> ReadAgainAsync(long[] instances) =>
        _lister.ListAsync(batch.Candidates with { Instances = instances }, CancellationToken.None).ToListAsync();

    /// <summary>Returns the programs for whose copies the Python filter is true.</summary>
    public Task<List<ListedProgram>> FilterAsync(
        IEnumerable<ListedProgram> programs,
        CancellationToken cancellationToken
    ) => _search?.FilterAsync([.. programs], cancellationToken) ?? Task.FromResult(programs.ToList());
}
