using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Routes;
using Iridium.Mcp.Tools;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>deployments</c> and <c>stubs</c>.</summary>
internal static partial class DeploymentCommands
{
    private const string Overdue =
        "That is overdue. Schedules wait while their tenant is suspended, or is at its limit of storage or fuel.";

    public static Command[] Create()
    {
        var deployment = new TextArgument("deployment", "The deployment's name");
        var folder = new Argument<string>("folder")
        {
            Description = "Where to write them: beside the programs",
            DefaultValueFactory = _ => ".",
        };

        string PathOf(ClientSession session) => RolloutCommands.PathOf(session.Get(deployment));
        Command show = new ClientCommand(
            "show",
            "Show a deployment's functions and warnings",
            [deployment],
            async session => session.Print(await session.Api.GetAsync<DeploymentDetails>(PathOf(session)), Describe)
        );
        Command versions = new ClientCommand("versions", "List a deployment's versions", [deployment], async session =>
            await session.PrintTableAsync(
                session.ListAsync<Deployment>($"{PathOf(session)}/versions"),
                "",
                ("VERSION", row => $"{row.Version}"),
                ("FILE", row => row.File),
                ("DEPLOYED", row => row.DeployedAt),
                ("ROLLBACK TO", row => row.RolledBackTo),
                ("AUTHOR", row => row.Author),
                ("NOTE", row => row.Note),
                ("WARNINGS", row => row.Warnings.IsEmpty ? null : row.Warnings.Length)
            )
        );
        Command delete = JobCommands.DefineStart(
            "delete",
            "Delete a deployment and all its instances, with their data",
            deployment,
            defaultRate: "no limit",
            HttpMethod.Delete,
            RolloutCommands.PathOf,
            (session, job) => session.Report($"Deleted the deployment {job.Deployment}."),
            DescribeLossAsync
        );
        return
        [
            new ClientCommand(
                "deployments",
                "List deployments, and the versions that their instances are on",
                [
                    show,
                    versions,
                    DefineSwitch(
                        "pause",
                        "Stop a deployment, and let its events and timers wait",
                        DeploymentState.Paused
                    ),
                    DefineSwitch(
                        "disable",
                        "End a deployment's instances, and cancel its runs",
                        DeploymentState.Disabled
                    ),
                    DefineSwitch("activate", "Let a paused or disabled deployment run", DeploymentState.Active),
                    delete,
                ],
                ListAsync
            ),
            new ClientCommand(
                "stubs",
                "Write .pyi files of what the server offers its programs, and AGENTS.md, a guide for assistants",
                [folder],
                session => WriteStubsAsync(session, session.Get(folder))
            ),
        ];
    }

    private static ClientCommand DefineSwitch(string verb, string description, DeploymentState state)
    {
        var deployment = new TextArgument("deployment", "The deployment's name");
        FlagOption yes = ClientCommand.NewYesOption();
        bool disables = state == DeploymentState.Disabled;
        return new ClientCommand(verb, description, disables ? [deployment, yes] : [deployment], async session =>
        {
            string name = session.Get(deployment);
            string path = $"{RolloutCommands.PathOf(name)}/state";
            long unfinished = (await session.Api.GetAsync<StateDetails>(path)).Value.UnfinishedRuns;
            string runs = ClientSession.Count(unfinished, "unfinished run");
            if (disables && session.CanAsk && !session.Get(yes))
                await session.ConfirmAsync($"End all instances of {name}, and cancel its {runs}");
            session.Print(await session.Api.SendAsync<Deployment>(HttpMethod.Put, path, new StateRequest(state)), now =>
                $"{name} is {now.State.ToName()}. {(disables ? "That has cancelled" : "It has")} {runs}."
            );
        });
    }

