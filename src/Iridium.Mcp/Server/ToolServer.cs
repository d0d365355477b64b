using System.Text.Json;
using Iridium.Palladium;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Mcp.Server;

/// <summary>Lists and calls the tools for one caller. It keeps no state between requests.</summary>
/// <remarks>
/// A call that does not end soon is handed back in the best way that the client supports: as a task, as a request for
/// its approvals, or as a text with the call's id.
/// </remarks>
/// <param name="session">The scope of the client's request ids.</param>
internal sealed class ToolServer(
    CallerCalls calls,
    DeploymentTools deployments,
    IridiumMcpOptions options,
    string session
)
{
    public static TimeSpan PollInterval { get; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns whether the client has cancelled a request by closing its response.</summary>
    public Func<bool> HasClosedResponse { get; init; } = () => false;

    /// <summary>Returns whether an exception has a message for the caller, and is no bug.</summary>
    public static bool IsExpected(Exception failure) =>
        failure is IridiumException or PythonException or ArgumentException or UnauthorizedAccessException;

    /// <returns>Null if the argument is missing or null.</returns>
    /// <exception cref="ArgumentException">It is not a string.</exception>
    public static string? TextOf(IDictionary<string, JsonElement>? arguments, string name)
    {
        if (arguments is null || !arguments.TryGetValue(name, out JsonElement value))
            return null;
        try
        {
            return value.GetString();
        }
        catch (InvalidOperationException)
        {
            throw new ArgumentException($"The argument '{name}' must be a string of valid Unicode.", nameof(arguments));
        }
    }

    public void Configure(McpServerOptions server)
    {
        server.ServerInfo = Client.ServerConnection.Identity;
        server.Capabilities = new ServerCapabilities { Tools = new ToolsCapability() };
        server.Handlers.ListToolsHandler = (_, cancellationToken) => ListAsync(cancellationToken);
        server.Handlers.CallToolWithAlternateHandler = CallAsync;
        new TaskMethods(calls).AddTo(server);
    }

    /// <summary>Cancels the cell of the request that <c>notifications/cancelled</c> names.</summary>
    /// <remarks>
    /// The request's token cannot do that. It is also cancelled when the server stops or the connection is lost, and no
    /// handler has it while the user is asked for an approval.
    /// </remarks>
    public async ValueTask OnCancelledAsync(JsonRpcNotification notification, CancellationToken cancellationToken)
    {
        try
        {
            var asked = notification.Params.Deserialize<CancelledNotificationParams>(McpJsonUtilities.DefaultOptions);
            if (asked is not null)
                await CancelAsync(asked.RequestId, cancellationToken).ConfigureAwait(false);
        }
        catch (JsonException)
        {
            // The protocol has invalid cancellations ignored.
        }
    }

    private static bool CanElicit(RequestContext<CallToolRequestParams> request) =>
        request.Server.IsMrtrSupported
        && (request.JsonRpcRequest.Context?.ClientCapabilities ?? request.Server.ClientCapabilities)?.Elicitation
            is not null;

    private async ValueTask<ListToolsResult> ListAsync(CancellationToken cancellationToken)
    {
        try
        {
            List<Tool> tools = [];
            if (options.OffersPython)
                tools.Add(
                    BuiltInTools.DescribePython(
                        await calls.DescribeNotebookAsync(cancellationToken).ConfigureAwait(false)
                    )
                );
            tools.AddRange(await deployments.DescribeAsync(calls.Client, cancellationToken).ConfigureAwait(false));
            tools.AddRange(BuiltInTools.DescribeCallTools());
            return new ListToolsResult { Tools = tools };
        }
        catch (IridiumException failure)
        {
            throw new McpProtocolException(failure.Message, McpErrorCode.InternalError);
        }
    }

    private async ValueTask<ResultOrAlternate<CallToolResult>> CallAsync(
        RequestContext<CallToolRequestParams> request,
        CancellationToken cancellationToken
    )
    {
        CallToolRequestParams asked = request.Params;
        bool acceptsTask = TaskMethods.AreAccepted(request.JsonRpcRequest);
        bool canAsk = calls.CanApprove && CanElicit(request);
        var wait = new CellOptions
        {
            Timeout = acceptsTask ? options.TaskThreshold : options.WaitTimeout,
            RequestId = calls.IdOfRequest(session, request.JsonRpcRequest.Id),
        };
        CallProgress call;
        try
        {
            // A client repeats its request with the user's answers, and the call must not start again.
            if (asked.RequestState is { } state)
            {
                CallId id = calls.Resolve(state);
                canAsk &= await ApprovalRequests
                    .ApplyAsync(calls, id, asked.InputResponses, cancellationToken)
                    .ConfigureAwait(false);
                call = await calls.WaitAsync(id, wait, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                call = await StartAsync(asked, wait, canAsk, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (HasClosedResponse())
        {
            await CancelAsync(request.JsonRpcRequest.Id, CancellationToken.None).ConfigureAwait(false);
            throw;
        }
        catch (Exception failure) when (IsExpected(failure))
        {
            return Replies.Text(Replies.MessageOf(failure), isError: true);
        }
        if (!call.HasEnded && acceptsTask)
            return TaskMethods.Create(call);
        if (call.Approvals.Count > 0 && canAsk)
            throw new InputRequiredException(ApprovalRequests.Of(call.Approvals), call.Id.ToString());
        return call.Reply;
    }

    private async Task CancelAsync(RequestId request, CancellationToken cancellationToken)
    {
        try
        {
            string id = calls.IdOfRequest(session, request);
            await calls.Client.Notebooks.CancelRequestAsync(id, cancellationToken).ConfigureAwait(false);
        }
        catch (IridiumException)
        {
            // A cancellation has no reply. If the cell continues, the next one reports that it is blocked.
        }
    }

    private async Task<CallProgress> StartAsync(
        CallToolRequestParams asked,
        CellOptions wait,
        bool canAsk,
        CancellationToken cancellationToken
    )
    {
        switch (asked.Name)
        {
            case BuiltInTools.Python when options.OffersPython:
                string code = TextOf(asked.Arguments, "code")
                    ?? throw new ArgumentException("The argument 'code' is missing.", nameof(asked));
                string notebook = TextOf(asked.Arguments, "notebook") is { Length: > 0 } named
                    ? named
                    : BuiltInTools.DefaultNotebook;
                return await calls.RunCellAsync(notebook, code, wait, cancellationToken).ConfigureAwait(false);
            case BuiltInTools.Wait:
                CallId awaited = calls.Resolve(TextOf(asked.Arguments, "id"));
                return await calls
                    .WaitAsync(awaited, wait with { WaitsForApprovals = !canAsk }, cancellationToken)
                    .ConfigureAwait(false);
            case BuiltInTools.Cancel:
                CallId id = calls.Resolve(TextOf(asked.Arguments, "id"));
                bool wasRunning = await calls.CancelAsync(id, cancellationToken).ConfigureAwait(false);
                string outcome = wasRunning ? "The call is being cancelled." : "The call had already ended.";
                CallToolResult reply = Replies.Text($"{outcome} {BuiltInTools.Wait} says what it has done.");
                return new CallProgress(id, reply, HasEnded: true);
            default:
                List<DeploymentTool> published = await deployments
                    .ListAsync(calls.Client, cancellationToken)
                    .ConfigureAwait(false);
                DeploymentTool tool = published.Find(one => one.Name == asked.Name)
                    ?? throw new McpProtocolException(
                        $"There is no tool '{asked.Name}'. List the tools again.",
                        McpErrorCode.InvalidParams
                    );
                return await calls
                    .CallAsync(tool, asked.Arguments, wait.Timeout!.Value, cancellationToken)
                    .ConfigureAwait(false);
        }
    }
}
