using System.Text.Json;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>What the editor's forms do with a <see cref="Draft"/>: check, run, test, plan and deploy it.</summary>
internal static class DraftActions
{
    /// <summary>Bounds the report of a large test suite. Failed tests come first, so they are cut last.</summary>
    private const int MaxShownTests = 100;

    public static async Task<Html> CheckAsync(Visit visit)
    {
        ProgramSource source = await Draft.ReadAsync(visit);
        CompilationResult result = await HandleOf(visit).CompileAsync(source, visit.Cancellation);
        if (result.Errors.IsEmpty && result.Warnings.IsEmpty)
            return $"""<p class="muted">{Badge(T("Compiles"), "good")} {T("No errors.")}</p>""";
        // Libraries have many warnings, which would bury those about the user's own files.
        ILookup<bool, SourceError> warnings = result.Warnings.ToLookup(warning =>
            !warning.File.Contains('/') || visit.Context.Request.Form.ContainsKey($"file:{warning.File}")
        );
        Html elsewhere = Each(warnings[false], warning => Notice(warning, "warn"));
        Html folded = When(
            !elsewhere.IsEmpty,
            $"""
            <details><summary class="muted">{T($"Warnings in packages: {warnings[false].Count()}")}</summary>
              {elsewhere}</details>
            """
        );
        Html errors = Each(result.Errors, error => Notice(error, "bad"));
        return $"{errors}{Each(warnings[true], warning => Notice(warning, "warn"))}{folded}";

        string HintOf(SourceError error) => error.Hint is null ? "" : visit.Wording.OfService($"; {error.Hint}");

        // The script knows the main module by an empty path, because a new deployment's changes with its name.
        Html Notice(SourceError error, string tone) =>
            $"""
                <div class="notice {tone}" data-problem="{(error.File == source.File ? "" : error.File)}"
                  data-line="{error.Line}" data-column="{error.Column}" data-length="{error.Length}">
                  <button type="button">{error.File}:{error.Line}</button>
                  <span lang="en">{error.Kind}: {visit.Wording.OfService(error.Message)}{HintOf(error)}</span></div>
                """;
    }

    public static async Task<Html> TryAsync(Visit visit)
    {
        RequireRead(visit);
        JsonElement? data = ParseData(visit.Field("data"));
        ProgramSource source = await Draft.ReadAsync(visit);
        EventTrial trial = await HandleOf(visit)
            .GetRunner(source, visit.Cancellation)
            .TryEventAsync(visit.Field("event").Trim(), data);
        return BacktestView.Render(visit, trial);
    }

    public static async Task<Html> TestAsync(Visit visit)
    {
        RequireRead(visit);
        IReadOnlyList<TestOutcome> outcomes = await HandleOf(visit)
            .GetRunner(await Draft.ReadAsync(visit), visit.Cancellation)
            .RunTestsAsync();
        if (outcomes.Count == 0)
            return Notice(
                H(
                    $"There are no tests. Choose New file, and name it <code>test_{Draft.NameOf(visit)}.py</code>. "
                        + $"A test is a function whose name begins with <code>test_</code>."
                )
            );
        int passed = outcomes.Count(outcome => outcome.HasPassed);
        int failed = outcomes.Count(outcome => outcome.HasFailed);
        int skipped = outcomes.Count - passed - failed;
        Html rows = Each(outcomes.OrderBy(outcome => !outcome.HasFailed).Take(MaxShownTests), Test);
        string counts =
            skipped > 0
                ? T($"{passed:N0} passed, {failed:N0} failed, {skipped:N0} skipped.")
                : T($"{passed:N0} passed, {failed:N0} failed.");
        Html verdict = Notice($"<strong>{counts}</strong>", failed > 0 ? "bad" : "good");
        return $"""{verdict}<ul class="plan">{rows}</ul>""";

        Html Test(TestOutcome outcome)
        {
            Html badge =
                outcome.HasFailed ? Badge(T("Failed"), "bad")
                : outcome.HasPassed ? Badge(T("Passed"), "good")
                : Badge(T("Skipped"), "");
            Html failure = When(
                outcome.HasFailed,
                $"""
                <pre class="error">{visit.Wording.Of(outcome.Traceback ?? outcome.Message)}</pre>
                <pre>{visit.Wording.Of(outcome.Output)}</pre>
                """
            );
            return PlanView.Row(
                badge,
                $"""<code>{outcome.Name}</code> <span class="muted">{outcome.Skipped}</span>{failure}"""
            );
        }
    }

