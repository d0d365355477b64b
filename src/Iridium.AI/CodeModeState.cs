using System.Text.Json;
using Iridium.Actors;
using Iridium.Palladium.Errors;
using Microsoft.Extensions.AI;

namespace Iridium.AI;

/// <summary>What code mode keeps in an agent's session between runs. It is stored as JSON with the session.</summary>
internal sealed class CodeModeState
{
    public const string Key = "Iridium.CodeMode";

    /// <summary>Tells the requests for the calls of cells from those of the inner agent's own tools.</summary>
    private const string RequestPrefix = "iridium-";

    public required string Notebook { get; init; }

    /// <summary>The model's calls of <c>python</c> whose results it has not got yet, in order.</summary>
    public List<CodeCall> Calls { get; init; } = [];

    /// <summary>
    /// The calls that this session has asked its caller to approve. No other can be decided through it.
    /// </summary>
    public List<OfferedCall> Offered { get; init; } = [];

    /// <summary>
    /// The inner agent's requests for its own tools, which the caller gets once the cells have ended. The inner agent
    /// needs all responses at once, and a workflow passes on each by itself.
    /// </summary>
    public List<ToolApprovalRequestContent> Deferred { get; init; } = [];

    /// <summary>The messages that have arrived during a wait. A model accepts them only after the results.</summary>
    public List<ChatMessage> Held { get; init; } = [];

    /// <summary>Returns whether a content is a request for the call of a cell, or the response to one.</summary>
    public static bool IsApproval(AIContent content) =>
        content switch
        {
            ToolApprovalRequestContent request => request.RequestId.StartsWith(RequestPrefix, StringComparison.Ordinal),
            ToolApprovalResponseContent reply => reply.RequestId.StartsWith(RequestPrefix, StringComparison.Ordinal),
            _ => false,
        };

    /// <summary>Returns the request for a call, and notes that it has been made.</summary>
    public ToolApprovalRequestContent Offer(PendingCall call)
    {
        bool isRepeated = Offered.Exists(offered => offered.Id == call.Id);
        JsonElement visible = JsonSerializer.SerializeToElement(Show(call.Arguments));
        if (!isRepeated)
            Offered.Add(new OfferedCall(call.Id, call.Function, visible));
        Dictionary<string, object?> arguments = visible
            .EnumerateObject()
            .ToDictionary(argument => argument.Name, argument => (object?)argument.Value);
        // A workflow passes each copy of a request on to its next agent, which fails if it has to match two.
        var shown = new FunctionCallContent(call.Id, call.Function, arguments) { InformationalOnly = isRepeated };
        return new ToolApprovalRequestContent(RequestPrefix + call.Id, shown);
    }

    /// <summary>
    /// Returns the call that a response decides. It is null if this session has not asked, or if the response shows
    /// another tool or other arguments than those that would run.
    /// </summary>
    public OfferedCall? Bind(ToolApprovalResponseContent response)
    {
        OfferedCall? offered = Offered.Find(call => RequestPrefix + call.Id == response.RequestId);
        if (offered is null || response.ToolCall is not FunctionCallContent shown || shown.Name != offered.Tool)
            return null;
        JsonElement arguments = JsonSerializer.SerializeToElement(
            shown.Arguments ?? new Dictionary<string, object?>(),
            AIJsonUtilities.DefaultOptions
        );
        return JsonElement.DeepEquals(arguments, offered.Arguments) ? offered : null;
    }

    /// <summary>
    /// Puts the escapes of invisible characters into the strings themselves, because applications show their values.
    /// </summary>
    private static object Show(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.String => Invisible.Escape(json.GetString()!),
            JsonValueKind.Array => json.EnumerateArray().Select(Show).ToArray(),
            JsonValueKind.Object => json.EnumerateObject()
                .ToDictionary(member => ShowKey(member.Name), member => Show(member.Value)),
            _ => json,
        };

    /// <summary>A key that spells out an escape must stay distinct from one that has the character.</summary>
    private static string ShowKey(string key) =>
        Invisible.Escape(key.Replace(@"\", @"\\", StringComparison.Ordinal), kept: "");
}

/// <summary>A model's call of <c>python</c>.</summary>
/// <param name="Request">How the inner agent has handed it back.</param>
internal sealed record CodeCall(ToolApprovalRequestContent Request)
{
    /// <summary>
    /// The cell's idempotency key. A session that was saved before the cell started thus finds that cell again.
    /// </summary>
    public string Key { get; init; } = Guid.NewGuid().ToString("N");

    /// <summary>The cell's call id; null until it has been started.</summary>
    public string? Cell { get; set; }

    /// <summary>Whether its run was cancelled. The next run repeats the cancellation, which may have failed.</summary>
    public bool IsCancelled { get; set; }

    /// <summary>The reply for the model; null until the cell has ended.</summary>
    public string? Result { get; set; }
}

/// <param name="Id">The id of the pending call.</param>
internal sealed record OfferedCall(string Id, string Tool, JsonElement Arguments);
