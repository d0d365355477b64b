using System.CommandLine;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>deploy</c>, and the other commands that change which code instances run.</summary>
internal sealed class RolloutCommands
{
    private readonly DependencyOptions _dependencies = new();
    private readonly FlagOption _dryRun = new("--dry-run", "Print the plan, and deploy nothing");
    private readonly FlagOption _force = new(
        "--force",
        "Deploy even if copies of instances reject the upgrade; such instances stay on their version"
    );
    private readonly FlagOption _allowFailures = new(
        "--allow-failures",
        "Deploy even if recent calls or events would newly fail, or a name is undefined"
    );
    private readonly FlagOption _noPlan = new("--no-plan", "Deploy without trying the upgrade on copies first");
    private readonly FlagOption _all = new(
        "--all",
        "Try every instance instead of 100, and backtest every subject, however long that takes"
    );
    private readonly FlagOption _prune = new(
        "--prune",
        "Delete the variables that the new source no longer binds, instead of setting them aside"
    );
    private readonly TextOption _note = new(
        "--note",
        "text",
        "One line that says why; `iridium deployments versions` and the dashboard show it"
    );

    private readonly FlagOption _watch = new(
        "--watch",
        "Deploy again whenever the file, a module that it imports or a data file is saved"
    );

    private Symbol[] Shared => [_note, _dryRun, _force, _allowFailures, _noPlan, _all, _prune];

    public static string PathOf(string deployment) => $"/deployments/{ApiPath.Segment(deployment)}";

    public Command[] Create()
    {
        var file = new TextArgument(
            "file",
            "The main module; the modules and packages that it imports are uploaded too"
        );
        var name = new TextOption(
            "--name",
            "name",
            "The deployment's name; the default is the file's name without .py"
        );
        var grants = new ValueOption<string[]>(
            "--grant",
            "name=value",
            "Limit the deployment to fewer than its tenant's grants, such as host-modules=kv or end-programs=no; "
                + "repeat it for each; without any, the deployment keeps its grants"
        );
        grants.CompletionSources.Add(GrantArguments.Completions);
        var expireAfter = new TextOption(
            "--expire-after",
            "duration",
            "End instances that have been idle for this long, such as 30d; later versions keep it; 0 is never"
        );
        var set = new ValueOption<string[]>(
            "--set",
            "name=value",
            "Choose the value of a setting; repeat it for each; the others keep the values that were chosen"
        );
        var deployment = new TextArgument("deployment", "The deployment's name");
        var program = new TextArgument("program", "deployment or deployment/key");
        var point = new Option<string>("--to")
        {
            Description = "An entry number, a time such as 2027-01-31T09:30:00Z, or before-upgrade",
            HelpName = "point",
            Required = true,
        };

        var arguments = new ListArgument("arguments", "What its instances find in sys.argv");

        string NameOf(ClientSession session) =>
            session.Get(name) ?? Path.GetFileNameWithoutExtension(session.Get(file));

        Task DeployFileAsync(ClientSession session)
        {
            var sources = new SourceBundle(
                session.Get(file),
                _dependencies.Read(session.Words),
                session.MaxSourceBytes
            );
            return session.Get(_watch)
                ? new DeployWatcher(sources, session).RunAsync(DeployOnceAsync)
                : DeployOnceAsync();

            Task DeployOnceAsync()
            {
                DeployRequest body = sources.Read() with
                {
                    Arguments = session.Get(arguments) is [_, ..] given ? given : null,
                    ExpireAfter = session.Get(expireAfter),
                    Grants = session.Get(grants) is [_, ..] changes
                        ? GrantArguments.Apply([], changes, "--grant").Deserialize<Grants>(ClientJson.Options)
                        : null,
                };
                if (session.Get(set) is [_, ..] values)
                    body = body with { Settings = SettingArguments.Parse(values, body.Source) };
                return DeployAsync(session, PathOf(NameOf(session)), body, sources.File);
            }
        }

        async Task StartAsync(ClientSession session)
        {
            await DeployFileAsync(session);
            string singleton = NameOf(session);
            await session.Api.SendAsync(HttpMethod.Post, $"/programs/{ApiPath.Segment(singleton)}/-/start");
            session.Report($"Started {singleton}. `iridium call {singleton} FUNCTION` calls it.");
        }

        return
        [
            new ClientCommand(
                "deploy",
                "Deploy a Python module, or upgrade its instances to changed source",
                [file, name, .. _dependencies.All, set, grants, expireAfter, _watch, .. Shared],
                DeployFileAsync
            ),
            DefineSettings(),
            new ClientCommand(
                "start",
                "Deploy a Python module, and start its singleton without waiting for a call",
                [file, arguments, name, .. _dependencies.All, set, _force, _allowFailures],
                StartAsync
            ),
            new ClientCommand(
                "rollback",
                "Deploy a deployment's previous source and settings as a new version",
                [deployment, .. Shared],
                session => DeployAsync(session, $"{PathOf(session.Get(deployment))}/rollback", new RolloutRequest())
            ),
            JobCommands.DefineStart(
                "upgrade",
                "Upgrade the instances that are behind, including passivated ones",
                deployment,
                defaultRate: "100",
                HttpMethod.Post,
                target => $"{PathOf(target)}/upgrade",
                PrintUpgrade
            ),
            new ClientCommand(
                "restore",
                "Return an instance's code and state to a point in its history; this cancels the unfinished runs "
                    + "that began later, and drops the tasks and timers of ended ones",
                [program, point],
                async session =>
                {
                    string path = $"/programs/{ApiPath.Of(session.Get(program))}/-/restore";
                    var body = new RestoreRequest(session.Get(point)!);
                    session.Print(await session.Api.PostAsync<ProgramDescription>(path, body), restored =>
                        $"Restored {restored.Id}. It stays on version {restored.Version} until the next deploy."
                    );
                }
            ),
        ];
    }

