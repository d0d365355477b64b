using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>deploy</c>, <c>rollback</c>, <c>promote</c>, <c>upgrade</c> and <c>restore</c>.</summary>
internal sealed class RolloutCommands
{
    private readonly DependencyOptions _dependencies = new();
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Print the plan, and deploy nothing" };
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Deploy even if copies of instances reject the upgrade; such instances stay on their version",
    };
    private readonly Option<bool> _allowFailures = new("--allow-failures")
    {
        Description = "Deploy even if recent calls would newly fail, or a name is undefined",
    };
    private readonly Option<bool> _noPlan = new("--no-plan")
    {
        Description = "Deploy without trying the upgrade on copies first",
    };
    private readonly Option<bool> _all = new("--all")
    {
        Description = "Try the upgrade on every instance instead of 100, however long that takes",
    };
    private readonly Option<bool> _prune = new("--prune")
    {
        Description = "Delete the variables that the new source no longer binds, instead of setting them aside",
    };
    private readonly Option<int?> _canary = new("--canary")
    {
        Description = "Give the version to this share of keys only, until `iridium promote`",
        HelpName = "percent",
    };
    private readonly Option<string> _note = new("--note")
    {
        Description = "One line that says why; `iridium deployments versions` and the dashboard show it",
        HelpName = "text",
    };

    private Symbol[] Shared => [_note, _dryRun, _force, _allowFailures, _noPlan, _all, _prune, _canary];

    public static string PathOf(string deployment) => $"/deployments/{ApiClient.Segment(deployment)}";

    public Command[] Create(ClientCommands commands)
    {
        var file = new Argument<string>("file")
        {
            Description = "The main module; the modules and packages that it imports are uploaded too",
        };
        var name = new Option<string>("--name")
        {
            Description = "The deployment's name; the default is the file's name without .py",
            HelpName = "name",
        };
        var watch = new Option<bool>("--watch")
        {
            Description = "Deploy again whenever the file, a module that it imports or a data file is saved",
        };
        var grants = new Option<string[]>("--grant")
        {
            Description =
                "Limit the deployment to fewer than its tenant's grants, such as host-modules=kv or end-programs=no; "
                + "repeat it for each; without any, the deployment keeps its grants",
            HelpName = "name=value",
        };
        grants.CompletionSources.Add(GrantArguments.Completions);
        var deployment = new Argument<string>("deployment") { Description = "The deployment's name" };
        var program = new Argument<string>("program") { Description = "deployment or deployment/key" };
        var point = new Option<string>("--to")
        {
            Description = "An event number, a time such as 2027-01-31T09:30:00Z, or before-upgrade",
            HelpName = "point",
            Required = true,
        };

        Task DeployFileAsync(
            ParseResult words,
            ClientSession session,
            SourceBundle sources,
            Func<string[], Task<bool>>? confirm
        )
        {
            JsonObject body = sources.Read();
            if (words.GetValue(grants) is { Length: > 0 } changes)
                body["grants"] = GrantArguments.Apply([], changes, "--grant");
            string path = PathOf(
                words.GetValue(name) ?? Path.GetFileNameWithoutExtension(words.GetRequiredValue(file))
            );
            return DeployAsync(words, session, path, body, sources.File, confirm);
        }

        return
        [
            commands.Define(
                "deploy",
                "Deploy a Python module, or upgrade its instances to changed source",
                [file, name, .. _dependencies.All, grants, watch, .. Shared],
                (words, session) =>
                {
                    var sources = new SourceBundle(words.GetRequiredValue(file), _dependencies.Read(words));
                    return words.GetValue(watch)
                        ? new DeployWatcher(sources, session, Console.In).RunAsync(confirm =>
                            DeployFileAsync(words, session, sources, confirm)
                        )
                        : DeployFileAsync(words, session, sources, null);
                }
            ),
            commands.Define(
                "rollback",
                "Deploy a deployment's previous source as a new version",
                [deployment, .. Shared],
                (words, session) =>
                    DeployAsync(
                        words,
                        session,
                        $"{PathOf(words.GetRequiredValue(deployment))}/rollback",
                        [],
                        null,
                        null
                    )
            ),
            commands.Define("promote", "Give a canary version to all keys", [deployment], async (words, session) =>
            {
                JsonElement promoted = await session.Api.PostAsync(
                    $"{PathOf(words.GetRequiredValue(deployment))}/promote"
                );
                session.Print(
                    promoted,
                    $"All keys of {promoted.Text("name")} get version {promoted.Number("version")}."
                );
            }),
            JobCommands.DefineStart(
                commands,
                "upgrade",
                "Upgrade the instances that are behind, including passivated ones",
                deployment,
                defaultRate: "100",
                HttpMethod.Post,
                target => $"{PathOf(target)}/upgrade",
                PrintUpgrade
            ),
            commands.Define(
                "restore",
                "Return an instance's code and state to a point in its history",
                [program, point],
                async (words, session) =>
                {
                    JsonElement restored = await session.Api.PostAsync(
                        $"/programs/{ApiClient.PathOf(words.GetRequiredValue(program))}/-/restore",
                        new JsonObject { ["to"] = words.GetValue(point) }
                    );
                    session.Print(
                        restored,
                        $"Restored {restored.Text("id")}. "
                            + $"It stays on version {restored.Number("version")} until the next deploy."
                    );
                }
            ),
        ];
    }

    private static void PrintUpgrade(ClientSession session, JsonElement job)
    {
        var summary = new JsonObject
        {
            ["upgraded"] = job.Number("succeeded"),
            ["rejected"] = job.Number("failed"),
            ["skipped"] = job.Number("skipped"),
        };
        session.Print(
            JsonElement.Parse(summary.ToJsonString()),
            $"Upgraded {job.Number("succeeded"):N0} instances; {job.Number("failed"):N0} rejected the "
                + $"version; {job.Number("skipped"):N0} were skipped."
        );
    }

    /// <summary>Runs a plan, and shows its progress.</summary>
    private static async Task<JsonElement> PlanAsync(ClientSession session, string path, JsonObject body)
    {
        JsonElement result = default;
        using ProgressBar bar = session.ShowProgress("plan", "instances");
        await foreach (JsonElement progress in session.Api.ReadEventsAsync(path, HttpMethod.Post, body.ToJsonString()))
        {
            result = progress.Field("result");
            if (progress.Number("total") > 0)
                bar.Report(progress.Number("completed"), progress.Number("total"));
        }
        return result;
    }

    private static string Describe(JsonElement deployment)
    {
        string title = $"{deployment.Text("name")} version {deployment.Number("version")}";
        string source = deployment.Number("rolledBackTo") is > 0 and var earlier
            ? $", with the source of version {earlier}"
            : "";
        string share = deployment.Field("canary").Number("percent") is > 0 and var percent
            ? $"; {percent} % of keys get it until `iridium promote {deployment.Text("name")}`"
            : "";
        return deployment.Flag("isNew") ? $"Deployed {title}{source}{share}" : $"{title} is up to date{share}";
    }

    private void PrintWarnings(ParseResult words, ClientSession session, JsonElement[] warnings, string file)
    {
        var packages = new PackageWarnings();
        string folder = Path.GetDirectoryName(file) ?? "";
        string[] own =
        [
            .. warnings
                .Where(one => !packages.TryCount(one.Text("file"), file, folder))
                .Select(one => one.Text("text")),
        ];
        IEnumerable<string> options = _dependencies.Read(words).Packages.Select(path => $"--packages {path}");
        foreach (string text in own.Concat(packages.Summarize([.. options, file])))
            session.Errors.WriteLine(ClientSession.Sanitize(text));
    }

    /// <summary>
    /// Returns what the plan has found that the options do not allow; null if the version may be deployed.
    /// </summary>
    private (string Problem, string Advice)? FindObstacle(ParseResult words, JsonElement plan)
    {
        if (plan.Flag("hasRejections") && !words.GetValue(_force))
        {
            return plan.Number("rejected") == 0
                ? ("a new instance could not start", "correct the top-level code; --force deploys anyway")
                : (
                    $"{plan.Number("rejected"):N0} of {plan.Number("tried"):N0} instances would reject the upgrade",
                    "correct the source or add a migration; --force deploys anyway, and leaves such instances "
                        + "on their version"
                );
        }
        if (!plan.Flag("hasFailures") || words.GetValue(_allowFailures))
            return null;
        long failing = plan.Number("newlyFailingCalls");
        string problem =
            failing > 0
                ? $"{failing:N0} of {plan.Number("replayedCalls"):N0} recent calls would newly fail"
                : "the source uses an undefined name";
        return (problem, "correct the source; --allow-failures deploys anyway");
    }

    /// <param name="file">The main module; null for a rollback.</param>
    /// <param name="confirm">Is asked before a version with new migrations is deployed.</param>
    private async Task DeployAsync(
        ParseResult words,
        ClientSession session,
        string path,
        JsonObject body,
        string? file,
        Func<string[], Task<bool>>? confirm
    )
    {
        bool isDryRun = words.GetValue(_dryRun);
        bool skipsPlan = words.GetValue(_noPlan);
        bool needsPlan = isDryRun || words.GetValue(_all) || confirm is not null;
        if (skipsPlan && needsPlan)
            throw new UserErrorException(
                new("--dry-run, --all and --watch need a plan", "option --no-plan", "leave out one of the options")
            );
        body["canaryPercent"] = words.GetValue(_canary);
        body["prune"] = words.GetValue(_prune);
        body["planInstances"] = words.GetValue(_all) ? int.MaxValue : null;
        body["note"] = words.GetValue(_note);
        body["allowFailures"] = words.GetValue(_allowFailures);
        if (!skipsPlan)
        {
            JsonElement result = await PlanAsync(session, $"{path}/plan", body),
                plan = result.Field("plan");
            long from = plan.Number("fromVersion");
            bool isUpgrade = from > 0 && from != plan.Number("toVersion");
            bool hasProblems = plan.Flag("hasRejections") || plan.Flag("hasFailures");
            if (isDryRun || isUpgrade || hasProblems)
                session.Print(result, result.Text("text"));
            if (FindObstacle(words, plan) is var (problem, advice))
                throw new UserErrorException(
                    new($"{problem}, so nothing was deployed", "the plan", advice, ExitCode.Stopped)
                );
            if (isDryRun)
                return;
            if (confirm is not null && plan.Texts("newMigrations") is { Length: > 0 } migrations)
            {
                bool isConfirmed = await confirm(migrations);
                if (!isConfirmed)
                    return;
            }
            // The plan of a new deployment tries no upgrade, so a concurrent first deploy must not pass for its base.
            body["expectedVersion"] = from;
        }
        body["skipPlan"] = true;
        (_, JsonElement deployed) = await session.Api.SendAsync(
            file is null ? HttpMethod.Post : HttpMethod.Put,
            path,
            body.ToJsonString()
        );
        if (file is not null && !session.Json)
            PrintWarnings(words, session, deployed.Items("warnings"), file);
        session.Print(deployed, Describe(file is null ? deployed : deployed.Field("deployment")));
    }
}
