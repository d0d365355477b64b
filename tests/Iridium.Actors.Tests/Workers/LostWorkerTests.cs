using Iridium.Actors.Engine.Workers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Workers;

public sealed class LostWorkerTests
{
    private static readonly WorkerKey Key = new(IsolationKind.Dedicated, "acme", WorkerRole.Tools, 1 << 20, 1 << 20);

    [Theory]
    [InlineData("Killed Killed Killed", null)]
    [InlineData("Fault OverLimit Killed", null)]
    [InlineData("Fault Fault Killed Fault", typeof(NodeUnavailableException))]
    [InlineData("OverLimit OverLimit", typeof(ProgramRejectedException))]
    public async Task Only_a_request_that_exceeds_a_limit_alone_is_rejected(string ends, Type? expected)
    {
        var fates = new Queue<WorkerEnd>(ends.Split(' ').Select(Enum.Parse<WorkerEnd>));
        using var pool = new WorkerPool(new(), new(), 1 << 30, NullLogger.Instance, NodeEnvironment.Default);
        pool.SetSupervisor(start => start.Worker.Connect(new Doomed(start.Worker, fates), new WorkerReady("", null)));

        Exception? failure = await Record.ExceptionAsync(() =>
            pool.AskAsync<NamesFound>(Key, "acme", new Examine(Blob.Of(new byte[1])), _ => { }, CancellationToken.None)
        );

        Assert.Equal(expected, failure?.GetType());
        Assert.Empty(fates);
    }

    [Theory]
    [InlineData("Dedicated", "OverLimit", false, 10_000_000)]
    [InlineData("Dedicated", "Killed", false, 0)]
    [InlineData("Shared", "OverLimit", false, 0)]
    [InlineData("Shared", "OverLimit", true, 10_000_000)]
    [InlineData("Shared", "Killed", true, 0)]
    public void A_request_that_ends_a_worker_pays_for_its_CPU_time_unless_that_may_be_another_tenants(
        string kind,
        string end,
        bool isAlone,
        long fuel
    )
    {
        var worker = new Worker(1 << 20) { Key = Key with { Kind = Enum.Parse<IsolationKind>(kind) } };
        worker.Connect(new Silent(), new WorkerReady("", null));
        List<long> billed = [];
        for (int count = 0; count < 2; count++)
            worker.Send("acme", new Examine(Blob.Of(new byte[1])), (answer, _) => billed.Add(answer.Fuel), isAlone);
        var watch = new WorkerWatch(TimeSpan.FromSeconds(30));
        foreach (int seconds in (int[])[5, 7])
            watch.Inspect(Key.Role, Key.HeapBytes, worker.ReadLoad(), TimeSpan.FromSeconds(seconds), privateBytes: 0);
        worker.Running = watch.Running;

        worker.End("the test has ended it", Enum.Parse<WorkerEnd>(end));

        Assert.Equal([fuel, 0], billed);
    }

    [Fact]
    public async Task A_node_is_not_ready_while_it_cannot_start_workers()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        await node.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);
        await node.Tenants.SetIsolationAsync(WorkerNode.Tenant, TenantIsolation.Dedicated);
        node.Services.Workers.Launcher.Starting = start => start.FileName = "/nowhere/worker";

        await Assert.ThrowsAsync<NodeUnavailableException>(() =>
            node.Client.ForTenant(WorkerNode.Tenant).CompileAsync(new ProgramSource("", "empty.py"))
        );

        Assert.Matches("cannot start workers.*/nowhere/worker", node.Cluster.Status.Reason);
        node.Services.Workers.Launcher.Starting = null;
        await node.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);
    }

    [Fact]
    public void A_worker_that_was_created_before_a_failed_start_does_not_make_the_node_ready()
    {
        using var pool = new WorkerPool(new(), new(), 1 << 30, NullLogger.Instance, NodeEnvironment.Default);
        var ready = new WorkerReady(Iridium.Runtime.Execution.Engine.Current.ToText(), null);
        int before = pool.FailedStarts;
        pool.Fail(new Worker(1 << 20), "its files are gone");

        Assert.Null(pool.FindObjection(ready, before));
        Assert.Equal("its files are gone", pool.StartProblem);
        Assert.Null(pool.FindObjection(ready, pool.FailedStarts));
        Assert.Null(pool.StartProblem);
    }

    private sealed class Silent : IWorkerTransport
    {
        public bool IsFull => false;

        public void Send(WorkerMessage message) { }

        public void Flush(bool isUrgent) { }
    }

    /// <summary>Ends its worker at a request, as long as fates are left.</summary>
    private sealed class Doomed(Worker worker, Queue<WorkerEnd> fates) : IWorkerTransport
    {
        private long _request;

        public bool IsFull => false;

        public void Send(WorkerMessage message) => _request = message.Id;

        public void Flush(bool isUrgent)
        {
            if (_request == 0)
                return;
            if (fates.TryDequeue(out WorkerEnd end))
                worker.End("the test has ended it", end);
            else
                worker.Receive(new Answer(_request, new NamesFound([])));
        }
    }
}
