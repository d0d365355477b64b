using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>A part of a program's timeline as bars on one time axis, with each step under its call.</summary>
/// <remarks>The bars are SVG, because the content security policy allows no style attributes.</remarks>
/// <param name="entries">At least one, latest first.</param>
internal sealed class Waterfall(Visit visit, ProgramDescription program, IEnumerable<TimelineEntry> entries)
{
    private readonly TimelineEntry[] _entries = [.. entries.Reverse().OrderBy(entry => entry.Start)];
    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;

    private TimeAxis Axis => field ??= new(_entries.Select(entry => entry.Time).Concat(_entries.Select(EndOf)));

    public static string TextOf(TimelineEntry entry) =>
        entry.HasArguments ? $"{entry.Name}({entry.Arguments})" : entry.Name;

    public Html Render()
    {
        ILookup<TimelineEntry?, TimelineEntry> children = _entries.ToLookup(ParentOf);
        Html rows = Each(children[null], root =>
            $"{Row(root, isNested: false)}{Each(children[root], step => Row(step, isNested: true))}"
        );
        return $"""
            <div class="scale"><span class="axis"><span>{Period.Clock(Axis.Start)}</span>
            {When(Axis.IsShortened, $"<span>long pauses are shortened</span>")}
            <span>+{Duration(Axis.Length)}</span></span></div>
            <ol class="timeline">{rows}</ol>
            """;
    }

    private static string KindOf(TimelineEntry entry) =>
        entry.Kind switch
        {
            TimelineEntryKind.TopLevel => "Start",
            TimelineEntryKind.HostCall => "Host",
            TimelineEntryKind.ProgramCall => "Program",
            var other => $"{other}",
        };

    /// <returns>Null for a step of a background task, or one whose call is on another page.</returns>
    private TimelineEntry? ParentOf(TimelineEntry step)
    {
        if (!step.IsStep)
            return null;
        IEnumerable<TimelineEntry> earlier = _entries.Where(entry => !entry.IsStep && entry.Start <= step.Start);
        return step.Call is null
            ? earlier.LastOrDefault(entry => entry.Kind == TimelineEntryKind.TopLevel && !(entry.End <= step.Start))
            : earlier.LastOrDefault(entry => entry.Call == step.Call);
    }

    private bool IsInFlight(TimelineEntry entry) => entry.End is null && !program.HasEnded;

    private TimeSpan? DurationOf(TimelineEntry entry) =>
        IsInFlight(entry) && _now > entry.Time ? _now - entry.Time : entry.Duration;

    private DateTimeOffset EndOf(TimelineEntry entry) => entry.Time + DurationOf(entry).GetValueOrDefault();

    private Html Row(TimelineEntry entry, bool isNested)
    {
        string text = entry.Kind == TimelineEntryKind.Move ? MoveText(entry) : TextOf(entry);
        Html name = entry.Program is { Length: > 0 } callee
            ? $"""
                <a class="callee clip" href="{visit.Link("program", ("name", callee))}"
                  title="Open {callee}"><code>{text}</code></a>
                """
            : (Html)$"""<code class="clip">{text}</code>""";
        Html outcome =
            entry.Failure is { } failure ? $"""<span class="error clip">{visit.Wording.Of(failure)}</span>"""
            : IsInFlight(entry) ? Badge(entry.IsStep ? "Waiting" : "In flight", "warn")
            : entry.End is null ? Badge("Unfinished", "warn")
            : When(entry.Result is not (null or "None"), $"""<code class="muted clip">→ {entry.Result}</code>""");
        string state =
            entry.Failure is not null ? "failed"
            : IsInFlight(entry) ? "open"
            : "";
        TimeSpan? duration = DurationOf(entry);
        double left = Axis.PlaceOf(entry.Time);
        double width = Math.Max(0.1, Axis.PlaceOf(EndOf(entry)) - left);
        string debug = visit.Link("debug", program.Id, ("do", "entry"), ("at", entry.Start), ("end", entry.End));
        return $"""
            <li class="is-{KindOf(entry).ToLowerInvariant()} {state} {(isNested ? "nested" : "")}">
              <span class="what"><span class="kind">{KindOf(entry)}</span>
                <span class="grow">{name}{outcome}</span>{CopyButton(entry)}</span>
              <a class="bar" href="{debug}"
                title="Began {entry.Time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC"
                aria-label="Debug {text}">
                <svg aria-hidden="true"><rect x="{left:0.##}%" width="{width:0.##}%" y="3" height="8"/></svg></a>
              <span class="muted num">{(duration is { } known ? Duration(known) : "")}</span></li>
            """;
    }

    /// <summary>The whole row is a link, so its text cannot be selected.</summary>
    private static Html CopyButton(TimelineEntry entry)
    {
        string text = entry.Result is null ? TextOf(entry) : $"{TextOf(entry)} → {entry.Result}";
        Html icon = Icon("M9 9h11v11H9zM5 15H4V4h11v1");
        return When(
            entry.HasArguments,
            $"""
            <button class="copy" data-copy="{text}" title="Copy"
              aria-label="Copy {entry.Name} with its arguments and result">{icon}</button>
            """
        );
    }

    /// <summary>An identity that is bound to a tenant is shown nothing about the cluster's nodes.</summary>
    private string MoveText(TimelineEntry move) =>
        (visit.SeesCluster, move.Name) switch
        {
            (false, _) => move.Name,
            (true, "recovered") => $"recovered on {move.Node} after a node failure",
            _ => $"moved to {move.Node}",
        };
}
