using System.Text.Json;
using System.Text.Json.Nodes;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// Shows what a batch would act on, and starts it. The address holds the whole batch, so what is started is what was
/// shown.
/// </summary>
internal static class BatchPage
{
    /// <summary>A sample is enough for a preview, because trials that did not succeed come first.</summary>
    private const int ShownTrials = 10;

    /// <summary>The value of the button that stands for a retry of waiting calls.</summary>
    private const string Move = "Move";

    private const string MoveEffect =
        "Each call that waits on an earlier version continues on the current one. It keeps its deadlines and its "
        + "steps in progress, and no step runs again.";

    private static readonly (JobAction Action, string Effect)[] Actions =
    [
        (
            JobAction.Retry,
            "Each program continues its latest failed call on the current version, at the step that failed. "
                + "No step that has succeeded runs again."
        ),
        (JobAction.Dismiss, "The failures of each program are marked as dealt with."),
        (JobAction.Cancel, "The calls in flight are cancelled. CancelledError is raised where they wait."),
        (JobAction.Call, "The function is called once in each program."),
        (JobAction.Resume, "Each program that is faulted runs again."),
        (JobAction.Terminate, "Each program stops for good, and its data is kept."),
        (JobAction.Delete, "Each program is deleted with its state and history. This cannot be undone."),
    ];

    /// <summary>Renders the buttons above a list. Its check boxes belong to this form.</summary>
    public static Html RenderActions(Visit visit, ProgramFilter filter, string deployment)
    {
        Html buttons = Each(Actions.Where(one => visit.CanRun(one.Action)), one =>
        {
            string style = IsDestructive(one.Action) ? "danger" : "";
            return $"""<button class="small {style}" name="do" value="{one.Action}">{one.Action}…</button>""";
        });
        return When(
            visit.Can(IridiumRoles.Operate) && visit.Site.Has("batch"),
            $"""
            <form class="row batch" id="batch" action="batch">
              <span class="grow muted"><span class="if-none">For all that match, on every page</span><span
                class="if-some">For the selected programs</span></span>
              <button class="small" name="do" value="{Move}">Use new code…</button>
              {buttons}<input type="hidden" name="deployment" value="{deployment}">
              {filter.HiddenFields("deployment")}</form>
            """
        );
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        Batch batch = Read(visit);
        var filter = new ProgramFilter(visit);
        string title = $"{VerbOf(batch)} programs of {batch.Query.Deployment}";
        string effect = batch.Waiting ? MoveEffect : Actions.First(one => one.Action == batch.Action).Effect;
        bool isChosen = batch is not { Action: JobAction.Call, Function: null };
        Html body = batch.Action == JobAction.Call ? await FunctionFormAsync(visit, filter, batch) : None;
        if (isChosen)
            body = $"{body}{await PreviewAsync(visit, filter, batch)}";
        Html chips = Each(await filter.DescribeAsync(), one => $"""<span class="chip">{one.Text}</span>""");
        Html selection = When(
            batch.Programs is not null,
            $"""<span class="chip">{batch.Programs!.Count:N0} selected</span>"""
        );
        Html content = $"""
            <div class="single"><h1>{title}</h1><div class="lead"><p class="muted">{effect}</p></div>
            <div class="chips totals">{chips}{selection}</div>{body}</div>
            """;
        return Layout.Render(visit, title, "programs", content);
    }

    /// <summary>Tries the batch on copies of some of its programs.</summary>
    public static async Task<Html> TryAsync(Visit visit)
    {
        BatchPreview preview = await visit.Client.Jobs.PreviewAsync(Read(visit), dryRun: true, visit.Cancellation);
        IEnumerable<JobOutcome> shown = preview
            .Trials.OrderBy(trial => trial.Status == JobOutcomeStatus.Succeeded)
            .Take(ShownTrials);
        string counts = string.Join(
            ", ",
            preview.Trials.CountBy(trial => trial.Status).Select(one => Format($"{one.Key}: {one.Value:N0}"))
        );
        return Card(
            "Tried on copies",
            $"{JobsPage.OutcomeTable(visit, shown)}<footer class=\"muted\">{counts}</footer>",
            Muted("Nothing was changed.")
        );
    }

    public static async Task<Html> StartAsync(Visit visit)
    {
        // Each preview has its own key, so a second click starts no second job.
        Batch batch = Read(visit) with { IdempotencyKey = visit.Field("key") is { Length: > 0 } key ? key : null };
        JobDescription job = await visit.Client.Jobs.StartAsync(batch, visit.Cancellation);
        visit.SetLocation(visit.Link("job", ("id", job.Id)));
        return None;
    }

    private static bool IsDestructive(JobAction action) => action is JobAction.Terminate or JobAction.Delete;

    private static string VerbOf(Batch batch) => batch.Waiting ? Move : $"{batch.Action}";

