using System.Text.Json;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace SupportAgent;

// begin-snippet: agents-conversation
/// <summary>An agent's session and its open approval requests, kept in a file.</summary>
internal sealed class Conversation(AIAgent agent, AgentSession session, string file)
{
    private sealed record Saved(JsonElement Session, ToolApprovalRequestContent[] Requests);

    public ToolApprovalRequestContent[] Requests { get; private set; } = [];

    public static async Task<Conversation> OpenAsync(AIAgent agent, string file)
    {
        if (!File.Exists(file))
            return new Conversation(agent, await agent.CreateSessionAsync(), file);
        Saved saved = JsonSerializer.Deserialize<Saved>(File.ReadAllText(file), AIJsonUtilities.DefaultOptions)!;
        AgentSession session = await agent.DeserializeSessionAsync(saved.Session);
        return new Conversation(agent, session, file) { Requests = saved.Requests };
    }

    /// <summary>Sends a question, or the results of <c>request.CreateResponse(approved)</c>.</summary>
    public async Task<string> SendAsync(IList<AIContent> contents)
    {
        AgentResponse response = await agent.RunAsync(new ChatMessage(ChatRole.User, contents), session);
        Requests = [.. response.Messages.SelectMany(message => message.Contents).OfType<ToolApprovalRequestContent>()];
        var saved = new Saved(await agent.SerializeSessionAsync(session), Requests);
        File.WriteAllText($"{file}.new", JsonSerializer.Serialize(saved, AIJsonUtilities.DefaultOptions));
        File.Move($"{file}.new", file, overwrite: true);
        return response.Text;
    }
}
// end-snippet
