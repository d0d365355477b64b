using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.Runs;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The card of an automation: its switch, what starts it, how it last ran, and what needs attention.</summary>
internal sealed record AutomationView(
    Visit Visit,
    IReadOnlyList<OpenRuns> Open,
    IReadOnlyList<JobDescription> Jobs,
    IReadOnlyList<Recipe> Recipes
)
{
    public static async Task<AutomationView> ReadAsync(Visit visit) =>
        new(
            visit,
            await visit.Client.Runs.CountOpenAsync(visit.Cancellation),
            await visit.Client.Jobs.ListAsync(visit.Cancellation),
            await visit.Client.ListRecipesAsync(visit.Cancellation)
        );

    /// <summary>Returns what every page of the console calls an automation: its recipe's title, or its name.</summary>
    public static string TitleOf(Deployment automation, IEnumerable<Recipe> recipes) =>
        recipes.FirstOrDefault(one => one.Name == (automation.WasRecipe ? automation.Name : automation.Recipe))?.Title
        ?? automation.Name;

    /// <inheritdoc cref="TitleOf(Deployment, IEnumerable{Recipe})"/>
    public static async Task<string> ReadTitleAsync(Visit visit, string name)
    {
        IReadOnlyList<Recipe> recipes = await visit.Client.ListRecipesAsync(visit.Cancellation);
        if (recipes.All(recipe => recipe.Name != name))
            return name;
        Deployment? automation = await visit.Client.GetDeploymentAsync(name, visit.Cancellation);
        return automation is null ? name : TitleOf(automation, recipes);
    }

    public string TitleOf(Deployment automation) => TitleOf(automation, Recipes);

    /// <param name="isListed">Whether it is one of many, and links to its own page.</param>
    public async Task<Html> RenderAsync(Deployment automation, bool isListed)
    {
        string name = automation.Name;
        ListedRun? last = await FindLatestAsync(name, status: null);
        string page = Visit.Link("automation", ("name", name));
        Html heading = isListed ? Anchor(page, TitleOf(automation)) : $"{StateOf(automation.State)}";
        Html state = When(
            isListed && automation.State != DeploymentState.Active,
            Badge(StateOf(automation.State), automation.State == DeploymentState.Paused ? "warn" : "")
        );
        Html lastRun = last is null
            ? Muted(T("Never"))
            : $"""
                <a href="{RunView.LinkTo(Visit, last)}">{Status(last.Run.Status)}</a>
                  {Time(last.Run.StartedAt)}
                """;
        Html facts = $"""
            {Fact(T("Runs"), Triggers(automation.Triggers))}{Fact(T("Last run"), lastRun)}
            {Fact(T("Next run"), NextRun(automation))}
            {Waiting(name)}{await AsksAsync(automation)}
            """;
        bool hasSettings = isListed && !automation.Settings.IsEmpty;
        Html settings = When(hasSettings, $"""<div class="chips">{SettingsForm.Summary(automation.Settings)}</div>""");
        Html origin = When(automation.Recipe is not null, Badge(T("Recipe"), ""));
        string? about = isListed ? null : RecipeOf(automation)?.Description;
        string edit = Visit.CanDraft ? T("Edit the code") : T("View the code");
        return $"""
            <section class="card automation" data-path="{name}" aria-label="{TitleOf(automation)}">
              <header>{SwitchActions.Render(Visit, automation, TitleOf(automation))}
                <h2>{heading} {state} {origin}</h2><div class="row">
                {(hasSettings ? LinkButton(page, T("Settings"), "small") : None)}
                {When(!isListed && automation.Recipe is null, RecipeButton(automation, T("Use the recipe…")))}
                {(isListed ? None : TestActions.RenderButtons(Visit, automation))}
                {LinkButton(Visit.Link("activity", ("automation", name)), T("Activity"), "small")}
                {When(Visit.SeesCluster, LinkButton(Visit.Link("deployment", ("name", name)), T("Details"), "small"))}
                {LinkButton(Visit.Link("editor", ("name", name)), edit, "small")}</div></header>
              {When(about is [_, ..], $"<p>{about}</p>")}<dl class="facts">{facts}</dl><div>{settings}</div>
              <div class="problems">{await FailuresAsync(automation)}{RunningJobs(name)}
                {Lag(automation)}{Warnings(automation)}</div>
            </section>
            """;
    }

    private static string StateOf(DeploymentState state) =>
        state switch
        {
            DeploymentState.Active => T("On"),
            DeploymentState.Paused => T("Paused"),
            _ => T("Off"),
        };

    public static Html Triggers(IEnumerable<DeploymentTrigger> triggers)
    {
        IEnumerable<DeploymentTrigger> distinct = triggers.Select(one => one with { Handler = "" }).Distinct();
        Html all = Each(distinct, one => $"<div>{Describe(one)}</div>");
        return all.IsEmpty ? Muted(T("Only when it is called")) : all;
    }

    private static Html Describe(DeploymentTrigger trigger) =>
        trigger switch
        {
            { EventType: "*" } => H($"On every event"),
            { EventType: EventNames.Enabled } => H($"When an automation is turned on"),
            { EventType: EventNames.Failing } => H($"When an automation starts to fail"),
            { EventType: EventNames.Stalled } => H($"When an automation is stuck"),
            { EventType: EventNames.Recovered } => H($"When an automation works again"),
            { EventType: EventNames.NearlyFull } => H($"When your storage is nearly full"),
            { EventType: { } type } when EventNames.IsAsk(type) => H($"Answers {RunView.TypeOf(type)}"),
            { EventType: { } type } => H($"On {RunView.TypeOf(type)}"),
            { Every: { } interval } => $"{ScheduleText.Of(interval)}",
            _ => $"{ScheduleText.Of(trigger.Cron!, trigger.TimeZone ?? "UTC", DateTimeOffset.UtcNow)}",
        };

    private static Html NextRun(Deployment automation) =>
        automation switch
        {
            { State: DeploymentState.Paused } => Muted(T("When it is resumed")),
            { State: DeploymentState.Disabled } => Muted(T("None while it is off")),
            _ when automation.IsOverdue(DateTimeOffset.UtcNow) => Muted(
                T("Overdue. It waits while your account is suspended, or is at its limit of storage or computing time.")
            ),
            { NextOccurrence: { } next } => $"{Period.Clock(next)} ({Time(next)})",
            { Triggers.IsEmpty: true } => Muted(T("At the next call")),
            _ when automation.Triggers.All(one => EventNames.IsAsk(one.EventType ?? "")) => Muted(
                T("When it is asked")
            ),
            _ => Muted(T("At the next event")),
        };

    private Recipe? RecipeOf(Deployment automation) => Recipes.FirstOrDefault(one => one.Name == automation.Recipe);

    private async Task<ListedRun?> FindLatestAsync(string name, RunStatus? status) =>
        (
            await Visit.Client.Runs.ListAsync(new RunSelection(1, name, Status: status), Visit.Cancellation)
        ).FirstOrDefault();

    /// <returns>Null if there is none.</returns>
    public string? CountOf(string name, RunStatus status) =>
        Counted(name, status) is not (> 0 and var count) ? null
        : IsPartial(status) ? T($"At least {count:# run|# runs}")
        : T($"{count:# run|# runs}");

    private long Counted(string name, RunStatus status) =>
        Open.FirstOrDefault(one => one.Deployment == name && one.Status == status)?.Count ?? 0;

    private bool IsPartial(RunStatus status) =>
        Open.Where(one => one.Status == status).Sum(one => one.Count) >= RunTable.MaxCounted;

    private async Task<Html> AsksAsync(Deployment automation)
    {
        if (!automation.Triggers.Any(trigger => trigger.EventType is { } type && EventNames.IsAsk(type)))
            return None;
        (long answered, long failed) = await Visit.Client.Context.UseStoreAsync(
            store => new AskTable(store).CountAsync(Visit.Client.Tenant, automation.Name),
            Visit.Cancellation
        );
        string link = Visit.Link("activity", ("automation", automation.Name), ("status", RunStatus.Failed));
        Html failures = When(failed > 0, Fact(T("Failed"), Anchor(link, T($"{failed:N0} logged"))));
        return $"{Fact(T("Answered"), T($"{answered:N0} logged"))}{failures}";
    }

    private Html Waiting(string name) => Each([RunStatus.Waiting, RunStatus.Queued], status =>
        {
            string link = Visit.Link("activity", ("automation", name), ("status", status));
            return CountOf(name, status) is { } count ? Fact(NameOf(status), Anchor(link, count)) : None;
        });

    private async Task<Html> FailuresAsync(Deployment automation)
    {
        string name = automation.Name;
        // The newer failures of another automation can fill the count, and must not make this one look healthy.
        bool isPartial = IsPartial(RunStatus.Failed);
        long count = Math.Max(Counted(name, RunStatus.Failed), isPartial ? 1 : 0);
        if (count == 0 || await FindLatestAsync(name, RunStatus.Failed) is not { } latest)
            return None;
        string list = Visit.Link("activity", ("automation", name), ("status", RunStatus.Failed));
        string failed = isPartial ? T($"At least {count:# run|# runs} failed") : T($"{count:# run|# runs} failed");
        bool isOlder = automation.Version > 1 && automation.DeployedAt > latest.Run.EndedAt;
        return $"""
            <div class="notice bad row failures"><div class="grow"><strong>{failed}</strong>
              {Muted(isOlder ? T($"before version {automation.Version} was deployed") : null)}
              <div class="clip" lang="en">{Visit.Wording.Of(latest.Run.Outcome)}</div></div>
              {LinkButton(list, T("Show"), "small")}{RunView.DebugButton(Visit, latest)}
              {await RepairActions.RenderButtonsAsync(Visit, name)}</div>
            """;
    }

    private Html RunningJobs(string name) =>
        Each(
            Jobs.Where(job =>
                job.Deployment == name
                && job is { Status: JobStatus.Running, Action: JobAction.Retry or JobAction.Redeliver }
            ),
            job =>
                $"""
                    <div class="notice info">
                      <meter value="{job.Processed}" max="{Math.Max(1, job.Total)}"
                        aria-label="{T("Progress")}"></meter> {ProgressOf(job)}</div>
                    """
        );

    private static string ProgressOf(JobDescription job) =>
        job.Action == JobAction.Retry
            ? T($"Retrying failed runs: {job.Processed:N0} of {job.Total:N0}")
            : T($"Delivering missed events: {job.Processed:N0} of {job.Total:N0}");

    private Html RecipeButton(Deployment automation, string text) =>
        When(
            Visit.Can(IridiumRoles.Deploy) && Recipes.Any(recipe => recipe.Name == automation.Name),
            LinkButton(Visit.Link("recipe", ("name", automation.Name)), text, "small")
        );

    private Html Lag(Deployment automation)
    {
        if (automation.RecipeProblem is not { } problem)
            return None;
        string reason = SettingsForm.WithLabels(Visit.Wording.OfService(problem), automation.Settings);
        return Notice(
            $"""
            <div class="grow"><strong>{T("This recipe is not up to date")}</strong><div>{English(reason)}</div></div>
              {RecipeButton(automation, T("Update…"))}
            """,
            "warn row"
        );
    }

    private Html Warnings(Deployment automation) => Each(automation.Warnings, warning =>
        {
            string line = Visit.Link(
                "editor",
                ("name", automation.Name),
                ("file", warning.File),
                ("line", warning.Line)
            );
            string hint = warning.Hint is null ? "" : $"; {warning.Hint}";
            Html place = Anchor(line, T($"line {warning.Line}"));
            Html text = English(Visit.Wording.OfService(warning.Message + hint));
            return Notice(H($"<strong>Warning</strong> in {place}: {text}"), "warn");
        });
}