    private static Batch Read(Visit visit)
    {
        var filter = new ProgramFilter(visit);
        bool isMove = visit.Text("do") == Move;
        JobAction[] named = isMove
            ? [JobAction.Retry]
            : [.. Actions.Select(one => one.Action).Where(one => $"{one}" == visit.Text("do"))];
        if (named is not [var action] || filter.Query.Deployment is null)
            throw new BadHttpRequestException(
                "A batch needs an action and a deployment. Start from the list of programs."
            );
        visit.RequireRoleFor(action);
        // If a filter were ignored, the batch would act on more programs than its author has meant.
        string[] known = [.. ProgramFilter.Names, "do", "program", "function", "arguments", "repeat", "tenant", "view"];
        if (visit.Context.Request.Query.Keys.Except(known).FirstOrDefault() is { } unknown)
            throw new BadHttpRequestException($"A batch has no filter '{unknown}'. Start from the list of programs.");
        string[] selected = [.. visit.Context.Request.Query["program"].OfType<string>()];
        if (ProgramActions.JsonOrText(visit.Text("arguments") ?? "[]") is not JsonArray arguments)
            throw new BadHttpRequestException("The arguments must be a JSON array, such as [\"tea\", 2].");
        return new Batch(action, filter.Query)
        {
            Programs = selected.Length == 0 ? null : selected,
            Function = visit.Text("function"),
            Arguments = visit.Text("function") is null
                ? []
                : [new JsonArguments(JsonSerializer.SerializeToElement(arguments))],
            Waiting = isMove,
            RepeatStep = visit.Text("repeat") is not null,
        };
    }

    private static async Task<Html> FunctionFormAsync(Visit visit, ProgramFilter filter, Batch batch)
    {
        DeploymentInterface code = await visit
            .Client.GetDeploymentHandle(batch.Query.Deployment!)
            .GetInterfaceAsync(null, visit.Cancellation);
        Html functions = Each(code.Functions, function =>
        {
            Html choice = When(function.Name == batch.Function, $"selected");
            return $"""<option value="{function.Name}" {choice}>{function.Signature}</option>""";
        });
        Html selected = Each(batch.Programs ?? [], name => $"""<input type="hidden" name="program" value="{name}">""");
        return $"""
            <form class="card call" action="batch" data-batch-call>{filter.HiddenFields()}{selected}
              <input type="hidden" name="do" value="{batch.Action}">
              <label class="grow">Function <select name="function">{functions}</select></label>
              <label class="grow">Arguments, as a JSON array <input class="code" name="arguments"
                value="{visit.Text("arguments")}" placeholder="[]" autocomplete="off"></label>
              <button>Preview</button></form>
            """;
    }

    private static async Task<Html> PreviewAsync(Visit visit, ProgramFilter filter, Batch batch)
    {
        BatchPreview preview = await visit.Client.Jobs.PreviewAsync(batch, dryRun: false, visit.Cancellation);
        string count = Count(preview.Count, "program");
        Html back = LinkButton(visit.Link("programs", filter.Parameters()), "Show the list");
        if (preview.Count == 0)
            return $"""<section class="card">{Empty($"No program matches.")}</section><div class="row">{back}</div>""";
        Html table = Table(
            preview.Sample,
            None,
            new("Name", program => ProgramLink(visit, program.Id.Name)),
            new("Status", program => Status(program.Status)),
            new("~Detail", program => DetailOf(visit, program), "grow muted")
        );
        string address = visit.Context.Request.QueryString.ToUriComponent();
        bool canTry = batch.Action is JobAction.Call or JobAction.Retry;
        Html trial = canTry ? Button($"try-batch{address}", "Try on copies") : None;
        bool isRisky = IsDestructive(batch.Action) || batch.RepeatStep;
        Html question = Confirmation(isRisky ? $"{VerbOf(batch)} {count} of {batch.Query.Deployment}?" : null);
        Html repetition = batch.RepeatStep
            ? $"""<div class="notice warn">A step that cannot be resumed runs again, with all its effects.</div>"""
            : When(
                batch.Action == JobAction.Retry,
                $"""
                <p class="muted">A program is left as it is if one of its steps would repeat an effect.
                  <a href="batch{address}&amp;repeat=1">Allow that</a></p>
                """
            );
        Html sample = Card(
            preview.Count > preview.Sample.Length ? $"The first {preview.Sample.Length} of {count}" : count,
            table
        );
        string style = IsDestructive(batch.Action) ? "danger solid" : "primary";
        return $"""
            <div id="preview"><div class="row pager">
              <form method="post" action="start-batch{address}" data-target="result" {question}>
                <input type="hidden" name="key" value="{Guid.NewGuid()}">
                <button class="{style}">{VerbOf(batch)} {count}</button></form>{trial}{back}</div>{repetition}
            {await UnchangedNoticeAsync(visit, batch, preview)}<div id="result" aria-live="polite"></div>{sample}
            <p class="muted">The filter is checked again for each program, together with the action.
              One that no longer matches is skipped.</p></div>
            """;
    }

    private static string? DetailOf(Visit visit, ProgramDescription program) =>
        program is { Status: ProgramStatus.Failed, LastFailure: { } failure }
            ? visit.Wording.Of(failure)
            : program.WaitingAt?.ToString();

    private static async Task<Html> UnchangedNoticeAsync(Visit visit, Batch batch, BatchPreview preview)
    {
        if (
            batch is not { Action: JobAction.Retry, Waiting: false }
            || preview.Sample is not [{ LastFailure: { } failure } first, ..]
        )
            return None;
        return When(
            await FindLaterVersionAsync(visit, first.Id, failure) is null,
            $"""
            <div class="notice warn">No version has been deployed since {first.Id.Name} failed.
              If the cause is in the code, deploy a fix first.</div>
            """
        );
    }
}
