using Iridium.Actors.Features.Events;
using Iridium.Palladium;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// The editor of a deployment's files. Its script, <c>editor.js</c>, saves the draft and adds it to each of the page's
/// forms, which <see cref="DraftActions"/> answers.
/// </summary>
internal static class EditorPage
{
    /// <summary>Vendored packages can have hundreds of files, so the others are loaded when they are opened.</summary>
    private const int MaxTabs = 8;

    /// <summary>Run offers a few events of each type, from among the latest of the log.</summary>
    private const int RecentEvents = 200,
        EventsPerType = 3;

    private static string AboutPlan =>
        T("The plan shows what this code would have done with your recent events. You deploy from there.");

    private static string AboutRecipe =>
        T(
            "This is a recipe. If you deploy a change to its code, it becomes your own, and no longer gets the "
                + "recipe's updates. Changing a setting does not do that."
        );

    /// <summary>The first script if the product declares no events.</summary>
    private const string Schedule = """
        from iridium import on


        @on(cron="0 9 * * *", tz="UTC")
        def every_morning(event):
            # What you print appears under Activity.
            print("Good morning")

        """;

    public static async Task<Html> RenderAsync(Visit visit)
    {
        string? name = visit.Text("name");
        IReadOnlyList<PythonModule> modules = await visit.Client.GetStubsAsync(visit.Cancellation);
        IReadOnlyList<EventDeclaration> declared = visit.Client.ListEventTypes();
        string item = visit.IsConsole ? "automation" : "deployment";
        (int version, ProgramSource source) = await Draft.LoadOriginalAsync(visit)
            ?? (0, new ProgramSource(TemplateFor(visit, declared), $"{name ?? "main"}.py"));
        (string, object?)[] target = [("name", name), ("version", version)];
        string parent = version == 0 ? visit.Link("automations") : visit.Link(item, ("name", name));
        string newTitle = visit.IsConsole ? T("New automation") : "New deployment";
        string parentTitle = name ?? T("Automations");
        if (visit.IsConsole && name is not null)
            parentTitle = await AutomationView.ReadTitleAsync(visit, name);
        Html stubs = Each(modules, stub => Text("data-stub", stub.File, stub.Text));
        bool isRecipe =
            version > 0 && await visit.Client.GetDeploymentAsync(name!, visit.Cancellation) is { Recipe: not null };
        Html reference = ReferenceCard(visit, declared);
        Html actions = visit.CanDraft
            ? $"""
                {DeployCard(visit, target)}{reference}
                {await TrialCardAsync(visit, declared, target)}{TestCard(visit, target)}
                """
            : (Html)$"{Card(T("Deploy"), Empty(H($"You can read these files, but not deploy them.")))}{reference}";
        Html content = $"""
            <link rel="stylesheet" href="{Assets.Link("editor.css")}">
            <link rel="stylesheet" href="{Assets.Link("monaco/editor.main.css")}">
            <div class="title"><h1><a class="muted" href="{parent}">{parentTitle}</a>
              <span class="muted">/</span> {(version == 0 ? newTitle : T($"Edit version {version}"))}</h1></div>
            {When(isRecipe && visit.CanDraft, Notice($"{AboutRecipe}", "warn"))}
            {await EditorDraft.RenderAsync(visit, version, source)}<div id="unsaved" aria-live="polite"></div>
            <div class="columns"><div>{Workspace(visit, source, target)}</div><div>{actions}</div></div>
            <dialog id="naming" aria-label="{T("New file")}"><form method="dialog" class="call">
              <label class="grow">{T("Path of the new file")} <input name="path" required autocomplete="off"
                placeholder="test_prices.py" pattern="([A-Za-z_]\w*/)*[A-Za-z_]\w*\.py"
                title="{T("A name that can be imported, such as prices.py")}"></label>
              <button class="primary">{T("Create")}</button>
              <button type="button" id="cancel-naming">{T("Cancel")}</button></form></dialog>
            {stubs}
            <script defer src="{Assets.Link("purify.min.js")}"></script>
            <script defer src="{Assets.Link("monaco/loader.js")}"></script>
            <script defer src="{Assets.Link("completion.js")}"></script>
            <script defer src="{Assets.Link("editor.js")}"></script>
            """;
        return Layout.Render(visit, name is null ? newTitle : T($"Edit {parentTitle}"), "automations", content);
    }

    /// <summary>
    /// Returns the first script for the event that the address names, or else for the first declared one.
    /// </summary>
    private static string TemplateFor(Visit visit, IReadOnlyList<EventDeclaration> declared)
    {
        if (visit.Text("event") is not { } type)
            return declared is [var first, ..] ? first.FirstScript : Schedule;
        return EventNames.IsType(type)
            ? FirstScripts.For(type, visit.Client.HostFunctions)
            : throw new BadHttpRequestException("'event' must be one type of events, such as invoice.paid.");
    }

    /// <summary>Lists the product's events. The script adds their fields, and the functions, from the stubs.</summary>
    private static Html ReferenceCard(Visit visit, IReadOnlyList<EventDeclaration> declared)
    {
        Html insert = When(visit.CanDraft, $"""<button class="small" type="button">{T("Add a handler")}</button>""");
        Html events = Each(declared, one => $"""
                <details class="function" data-event="{one.Type}"><summary><code>{one.Type}</code></summary>
                  <div class="about">{When(one.Description.Length > 0, $"<p>{one.Description}</p>")}
                    <dl></dl>{insert}</div></details>
                """);
        Html lists = $"""
            <div id="reference">{When(declared.Count > 0, $"<h3>{T("Events")}</h3>{events}")}
              <div id="functions" hidden><h3>{T("Functions")}</h3></div>
              <p class="empty">{T("This product declares no events or functions.")}</p></div>
            """;
        return Card(T("Events and functions"), lists);
    }

