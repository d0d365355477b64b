using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>
/// Carries out <c>pbm</c>'s commands through the HTTP API, and prints their results in the manner of Petabridge.Cmd.
/// </summary>
internal sealed class PbmClient(ClientSession session)
{
    private static readonly PbmJson Json = new(
        new JsonSerializerOptions(PbmJson.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
    );

    private ApiClient Api => session.Api;

    /// <param name="server"><c>host:port</c> or a URL.</param>
    /// <exception cref="UserErrorException">The command line is wrong, or no API replies.</exception>
    public static async Task<ExitCode> RunAsync(
        string server,
        IReadOnlyList<string> words,
        string? token,
        bool json,
        TextWriter output,
        TextWriter errors,
        CancellationToken interrupted
    )
    {
        if (server is "help" or "--help" || words is ["help"])
        {
            output.Write(PbmCommands.Help());
            return ExitCode.Ok;
        }
        if (!server.Contains("://") && SettingParser.PeerOf(server) is null)
            throw new UserErrorException(
                new(
                    $"`{server}` is not a node's HTTP address",
                    "iridium pbm",
                    "give host:port, such as 127.0.0.1:9110, or a URL"
                )
            );
        PbmRequest request = PbmCommands.Parse(words);
        string? tenant = request.Arguments.GetValueOrDefault("tenant");
        using var api = new ApiClient(server, token, tenant, interrupted) { HowToAddress = "as the first argument" };
        return await new ClientSession(api, tenant, json, output, errors, interrupted).RunAsync(session =>
            new PbmClient(session).RunAsync(request)
        );
    }

    private async Task RunAsync(PbmRequest request)
    {
        string? Argument(string name) => request.Arguments.GetValueOrDefault(name);
        await (
            request.Command switch
            {
                "cluster show" => ShowMembersAsync(),
                "cluster status" => ShowStatusAsync(),
                "cluster leader" => ShowLeaderAsync(),
                "cluster join" => JoinAsync(Argument("address")!),
                "cluster leave" => ChangeMemberAsync(
                    "leave",
                    Argument("address") ?? (await Api.GetAsync("/cluster")).Text("address"),
                    "is leaving"
                ),
                "cluster down" => ChangeMemberAsync("down", Argument("address")!, "is downed"),
                "cluster down-unreachable" => DownUnreachableAsync(),
                "cluster tail" => TailAsync(),
                "program show" => ShowProgramsAsync(),
                "program call" => CallAsync(
                    Argument("program")!,
                    Argument("function")!,
                    Argument("arguments") ?? "[]",
                    Argument("named") ?? "{}"
                ),
                "program stubs" => ShowStubsAsync(),
                "actor hierarchy" => ShowActorsAsync(Argument("path"), Argument("depth")),
                "worker show" => ShowWorkersAsync(),
                _ => throw new InvalidOperationException($"BUG: the command {request.Command} has no code."),
            }
        );
    }

    private void Print(PbmReply reply)
    {
        session.Output.WriteLine(session.Json ? JsonSerializer.Serialize(reply, Json.PbmReply) : PbmText.Of(reply));
        session.Output.Flush();
    }

    private async Task ShowMembersAsync()
    {
        JsonElement[] members = (await Api.GetAsync("/cluster")).Items("members");
        foreach (JsonElement member in members)
            Print(
                new PbmReply.Member(
                    member.Text("address"),
                    member.Texts("roles"),
                    member.Text("status"),
                    member.Flag("isReachable"),
                    member.Text("version")
                )
            );
        Print(new PbmReply.Count(members.Length));
    }

    private async Task ShowWorkersAsync()
    {
        foreach (JsonElement worker in (await Api.GetAsync("/cluster")).Field("status").Items("workers"))
        {
            string? owner = worker.TextOrNull("owner");
            Print(
                new PbmReply.Worker(
                    worker.Number("processId"),
                    owner,
                    owner is null ? "spare"
                        : worker.Flag("runsTools") ? "tools"
                        : "programs",
                    !worker.Flag("isReady") ? "starting"
                        : worker.Flag("isConfined") ? "confined"
                        : "unconfined",
                    worker.Number("programs"),
                    worker.Number("memoryBytes")
                )
            );
        }
    }

    private async Task ShowStatusAsync()
    {
        JsonElement cluster = await Api.GetAsync("/cluster");
        JsonElement[] members = cluster.Items("members");
        JsonElement self = members.FirstOrDefault(member => member.Flag("isSelf"));
        Print(
            new PbmReply.Status(
                cluster.Text("address"),
                cluster.Texts("roles"),
                self.TextOrNull("status") ?? "none",
                self.TextOrNull("version") ?? "-",
                cluster.TextOrNull("leader"),
                members.Length,
                members.Count(member => !member.Flag("isReachable"))
            )
        );
    }

    private async Task ShowLeaderAsync() =>
        Print(new PbmReply.ClusterLeader((await Api.GetAsync("/cluster")).TextOrNull("leader")));

    private async Task JoinAsync(string address)
    {
        string self = (await Api.GetAsync("/cluster")).Text("address");
        string joined = (await Api.PostAsync("/cluster/join", new JsonObject { ["address"] = address })).Text(
            "address"
        );
        Print(new PbmReply.Done(joined == self ? $"started a cluster at {joined}" : $"joined {joined}"));
    }

    private async Task ChangeMemberAsync(string action, string node, string done) =>
        Print(
            new PbmReply.Done(
                $"{(await Api.PostAsync($"/cluster/{action}", new JsonObject { ["node"] = node })).Text("address")} "
                    + $"{done}"
            )
        );

    private async Task DownUnreachableAsync()
    {
        foreach (
            JsonElement member in (await Api.GetAsync("/cluster"))
                .Items("members")
                .Where(member => !member.Flag("isReachable"))
        )
            await ChangeMemberAsync("down", member.Text("address"), "is downed");
        Print(new PbmReply.Done("no other member is unreachable"));
    }

    private async Task TailAsync()
    {
        bool hasBegun = false;
        try
        {
            await foreach (JsonElement change in Api.ReadEventsAsync("/cluster/events"))
            {
                hasBegun = true;
                Print(
                    new PbmReply.Change(
                        change.Time("time") ?? default,
                        change.Text("change"),
                        change.Text("address"),
                        change.Texts("roles")
                    )
                );
            }
        }
        catch (ApiException shutdown) when (hasBegun && shutdown.Status == 503)
        {
            // The tail of a node ends with the node.
        }
    }

    private async Task ShowProgramsAsync()
    {
        JsonElement scripts = await Api.GetAsync("/scripts");
        foreach (JsonElement script in scripts.Items("scripts"))
            PrintProgram(script, script.Text("id").Split('/')[0]);
        foreach (string node in scripts.Texts("unresponsiveNodes"))
            Print(new PbmReply.Done($"no reply from {node}"));
        try
        {
            await foreach (JsonElement program in Api.ListAsync("/programs"))
                PrintProgram(program, program.TextOrNull("node"));
        }
        catch (ApiException unavailable) when (unavailable.Status == 503)
        {
            Print(new PbmReply.Done($"named programs are not listed: {unavailable.Message}"));
        }
    }

    private void PrintProgram(JsonElement program, string? node) =>
        Print(
            new PbmReply.Program(
                program.Text("id"),
                node,
                program.Text("file"),
                program.Text("status"),
                program.Text("status") is "completed" or "failed" ? (int)program.Number("exitCode") : null,
                program.Number("fuel"),
                (int)program.Number("restarts"),
                Math.Round((DateTimeOffset.UtcNow - program.Time("createdAt"))?.TotalSeconds ?? 0, 3)
            )
        );

    private async Task CallAsync(string program, string function, string positional, string named)
    {
        string body;
        try
        {
            body = CallArguments.ToJson(
                JsonElement.Parse(positional).EnumerateArray().Select(item => item.GetRawText()),
                JsonElement.Parse(named).EnumerateObject().Select(item => (item.Name, item.Value.GetRawText()))
            );
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw new UserErrorException(
                new(
                    "the arguments are not a JSON array and a JSON object",
                    "iridium pbm",
                    "pass -a '[5]' or -n '{\"number\": 5}'"
                )
            );
        }
        Print(
            new PbmReply.Returned(
                await CallCommands.CallAsync(Api, $"{ApiClient.PathOf(program)}/{ApiClient.Segment(function)}", body)
            )
        );
    }

    private async Task ShowStubsAsync()
    {
        foreach (JsonElement stub in (await Api.GetAsync("/stubs")).Items())
            Print(new PbmReply.Stub(stub.Text("file"), stub.Text("text")));
    }

    private async Task ShowActorsAsync(string? path, string? depth)
    {
        JsonElement list = await Api.GetAsync(ApiClient.WithQuery("/cluster/actors", ("path", path), ("depth", depth)));
        JsonElement[] actors = list.Items("actors");
        foreach (JsonElement actor in actors)
            Print(new PbmReply.Actor(actor.Text("path"), (int)actor.Number("depth")));
        if (list.Flag("isTruncated"))
            Print(new PbmReply.Done($"… and more than {actors.Length} actors; start further down with -s"));
    }
}
