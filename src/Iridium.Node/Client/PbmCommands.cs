using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>pbm SERVER GROUP COMMAND</c>, which asks one node in the manner of Petabridge.Cmd.</summary>
/// <remarks>With <c>--output json</c>, each line is an object whose <c>kind</c> says what it describes.</remarks>
internal sealed class PbmCommands
{
    private readonly OptionalArgument _server = new("server", "host:port or URL of a node's HTTP API");

    /// <param name="output">The option <c>--output</c>, which may stand anywhere.</param>
    public PbmCommands(Option output)
    {
        const string Member = "the member: akka.tcp://iridium@host:port, host:port, or its alias";
        Parameter downed = new("-a", "address", Member) { IsNeeded = true };
        Parameter peer = new("-a", "address", "a member of the cluster to join: host:port") { IsNeeded = true };
        Parameter[] call =
        [
            new("-p", "program", "deployment or deployment/key") { IsNeeded = true },
            new("-f", "function", "one of its functions") { IsNeeded = true },
            new("-a", "arguments", "a JSON array of positional arguments, such as [5]"),
            new("-n", "named", "a JSON object of named arguments"),
            new("-t", "tenant", "the program's tenant"),
        ];
        Parameter[] actors =
        [
            new("-s", "path", "where to start, such as /user/iridium"),
            new("-d", "depth", "how many levels to show"),
        ];
        Command[] groups =
        [
            new("cluster", "The members of the cluster")
            {
                Define("show", "every member: address | roles | status | reachability | version", ShowMembersAsync),
                Define("status", "this node's view of itself and of the cluster", ShowStatusAsync),
                Define("leader", "the cluster's leader", ShowLeaderAsync),
                Define(
                    "join",
                    "join the cluster of another node; to the node's own address, start one",
                    [peer],
                    JoinAsync
                ),
                Define(
                    "leave",
                    "let a member, or this node, leave gracefully",
                    [new("-a", "address", Member)],
                    LeaveAsync
                ),
                Define("down", "mark a member as down", [downed], (session, given) => DownAsync(session, given[0]!)),
                Define("down-unreachable", "mark every unreachable member as down", DownUnreachableAsync),
                Define("tail", "follow the members' changes until Ctrl+C", TailAsync),
            },
            new("program", "The programs of all nodes")
            {
                Define("show", "every program: pid | node | file | state | instructions", ShowProgramsAsync),
                Define("call", "call a function; `iridium call` is shorter", call, CallAsync),
                Define(
                    "stubs",
                    "what programs may import from this node; `iridium stubs` writes the files",
                    ShowStubsAsync
                ),
            },
            new("actor", "This node's actors")
            {
                Define("hierarchy", "the tree of this node's actors", actors, ShowActorsAsync),
            },
            new("worker", "This node's worker processes")
            {
                Define(
                    "show",
                    "this node's workers: process | owner | role | confinement | programs | memory",
                    ShowWorkersAsync
                ),
            },
        ];
        var help = new Command("help", "List all commands");
        help.SetAction(parsed => parsed.InvocationConfiguration.Output.Write(Help(groups)));
        Root = new ClientCommand(
            "pbm",
            "Send a command to a running node, in the manner of Petabridge.Cmd",
            [_server, .. groups, help],
            _ => throw Invalid("no command is given", "`iridium pbm help` lists them")
        );
        ClientCommand.AddToAll(Root, output);
        foreach (Command area in groups)
            area.Add(output);
    }

    public Command Root { get; }

    /// <returns>Null for a command that is not one of <c>pbm</c>.</returns>
    public string? ServerOf(ParseResult words) =>
        words.GetResult(Root) is null ? null
        : words.GetValue(_server) is not { } server
            ? throw Invalid(
                "no node is specified",
                "use `iridium pbm 127.0.0.1:9110 cluster show`; a node prints its endpoint when it starts"
            )
        : server.Contains("://") || Endpoint.Parse(server) is not null ? server
        : throw Invalid($"`{server}` is not a node's HTTP address", "give host:port, such as 127.0.0.1:9110, or a URL");

    private static ClientCommand Define(string name, string meaning, Func<ClientSession, Task> run) =>
        new(name, meaning, [], run);

    /// <summary>
    /// Defines a command whose parameters are given by their letters, their names or their positions.
    /// </summary>
    private static ClientCommand Define(
        string name,
        string meaning,
        Parameter[] parameters,
        Func<ClientSession, string?[], Task> run
    )
    {
        var positional = new Argument<string[]>("values") { Hidden = true };
        return new(name, meaning, [positional, .. parameters], session =>
        {
            Queue<string> rest = new(session.Get(positional) ?? []);
            string?[] given =
            [
                .. parameters.Select(one => session.Get(one) ?? (rest.TryDequeue(out string? next) ? next : null)),
            ];
            string command = $"{session.Words.CommandResult.Command.Parents.First().Name} {name}";
            if (given.Concat(rest).Skip(parameters.Length).FirstOrDefault() is { } extra)
                throw Invalid($"`{extra}` is not an argument of {command}", "`iridium pbm help` lists them");
            return
                parameters.Where((one, index) => one.IsNeeded && given[index] is null).FirstOrDefault() is { } missing
                ? throw Invalid($"`{command}` needs {missing.Syntax}", $"give {missing.Description}")
                : run(session, given);
        });
    }

