using Akka.Actor;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// The one way in which clients, programs and the scheduler send requests: at least once, and in order. It spreads
/// programs over a pool of <see cref="TransmitterActor"/>s by their names. It is thread-safe.
/// </summary>
/// <param name="node">This node's id, which is the sender of its clients' requests.</param>
/// <param name="actors">The size of the pool.</param>
internal sealed class Transmitter(long node, int actors, NodeEnvironment environment)
{
    /// <summary>Keeps one silent program from holding up the others that are woken in the same page.</summary>
    private static readonly TimeSpan WakeTimeout = TimeSpan.FromSeconds(5);

    private readonly Partition[] _partitions = new Partition[actors];

    private sealed class Partition(IActorRef actor)
    {
        public IActorRef Actor => actor;

        public long Number { get; set; }
    }

    public LatestDeletion LatestDeletion { get; init; } = new(() => null);

    public IEnumerable<IActorRef> Actors => _partitions.Select(partition => partition.Actor);

    /// <summary>Starts the actors as children of the guardian. Nothing may be submitted before.</summary>
    public void Start(IActorRefFactory guardian, Routes routes, ClusterMembership membership)
    {
        var parts = new TransmitterActor.Parts(routes, membership, LatestDeletion, environment);
        Props props = Props.Create(() => new TransmitterActor(parts));
        for (int index = 0; index < _partitions.Length; index++)
            _partitions[index] = new Partition(guardian.ActorOf(props, $"transmitter-{index}"));
    }

    public PendingRequest Submit(PendingRequest request)
    {
        request.LatestDeletion ??= LatestDeletion.Value;
        Partition partition = PartitionOf(request);
        // Requests must reach the mailbox in the order of their numbers.
        lock (partition)
        {
            if (request.Owner is null)
            {
                partition.Number++;
                request.Sender = node;
                request.Number = partition.Number;
            }
            partition.Actor.Tell(request, ActorRefs.NoSender);
        }
        return request;
    }

    /// <summary>Stops waiting for a call's result. The call is still delivered, and its result retained.</summary>
    public void Detach(PendingRequest request) =>
        PartitionOf(request).Actor.Tell(new TransmitterActor.Detach(request), ActorRefs.NoSender);

    /// <summary>Stops repeating a request.</summary>
    public void Withdraw(PendingRequest request) =>
        PartitionOf(request).Actor.Tell(new TransmitterActor.Withdraw(request), ActorRefs.NoSender);

    /// <summary>Asks for the result of a call whose watch has become due.</summary>
    public void AskAgain(PendingRequest request) =>
        PartitionOf(request).Actor.Tell(new TransmitterActor.AskAgain(request), ActorRefs.NoSender);

    /// <summary>Submits a request and waits for its final response. It is withdrawn if the wait ends first.</summary>
    /// <exception cref="IridiumTimeoutException">There was no final response in time.</exception>
    public async Task<IResponse> SendAsync(
        PendingRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            IResponse response = await Submit(request)
                .Response.WaitAsync(timeout, environment.Time, cancellationToken)
                .ConfigureAwait(false);
            await request.ResumeAsync().ConfigureAwait(false);
            return response;
        }
        catch (TimeoutException)
        {
            string recipient =
                request.Program.Name.Length > 0 ? $"'{request.Program}'" : $"Node {request.Program.Node}";
            throw new IridiumTimeoutException(
                $"{recipient} did not reply within {timeout.TotalSeconds:0.###} "
                    + $"s{(request.BusyReason is { } reason ? $": {reason}" : "")}."
            );
        }
        finally
        {
            if (!request.Response.IsCompleted)
                Withdraw(request);
        }
    }

    /// <inheritdoc cref="SendAsync"/>
    public Task<IResponse> SendToNodeAsync(
        string alias,
        string tenant,
        INodeRequest body,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) => SendAsync(new PendingRequest(new ProgramId(tenant, "", alias), body), timeout, cancellationToken);

    /// <summary>Sends a request whose timeout is no error.</summary>
    /// <returns>Null if there was no final response in time.</returns>
    public async Task<IResponse?> TrySendAsync(
        PendingRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            return await SendAsync(request, timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (IridiumTimeoutException)
        {
            return null;
        }
    }

    /// <summary>Makes one attempt to activate a program.</summary>
    /// <returns><see cref="Done"/> if it is active, and <see cref="Busy"/> if another attempt may succeed.</returns>
    public async Task<IResponse> WakeAsync(ProgramId program)
    {
        try
        {
            var request = new PendingRequest(program, new Wake()) { FailsWhenBusy = true };
            return await SendAsync(request, WakeTimeout, CancellationToken.None).ConfigureAwait(false);
        }
        catch (IridiumTimeoutException late)
        {
            return new Busy(late.Message);
        }
    }

    private Partition PartitionOf(PendingRequest request) =>
        _partitions[(uint)request.Program.Name.GetHashCode() % _partitions.Length];
}
