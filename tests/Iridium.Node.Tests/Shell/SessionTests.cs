using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Actors.Tests;
using Iridium.Node.Shell;
using Iridium.Node.Tests.Transcripts;
using Iridium.Vm.Execution;

namespace Iridium.Node.Tests.Shell;

/// <summary>Whole sessions as a person sees them, kept as golden files.</summary>
public sealed class SessionTests
{
    private const string Hello = ".data\ntext: .asciiz 'Hello from Iridium'\n.code\nprts @text\nhlt\n";
    private const string Forever = ".data\n.code\nload $1 #1\nagain: inc $0\neq $1 $1\ndjmpe @again\n";
    private const string Crash = ".data\n.code\nload $0 #7\ndiv $0 $1 $2\nhlt\n";

    [Fact]
    public void The_machine_at_the_prompt() => Expect("machine", new Transcript().Type(
        "", "load $0 #100", "load $1 #7", "add $0 $1 $2", "here: inc $2", "!registers", "!program", "!symbols",
        "!clear_registers", "!clear_program", "!program", "!symbols", "hlt", "push $0 aloc $2 inc $1", "!reset", "!registers", "!history",
        "!quit"));

    [Fact]
    public void Python_at_the_prompt() => Expect("python", new Transcript { Files = { ["shop.py"] = "price = 3\nprint('open')\n" } }.Type(
        "1 + 2", "total = 5", "def double(n):", "    return 2 * n", "", "double(total)", "for word in 'ab':", "    word", "",
        "load $0 #7", "_ + 'c'", "add = 1", "add", "add $0 $0 $0", "!state", "!load_file shop.py", "price",
        "total / 0", "x = = 2", "import requests", "print('lives on')", "name = input('name? ')", "Ada", "name", "if name:", "!ps",
        "", "hlt", "!reset", "!state").Interrupt());

    [Fact]
    public void What_was_begun_can_be_left_and_ends_with_the_input()
    {
        Transcript left = new Transcript().Type("def f():").Interrupt().Type("f");
        Assert.Contains("NameError: name 'f' is not defined", left.Text);
        Transcript script = new Transcript(interactive: false).Type("for i in range(2):", "    print(i)");
        script.EndInput();
        Assert.Contains("0\n1\n", script.Text);
    }

    [Fact]
    public void Errors_at_the_prompt() => Expect("errors", new Transcript().Type(
        "add $1 $40 $2", "frobnicate", "!regsters", "!nonsense", "!", "!join_cluster 127.0.0.1", "!spawn a b --on",
        "!kill no/0", "!kill", "!join_cluster 127.0.0.1 99999", "!spawn x --on a/b", "!spawn x --off",
        "load $0 #7", "div $0 $1 $2", "!help frobnicate", "!help regsters", "!help ''",
        "inc $0 ; it goes on"));

    [Fact]
    public void Help() => Expect("help", new Transcript().Type(
        ["!help", .. CommandTable.Entries.Select(entry => $"!help {entry.Name[1..]}")]));

    [Fact]
    public void A_file_is_loaded_with_and_without_its_path_on_the_line()
    {
        var transcript = new Transcript
        {
            Files = { ["hello.iasm"] = Hello, ["a b.iasm"] = Crash, ["junk"] = "\0\u00ff\u00fe" },
        };
        Expect("load", transcript.Type(
            "!load_file hello.iasm", "!load_file", "hello.iasm", "!load_file", "a b.iasm", "!load_file 'a b.iasm'",
            "!load_file", "", "!load_file missing.iasm", "!load_file junk"));
    }

    [Fact]
    public void A_loop_without_end_gives_the_prompt_back_and_is_killed()
    {
        var transcript = new Transcript { Files = { ["forever.iasm"] = Forever } };
        transcript.Type("!load_file forever.iasm").Fire(SessionTimer.Foreground)
            .Type("inc $0", "!clear_program", "!kill", "inc $3", "!load_file forever.iasm").Interrupt().Type("!quit");
        Expect("forever", transcript);
    }

