using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Server;

/// <summary>How far a call has come.</summary>
/// <param name="Reply">Its result, or else what a model is told about the unfinished call.</param>
internal sealed record CallProgress(CallId Id, CallToolResult Reply, bool HasEnded)
{
    public bool IsCancelled { get; init; }

    /// <summary>The approvals that it waits for.</summary>
    public IReadOnlyList<PendingCall> Approvals { get; init; } = [];
}

/// <summary>Turns what calls have done into the results of tools.</summary>
internal static class Replies
{
    public const string CancelledType = "CancelledError";

    /// <summary>A model reads this JSON, so nothing is escaped that need not be.</summary>
    public static JsonSerializerOptions Json { get; } =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = 128 };

    /// <summary>Returns the schema of a function's structured content, which must be an object.</summary>
    public static JsonObject SchemaOf(JsonObject result) =>
        new()
        {
            ["type"] = "object",
            ["properties"] = new JsonObject
            {
                ["result"] = result,
                ["callId"] = new JsonObject
                {
                    ["type"] = "string",
                    ["description"] = "Replaces the result while the call has not ended.",
                },
            },
        };

    public static string MessageOf(Exception failure) =>
        failure is ArgumentException ? failure.Message.Split(" (Parameter '")[0] : failure.Message;

    public static CallToolResult Text(string text, bool isError = false) =>
        new() { Content = [new TextContentBlock { Text = text }], IsError = isError };

    public static CallProgress Of(CellResult cell) =>
        cell.HasEnded
            ? new CallProgress(cell.CallId, Text(cell.ToText(), cell.Status == CellStatus.Failed), HasEnded: true)
            {
                IsCancelled = cell.Error?.Type == CancelledType,
            }
            : new CallProgress(cell.CallId, Text(WithAdvice(TextOf(cell), cell.CallId, cell.Pending)), HasEnded: false)
            {
                Approvals = cell.Pending,
            };

    public static CallProgress Returned(CallId id, JsonElement value)
    {
        CallToolResult reply = Text(
            value.ValueKind == JsonValueKind.String ? value.GetString()! : JsonSerializer.Serialize(value, Json)
        );
        reply.StructuredContent = JsonSerializer.SerializeToElement(new { result = value }, Json);
        return new CallProgress(id, reply, HasEnded: true);
    }

    public static CallProgress Unfinished(CallId id, IReadOnlyList<PendingCall> approvals)
    {
        IEnumerable<string> lines =
            approvals.Count == 0
                ? ["The call is still running. Do not repeat it."]
                : approvals
                    .Select(approval => $"- {approval.Description}")
                    .Prepend("The call is paused until a person approves the following. Do not repeat it.");
        CallToolResult reply = Text(WithAdvice(string.Join('\n', lines), id, approvals));
        reply.StructuredContent = JsonSerializer.SerializeToElement(new { callId = id.ToString() });
        return new CallProgress(id, reply, HasEnded: false) { Approvals = approvals };
    }

    private static string TextOf(CellResult unfinished) =>
        unfinished.BlockedBy is null
            ? unfinished.ToText()
            : $"{unfinished.ToText()}\nYour cell runs after that one. Do not repeat it. If that one is no longer "
                + $"needed, call {BuiltInTools.Cancel} with its id.";

    private static string WithAdvice(string text, CallId id, IReadOnlyList<PendingCall> approvals)
    {
        string approver =
            approvals.Count == 0
                ? ""
                : "\nTell the user. An approver decides with `iridium pending` or in the dashboard: "
                    + $"{string.Join(", ", approvals.Select(approval => approval.Id))}.";
        return $"{text}{approver}\nTo get the result, call {BuiltInTools.Wait} with the id {id}";
    }
}
