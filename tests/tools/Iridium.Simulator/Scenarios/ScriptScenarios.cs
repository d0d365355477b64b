using System.Text.RegularExpressions;

namespace Iridium.Simulator.Scenarios;

/// <summary>Durable scripts, in Python and in assembly.</summary>
internal static partial class ScriptScenarios
{
    private const string Till = """
        total = 0
        while line := input():
            total += int(line)
            print(total)
        print("done")
        """;

    /// <summary>Reads numbers of one digit and prints their sum so far, until an empty line.</summary>
    private const string AssemblyTill = """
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

    private const string Inputs = """
        import host, random, time
        for n in range(3):
            print(random.getrandbits(30) + host.charge(str(n)), time.time())
            time.sleep(n)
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

    private const string Echo = """
        import host
        def say(text):
            print(text)
            host.charge(text)
        """;

    private const string Poisoned = """
        import host
        try:
            host.charge("poison")
        except Exception as error:
            print(error)
        host.charge("b")
        """;

    private const string Skipped = "the call was skipped by an operator\n|poison b";

    public static Scenario[] All { get; } =
    [
        new("lines", run => ReadLinesAsync(run, Till), "Completed 0|3\n7\n12\ndone\n") { Configure = QueueLittle },
        new("lines-in-assembly", run => ReadLinesAsync(run, AssemblyTill), "Completed 12|3\n7\n12\n")
        {
            Configure = QueueLittle,
        },
        new("time-and-randomness", run => PrintInputsAsync(run, Inputs), "Completed 0|N N\nN N\nN N\n"),
        new(
            "time-and-randomness-in-assembly",
            run => PrintInputsAsync(run, AssemblyInputs),
            "Completed 0|N N\nN N\nN N\n"
        ),
        new("restart", RestartAsync, "Failed 1|a\nb\nc\n|a b c|3 failed, last KeyError")
        {
            Configure = options =>
                options.Vm.Restart = new RestartOptions { MaxRestarts = 2, Within = TimeSpan.FromHours(1) },
        },
        new("sends-of-ended-script", SendAndEndAsync, "Completed 0|0\n1\n2\nlate\n"),
        new("busy-script", ComputeForeverAsync, "Terminated 0|fired\n"),
        new("skip-in-script", SkipInScriptAsync, Skipped),
        new("skip-in-top-level-code", SkipInServiceAsync, Skipped),
    ];

    private static void QueueLittle(IridiumOptions options) => options.Limits.MaxQueuedCalls = 2;

    /// <summary>Each line is read once and in order.</summary>
    private static async Task<string[]> ReadLinesAsync(ScenarioRun run, string source)
    {
        ScenarioProgram till = await run.SpawnAsync(source);
        await till.WriteLinesAsync("3");
        await till.WriteLinesAsync("4", "5", "");
        return [await till.ExitAsync(), await till.OutputAsync()];
    }

    /// <summary>The run itself checks that the numbers which a subscriber has seen stay as they were.</summary>
    private static async Task<string[]> PrintInputsAsync(ScenarioRun run, string source)
    {
        ScenarioProgram script = await run.SpawnAsync(source);
        return [await script.ExitAsync(), Word().Replace(await script.OutputAsync(), "N")];
    }

    /// <summary>A restarted script has new idempotency keys, and reads on.</summary>
    private static async Task<string[]> RestartAsync(ScenarioRun run)
    {
        const string Source = "import host\nline = input()\nhost.charge(line)\nprint(line)\nraise KeyError()";
        ScenarioProgram script = await run.SpawnAsync(Source, RestartPolicy.OnCrash);
        await script.WriteLinesAsync("a", "b", "c");
        return
        [
            await script.ExitAsync(),
            await script.OutputAsync(),
            run.Payments.InOrder,
            await script.FailuresAsync(3),
        ];
    }

    /// <summary>The sends of a script that has completed are delivered.</summary>
    private static async Task<string[]> SendAndEndAsync(ScenarioRun run)
    {
        const string Source = """
            from iridium import instance, send
            say = instance("echo").say
            for n in range(3): send(say, str(n))
            send(say, "late", after=12)
            """;
        ScenarioProgram echo = await run.StartAsync("echo", Echo);
        ScenarioProgram script = await run.SpawnAsync(Source);
        await run.UntilChargedAsync("late");
        return [await script.ExitAsync(), await echo.OutputAsync()];
    }

    /// <summary>A script that never blocks again is recovered, has its timers fired, and can be terminated.</summary>
    private static async Task<string[]> ComputeForeverAsync(ScenarioRun run)
    {
        const string Source = """
            from iridium import instance, send
            send(instance("echo").say, "fired", after=0.001)
            while True: pass
            """;
        ScenarioProgram echo = await run.StartAsync("echo", Echo);
        ScenarioProgram script = await run.SpawnAsync(Source);
        await run.UntilChargedAsync("fired");
        await script.TerminateAsync();
        return [await script.ExitAsync(), await echo.OutputAsync()];
    }

    private static async Task<string[]> SkipInScriptAsync(ScenarioRun run) =>
        await SkipAsync(run, await run.SpawnAsync(Poisoned));

    private static async Task<string[]> SkipInServiceAsync(ScenarioRun run)
    {
        ScenarioProgram service = await run.DeployAsync("service", Poisoned);
        // The node that waits for the start may not survive it.
        _ = service.TryStartAsync();
        return await SkipAsync(run, service);
    }

    /// <summary>Top-level code has no call to fail, so skipping fails its host call.</summary>
    private static async Task<string[]> SkipAsync(ScenarioRun run, ScenarioProgram program)
    {
        await run.SkipPoisonAsync(program);
        await run.UntilChargedAsync("b");
        return [await program.OutputAsync(), run.Payments.InOrder];
    }

    [GeneratedRegex(@"\S+")]
    private static partial Regex Word();
}