    private static Html Workspace(Visit visit, ProgramSource source, (string, object?)[] target)
    {
        string[] others = [.. Draft.OtherFilesOf(source)];
        string? opened = Array.Find(others, path => path == visit.Text("file"));
        IEnumerable<string> own = others.Where(path => path.Split('/') is [_] or ["tests", ..]).Take(MaxTabs - 1);
        string[] tabs = [.. opened is null ? own : own.Union([opened])];
        Html rest = Each(others.Except(tabs), path => $"<option>{path}</option>");
        Html picker = When(
            !rest.IsEmpty,
            $"""
            <select id="other-files" aria-label="{T("Open another file")}">
              <option value="">{T("More files")}</option>{rest}</select>
            """
        );
        Html changes = When(
            visit.CanDraft,
            $"""
            <button class="small" id="new-file">{T("New file")}</button>
            <button class="small" id="remove-file" hidden>{T("Remove")}</button>
            <button class="small" id="show-changes" aria-pressed="false">{T("Changes")}</button>
            """
        );
        Html texts = Each(tabs, path => Text("data-file", path, Draft.TextOf(source, path)));
        return $"""
            <section class="card" id="workspace" aria-label="{T("Files")}" data-opened="{opened}"
              data-line="{visit.Count("line")}" data-editable="{visit.CanDraft}"
              data-page="{visit.Link("editor", target)}" data-check="{visit.Link("check", target)}"
              data-save="{visit.Link("save-draft", target)}"
              data-monaco="{Assets.Link("monaco")}" data-worker="{Assets.MonacoModule("editor.worker")}"
              data-api="{Assets.MonacoModule("editor.api")}" data-grammar="{Assets.MonacoModule("python")}">
              <header><div id="tabs" role="group" aria-label="{T("Open files")}"></div>{picker}{changes}</header>
              <div class="monaco" id="code"></div><div class="monaco" id="changes" hidden></div>
              <footer class="muted wide">{T("Ctrl+Space completes. Ctrl+M lets Tab leave the editor.")}
                {T("F1 lists all commands.")}</footer>
              {Text("data-main", source.File, source.Text)}{texts}
            </section>
            """;
    }

    /// <remarks>A browser drops the line break that follows the tag.</remarks>
    private static Html Text(string attribute, string path, string text) =>
        $"<textarea hidden {attribute}=\"{path}\">\n{text}</textarea>";

    /// <param name="reply">The id of the element that shows the form's reply.</param>
    private static Html DraftForm(string link, string reply, Html fields) =>
        $"""
            <form class="call" method="post" action="{link}" data-target="{reply}" data-draft>{fields}
            <div class="reply" id="{reply}" aria-live="polite"></div></form>
            """;

    private static Html DeployCard(Visit visit, (string, object?)[] target)
    {
        Html name = visit.Text("name") is null
            ? TextField(T("Name"), "deployment", T("Such as reminders"), $"required")
            : None;
        Html fields = $"""
            <div class="reply" id="problems" aria-live="polite"></div>{name}{NoteField(T("What changes, and why"))}
            <button id="show-plan" data-progress="planning">{T("Show the plan")}</button>
            {When(visit.IsConsole, $"""<p class="muted hint">{AboutPlan}</p>""")}
            <div class="row" id="planning" hidden>
              <progress class="grow" aria-label="{T("Progress of the plan")}"></progress>
              <button type="button">{T("Cancel")}</button></div>
            """;
        return Card(T("Deploy"), DraftForm(visit.Link("plan", target), "plan", fields));
    }

    private static async Task<Html> TrialCardAsync(
        Visit visit,
        IReadOnlyList<EventDeclaration> declared,
        (string, object?)[] target
    )
    {
        List<LoggedEvent> recent = await visit
            .ListLatestEvents(new())
            .Take(RecentEvents)
            .Where(one => !visit.IsConsole || !EventNames.IsSystem(one.Type))
            .ToListAsync(visit.Cancellation);
        Html logged = Each(recent.GroupBy(one => one.Type).SelectMany(same => same.Take(EventsPerType)), one =>
            $"""<option value="{one.Id}">{one.Type} {one.Subject}</option>"""
        );
        string label = T("A logged event's id, or a type for a sample");
        Html samples = Each(declared, one => $"""<option value="{one.Type}">{T("A sample")}</option>""");
        Html fields = $"""
            {TextField(label, "event", T("A sample"), $"list=\"events\"")}
            <datalist id="events">{samples}{logged}</datalist>
            <label class="grow whole">{T("The sample's data as JSON")}
            <input name="data" placeholder="{T("From its declared type")}" autocomplete="off"
              spellcheck="false"></label>
            <button>{T("Run")}</button>
            """;
        Html form = DraftForm(visit.Link("try", target), "trial", fields);
        return Card(T("Run on one event"), form, Muted(T("Nothing is changed or sent")));
    }

    private static Html TestCard(Visit visit, (string, object?)[] target) =>
        Card(
            T("Tests"),
            DraftForm(visit.Link("test", target), "tests", $"<button>{T("Run the tests")}</button>"),
            $"""<span class="muted">{H($"The files <code>test_*.py</code>, with a simulated clock")}</span>"""
        );
}
