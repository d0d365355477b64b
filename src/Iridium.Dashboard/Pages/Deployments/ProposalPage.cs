using Iridium.Actors.Features.Deployments;
using Iridium.Client.Http;
using Iridium.Palladium;
using Iridium.Palladium.Analysis;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>Shows a stored draft to the person who decides on it. Only the note is the author's own account.</summary>
internal static class ProposalPage
{
    /// <summary>Lists the drafts, including those whose automations do not exist yet.</summary>
    /// <param name="only">The name of the one automation whose draft is wanted; null for all.</param>
    public static async Task<Html> RenderListAsync(Visit visit, string? only = null)
    {
        int skip = visit.Count("drafts") ?? 0;
        List<DraftSummary> drafts = await visit
            .Client.ListDraftsAsync(only, visit.Cancellation)
            .Skip(skip)
            .Take(ShortPageSize + 1)
            .ToListAsync(visit.Cancellation);
        Html rows = await EachAsync(drafts.Take(ShortPageSize), async draft => $"""
                <li><a href="{visit.Link("proposal", ("name", draft.Name))}">
                  <strong class="clip">{await AutomationView.ReadTitleAsync(visit, draft.Name)}</strong>
                  <span class="grow muted clip">{AuthorOf(draft.Author, draft.IsByAssistant)}</span>
                  {Time(draft.SavedAt)}<span class="go">{T("Review")}</span></a></li>
                """);
        Html pager = Pager(visit, "drafts", drafts.Count > ShortPageSize ? skip + ShortPageSize : null);
        Html card = Card(T("Drafts that are not deployed"), $"""<ul class="list" id="drafts">{rows}</ul>""");
        return $"<div>{When(drafts.Count > 0, $"{card}{pager}")}</div>";
    }

    private static string AuthorOf(string author, bool isByAssistant) =>
        isByAssistant ? T($"Saved by the assistant of {author}") : T($"Saved by {author}");

    public static async Task<Html> RenderAsync(Visit visit)
    {
        DeploymentDraft draft = await visit.Client.GetDraftHandle(visit.Name).GetAsync(visit.Cancellation)
            ?? throw Visit.NotFound(T($"There is no draft of '{visit.Name}'. It may have been deployed or discarded."));
        int version = (await visit.Client.GetDeploymentAsync(visit.Name, visit.Cancellation))?.Version ?? 0;
        ProgramSource? current =
            version == 0
                ? null
                : await visit.Client.GetDeploymentHandle(visit.Name).GetSourceAsync(version, visit.Cancellation);
        (DraftReview? review, Html problem) = await ReviewAsync(visit, draft with { BaseVersion = version });
        bool isStale = draft.BaseVersion != version;
        (string, object?)[] target = [("name", visit.Name), ("revision", draft.Revision)];
        Html edit = Draft.IsOnlyCode(draft, current)
            ? LinkButton(visit.Link("editor", target), T("Edit the code"))
            : None;
        Html discard = Button(visit.Link("discard-draft", target), T("Discard"), T("Discard this draft?"));
        Html actions = $"""
            {When(visit.CanDraft, $"{edit}{discard}")}
            {(review?.Plan is { HasRejections: false } plan && !isStale ? DeployButton(visit, plan, target) : None)}
            """;
        Html stale = H(
            $"""
            Version {version} was deployed after this draft was begun, and the draft could undo it. It cannot be
            deployed until its author has brought it up to date.
            """
        );
        var code = new VersionSources(
            visit,
            version + 1,
            Draft.FilesOf(draft.ToSource()),
            Draft.FilesOf(current),
            new(visit, 0, [], []),
            draft.Revision
        );
        // The person may have read the other files of an earlier revision.
        bool isReplaced = visit.Number("revision") is { } seen && seen != draft.Revision;
        // The plan of a stale draft would say that it can be deployed.
        Html measured =
            isStale ? Muted(T("It is tried when it is up to date."))
            : review?.Plan is { } tried ? PlanView.Render(visit, tried)
            : When(review is not null, $"{Muted(T("Your role does not allow you to try this draft."))}");
        string title = T($"Draft of “{await AutomationView.ReadTitleAsync(visit, visit.Name)}”");
        Html content = $"""
            {TitleBar(Breadcrumb(visit, "automations", T("Automations"), title), None, actions)}{Outcome}
            {When(isStale, Notice(stale, "warn"))}
            {When(isReplaced, Notice(H($"This draft has changed since you opened it. Read all of it again."), "warn"))}
            <div class="columns"><div>
              {Card(T("What it would have done"), $"""<div class="inset" id="plan">{problem}{measured}</div>""")}</div>
              <div>{(
                review is null ? None : $"{Abilities(review)}{Changes(review)}"
            )}{Note(draft)}{code.RenderList()}</div></div>
            <div class="proposed">{code.Render()}</div>
            """;
        return Layout.Render(visit, title, "automations", content);
    }

