using System.Text.Json;
using Iridium.Actors.Node;
using Iridium.Actors.Protocol;
using Iridium.Palladium;

namespace Iridium.Actors.Operations;

/// <summary>One wait for a cell. It ends with the cell's result, with its approvals, or with the timeout.</summary>
internal sealed class CellWait(CallId cell, CellOptions options, IridiumClient client, ClientContext context)
{
    /// <summary>The type of the error of a cell that a limit has aborted.</summary>
    public const string LimitType = "LimitExceeded";

    /// <summary>The most approvals in one result. The others follow when these are decided.</summary>
    private const int MaxPending = 100;

    /// <summary>Most cells end sooner than this, and are spared the search for their approvals.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(25);

    /// <summary>The longest wait that the system's timers support.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(24);

    private readonly ProgramHandle _program = new(new ProgramId(client.Tenant, cell.Program), context);

    private readonly TimeSpan _timeout = (options.Timeout ?? context.Options.Limits.CallTimeout) switch
    {
        var timeout when timeout == Timeout.InfiniteTimeSpan || timeout > MaxTimeout => Timeout.InfiniteTimeSpan,
        { Ticks: >= 0 } timeout => timeout,
        _ => throw new ArgumentOutOfRangeException(nameof(options), "The timeout must not be negative."),
    };

    private long _outputOffset;

    public static CallId IdOf(string program, string key) => new(program, CallKey.Of(0, 0, key).ToString());

    public static string KeyOf(CallId cell) => CallKey.Parse(cell.Key).IdempotencyKey ?? "";

    /// <summary>Reads a notebook's record of its cells.</summary>
    /// <param name="key">The idempotency key of the only cell to read; null for all.</param>
    public static async Task<IReadOnlyList<CellRecord>> ReadLogAsync(
        ClientContext context,
        ProgramId notebook,
        string? key,
        CancellationToken cancellationToken
    )
    {
        var log = await context
            .RequestAsync<Returned>(notebook, new ReadCells(key), cancellationToken)
            .ConfigureAwait(false);
        return NotebookState.Parser.ParseFrom(log.Value).Cells;
    }

    /// <summary>Notes which cell the caller's request is about.</summary>
    /// <returns>False if the request has been cancelled already.</returns>
    public async ValueTask<bool> TryTrackRequestAsync(CancellationToken cancellationToken)
    {
        if (options.RequestId is not { } request)
            return true;
        Names.ValidateNonEmpty(request, nameof(options), "request's id");
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        return node.CellRequests.TryTrack(client.Tenant, request, new CellOfRequest(_program.Id.Key, KeyOf(cell)));
    }

    /// <summary>Notes where the notebook's output ends, so that only later output is passed on.</summary>
    public async Task FindOutputAsync(CancellationToken cancellationToken)
    {
        if (options.OnOutput is null)
            return;
        try
        {
            var look = new ReadUpdates(0, long.MaxValue, int.MaxValue, 0, 0, 0);
            var updates = await context
                .RequestAsync<Updates>(_program.Id, look, cancellationToken)
                .ConfigureAwait(false);
            _outputOffset = updates.End;
        }
        catch (Exception absent) when (absent is ProgramNotFoundException or ProgramEndedException)
        {
            // The output of a new notebook starts at zero.
        }
    }

