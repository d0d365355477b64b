using System.Globalization;
using System.Text;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium;

/// <summary>
/// What a person is told of a Python program that did not come to its end:
/// <code>
/// order.py:12  KeyError: 'country'
/// 12 |     if order["country"] not in COUNTRIES:
///    |        ^^^^^^^^^^^^^^^^ order = {'customer': 'Ada', 'lines': [...]}
///    called by shop.py:4  problems(order)
/// </code>
/// </summary>
public static class PythonTraceback
{
    private const int MaxCalls = 30;
    private const int MaxLineLength = 160;
    private const int MaxVariables = 100;

    /// <param name="machine">One that has ended.</param>
    /// <returns>Lines, or null if the program ended as it should, or is none of Python.</returns>
    public static string? Of(Machine machine)
    {
        if (machine.Values is not { } values) return null;
        RunResult state = machine.State;
        if (state.Stop == Stop.Crashed) return $"{LocationOf(machine)}The program was ended: {state.Fault.ToText()}.\n";
        if (values.Uncaught is not { } exception) return null;
        var text = new StringBuilder();
        string before = "";
        for (int number = 0; exception is not null && before.Length < MaxLineLength; number++)
        {
            text.Append(before);
            Append(text, values, exception, MessageOf(values, exception, number), isLast: number == 0);
            before = exception.Cause is null ? "while handling " : "because of ";
            exception = exception.Cause ?? (exception.HidesContext ? null : exception.Context);
            if (number == MaxCalls) break;
        }
        return text.ToString();
    }

    /// <summary>The line that a program in Python stands at, with its file; empty if there is none.</summary>
    public static string LocationOf(Machine machine) => machine.Values is not null && PythonLocation.Of(machine) is { } place
        ? Visible($"{place.File}:{place.Line}  {Truncate(place.Source.Trim())}\n") : "";

    /// <summary>As <see cref="Of"/>; of a program that has not failed, its line and its variables.</summary>
    public static string? StateOf(Machine machine)
    {
        if (machine.Values is null) return null;
        if (Of(machine) is { } traceback) return traceback;
        // To show an object may give it its id(), and who looks must change nothing.
        Machine? copy = Snapshot.Restore(Snapshot.Take(machine), machine.Image, machine.Limits).Machine;
        string[] lines = copy is null ? [] :
        [
            .. PythonLocation.Variables(copy, withGlobals: true).Take(MaxVariables + 1)
                .Select((one, number) => number == MaxVariables ? "  …\n" : $"  {Truncate(one.Name)} = {one.Value}\n"),
        ];
        return $"{LocationOf(machine)}{Visible(string.Concat(lines))}  after {machine.FuelUsed} instructions\n";
    }

    /// <summary>The exception that ended a program, as Python's last line has it: <c>KeyError: 'country'</c>.</summary>
    /// <exception cref="InvalidOperationException">None did.</exception>
    public static string MessageOf(Machine machine) => machine.Values is { Uncaught: { } exception } values
        ? MessageOf(values, exception, 0) : throw new InvalidOperationException("The program ended without an exception.");

    private static string MessageOf(ValueMachine values, ExceptionObject exception, int number)
    {
        string message = values.Report.Ref is ListObject reported && number < reported.Count ? reported[number].String!
            : exception.Arguments.Items is [{ String: { } text }] ? $"{exception.Class.Name}: {text}" : exception.Class.Name;
        DictObject near = number == 0 && values.Depth > 0 ? values.LocalsOf(values.Depth, Meter.Unlimited()) : new DictObject(Meter.Unlimited());
        return Visible(message + NameSuggestion.For(values, exception, near));
    }

    private static void Append(StringBuilder text, ValueMachine values, ExceptionObject exception, string message, bool isLast)
    {
        TracedCall[] calls = [.. TracedCall.Of(values, exception, isLast)];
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
            text.Append(number).Append(" | ").Append(Visible(Truncate(first.Source))).Append('\n');
            if (position.Column <= MaxLineLength)
                text.Append(margin).Append(" | ").Append(Marks(first)).Append(first.Values).Append('\n');
        }
        AppendCallers(text, calls.AsSpan(1), margin);
    }

    /// <summary>One line each; those of a recursion are only counted.</summary>
    private static void AppendCallers(StringBuilder text, ReadOnlySpan<TracedCall> callers, string margin)
    {
        for (int index = 0, shown = 0; index < callers.Length; shown++)
        {
            int next = index + 1;
            while (next < callers.Length && callers[next].IsSamePlace(callers[index])) next++;
            if (shown == MaxCalls)
            {
                text.Append(margin).Append($"   … and {callers.Length - index} more calls\n");
                return;
            }
            text.Append(margin).Append("   called by ").Append(callers[index].File).Append(':').Append(callers[index].Position.Line).Append("  ");
            text.Append(Visible(Truncate(callers[index].Code.Split('\n')[0].Trim())));
            if (next > index + 1) text.Append($"  ({next - index} times)");
            text.Append('\n');
            index = next;
        }
    }

    private static string Marks(TracedCall call)
    {
        string source = Truncate(call.Source);
        int start = Math.Clamp(call.Position.Column - 1, 0, source.Length);
        int end = Math.Min(call.Position.EndLine == call.Position.Line ? call.Position.EndColumn - 1 : source.Length, source.Length);
        // Tabs stay tabs, so that the marks stand below what they mean.
        string before = string.Concat(source[..start].Select(letter => letter == '\t' ? '\t' : ' '));
        return before + new string('^', Math.Max(1, end - start));
    }

    private static string Truncate(string line) => line.Length <= MaxLineLength ? line : line[..MaxLineLength] + "…";

    /// <summary>A text of a program must not command the terminal that shows it.</summary>
    private static string Visible(string text)
    {
        return text.Any(IsHidden) ? string.Concat(text.Select(
            letter => !IsHidden(letter) ? letter.ToString() : letter < 0x100 ? $"\\x{(int)letter:x2}" : $"\\u{(int)letter:x4}")) : text;
    }

    /// <summary>Also what turns the direction of writing, so that a reader sees something else than there is.</summary>
    private static bool IsHidden(char letter) => letter is not ('\n' or '\t') && char.IsControl(letter)
        || letter is (>= '\u200E' and <= '\u200F') or (>= '\u2028' and <= '\u202E') or (>= '\u2066' and <= '\u2069') or '\u061C';
}
