using System.Globalization;
using System.Text;

namespace Iridium.Actors;

/// <summary>How far a cell has come.</summary>
public enum CellStatus
{
    /// <summary>It is queued or running.</summary>
    Running = 0,

    /// <summary>It waits for someone to decide <see cref="CellResult.Pending"/>.</summary>
    WaitingForApproval = 1,

    /// <summary>It has ended without an error.</summary>
    Completed = 2,

    /// <summary>It has ended with <see cref="CellResult.Error"/>.</summary>
    Failed = 3,
}

/// <summary>The result of a cell, or what it has done so far.</summary>
public sealed record CellResult
{
    /// <summary>Creates the result of a cell, without output.</summary>
    public CellResult(CallId callId, CellStatus status) => (CallId, Status) = (callId, status);

    /// <summary>The cell's id, for <see cref="IIridiumNotebooks.WaitAsync"/>.</summary>
    public CallId CallId { get; init; }

    /// <summary>How far the cell has come.</summary>
    public CellStatus Status { get; init; }

    /// <summary>What the cell printed. Long output loses its middle.</summary>
    public string Output { get; init; } = "";

    /// <summary>The <c>repr</c> of the last expression; <see langword="null"/> for <c>None</c>.</summary>
    public string? Value { get; init; }

    /// <summary>Why the cell failed; otherwise <see langword="null"/>.</summary>
    public CellError? Error { get; init; }

    /// <summary>The cell's calls of tools, in order.</summary>
    public IReadOnlyList<ToolCall> ToolCalls { get; init; } = [];

    /// <summary>The number of calls that were dropped from the list after ten more cells had run.</summary>
    public int OmittedToolCalls { get; init; }

    /// <summary>
    /// The calls that wait for approval. Decide them with <see cref="IIridiumPendingCalls"/>, and then wait
    /// again. There are at most 100, and a later wait returns further ones.
    /// </summary>
    public IReadOnlyList<PendingCall> Pending { get; init; } = [];

    /// <summary>The earlier cell that keeps this one from starting; otherwise <see langword="null"/>.</summary>
    public CallId? BlockedBy { get; init; }

    /// <summary>Whether the cell has completed or failed.</summary>
    public bool HasEnded => Status is CellStatus.Completed or CellStatus.Failed;

    /// <summary>
    /// Returns the result as a language model should read it. After a failure, that includes the calls of tools that
    /// have taken effect.
    /// </summary>
    public string ToText()
    {
        List<string> parts = [Output.TrimEnd('\n'), Value ?? ""];
        if (Error is { } error)
        {
            parts.Add(error.Traceback.Length > 0 ? error.Traceback.TrimEnd() : $"{error.Type}: {error.Message}");
            parts.Add(List("These tool calls have taken effect. Do not repeat them:", ToolCallStatus.Completed));
            parts.Add(List("These tool calls may have taken effect:", ToolCallStatus.Started));
            if (OmittedToolCalls > 0)
                parts.Add($"{OmittedToolCalls} more tool calls are not listed.");
        }
        parts.Add(List("These tool calls did not run, because nothing awaited them:", ToolCallStatus.NotAwaited));
        if (BlockedBy is not null)
            parts.Add($"The cell has not started, because the notebook is busy with the cell {BlockedBy}");
        if (Status == CellStatus.Running && BlockedBy is null)
            parts.Add("The cell is still running. Do not repeat it.");
        if (Status == CellStatus.WaitingForApproval)
        {
            string paused = BlockedBy is null ? "The cell" : "That cell";
            parts.Add($"{paused} is paused until a person approves these calls. Do not repeat it.");
            parts.AddRange(Pending.Select(call => $"- {call.Function} {Preview(call.Arguments.ToString())}"));
        }
        parts.RemoveAll(part => part.Length == 0);
        return parts.Count > 0 ? string.Join('\n', parts) : "The cell completed without output.";
    }

    /// <summary>The model has written the arguments, and needs only enough of them to recognize the call.</summary>
    private static string Preview(string text)
    {
        const int MaxCharacters = 300;
        string start = string.Concat(text.EnumerateRunes().Take(MaxCharacters));
        return start.Length < text.Length ? $"{start}..." : text;
    }

    private string List(string heading, ToolCallStatus status)
    {
        // A loop over one tool must not fill the model's context, or hide the calls of other tools.
        const int MaxCallsOfTool = 50;
        var lines = new StringBuilder();
        Dictionary<string, int> counts = [];
        foreach (ToolCall call in ToolCalls.Where(call => call.Status == status))
        {
            counts[call.Tool] = counts.GetValueOrDefault(call.Tool) + 1;
            if (counts[call.Tool] > MaxCallsOfTool)
                continue;
            lines.Append(CultureInfo.InvariantCulture, $"\n- {call.Tool} {call.Arguments}");
            if (status == ToolCallStatus.Completed)
                lines.Append(" -> ").Append(call.Result);
        }
        if (counts.Values.Sum(count => Math.Max(0, count - MaxCallsOfTool)) is > 0 and var unlisted)
            lines.Append(CultureInfo.InvariantCulture, $"\n{unlisted} more tool calls are not listed.");
        return lines.Length > 0 ? heading + lines : "";
    }
}

/// <summary>Why a cell failed.</summary>
public sealed record CellError
{
    /// <summary>Creates an error from its Python type, message and traceback.</summary>
    public CellError(string type, string message, string traceback) =>
        (Type, Message, Traceback) = (type, message, traceback);

    /// <summary>The exception's class, or <c>LimitExceeded</c> for a cell that was aborted.</summary>
    public string Type { get; init; }

    /// <summary>The exception's text.</summary>
    public string Message { get; init; }

    /// <summary>Where it happened, the exception, and what to do next.</summary>
    public string Traceback { get; init; }
}

/// <summary>One call of a tool by a cell.</summary>
/// <remarks>Calls are recorded outside the notebook's variables, so a cell can neither hide nor change one.</remarks>
public sealed record ToolCall
{
    /// <summary>The tool's name.</summary>
    public required string Tool { get; init; }

    /// <summary>The start of the arguments, as JSON.</summary>
    public required string Arguments { get; init; }

    /// <summary>What became of the call.</summary>
    public required ToolCallStatus Status { get; init; }

    /// <summary>The start of the result's <c>repr</c>, or of the error's message.</summary>
    public required string Result { get; init; }
}

/// <summary>What became of a call of a tool.</summary>
public enum ToolCallStatus
{
    /// <summary>It has no known outcome: it waits, or it timed out, was cancelled or was interrupted.</summary>
    Started = 0,

    /// <summary>The tool has returned.</summary>
    Completed = 1,

    /// <summary>The tool has thrown an exception, or no longer exists.</summary>
    Failed = 2,

    /// <summary>It was not approved, and did not run.</summary>
    Rejected = 3,

    /// <summary>It did not run, because nothing awaited it or used its result.</summary>
    NotAwaited = 4,
}

/// <summary>A cell in a notebook's history.</summary>
public sealed record Cell
{
    /// <summary>Its number, from 1. Tracebacks name it as <c>&lt;cell 1&gt;</c>.</summary>
    public required int Number { get; init; }

    /// <summary>Its code.</summary>
    public required string Code { get; init; }

    /// <summary>When it started.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>Its result, or what it has done so far.</summary>
    public required CellResult Result { get; init; }
}
