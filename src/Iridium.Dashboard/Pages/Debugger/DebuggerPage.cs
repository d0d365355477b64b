using System.Collections.Immutable;
using System.Globalization;
using Iridium.Runtime.Debugger;
using Iridium.Runtime.Runs;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// The time-travel debugger. Its whole state is its address: the position, the frame and the breakpoints. Each command
/// is a link that adds <c>do</c>, and the reply names the address of the place that it led to.
/// </summary>
/// <param name="program">Null for a copy in a backtest.</param>
internal sealed class DebuggerPage(Visit visit, ProgramDescription? program, HistoryHandle history)
{
    /// <summary>A longer file is shown only around the current line.</summary>
    private const int MaxLines = 2000;

    /// <summary>Each line links to an address with all breakpoints, so a long address leaves room for fewer.</summary>
    private const int MaxLinkCharacters = 400_000;

    /// <summary>Bounds the page's size, because each command's link repeats all breakpoints.</summary>
    private const int MaxBreakpoints = 100;

    /// <summary>Keeps deep recursion from filling the page with its call stack.</summary>
    private const int MaxFrames = 50;

    /// <summary>Gives context on each side of the position without listing the whole timeline.</summary>
    private const int NearbyCalls = 4;

    private static (string Command, string Title, string Key, string Cap, string Icon)[] Commands =>
        [
            ("reverse", T("Run back"), "R", "R", "M5 5v14M19 5l-10 7 10 7z"),
            ("previous", T("Back over"), "ArrowUp", "↑", "M20 16a8 8 0 0 0-15-4M4 6v6h6M12 18v.01"),
            ("back", T("Step back"), "ArrowLeft", "←", "M19 12H5m6-6-6 6 6 6"),
            ("step", T("Step into"), "ArrowRight", "→", "M5 12h14m-6-6 6 6-6 6"),
            ("next", T("Step over"), "ArrowDown", "↓", "M4 16a8 8 0 0 1 15-4m1-6v6h-6M12 18v.01"),
            ("out", T("Step out"), "O", "O", "M12 15V4M7 9l5-5 5 5M12 20v.01"),
            ("continue", T("Continue"), "C", "C", "M19 5v14M5 5l10 7-10 7z"),
        ];

    /// <summary>Stands where a notice would, so that the source does not jump from one step to the next.</summary>
    private static Html Hint =>
        Notice(
            H(
                $"Press ← and → to step. "
                    + $"Choose a line's number for a breakpoint, or a variable's clock to find its last change."
            ),
            "muted"
        );

    private readonly Breakpoint[] _breakpoints =
    [
        .. BreakpointsOf(visit).Select(one => Parse((string)one.Value!)).OfType<Breakpoint>(),
    ];

