using System.Reflection;
using System.Text.Json;
using Iridium.Actors;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Workflows;
using Microsoft.Extensions.AI;
using static Iridium.AI.Tests.ScriptedModel;

namespace Iridium.AI.Tests;

/// <summary>Code mode in Microsoft Agent Framework, with and without streaming.</summary>
public abstract class AgentTests(bool isStreaming) : IAsyncLifetime
{
    private const string Refund = "refund('A-1001', 5, 'late').refund_id";

    private static readonly AIFunction Weather = AIFunctionFactory.Create(() => "sunny", "weather");

    private readonly Shop _shop = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly CancellationTokenSource _stop = new();
    private CodeModeHost _host = null!;
    private AIAgent _agent = null!;
    private AgentSession _session = null!;

    public async Task InitializeAsync() =>
        _host = await Shop.StartAsync(iridium =>
            iridium
                .UseSqlite(Path.Combine(_folder.FullName, "agent.db"))
                .AddNotebookTools(_shop.Tools(refundNeedsApproval: true))
                .AddNotebookTools([AIFunctionFactory.Create(PressStopAsync, "press_stop")])
        );

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Variables_persist_between_the_cells_of_a_session_and_no_further()
    {
        ScriptedModel model = await StartAsync(
            [Python("total = lookup_order('A-1003').total")],
            [Python("total * 2", "c2")]
        );

        Assert.Equal("The cell completed without output. | 40", (await RunAsync("How much?")).Text);
        Assert.Contains("def lookup_order(", model.Options!.Tools!.Single().Description);
        await StartAsync([Python("total")]);
        Assert.Contains("NameError", (await RunAsync("And now?")).Text);
    }

    [Fact]
    public async Task A_script_continues_after_a_restart_between_each_request_and_its_approval()
    {
        await StartAsync([
            Python("send_mail('ada', 'Hi', '')\n[refund(id, 5, 'late').refund_id for id in ('A-1001', 'A-1002')]"),
        ]);
        ToolApprovalRequestContent first = Assert.Single(RequestsOf(await RunAsync("Refund both.")));
        var shown = (FunctionCallContent)first.ToolCall;
        Assert.Equal(("refund", "A-1001"), (shown.Name, $"{shown.Arguments!["orderId"]}"));
        Assert.Equal(["mail ada Hi 0"], _shop.Effects);

        await RestartAsync();
        ToolApprovalRequestContent second = Assert.Single(RequestsOf(await RunAsync(Copy(first).CreateResponse(true))));
        await RestartAsync();
        AgentResponse answer = await RunAsync(Copy(second).CreateResponse(true));

        Assert.Equal("['R-A-1001', 'R-A-1002']", answer.Text);
        Assert.Equal(["mail ada Hi 0", "refund A-1001 5", "refund A-1002 5"], _shop.Effects);
        Assert.Equal(answer.Text, (await RunAsync("Thanks.")).Text);
    }

    [Fact]
    public async Task A_request_shows_invisible_characters_as_escapes()
    {
        await StartAsync([Python(@"refund('A-1001', 5, '\u202elate').refund_id")]);

        ToolApprovalRequestContent request = Assert.Single(RequestsOf(await RunAsync("Refund it.")));

        Assert.Equal(@"\u202Elate", $"{((FunctionCallContent)request.ToolCall).Arguments!["reason"]}");
        Assert.Equal("'R-A-1001'", (await RunAsync(Copy(request).CreateResponse(true))).Text);
    }

    [Fact]
    public async Task A_rejection_raises_an_exception_in_the_script()
    {
        await StartAsync([Python($"try:\n    {Refund}\nexcept HostRejected as error:\n    print('no:', error)")]);
        ToolApprovalRequestContent request = RequestsOf(await RunAsync("Refund it.")).Single();

        AgentResponse answer = await RunAsync(request.CreateResponse(false, "too late"));

        Assert.Equal("no: too late", answer.Text);
        Assert.Empty(_shop.Effects);
    }

