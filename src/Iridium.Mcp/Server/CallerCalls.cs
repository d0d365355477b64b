using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Iridium.AspNetCore;
using Iridium.Palladium;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Server;

/// <summary>The cells and calls that one caller may start, follow, cancel and approve.</summary>
/// <remarks>
/// A model chooses the names of notebooks and the ids of calls, so it must not reach anything else through them. It
/// has the notebooks of its caller's identity, and the instances of the deployments that are published.
/// </remarks>
/// <param name="identity">Selects the notebooks. No other user of the tenant may have the same.</param>
internal sealed class CallerCalls(
    IridiumClient client,
    IridiumCaller caller,
    string identity,
    IridiumMcpOptions options
)
{
    /// <summary>With the caller's prefix, any name of this length fits in <c>Names.MaxBytes</c>.</summary>
    private const int MaxNotebookName = 50;

    /// <summary>The hash separates callers' notebooks, so it keeps 96 bits to make collisions negligible.</summary>
    private const int IdentityHashLength = 24;

    /// <summary>The most approvals that one reply asks for. The others follow when these are decided.</summary>
    private const int MaxApprovals = 20;

    private readonly string _notebookPrefix =
        $"mcp-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)))[..IdentityHashLength]}-";

    public IridiumClient Client => client;

    public bool CanApprove => caller.HasAny(IridiumRoles.Approve);

    public Task<string> DescribeNotebookAsync(CancellationToken cancellationToken) =>
        NotebookOf(BuiltInTools.DefaultNotebook).DescribeAsync(cancellationToken);

    public async Task<CallProgress> RunCellAsync(
        string notebook,
        string code,
        CellOptions wait,
        CancellationToken cancellationToken
    ) => Replies.Of(await NotebookOf(notebook).RunAsync(code, wait, cancellationToken).ConfigureAwait(false));

    /// <summary>Returns an id for a request that no other identity can give.</summary>
    /// <param name="session">Tells the identity's clients apart, because each numbers its requests from one.</param>
    public string IdOfRequest(string session, RequestId request) =>
        _notebookPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{session}\n{request}")));

    public async Task<CallProgress> CallAsync(
        DeploymentTool tool,
        IDictionary<string, JsonElement>? given,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        (string key, JsonArguments arguments) = tool.Split(given);
        CallId id = await client
            .GetProgram(tool.Deployment, key)
            .SendAsync(tool.Function, [arguments], null, cancellationToken)
            .ConfigureAwait(false);
        try
        {
            return await WaitAsync(id, new CellOptions { Timeout = timeout }, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreUnavailableException)
        {
            // The call has been accepted. A model that got an error in place of its id would make it again.
            return Replies.Unfinished(id, []);
        }
    }

    /// <exception cref="CallNotFoundException">It is not the id of a call that this caller may follow.</exception>
    public CallId Resolve(string? text)
    {
        bool isReachable =
            CallId.TryParse(text, out CallId? id)
            && (IsOwnCell(id) || (!IsCell(id) && NamePattern.Matches(options.Deployments, id.Program.Split('/')[0])));
        return isReachable ? id! : throw new CallNotFoundException("There is no such call. Pass the whole id.");
    }

    /// <summary>Waits until a call has ended, or waits for approvals, or the time has passed.</summary>
    /// <param name="wait">It has a timeout, and also applies to a call that is no cell.</param>
    public async Task<CallProgress> WaitAsync(CallId id, CellOptions wait, CancellationToken cancellationToken)
    {
        if (IsCell(id))
            return Replies.Of(await client.Notebooks.WaitAsync(id, wait, cancellationToken).ConfigureAwait(false));
        if (
            wait.Timeout is { Ticks: > 0 } timeout
            && await WaitForChangeAsync(id, timeout, wait.WaitsForApprovals, cancellationToken).ConfigureAwait(false)
                is { } ended
        )
            return ended;
        if (await client.IsCompletedAsync(id, cancellationToken).ConfigureAwait(false))
            return await ReadResultAsync(id, cancellationToken).ConfigureAwait(false);
        List<PendingCall> approvals = await client
            .PendingCalls.ListAsync(new PendingCallQuery { Program = id.Program }, cancellationToken)
            .Where(pending => IsApprovalOf(id, pending))
            .Take(MaxApprovals)
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
        return Replies.Unfinished(id, approvals);
    }

    /// <returns>False if the call had already ended.</returns>
    public Task<bool> CancelAsync(CallId id, CancellationToken cancellationToken) =>
        IsCell(id) ? client.Notebooks.CancelAsync(id, cancellationToken) : client.CancelAsync(id, cancellationToken);

    /// <summary>Decides an approval of a call. One that someone else has decided meanwhile stays as it is.</summary>
    /// <exception cref="UnauthorizedAccessException">The caller lacks the role.</exception>
    public async Task DecideAsync(CallId id, string approval, bool isApproved, CancellationToken cancellationToken)
    {
        if (!CanApprove)
            throw new UnauthorizedAccessException("Deciding an approval needs the role approve. Nothing was changed.");
        PendingCall? pending = await client.PendingCalls.GetAsync(approval, cancellationToken).ConfigureAwait(false);
        if (pending is null || !IsApprovalOf(id, pending))
            throw new PendingCallNotFoundException("The call has no such approval. Nothing was changed.");
        try
        {
            await (
                isApproved
                    ? client.PendingCalls.CompleteAsync(approval, null, caller.Name, cancellationToken)
                    : client.PendingCalls.FailAsync(approval, "the user declined", caller.Name, cancellationToken)
            ).ConfigureAwait(false);
        }
        catch (PendingCallClosedException)
        {
            // The call's own result says what has become of it.
        }
    }

    /// <remarks>A notebook runs one cell at a time, so each of its approvals holds up all of its cells.</remarks>
    private bool IsApprovalOf(CallId id, PendingCall pending) =>
        pending.Kind == PendingCallKind.Approval
        && pending.Program == id.Program
        && (IsCell(id) || pending.CallId == id.ToString());

    private bool IsCell(CallId id) => id.Program.Split('/')[0] == client.Notebooks.Get(_notebookPrefix).Id.Deployment;

    private bool IsOwnCell(CallId id) =>
        options.OffersPython
        && id.Program.StartsWith(client.Notebooks.Get(_notebookPrefix).Id.Name, StringComparison.Ordinal);

    private INotebook NotebookOf(string name) =>
        name.Length <= MaxNotebookName
            ? client.Notebooks.Get(_notebookPrefix + name)
            : throw new ArgumentException($"A notebook's name can have {MaxNotebookName} characters.", nameof(name));

    /// <returns>Null unless the result has arrived.</returns>
    private async Task<CallProgress?> WaitForChangeAsync(
        CallId id,
        TimeSpan timeout,
        bool waitsForApprovals,
        CancellationToken cancellationToken
    )
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        waiting.CancelAfter(timeout);
        Task<CallProgress> ended = ReadResultAsync(id, waiting.Token);
        Task paused = waitsForApprovals ? ended : WaitForApprovalAsync(id, waiting.Token);
        await Task.WhenAny(ended, paused).ConfigureAwait(false);
        await waiting.CancelAsync().ConfigureAwait(false);
        // The caller looks at the call again, and then meets whatever has made these fail.
        await Task.WhenAll(ended, paused).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ended.IsCompletedSuccessfully ? await ended.ConfigureAwait(false) : null;
    }

    private async Task WaitForApprovalAsync(CallId id, CancellationToken cancellationToken)
    {
        while (true)
        {
            IReadOnlyList<PendingCall> pending = await client
                .PendingCalls.WaitAsync(id.Program, cancellationToken)
                .ConfigureAwait(false);
            if (pending.Any(one => IsApprovalOf(id, one)))
                return;
            // The instance's other calls can have pending calls of their own, for which the wait returns at once.
            await Task.Delay(ToolServer.PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<CallProgress> ReadResultAsync(CallId id, CancellationToken cancellationToken)
    {
        try
        {
            JsonElement result = await client.GetResultAsync<JsonElement>(id, cancellationToken).ConfigureAwait(false);
            return Replies.Returned(id, result);
        }
        catch (Exception failure) when (failure is PythonException or ProgramEndedException)
        {
            // A traceback shows source code and variables.
            var raised = failure as UncaughtException;
            string text =
                raised is { Traceback.Length: > 0 } && caller.HasAny(IridiumRoles.Read)
                    ? raised.Traceback
                    : failure.Message;
            return new CallProgress(id, Replies.Text(text, isError: true), HasEnded: true)
            {
                IsCancelled = raised?.Type == Replies.CancelledType,
            };
        }
    }
}
