using Iridium.Actors;
using Iridium.AI;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using SupportAgent;

if (args is not ["acme" or "globex", ..] or { Length: > 2 })
{
    Console.Error.WriteLine("Usage: SupportAgent acme|globex [DATA-FOLDER]");
    return 2;
}
string tenant = args[0];
string folder = Directory.CreateDirectory(args.ElementAtOrDefault(1) ?? "support-data").FullName;

// Replace this with any IChatClient, such as new OpenAIClient(key).GetChatClient(name).AsIChatClient().
using IChatClient model = new ScriptedModel();

// begin-snippet: agents-tenants
await using CodeModeHost host = await CodeModeHost.StartAsync(iridium =>
    iridium
        .UseSqlite(Path.Combine(folder, "notebooks.db"))
        .AddNotebookTools(
            (notebook, services, cancellationToken) => new(ShopTools.Of(notebook.Tenant)),
            new NotebookToolOptions { IsIdempotent = tool => tool.Name == "lookup_order" }
        )
);
AIAgent agent = model
    .AsAIAgent("You are a shop's support agent. Use Python to look into orders and to act on them.")
    .WithCodeMode(host.Client.ForTenant(tenant));

// end-snippet

Conversation conversation = await Conversation.OpenAsync(agent, Path.Combine(folder, $"{tenant}.json"));
while (true)
{
    List<AIContent> input = [];
    foreach (ToolApprovalRequestContent request in conversation.Requests)
    {
        var call = (FunctionCallContent)request.ToolCall;
        Console.WriteLine(
            $"Approve {call.Name}({string.Join(", ", call.Arguments!.Select(one => $"{one.Key}={one.Value}"))})? [y/n]"
        );
        if (Console.ReadLine() is not { } decision)
            return 0;
        input.Add(request.CreateResponse(decision == "y"));
    }
    if (input.Count == 0)
    {
        Console.WriteLine("What can I do for you? For example: The lamp of order A-1001 is broken.");
        if (Console.ReadLine() is not { Length: > 0 } question)
            return 0;
        input.Add(new TextContent(question));
    }
    if (await conversation.SendAsync(input) is { Length: > 0 } answer)
        Console.WriteLine(answer);
}