    public static async Task<Html> DeployAsync(Visit visit)
    {
        var options = new DeployOptions
        {
            Author = visit.Caller.Name,
            AllowFailures = visit.Text("allow-failures") == "true",
        };
        await visit
            .Client.GetDraftHandle(visit.Name)
            .DeployAsync(visit.Number("revision") ?? 0, options, visit.Cancellation);
        visit.SetLocation(visit.Link(visit.IsConsole ? "automation" : "deployment", ("name", visit.Name)));
        return None;
    }

    public static async Task<Html> DiscardAsync(Visit visit)
    {
        await visit
            .Client.GetDraftHandle(visit.Name)
            .DeleteAsync(new(), visit.Number("revision") ?? 0, visit.Cancellation);
        visit.SetLocation(visit.Link(visit.Site.Has("automations") ? "automations" : ""));
        return None;
    }

    private static async Task<(DraftReview?, Html Problem)> ReviewAsync(Visit visit, DeploymentDraft draft)
    {
        bool plans = visit.CanDraft;
        try
        {
            return (await visit.Client.GetDraftHandle(visit.Name).ReviewAsync(draft, plans, visit.Cancellation), None);
        }
        catch (Exception failure)
            when (failure is InvalidScriptException or DeploymentRejectedException or ArgumentException)
        {
            return (null, Problem(T("This draft cannot be deployed."), visit.Wording.Of(failure)));
        }
    }

    private static Html Note(DeploymentDraft draft)
    {
        Html caveat = Muted(T("These are the author's own words. Nothing has checked them."));
        Html words = $"""<div class="inset"><blockquote>{draft.Note}</blockquote>{caveat}</div>""";
        return Card(
            AuthorOf(draft.Author, draft.IsByAssistant),
            draft.Note is [_, ..] ? words : None,
            Time(draft.SavedAt)
        );
    }

    private static Html DeployButton(Visit visit, DeploymentPlan plan, (string, object?)[] target)
    {
        if (!visit.Can(IridiumRoles.Deploy))
            return None;
        string link = visit.Link("deploy-draft", [.. target, ("allow-failures", plan.HasFailures ? "true" : null)]);
        return plan.HasFailures
            ? Button(link, T("Deploy despite the failures"), style: "danger")
            : Button(link, T($"Deploy version {plan.ToVersion}"), style: "primary");
    }

    /// <remarks>If both versions can reach any host, the draft can still reach one that the other never does.</remarks>
    private static Html Abilities(DraftReview review)
    {
        IReadOnlyList<Ability> before = review.Current?.Abilities ?? [];
        IEnumerable<Ability> shown = review.Proposed.Abilities.Where(one => one.Name is null || !before.Contains(one));
        DeploymentTrigger[] triggers = [.. TriggersOf(review.Proposed).Except(TriggersOf(review.Current))];
        Html rows = $"""
            {Each(triggers, one => PlanView.Row(Badge(T("New"), "info"), AutomationView.Triggers([one])))}
            {Each(shown.OrderBy(one => one.Kind), one =>
                PlanView.Row(before.Contains(one) ? Badge(T("As before"), "") : Badge(T("New"), "warn"), Describe(one))
            )}
            """;
        return Card(
            review.Current is null ? T("What it can do") : T("What it can do that the current version cannot"),
            triggers.Length > 0 || shown.Any()
                ? $"""<ul class="plan inset" id="abilities">{rows}</ul>"""
                : Empty(H($"It uses no further functions, hosts, secrets, events or other automations."))
        );
    }