    private static string Help(Command[] groups)
    {
        IEnumerable<string> lines =
            from area in groups
            from command in area.Subcommands
            let parameters = command.Options.OfType<Parameter>().Select(one => $" {one.Syntax}")
            select $"  {$"{area.Name} {command.Name}{string.Concat(parameters)}", -38} {command.Description}";
        return $"""
            iridium pbm <host:port or URL> <command> [--output json]

            A node prints its HTTP address when it starts; the default is 127.0.0.1:9110. IRIDIUM_TOKEN holds the token.

            {string.Join('\n', lines)}

            Exit codes: 0 done, 1 the node rejected the command, 2 the command line is wrong, 7 no node replied.

            """;
    }

    private static UserErrorException Invalid(string what, string next) => new(what, "iridium pbm", next);

    private static string Roles(string[] roles) => $"[{string.Join(", ", roles)}]";

    /// <param name="facts">What the JSON has beside the kind.</param>
    private static void Print(ClientSession session, string kind, object facts, string text)
    {
        JsonObject line = JsonSerializer.SerializeToNode(facts, ClientJson.Options)!.AsObject();
        line.Insert(0, "kind", kind);
        session.Print(line, text);
    }

    private static void PrintDone(ClientSession session, string text) => Print(session, "done", new { text }, text);

    private static async Task<ClusterDetails> DescribeAsync(ClientSession session) =>
        (await session.Api.GetAsync<ClusterDetails>("/cluster")).Value;

    private static async Task ShowMembersAsync(ClientSession session)
    {
        IReadOnlyList<MemberDetails> members = (await DescribeAsync(session)).Members;
        foreach ((_, string address, string[] roles, string state, bool reachable, _, string version) in members)
            Print(
                session,
                "member",
                new
                {
                    address,
                    roles,
                    state,
                    reachable,
                    version,
                },
                $"{address} | {Roles(roles)} | {state} | {(reachable ? "reachable" : "unreachable")} | {version}"
            );
        Print(session, "count", new { nodes = members.Count }, $"Count: {members.Count} nodes");
    }

    private static async Task ShowStatusAsync(ClientSession session)
    {
        ClusterDetails cluster = await DescribeAsync(session);
        MemberDetails? self = cluster.Members.FirstOrDefault(member => member.IsSelf);
        var status = new
        {
            cluster.Address,
            cluster.Roles,
            State = self?.Status ?? "none",
            Version = self?.Version ?? "-",
            cluster.Leader,
            Members = cluster.Members.Count,
            Unreachable = cluster.Members.Count(member => !member.IsReachable),
        };
        Print(
            session,
            "status",
            status,
            $"{status.Address} | {Roles(status.Roles)} | {status.State} | {status.Version} | "
                + $"leader {status.Leader ?? "none"} | {status.Members} members, {status.Unreachable} unreachable"
        );
    }

    private static async Task ShowLeaderAsync(ClientSession session)
    {
        string? address = (await DescribeAsync(session)).Leader;
        Print(session, "leader", new { address }, address ?? "no leader");
    }

    private static async Task JoinAsync(ClientSession session, string?[] given)
    {
        string self = (await DescribeAsync(session)).Address;
        string joined = (await session.Api.PostAsync<JoinResult>("/cluster/join", new JoinRequest(given[0]!)))
            .Value
            .Address;
        PrintDone(session, joined == self ? $"started a cluster at {joined}" : $"joined {joined}");
    }

    private static async Task LeaveAsync(ClientSession session, string?[] given) =>
        await ChangeMemberAsync(session, "leave", given[0] ?? (await DescribeAsync(session)).Address, "is leaving");

    private static Task DownAsync(ClientSession session, string node) =>
        ChangeMemberAsync(session, "down", node, "is downed");

    private static async Task ChangeMemberAsync(ClientSession session, string action, string node, string done)
    {
        Received<MemberAddress> member = await session.Api.PostAsync<MemberAddress>(
            $"/cluster/{action}",
            new NodeRequest(node)
        );
        PrintDone(session, $"{member.Value.Address} {done}");
    }

    private static async Task DownUnreachableAsync(ClientSession session)
    {
        foreach (MemberDetails member in (await DescribeAsync(session)).Members.Where(member => !member.IsReachable))
            await DownAsync(session, member.Address);
        PrintDone(session, "no other member is unreachable");
    }

    private static async Task TailAsync(ClientSession session)
    {
        bool hasBegun = false;
        try
        {
            await foreach (Received<MemberEvent> change in session.Api.ReadEventsAsync<MemberEvent>("/cluster/events"))
            {
                hasBegun = true;
                (DateTimeOffset at, string what, string address, string[] roles) = change.Value;
                Print(
                    session,
                    "change",
                    new
                    {
                        at,
                        what,
                        address,
                        roles,
                    },
                    $"{at:HH:mm:ss.fff} {what} {address} {Roles(roles)}"
                );
            }
        }
        catch (ApiException shutdown) when (hasBegun && shutdown.Status == 503)
        {
            // The tail of a node ends with the node.
        }
    }

