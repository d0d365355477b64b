using Iridium.Actors;
using Iridium.AI;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Microsoft.Agents.AI;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The code of docs/embed/agents.md.</summary>
internal static class Agents
{
    public static async Task StartAsync(
        IChatClient model,
        Func<string, string> findOrder,
        Action<string, decimal> refund
    )
    {
        // begin-snippet: agents-smallest
        AIFunction[] tools =
        [
            AIFunctionFactory.Create((string id) => findOrder(id), "find_order", "Finds an order."),
            new ApprovalRequiredAIFunction(
                AIFunctionFactory.Create((string id, decimal amount) => refund(id, amount), "refund")
            ),
        ];
        await using CodeModeHost host = await CodeModeHost.StartAsync("notebooks.db", tools);
        AIAgent agent = model.AsAIAgent("You are a support agent.").WithCodeMode(host.Client);

        AgentSession session = await agent.CreateSessionAsync();
        AgentResponse response = await agent.RunAsync("The lamp of order A-1001 is broken.", session);
        // end-snippet

        // begin-snippet: agents-approve
        while (
            response.Messages.SelectMany(message => message.Contents).OfType<ToolApprovalRequestContent>().ToList()
                is [_, ..] requests
        )
        {
            // Each ToolCall is a FunctionCallContent with the tool's name and its real arguments.
            List<AIContent> decisions = [.. requests.Select(request => request.CreateResponse(Ask(request.ToolCall)))];
            response = await agent.RunAsync(new ChatMessage(ChatRole.User, decisions), session);
        }
        Console.WriteLine(response.Text);
        // end-snippet

        static bool Ask(ToolCallContent call) => call is FunctionCallContent;
    }

    public static void Host(WebApplicationBuilder builder, IChatClient model, AIFunction[] tools)
    {
        // begin-snippet: agents-hosted
        builder.Services.AddIridium().UseSqlite("programs.db").AddNotebookTools(tools);
        builder.Services.AddSingleton(services =>
            model.AsAIAgent().WithCodeMode(services.GetRequiredService<IIridiumAdmin>())
        );

        var app = builder.Build();
        app.MapIridiumApi("/iridium"); // for `iridium notebooks` and `iridium pending`
        app.MapIridiumDashboard("/dashboard"); // the pages Notebooks and Pending
        // end-snippet
    }

    public static void SetOptions(IIridiumBuilder iridium, AIFunction[] tools)
    {
        // begin-snippet: agents-tool-options
        var options = new NotebookToolOptions
        {
            RequiresApproval = (tool, arguments) =>
                tool.Name == "pay" && arguments.GetProperty("amount").GetDecimal() > 100,
            IsIdempotent = tool => tool.Name.StartsWith("find_", StringComparison.Ordinal),
            DescribeException = failure => failure is KeyNotFoundException ? failure.Message : null,
        };
        iridium.AddNotebookTools(tools, options);
        // end-snippet
    }

    public static async Task ChatAsync(
        IIridiumAdmin iridium,
        IChatClient model,
        Func<PendingCall, CancellationToken, Task<bool>> askAsync
    )
    {
        // begin-snippet: agents-chat-client
        AIFunction python = await iridium.CreateCodeFunctionAsync("chat-7", approve: askAsync);
        IChatClient client = model.AsBuilder().UseFunctionInvocation().Build();
        ChatResponse response = await client.GetResponseAsync("Refund order A-1001.", new() { Tools = [python] });
        // end-snippet
    }

    public static async Task RunCellsAsync(IIridiumAdmin iridium)
    {
        // begin-snippet: agents-notebook
        INotebook notebook = iridium.Notebooks.Get("chat-7");
        await notebook.WriteFileAsync("orders.txt", "A-1001"u8.ToArray());
        CellResult cell = await notebook.RunAsync("refund(open('orders.txt').read(), 5)");
        while (!cell.HasEnded)
        {
            foreach (PendingCall call in cell.Pending)
                await iridium.PendingCalls.CompleteAsync(call.Id, decidedBy: "ada");
            cell = await iridium.Notebooks.WaitAsync(cell.CallId);
        }
        Console.WriteLine(cell.ToText()); // or Output, Value, Error and ToolCalls
        // end-snippet
    }
}
