using Iridium.Actors.Tests.Events;
using Iridium.Actors.Tests.Runtime;

namespace Iridium.Actors.Tests.Store;

/// <summary>A program divides among several commits what would not fit into one.</summary>
public sealed class CommitSizeTests : EventTest
{
    [Fact]
    public async Task Tasks_with_large_arguments_end_in_several_commits_also_in_a_later_activation()
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync(
            "app",
            """
            gate = asyncio.Event()
            def open_up(): gate.set()
            async def work(data):
                del data
                await gate.wait()
            """
        );
        for (int count = 0; count < 20; count++)
            await app.SendAsync("work", [new string('x', 600_000)]);
        await RunsAsync(RunStatus.Waiting, 20);
        FaultyStore faults = await RestartWithFaultsAsync();

        await Client.GetProgram("app").Call("open_up");

        await RunsAsync(RunStatus.Waiting, 0);
        int[] ended =
        [
            .. from operation in faults.Operations
            select operation.Commit?.Runs.Count(run => run is { Cause.Function: "work", EndedAt: not null }) ?? 0,
        ];
        Assert.Equal((20, 2), (ended.Sum(), ended.Max()));
    }

    [Fact]
    public void A_replay_does_not_store_the_results_of_its_journal_again()
    {
        var driver = new RuntimeDriver();
        DrivenProgram program = driver.Add("program", "def echo(value): return value");
        for (int key = 0; key < 50; key++)
        {
            driver.Submit("program", RuntimeDriver.Invocation("echo", key) with { IdempotencyKey = $"{key}" });
            driver.Run();
        }

        program.Restart();
        driver.Run(until: () => program.Runtime.IsLive);

        // Nothing follows the last one in the journal, so the replay cannot tell that it was stored.
        Assert.InRange(program.Runtime.TakeCommit(withSnapshot: false).Results.Count, 0, 1);
    }

    [Fact]
    public void Many_small_results_pause_a_program_until_its_next_commit()
    {
        var driver = new RuntimeDriver();
        ProgramRuntime runtime = driver.Add("program", "def f(): pass").Runtime;
        driver.Run();

        for (int number = 1; number <= 2000; number++)
            runtime.Inbox.Store(CallKey.Of(1, number, null), new CallResult());

        Assert.True(runtime.IsFull);
        runtime.TakeCommit(withSnapshot: false);
        Assert.False(runtime.IsFull);
    }

    [Fact]
    public void Host_calls_are_settled_together_and_later_commits_remove_the_marks_of_their_starts()
    {
        var gate = new OutputGate(isDurable: true);
        long[] numbers = [.. Enumerable.Range(1, 10_000).Select(number => (long)number)];
        Array.ForEach(numbers, number => gate.Settle(number, isAnswered: true));
        List<RuntimeCommit> commits = [];

        while (gate.NeedsCommit)
        {
            gate.TakeCommit();
            commits.Add(gate.TakeRows(new RuntimeCommit(0, null, null, [], [])));
            gate.Committed();
        }

        Assert.Equal(numbers, commits[0].SettledHostCalls);
        Assert.Equal(numbers, commits.SelectMany(commit => commit.AnsweredHostCalls));
        Assert.InRange(commits.Max(commit => commit.AnsweredHostCalls.Count), 1, 2048);
    }
}
