using Google.Protobuf;
using Iridium.Palladium;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Records a notebook's cells and their calls of tools, and decides what its code may request. A cell can replace all
/// of <c>_notebook.py</c>, so none of this is in the heap. It follows from the journal, and no undo touches it.
/// </summary>
internal sealed class CellLog(NotebookState state, Inbox inbox, ProgramClock clock)
{
    private const string CellFunction = "run";

    private const string ToolFunction = $"{HostFunctions.ToolsModule}.call";

    /// <summary>Every snapshot has the log, so it keeps only the cells that a reader would scroll through.</summary>
    private const int MaxCells = 100;

    /// <summary>The latest cells keep all their calls, because their replies may not have been read.</summary>
    private const int RecentCells = 10;

    /// <summary>An older cell keeps enough calls to show what it has done.</summary>
    private const int MaxOlderCalls = 20;

    /// <summary>Each tool has room beyond that limit, so that one cannot crowd out another's calls.</summary>
    private const int CallsPerTool = 5;

    /// <summary>A cell can make no more, because it could hide a call behind those that fill its record.</summary>
    private const int MaxCalls = 2000;

    /// <summary>About a screen of a cell's output, value or traceback.</summary>
    private const int MaxText = 4000;

    /// <summary>A few lines for each call of a tool, because a cell can make thousands.</summary>
    private const int MaxPreview = 300;

    /// <summary>The notebook's own reading of the clock may be ahead by a rounding error.</summary>
    private const int ExpirySlackMilliseconds = 1000;

    /// <summary>
    /// How often the expiry can be put off after a cell. Once is needed, and again if its timer fires early. A cell can
    /// replace that code, and would otherwise run in it for good.
    /// </summary>
    private const int MaxPostponements = 4;

    /// <summary>About the memory that the log held when the latest cell ended.</summary>
    public long Bytes { get; private set; } = 2L * state.CalculateSize();

    public void Save(ProgramSnapshot snapshot) => snapshot.Notebook = state;

    /// <summary>Returns a serialized <see cref="NotebookState"/>.</summary>
    /// <param name="key">The key of the only cell to return; null for all.</param>
    public byte[] Read(string? key) =>
        new NotebookState
        {
            Cells = { key is null ? state.Cells : state.Cells.Where(cell => cell.Key == key).TakeLast(1) },
        }.ToByteArray();

    public void Begin(Call call)
    {
        if (!IsCell(call))
            return;
        string code = CallPreview.PositionalOf(CallPreview.Read(call.Arguments.Memory).Ref) is [var first, ..]
            ? first.String ?? ""
            : "";
        state.Cells.Add(
            new CellRecord
            {
                Number = (state.Cells.LastOrDefault()?.Number ?? 0) + 1,
                Key = call.IdempotencyKey,
                Code = Cut(code, 4 * MaxText),
                At = call.At,
            }
        );
        state.Postponements = 0;
        if (state.Cells.Count > MaxCells)
            state.Cells.RemoveAt(0);
        if (state.Cells.Count > RecentCells)
            Shorten(state.Cells[^(RecentCells + 1)]);
    }

    public void End(Call call, CallResult result)
    {
        if (!IsCell(call) || state.Cells.LastOrDefault() is not { } cell || cell.Key != call.IdempotencyKey)
            return;
        cell.HasReturned = result.Failure == 0;
        Value reply = cell.HasReturned ? CallPreview.Read(result.Value.Memory) : default;
        cell.Output = TextOf(reply, "output");
        if (CallPreview.FieldOf(reply, "value").String is not null)
            cell.Value = TextOf(reply, "value");
        Value error = CallPreview.FieldOf(reply, "error");
        if (CallPreview.FieldOf(error, "type").String is not null)
            cell.Error.Add([TextOf(error, "type"), TextOf(error, "message"), TextOf(error, "traceback")]);
        Bytes = 2L * state.CalculateSize();
    }

