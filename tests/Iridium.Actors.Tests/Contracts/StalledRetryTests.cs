using Akka.Actor;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Contracts;

/// <summary>What the scheduler spends on fifty pages of stalled programs. A page is one number here.</summary>
public sealed class StalledRetryTests : ISchedulerHost
{
    private const int Pages = 50;

    private readonly Queue<long> _asked = [];
    private readonly SchedulerMachine _machine;

    public StalledRetryTests() => _machine = new SchedulerMachine(this);

    public long Milliseconds { get; private set; }

    private ClusterView View { get; set; } = new(NodeOf(1)) { Leases = [1, 2] };

    ClusterView ISchedulerHost.View => View;

    StoreStatus ISchedulerHost.Store => new() { IsUsable = true };

    [Fact]
    public void All_are_tried_when_a_node_joins_and_otherwise_one_page_in_each_sweep()
    {
        Assert.Equal(Pages, Run(seconds: 1).Count);
        Assert.Equal([0, 1, 2, 3, 4], Run(seconds: 10));

        View = View with { Nodes = [View.Self, NodeOf(2)] };

        Assert.Equal(Enumerable.Range(0, Pages).Select(page => (long)page), Run(seconds: 0.25));
    }

    [Fact]
    public void The_next_page_follows_at_once_while_programs_resume()
    {
        Run(seconds: 1);

        Assert.Equal([0, 1, 2, 3], Run(seconds: 2, resumes: page => page < 3));
    }

    void ISchedulerHost.RetryStalled(ProgramId? after) => _asked.Enqueue(long.Parse(after?.Name[1..] ?? "0"));

    void ISchedulerHost.Survey() { }

    void ISchedulerHost.ReadPage(DueQueue.Read read) { }

    void ISchedulerHost.Wake(DueProgram program) { }

    void ISchedulerHost.Release(NodeRecord node) { }

    void ISchedulerHost.Poll(bool withHousekeeping) { }

    void ISchedulerHost.ReadJobs() { }

    void ISchedulerHost.PublishOccurrences() { }

    void ISchedulerHost.FindWork() { }

    void ISchedulerHost.DemandLease() { }

    void ISchedulerHost.Sweep(bool hasRows) { }

    private static Peer NodeOf(long id) =>
        new(new NodeProfile(id, $"n{id}", []) { AcceptsNamedPrograms = true }, Address.AllSystems);

    /// <returns>The pages that were tried.</returns>
    private List<long> Run(double seconds, Func<long, bool>? resumes = null)
    {
        List<long> tried = [];
        for (int tick = 0; tick < 4 * seconds; tick++)
        {
            Milliseconds += 250;
            _machine.OnTick();
            while (_asked.TryDequeue(out long page))
            {
                tried.Add(page);
                ProgramId? last = page + 1 < Pages ? ProgramId.Parse("acme", $"p{page + 1}") : null;
                _machine.OnRetried(last, resumes?.Invoke(page) ?? false);
            }
        }
        return tried;
    }
}