    public async Task<CellResult> RunAsync(CancellationToken cancellationToken)
    {
        if (options.OnOutput is null)
            return await WaitAsync(cancellationToken).ConfigureAwait(false);
        using var following = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task followed = PassOutputAsync(follow: true, following.Token);
        CellResult result;
        try
        {
            result = await WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await following.CancelAsync().ConfigureAwait(false);
            await followed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        if (followed.IsFaulted)
            await followed.ConfigureAwait(false);
        await PassOutputAsync(follow: false, cancellationToken).ConfigureAwait(false);
        return result;
    }

    private static CellError ErrorOf(PythonException failure)
    {
        if (failure is LimitException limit)
        {
            string message = limit.Message.Replace("run() was", "The cell was", StringComparison.Ordinal);
            const string Advice = "The notebook continues. Do less in one cell, and look at the variables first.";
            return new CellError(LimitType, message, $"{LimitType}: {message}\n{Advice}");
        }
        if (failure is UncaughtException { Type: CallResult.Cancelled } cancelled)
        {
            string message = cancelled
                .Message.Replace($"{cancelled.Type}: ", "", StringComparison.Ordinal)
                .Replace("run() was", "The cell was", StringComparison.Ordinal);
            const string Advice = "Do not run it again unless you are asked to.";
            return new CellError(cancelled.Type, message, $"{cancelled.Type}: {message}\n{Advice}");
        }
        return failure is UncaughtException uncaught
            ? new CellError(uncaught.Type, uncaught.Message, uncaught.Traceback)
            : new CellError("RuntimeError", failure.Message, "");
    }

    private async Task<CellResult> WaitAsync(CancellationToken cancellationToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<CellResult> ended = GetResultAsync(waiting.Token);
        Task paused = options.WaitsForApprovals ? ended : WaitForApprovalsAsync(waiting.Token);
        try
        {
            Task first = await Task.WhenAny(ended, paused, Task.Delay(_timeout, context.Time, waiting.Token))
                .ConfigureAwait(false);
            await first.ConfigureAwait(false);
            if (first == ended)
                return await ended.ConfigureAwait(false);
            List<PendingCall> pending = await client
                .PendingCalls.ListAsync(new PendingCallQuery { Program = cell.Program }, cancellationToken)
                .Take(MaxPending)
                .ToListAsync(cancellationToken)
                .ConfigureAwait(false);
            // A result that exists is returned, however short the wait is.
            if (await client.FindPendingAsync(cell, cancellationToken).ConfigureAwait(false) is not { } accepted)
                return await ended.ConfigureAwait(false);
            CallId? blocker = accepted.BlockedBy is { } key ? IdOf(cell.Program, key) : null;
            if (pending.Count == 0)
                return new CellResult(cell, CellStatus.Running) { BlockedBy = blocker };
            var progress = new CellReply(await GetOutputAsync(cancellationToken).ConfigureAwait(false), null, null);
            CellRecord? recorded = await FindRecordAsync(cancellationToken).ConfigureAwait(false);
            return progress.ToResult(cell, recorded, CellStatus.WaitingForApproval) with
            {
                Pending = pending,
                BlockedBy = blocker,
            };
        }
        finally
        {
            await waiting.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(ended, paused).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WaitForApprovalsAsync(CancellationToken cancellationToken)
    {
        Task headStart = Task.Delay(HeadStart, context.Time, cancellationToken);
        await headStart.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var calls = new IridiumPendingCalls(client, context);
        Task paused = headStart.IsCanceled ? headStart : calls.WaitAsync(cell.Program, limit: 1, cancellationToken);
        await paused.ConfigureAwait(false);
    }

    private async Task<CellResult> GetResultAsync(CancellationToken cancellationToken)
    {
        CellReply reply;
        try
        {
            JsonElement json = await client.GetResultAsync<JsonElement>(cell, cancellationToken).ConfigureAwait(false);
            reply = CellReply.Read<CellReply>(json);
        }
        catch (PythonException failure)
        {
            string output = await GetOutputAsync(cancellationToken).ConfigureAwait(false);
            reply = new CellReply(output, null, ErrorOf(failure));
        }
        return reply.ToResult(cell, await FindRecordAsync(cancellationToken).ConfigureAwait(false));
    }

    private async Task<CellRecord?> FindRecordAsync(CancellationToken cancellationToken)
    {
        try
        {
            var log = await ReadLogAsync(context, _program.Id, KeyOf(cell), cancellationToken).ConfigureAwait(false);
            return log is [var recorded] ? recorded : null;
        }
        catch (Exception gone) when (gone is ProgramNotFoundException or ProgramEndedException)
        {
            return null;
        }
    }

    /// <summary>Returns what a cell without a reply has printed, or nothing if the notebook cannot say.</summary>
    private async Task<string> GetOutputAsync(CancellationToken cancellationToken)
    {
        try
        {
            // Each new expression would be compiled into another copy of the large image, so it does not have the key.
            JsonElement outputs = await _program
                .QueryAsync<JsonElement>("_cells.outputs()", cancellationToken)
                .ConfigureAwait(false);
            return CellReply.Read<Dictionary<string, string?>>(outputs).GetValueOrDefault(KeyOf(cell)) ?? "";
        }
        catch (Exception unknown) when (unknown is PythonException or IridiumException)
        {
            return "";
        }
    }

    private async Task PassOutputAsync(bool follow, CancellationToken cancellationToken)
    {
        IAsyncEnumerable<OutputChunk> chunks = _program.ReadOutputAsync(_outputOffset, follow, cancellationToken);
        await foreach (OutputChunk chunk in chunks.ConfigureAwait(false))
        {
            _outputOffset = chunk.End;
            await options.OnOutput!(chunk.Text).ConfigureAwait(false);
        }
    }
}