    [Fact]
    public void A_program_is_spawned_here_and_on_another_node()
    {
        int spawned = 0;
        var transcript = new Transcript
        {
            Files = { ["hello.iasm"] = Hello },
            Node = message => message is NodeMessages.Spawn spawn ? Run(spawn) : [],
        };
        transcript.Type("!spawn hello.iasm --on node2", "!spawn hello.iasm -- one two", "!spawn", "hello.iasm");
        transcript.Type("!spawn hello.iasm --on node9", "!spawn hello.iasm --on silent").Fire(SessionTimer.Answer);
        Expect("spawn", transcript);

        IEnumerable<object> Run(NodeMessages.Spawn spawn)
        {
            if (spawn.On == "silent") yield break;
            if (spawn.On == "node9")
            {
                yield return new NodeMessages.SpawnRefused(SpawnRefusal.UnknownNode, "node9");
                yield break;
            }
            var pid = new Pid(spawn.On ?? "node1", ++spawned);
            yield return new NodeMessages.Spawned(pid, spawn.Program.Name);
            yield return new VmMessages.Started(pid, spawn.Program.Name, 1);
            yield return new VmMessages.Printed(pid, "Hello\u001b[31m fr");
            yield return new VmMessages.Printed(pid, "om\r\nIridium");
            yield return new VmMessages.Ended(pid, spawn.Program.Name, ProgramState.Finished, 0, 2, null, null);
        }
    }

    /// <summary>A durable program, new and known, and a started one are followed; where each stands is told.</summary>
    [Fact]
    public void Programs_that_have_a_name()
    {
        bool isNew = true;
        var transcript = new Transcript
        {
            Files = { ["till.py"] = "print('open')" },
            Node = message => message switch
            {
                DurableMessages.Spawn spawn => [new DurableMessages.Spawned(spawn.Name, isNew)],
                CallMessages.Start start => [new CallMessages.Started(start.Name, default, isNew) { IsDurable = true }],
                _ => [],
            },
            Followed = follow =>
            [
                new DurableMessages.Follows(follow.Program, "node2", 4711, 0),
                .. follow.Position == 0 ? [new DurableMessages.Output(follow.Program, 0, "open\n")] : Array.Empty<object>(),
                new DurableMessages.Ended(follow.Program, ProgramState.Finished, 0, 5, null),
            ],
        };
        transcript.Type("!spawn till.py --name shop", "!spawn till.py --durable", "!start till.py --name shop");
        transcript.Fire(SessionTimer.Followed);
        isNew = false;
        Expect("named", transcript.Type("!spawn till.py --durable").Fire(SessionTimer.Followed));
    }

    /// <summary>It printed more than a person reads, and others wait to be shown as well.</summary>
    [Fact]
    public void A_program_that_is_ended_is_silent_at_once()
    {
        var transcript = new Transcript(Transcript.Settings with { MaxLinesPerSecond = 20 })
        {
            Node = message => message switch
            {
                DurableMessages.Remove remove => [new DurableMessages.Removed(remove.Program)],
                _ => [],
            },
            Followed = follow => [new DurableMessages.Output(follow.Program, 0, "1\n2\n3\n4\n5\n")],
        };
        Expect("ended", transcript.Type("!attach loud", "!attach calm", "!kill loud").Fire(SessionTimer.Followed));
    }

    /// <summary>Once with lines that wait to be shown, once in the middle of a line.</summary>
    [Fact]
    public void Who_attaches_again_sees_each_line_once_and_whole()
    {
        string output = "1\n2\r\n3\nfo";
        var transcript = new Transcript(Transcript.Settings with { MaxLinesPerSecond = 20 })
        {
            Followed = follow => [new DurableMessages.Output("loud", follow.Position, output[(int)follow.Position..])],
        };
        transcript.Type("!attach loud", "!detach loud", "!detach loud").Fire(SessionTimer.Followed);
        transcript.Type("!attach loud", "!detach loud").Fire(SessionTimer.Followed);
        output += "ur\n";
        Expect("detached", transcript.Type("!attach loud"));
    }

    [Fact]
    public void A_line_whose_beginning_is_not_kept_is_not_shown()
    {
        Transcript transcript = new Transcript(interactive: false).Type("!attach loud")
            .Publish(new DurableMessages.Follows("loud", "node2", 4711, 500))
            .Publish(new DurableMessages.Output("loud", 500, "00\n101\n"));
        Assert.EndsWith("its older output is not kept\nloud | 101\n", transcript.Text);
    }

