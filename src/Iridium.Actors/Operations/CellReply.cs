using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors.Operations;

/// <summary>
/// What <c>_notebook.py</c> says about a cell. A cell can replace that code, so any shape can arrive, and the calls of
/// tools that have run come from the <see cref="CellLog"/> instead.
/// </summary>
/// <param name="NotAwaited">The name and the arguments of each call that has not run.</param>
internal sealed record CellReply(
    string Output,
    string? Value,
    CellError? Error,
    CellReply.Unstarted[]? NotAwaited = null
)
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public sealed record Unstarted(string Tool, string Arguments);

    /// <summary>Returns the reply that the log has kept.</summary>
    public static CellReply Of(CellRecord cell) =>
        new(
            cell.Output,
            cell.HasValue ? cell.Value : null,
            cell.Error is [var type, var message, var traceback] ? new CellError(type, message, traceback) : null
        );

    /// <exception cref="InvalidResultException">The reply has another shape.</exception>
    public static T Read<T>(JsonElement reply)
    {
        try
        {
            return reply.Deserialize<T>(Json) ?? throw new JsonException();
        }
        catch (JsonException invalid)
        {
            throw new InvalidResultException(
                "A cell has damaged the notebook's own code or data. Delete the notebook, or use another.",
                invalid
            );
        }
    }

    /// <param name="recorded">Null if the notebook's log does not have the cell.</param>
    /// <param name="status">Null for a cell that has ended.</param>
    public CellResult ToResult(CallId id, CellRecord? recorded, CellStatus? status = null) =>
        new(id, status ?? (Error is null ? CellStatus.Completed : CellStatus.Failed))
        {
            Output = Output,
            Value = Value,
            Error = Error,
            ToolCalls =
            [
                .. from call in recorded?.ToolCalls ?? []
                select CallOf(call.Tool, call.Arguments, StatusOf(call.Outcome), call.Result),
                .. from call in (NotAwaited ?? []).OfType<Unstarted>()
                select CallOf(call.Tool, call.Arguments, ToolCallStatus.NotAwaited, ""),
            ],
            OmittedToolCalls = recorded?.OmittedToolCalls ?? 0,
        };

    private static ToolCall CallOf(string tool, string arguments, ToolCallStatus status, string result) =>
        new()
        {
            Tool = tool,
            Arguments = arguments,
            Status = status,
            Result = result,
        };

    private static ToolCallStatus StatusOf(ToolOutcome outcome) =>
        outcome switch
        {
            ToolOutcome.Completed => ToolCallStatus.Completed,
            ToolOutcome.Failed => ToolCallStatus.Failed,
            ToolOutcome.Rejected => ToolCallStatus.Rejected,
            _ => ToolCallStatus.Started,
        };
}
