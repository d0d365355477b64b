using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace Iridium.AI.Tests;

/// <summary>
/// A model that gives prepared replies, and then repeats the results that it has got. Like a real service, it rejects
/// a history in which a call lacks its result or has two.
/// </summary>
internal sealed class ScriptedModel(params AIContent[][] replies) : IChatClient
{
    public List<ChatMessage[]> Requests { get; } = [];

    public ChatOptions? Options { get; private set; }

    public Action? OnRequest { get; set; }

    public static FunctionCallContent Python(string code, string id = "c1") =>
        new(id, "python", new Dictionary<string, object?> { ["code"] = code });

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ChatMessage[] history = [.. messages];
        Requests.Add(history);
        OnRequest?.Invoke();
        Options = options;
        List<string> open = [];
        foreach (AIContent content in history.SelectMany(message => message.Contents))
        {
            if (content is FunctionCallContent call)
                open.Add(call.CallId);
            else if (content is FunctionResultContent result)
                Assert.True(open.Remove(result.CallId), $"The result of {result.CallId} has no call.");
            else if (content is TextContent { Text.Length: > 0 })
                Assert.Empty(open);
            // A workflow passes the repetition of a request on to its next agent.
            bool isRepeated =
                content is ToolApprovalRequestContent { ToolCall: FunctionCallContent { InformationalOnly: true } };
            Assert.False(CodeModeState.IsApproval(content) && !isRepeated);
        }
        Assert.Empty(open);
        IEnumerable<object?> results = history
            .SelectMany(message => message.Contents)
            .OfType<FunctionResultContent>()
            .Select(result => result.Result);
        AIContent[] reply = replies.ElementAtOrDefault(Requests.Count - 1)
            ?? [new TextContent(string.Join(" | ", results))];
        return Task.FromResult(
            new ChatResponse(new ChatMessage(ChatRole.Assistant, [.. reply]) { MessageId = $"{Guid.NewGuid()}" })
        );
    }

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        ChatMessage reply = (await GetResponseAsync(messages, options, cancellationToken)).Messages[0];
        foreach (AIContent content in reply.Contents)
            yield return new ChatResponseUpdate(ChatRole.Assistant, [content]) { MessageId = reply.MessageId };
    }

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