    private static async Task ShowProgramsAsync(ClientSession session)
    {
        ScriptList list = (await session.Api.GetAsync<ScriptList>("/scripts")).Value;
        foreach (ProgramDescription script in list.Scripts)
            PrintProgram(session, script, script.Id.Deployment);
        foreach (string node in list.UnresponsiveNodes)
            PrintDone(session, $"no reply from {node}");
        try
        {
            await foreach (Received<ProgramDescription> program in session.ListAsync<ProgramDescription>("/programs"))
                PrintProgram(session, program.Value, program.Value.Node);
        }
        catch (ApiException unavailable) when (unavailable.Status == 503)
        {
            PrintDone(session, $"named programs are not listed: {unavailable.Message}");
        }
    }

    /// <param name="node">Null if the program is not in memory.</param>
    private static void PrintProgram(ClientSession session, ProgramDescription program, string? node)
    {
        var line = new
        {
            Pid = program.Id.Name,
            Node = node,
            program.File,
            State = program.Status.ToName(),
            Code = program is { HasEnded: true, Status: ProgramStatus.Completed or ProgramStatus.Failed }
                ? program.ExitCode
                : (int?)null,
            Instructions = program.Fuel,
            program.Restarts,
            Seconds = Math.Round((DateTimeOffset.UtcNow - program.CreatedAt).TotalSeconds, 3),
        };
        string state = $"{line.State} {line.Code}".TrimEnd();
        Print(session, "program", line, $"{line.Pid} | {node ?? "-"} | {line.File} | {state} | {line.Instructions:N0}");
    }

    private static async Task CallAsync(ClientSession session, string?[] given)
    {
        string body;
        try
        {
            var positional = JsonElement.Parse(given[2] ?? "[]").EnumerateArray();
            var named = JsonElement.Parse(given[3] ?? "{}").EnumerateObject();
            body = CallArguments.ToJson(
                positional.Select(item => item.GetRawText()),
                named.Select(item => (item.Name, item.Value.GetRawText()))
            );
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw Invalid(
                "the arguments are not a JSON array and a JSON object",
                "pass -a '[5]' or -n '{\"number\": 5}'"
            );
        }
        session = session with { Api = session.Api with { Tenant = ApiPath.Header(given[4], "the tenant") } };
        string path = $"{ApiPath.Of(given[0]!)}/{ApiPath.Segment(given[1]!)}";
        JsonElement value = await CallCommands.CallAsync(session, path, body);
        Print(session, "returned", new { value }, value.GetRawText());
    }

    private static async Task ShowStubsAsync(ClientSession session)
    {
        foreach ((string file, string text) in (await session.Api.GetAsync<SourceFile[]>("/stubs")).Value)
            Print(session, "stub", new { file, text }, $"# {file}\n{text}");
    }

    private static async Task ShowActorsAsync(ClientSession session, string?[] given)
    {
        string route = ApiPath.WithQuery("/cluster/actors", ("path", given[0]), ("depth", given[1]));
        ActorList list = (await session.Api.GetAsync<ActorList>(route)).Value;
        foreach ((string path, int depth) in list.Actors)
        {
            string name = path.Length == 1 ? path : path[(path.LastIndexOf('/') + 1)..];
            Print(session, "actor", new { path, depth }, new string(' ', 2 * depth) + name);
        }
        if (list.IsTruncated)
            PrintDone(session, $"… and more than {list.Actors.Count} actors; start further down with -s");
    }

    private static async Task ShowWorkersAsync(ClientSession session)
    {
        foreach (WorkerDescription worker in (await DescribeAsync(session)).Status.Workers)
        {
            var line = new
            {
                Process = worker.ProcessId,
                worker.Owner,
                Role = worker.Owner is null ? "spare"
                : worker.RunsTools ? "tools"
                : "programs",
                State = !worker.IsReady ? "starting"
                : worker.IsConfined ? "confined"
                : "unconfined",
                worker.Programs,
                worker.MemoryBytes,
            };
            Print(
                session,
                "worker",
                line,
                $"{line.Process} | {line.Owner ?? "-"} | {line.Role} | {line.State} | {line.Programs} | "
                    + $"{line.MemoryBytes >> 20} MiB"
            );
        }
    }

    private sealed class Parameter : Option<string>
    {
        public Parameter(string letter, string name, string meaning)
            : base(letter, $"--{name}") => (HelpName, Description) = (name, meaning);

        /// <summary>Unlike <see cref="Option.Required"/>, it accepts a value that is given by its position.</summary>
        public bool IsNeeded { get; init; }

        public string Syntax => IsNeeded ? $"{Name} <{HelpName}>" : $"[{Name} <{HelpName}>]";
    }
}
