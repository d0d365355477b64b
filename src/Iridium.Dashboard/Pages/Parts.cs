using System.Globalization;
using Iridium.AspNetCore.Http;
using Iridium.Palladium.Errors;

namespace Iridium.Dashboard.Pages;

/// <param name="Style">Further classes of its cells.</param>
internal sealed record Column<T>(string Heading, Func<T, object?> Cell, string Style = "");

/// <summary>The small pieces that pages share.</summary>
internal static class Parts
{
    /// <summary>A few screens of a table's rows. It also bounds the reads of a page that makes one per row.</summary>
    public const int PageSize = 50;

    /// <summary>About as many screens, for items that take several lines.</summary>
    public const int ShortPageSize = 25;

    public static Html Card(string title, Html content, Html? aside = null) =>
        $"""<section class="card"><header><h2>{title}</h2>{aside}</header>{content}</section>""";

    /// <param name="empty">What to do next if there are no rows.</param>
    /// <param name="columns">
    /// A heading that starts with <c>#</c> is of numbers, and one that starts with <c>~</c> is hidden on a narrow
    /// screen. An empty one is of actions.
    /// </param>
    public static Html Table(Html rows, Html empty, params string[] columns) =>
        rows.IsEmpty
            ? Empty(empty)
            : $"""
                <div class="scroll"><table><thead><tr>{Each(columns, ColumnHeading)}</tr></thead>
                <tbody>{rows}</tbody></table></div>
                """;

    /// <summary>Renders a row for each item. A whole number in a column of numbers gets its separators.</summary>
    public static Html Table<T>(IEnumerable<T> items, Html empty, params Column<T>[] columns)
    {
        Html rows = Each(items, item => $"<tr>{Each(columns, column => Cell(column, column.Cell(item)))}</tr>");
        return Table(rows, empty, [.. columns.Select(column => column.Heading)]);

        static Html Cell(Column<T> column, object? value)
        {
            Html text = column.Heading.Contains('#') ? (Html)$"{value:N0}" : $"{value}";
            return $"""<td class="{StyleOf(column.Heading)} {column.Style}">{text}</td>""";
        }
    }

    private static string StyleOf(string column) =>
        $"{(column.Contains('#') ? "num" : "")} {(column.Contains('~') ? "wide" : "")}";

    private static Html ColumnHeading(string column)
    {
        Html text =
            column.Length == 0 ? (Html)$"""<span class="unseen">Actions</span>""" : $"{column.TrimStart('#', '~')}";
        return $"""<th scope="col" class="{StyleOf(column)}">{text}</th>""";
    }

    /// <summary>The first line of a page: its heading with a badge, and its actions at the end.</summary>
    public static Html TitleBar(object heading, Html badge, Html actions) =>
        $"""<div class="title"><h1>{heading}</h1>{badge}<div class="row end grow">{actions}</div></div>""";

    /// <summary>The heading of one item, after a link to its list.</summary>
    public static Html Breadcrumb(Visit visit, string list, string listTitle, string item) =>
        $"""<span class="muted wide"><a class="muted" href="{visit.Link(list)}">{listTitle}</a> / </span>{item}""";

    /// <summary>The heading of a part of a page, with what that is for.</summary>
    public static Html Heading(string title, object about) =>
        $"""<div class="heading"><h2>{title}</h2>{Remark(about)}</div>""";

    public static Html Anchor(string link, string text) => $"""<a href="{link}">{text}</a>""";

    public static Html LinkButton(string link, string text, string style = "") =>
        $"""<a class="{$"button {style}".TrimEnd()}" href="{link}">{text}</a>""";

    /// <summary>A message of Python or of the service, which is English on any page.</summary>
    public static Html English(string? text) => $"""<span lang="en">{text}</span>""";

    public static Html Muted(string? text) => $"""<span class="muted">{text}</span>""";

    public static Html Remark(object text) => $"""<p class="muted">{text}</p>""";

    /// <summary>A number of failures, which stands out unless it is zero.</summary>
    public static Html ErrorCount(long count) => $"""<span class="{(count > 0 ? "error" : "")}">{count:N0}</span>""";

    public static Html Empty(Html text) => $"""<p class="empty">{text}</p>""";

    /// <summary>A card of names and values. A fact whose value is null is left out.</summary>
    public static Html FactCard(params (string Name, object? Value)[] facts)
    {
        Html rows = Each(facts.Where(fact => fact.Value is not null), fact => Fact(fact.Name, fact.Value));
        return $"""<dl class="card facts">{rows}</dl>""";
    }

    public static Html Fact(string name, object? value) => $"<div><dt>{name}</dt><dd>{value ?? "–"}</dd></div>";

