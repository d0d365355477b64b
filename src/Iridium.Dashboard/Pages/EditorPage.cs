using System.Text;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Vm.Image;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// Edits one file of a deployment, shows the compiler's errors while the user types, then the plan, and deploys it.
/// </summary>
internal static class EditorPage
{
    private const string Template = """"
        """A counter. Its variables are its state, and its functions are its messages."""

        total = 0


        def add(amount: int = 1) -> int:
            global total
            total += amount
            return total

        """";

    public static async Task<Html> RenderAsync(Visit visit)
    {
        string? name = visit.Text("name");
        (Deployment? current, ProgramSource? source) = await LoadAsync(visit, name);
        PythonModule[] modules = source is null ? [] : [new(source.Text, source.File), .. source.Modules.Values];
        PythonModule? module = modules.FirstOrDefault(one => one.File == visit.Text("file"))
            ?? modules.FirstOrDefault();
        (string, object?)[] target = [("name", name), ("file", module?.File), ("version", current?.Version ?? 0)];
        // A browser drops the line break that follows the textarea's tag.
        return Layout.Render(
            visit,
            name is null ? "New deployment" : $"Edit {name}",
            "deployments",
            H(
                $"""
            <div class="title"><h1><a class="muted" href="{(current is null ? visit.Link("deployments") : visit.Link("deployment", ("name", name)))}">{name ?? "Deployments"}</a>
              <span class="muted">/</span> {(current is null ? "New deployment" : $"Edit version {current.Version}")}</h1></div>
            <form class="columns" method="post" action="{visit.Link("plan", target)}" data-target="plan" data-check="{visit.Link("check", target)}">
              <div>{Card(module?.File ?? "Source", H($"""
                <div class="editor"><div class="source" aria-hidden="true"></div>
                  <textarea name="source" aria-label="Source code" aria-describedby="keys" spellcheck="false" autocapitalize="off" wrap="off" data-line="{visit.Count("line")}">
                {module?.Text ?? Template}</textarea></div>
                """), H($"""<span class="muted wide" id="keys">Tab indents. Escape, then Tab, leaves the editor.</span>"""))}</div>
              <div>{Card("Deploy", H($"""
                <div class="call">{When(name is null, $"""<label class="grow">Name <input name="deployment" required placeholder="counter" autocomplete="off"></label>""")}
                  <div class="reply" id="problems" aria-live="polite"></div>
                  <button id="show-plan" {When(!visit.Can(IridiumRoles.Deploy), $"disabled")}>Show the plan</button>
                  <div class="reply" id="plan" aria-live="polite"></div></div>
                """))}
                {(modules.Length < 2 ? None : Card("Files", H($"""<ul class="list">{Each(modules, one => H(
                  $"""<li aria-current="{one == module}"><a href="{visit.Link("editor", ("name", name), ("file", one.File))}"><code>{one.File}</code></a></li>"""))}</ul>""")))}</div>
            </form>
            """
            )
        );
    }

    public static async Task<Html> CheckAsync(Visit visit)
    {
        CompilationResult script = await visit.Client.CompileAsync(await EditedSourceAsync(visit), visit.Cancellation);
        return script.Errors.IsEmpty && script.Warnings.IsEmpty
            ? H($"""<p class="muted">{Badge("Compiles", "good")} No errors.</p>""")
            : ProblemsOf(visit, script);
    }

    public static async Task<Html> PlanAsync(Visit visit)
    {
        // A plan shows the state of instances.
        if (!visit.Can(IridiumRoles.Read))
            throw new BadHttpRequestException("A plan needs the role read too.", StatusCodes.Status403Forbidden);
        await CheckNewNameAsync(visit);
        DeploymentPlan plan = await visit
            .Client.GetDeploymentHandle(NameOf(visit))
            .PlanAsync(await EditedSourceAsync(visit), null, visit.Cancellation);
        string deploy = visit.Link(
            "deploy",
            ("name", visit.Text("name")),
            ("file", visit.Text("file")),
            ("version", visit.Count("version")),
            ("allow-failures", plan.HasFailures ? "true" : null)
        );
        Html button = plan.HasFailures
            ? H($"""<button class="danger" formaction="{deploy}">Deploy despite the failures</button>""")
            : H($"""<button class="primary" formaction="{deploy}">Deploy version {plan.ToVersion}</button>""");
        return H(
            $"""
            {PlanView.Render(visit, plan)}
            {When(plan.ToVersion != plan.FromVersion && !plan.HasRejections, $"""
              <div class="row end">{When(plan.FromVersion > 0, $"""<label class="check">Canary <input type="number" name="canary" min="1" max="99" placeholder="All"> % of keys</label>""")}
              {button}</div>
              """)}
            """
        );
    }

