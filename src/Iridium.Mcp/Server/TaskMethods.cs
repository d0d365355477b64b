using System.Text.Json;
using System.Text.Json.Nodes;
using ModelContextProtocol;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Mcp.Server;

/// <summary>The Tasks extension of MCP. A task is a call, and has its id.</summary>
/// <remarks>
/// The SDK's own implementation runs a task in the process that received it, and does not tell its store who asks. Here
/// the call is all the state that there is, so any node can answer, also after a restart.
/// </remarks>
internal sealed class TaskMethods(CallerCalls calls)
{
    /// <summary>Returns whether a request comes from a client that accepts a task in place of a result.</summary>
    public static bool AreAccepted(JsonRpcRequest request) =>
        request.Context?.ClientCapabilities?.Extensions?.ContainsKey(TasksProtocol.ExtensionId) == true;

    /// <remarks>A call's id does not say when the call began, so a task's times are those of the reply.</remarks>
    public static ResultOrAlternate<CallToolResult> Create(CallProgress call) =>
        ResultOrAlternate<CallToolResult>.FromAlternate(
            new CreateTaskResult
            {
                TaskId = call.Id.ToString(),
                Status = McpTaskStatus.Working,
                CreatedAt = DateTimeOffset.UtcNow,
                LastUpdatedAt = DateTimeOffset.UtcNow,
                PollIntervalMs = (long)ToolServer.PollInterval.TotalMilliseconds,
            },
            McpTasksJsonContext.Default.CreateTaskResult
        );

    public void AddTo(McpServerOptions server)
    {
        server.Capabilities!.Extensions = new Dictionary<string, object>
        {
            [TasksProtocol.ExtensionId] = new JsonObject(),
        };
        server.RequestHandlers =
        [
            Handle(TasksProtocol.MethodTasksGet, GetAsync),
            Handle(TasksProtocol.MethodTasksUpdate, UpdateAsync),
            Handle(TasksProtocol.MethodTasksCancel, CancelAsync),
        ];
    }

    private static GetTaskResult StatusOf(CallProgress call, bool canAsk)
    {
        string id = call.Id.ToString();
        DateTimeOffset now = DateTimeOffset.UtcNow;
        if (call.IsCancelled)
            return new CancelledTaskResult
            {
                TaskId = id,
                CreatedAt = now,
                LastUpdatedAt = now,
            };
        if (call.HasEnded)
        {
            JsonElement result = JsonSerializer.SerializeToElement(call.Reply, McpJsonUtilities.DefaultOptions);
            return new CompletedTaskResult
            {
                TaskId = id,
                CreatedAt = now,
                LastUpdatedAt = now,
                Result = result,
            };
        }
        if (call.Approvals.Count > 0 && canAsk)
        {
            Dictionary<string, InputRequest> requests = ApprovalRequests.Of(call.Approvals);
            return new InputRequiredTaskResult
            {
                TaskId = id,
                CreatedAt = now,
                LastUpdatedAt = now,
                InputRequests = requests,
            };
        }
        string approvals = string.Join(", ", call.Approvals.Select(one => one.Id));
        string? message =
            call.Approvals.Count == 0 ? null : $"It waits for someone with the role approve: {approvals}.";
        return new WorkingTaskResult
        {
            TaskId = id,
            CreatedAt = now,
            LastUpdatedAt = now,
            StatusMessage = message,
        };
    }

    private McpServerRequestHandler Handle(
        string method,
        Func<CallId, JsonRpcRequest, CancellationToken, Task<JsonNode?>> run
    ) =>
        new()
        {
            Method = method,
            RoutingNameParameter = "taskId",
            Handler = async (request, cancellationToken) =>
            {
                try
                {
                    CallId id = calls.Resolve((request.Params as JsonObject)?["taskId"]?.ToString());
                    return await run(id, request, cancellationToken).ConfigureAwait(false);
                }
                catch (Exception failure) when (ToolServer.IsExpected(failure) || failure is JsonException)
                {
                    bool isTemporary =
                        failure is StoreUnavailableException or NodeUnavailableException or IridiumTimeoutException;
                    throw new McpProtocolException(
                        Replies.MessageOf(failure),
                        isTemporary ? McpErrorCode.InternalError : McpErrorCode.InvalidParams
                    );
                }
            },
        };

    private async Task<JsonNode?> GetAsync(CallId id, JsonRpcRequest request, CancellationToken cancellationToken)
    {
        CallProgress call = await calls
            .WaitAsync(id, new CellOptions { Timeout = TimeSpan.Zero, WaitsForApprovals = true }, cancellationToken)
            .ConfigureAwait(false);
        bool canAsk = calls.CanApprove && request.Context?.ClientCapabilities?.Elicitation is not null;
        GetTaskResult status = StatusOf(call, canAsk);
        status.ResultType = "complete";
        status.PollIntervalMs = (long)ToolServer.PollInterval.TotalMilliseconds;
        return JsonSerializer.SerializeToNode(status, McpTasksJsonContext.Default.GetTaskResult);
    }

    private async Task<JsonNode?> UpdateAsync(CallId id, JsonRpcRequest request, CancellationToken cancellationToken)
    {
        var responses = request
            .Params!["inputResponses"]
            ?.Deserialize<IDictionary<string, InputResponse>>(McpJsonUtilities.DefaultOptions);
        await ApprovalRequests.ApplyAsync(calls, id, responses, cancellationToken).ConfigureAwait(false);
        return JsonSerializer.SerializeToNode(new UpdateTaskResult(), McpTasksJsonContext.Default.UpdateTaskResult);
    }

    private async Task<JsonNode?> CancelAsync(CallId id, JsonRpcRequest request, CancellationToken cancellationToken)
    {
        await calls.CancelAsync(id, cancellationToken).ConfigureAwait(false);
        return JsonSerializer.SerializeToNode(new CancelTaskResult(), McpTasksJsonContext.Default.CancelTaskResult);
    }
}
