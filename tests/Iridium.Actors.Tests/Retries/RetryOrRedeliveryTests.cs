using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Tests.Events;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Retries;

/// <summary>A rejected retry advises a redelivery if the run needs one, and only then.</summary>
public sealed class RetryOrRedeliveryTests : EventTest
{
    private const string Lost = "was retried, redelivered or dismissed";

    [Theory]
    [InlineData("", nameof(JobTable.ReadProgramsAsync), false)]
    [InlineData("", nameof(RunTable.FindLatestFailedAsync), false)]
    [InlineData("", nameof(HistoryReader.LoadAllAsync), false)]
    [InlineData("", nameof(RunTable.FindLatestFailedAsync), true)]
    [InlineData(Serial, nameof(JobTable.ReadProgramsAsync), false)]
    [InlineData(Serial, nameof(RunTable.FindLatestFailedAsync), false)]
    [InlineData(Serial, nameof(HistoryReader.LoadAllAsync), false)]
    [InlineData(Serial, nameof(RunTable.FindLatestFailedAsync), true)]
    public async Task A_batch_skips_a_run_that_is_repaired_before_one_of_its_reads(
        string form,
        string read,
        bool isRetried
    )
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        ProgramHandle failed = await FailAsync(form, fixedName: "copy");
        int reads = 0;
        faults.Before = async operation =>
        {
            if (operation.Name != read || Interlocked.Increment(ref reads) > 1)
                return;
            await (isRetried ? failed.RetryAsync() : StartAnewAsync());
            await RunsAsync(RunStatus.Succeeded, 1);
            await Until(() => form is not "" || Alive() == 0);
        };

        var all = new ProgramQuery { Deployment = "app", Status = ProgramStatus.Failed };
        JobDescription job = await Client.Jobs.StartAsync(new Batch(JobAction.Retry, all));
        await Client.Jobs.WaitAsync(job.Id).WaitAsync(Patience);

        JobOutcome outcome = await Client.Jobs.ListOutcomesAsync(job.Id).SingleAsync();
        Assert.Contains(Lost, outcome.Detail);
        Assert.Equal(JobOutcomeStatus.Skipped, outcome.Status);
        await NotesAsync("copy 1");
    }

    [Fact]
    public async Task A_retry_after_a_finished_redelivery_does_not_advise_another()
    {
        ProgramHandle failed = await FailAsync(Serial, fixedName: "copy");
        await StartAnewAsync();
        await RunsAsync(RunStatus.Succeeded, 1);

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => failed.RetryAsync());

        Assert.Contains(Lost, rejected.Message);
        Assert.Equal(RetryRejection.NoFailure, rejected.Reason);
    }

    [Theory, InlineData(""), InlineData(Serial)]
    public async Task A_retry_of_a_renamed_handler_advises_a_redelivery(string form)
    {
        ProgramHandle failed = await FailAsync(form, fixedName: "renamed");

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => failed.RetryAsync());

        Assert.Matches(@"the handler copy\(\) no longer exists in version 2.* redeliver", rejected.Message);
        await StartAnewAsync();
        await NotesAsync("renamed 1");
    }

    /// <summary>Lets the handler <c>copy</c> fail, deploys a fix, and returns the instance of the run.</summary>
    private async Task<ProgramHandle> FailAsync(string form, string fixedName)
    {
        await DeployAsync("app", $"@on('go'{form})\ndef copy(event): 1 / 0\n");
        await PublishAsync("go", "1", "a");
        await RunsAsync(RunStatus.Failed, 1);
        await DeployAsync("app", HandlerOf(fixedName, form));
        ListedRun run = (await Client.Runs.ListAsync(new(1), default))[0];
        return Client.GetProgram("app", run.Program["app/".Length..]);
    }
}