    public static Html Problem(string message, string? details = null)
    {
        Html more = When(!string.IsNullOrEmpty(details), $"<pre>{details}</pre>");
        return $"""<div class="notice bad" role="alert"><strong>{message}</strong>{more}</div>""";
    }

    public static Html Notice(Html text, string tone = "") => $"""<div class="notice {tone}">{text}</div>""";

    public static Html Done(Html text) => Notice(text, "good");

    public static Html Icon(string path) =>
        $"""<svg class="glyph" viewBox="0 0 24 24" aria-hidden="true"><path d="{path}"/></svg>""";

    public static Html Badge(string text, string tone) => $"""<span class="badge {tone}">{text}</span>""";

    public static Html Status(ProgramStatus status) => Badge($"{status}", ToneOf(status));

    /// <summary>Translates a member's name. The list of texts has those of each type that comes here.</summary>
    public static string NameOf(Enum member) => Translate($"{member}");

    public static Html Status(RunStatus status) =>
        Badge(
            NameOf(status),
            status switch
            {
                RunStatus.Succeeded => "good",
                RunStatus.Running => "info",
                RunStatus.Waiting => "warn",
                RunStatus.Failed => "bad",
                _ => "",
            }
        );

    public static string ToneOf(ProgramStatus status) =>
        status switch
        {
            ProgramStatus.Running => "good",
            ProgramStatus.Waiting => "info",
            ProgramStatus.Throttled or ProgramStatus.Restarting or ProgramStatus.Stalled or ProgramStatus.Suspended =>
                "warn",
            ProgramStatus.Faulted or ProgramStatus.Failed or ProgramStatus.Lost => "bad",
            _ => "",
        };

    /// <summary>The console has no page for a program, and names its automation and its subject instead.</summary>
    public static Html ProgramLink(Visit visit, string name) =>
        visit.IsConsole
            ? (Html)$"{PlainName(name)}"
            : When(
                name.Length > 0,
                $"""<a href="{visit.Link("program", ("name", name))}">{Invisible.Escape(name)}</a>"""
            );

    /// <param name="title">That of the automation; null for its name.</param>
    public static string PlainName(string program, string? title = null)
    {
        string[] parts = program.Split('/', 2);
        title ??= parts[0];
        return parts is [_, var subject] && !EventNames.IsOwnKey(subject)
            ? T($"{title} for {Invisible.Escape(subject)}")
            : title;
    }

    public static Html DeploymentLink(Visit visit, string name) =>
        Anchor(visit.Link("deployment", ("name", name)), name);

    /// <summary>Returns a number with its noun, such as "1 program" or "1,200 programs".</summary>
    public static string Count(long count, string noun) => Format($"{count:N0} {(count == 1 ? noun : $"{noun}s")}");

    public static string Compact(double number) =>
        number switch
        {
            < 1e6 => Format($"{number:#,0.#}"),
            < 1e9 => Format($"{number / 1e6:0.#} million"),
            _ => Format($"{number / 1e9:#,0.#} billion"),
        };

    /// <summary>A form that is one button. Its reply goes to the element <c>#result</c>.</summary>
    /// <param name="question">What the user must confirm first; null for nothing.</param>
    public static Html Button(string link, string text, string? question = null, string style = "") =>
        $"""
            <form method="post" action="{link}" {Confirmation(question)}
            data-target="result"><button class="{style}">{text}</button></form>
            """;

    /// <summary>A form that is one button. Its reply opens in a dialog, and usually asks what to do next.</summary>
    public static Html AskButton(string link, string text, string style = "") =>
        $"""<form method="post" action="{link}" data-target="sheet"><button class="{style}">{text}</button></form>""";

    /// <summary>The reply to an <see cref="AskButton"/>.</summary>
    public static Html Question(string title, Html text, Html buttons) =>
        $"""
            <h2>{title}</h2>{text}
            <div class="row end"><form method="dialog"><button>{T("Cancel")}</button></form>{buttons}</div>
            """;

    /// <summary>Where the console shows the outcome of a button. It stays in view on a long page.</summary>
    public static Html Outcome => $"""<div id="result" class="toast" data-keep aria-live="polite"></div>""";

    /// <summary>A form that shows its reply below its button.</summary>
    public static Html ReplyForm(string link, Html fields, string button, string? question = null, string style = "") =>
        $"""
            <form class="call" method="post" action="{link}" {Confirmation(question)}>{fields}
            <button class="{style}">{button}</button><div class="reply" data-keep aria-live="polite"></div></form>
            """;

    public static Html Confirmation(string? question) => When(question is not null, $"data-confirm=\"{question}\"");

    public static Html TextField(string label, string name, string placeholder = "", Html? attributes = null) =>
        $"""
            <label class="grow">{label} <input name="{name}" placeholder="{placeholder}" autocomplete="off"
            {attributes}></label>
            """;

