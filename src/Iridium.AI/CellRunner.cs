using Iridium.Actors;

namespace Iridium.AI;

/// <summary>
/// Runs a model's cells in one notebook. Each step can be repeated with the same outcome.
/// </summary>
internal sealed class CellRunner(IIridiumAdmin iridium, string name)
{
    private static readonly CellOptions NoWait = new() { Timeout = TimeSpan.Zero };

    public INotebook Notebook { get; } = iridium.Notebooks.Get(name);

    /// <param name="key">The cell's idempotency key.</param>
    public async Task<CallId> StartAsync(string code, string key, CancellationToken cancellationToken)
    {
        CellOptions options = NoWait with { IdempotencyKey = key };
        return (await Notebook.RunAsync(code, options, cancellationToken).ConfigureAwait(false)).CallId;
    }

    public async Task<CallId?> FindLatestAsync(CancellationToken cancellationToken) =>
        await GetCellsAsync(cancellationToken).ConfigureAwait(false) is [.., var latest] ? latest.Result.CallId : null;

    /// <summary>Cancels a cell because its caller's token is cancelled, and so does not take that token.</summary>
    public static async Task StopAsync(Task cancellation)
    {
        try
        {
            await cancellation.ConfigureAwait(false);
        }
        catch (IridiumException)
        {
            // The caller expects its own cancellation. If the cell continues, the next one reports that it is blocked.
        }
    }

    /// <summary>
    /// Waits until a cell has ended, or needs approvals. A cell that another still blocks after the timeout of a call
    /// is cancelled, so that the model can say why nothing happens.
    /// </summary>
    public async Task<CellResult> WaitAsync(CallId cell, CancellationToken cancellationToken)
    {
        try
        {
            CellResult result = await WaitWhileRunningAsync(cell, cancellationToken).ConfigureAwait(false);
            if (result.Status != CellStatus.Running)
                return result;
            await iridium.Notebooks.CancelAsync(cell, cancellationToken).ConfigureAwait(false);
            CellResult withdrawn = await WaitAsync(cell, cancellationToken).ConfigureAwait(false);
            return withdrawn with { BlockedBy = withdrawn.Error is null ? null : result.BlockedBy };
        }
        catch (Exception gone) when (gone is CallNotFoundException or ProgramEndedException or ProgramNotFoundException)
        {
            // A conversation can continue after the call's result has expired. The notebook's history is kept longer.
            IReadOnlyList<Cell> cells = await GetCellsAsync(cancellationToken).ConfigureAwait(false);
            const string Lost = "The cell's result is no longer stored. Check what it has done before you repeat it.";
            return cells.LastOrDefault(one => one.Result.CallId == cell && one.Result.HasEnded)?.Result
                ?? new CellResult(cell, CellStatus.Failed) { Error = new CellError("RuntimeError", Lost, "") };
        }
    }

    /// <summary>Approves or rejects a call, unless it has been decided, has expired, or was withdrawn.</summary>
    public async Task DecideAsync(
        string id,
        bool isApproved,
        string? reason,
        string decidedBy,
        CancellationToken cancellationToken
    )
    {
        try
        {
            string message = string.IsNullOrWhiteSpace(reason) ? "the call was not approved" : reason;
            Task decision = isApproved
                ? iridium.PendingCalls.CompleteAsync(id, null, decidedBy, cancellationToken)
                : iridium.PendingCalls.FailAsync(id, message, decidedBy, cancellationToken);
            await decision.ConfigureAwait(false);
        }
        catch (Exception decided) when (decided is PendingCallClosedException or PendingCallNotFoundException)
        {
            // The first decision stands, and the cell's result tells which it was.
        }
    }

    private async Task<CellResult> WaitWhileRunningAsync(CallId cell, CancellationToken cancellationToken)
    {
        while (true)
        {
            CellResult result = await iridium.Notebooks.WaitAsync(cell, null, cancellationToken).ConfigureAwait(false);
            if (result is not { Status: CellStatus.Running, BlockedBy: null })
                return result;
        }
    }

    private async Task<IReadOnlyList<Cell>> GetCellsAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await Notebook.GetCellsAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception absent) when (absent is ProgramNotFoundException or ProgramEndedException)
        {
            return [];
        }
    }
}