    public static async Task<Html> DeployAsync(Visit visit)
    {
        int? canary =
            visit.Field("canary") is not { Length: > 0 } text ? null
            : int.TryParse(text, null, out int percent) ? percent
            : throw new BadHttpRequestException("The canary must be a whole percentage. Leave it empty for all keys.");
        await CheckNewNameAsync(visit);
        // The expected version keeps an editor that was left open from undoing someone else's deploy.
        var options = new DeployOptions
        {
            ExpectedVersion = visit.Count("version"),
            CanaryPercent = canary,
            AllowFailures = visit.Text("allow-failures") == "true",
        };
        Deployment deployed = await visit.Client.DeployAsync(
            NameOf(visit),
            await EditedSourceAsync(visit),
            options,
            visit.Cancellation
        );
        visit.AuditDetail = $"{deployed.Name} version {deployed.Version}";
        visit.SetLocation(visit.Link("deployment", ("name", deployed.Name)));
        return None;
    }

    /// <summary>The source of a new deployment must not be taken for the next version of an existing one.</summary>
    private static async Task CheckNewNameAsync(Visit visit)
    {
        string name = NameOf(visit);
        bool isNew = visit.Text("name") is null || visit.Count("version") == 0;
        if (isNew && await visit.Client.GetDeploymentAsync(name, visit.Cancellation) is not null)
        {
            throw new DeploymentRejectedException(
                $"There is a deployment '{name}' already. Choose another name, or open that deployment and choose Edit."
            );
        }
    }

    private static string NameOf(Visit visit) =>
        visit.Text("name") ?? (visit.Field("deployment") is { Length: > 0 } typed ? typed : "main");

    private static Html ProblemsOf(Visit visit, CompilationResult script)
    {
        // Libraries have many warnings, which would bury those about the open file.
        SourceError[] elsewhere = [.. script.Warnings.Where(warning => !IsInOpenFile(warning))];
        return H(
            $"""
            {Each(script.Errors, error => Notice(error, "bad"))}{Each(script.Warnings.Where(IsInOpenFile), warning =>
                Notice(warning, "warn")
            )}
            {When(
                elsewhere.Length > 0,
                $"""<details><summary class="muted">Warnings in other files: {elsewhere.Length}</summary>{Each(elsewhere, warning => Notice(warning, "warn"))}</details>"""
            )}
            """
        );

        bool IsInOpenFile(SourceError error) => error.File == (visit.Text("file") ?? error.File);

        Html Notice(SourceError error, string tone) =>
            H(
                $"""
                <div class="notice {tone}" data-problem="{(
                    IsInOpenFile(error) ? error.Line : 0
                )}"><strong>{error.File}:{error.Line}</strong> {error.Kind}: {error.Message}</div>
                """
            );
    }

    private static async Task<(Deployment? Current, ProgramSource? Source)> LoadAsync(Visit visit, string? name) =>
        name is null || await visit.Client.GetDeploymentAsync(name, visit.Cancellation) is not { } current
            ? (null, null)
            : (current, await visit.Client.GetDeploymentHandle(name).GetSourceAsync(null, visit.Cancellation));

    /// <summary>Returns the deployment's current files, with the edited one in place of its original.</summary>
    private static async Task<ProgramSource> EditedSourceAsync(Visit visit)
    {
        string text = visit.Field("source");
        string? file = visit.Text("file");
        if ((await LoadAsync(visit, visit.Text("name"))).Source is not { } source)
            return new ProgramSource(text, $"{NameOf(visit)}.py");
        return source with
        {
            Text = source.File == file ? text : source.Text,
            Modules = source.Modules.ToDictionary(
                one => one.Key,
                one => one.Value.File == file ? one.Value with { Text = text } : one.Value
            ),
            Files = new ProgramFiles(source.Files.Bundles.Select(bundle => Replace(bundle, file, text))),
        };
    }

    /// <summary>
    /// A module can also be among the files that a program carries, and both must have the same text.
    /// </summary>
    private static FileBundle Replace(FileBundle bundle, string? file, string text) =>
        bundle.Files.Any(one => one.Key == file)
            ? FileBundle.Create(
                bundle.Files.Select(one => one.Key == file ? new(one.Key, Encoding.UTF8.GetBytes(text)) : one)
            )
            : bundle;
}