    private ClientCommand DefineSettings()
    {
        var deployment = new TextArgument("deployment", "The deployment's name");
        var values = new ListArgument(
            "values",
            "New values, such as DAYS=3 or TAGS=vip,new; without any, it lists the settings"
        );
        var reset = new ValueOption<string[]>(
            "--reset",
            "name",
            "Let a setting follow its default again; repeat it for each"
        );
        return new ClientCommand(
            "settings",
            "List a deployment's settings, or deploy its code with other values",
            [deployment, values, reset, .. Shared],
            async session =>
            {
                string path = PathOf(session.Get(deployment));
                var settings = (await session.Api.GetAsync<DeploymentDetails>(path))
                    .Part<Deployment>(nameof(DeploymentDetails.Deployment))
                    .Part<DeploymentSetting[]>(nameof(Deployment.Settings));
                Dictionary<string, object?> changes = SettingArguments.Parse(session.Get(values) ?? [], settings.Value);
                foreach (string name in session.Get(reset) ?? [])
                    changes[name] = null;
                if (changes.Count > 0)
                    await DeployAsync(session, $"{path}/settings", new RolloutRequest { Settings = changes });
                else
                    await PrintSettingsAsync(session, session.Get(deployment), settings);
            }
        );
    }

    private static Task PrintSettingsAsync(
        ClientSession session,
        string name,
        Received<DeploymentSetting[]> settings
    ) =>
        session.PrintTableAsync(
            settings.Items<DeploymentSetting>(),
            $"{name} has no settings. A script declares one as in `DAYS: int = setting(7, \"Days to wait\")`.",
            ("NAME", row => row.Name),
            ("VALUE", row => row.Value.GetRawText()),
            ("DEFAULT", row => row.DefaultValue.GetRawText()),
            ("TYPE", SettingArguments.TypeOf),
            ("DESCRIPTION", row => row.Description)
        );

    private static void PrintUpgrade(ClientSession session, JobDescription job) =>
        session.Print(
            new UpgradeSummary(job.Succeeded, job.Failed, job.Skipped),
            $"Upgraded {job.Succeeded:N0} instances; {job.Failed:N0} rejected the version; "
                + $"{job.Skipped:N0} were skipped."
        );

    /// <summary>Runs a plan, and shows its progress.</summary>
    private static async Task<Received<PlanResult>> PlanAsync(ClientSession session, string path, RolloutRequest body)
    {
        using ProgressBar bar = session.ShowProgress("plan", "trials");
        Received<PlanResult> result = new(default);
        await foreach (var progress in session.Api.ReadEventsAsync<ProgressEvent<PlanResult>>(path, body))
        {
            result = progress.Part<PlanResult>(nameof(ProgressEvent<>.Result));
            if (progress.Value.Total > 0)
                bar.Report(progress.Value.Completed, progress.Value.Total);
        }
        return result;
    }

