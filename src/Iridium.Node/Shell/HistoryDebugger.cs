using System.Collections.Immutable;
using System.Globalization;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Runtime.Debugger;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;

namespace Iridium.Node.Shell;

/// <summary>
/// Executes the commands of <c>!debug</c> and <c>iridium debug FILE.py</c>, which move through a program's history.
/// </summary>
internal sealed class HistoryDebugger(string name, HistoryHandle history)
{
    /// <summary>Bounds the work of one step command. <c>goto</c> covers longer distances.</summary>
    private const int MaxSteps = 100_000;

    /// <summary>Lets a listing and the prompt fit on a terminal of 24 rows.</summary>
    private const int ShownLines = 20;

    private const int ContextLines = 5;

    /// <summary>Of the commands that a prefix matches, the first is meant.</summary>
    private static readonly ImmutableArray<(string Name, string Use, string Meaning)> Commands =
    [
        ("step", "step [N] [instructions]", "move forward by one or N lines, into calls"),
        ("back", "back [N] [instructions]", "move backward by one or N lines, into calls"),
        ("next", "next [N]", "move forward, over calls"),
        ("previous", "previous [N]", "move backward, over calls"),
        ("finish", "finish", "move forward until the current function has returned"),
        ("continue", "continue", "run forward to a breakpoint or the end"),
        ("reverse", "reverse", "run backward to a breakpoint or the start"),
        ("break", "break [[FILE:]LINE]", "set or remove a breakpoint; without a line, list them"),
        ("list", "list", "show the source around the current line"),
        ("last", "last VARIABLE", "run backward to the line that last changed a variable, such as cart.items['tea']"),
        ("failure", "failure", "move to the line that raised the latest failure"),
        ("timeline", "timeline", $"list the last {ShownLines} calls, with their positions"),
        ("goto", "goto N", "move to a position"),
        ("where", "where", "show the call stack"),
        ("variables", "variables [VARIABLE]", "show the variables, the contents of one, or the registers for assembly"),
        ("output", "output", $"show the last {ShownLines} lines of output at this position"),
        ("help", "help", "list these commands; a prefix of a command is enough"),
        ("quit", "quit", "leave the debugger"),
    ];

    private readonly List<Breakpoint> _breakpoints = [];
    private string _file = history.Frames.FirstOrDefault()?.File ?? "";

    /// <summary>Returns the introduction and the current position.</summary>
    public string Start() =>
        $"Debugging a copy of {name}; the program itself keeps running. "
        + $"Its history covers positions {history.Start} to {history.End}.\n{Location()}";

    /// <returns>The text to show, or <see langword="null"/> to leave the debugger.</returns>
    public string? Execute(string line, CancellationToken cancellationToken)
    {
        if (
            line.Split(' ', 2, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            is not [var word, .. var rest]
        )
            return Location();
        string argument = rest.FirstOrDefault() ?? "";
        return Commands.FirstOrDefault(command => command.Name.StartsWith(word, StringComparison.Ordinal)).Name switch
        {
            "step" => Step(argument, StepKind.Into, 1, cancellationToken),
            "back" => Step(argument, StepKind.Into, -1, cancellationToken),
            "next" => Step(argument, StepKind.Over, 1, cancellationToken),
            "previous" => Step(argument, StepKind.Over, -1, cancellationToken),
            "finish" => Step("", StepKind.Out, 1, cancellationToken),
            "continue" => Moved(history.RunToBreakpoint(_breakpoints, backward: false, cancellationToken)),
            "reverse" => Moved(history.RunToBreakpoint(_breakpoints, backward: true, cancellationToken)),
            "break" => Break(argument),
            "list" => List(),
            "last" => LastChange(argument, cancellationToken),
            "failure" => Failure(cancellationToken),
            "timeline" => Lines(
                history.GetTimeline(cancellationToken).Take(ShownLines).Reverse().Select(TextOf),
                "Nothing has happened yet."
            ),
            "goto" => GoTo(argument),
            "where" => Lines(
                history.Frames.Reverse().Select(frame => $"  {frame.File}:{frame.Line} in {frame.Function}"),
                "No function is running."
            ),
            "variables" => Variables(argument),
            "output" => string.Join('\n', history.Output.TrimEnd('\n').Split('\n').TakeLast(ShownLines)),
            "help" => string.Join('\n', Commands.Select(command => $"  {command.Use, -24} {command.Meaning}")),
            "quit" => null,
            _ => $"`{word}` is not a command; "
                + (
                    Spelling.Nearest(word, Commands.Select(command => command.Name)) is { } near
                        ? $"did you mean {near}?"
                        : "`help` lists them"
                ),
        };
    }

    /// <summary>Describes the current position.</summary>
    public string Location()
    {
        string at = $"{history.Position}: ";
        string waits = history.IsWaitingForInput ? "  (waiting for input)" : "";
        if (history.Assembly is { } machine)
            return at + (machine.Result.Ended ? $"the program {machine.Result.ToText()}" : machine.Instruction + waits);
        if (history.Frames is not [var frame, ..])
            return at + "no line is running";
        _file = frame.File;
        return at + $"{frame.File}:{frame.Line}  {LinesOf(frame).ElementAtOrDefault(frame.Line - 1)?.Trim()}{waits}";
    }

    private string Step(string argument, StepKind kind, int direction, CancellationToken cancellationToken)
    {
        string[] words = argument.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words is [.., var unit] && IsUnit(unit))
        {
            kind = unit[0] == 'i' ? StepKind.Instruction : kind;
            words = words[..^1];
        }
        int? steps = words is [] ? 1 : SettingFormat.ParseCount(string.Join(' ', words), MaxSteps);
        return steps is { } count
            ? Moved(history.Step(kind, direction * count, cancellationToken))
            : $"`{string.Join(' ', words)}` is not a number from 1 to {MaxSteps}; use `goto` for longer distances";
    }

