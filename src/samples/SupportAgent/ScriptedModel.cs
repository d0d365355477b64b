using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.Extensions.AI;

namespace SupportAgent;

/// <summary>
/// Stands in for a model, so that the sample needs no key. It writes one script, and reports its result.
/// </summary>
internal sealed class ScriptedModel : IChatClient
{
    private const string Refund = """
        send_mail(order.email, f"We are looking into your {item.name}.")
        try:
            receipt = refund(order.id, item.price, "arrived broken")
            send_mail(order.email, f"We have refunded {item.price:.2f} ({receipt}).")
            print(f"The {item.name} has been refunded.")
        except HostRejected:
            print("A colleague has declined the refund.")
        """;

    private const string Voucher = """
        send_mail(order.email, f"Sorry about your {item.name}. Your voucher is {issue_voucher(order.id)}.")
        print("A voucher is on its way.")
        """;

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [ReplyTo(messages.Last(), options)])));

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        foreach (var update in (await GetResponseAsync(messages, options, cancellationToken)).ToChatResponseUpdates())
            yield return update;
    }

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }

    private static AIContent ReplyTo(ChatMessage message, ChatOptions? options)
    {
        if (message.Contents is [FunctionResultContent result])
            return new TextContent($"{result.Result}");
        if (Regex.Match(message.Text, @"A-\d+") is not { Success: true } order)
            return new TextContent("Which order is it about?");
        bool canRefund = options!.Tools!.Any(tool => tool.Description.Contains("def refund("));
        string code =
            $"order = lookup_order('{order.Value}')\nitem = order['items'][0]\n{(canRefund ? Refund : Voucher)}";
        return new FunctionCallContent(
            $"{Guid.NewGuid():N}",
            "python",
            new Dictionary<string, object?> { ["code"] = code }
        );
    }
}
