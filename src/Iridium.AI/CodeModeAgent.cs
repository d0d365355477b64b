using System.Runtime.CompilerServices;
using Iridium.Actors;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Iridium.AI;

/// <summary>Runs the cells of an inner agent's model, and ends a run while one of them waits for approvals.</summary>
/// <remarks>
/// A function cannot end a run and continue in the next, so a cell does not run inside one. The inner agent gets
/// <c>python</c> as a function that requires approval, and therefore hands each call back, while the framework keeps
/// the other calls of that reply. This agent runs the cell, over as many runs as its approvals take. It then approves
/// the call, and the function only returns the result. The approvals of the cell's own calls never reach the inner
/// agent, which would take them for calls of its tools.
/// </remarks>
internal sealed class CodeModeAgent(AIAgent inner, IIridiumAdmin iridium, CodeModeOptions settings)
    : DelegatingAIAgent(inner)
{
    /// <summary>The additional property of a response that names who has decided.</summary>
    private const string DecidedBy = "decidedBy";

    protected override Task<AgentResponse> RunCoreAsync(
        IEnumerable<ChatMessage> messages,
        AgentSession? session = null,
        AgentRunOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        RunTurnAsync(messages, session, options, isStreaming: false, cancellationToken)
            .ToAgentResponseAsync(cancellationToken);

    protected override IAsyncEnumerable<AgentResponseUpdate> RunCoreStreamingAsync(
        IEnumerable<ChatMessage> messages,
        AgentSession? session = null,
        AgentRunOptions? options = null,
        CancellationToken cancellationToken = default
    ) => RunTurnAsync(messages, session, options, isStreaming: true, cancellationToken);

    private static bool IsCodeCall(AIContent content) =>
        content is ToolApprovalRequestContent { ToolCall: FunctionCallContent { Name: CodeFunction.ToolName } };

    private static void Save(AgentSession session, CodeModeState state) =>
        session.StateBag.SetValue(CodeModeState.Key, state, AIJsonUtilities.DefaultOptions);

    /// <summary>Awaits a step of a run. If the run is cancelled, so are the calls that have no result.</summary>
    private static async Task<T> CancellingCellsAsync<T>(
        Task<T> step,
        AgentSession session,
        CodeModeState state,
        CellRunner cells,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await step.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            if (state.Calls.Where(call => call.Result is null).ToList() is not [var current, .. var later])
                throw;
            current.IsCancelled = true;
            foreach (CodeCall call in later)
                call.Result = "Nothing has run, because the user has stopped an earlier cell.";
            state.Offered.Clear();
            state.Deferred.Clear();
            Save(session, state);
            Task cancellation = cells.Notebook.CancelAsync(current.Key, CancellationToken.None);
            await CellRunner.StopAsync(cancellation).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Applies the responses for the calls of cells, and returns the messages without them.</summary>
    private static async Task<List<ChatMessage>> DecideAsync(
        List<ChatMessage> messages,
        CodeModeState state,
        CellRunner cells,
        CancellationToken cancellationToken
    )
    {
        foreach (var response in messages.SelectMany(message => message.Contents).OfType<ToolApprovalResponseContent>())
        {
            if (state.Bind(response) is not { } call)
                continue;
            string decidedBy = response.AdditionalProperties?.GetValueOrDefault(DecidedBy)?.ToString() ?? "";
            await cells
                .DecideAsync(call.Id, response.Approved, response.Reason, decidedBy, cancellationToken)
                .ConfigureAwait(false);
        }
        List<ChatMessage> others = [];
        foreach (ChatMessage message in messages)
        {
            ChatMessage copy = message.Clone();
            copy.Contents = [.. message.Contents.Where(content => !CodeModeState.IsApproval(content))];
            if (copy.Contents.Count > 0 || message.Contents.Count == 0)
                others.Add(copy);
        }
        return others;
    }

    /// <summary>Runs the cells that have no result, in order.</summary>
    /// <returns>The cell that waits for approvals; null once all have ended.</returns>
    private static async Task<CellResult?> RunCellsAsync(
        AgentSession session,
        CodeModeState state,
        CellRunner cells,
        CancellationToken cancellationToken
    )
    {
        foreach (CodeCall call in state.Calls.Where(call => call.Result is null))
        {
            string code = CodeFunction.CodeOf(((FunctionCallContent)call.Request.ToolCall).Arguments);
            if (code.Length == 0)
            {
                call.Result = CodeFunction.MissingCode;
                continue;
            }
            if (call.IsCancelled)
                call.Cell = $"{await cells.Notebook.CancelAsync(call.Key, cancellationToken).ConfigureAwait(false)}";
            call.Cell ??= (await cells.StartAsync(code, call.Key, cancellationToken).ConfigureAwait(false)).ToString();
            Save(session, state);
            CellResult result = await cells.WaitAsync(CallId.Parse(call.Cell), cancellationToken).ConfigureAwait(false);
            if (!result.HasEnded)
                return result;
            call.Result = result.ToText();
            state.Offered.Clear();
        }
        Save(session, state);
        return null;
    }

    private static ChatClientAgentRunOptions WithTool(AgentRunOptions? given, AIFunction python, bool mustAnswer)
    {
        ChatClientAgentRunOptions options =
            given?.Clone() as ChatClientAgentRunOptions
            ?? new ChatClientAgentRunOptions
            {
                AdditionalProperties = given?.AdditionalProperties,
                ResponseFormat = given?.ResponseFormat,
            };
        options.ChatOptions = options.ChatOptions?.Clone() ?? new ChatOptions();
        options.ChatOptions.Tools = [.. options.ChatOptions.Tools ?? [], new ApprovalRequiredAIFunction(python)];
        if (mustAnswer)
            options.ChatOptions.ToolMode = ChatToolMode.None;
        return options;
    }

    /// <summary>Returns the function that gives the inner agent the results of cells that have ended.</summary>
    private static CodeFunction ResultsOf(CodeCall[] ended, string description) => new(description, (_, _) =>
        {
            string? id = FunctionInvokingChatClient.CurrentContext?.CallContent.CallId;
            CodeCall? call = Array.Find(ended, call => call.Request.ToolCall.CallId == id);
            return Task.FromResult(call?.Result ?? "Nothing has run. Call the tool again.");
        });

    private async IAsyncEnumerable<AgentResponseUpdate> RunTurnAsync(
        IEnumerable<ChatMessage> messages,
        AgentSession? callersSession,
        AgentRunOptions? options,
        bool isStreaming,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        AgentSession session = callersSession ?? await CreateSessionAsync(cancellationToken).ConfigureAwait(false);
        CodeModeState state = session.StateBag.GetValue<CodeModeState>(
            CodeModeState.Key,
            AIJsonUtilities.DefaultOptions
        ) ?? new CodeModeState { Notebook = settings.NotebookName?.Invoke(session) ?? Guid.NewGuid().ToString("N") };
        var cells = new CellRunner(iridium, state.Notebook);
        List<ChatMessage> given = [.. messages];
        List<ChatMessage> input = await StepAsync(DecideAsync(given, state, cells, cancellationToken))
            .ConfigureAwait(false);
        AgentResponseUpdate[] receipts = [.. ReceiptsFor(given, state)];
        if (state.Calls.Count > 0)
        {
            state.Held.AddRange(input);
            input = [];
        }
        // A response that arrives again, after its cell has been answered, gives the model nothing to do.
        else if (input.Count == 0 && given.Count > 0)
        {
            foreach (AgentResponseUpdate receipt in receipts)
                yield return receipt;
            yield break;
        }

        for (int round = 0; round <= settings.MaxRounds; round++)
        {
            Task<CellResult?> running = RunCellsAsync(session, state, cells, cancellationToken);
            CellResult? paused = await StepAsync(running).ConfigureAwait(false);
            // A caller that leaves at an update cancels nothing, so there is none while a cell runs.
            foreach (AgentResponseUpdate receipt in round == 0 ? receipts : [])
                yield return receipt;
            if (paused is not null)
            {
                if (callersSession is null)
                    await RejectWithoutSessionAsync(paused, cancellationToken).ConfigureAwait(false);
                List<AIContent> requests = [.. paused.Pending.Select(state.Offer)];
                Save(session, state);
                yield return UpdateOf(ChatRole.Assistant, requests);
                yield break;
            }
            // The inner agent would reject the calls of its own tools that the caller has had no chance to approve.
            if (state.Deferred.Count > 0)
            {
                List<AIContent> requests = [.. state.Deferred];
                state.Deferred.Clear();
                Save(session, state);
                yield return UpdateOf(ChatRole.Assistant, requests);
                yield break;
            }

            CodeCall[] ended = [.. state.Calls];
            if (ended.Length > 0)
                input =
                [
                    new(ChatRole.User, [.. ended.Select(call => call.Request.CreateResponse(true))]),
                    .. state.Held,
                ];
            string description = await cells.Notebook.DescribeAsync(cancellationToken).ConfigureAwait(false);
            AgentRunOptions withTool = WithTool(options, ResultsOf(ended, description), round == settings.MaxRounds);
            List<ToolApprovalRequestContent> asked = [];
            await foreach (
                AgentResponseUpdate update in RunInnerAsync(input, session, withTool, isStreaming, cancellationToken)
                    .ConfigureAwait(false)
            )
            {
                asked.AddRange(update.Contents.OfType<ToolApprovalRequestContent>());
                // The inner agent still needs its own update, for its history.
                List<AIContent> others = [.. update.Contents.Where(one => one is not ToolApprovalRequestContent)];
                if (others.Count == update.Contents.Count)
                    yield return update;
                else if (others.Count > 0)
                    yield return With(update, others);
            }
            state = new CodeModeState
            {
                Notebook = state.Notebook,
                Calls = [.. asked.Where(IsCodeCall).Select(request => new CodeCall(request))],
                Deferred = [.. asked.Where(request => !IsCodeCall(request))],
            };
            Save(session, state);
            if (asked.Count == 0)
                yield break;
        }

        Task<T> StepAsync<T>(Task<T> step) => CancellingCellsAsync(step, session, state, cells, cancellationToken);
    }

    /// <summary>Returns a call and a result for each response to a cell's request. The model gets neither.</summary>
    /// <remarks>
    /// A workflow fails unless the run that gets a response has both, even if the request has been withdrawn. It passes
    /// them on to its next agent, which must not repeat them.
    /// </remarks>
    private IEnumerable<AgentResponseUpdate> ReceiptsFor(List<ChatMessage> given, CodeModeState state)
    {
        AIContent[] contents = [.. given.SelectMany(message => message.Contents)];
        HashSet<string> answered = [.. contents.OfType<FunctionResultContent>().Select(result => result.CallId)];
        foreach (var response in contents.Where(CodeModeState.IsApproval).OfType<ToolApprovalResponseContent>())
        {
            if (response.ToolCall is not FunctionCallContent shown || !answered.Add(shown.CallId))
                continue;
            string result = state.Bind(response) is null
                ? "The response was ignored, because no cell waits for this call."
                : $"The call was {(response.Approved ? "approved" : "rejected")}. The cell's result has its outcome.";
            var call = new FunctionCallContent(shown.CallId, shown.Name, shown.Arguments) { InformationalOnly = true };
            yield return UpdateOf(ChatRole.Assistant, [call]);
            yield return UpdateOf(ChatRole.Tool, [new FunctionResultContent(call.CallId, result)]);
        }
    }

    private AgentResponseUpdate UpdateOf(ChatRole role, List<AIContent> contents) =>
        new(role, contents)
        {
            AgentId = Id,
            AuthorName = Name,
            MessageId = Guid.NewGuid().ToString("N"),
        };

    private static AgentResponseUpdate With(AgentResponseUpdate update, List<AIContent> contents) =>
        new(update.Role, contents)
        {
            AgentId = update.AgentId,
            AuthorName = update.AuthorName,
            CreatedAt = update.CreatedAt,
            MessageId = update.MessageId,
            ResponseId = update.ResponseId,
        };

    private async IAsyncEnumerable<AgentResponseUpdate> RunInnerAsync(
        List<ChatMessage> input,
        AgentSession session,
        AgentRunOptions options,
        bool isStreaming,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        IAsyncEnumerable<AgentResponseUpdate> updates = isStreaming
            ? InnerAgent.RunStreamingAsync(input, session, options, cancellationToken)
            : (await InnerAgent.RunAsync(input, session, options, cancellationToken).ConfigureAwait(false))
                .ToAgentResponseUpdates()
                .ToAsyncEnumerable();
        await foreach (AgentResponseUpdate update in updates.ConfigureAwait(false))
            yield return update;
    }

    private async Task RejectWithoutSessionAsync(CellResult paused, CancellationToken cancellationToken)
    {
        await iridium.Notebooks.CancelAsync(paused.CallId, cancellationToken).ConfigureAwait(false);
        throw new InvalidOperationException(
            $"The tool '{paused.Pending[0].Function}' needs approval, but the run has no session in which to wait for "
                + "it, so the cell was cancelled. Pass the result of agent.CreateSessionAsync() to each run."
        );
    }
}