    /// <summary>What the reader calls the program.</summary>
    public required string Name { get; init; }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        ProgramDescription? program = await visit.DescribeDebuggedAsync();
        // Going forward must reach what the program has done since the history was loaded.
        long? needed = visit.Text("do") is "continue" or "failure" or "run"
            ? null
            : visit.Number("end") ?? visit.Number("at");
        string name = program?.Id.Name ?? T("a draft");
        if (program is not null && visit.IsConsole)
            name = PlainName(name, await AutomationView.ReadTitleAsync(visit, name.Split('/')[0]));
        Html content = await visit.UseHistoryAsync(program, needed, history =>
            new DebuggerPage(visit, program, history) { Name = name }.Render()
        );
        return Layout.Render(visit, T($"Debug {name}"), visit.IsConsole ? "activity" : "programs", content);
    }

    public static IEnumerable<(string Name, object? Value)> BreakpointsOf(Visit visit) =>
        visit.Context.Request.Query["break"].TakeLast(MaxBreakpoints).Select(value => ("break", (object?)value));

    private static Breakpoint? Parse(string text) =>
        text.LastIndexOf(':') is > 0 and var colon
        && int.TryParse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture, out int line)
            ? new Breakpoint(text[..colon], line)
            : null;

    private Html Render()
    {
        Html notice = Move();
        ImmutableArray<ProgramFrame> frames = history.Frames;
        int selected = visit.Text("do") is null
            ? Math.Clamp(visit.Count("frame") ?? 0, 0, Math.Max(0, frames.Length - 1))
            : 0;
        ProgramFrame? frame = frames.ElementAtOrDefault(selected);
        string place = Link(_breakpoints, ("frame", selected == 0 ? null : selected));
        visit.SetLocation(place);
        var variables = new VariablesView(visit, program, history.Position);
        Html source = frame is null ? Card(T("Source"), NoLine()) : Card($"{frame.File}:{frame.Line}", Source(frame));
        Html locals = frame is { IsTopLevel: false } ? Locals(variables, selected) : None;
        Html globals = variables.Render(history.GetVariables(), T("No variable has a value yet."));
        return $"""
            {Heading(frame)}
            {Toolbar()}
            <div id="notice" aria-live="polite">{(notice.IsEmpty ? Hint : notice)}</div>
            <div class="columns debugger" data-place="{place}">
              <div>{source}
                <div class="late">{Output()}</div></div>
              <div><div id="locals">{locals}</div>
                <div id="globals">{Card(visit.IsConsole ? T("Variables") : "Program variables", globals)}</div>
                {CallStack(frames, selected)}
                {Card(visit.IsConsole ? T("Runs") : "Calls", Calls())}</div>
            </div>
            """;
    }

    private Html Heading(ProgramFrame? frame)
    {
        if (program is null)
            return TitleBar(T("Debugger"), Muted(T("A run of the draft. Nothing was changed or sent.")), None);
        string parent = visit.Link(
            visit.IsConsole ? "automation" : "program",
            ("name", visit.IsConsole ? program.Deployment : program.Id.Name)
        );
        string editor = visit.Link(
            "editor",
            ("name", program.Deployment),
            ("file", frame?.File),
            ("line", frame?.Line)
        );
        bool canEdit = visit.Can(IridiumRoles.Deploy) && program.Deployment.Length > 0;
        return $"""
            <div class="title">
              <h1><a class="muted" href="{parent}">{Name}</a> <span class="muted">/</span> {T("Debugger")}</h1>
              <span class="muted">{T($"A copy on version {history.Version}.")}<span
                class="wide"> {T("Nothing is changed or sent.")}</span></span>
              <div class="row end grow">{(canEdit ? LinkButton(editor, T("Edit the code")) : None)}</div></div>
            """;
    }

    private Html Toolbar()
    {
        Html buttons = Each(Commands, command => $"""
                <a class="button" data-soft data-command="{command.Command}" data-key="{command.Key}"
                  aria-keyshortcuts="{command.Key}" href="{Link(_breakpoints, ("do", command.Command))}"
                  title="{command.Title} ({command.Cap})"
                  aria-label="{command.Title}">{Icon(command.Icon)}<span>{command.Title}</span></a>
                """);
        string seek = visit.LinkInto("debug", program, [("do", "seek"), .. BreakpointsOf(visit)]);
        return $"""
            <div class="card toolbar"><div class="row" role="group" aria-label="{T("Steps")}">{buttons}</div>
              <input class="grow" type="range" min="{history.Start}" max="{history.End}" value="{history.Position}"
                aria-label="{T("Position in the history")}" data-seek="{seek}"></div>
            """;
    }

    private Html Output()
    {
        if (history.Output.Length == 0)
            return None;
        string tail = visit.Wording.Of(history.Output[^Math.Min(history.Output.Length, 4000)..]);
        return Card(T("Output so far"), $"""<div class="output" tabindex="0"><pre>{tail}</pre></div>""");
    }

    private Html Locals(VariablesView variables, int frame)
    {
        VariablesView view = variables with { Frame = frame };
        Html tree = view.Render(history.GetVariables(frame: frame), T("No local variable has a value yet."));
        return Card(T("Local variables"), tree);
    }

    private Html CallStack(ImmutableArray<ProgramFrame> frames, int selected)
    {
        Html rows = Each(frames.Take(MaxFrames).Index(), one => FrameRow(one.Index, one.Item, selected));
        return frames.IsEmpty ? None : Card(T("Call stack"), $"""<ol class="list">{rows}</ol>""");
    }

    /// <summary>Goes to the address's position, and performs its command.</summary>
    /// <returns>What the user should know about the outcome.</returns>
    private Html Move()
    {
        string? command = visit.Text("do");
        long? at = visit.Number("at");
        CancellationToken token = visit.Cancellation;
        if (command == "failure")
            return Open(entry => entry is { Failure: not null, IsStep: false }, at);
        // A key is negative, and the numbers in an address are not.
        if (command == "run" && ~visit.Number("run") is { } run)
            return Open(entry => !entry.IsStep && entry.Call == ProgramRun.CallOf(run), at);
        if (command == "entry")
            return Open(entry => entry.Start == at && entry.End == visit.Number("end"), at);
        history.GoTo(at ?? history.End);
        if (command == "change")
            return LastChange(visit.Text("path") ?? "");
        bool hasArrived = command switch
        {
            "reverse" or "continue" => history.RunToBreakpoint(_breakpoints, backward: command == "reverse", token),
            "previous" or "next" => history.Step(StepKind.Over, command == "next" ? 1 : -1, token),
            "back" or "step" => history.Step(StepKind.Into, command == "step" ? 1 : -1, token),
            "out" => history.Step(StepKind.Out, 1, token),
            _ => !(at < history.Start),
        };
        string? end =
            hasArrived ? null
            : history.Position <= history.Start ? T("This is the start of the retained history.")
            : history.Position >= history.End ? T("This is the end of the history.")
            : T("The search stopped here. Repeat the command to continue it.");
        // Between calls there is no line to show.
        if (history.Frames.IsEmpty)
            history.Step(StepKind.Into, history.Position >= history.End ? -1 : 1, token);
        return When(end is not null, $"""<div class="notice">{end}</div>""");
    }

    private Html Open(Func<TimelineEntry, bool> isWanted, long? at)
    {
        if (history.GetTimeline(visit.Cancellation).FirstOrDefault(isWanted) is not { } entry)
        {
            history.GoTo(at ?? history.End);
            Html missing =
                visit.Text("do") == "run"
                    ? H($"The retained history has no such run.")
                    : H($"The retained history has no failed call.");
            return When(at is null, Notice(missing));
        }
        history.GoTo(entry, visit.Cancellation);
        if (entry.Failure is not { } failure)
            return None;
        Html text = H(
            $"<strong>{visit.Wording.Of(failure)}</strong> was raised by this line, in {Waterfall.TextOf(entry)}, "
                + $"{Time(failure.Time)}. To find where a value came from, use the clock next to its variable."
        );
        return Notice(text, "bad");
    }

    private Html LastChange(string path)
    {
        if (history.RunBackToChange(path, visit.Count("frame"), visit.Cancellation) is not { } change)
            return Notice(H($"No earlier change of <code>{path}</code> was found in the retained history."));
        Html name = $"<code>{change.Part ?? path}</code>";
        Html before = $"<code>{change.Before}</code>";
        Html after = $"<code>{change.After ?? T("nothing")}</code>";
        Html text = (change.IsByLine, change.Before) switch
        {
            (true, null) => H($"This line changes {name} to {after}."),
            (true, _) => H($"This line changes {name} from {before} to {after}."),
            (false, null) => H($"An argument, an upgrade or a restore has set {name} to {after}."),
            _ => H($"An argument, an upgrade or a restore has set {name} from {before} to {after}."),
        };
        return Notice(text, "info");
    }

    private Html NoLine() =>
        history.Assembly is not null
            ? Empty(H($"This is assembly. Step through it with !debug in the shell."))
            : Empty(H($"No line is running at this position."));

    private Html Source(ProgramFrame frame)
    {
        var source = new SourceLines(frame.Source);
        int linkLength = Link([.. _breakpoints, new(frame.File, frame.Line)], ("frame", null)).Length;
        int count = Math.Clamp(MaxLinkCharacters / linkLength, 2, MaxLines);
        IEnumerable<int> shown = source
            .Range(Math.Max(0, frame.Line - count / 2), source.Count)
            .SkipWhile(index => source[index].IsEmpty)
            .Take(count);
        Html lines = Each(shown, index => SourceLine(frame, index + 1, source[index]));
        return $"""<div class="source" data-python>{lines}</div>""";
    }

    private Html SourceLine(ProgramFrame frame, int number, ReadOnlyMemory<char> text)
    {
        var here = new Breakpoint(frame.File, number);
        bool isSet = _breakpoints.Contains(here);
        bool isCurrent = number == frame.Line;
        string toggle = Link(
            isSet ? _breakpoints.Except([here]) : [.. _breakpoints, here],
            ("frame", visit.Text("do") is null ? visit.Count("frame") : null)
        );
        string label = isSet ? T($"Remove the breakpoint at line {number}") : T($"Set a breakpoint at line {number}");
        Html gutter = $"""
            <a class="number {(isSet ? "set" : "")}" data-soft href="{toggle}"
              aria-label="{label}"
              tabindex="{(isCurrent || isSet ? 0 : -1)}">{number}</a>
            """;
        string style = isCurrent ? "current" : "";
        return $"""<div class="line {style}" data-line="{number}">{gutter}<code>{text}</code></div>""";
    }

    private Html FrameRow(int index, ProgramFrame frame, int selected) =>
        $"""
            <li aria-current="{index == selected}"><a data-soft href="{Link(_breakpoints, ("frame", index))}">
            <code class="grow">{frame.Function}</code><span class="muted">{frame.File}:{frame.Line}</span></a></li>
            """;

    /// <summary>The calls around the position, so that a step into an earlier one shows which that is.</summary>
    private Html Calls()
    {
        var later = new Queue<TimelineEntry>();
        List<TimelineEntry> earlier = [];
        foreach (TimelineEntry entry in history.GetTimeline(visit.Cancellation))
        {
            if (entry.IsStep || entry.Kind is TimelineEntryKind.Input or TimelineEntryKind.Move)
                continue;
            if (entry.Start >= history.Position && entry.Start > history.Start)
                later.Enqueue(entry);
            else
                earlier.Add(entry);
            if (later.Count == NearbyCalls)
                later.Dequeue();
            if (earlier.Count == NearbyCalls)
                break;
        }
        TimelineEntry? current = earlier.Where(entry => !(entry.End < history.Position)).MaxBy(entry => entry.Start);
        Html rows = Each(later.Concat(earlier), entry => CallRow(entry, ReferenceEquals(entry, current)));
        return $"""<ol class="list" id="calls">{rows}</ol>""";
    }

    private Html CallRow(TimelineEntry entry, bool isCurrent)
    {
        string link = visit.LinkInto(
            "debug",
            program,
            [("do", "entry"), ("at", entry.Start), ("end", entry.End), .. BreakpointsOf(visit)]
        );
        string style = entry.Failure is null ? "" : "error";
        return $"""
            <li aria-current="{isCurrent}"><a data-soft href="{link}">
              <code class="grow clip {style}">{Waterfall.TextOf(entry)}</code>{Time(entry)}</a></li>
            """;
    }

    private string Link(IEnumerable<Breakpoint> breakpoints, (string, object?) more) =>
        visit.LinkInto(
            "debug",
            program,
            [("at", history.Position), more, .. breakpoints.Select(one => ("break", (object?)$"{one.File}:{one.Line}"))]
        );
}