    public static async Task<Html> PlanAsync(Visit visit)
    {
        RequireRead(visit);
        await CheckNewNameAsync(visit);
        var options = new DeployOptions { ExpectedVersion = visit.Count("version") };
        ProgramSource source = await Draft.ReadAsync(visit);
        DeploymentPlan plan = await ProgressWriter.RunAsync(visit, progress =>
            HandleOf(visit).PlanAsync(source, options with { Progress = progress }, visit.Cancellation)
        );
        string deploy = visit.Link(
            "deploy",
            ("name", visit.Text("name")),
            ("version", visit.Count("version")),
            ("allow-failures", plan.HasFailures ? "true" : null)
        );
        Html button = plan.HasFailures
            ? (Html)$"""<button class="danger" formaction="{deploy}">{T("Deploy despite the failures")}</button>"""
            : $"""<button class="primary" formaction="{deploy}">{T($"Deploy version {plan.ToVersion}")}</button>""";
        bool canDeploy = visit.Can(IridiumRoles.Deploy) && plan.ToVersion != plan.FromVersion && !plan.HasRejections;
        Html actions = When(canDeploy, $"""<div class="row end">{button}</div>""");
        return $"{PlanView.Render(visit, plan)}{actions}";
    }

    public static async Task<Html> DeployAsync(Visit visit)
    {
        await CheckNewNameAsync(visit);
        ProgramSource source = await Draft.ReadAsync(visit);
        DeployOptions options = OptionsOf(visit);
        Deployment deployed = await visit.Client.DeployAsync(Draft.NameOf(visit), source, options, visit.Cancellation);
        await EditorDraft.ForgetAsync(visit, source);
        visit.SetLocation(visit.Link(visit.IsConsole ? "automation" : "deployment", ("name", deployed.Name)));
        return None;
    }

    /// <summary>The expected version keeps a page that was left open from undoing someone else's deploy.</summary>
    public static DeployOptions OptionsOf(Visit visit) =>
        new()
        {
            ExpectedVersion = visit.Count("version"),
            AllowFailures = visit.Text("allow-failures") == "true",
            HidesEvents = !visit.Can(IridiumRoles.Read),
            Author = visit.Caller.Name,
            Note = visit.Field("note").Trim(),
        };

    /// <summary>Plans and trials show the state of instances, and tests can show the source.</summary>
    public static void RequireRead(Visit visit) => visit.Require(IridiumRoles.Read, T("This needs the role read too."));

    private static DeploymentHandle HandleOf(Visit visit) => visit.Client.GetDeploymentHandle(Draft.NameOf(visit));

    private static JsonElement? ParseData(string text)
    {
        try
        {
            return string.IsNullOrWhiteSpace(text) ? null : JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            throw new BadHttpRequestException(T("""The data is not JSON, such as {"amount": 50}."""));
        }
    }

    /// <summary>The source of a new deployment must not be taken for the next version of an existing one.</summary>
    public static async Task CheckNewNameAsync(Visit visit)
    {
        string name = Draft.NameOf(visit);
        bool isNew = visit.Text("name") is null || visit.Count("version") == 0;
        if (isNew && await visit.Client.GetDeploymentAsync(name, visit.Cancellation) is not null)
        {
            throw new DeploymentRejectedException(
                visit.IsConsole
                    ? T($"There is an automation '{name}' already. Choose another name, or edit that automation.")
                    : $"There is a deployment '{name}' already. Choose another name, or open it and choose Edit."
            );
        }
    }
}
