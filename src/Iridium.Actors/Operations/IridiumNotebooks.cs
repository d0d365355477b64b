using Iridium.Actors.Protocol;

namespace Iridium.Actors.Operations;

/// <inheritdoc cref="IIridiumNotebooks"/>
internal sealed class IridiumNotebooks(IridiumClient client, ClientContext context) : IIridiumNotebooks
{
    public INotebook Get(string name)
    {
        Names.ValidateNonEmpty(name, nameof(name), "notebook's name");
        Names.ValidateKey(name, nameof(name), "notebook's name");
        return new Notebook(new ProgramId(client.Tenant, Names.NotebookPrefix + name), client, context);
    }

    public IAsyncEnumerable<ProgramDescription> ListAsync(
        string? after = null,
        CancellationToken cancellationToken = default
    )
    {
        string? last = after is null ? null : Names.NotebookPrefix + after;
        var query = new ProgramQuery { NamePrefix = Names.NotebookPrefix, After = last };
        return client.ListProgramsAsync(query, cancellationToken).Where(notebook => !notebook.HasEnded);
    }

    public async Task<CellResult> WaitAsync(
        CallId cell,
        CellOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var wait = new CellWait(Require(cell), options ?? new CellOptions(), client, context);
        await wait.FindOutputAsync(cancellationToken).ConfigureAwait(false);
        if (!await wait.TryTrackRequestAsync(cancellationToken).ConfigureAwait(false))
            await CancelAsync(cell, cancellationToken).ConfigureAwait(false);
        return await wait.RunAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task<bool> CancelAsync(CallId cell, CancellationToken cancellationToken = default) =>
        client.CancelAsync(Require(cell), cancellationToken);

    public async Task CancelRequestAsync(string requestId, CancellationToken cancellationToken = default)
    {
        Names.ValidateNonEmpty(requestId, nameof(requestId), "request's id");
        var cancel = new CancelCellRequest(requestId);
        CellOfRequest[] cells = await context
            .GatherAsync<CellOfRequest>(client.Tenant, cancel, context.Options.Node.ListTimeout, cancellationToken)
            .ConfigureAwait(false);
        foreach (CellOfRequest cell in cells)
            await Get(cell.Notebook).CancelAsync(cell.Key, cancellationToken).ConfigureAwait(false);
    }

    private static CallId Require(CallId cell)
    {
        ArgumentNullException.ThrowIfNull(cell);
        return Names.IsNotebook(cell.Program)
            ? cell
            : throw new CallNotFoundException($"There is no such cell: the id is that of a call to '{cell.Program}'.");
    }
}
