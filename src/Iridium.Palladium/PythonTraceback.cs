using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium;

/// <summary>
/// Formats the traceback of a failed Python program:
/// <code>
/// order.py:12  KeyError: 'country'
/// 12 |     if order["country"] not in COUNTRIES:
///    |        ^^^^^^^^^^^^^^^^ order = {'customer': 'Ada', 'lines': [...]}
///    called by shop.py:4  problems(order)
/// </code>
/// </summary>
/// <param name="raised">The exception that has ended a program, a call or a task.</param>
/// <param name="messages">The program's own text for each exception of the chain.</param>
/// <param name="hasFrames">Whether the machine's frames are those that the exception passed through.</param>
internal sealed partial class PythonTraceback(
    ValueMachine values,
    ExceptionObject raised,
    Value messages,
    bool hasFrames
)
{
    /// <summary>Bounds both the callers shown and the chain of exceptions, which can be a cycle.</summary>
    private const int MaxCalls = 30;

    /// <summary>Keeps a report readable, because one line can be the whole source.</summary>
    private const int MaxLineLength = 160;

    /// <summary>Keeps a report short, however many variables the program has.</summary>
    private const int MaxVariables = 100;

    /// <summary>A traceback can have any length, because raising an exception again adds to it.</summary>
    private const int MaxFrames = 4000;

    /// <summary>A message can be as large as the program's memory, and a report copies it repeatedly.</summary>
    private const int MaxMessageLength = 100_000;

    /// <summary>Makes the program pay for the host's work of formatting its exception.</summary>
    private const int ExceptionFuel = 1000,
        FrameFuel = 16;

    private string Message => MessageOf(raised, 0);

    /// <summary>Returns the traceback of a program.</summary>
    /// <param name="machine">A machine that has ended.</param>
    /// <returns>Null if the program completed normally or is not a Python program.</returns>
    public static string? Of(Machine machine)
    {
        if (machine is PythonMachine { State: { Stop: Stop.Crashed } state })
            return $"{LocationOf(machine)}The program was aborted: {state.Fault.ToText()}.\n";
        return OfUncaught(machine)?.Format();
    }

    /// <returns>Null unless the machine has ended with an exception.</returns>
    public static PythonTraceback? OfUncaught(Machine machine) =>
        machine is PythonMachine { Values: { Exceptions.Uncaught: { } exception } values }
            ? new(values, exception, values.Exceptions.Report, hasFrames: true)
            : null;

    /// <summary>
    /// Charges for <see cref="Describe"/>, which the host calls outside the engine, as often as the program lets tasks
    /// fail.
    /// </summary>
    internal static void ChargeToDescribe(ValueMachine values, ExceptionObject? exception, Value messages)
    {
        for (int number = 0; exception is not null && number <= MaxCalls; number++, exception = Preceding(exception))
        {
            string message = ReportedMessage(messages, number) ?? ArgumentOf(exception) ?? "";
            long ofText = Math.Min(MaxMessageLength, message.Length) + FrameFuel * (long)exception.Traceback.Count;
            values.Meter.Work(ExceptionFuel + ofText + NameSuggestion.WorkFor(values, exception));
        }
    }

    /// <summary>Describes an exception that ended a call or a task.</summary>
    /// <param name="hasCaller">Whether someone receives the exception itself.</param>
    public UncaughtException Describe(Exception? cause, bool hasCaller = true) =>
        new(raised.Class.Name, Message, Format(), cause)
        {
            ReadAttributes = ExceptionReader.AttributesOf,
            Serialized = hasCaller ? ExceptionWriter.ToBytes(raised, messages, FormatFrames) : null,
            Parts = FailureParts.Of(raised),
        };

    /// <summary>Returns the traceback that one exception carries when it is serialized for a caller.</summary>
    private string FormatFrames(ExceptionObject exception, string? text)
    {
        string name = exception.Class.Name;
        string message = EscapeControls(string.IsNullOrEmpty(text) ? name : $"{name}: {Truncate(text)}");
        var frames = new StringBuilder();
        Append(frames, exception, message, isLast: exception == raised);
        // An exception that was never raised in the program's own code has only its message.
        return frames.Length == message.Length + 1 ? "" : frames.ToString();
    }

    private string Format()
    {
        var text = new StringBuilder();
        string before = "";
        ExceptionObject? exception = raised;
        for (int number = 0; exception is not null && number <= MaxCalls; number++, exception = Preceding(exception))
        {
            Append(text.Append(before), exception, MessageOf(exception, number), isLast: number == 0);
            before = exception.Cause is null ? "while handling " : "because of ";
        }
        return text.ToString();
    }

    /// <summary>Returns the file and line that a Python program is at, or an empty string if there is none.</summary>
    public static string LocationOf(Machine machine) =>
        machine is PythonMachine python ? Location(PythonLocation.Of(python)) : "";

    /// <summary>Like <see cref="LocationOf(Machine)"/>, for the line that raised an exception.</summary>
    internal static string LocationOf(ValueMachine values, ExceptionObject exception) =>
        Location(values.Introspection.TraceOf(exception).LastOrDefault());

    private static string Location(TraceLine? line) =>
        line is null ? "" : EscapeControls($"{line.File}:{line.Position.Line}  {Truncate(line.Source.Trim())}\n");

    /// <summary>
    /// Like <see cref="Of(Machine)"/>, but for a program that has not failed, returns its current line and variables.
    /// </summary>
    public static string? StateOf(Machine machine)
    {
        if (machine is not PythonMachine)
            return null;
        if (Of(machine) is { } traceback)
            return traceback;
        // Listing the globals can create the module's object, and inspection must not change the program, so use a
        // copy.
        var copy = (PythonMachine?)Snapshot.Restore(Snapshot.Take(machine), machine.Image, machine.Limits).Machine;
        var variables = copy is null ? [] : PythonLocation.Variables(copy, withGlobals: true);
        IEnumerable<string> lines = variables
            .Take(MaxVariables + 1)
            .Select((one, number) => number == MaxVariables ? "  …\n" : $"  {Truncate(one.Name)} = {one.Value}\n");
        return $"{LocationOf(machine)}{EscapeControls(string.Concat(lines))}  after {machine.FuelUsed} instructions\n";
    }

    /// <summary>
    /// Returns the exception that ended a program, as in the last line of a Python traceback: <c>KeyError:
    /// 'country'</c>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The program did not end with an exception.</exception>
    public static string MessageOf(Machine machine) =>
        OfUncaught(machine)?.Message ?? throw new InvalidOperationException("The program ended without an exception.");

    /// <summary>
    /// A message can be as large as the program's memory, and a report copies it several times without being charged.
    /// </summary>
    private static string Shortened(string message) => Excerpt.Within(message, MaxMessageLength);

    private string MessageOf(ExceptionObject exception, int number)
    {
        string argument = ArgumentOf(exception) is { } text ? $": {Shortened(text)}" : "";
        string message = Shortened(ReportedMessage(messages, number) ?? exception.Class.Name + argument);
        DictObject near =
            hasFrames && number == 0 && values.Stack.Depth > 0
                ? values.Introspection.LocalsOf(values.Stack.Depth, HostHeap.Create())
                : new DictObject(Heap.Unlimited());
        return EscapeControls(message + NameSuggestion.For(values, exception, near));
    }

    private static ExceptionObject? Preceding(ExceptionObject exception) =>
        exception.Cause ?? (exception.SuppressContext ? null : exception.Context);

    private static string? ReportedMessage(Value messages, int number) =>
        messages.Ref is ListObject reported && number < reported.Count ? reported[number].String : null;

    private static string? ArgumentOf(ExceptionObject exception) =>
        exception.Arguments.Items is [{ String: { } text }] ? text : null;

    private void Append(StringBuilder text, ExceptionObject exception, string message, bool isLast)
    {
        AppendFrames(text, exception, message, isLast);
        if (exception.Details?.Get(TasksModule.RemoteTraceback).String is { } remote)
            text.Append(EscapeControls(remote));
    }

    private void AppendFrames(StringBuilder text, ExceptionObject exception, string message, bool isLast)
    {
        // A traceback can have any length: raising an exception again adds to it.
        TracedCall[] calls = [.. TracedCall.Of(values, exception, isLast && hasFrames).Take(MaxFrames)];
        if (calls.Length == 0)
        {
            text.Append(message).Append('\n');
            return;
        }
        TracedCall first = calls[0];
        CodePosition position = first.Position;
        string number = position.Line.ToString(CultureInfo.InvariantCulture);
        text.Append(first.File).Append(':').Append(number).Append("  ").Append(message).Append('\n');
        string margin = new(' ', number.Length);
        if (first.Source.Length > 0)
        {
            text.Append(number).Append(" | ").Append(EscapeControls(Truncate(first.Source))).Append('\n');
            if (position.Column <= MaxLineLength)
                text.Append(margin).Append(" | ").Append(Marks(first)).Append(first.Values).Append('\n');
        }
        AppendCallers(text, calls.AsSpan(1), margin);
    }

    /// <summary>Writes one line per caller. Recursive calls are collapsed into a count.</summary>
    private static void AppendCallers(StringBuilder text, ReadOnlySpan<TracedCall> callers, string margin)
    {
        for (int index = 0, shown = 0; index < callers.Length; shown++)
        {
            int next = index + 1;
            while (next < callers.Length && callers[next].IsSameLocation(callers[index]))
                next++;
            if (shown == MaxCalls)
            {
                text.Append(margin).Append($"   … and {callers.Length - index} more calls\n");
                return;
            }
            text.Append($"{margin}   called by {callers[index].File}:{callers[index].Position.Line}  ");
            text.Append(EscapeControls(Truncate(callers[index].FirstLineOfCode.Trim())));
            if (next > index + 1)
                text.Append($"  ({next - index} times)");
            text.Append('\n');
            index = next;
        }
    }

    private static string Marks(TracedCall call)
    {
        string source = Truncate(call.Source);
        int start = Math.Clamp(call.Position.Column - 1, 0, source.Length);
        int end = Math.Min(
            call.Position.EndLine == call.Position.Line ? call.Position.EndColumn - 1 : source.Length,
            source.Length
        );
        // Keep tabs so that the carets line up.
        string before = string.Concat(source[..start].Select(letter => letter == '\t' ? '\t' : ' '));
        return before + new string('^', Math.Max(1, end - start));
    }

    private static string Truncate(string line) => Excerpt.Of(line, MaxLineLength);

    /// <summary>Escapes control characters so that a program's text cannot control the terminal.</summary>
    private static string EscapeControls(string text) => Hidden.Replace(text, match => Escape(match.ValueSpan[0]));

    private static string Escape(int code) => code < 0x100 ? $"\\x{code:x2}" : $"\\u{code:x4}";

    /// <summary>Includes bidirectional overrides, which can make text appear different from what it is.</summary>
    [GeneratedRegex(@"[\p{Cc}\u200E\u200F\u2028-\u202E\u2066-\u2069\u061C-[\n\t]]")]
    private static partial Regex Hidden { get; }
}