    private static string Describe(Deployment deployment)
    {
        string title = $"{deployment.Name} version {deployment.Version}";
        string source = deployment.RolledBackTo is > 0 and var earlier ? $", with the source of version {earlier}" : "";
        return deployment.IsNew ? $"Deployed {title}{source}" : $"{title} is up to date";
    }

    private void PrintWarnings(ClientSession session, IEnumerable<SourceProblem> warnings, string file)
    {
        var packages = new PackageWarnings();
        string folder = Path.GetDirectoryName(file) ?? "";
        string[] own = [.. warnings.Where(one => !packages.TryCount(one.File, file, folder)).Select(one => one.Text)];
        IEnumerable<string> options = _dependencies.Read(session.Words).Packages.Select(path => $"--packages {path}");
        foreach (string text in own.Concat(packages.Summarize([.. options, file])))
            session.Warn(text);
    }

    /// <summary>
    /// Returns what the plan has found that the options do not allow; null if the version may be deployed.
    /// </summary>
    private (string Problem, string Advice)? FindObstacle(ClientSession session, DeploymentPlan plan)
    {
        if (plan.HasRejections && !session.Get(_force))
        {
            return plan.Rejected == 0
                ? ("a new instance could not start", "correct the top-level code; --force deploys anyway")
                : (
                    $"{plan.Rejected:N0} of {plan.Tried:N0} instances would reject the upgrade",
                    "correct the source or add a migration; --force deploys anyway, and leaves such instances "
                        + "on their version"
                );
        }
        if (!plan.HasFailures || session.Get(_allowFailures))
            return null;
        long failing = plan.NewlyFailingCalls;
        string problem =
            failing > 0 ? $"{failing:N0} of {plan.ReplayedCalls:N0} recent calls would newly fail"
            : plan is { UndefinedNames: [], Backtest: { } backtest }
                ? $"{backtest.NewlyFailingRuns:N0} of {backtest.Draft.Runs:N0} runs of recent events would newly fail"
            : "the source uses an undefined name";
        return (problem, "correct the source; --allow-failures deploys anyway");
    }

    /// <param name="file">The main module; null for a rollback or a change of settings.</param>
    private async Task DeployAsync(ClientSession session, string path, RolloutRequest body, string? file = null)
    {
        bool isDryRun = session.Get(_dryRun);
        bool skipsPlan = session.Get(_noPlan);
        bool needsPlan = isDryRun || session.Get(_all) || session.Get(_watch);
        if (skipsPlan && needsPlan)
            throw new UserErrorException(
                "--dry-run, --all and --watch need a plan",
                "option --no-plan",
                "leave out one of the options"
            );
        body = body with
        {
            Prune = session.Get(_prune),
            PlanInstances = session.Get(_all) ? int.MaxValue : null,
            Note = session.Get(_note),
            AllowFailures = session.Get(_allowFailures),
        };
        if (!skipsPlan)
        {
            Received<PlanResult> result = await PlanAsync(session, $"{path}/plan", body);
            DeploymentPlan plan = result.Value.Plan;
            int from = plan.FromVersion;
            bool isUpgrade = from > 0 && from != plan.ToVersion;
            bool hasProblems = plan.HasRejections || plan.HasFailures;
            if (isDryRun || isUpgrade || hasProblems || (from == 0 && plan.Backtest?.TotalSubjects > 0))
                session.Print(result, planned => planned.Text);
            if (FindObstacle(session, plan) is var (problem, advice))
                throw new UserErrorException(
                    $"{problem}, so nothing was deployed",
                    "the plan",
                    advice,
                    ExitCode.Stopped
                );
            if (isDryRun)
                return;
            if (session.Get(_watch) && !await DeployWatcher.ConfirmAsync(session, plan.NewMigrations))
                return;
            // The plan of a new deployment tries no upgrade, so a concurrent first deploy must not pass for its base.
            body = body with { ExpectedVersion = from };
        }
        body = body with { SkipPlan = true };
        if (file is null)
        {
            session.Print(await session.Api.PostAsync<Deployment>(path, body), Describe);
            return;
        }
        Received<DeployResult> deployed = await session.Api.SendAsync<DeployResult>(HttpMethod.Put, path, body);
        if (!session.Json)
            PrintWarnings(session, deployed.Value.Warnings, file);
        session.Print(deployed, result => Describe(result.Deployment));
    }
}
