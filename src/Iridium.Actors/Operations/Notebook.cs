using Iridium.Actors.Node;
using Iridium.Palladium;

namespace Iridium.Actors.Operations;

/// <inheritdoc cref="INotebook"/>
/// <remarks>A cell is a call that is sent to <c>run</c> in <see cref="NotebookCode"/>.</remarks>
internal sealed class Notebook(ProgramId id, IridiumClient client, ClientContext context) : INotebook
{
    public string Name => id.Key;

    public ProgramId Id => id;

    private IProgramAdmin Existing => HandleOf(Creation.FromDeployment);

    public async Task<CellResult> RunAsync(
        string code,
        CellOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(code);
        options ??= new CellOptions();
        // The key tells the notebook its cell's id.
        string key = options.IdempotencyKey ?? Guid.NewGuid().ToString("N");
        Names.ValidateNonEmpty(key, nameof(options), "idempotency key");
        var wait = new CellWait(CellIdOf(key), options, client, context);
        await wait.FindOutputAsync(cancellationToken).ConfigureAwait(false);
        if (await wait.TryTrackRequestAsync(cancellationToken).ConfigureAwait(false))
            await SendAsync(code, new CallOptions { IdempotencyKey = key }, cancellationToken).ConfigureAwait(false);
        else
            await CancelAsync(key, cancellationToken).ConfigureAwait(false);
        try
        {
            return await wait.RunAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (StoreUnavailableException) when (options.Timeout != Timeout.InfiniteTimeSpan)
        {
            // The cell has been accepted. A caller that got an error in place of its id would run it again.
            return new CellResult(CellIdOf(key), CellStatus.Running);
        }
    }

    public async Task<CallId> CancelAsync(string idempotencyKey, CancellationToken cancellationToken = default)
    {
        Names.ValidateNonEmpty(idempotencyKey, nameof(idempotencyKey), "idempotency key");
        CallId cell = CellIdOf(idempotencyKey);
        try
        {
            await client.CancelAsync(cell, cancellationToken).ConfigureAwait(false);
        }
        catch (CallNotFoundException)
        {
            await ReserveAsync(idempotencyKey, cancellationToken).ConfigureAwait(false);
            await client.CancelAsync(cell, cancellationToken).ConfigureAwait(false);
        }
        return cell;
    }

    public Task<string> DescribeAsync(CancellationToken cancellationToken = default)
    {
        // A model is about to write a cell, so the notebook's code is compiled in the meantime.
        _ = context.NotebookCode.PrepareAsync(context.Node);
        return context.Tools.DescribeAsync(
            new NotebookContext { Tenant = id.Tenant, Notebook = Name },
            cancellationToken
        );
    }

    public async Task<IReadOnlyList<Cell>> GetCellsAsync(CancellationToken cancellationToken = default)
    {
        List<Cell> cells = [];
        var log = await CellWait.ReadLogAsync(context, id, key: null, cancellationToken).ConfigureAwait(false);
        foreach (CellRecord cell in log)
        {
            CellResult result = cell.HasReturned
                ? CellReply.Of(cell).ToResult(CellIdOf(cell.Key), cell)
                : await LookAtAsync(cell, cancellationToken).ConfigureAwait(false);
            var startedAt = DateTimeOffset.FromUnixTimeMilliseconds(cell.At);
            cells.Add(
                new Cell
                {
                    Number = cell.Number,
                    Code = cell.Code,
                    StartedAt = startedAt,
                    Result = result,
                }
            );
        }
        return cells;
    }

    public Task<IReadOnlyList<ProgramFile>> ListFilesAsync(CancellationToken cancellationToken = default) =>
        Existing.ListFilesAsync(cancellationToken);

    public Task<byte[]?> ReadFileAsync(string path, CancellationToken cancellationToken = default) =>
        Existing.ReadFileAsync(path, cancellationToken);

    public Task WriteFileAsync(
        string path,
        ReadOnlyMemory<byte> content,
        CancellationToken cancellationToken = default
    ) => CreateAndUseAsync(program => program.WriteFileAsync(path, content, cancellationToken), cancellationToken);

    public async Task<bool> DeleteFileAsync(string path, CancellationToken cancellationToken = default)
    {
        // The call's own error would speak of a missing deployment.
        await Existing.DescribeAsync(cancellationToken).ConfigureAwait(false);
        return await Existing.DeleteFileAsync(path, cancellationToken).ConfigureAwait(false);
    }

    public Task<bool> DeleteAsync(CancellationToken cancellationToken = default) =>
        Existing.DeleteAsync(cancellationToken);

    private CallId CellIdOf(string key) => CellWait.IdOf(id.Name, key);

    private Task SendAsync(string code, CallOptions keyed, CancellationToken cancellationToken) =>
        CreateAndUseAsync(
            program => program.SendAsync("run", [code, keyed.IdempotencyKey], keyed, cancellationToken),
            cancellationToken
        );

    /// <summary>
    /// Gives a key to an empty cell that is not due, so that a cell with that key that is still on its way is rejected.
    /// </summary>
    private async Task ReserveAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            var later = new CallOptions { IdempotencyKey = key, Delay = TimeSpan.FromHours(1) };
            await SendAsync("", later, cancellationToken).ConfigureAwait(false);
        }
        catch (IdempotencyKeyConflictException)
        {
            // That cell has arrived first.
        }
    }

    private ProgramHandle HandleOf(Creation creation) => new(id, context) { OwnCreation = creation };

    /// <summary>
    /// Returns the state of a cell that the notebook has not finished: it waits, or a limit aborted it.
    /// </summary>
    private async Task<CellResult> LookAtAsync(CellRecord recorded, CancellationToken cancellationToken)
    {
        CallId cell = CellIdOf(recorded.Key);
        try
        {
            return await new CellWait(cell, new CellOptions { Timeout = TimeSpan.Zero }, client, context)
                .RunAsync(cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception gone) when (gone is CallNotFoundException or ProgramEndedException)
        {
            var aborted = new CellError(CellWait.LimitType, "The cell was aborted.", "");
            return new CellReply("", null, aborted).ToResult(cell, recorded);
        }
    }

    /// <summary>Makes a call that creates the notebook if necessary. Only then is its code compiled.</summary>
    private async Task CreateAndUseAsync(Func<IProgramAdmin, Task> call, CancellationToken cancellationToken)
    {
        (NodeServices node, _) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await call(HandleOf(context.NotebookCode.Find(node, id.Tenant) ?? Creation.FromDeployment))
                .ConfigureAwait(false);
            return;
        }
        catch (ProgramNotFoundException)
        {
            // The notebook is new, and its code has not been stored.
        }
        catch (ProgramEndedException)
        {
            await RemoveIfEndedAsync(cancellationToken).ConfigureAwait(false);
        }
        Task<Creation> storing = context.NotebookCode.StoreAsync(node, id.Tenant).AsTask();
        await call(HandleOf(await storing.WaitAsync(cancellationToken).ConfigureAwait(false))).ConfigureAwait(false);
    }

    /// <summary>Frees the name of a notebook that has expired or was terminated, unless another caller has.</summary>
    private async Task RemoveIfEndedAsync(CancellationToken cancellationToken)
    {
        try
        {
            if ((await Existing.DescribeAsync(cancellationToken).ConfigureAwait(false)).HasEnded)
                await Existing.DeleteAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ProgramNotFoundException)
        {
            // The name is free.
        }
    }
}