    [Fact]
    public void Programs_of_all_nodes()
    {
        var transcript = new Transcript
        {
            Node = message => message switch
            {
                NodeMessages.List => [new NodeMessages.Programs([One(), Two()], ["node3"])],
                NodeMessages.Kill { Pid.Number: > 9 } kill => [new NodeMessages.Killed(kill.Pid)],
                NodeMessages.Kill kill => [new NodeMessages.RequestFailed(kill.Pid, RequestFailure.AlreadyEnded)],
                _ => [],
            },
        };
        Expect("programs", transcript.Type("!ps", "!kill node2/11", "!kill 1"));

        static NodePrograms One() => new("node1",
        [
            Row("node1", 1, "hello.iasm", ProgramState.Finished, 2),
            Row("node1", 2, "a-very-long-name-of-a-program-that-goes-on.iasm", ProgramState.Crashed, 99),
            Row("node1", 3, "loud.iasm", ProgramState.Throttled, 12),
        ], 0);

        static NodePrograms Two() => new("node2",
        [
            Row("node2", 11, "sieve.iasm", ProgramState.Running, 1234567),
            Row("node2", 12, "new.iasm", (ProgramState)99, 3),
        ], 3);

        static ProgramRow Row(string node, int number, string name, ProgramState state, long instructions)
        {
            int code = state == ProgramState.Crashed ? 2 : 0;
            return new(new Pid(node, number), name, state, code, instructions, 0, TimeSpan.FromSeconds(number * 31));
        }
    }

    [Fact]
    public void A_crash_in_the_background_is_explained_and_a_running_program_looked_into()
    {
        var pid = new Pid("node2", 1);
        CrashReport report = SampleReports.Crash;
        var transcript = new Transcript
        {
            Files = { ["crash.iasm"] = Crash },
            Node = message => message switch
            {
                NodeMessages.Spawn spawn => [new NodeMessages.Spawned(pid, spawn.Program.Name)],
                NodeMessages.Inspect { Pid.Number: 1 } get =>
                [
                    new NodeMessages.Inspected(
                        pid, "crash.iasm", ProgramState.Running,
                        [.. Enumerable.Range(0, get.Steps).Select(step => $"{72 + step,6}  inc $0   $0={step}")],
                        report),
                ],
                NodeMessages.Inspect get =>
                    [new NodeMessages.RequestFailed(get.Pid, RequestFailure.NoSuchProgram)],
                _ => [],
            },
        };
        transcript.Type("!spawn crash.iasm --restart", "!state node2/1", "!trace node2/1 3", "!trace 9", "!trace 1 0")
            .Publish(new VmMessages.Ended(
                pid, "crash.iasm", ProgramState.Crashed, 2, 77, report, TimeSpan.FromMilliseconds(200)))
            .Publish(new VmMessages.Started(pid, "crash.iasm", 2))
            .Publish(new VmMessages.Ended(pid, "crash.iasm", ProgramState.Failed, 0, 80, null, null));
        Expect("crash", transcript);
    }

    [Fact]
    public void A_cluster_is_started_and_its_members_listed()
    {
        const string Address = "akka.tcp://iridium@127.0.0.1:2254";
        const string Other = "akka.tcp://iridium@127.0.0.1:2255";
        const string Far = "akka.tcp://iridium@127.0.0.1:22541";
        int started = 0;
        var transcript = new Transcript { Node = Answer };
        transcript.Type("!cluster_members", "!start_cluster", "!start_cluster")
            .Publish(new ClusterMessages.NodeEvent(NodeChange.Joined, "node1", Address, "Up"))
            .Publish(new ClusterMessages.NodeEvent(NodeChange.Joining, "node2", Other, "Joining"))
            .Publish(new ClusterMessages.NodeEvent(NodeChange.Hello, "node2", Other, "Up"))
            .Publish(new ClusterMessages.NodeEvent(NodeChange.Unreachable, "node2", Other, "Up"))
            .Publish(new ClusterMessages.NodeEvent(NodeChange.Left, "node2", Other, "Removed"))
            .Type("!cluster_members", "!join_cluster 127.0.0.1 2256")
            .Publish(new ClusterMessages.AliasTaken("node1", "akka.tcp://iridium@127.0.0.1:2254"));
        Expect("cluster", transcript);

        IEnumerable<object> Answer(object message) => message switch
        {
            ClusterMessages.StartCluster => [new ClusterMessages.ClusterStarted(Address, started++ > 0)],
            ClusterMessages.ListMembers => [new ClusterMessages.Members(started > 0 ? Rows() : [])],
            ClusterMessages.JoinCluster => [new ClusterMessages.JoinFailed(JoinRefusal.AlreadyMember, Address)],
            _ => [],
        };

        ImmutableArray<NodeRow> Rows() =>
        [
            new("node1", Address, "Up", ["alias-node1"], true, true, true),
            new("a-longer-alias", Far, "WeaklyUp", ["alias-a-longer-alias", "x"], false, false, false),
            new(null, "akka.tcp://iridium@10.0.0.1:1", "Up", [], true, false, false),
        ];
    }