    private static string Describe(DeploymentDetails details) =>
        $"{details.Deployment.Name}, version {details.Deployment.Version}"
        + (details.Deployment.State == DeploymentState.Active ? "" : $", {details.Deployment.State.ToName()}")
        + (details.Deployment.NextOccurrence is { } next ? $", next scheduled for {ClientSession.Format(next)}" : "")
        + (details.Deployment.IsOverdue(DateTimeOffset.UtcNow) ? $"\n{Overdue}" : "")
        + string.Concat(details.Functions.Select(function => $"\n  {function.Signature}"))
        + string.Concat(details.Deployment.Warnings.Select(warning => $"\n{warning.ToText()}"));

    private static async Task ListAsync(ClientSession session)
    {
        Dictionary<string, RolloutStatus> rollouts = [];
        await session.PrintTableAsync(
            WithRolloutsAsync(),
            $"There are no deployments in {session.TenantText}. `iridium deploy FILE` creates one.",
            ("NAME", row => row.Name),
            ("VERSION", row => $"{row.Version}"),
            ("STATE", row => row.State),
            ("KIND", row => row.Kind),
            ("FILE", row => row.File),
            ("DEPLOYED", row => row.DeployedAt),
            ("INSTANCES", row => string.Join(", ", rollouts[row.Name].Versions.Select(InstancesOf).DefaultIfEmpty("0")))
        );
        foreach (UpgradeRejection one in rollouts.Values.SelectMany(rollout => rollout.Rejections))
            session.Report($"{one.Program} rejected version {one.Version}: {one.Reason}");

        // In JSON, each deployment also has the versions and the rejections of its rollout.
        async IAsyncEnumerable<Received<Deployment>> WithRolloutsAsync()
        {
            await foreach (Received<Deployment> deployment in session.ListAsync<Deployment>("/deployments"))
            {
                string name = deployment.Value.Name;
                Received<RolloutStatus> rollout;
                try
                {
                    rollout = await session.Api.GetAsync<RolloutStatus>($"{RolloutCommands.PathOf(name)}/rollout");
                }
                catch (ApiException missing) when (missing.Status == 404)
                {
                    // It has been deleted since its page was read.
                    continue;
                }
                rollouts[name] = rollout.Value;
                JsonObject row = JsonObject.Create(deployment.Json)!;
                row["versions"] = JsonArray.Create(rollout.Part<VersionUsage[]>(nameof(RolloutStatus.Versions)).Json);
                row["rejections"] = JsonArray.Create(
                    rollout.Part<UpgradeRejection[]>(nameof(RolloutStatus.Rejections)).Json
                );
                yield return new(JsonElement.Parse(row.ToJsonString()));
            }
        }
    }

    private static string InstancesOf(VersionUsage used) =>
        $"{used.Instances:N0} on v{used.Version}" + (used.Rejected > 0 ? $" ({used.Rejected:N0} rejected)" : "");

    private static async Task WriteStubsAsync(ClientSession session, string folder)
    {
        SourceFile[] stubs = (await session.Api.GetAsync<SourceFile[]>("/stubs")).Value;
        // The server is trusted with the contents, not with paths outside the folder.
        IEnumerable<SourceFile> files = stubs.Where(stub => StubFile().IsMatch(stub.File));
        if (!Path.Exists(Path.Combine(folder, Guide.FileName)))
            files = files.Append(new(Guide.FileName, Guide.Text));
        foreach (SourceFile stub in files)
        {
            string file = Path.Combine(folder, stub.File);
            await FileCommands.UseLocalAsync(file, () =>
            {
                Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
                return File.WriteAllTextAsync(file, stub.Text);
            });
            session.Print(new { file }, file);
        }
    }

    [GeneratedRegex(@"^\w+(/\w+)*\.pyi\z")]
    private static partial Regex StubFile();

    private static async Task<string> DescribeLossAsync(ClientSession session, string deployment)
    {
        try
        {
            long programs = await ListCommand.CountAsync(session, ("deployment", deployment));
            return $"Delete the deployment {deployment} and its {ClientSession.Count(programs, "program")}";
        }
        catch (ApiException forbidden) when (forbidden.Status == 403)
        {
            // A token that may delete a deployment need not have the role that counts its programs.
            return $"Delete the deployment {deployment} and all its programs";
        }
    }
}