    private static IEnumerable<DeploymentTrigger> TriggersOf(VersionOutline? outline) =>
        outline?.Version.Triggers.Select(trigger => trigger with { Handler = "" }) ?? [];

    private static Html Describe(Ability ability) =>
        (ability.Kind, ability.Name) switch
        {
            (AbilityKind.HostFunction, null) => H($"Call <b>any granted function</b>"),
            (AbilityKind.HostFunction, var name) => H($"Call <code>{name}</code>"),
            (AbilityKind.Host, null) => H($"Send requests to <b>any granted host</b>"),
            (AbilityKind.Host, var name) => H($"Send requests to <code>{name}</code>"),
            (AbilityKind.Secret, null) => H($"Use <b>any secret</b>"),
            (AbilityKind.Secret, var name) => H($"Use the secret <code>{name}</code>"),
            (AbilityKind.Event, null) => H($"Publish <b>any event</b>"),
            (AbilityKind.Event, var name) => H($"Publish the event <code>{name}</code>"),
            (AbilityKind.Program, null) => H($"Call <b>any other automation</b>"),
            (AbilityKind.Program, var name) => H($"Call the automation <code>{name}</code>"),
            (AbilityKind.Start, _) => H($"Start other scripts"),
            _ => H($"End the scripts that it can call"),
        };

    /// <summary>Compares the values that would apply, so that a default which the code changes is shown too.</summary>
    private static Html Changes(DraftReview review)
    {
        var before = OptionsOf(review.Current).ToLookup(option => option.Label);
        var after = OptionsOf(review.Proposed).ToLookup(option => option.Label);
        Html rows = Each(
            from label in after.Concat(before).Select(option => option.Key).Distinct()
            let values = (Old: before[label].FirstOrDefault(), New: after[label].FirstOrDefault())
            where values.Old != values.New
            select (label, values.Old.Text, New: values.New.Text),
            row => Fact(row.label, (Html)$"{row.Text ?? "–"} → <strong>{row.New ?? "–"}</strong>")
        );
        Html triggers = When(
            TriggersOf(review.Current).Except(TriggersOf(review.Proposed)).Any(),
            Fact(
                T("No longer runs"),
                AutomationView.Triggers(TriggersOf(review.Current).Except(TriggersOf(review.Proposed)))
            )
        );
        Html facts = $"{rows}{triggers}";
        return When(
            !facts.IsEmpty,
            Card(T("Changed settings and options"), $"""<dl class="facts changes">{facts}</dl>""")
        );
    }

    /// <returns>With each text, what tells two values apart that read alike, such as 1 and "1".</returns>
    private static IEnumerable<(string Label, string Text, string? Json)> OptionsOf(VersionOutline? outline)
    {
        Deployment? version = outline?.Version;
        Grants grants = version?.Grants ?? new Grants();
        IReadOnlyList<string> arguments = outline?.Arguments ?? [];
        return
        [
            .. from setting in version?.Settings ?? []
            let label = $"{setting.Description} ({setting.Name})".TrimStart()
            select (label, SettingsForm.TextOf(setting.Value, setting.Type), setting.Value.GetRawText()),
            (T("Arguments"), Listed(arguments), string.Join('\0', arguments)),
            (
                T("Forgets its variables after"),
                version?.ExpireAfter is { } idle ? InWords(idle) : T("Never"),
                $"{version?.ExpireAfter}"
            ),
            (T("Gets the recipe's updates"), YesOrNo(version?.Recipe is not null), null),
            (T("Granted modules"), Listed(grants.HostModules), null),
            (T("Granted hosts"), Listed(grants.HttpHosts), null),
            (T("Granted private hosts"), Listed(grants.PrivateHosts), null),
            (T("May call other automations"), YesOrNo(grants.CallPrograms), null),
            (T("May start other scripts"), YesOrNo(grants.StartPrograms), null),
            (T("May end other scripts"), YesOrNo(grants.EndPrograms), null),
        ];

        static string YesOrNo(bool isSo) => isSo ? T("Yes") : T("No");

        static string Listed(IReadOnlyList<string>? items) =>
            items is null ? T("Those of your account")
            : items.Count == 0 ? T("None")
            : string.Join(", ", items);
    }
}