    /// <summary>Checks a request of the notebook's code, and records it if it calls a tool.</summary>
    /// <returns>The error to raise instead; null if it may proceed.</returns>
    public HostResultData? Admit(RuntimeMachine machine, HostCallRequest request)
    {
        // No cell has run before the top-level code, which sets the timer of the expiry.
        if (machine.Function is null)
        {
            if (request is HostCallRequest.Send expiry)
                state.IdleMilliseconds = (long)expiry.Delay.TotalMilliseconds;
            return null;
        }
        Call? running = machine.IsInPlainCall ? inbox.First : null;
        bool isInCell = running is not null && IsCell(running) && state.Cells.Count > 0;
        bool isExpiring = running is { Sender: 0 };
        long idle = clock.Now.ToUnixTimeMilliseconds() - (state.Cells.LastOrDefault()?.At ?? 0);
        if (isExpiring && request is HostCallRequest.Send)
            state.Postponements++;
        return request switch
        {
            HostCallRequest.Send { Schedule: null } when isExpiring && state.Postponements <= MaxPostponements => null,
            HostCallRequest.Send or HostCallRequest.CancelTimer => Deny(
                "a cell's work ends with the cell, so it has no timers and sends nothing"
            ),
            // The next cell would start a new notebook, and delete this record.
            HostCallRequest.End when !isExpiring || idle + ExpirySlackMilliseconds < state.IdleMilliseconds => Deny(
                "a cell cannot end its notebook, or any other program"
            ),
            HostCallRequest.HostFunction
            or LoopRequest.StartFunction
            or HostCallRequest.Sleep
            or LoopRequest.Wait when !isInCell => Deny("only a running cell can wait, or call tools"),
            // With a signature of its own, a cell could have the node take the arguments in another order.
            HostCallRequest.HostFunction { Name: ToolFunction } call => Record(
                machine,
                call is { IsArranged: true, Signature: null }
                    ? CallPreview.ItemsOf(CallPreview.Read(call.Arguments))
                    : []
            ),
            LoopRequest.StartFunction { Name: ToolFunction } call => Record(
                machine,
                call.Signature is null ? CallPreview.PositionalOf(call.Arguments) : []
            ),
            _ => null,
        };

        static HostResultData Deny(string reason) => HostResultData.Error("PermissionError", reason);
    }

    /// <summary>Records the outcome of a host call, if that is a call of a tool by the latest cell.</summary>
    public void Complete(RuntimeMachine machine, HostResult result)
    {
        ToolCallRecord? call = state.Cells.LastOrDefault()?.ToolCalls.LastOrDefault(one => one.Number == result.Number);
        if (call is null || result.RetryDue > 0 || result.IsCancelled)
            return;
        call.Outcome = result.Type switch
        {
            "" => ToolOutcome.Completed,
            "HostRejected" => ToolOutcome.Rejected,
            "HostTimeout" when result.Message.Contains("() was not approved", StringComparison.Ordinal) =>
                ToolOutcome.Rejected,
            "HostTimeout" or "HostOutcomeUnknown" => ToolOutcome.Started,
            _ => ToolOutcome.Failed,
        };
        // The node's errors speak of its function _tools.call.
        string message = result.Message.StartsWith("call()", StringComparison.Ordinal)
            ? call.Tool + result.Message["call".Length..]
            : result.Message;
        call.Result = Preview(result.Type.Length == 0 ? machine.Preview.Value(result.Value.Memory) : message);
    }

    /// <summary>Forgets the latest call of a tool, because it was refused before it had left the program.</summary>
    public void Withdraw(RuntimeMachine machine)
    {
        if (state.Cells.LastOrDefault()?.ToolCalls is [.., var call] calls && call.Number == machine.HostCalls + 1)
            calls.RemoveAt(calls.Count - 1);
    }

    private static bool IsCell(Call call) => call is { Function: CellFunction, Sender: not 0 };

    private static string TextOf(Value reply, string name) =>
        Cut(CallPreview.FieldOf(reply, name).String ?? "", MaxText);

    /// <summary>Leaves out the middle of a long text, because the end of a traceback matters most.</summary>
    private static string Cut(string text, int length)
    {
        if (text.Length <= length)
            return text.AsStored();
        string gap = FormattableString.Invariant($"\n[... {text.Length - length:N0} characters left out ...]\n");
        return (text[..(length / 2)] + gap + text[^(length / 2)..]).AsStored();
    }

    private static string Preview(string text) => Invisible.Escape(Excerpt.Of(text, MaxPreview, "..."));

    private static void Shorten(CellRecord cell)
    {
        ToolCallRecord[] calls = [.. cell.ToolCalls];
        cell.ToolCalls.Clear();
        foreach (ToolCallRecord call in calls)
        {
            // A call that has failed can name any tool, so it gets no room of its own.
            bool hasOwnRoom =
                call.Outcome != ToolOutcome.Failed
                && cell.ToolCalls.Count(kept => kept.Tool == call.Tool) < CallsPerTool;
            if (hasOwnRoom || cell.ToolCalls.Count < MaxOlderCalls)
                cell.ToolCalls.Add(call);
        }
        cell.OmittedToolCalls += calls.Length - cell.ToolCalls.Count;
    }

    /// <remarks>A call that the log cannot read or keep does not run.</remarks>
    private HostResultData? Record(RuntimeMachine machine, Value[] arguments)
    {
        if (arguments is not [{ String: { } id }, { String: { } json }])
            return HostResultData.Error("TypeError", "a call of a tool takes the tool's id and its arguments in JSON");
        CellRecord cell = state.Cells[^1];
        if (cell.ToolCalls.Count >= MaxCalls)
            return HostResultData.LimitExceeded(
                FormattableString.Invariant($"a cell can make {MaxCalls:N0} calls of tools; make the rest in another")
            );
        // A tool's id ends with its name; see NamedTool.
        string tool = Preview(id[(id.IndexOf(':') + 1)..]);
        cell.ToolCalls.Add(
            new ToolCallRecord
            {
                Number = machine.HostCalls + 1,
                Tool = tool,
                Arguments = Preview(json),
            }
        );
        return null;
    }
}
