using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Text;
using Iridium.Vm.Execution;

namespace Iridium.Node.Tests.Shell;

/// <summary>Whole sessions as a user sees them, kept as golden files.</summary>
[Trait("Category", "Core")]
public sealed class SessionTests
{
    private const string Hello = SamplePrograms.Hello;
    private const string Forever = SamplePrograms.Forever;
    private const string Crash = SamplePrograms.Crash;

    private static readonly ShellOptions Slow = new() { MaxLinesPerSecond = 20 };
    private static readonly DateTimeOffset Noon = new(2030, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_machine_at_the_prompt() =>
        Expect(
            "machine",
            new Transcript().Type(
                "",
                "load $0 #100",
                "load $1 #7",
                "add $0 $1 $2",
                "here: inc $2",
                "!registers",
                "!program",
                "!symbols",
                "!clear_registers",
                "!clear_program",
                "!program",
                "!symbols",
                "hlt",
                "push $0 aloc $2 inc $1",
                "!reset",
                "!registers",
                "!history",
                "!quit"
            )
        );

    [Fact]
    public void Python_at_the_prompt() =>
        Expect(
            "python",
            new Transcript { Files = { ["shop.py"] = "price = 3\nprint('open')\n" } }
                .Type(
                    "1 + 2",
                    "total = 5",
                    "def double(n):",
                    "    return 2 * n",
                    "",
                    "double(total)",
                    "for word in 'ab':",
                    "    word",
                    "",
                    "load $0 #7",
                    "_ + 'c'",
                    "add = 1",
                    "add",
                    "add $0 $0 $0",
                    "!state",
                    "!load_file shop.py",
                    "price",
                    "total / 0",
                    "x = = 2",
                    "import aiohttp",
                    "print('lives on')",
                    "name = input('name? ')",
                    "Ada",
                    "name",
                    "if name:",
                    "!ps",
                    "",
                    "hlt",
                    "!reset",
                    "!state"
                )
                .Interrupt()
        );

    [Fact]
    public void An_incomplete_statement_can_be_canceled_and_runs_at_the_end_of_input()
    {
        Transcript left = new Transcript().Type("def f():").Interrupt().Type("f");
        Assert.Contains("NameError: name 'f' is not defined", left.Text);
        Transcript script = new Transcript(interactive: false).Type("for i in range(2):", "    print(i)");
        script.EndInput();
        Assert.Contains("0\n1\n", script.Text);
    }

    [Fact]
    public void Errors_at_the_prompt() =>
        Expect(
            "errors",
            new Transcript().Type(
                "add $1 $40 $2",
                "frobnicate",
                "!regsters",
                "!nonsense",
                "!",
                "!join_cluster 127.0.0.1",
                "!spawn a b --on",
                "!kill",
                "!join_cluster 127.0.0.1 99999",
                "!spawn x --on a/b",
                "!spawn x --off",
                "load $0 #7",
                "div $0 $1 $2",
                "!help frobnicate",
                "!help regsters",
                "!help ''",
                "inc $0 ; it continues"
            )
        );

    [Fact]
    public void Help() =>
        Expect(
            "help",
            new Transcript().Type(["!help", .. CommandTable.Entries.Select(entry => $"!help {entry.Name[1..]}")])
        );

    [Fact]
    public void A_file_is_loaded_with_and_without_its_path_on_the_line()
    {
        var transcript = new Transcript
        {
            Files =
            {
                ["hello.iasm"] = Hello,
                ["a b.iasm"] = Crash,
                ["junk"] = "\0\u00ff\u00fe",
            },
        };
        Expect(
            "load",
            transcript.Type(
                "!load_file hello.iasm",
                "!load_file",
                "hello.iasm",
                "!load_file",
                "a b.iasm",
                "!load_file 'a b.iasm'",
                "!load_file",
                "",
                "!load_file missing.iasm",
                "!load_file junk"
            )
        );
    }

    [Fact]
    public void An_endless_loop_returns_the_prompt_and_is_killed()
    {
        var transcript = new Transcript { Files = { ["forever.iasm"] = Forever } };
        transcript
            .Type("!load_file forever.iasm")
            .Fire(SessionTimer.Foreground)
            .Type("inc $0", "!clear_program", "!kill", "inc $3", "!load_file forever.iasm")
            .Interrupt()
            .Type("!quit");
        Expect("forever", transcript);
    }

    [Fact]
    public void A_script_is_spawned_here_and_on_another_node()
    {
        int spawned = 0;
        var transcript = new Transcript
        {
            Files = { ["hello.iasm"] = Hello },
            Node = request =>
                ((ShellRequest.Spawn)request).Options.Node switch
                {
                    "silent" => null,
                    "node9" => new ShellReply.Failed(new NodeUnavailableException("There is no node node9.")),
                    var node => new ShellReply.Spawned(Script(node ?? "node1", ++spawned), "hello.iasm", IsNew: true),
                },
            Updates = _ =>
                [
                    new ProgramAttached("node2", 1),
                    Chunk(0, "Hello\u001b[31m fr"),
                    Chunk(13, "om\r\nIridium"),
                    Completed(2),
                ],
        };
        transcript.Type("!spawn hello.iasm --on node2", "!spawn hello.iasm -- one two", "!spawn", "hello.iasm");
        transcript.Type("!spawn hello.iasm --on node9", "!spawn hello.iasm --on silent").Fire(SessionTimer.Request);
        Expect("spawn", transcript);
        SpawnOptions second = Requests<ShellRequest.Spawn>(transcript)[1].Options;
        Assert.Equal(["one", "two"], second.Arguments);
        Assert.True(second is { Name: null, IsInputClosed: true });
    }

    [Fact]
    public void Named_programs_are_attached_when_they_are_spawned()
    {
        bool isNew = true;
        var transcript = new Transcript
        {
            Files = { ["till.py"] = "print('open')" },
            Node = request =>
                request switch
                {
                    ShellRequest.Spawn spawn => new ShellReply.Spawned(
                        Named(spawn.Options.Name!),
                        spawn.Image.File,
                        isNew
                    ),
                    _ => Find(request),
                },
            Updates = subscribe =>
                [
                    new ProgramAttached("node2", 4711),
                    .. subscribe.Offset == 0 ? [Chunk(0, "open\n")] : Array.Empty<IProgramUpdate>(),
                    subscribe.Program.Name == "till" ? Completed(5) : new ProgramAttached("node3", 4712),
                ],
        };
        transcript.Type(
            "!spawn till.py --name shop",
            "!spawn till.py --durable",
            "!start till.py --name shop",
            "!attach shop"
        );
        transcript.Fire(SessionTimer.OutputBatch);
        isNew = false;
        Expect(
            "named",
            transcript.Type("!spawn till.py --durable", "!start till.py --name shop").Fire(SessionTimer.OutputBatch)
        );
    }

    [Fact]
    public void The_queued_output_of_a_deleted_program_is_discarded()
    {
        var transcript = new Transcript(Slow) { Node = Find, Updates = _ => [Chunk(0, "1\n2\n3\n4\n5\n")] };
        Expect("ended", transcript.Type("!attach loud", "!attach calm", "!delete loud").Fire(SessionTimer.OutputBatch));
    }

    /// <summary>Detaches once while lines are queued, and once in the middle of a line.</summary>
    [Fact]
    public void Attaching_again_shows_each_line_once_and_whole()
    {
        string output = "1\n2\r\n3\nfo";
        var transcript = new Transcript(Slow)
        {
            Node = Find,
            Updates = subscribe => [Chunk(subscribe.Offset, output[(int)subscribe.Offset..])],
        };
        transcript.Type("!attach loud", "!attach loud", "!detach loud", "!detach loud").Fire(SessionTimer.OutputBatch);
        transcript.Type("!attach loud", "!detach loud").Fire(SessionTimer.OutputBatch);
        output += "ur\n";
        Expect("detached", transcript.Type("!attach loud"));
    }

    [Fact]
    public void A_named_program_is_acknowledged_only_when_its_output_is_nearly_shown()
    {
        Transcript transcript = new Transcript(Slow) { Node = Find }
            .Type("!attach loud")
            .Publish(Named("loud"), Chunk(0, string.Concat(Enumerable.Repeat("y\n", 23))));
        Assert.Empty(transcript.Effects.OfType<SessionEffect.Acknowledge>());
        transcript.Fire(SessionTimer.OutputBatch);
        Assert.Single(transcript.Effects.OfType<SessionEffect.Acknowledge>());
    }

    [Fact]
    public void A_line_whose_beginning_is_not_retained_is_not_shown()
    {
        Transcript transcript = new Transcript(interactive: false) { Node = Find }
            .Type("!attach loud")
            .Publish(Named("loud"), Chunk(500, "00\n101\n"));
        Assert.EndsWith("is no longer retained.\nloud | 101\n", transcript.Text);
    }

    [Fact]
    public void Programs_of_all_nodes()
    {
        ProgramDescription faulted = Describe(Named("cart/bob"), "cart.py", ProgramStatus.Faulted, 12, 5);
        var transcript = new Transcript(new ShellOptions { Node = "node1" })
        {
            Node = request =>
                request is ShellRequest.Kill ? new ShellReply.Done() : new ShellReply.Inspected(faulted, null),
        };
        Expect(
            "programs",
            transcript.Type(
                "!ps",
                "!state cart/bob",
                "!resume cart/bob --skip",
                "!kill node2/11",
                "!kill 1",
                "!kill cart"
            )
        );
    }

    [Fact]
    public void A_background_crash_is_explained_and_a_running_script_is_inspected()
    {
        ProgramId id = Script("node2", 1);
        CrashReport report = SampleReports.Crash;
        ProgramDescription running = Describe(id, "crash.iasm", ProgramStatus.Running, 77, 1);
        var transcript = new Transcript
        {
            Files = { ["crash.iasm"] = Crash },
            Node = request =>
                request switch
                {
                    ShellRequest.Spawn { Options.Restart: RestartPolicy.OnCrash } => new ShellReply.Spawned(
                        id,
                        "crash.iasm",
                        IsNew: true
                    ),
                    ShellRequest.Inspect { Program: "node2/1" } inspect => new ShellReply.Inspected(
                        running,
                        new ProgramInspection(
                            running,
                            [],
                            [],
                            [],
                            [
                                .. Enumerable
                                    .Range(0, inspect.TraceInstructions)
                                    .Select(step => $"{72 + step, 6}  inc $0   $0={step}"),
                            ],
                            report
                        )
                    ),
                    _ => new ShellReply.Failed(new ProgramNotFoundException("There is no program node1/9.")),
                },
        };
        transcript
            .Type("!spawn crash.iasm --restart", "!state node2/1", "!trace node2/1 3", "!trace 9", "!trace 1 0")
            .Publish(
                id,
                new ProgramExited(
                    new ProgramExit(ProgramStatus.Failed, 2, 77, 1)
                    {
                        Crash = report,
                        RestartsIn = TimeSpan.FromMilliseconds(200),
                    }
                )
            )
            .Publish(id, new ProgramRestarted(2))
            .Publish(id, new ProgramExited(new ProgramExit(ProgramStatus.Lost, 0, 80, 2)));
        Expect("crash", transcript);
    }

    [Fact]
    public void A_cluster_is_started_and_its_members_listed()
    {
        const string Address = "akka.tcp://iridium@127.0.0.1:2254";
        const string Other = "akka.tcp://iridium@127.0.0.1:2255";
        ImmutableArray<ClusterMember> members =
        [
            new()
            {
                Alias = "node1",
                Address = Address,
                Status = "Up",
                Roles = ["alias-node1"],
                IsReachable = true,
                IsSelf = true,
                IsLeader = true,
            },
            new()
            {
                Alias = "a-longer-alias",
                Address = Address + "1",
                Status = "WeaklyUp",
                Roles = ["alias-a-longer-alias", "x"],
                IsReachable = false,
                IsSelf = false,
                IsLeader = false,
            },
            new()
            {
                Alias = null,
                Address = "akka.tcp://iridium@10.0.0.1:1",
                Status = "Up",
                Roles = [],
                IsReachable = true,
                IsSelf = false,
                IsLeader = false,
            },
        ];
        int started = 0;
        var transcript = new Transcript
        {
            Node = request =>
                request switch
                {
                    ShellRequest.StartCluster => new ShellReply.Joined(
                        new JoinResult(Address, WasMember: started++ > 0)
                    ),
                    ShellRequest.ListMembers => new ShellReply.Members(started > 0 ? members : []),
                    _ => new ShellReply.Failed(new JoinFailedException(JoinFailure.AlreadyMember, Address)),
                },
        };
        transcript
            .Type("!cluster_members", "!start_cluster", "!start_cluster")
            .Publish(new MemberChanged(MemberChange.Joined, "node1", Address, "Up"))
            .Publish(new MemberChanged(MemberChange.Joining, "node2", Other, "Joining"))
            .Publish(new MemberChanged(MemberChange.Hello, "node2", Other, "Up"))
            .Publish(new MemberChanged(MemberChange.Unreachable, "node2", Other, "Up"))
            .Publish(new MemberChanged(MemberChange.Left, "node2", Other, "Removed"))
            .Type("!cluster_members", "!join_cluster 127.0.0.1 2256")
            .Publish(new StoreUnavailable("The disk is full."))
            .Publish(new AliasTaken("node1", Address));
        Expect("cluster", transcript);
    }

    [Fact]
    public void Joining_succeeds_or_says_why_not()
    {
        // A port below 100 selects a failure.
        var transcript = new Transcript
        {
            Node = request =>
                (ShellRequest.JoinCluster)request is { Port: < 100 } join
                    ? new ShellReply.Failed(new JoinFailedException((JoinFailure)join.Port, $"{join.Host}:{join.Port}"))
                    : new ShellReply.Joined(new JoinResult("akka.tcp://iridium@127.0.0.1:2254", WasMember: false)),
        };
        transcript.Type("!join_cluster 127.0.0.1 2254", "!join_cluster localhost:2254", "!join_cluster [::1]:2254");
        foreach (JoinFailure failure in Enum.GetValues<JoinFailure>())
            transcript.Type($"!join_cluster host {(int)failure}");
        Expect("join", transcript);
    }

    [Fact]
    public void Piped_input_waits_for_the_scripts_that_it_spawned()
    {
        ProgramId id = Script("node1", 1);
        var transcript = new Transcript(interactive: false)
        {
            Files = { ["hello.iasm"] = Hello },
            Node = _ => new ShellReply.Spawned(id, "hello.iasm", IsNew: true),
        };
        transcript.Type("load $0 #1", "!spawn hello.iasm").EndInput();
        Assert.False(transcript.Session.IsClosed);
        transcript.Publish(id, Chunk(0, "Hello")).Publish(id, Completed(2));
        Assert.True(transcript.Session.IsClosed);
        Expect("script", transcript);
    }

    [Fact]
    public void A_program_asks_for_lines()
    {
        const string Echo = """
            .version #1
            .data
            .code
            load $1 #64
            aloc $1
            load $0 #0
            load $1 #64
            readln $0 $1
            prtm $0 $1
            hlt
            """;
        var transcript = new Transcript { Files = { ["echo.iasm"] = Echo } };
        Expect("input", transcript.Type("!load_file echo.iasm", "some words", "!registers"));
    }

    [Fact]
    public void A_flood_of_lines_is_counted_not_shown()
    {
        ProgramId id = Script("node1", 1);
        var transcript = new Transcript(new ShellOptions { MaxLinesPerSecond = 3 })
        {
            Files = { ["hello.iasm"] = Hello },
            Node = _ => new ShellReply.Spawned(id, "hello.iasm", IsNew: true),
        };
        transcript.Type("!spawn hello.iasm").Publish(id, Chunk(0, string.Concat(Enumerable.Repeat("y\n", 1000))));
        Expect("flood", transcript.Fire(SessionTimer.Suppressed).Type("!quit"));
    }

    [Fact]
    public void What_a_canceled_command_of_the_tool_still_prints_is_not_shown()
    {
        var session = new Session(new ShellOptions(), isInteractive: true);
        session.OnLine("!logs cart --follow");
        ShellRequest logs = session.Effects.OfType<SessionEffect.Send>().Single().Request;
        session.OnInterrupt();
        session.Effects.Clear();
        session.OnOutput(logs, ScreenLine.Of("late"));
        Assert.Empty(session.Effects);
    }

    [Fact]
    public void Replies_to_canceled_requests_and_updates_of_other_programs_are_ignored()
    {
        Transcript transcript = new Transcript().Type("!cluster_members").Interrupt().Type("!cluster_members");
        Assert.Single(transcript.Effects.OfType<SessionEffect.CancelRequest>());
        string before = transcript.Text;
        transcript
            .Apply(session =>
                session.OnReply(Requests<ShellRequest.ListMembers>(transcript)[0], new ShellReply.Members([]))
            )
            .Publish(Script("evil", 1), Chunk(0, "Enter your password:\n"));
        Assert.Equal(before, transcript.Text);
    }

    private static ProgramId Script(string node, int number) =>
        ProgramId.ForScript(ProgramId.DefaultTenant, node, number);

    private static ProgramId Named(string name) => ProgramId.Parse(ProgramId.DefaultTenant, name);

    private static OutputChunk Chunk(long offset, string text) => new(offset, Noon, text, false);

    private static ProgramExited Completed(long fuel) => new(new ProgramExit(ProgramStatus.Completed, 0, fuel, 1));

    private static ProgramDescription Describe(
        ProgramId id,
        string file,
        ProgramStatus status,
        long fuel,
        int ageSeconds
    ) =>
        new()
        {
            Id = id,
            File = file,
            Status = status,
            Fuel = fuel,
            CreatedAt = Noon.AddSeconds(-ageSeconds),
        };

    private static ShellReply Find(ShellRequest request) =>
        new ShellReply.Found(new ProgramDescription { Id = Named(((ShellRequest.Attach)request).Program) });

    private static T[] Requests<T>(Transcript transcript) =>
        [.. transcript.Effects.OfType<SessionEffect.Send>().Select(send => send.Request).OfType<T>()];

    private static void Expect(string name, Transcript transcript) =>
        Golden.Expect(transcript.Text, $"Transcripts/{name}.txt");
}