    private static bool IsUnit(string word) =>
        "instructions".StartsWith(word, StringComparison.Ordinal) || "lines".StartsWith(word, StringComparison.Ordinal);

    private string Moved(bool hasArrived) =>
        (
            hasArrived ? ""
            : history.Position <= history.Start ? "No earlier history is retained.\n"
            : history.Position >= history.End ? "This is the end of the history.\n"
            : "The search stopped here; repeat the command to continue it.\n"
        ) + Location();

    private string GoTo(string argument)
    {
        if (!long.TryParse(argument, NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out long position))
            return "Specify a position, such as `goto 1000`. `timeline` shows where calls start.";
        history.GoTo(position);
        return Moved(position >= history.Start && position <= history.End);
    }

    private string Break(string argument)
    {
        if (argument.Length == 0)
            return Lines(_breakpoints.Select(one => $"{one.File}:{one.Line}"), "No breakpoints.");
        int colon = argument.LastIndexOf(':');
        ReadOnlySpan<char> digits = argument.AsSpan(colon + 1);
        bool isNumber = int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int line);
        bool lacksFile = colon < 0 && _file.Length == 0;
        if (!isNumber || line == 0 || lacksFile)
            return "Specify a line, such as `break cart.py:12`, or `break 12` for the current file.";
        string file =
            colon < 0 || _file.EndsWith($"/{argument[..colon]}", StringComparison.Ordinal) ? _file : argument[..colon];
        var breakpoint = new Breakpoint(file, line);
        if (_breakpoints.Remove(breakpoint))
            return $"Removed the breakpoint at {file}:{line}.";
        _breakpoints.Add(breakpoint);
        return $"Stops before {file}:{line}.";
    }

    private string List() =>
        history.Frames is not [var frame, ..]
            ? "No line is running; `back` moves to the last one."
            : string.Join(
                '\n',
                from line in LinesOf(frame).Index()
                let number = line.Index + 1
                where Math.Abs(number - frame.Line) <= ContextLines
                let arrow = number == frame.Line ? "=>" : "  "
                let mark = _breakpoints.Contains(new(frame.File, number)) ? '*' : ' '
                select $"{arrow}{mark}{number, 4}  {line.Item}".TrimEnd()
            );

    private string LastChange(string path, CancellationToken cancellationToken)
    {
        try
        {
            return history.RunBackToChange(path, FrameOf(path), cancellationToken) is not { } change
                ? $"No change of {path} was found before this position."
                : $"{change.Part ?? path} {(change.IsByLine ? "is changed by this line" : "was set here")}: "
                    + $"{change.Before ?? "(unset)"} -> {change.After ?? "(unset)"}\n{Location()}";
        }
        catch (ArgumentException)
        {
            return "Specify a variable, such as `last total` or `last cart.items['tea']`.";
        }
    }

    private string Failure(CancellationToken cancellationToken)
    {
        TimelineEntry? failed = history
            .GetTimeline(cancellationToken)
            .FirstOrDefault(entry => entry is { Failure: not null, IsStep: false });
        if (failed is null)
            return "The retained history has no failure.";
        history.GoTo(failed, cancellationToken);
        return $"{failed.Failure!.Message}\n{Location()}";
    }

    private string Variables(string path)
    {
        if (history.Assembly is { } machine)
            return CrashReport.RegisterText(machine.Registers.AsSpan(), machine.FloatRegisters.AsSpan()).TrimEnd('\n');
        if (path.Length > 0)
        {
            int? frame = FrameOf(path);
            return Lines(
                TextsOf(history.GetVariables(new VariableQuery(path), frame)),
                $"{path} does not exist, or has no items or attributes."
            );
        }
        IEnumerable<string> locals = history.Frames is [{ IsTopLevel: false }, ..]
            ? TextsOf(history.GetVariables(frame: 0))
            : [];
        return Lines(locals.Concat(TextsOf(history.GetVariables())), "No variables yet.");
    }

    /// <summary>Resolves a name as Python does: a local variable hides a global one.</summary>
    private int? FrameOf(string path) =>
        history.Frames is [{ IsTopLevel: false }, ..]
        && history.GetVariables(frame: 0).Variables.Any(local => local.Name == path.Split('.', '[', '{')[0])
            ? 0
            : null;

    private static IEnumerable<string> TextsOf(VariablePage page) =>
        page
            .Variables.Select(variable => $"{variable.Path} = {variable.Value}")
            .Concat(page.Total > page.Variables.Length ? [$"and {page.Total - page.Variables.Length:N0} more"] : []);

    private static string TextOf(TimelineEntry entry) =>
        $"{entry.Start, 10}  {(entry.IsStep ? "  " : "")}{entry.Name}"
        + (
            entry.HasArguments ? $"({entry.Arguments})"
            : entry.Node is { } node ? $" ({node})"
            : ""
        )
        + (
            entry.Failure is { } failure ? $" raised {failure.Message}"
            : entry.Result is { } result ? $" -> {result}"
            : entry.End is null ? " (in flight)"
            : ""
        );

    private static string[] LinesOf(ProgramFrame frame) =>
        frame.Source.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);

    private static string Lines(IEnumerable<string> lines, string none) =>
        string.Join('\n', lines.DefaultIfEmpty(none));
}