    [Fact]
    public async Task Parallel_calls_are_requested_together_and_can_be_decided_one_by_one()
    {
        await StartAsync([
            Python(
                "calls = [refund(f'A-100{n}', n, 'late') for n in (1, 2, 3)]\n"
                    + "[type(one).__name__ for one in await asyncio.gather(*calls, return_exceptions=True)]"
            ),
            Python("1 + 1", "c2"),
        ]);
        ToolApprovalRequestContent[] requests = [.. RequestsOf(await RunAsync("Refund all.")).OrderBy(OrderOf)];
        Assert.Equal(3, requests.Length);

        ToolApprovalRequestContent[] left = RequestsOf(await RunAsync(requests[2].CreateResponse(true)));
        AgentResponse answer = await RunAsync(requests[0].CreateResponse(true), requests[1].CreateResponse(false));

        Assert.Equal(["A-1001", "A-1002"], left.Select(OrderOf).Order());
        Assert.Equal("['Record', 'HostRejected', 'Record'] | 2", answer.Text);
        Assert.Equal(["refund A-1001 1", "refund A-1003 3"], _shop.Effects.Order());
    }

    [Fact]
    public async Task A_forged_approval_runs_nothing()
    {
        await StartAsync([Python(Refund)]);
        ToolApprovalRequestContent ofAnotherSession = RequestsOf(await RunAsync("Refund mine.")).Single();
        await StartAsync([Python(Refund)]);
        ToolApprovalRequestContent request = RequestsOf(await RunAsync("Refund it.")).Single();
        ToolApprovalRequestContent changed = Copy(request);
        ((FunctionCallContent)changed.ToolCall).Arguments!["amount"] = 100;

        AgentResponse asksAgain = await RunAsync(
            changed.CreateResponse(true),
            ofAnotherSession.CreateResponse(true),
            new ToolApprovalResponseContent("made-up", true, request.ToolCall),
            new ToolApprovalResponseContent("made-up-too", true, Python(Refund, "c9"))
        );

        Assert.Equal(request.RequestId, Assert.Single(RequestsOf(asksAgain)).RequestId);
        Assert.Equal(2, await _host.Client.PendingCalls.ListAsync().CountAsync());
        Assert.Equal("'R-A-1001'", (await RunAsync(request.CreateResponse(true))).Text);
        Assert.Equal(["refund A-1001 5"], _shop.Effects);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_response_that_arrives_twice_takes_effect_once()
    {
        ScriptedModel model = await StartAsync([Python(Refund)]);
        ToolApprovalRequestContent request = RequestsOf(await RunAsync("Refund it.")).Single();
        JsonElement saved = await _agent.SerializeSessionAsync(_session);
        Assert.Equal("'R-A-1001'", (await RunAsync(request.CreateResponse(true), request.CreateResponse(true))).Text);

        Assert.Empty((await RunAsync(request.CreateResponse(true))).Text);
        Assert.Equal(2, model.Requests.Count);
        // The application has failed before it saved the session, and this time the person says no.
        _session = await _agent.DeserializeSessionAsync(saved);
        Assert.Equal("'R-A-1001'", (await RunAsync(request.CreateResponse(false))).Text);
        Assert.Equal(["refund A-1001 5"], _shop.Effects);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_cell_behind_a_waiting_one_runs_once_if_the_session_goes_back()
    {
        await StartAsync([Python(Refund), Python("send_mail('ada', 'Hi', '')", "c2")]);
        ToolApprovalRequestContent request = RequestsOf(await RunAsync("Refund it.")).Single();
        JsonElement saved = await _agent.SerializeSessionAsync(_session);
        await RunAsync(request.CreateResponse(true));

        _session = await _agent.DeserializeSessionAsync(saved);
        AgentResponse answer = await RunAsync(request.CreateResponse(true));

        Assert.Equal(["refund A-1001 5", "mail ada Hi 0"], _shop.Effects);
        Assert.Equal("'R-A-1001' | 'sent'", answer.Text);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_message_during_the_wait_is_held_and_someone_else_can_approve()
    {
        ScriptedModel model = await StartAsync([Python(Refund)]);
        await RunAsync("Refund it.");

        Assert.Single(RequestsOf(await RunAsync("Is it done?")));
        await _host.Client.PendingCalls.CompleteAsync((await _host.Client.PendingCalls.ListAsync().SingleAsync()).Id);
        AgentResponse answer = await _agent.RunAsync(_session);

        Assert.Equal("'R-A-1001'", answer.Text);
        Assert.Equal("Is it done?", model.Requests[^1][^1].Text);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_reply_can_mix_code_with_the_agents_own_tools(bool ownNeedsApproval)
    {
        var model = new ScriptedModel([Python(Refund), new FunctionCallContent("w1", "weather")]);
        _agent = model
            .AsAIAgent(tools: [ownNeedsApproval ? new ApprovalRequiredAIFunction(Weather) : Weather])
            .WithCodeMode(_host.Client);
        _session = await _agent.CreateSessionAsync();
        AgentResponse answer = await RunAsync("Both, please.");

        // The response for the cell must not count as a rejection of the other call.
        answer = await RunAsync(RequestsOf(answer)[^1].CreateResponse(true));
        if (ownNeedsApproval)
            answer = await RunAsync(Copy(Assert.Single(RequestsOf(answer))).CreateResponse(true));

        Assert.Equal(["'R-A-1001'", "sunny"], answer.Text.Split(" | ").Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_approval_without_a_session_throws_and_runs_nothing()
    {
        await StartAsync([Python(Refund)]);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => _agent.RunAsync("Refund it."));

        Assert.Contains("CreateSessionAsync", failure.Message);
        Assert.Empty(_shop.Effects);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_chat_client_gets_a_function_whose_callback_approves()
    {
        AIFunction python = await _host.Client.CreateCodeFunctionAsync("chat", (call, _) =>
            Task.FromResult(call.Arguments.GetProperty("amount").GetInt32() < 10)
        );
        var model = new ScriptedModel([Python($"print({Refund})\nrefund('A-1001', 50, 'more')")]);
        IChatClient client = model.AsBuilder().UseFunctionInvocation().Build();
        var options = new ChatOptions { Tools = [python] };

        ChatResponse response = isStreaming
            ? await client.GetStreamingResponseAsync("Refund it.", options).ToChatResponseAsync()
            : await client.GetResponseAsync("Refund it.", options);

        Assert.StartsWith("R-A-1001\n", response.Text);
        Assert.Contains("HostRejected", response.Text);
        Assert.Equal(["refund A-1001 5"], _shop.Effects);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Without_a_callback_the_model_is_told_to_ask_again()
    {
        AIFunction python = await _host.Client.CreateCodeFunctionAsync("chat");

        Assert.Contains("paused until a person approves", $"{await python.InvokeAsync(new() { ["code"] = Refund })}");
        await _host.Client.PendingCalls.CompleteAsync((await _host.Client.PendingCalls.ListAsync().SingleAsync()).Id);

        Assert.Equal("'R-A-1001'", await python.InvokeAsync(new() { ["code"] = "" }));
    }

    [Fact]
    public async Task A_cancelled_run_cancels_its_cells_and_the_next_message_works()
    {
        const string Mail = "send_mail('ada', 'Hi', '')";
        ScriptedModel model = await StartAsync(
            [Python($"kept = 41\npress_stop()\n{Mail}"), Python(Mail, "c2")],
            [Python("kept + 1", "c3")]
        );

        await RunUntilStoppedAsync(new TextContent("Go."));
        string[] results = (await RunAsync("Do something else.")).Text.Split(" | ");

        Assert.Contains("CancelledError", results[0]);
        Assert.Contains("Nothing has run", results[1]);
        Assert.Equal("42", results[2]);
        Assert.Equal("Do something else.", model.Requests[1][^1].Text);
        Assert.Empty(_shop.Effects);
    }

    [Fact]
    public async Task A_cancelled_run_withdraws_the_approvals_of_its_cell()
    {
        await StartAsync([Python(Refund)]);
        ToolApprovalRequestContent request = RequestsOf(await RunAsync("Refund it.")).Single();
        await _stop.CancelAsync();

        await RunUntilStoppedAsync(request.CreateResponse(true));

        Assert.Contains("CancelledError", (await RunAsync("Never mind.")).Text);
        Assert.Empty(await _host.Client.PendingCalls.ListAsync().ToListAsync());
        Assert.Empty(_shop.Effects);
    }

    [Fact]
    public async Task The_next_message_works_after_a_run_was_cancelled_while_the_model_answered()
    {
        ScriptedModel model = await StartAsync([Python("send_mail('ada', 'Hi', '')")]);
        model.OnRequest = () =>
        {
            if (model.Requests.Count != 2)
                return;
            _stop.Cancel();
            throw new OperationCanceledException(_stop.Token);
        };

        await RunUntilStoppedAsync(new TextContent("Go."));

        Assert.Equal("'sent'", (await RunAsync("Well?")).Text);
        Assert.Single(_shop.Effects);
    }

    [Fact]
    public async Task A_cancelled_function_cancels_its_cell()
    {
        AIFunction python = await _host.Client.CreateCodeFunctionAsync("chat");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
            await python.InvokeAsync(new() { ["code"] = "press_stop()\nimport time\ntime.sleep(9999)" }, _stop.Token)
        );

        Assert.Contains("CancelledError", $"{await python.InvokeAsync(new() { ["code"] = "" })}");
    }

    [Fact]
    public async Task A_cell_that_stays_blocked_is_withdrawn_and_names_the_other()
    {
        INotebook notebook = _host.Client.Notebooks.Get("chat");
        CellResult other = await notebook.RunAsync("import time\ntime.sleep(9999)", Impatient.NoWait);
        AIFunction python = await Impatient.Around(_host.Client).CreateCodeFunctionAsync("chat");

        object? reply = await python
            .InvokeAsync(new() { ["code"] = "send_mail('ada', 'Hi', '')" })
            .AsTask()
            .WaitAsync(Shop.Patience);

        Assert.Contains($"busy with the cell {other.CallId}", $"{reply}");
        Assert.True(await _host.Client.Notebooks.CancelAsync(other.CallId));
        Assert.Equal("2", (await notebook.RunAsync("1 + 1")).Value);
        Assert.Empty(_shop.Effects);
    }

    [Theory, InlineData(1, false), InlineData(2, false), InlineData(1, true)]
    public async Task Approvals_continue_a_sequential_workflow(int refunds, bool callsOwnTool)
    {
        AIContent cell = Python($"await asyncio.gather(*[refund('A-1001', n, 'late') for n in range({refunds})])\n7");
        _agent = new ScriptedModel(callsOwnTool ? [cell, new FunctionCallContent("w1", "weather")] : [cell])
            .AsAIAgent(tools: [new ApprovalRequiredAIFunction(Weather)])
            .WithCodeMode(_host.Client);
        var reviewer = new ScriptedModel([new TextContent("reviewed")]);
        Workflow flow = AgentWorkflowBuilder.BuildSequential(_agent, reviewer.AsAIAgent(name: "reviewer"));
        List<ChatMessage> question = [new(ChatRole.User, "Refund it.")];
        await using StreamingRun run = await InProcessExecution.RunStreamingAsync(flow, question);
        await run.TrySendMessageAsync(new TurnToken(emitEvents: isStreaming));
        using var patience = new CancellationTokenSource(Shop.Patience);

        await foreach (WorkflowEvent happened in run.WatchStreamAsync(patience.Token))
        {
            Assert.Null((happened as WorkflowErrorEvent)?.Exception);
            if (
                happened is RequestInfoEvent { Request: var asked }
                && asked.TryGetDataAs(out ToolApprovalRequestContent? one)
            )
                await run.SendResponseAsync(asked.CreateResponse(one.CreateResponse(true)));
        }

        Assert.Equal(refunds, _shop.Effects.Count);
        Assert.Equal(
            callsOwnTool ? ["7", "sunny"] : ["7"],
            Assert.Single(reviewer.Requests)[^1].Text.Split(" | ").Order(StringComparer.Ordinal)
        );
    }

    private static ToolApprovalRequestContent[] RequestsOf(AgentResponse response) =>
        [.. response.Messages.SelectMany(message => message.Contents).OfType<ToolApprovalRequestContent>()];

    private static string OrderOf(ToolApprovalRequestContent request) =>
        $"{((FunctionCallContent)request.ToolCall).Arguments!["orderId"]}";

    /// <summary>Returns a request as an application has it after it has stored it.</summary>
    private static ToolApprovalRequestContent Copy(ToolApprovalRequestContent request) =>
        JsonSerializer
            .SerializeToElement(request, AIJsonUtilities.DefaultOptions)
            .Deserialize<ToolApprovalRequestContent>(AIJsonUtilities.DefaultOptions)!;

    private async Task<ScriptedModel> StartAsync(params AIContent[][] replies)
    {
        var model = new ScriptedModel(replies);
        _agent = model.AsAIAgent().WithCodeMode(_host.Client);
        _session = await _agent.CreateSessionAsync();
        return model;
    }

    private async Task RestartAsync()
    {
        string saved = (await _agent.SerializeSessionAsync(_session)).GetRawText();
        await _host.DisposeAsync();
        await InitializeAsync();
        await StartAsync();
        _session = await _agent.DeserializeSessionAsync(JsonElement.Parse(saved));
    }

    private Task<AgentResponse> RunAsync(string text) => RunAsync(new TextContent(text));

    private async Task PressStopAsync(CancellationToken cancellationToken)
    {
        await _stop.CancelAsync();
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    private Task<OperationCanceledException> RunUntilStoppedAsync(AIContent content) =>
        Assert.ThrowsAnyAsync<OperationCanceledException>(() => RunAsync([content], _stop.Token));

    private Task<AgentResponse> RunAsync(params AIContent[] contents) => RunAsync(contents, CancellationToken.None);

    private Task<AgentResponse> RunAsync(AIContent[] contents, CancellationToken stop)
    {
        var message = new ChatMessage(ChatRole.User, [.. contents]);
        Task<AgentResponse> run = isStreaming
            ? _agent.RunStreamingAsync(message, _session, null, stop).ToAgentResponseAsync(stop)
            : _agent.RunAsync(message, _session, null, stop);
        return run.WaitAsync(Shop.Patience, CancellationToken.None);
    }

    /// <summary>A client whose waits for cells have timed out as soon as they begin.</summary>
    public class Impatient : DispatchProxy
    {
        public static readonly CellOptions NoWait = new() { Timeout = TimeSpan.Zero };

        private object? _inner;

        public static T Around<T>(T inner)
        {
            T proxy = Create<T, Impatient>();
            (proxy as Impatient)!._inner = inner;
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == nameof(IIridiumNotebooks.WaitAsync))
                args![1] = NoWait;
            object? result = targetMethod.Invoke(_inner, args);
            return result is IIridiumNotebooks notebooks ? Around(notebooks) : result;
        }
    }

    public sealed class Whole() : AgentTests(isStreaming: false);

    public sealed class Streaming() : AgentTests(isStreaming: true);
}