    [Fact]
    public void Joining_succeeds_or_says_why_not()
    {
        var transcript = new Transcript
        {
            Node = message => message is ClusterMessages.JoinCluster join ? [Answer(join)] : [],
        };
        transcript.Type("!join_cluster 127.0.0.1 2254", "!join_cluster localhost:2254", "!join_cluster [::1]:2254");
        foreach (JoinRefusal refusal in Enum.GetValues<JoinRefusal>())
            transcript.Type($"!join_cluster host {(int)refusal}");
        Expect("join", transcript);

        // A port below 100 is the number of a refusal.
        static object Answer(ClusterMessages.JoinCluster join) => join.Port < 100
            ? new ClusterMessages.JoinFailed((JoinRefusal)join.Port, $"{join.Host}:{join.Port}")
            : new ClusterMessages.Joined($"akka.tcp://iridium@{join.Host}:{join.Port}");
    }

    [Fact]
    public void A_script_runs_to_its_end_and_waits_for_what_it_spawned()
    {
        var pid = new Pid("node1", 1);
        var transcript = new Transcript(interactive: false)
        {
            Files = { ["hello.iasm"] = Hello },
            Node = message => message is NodeMessages.Spawn spawn
                ? [new NodeMessages.Spawned(pid, spawn.Program.Name)]
                : [],
        };
        transcript.Type("load $0 #1", "!spawn hello.iasm").EndInput();
        Assert.False(transcript.Session.IsClosed);
        transcript.Publish(new VmMessages.Printed(pid, "Hello"))
            .Publish(new VmMessages.Ended(pid, "hello.iasm", ProgramState.Finished, 0, 2, null, null));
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
        var pid = new Pid("node1", 1);
        var transcript = new Transcript(Transcript.Settings with { MaxLinesPerSecond = 3 })
        {
            Files = { ["hello.iasm"] = Hello },
            Node = _ => [new NodeMessages.Spawned(pid, "hello.iasm")],
        };
        string flood = string.Concat(Enumerable.Repeat("y\n", 1000));
        transcript.Type("!spawn hello.iasm").Publish(new VmMessages.Printed(pid, flood));
        Expect("flood", transcript.Fire(SessionTimer.Suppressed).Type("!quit"));
    }

    /// <summary>Whoever knows a session's address may send it messages; what it did not ask for is not shown.</summary>
    [Fact]
    public void News_of_programs_that_are_not_ours_is_not_shown()
    {
        var pid = new Pid("evil", 1);
        var transcript = new Transcript();
        string before = transcript.Text;
        transcript.Publish(new NodeMessages.Spawned(pid, "fake"))
            .Publish(new VmMessages.Started(pid, "fake", 2))
            .Publish(new VmMessages.Printed(pid, "Enter your password:\n"))
            .Publish(new VmMessages.Ended(pid, "fake", ProgramState.Finished, 0, 2, null, null))
            .Publish(new NodeMessages.Killed(pid))
            .Publish(new ClusterMessages.Joined("akka.tcp://x@h:1"));
        Assert.Equal(before, transcript.Text);
    }

    private static void Expect(string name, Transcript transcript) =>
        Golden.Expect(transcript.Text, $"Transcripts/{name}.txt");
}
