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
internal sealed class CodeModeAgent(AIAgent inner, IIridiumClient iridium, CodeModeOptions settings)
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
        List<ChatMessage> input = await DecideAsync(given, state, cells, cancellationToken).ConfigureAwait(false);
        if (state.Calls.Count > 0)
        {
            state.Held.AddRange(input);
            input = [];
        }
        // A response that arrives again, after its cell has been answered, gives the model nothing to do.
        else if (input.Count == 0 && given.Count > 0)
            yield break;

        bool callerMustApprove = false;
        for (int round = 0; round <= settings.MaxRounds; round++)
        {
            if (await RunCellsAsync(session, state, cells, cancellationToken).ConfigureAwait(false) is { } paused)
            {
                if (callersSession is null)
                    await RejectWithoutSessionAsync(paused, cancellationToken).ConfigureAwait(false);
                List<AIContent> requests = [.. paused.Pending.Select(state.Offer)];
                Save(session, state);
                yield return new AgentResponseUpdate(ChatRole.Assistant, requests)
                {
                    AgentId = Id,
                    AuthorName = Name,
                    MessageId = Guid.NewGuid().ToString("N"),
                };
                yield break;
            }
            // The inner agent would reject the calls of its own tools that the caller has had no chance to approve.
            if (callerMustApprove)
                yield break;

            CodeCall[] ended = [.. state.Calls];
            if (ended.Length > 0)
                input =
                [
                    new(ChatRole.User, [.. ended.Select(call => call.Request.CreateResponse(true))]),
                    .. state.Held,
                ];
            string description = await cells.Notebook.DescribeAsync(cancellationToken).ConfigureAwait(false);
            AgentRunOptions withTool = WithTool(options, ResultsOf(ended, description), round == settings.MaxRounds);
            List<CodeCall> calls = [];
            await foreach (
                AgentResponseUpdate update in RunInnerAsync(input, session, withTool, isStreaming, cancellationToken)
                    .ConfigureAwait(false)
            )
            {
                if (update.Contents.Any(IsCodeCall))
                {
                    calls.AddRange(
                        update.Contents.Where(IsCodeCall).Select(one => new CodeCall((ToolApprovalRequestContent)one))
                    );
                    // The inner agent still needs its own update, for its history.
                    List<AIContent> others = [.. update.Contents.Where(content => !IsCodeCall(content))];
                    callerMustApprove |= others.Exists(content => content is ToolApprovalRequestContent);
                    if (others.Count > 0)
                        yield return With(update, others);
                    continue;
                }
                callerMustApprove |= update.Contents.Any(content => content is ToolApprovalRequestContent);
                yield return update;
            }
            state = new CodeModeState { Notebook = state.Notebook, Calls = calls };
            Save(session, state);
            if (calls.Count == 0)
                yield break;
        }
    }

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
