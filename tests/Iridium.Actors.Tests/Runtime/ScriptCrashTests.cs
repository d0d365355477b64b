using System.Text.RegularExpressions;
using Iridium.Actors.Protocol;
using Iridium.Actors.Tests.Programs;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>A script does the same whether or not its nodes and the network fail.</summary>
public class ScriptCrashTests
{
    /// <summary>Reads numbers of one digit and prints their sum so far, until an empty line.</summary>
    internal const string AssemblyTill = """
        .data
        .code
            load $10 #10
            load $11 #'0'
        line:
            load $1 #0
            load $2 #16
            readln $1 $2
            gt $2 $12
            gotone @end
            ldb $1 $4 #0
            sub $4 $11 $4
            add $3 $4 $3
            prti $3
            prtc $10
            goto @line
        end:
            exit $3
        """;

    /// <summary>Prints a random number and the time, three times.</summary>
    private const string AssemblyInputs = """
        .data
        .code
            load $1 #3
            load $5 #' '
            load $6 #10
        next:
            random $2
            prti $2
            prtc $5
            clock $0
            prtf $0
            prtc $6
            dec $1
            gt $1 $4
            gotoe @next
            hlt
        """;

    protected virtual int Seeds => 8;

    [Theory]
    [InlineData(Sources.Till, "3\n7\n12\ndone\n|Completed 0")]
    [InlineData(AssemblyTill, "3\n7\n12\n|Completed 12")]
    public void Each_line_is_read_once_and_in_order(string source, string expected) => Check(expected, world =>
        {
            world.Options.Limits.MaxQueuedCalls = 2;
            SimulatedProgram till = world.Add("till", source, ProgramKind.Script);
            SimulatedSender client = world.AddClient();
            foreach (string line in new[] { "3", "4", "5", "" })
                client.Submit("till", new WriteLine(line));
            world.Run();
            return $"{till.Output}|{till.Exits}";
        });

    [Theory]
    [InlineData(AssemblyInputs)]
    [InlineData(
        "import host, random, time\nfor n in range(3):\n"
            + "    print(random.getrandbits(30) + host.charge(str(n)), time.time())\n    time.sleep(n)"
    )]
    public void Time_and_randomness_that_were_printed_stay_as_they_were(string source) =>
        Check("N N\nN N\nN N\n", world =>
        {
            SimulatedProgram script = world.Add("script", source, ProgramKind.Script);
            world.Run();
            return Regex.Replace(script.Output, @"\S+", "N");
        });

    [Fact]
    public void A_restarted_script_has_new_keys_and_reads_on() =>
        Check("a\nb\nc\n|a b c|Failed 1, Failed 1, Failed 1|KeyError, KeyError, KeyError", world =>
        {
            (world.Options.Vm.Restart.MaxRestarts, world.Options.Vm.Restart.Within) = (2, TimeSpan.FromHours(1));
            SimulatedProgram script = world.Add(
                "script",
                "import host\nline = input()\nhost.charge(line)\nprint(line)\nraise KeyError()",
                ProgramKind.Script,
                RestartPolicy.OnCrash
            );
            SimulatedSender client = world.AddClient();
            foreach (string line in new[] { "a", "b", "c" })
                client.Submit("script", new WriteLine(line));
            world.Run();
            return $"{script.Output}|{script.Host.Charged}|{script.Exits}|{script.Failures}";
        });

    [Fact]
    public void The_sends_of_a_script_that_has_completed_are_delivered() => Check("0\n1\n2\nlate\n", world =>
        {
            SimulatedProgram echo = world.Add("echo", "def say(text): print(text)");
            world.Add(
                "script",
                "from iridium import instance, send\nsay = instance('echo').say\nsend(say, 'late', after=20)\n"
                    + "for n in range(3): send(say, n)",
                ProgramKind.Script
            );
            world.Run();
            return echo.Output;
        });

    [Fact]
    public void A_script_that_never_blocks_again_is_recovered_and_can_be_terminated() =>
        Check("fired\n|Terminated 0", world =>
        {
            SimulatedProgram echo = world.Add("echo", "def say(text): print(text)");
            SimulatedProgram script = world.Add(
                "script",
                "from iridium import instance, send\nsend(instance('echo').say, 'fired', after=0.001)\n"
                    + "while True: pass",
                ProgramKind.Script
            );
            world.Run(until: () => echo.Output.Length > 0 || world.Steps > 2000);
            // Time jumps ahead only when nothing runs, and the clock may have been set back.
            world.Wait(TimeSpan.FromSeconds(10));
            SimulatedSender client = world.AddClient();
            world.Run(until: () => Repeat(script.Sender) && echo.Output.Length > 0);
            script.Crash();
            client.Submit("script", new Terminate());
            world.Run(until: () => Repeat(client) && script.Exits.Length > 0);
            world.Run();
            return $"{echo.Output}|{script.Exits}";

            bool Repeat(SimulatedSender sender)
            {
                if (world.Steps % 20 == 0)
                    sender.Retransmit();
                return true;
            }
        });

    [Theory]
    [InlineData(ProgramKind.Script)]
    [InlineData(ProgramKind.Service)]
    public void Skipping_fails_the_host_call_of_top_level_code(ProgramKind kind) =>
        Check("the call was skipped by an operator\n|poison b", world =>
        {
            SimulatedProgram script = world.Add(
                "script",
                "import host\ntry:\n    host.charge('poison')\nexcept Exception as error:\n    print(error)\n"
                    + "host.charge('b')",
                kind
            );
            world.Run();
            return $"{script.Output}|{script.Host.Charged}";
        });

    [Fact]
    public void The_simulation_notices_a_store_that_loses_acknowledged_commits()
    {
        var world = new CrashingWorld(0, CrashingWorld.Faults.None);
        SimulatedProgram script = world.Add(
            "script",
            "import time\ninput()\nprint(time.time())\ninput()",
            ProgramKind.Script
        );
        world.Run();
        world.AddClient().Submit("script", new WriteLine(""));
        world.Run();

        script.Crash();
        script.Store.Entries.RemoveRange(1, script.Store.Entries.Count - 1);

        Assert.ThrowsAny<Xunit.Sdk.XunitException>(() => world.Run());
    }

    private void Check(string expected, Func<CrashingWorld, string> story) =>
        CrashingWorld.Check(Seeds, expected, story);
}

[Trait("Category", "Long")]
public sealed class LongScriptCrashTests : ScriptCrashTests
{
    protected override int Seeds => 150;
}
