using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Palladium;

namespace Iridium.Actors.Client;

/// <summary>
/// What <c>_notebook.py</c> says about a cell. A cell can replace that code, so any shape can arrive.
/// </summary>
internal sealed record CellReply(
    string Output,
    string? Value,
    CellError? Error,
    ToolCall[] ToolCalls,
    int OmittedToolCalls
)
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters = { new JsonStringEnumConverter(allowIntegerValues: false) },
    };

    /// <param name="StartedAt">In Unix seconds.</param>
    public sealed record Entry(int Number, string Key, string Code, double StartedAt, bool HasEnded, CellReply Reply);

    public static CellReply Empty { get; } = new("", null, null, [], 0);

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

    /// <summary>Returns the result of a cell that has ended.</summary>
    public CellResult ToResult(CallId id) => ToResult(id, Error is null ? CellStatus.Completed : CellStatus.Failed);

    public CellResult ToResult(CallId id, CellStatus status) =>
        new(id, status)
        {
            Output = Output,
            Value = Value,
            Error = Error,
            ToolCalls = [.. ToolCalls.OfType<ToolCall>()],
            OmittedToolCalls = OmittedToolCalls,
        };
}