    /// <summary>Keeps a page's tenant when a form replaces its query.</summary>
    public static Html TenantField(Visit visit) =>
        When(
            visit.Caller.Tenant != ProgramId.DefaultTenant,
            $"""<input type="hidden" name="tenant" value="{visit.Caller.Tenant}">"""
        );

    public static Html NoteField(string placeholder) =>
        TextField(T("Note"), "note", placeholder, $"maxlength=\"{DeployOptions.MaxNoteLength}\"");

    /// <summary>Links to the first and the next page of a list.</summary>
    /// <param name="next">The parameter's value for the next page; null if this is the last.</param>
    public static Html Pager(Visit visit, string parameter, object? next)
    {
        Html first = visit.Text(parameter) is null ? None : LinkButton(visit.LinkWith(), T("First page"));
        string link = visit.LinkWith((parameter, next));
        Html more = When(next is not null, $"""<a class="button" rel="next" href="{link}">{T("Next page")}</a>""");
        return $"""<div class="row end pager">{first} {more}</div>""";
    }

    /// <summary>Reads one page of a list that continues at the parameter <c>after</c>.</summary>
    public static async Task<(List<T> Items, Html Pager)> ReadPageAsync<T>(
        Visit visit,
        IAsyncEnumerable<T> list,
        int size,
        Func<T, object> positionOf
    )
    {
        List<T> items = await list.Take(size + 1).ToListAsync(visit.Cancellation);
        return ([.. items.Take(size)], Pager(visit, "after", items.Count > size ? positionOf(items[size - 1]) : null));
    }

    /// <summary>A link that the script follows without loading a new document.</summary>
    public static Html SoftButton(string link, string text) =>
        $"""<a class="button small" data-soft href="{link}">{text}</a>""";

    /// <summary>A filter that can be chosen, with the number of items that it would show.</summary>
    public static Html CountChip(string link, object label, long count, bool isCurrent, string tone = "") =>
        $"""<a class="chip {tone}" href="{link}" aria-current="{isCurrent}">{label} <strong>{count:N0}</strong></a>""";

    /// <param name="link">The page without this filter.</param>
    public static Html FilterChip(string link, string text) =>
        $"""<a class="chip" aria-current="true" href="{link}" title="{T("Remove this filter")}">{text} ×</a>""";

    public static Html ScopeChip(Visit visit) =>
        (visit.Text("program") ?? visit.Text("deployment")) is { } scope
            ? FilterChip(visit.Link(visit.Path), T($"Of {scope}"))
            : None;

    /// <summary>The script rewrites the text as a distance from now.</summary>
    public static Html Time(DateTimeOffset? time) =>
        time is { } known
            ? $"""<time datetime="{known.UtcDateTime:O}">{known.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC</time>"""
            : Muted("–");

    /// <summary>
    /// A timeline is ordered by the ends of its entries, so the times of their starts would look unsorted.
    /// </summary>
    public static Html Time(TimelineEntry entry) => Time(entry.Time + entry.Duration.GetValueOrDefault());

    public static Html VersionBadge(Deployment current) => Badge($"v{current.Version}", "info");

    /// <summary>
    /// Returns the version that has been deployed since a program failed, and may have fixed the cause; null if there
    /// is none.
    /// </summary>
    public static async Task<int?> FindLaterVersionAsync(Visit visit, ProgramId program, ProgramFailure failure) =>
        program.Node is null
        && await visit.Client.GetDeploymentAsync(program.Deployment, visit.Cancellation) is { Version: > 1 } current
        && current.DeployedAt > failure.Time
            ? current.Version
            : null;

    public static string Duration(TimeSpan time) =>
        time switch
        {
            { TotalMilliseconds: < 1 } => T("<1 ms"),
            { TotalSeconds: < 1 } => T($"{time.TotalMilliseconds:0} ms"),
            { TotalMinutes: < 2 } => T($"{time.TotalSeconds:0.#} s"),
            { TotalHours: < 2 } => T($"{time.TotalMinutes:0} min"),
            { TotalDays: < 2 } => T($"{time.TotalHours:0.#} h"),
            _ => T($"{time.TotalDays:0.#} days"),
        };

    /// <summary>Says a length of time in its two largest units, such as "1 day 12 hours".</summary>
    public static string InWords(TimeSpan time) => new BacktestSummary(Words.Of).Of(time);

    public static string Bytes(long bytes) =>
        bytes switch
        {
            < 1 << 20 => T($"{bytes / 1024.0:0} KiB"),
            < 1 << 30 => T($"{bytes / 1048576.0:0.#} MiB"),
            _ => T($"{bytes / 1073741824.0:0.#} GiB"),
        };

    public static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
