using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class CommitQueueTests
{
    private readonly CommitQueue _queue = new(lanes: 4);
    private long _instance;

    [Fact]
    public void A_busy_tenant_leaves_lanes_for_the_others()
    {
        CommitQueue.Batch first = Start("busy");
        Start("busy");
        PendingCommit[] waiting = [Add("busy"), Add("busy")];
        Assert.Null(_queue.Take());

        Assert.Equal("quiet", Start("quiet").Commits.Single().Tenant);
        _queue.Complete(first);
        Assert.Equal(waiting, _queue.Take()!.Commits);
    }

    [Fact]
    public void Tenants_take_turns_when_one_fills_whole_batches()
    {
        for (int i = 0; i < 2000; i++)
            Add("busy");
        PendingCommit quiet = Add("quiet");

        Assert.Same(quiet, _queue.Take()!.Commits[1]);
    }

    [Fact]
    public void A_blocked_commit_waits_alone_while_its_tenant_continues()
    {
        PendingCommit blocked = Add("acme");
        PendingCommit innocent = Add("acme");
        CommitQueue.Batch batch = _queue.Take()!;
        _queue.Repeat(batch, batch.Commits, commit => commit == blocked ? CommitMode.Waiting : CommitMode.Optimistic);

        Assert.Equal([blocked], _queue.Take()!.Commits);
        Assert.Equal([innocent], _queue.Take()!.Commits);
        Start("acme");
    }

    [Fact]
    public void Two_commits_of_a_program_never_share_a_batch()
    {
        Add("acme");
        _instance--;
        Add("acme");

        Assert.Single(_queue.Take()!.Commits);
        Assert.Single(_queue.Take()!.Commits);
    }

    private CommitQueue.Batch Start(string tenant)
    {
        Add(tenant);
        return Assert.IsType<CommitQueue.Batch>(_queue.Take());
    }

    private PendingCommit Add(string tenant)
    {
        var origin = new ProgramOrigin("", 0, BlobHash.Of([]), BlobHash.Of([]), ProgramKind.Service, default);
        var program = new ProgramRecord(++_instance, ProgramId.Parse(tenant, "p"), origin, 1, new CatalogState(), null);
        var commit = new PendingCommit(new ProgramCommit(program, CommitKind.Append));
        _queue.Add(commit);
        return commit;
    }
}
