using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>deployments</c> and <c>stubs</c>.</summary>
internal static partial class DeploymentCommands
{
    public static Command[] Create(ClientCommands commands)
    {
        var deployment = new Argument<string>("deployment") { Description = "The deployment's name" };
        var folder = new Argument<string>("folder")
        {
            Description = "Where to write them: beside the programs",
            DefaultValueFactory = _ => ".",
        };

        string PathOf(ParseResult words) => RolloutCommands.PathOf(words.GetRequiredValue(deployment));
        Command show = commands.Define("show", "Show a deployment's functions", [deployment], async (words, session) =>
        {
            JsonElement details = await session.Api.GetAsync(PathOf(words));
            session.Print(
                details,
                string.Join(
                    "\n  ",
                    [
                        Title(details.Field("deployment")),
                        .. details.Items("functions").Select(one => one.Text("signature")),
                    ]
                )
            );
        });
        Command versions = commands.Define(
            "versions",
            "List a deployment's versions",
            [deployment],
            async (words, session) =>
                await session.PrintTableAsync(
                    (await session.Api.GetAsync($"{PathOf(words)}/versions")).Items().ToAsyncEnumerable(),
                    "",
                    ("VERSION", VersionOf),
                    ("FILE", row => row.Text("file")),
                    ("DEPLOYED", row => ClientSession.Format(row.Time("deployedAt"))),
                    ("ROLLBACK TO", row => row.TextOrNull("rolledBackTo") ?? "-"),
                    ("AUTHOR", row => row.TextOrNull("author") ?? "-"),
                    ("NOTE", row => row.TextOrNull("note") ?? "-")
                )
        );
        Command delete = JobCommands.DefineStart(
            commands,
            "delete",
            "Delete a deployment and all its instances, with their data",
            deployment,
            defaultRate: "no limit",
            HttpMethod.Delete,
            RolloutCommands.PathOf,
            (session, job) => session.Confirm($"Deleted the deployment {job.Text("deployment")}."),
            DescribeLossAsync
        );
        return
        [
            commands.Define(
                "deployments",
                "List deployments, and the versions that their instances are on",
                [show, versions, delete],
                (_, session) => ListAsync(session)
            ),
            commands.Define(
                "stubs",
                "Write .pyi files of what the server offers its programs, for editors and `iridium check`",
                [folder],
                (words, session) => WriteStubsAsync(session, words.GetRequiredValue(folder))
            ),
        ];
    }

    private static string Title(JsonElement deployment) =>
        $"{deployment.Text("name")}, version {deployment.Number("version")}";

    private static async Task ListAsync(ClientSession session)
    {
        List<string> rejections = [];
        IAsyncEnumerable<JsonElement> rows = session
            .Api.ListAsync("/deployments")
            .Select(
                async (JsonElement deployment, CancellationToken _) =>
                {
                    JsonElement rollout = await session.Api.GetAsync(
                        $"{RolloutCommands.PathOf(deployment.Text("name"))}/rollout"
                    );
                    rejections.AddRange(
                        rollout
                            .Items("rejections")
                            .Select(one =>
                                $"{one.Text("program")} rejected version {one.Number("version")}: {one.Text("reason")}"
                            )
                    );
                    JsonObject row = JsonObject.Create(deployment)!;
                    row["versions"] = JsonArray.Create(rollout.Field("versions"));
                    row["rejections"] = JsonArray.Create(rollout.Field("rejections"));
                    return JsonElement.Parse(row.ToJsonString());
                }
            );
        await session.PrintTableAsync(
            rows,
            "There are no deployments. `iridium deploy FILE` creates one.",
            ("NAME", row => row.Text("name")),
            ("VERSION", VersionOf),
            ("KIND", row => row.Text("kind")),
            ("FILE", row => row.Text("file")),
            ("DEPLOYED", row => ClientSession.Format(row.Time("deployedAt"))),
            ("INSTANCES", InstancesOf)
        );
        foreach (string rejection in rejections)
            session.Confirm(rejection);

        static string InstancesOf(JsonElement row) =>
            row.Items("versions") is { Length: > 0 } versions
                ? string.Join(
                    ", ",
                    versions.Select(one =>
                        $"{one.Number("instances"):N0} on v{one.Number("version")}"
                        + (one.Number("rejected") is > 0 and var count ? $" ({count:N0} rejected)" : "")
                    )
                )
                : "0";
    }

    private static string VersionOf(JsonElement deployment) =>
        deployment.Text("version")
        + (deployment.Field("canary").Number("percent") is > 0 and var percent ? $" (canary, {percent} %)" : "");

    private static async Task WriteStubsAsync(ClientSession session, string folder)
    {
        // The server is trusted with the contents, not with paths outside the folder.
        foreach (
            JsonElement stub in (await session.Api.GetAsync("/stubs"))
                .Items()
                .Where(stub => StubFile().IsMatch(stub.Text("file")))
        )
        {
            string file = Path.Combine(folder, stub.Text("file"));
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
                File.WriteAllText(file, stub.Text("text"));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new UserErrorException(
                    new(failure.Message, file, "give a folder that you can write to", ExitCode.Stopped)
                );
            }
            session.Output.WriteLine(session.Json ? new JsonObject { ["file"] = file }.ToJsonString() : file);
        }
    }

    [GeneratedRegex(@"^\w+(/\w+)*\.pyi\z")]
    private static partial Regex StubFile();

    private static async Task<string> DescribeLossAsync(ClientSession session, string deployment)
    {
        try
        {
            string path = ApiClient.WithQuery("/programs", ("deployment", deployment), ("limit", "1"));
            long programs = (await session.Api.GetAsync(path)).Number("total");
            return $"Delete the deployment {deployment} and its {ClientSession.Count(programs, "program")}";
        }
        catch (ApiException forbidden) when (forbidden.Status == 403)
        {
            // A token that may delete a deployment need not have the role that counts its programs.
            return $"Delete the deployment {deployment} and all its programs";
        }
    }
}
