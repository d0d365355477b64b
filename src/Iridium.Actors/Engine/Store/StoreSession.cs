using Akka.Actor;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// This node's use of its store: the thread-safe front of the <see cref="StoreActor"/>, which alone changes its
/// <see cref="StoreStatus"/>.
/// </summary>
/// <param name="store">Null if none is configured.</param>
internal sealed class StoreSession(
    ProgramStore? store,
    LeaseOptions options,
    ClusterMembership membership,
    NodeEnvironment environment
)
{
    private const string NotConfigured =
        "This node has no store, which named programs need. "
        + "Call UseSqlite, UsePostgreSql or UseInMemoryStore, or set iridium.store.location.";

    /// <summary>How long to wait before an operation that failed in an outage is tried again.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _actorStopped = new();
    private volatile StoreStatus _status = LeaseMachine.InitialStatus(options) with
    {
        Problem = store is null ? NotConfigured : null,
        IsProblemLasting = store is null,
    };
    private IActorRef? _actor;

    /// <summary>The status as of now. Use it where several of its properties must agree.</summary>
    public StoreStatus Status => _status with { IsStandalone = IsStandalone };

    public bool IsConfigured => store is not null;

    /// <summary>Whether the node has closed the store, because it stops.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>The store, if it is open and is the cluster's.</summary>
    public ProgramStore? Store => _status.IsUsable ? store : null;

    /// <summary>
    /// The <see cref="Store"/>, unless the node is cut off from it, so that a read could hang.
    /// </summary>
    public ProgramStore? ReachableStore => IsCutOff ? null : Store;

    /// <summary>
    /// Whether the node holds its lease at this moment. It reads the clock, because a process that wakes from a pause
    /// can get a request before its actor has noticed the expiry.
    /// </summary>
    public bool HasLease => _status is { HasLease: true } status && environment.Elapsed <= status.ExpiresAt;

    /// <inheritdoc cref="StoreStatus.IsCutOff"/>
    public bool IsCutOff => _status.IsCutOff;

    /// <inheritdoc cref="StoreStatus.IsStandalone"/>
    public bool IsStandalone => _status.IsStandalone && !membership.View.IsMember;

    /// <inheritdoc cref="StoreStatus.Problem"/>
    public string? Problem => _status.Problem;

    /// <inheritdoc cref="StoreStatus.IsProblemLasting"/>
    public bool IsProblemLasting => _status.IsProblemLasting;

    /// <inheritdoc cref="StoreStatus.Revisions"/>
    public Revisions Revisions => _status.Revisions;

    /// <inheritdoc cref="Sql.SqlDatabase.Generation"/>
    public long Generation => store?.Database.Generation ?? 0;

    /// <summary>Starts the actor as a child of the guardian. Nothing may use the session before.</summary>
    /// <param name="nodeActor">Receives <see cref="DropActivations"/>.</param>
    public void Start(IActorRefFactory guardian, IClusterNetwork network, IActorRef nodeActor, ClusterClock clock)
    {
        if (store is null)
            return;
        var parts = new StoreActor.Parts(this, store, options, membership, network, nodeActor, clock);
        _actor = guardian.ActorOf(Props.Create(() => new StoreActor(parts)), "store");
    }

    /// <exception cref="StoreUnavailableException">
    /// There is no store, it cannot be opened, or it is not the cluster's.
    /// </exception>
    public async ValueTask<ProgramStore> GetAsync()
    {
        if (Store is null && !IsProblemLasting)
            await RefreshAsync().ConfigureAwait(false);
        return Store ?? throw new StoreUnavailableException(Problem ?? "The store is not open.");
    }

    /// <summary>
    /// Reads something for a client. A node that is cut off gives up early, so that the client can try another node
    /// instead of waiting for the store's timeout.
    /// </summary>
    /// <exception cref="StoreUnavailableException">The node cannot read the store.</exception>
    public async Task<T> ReadAsync<T>(Func<ProgramStore, Task<T>> read, CancellationToken cancellationToken)
    {
        Task<T> reading = read(await GetAsync().ConfigureAwait(false));
        while (true)
        {
            try
            {
                return await reading
                    .WaitAsync(RetryInterval, environment.Time, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (TimeoutException) when (reading.Exception?.InnerException is not TimeoutException)
            {
                if (_status is ({ Lease: LeaseStatus.Expired } or { IsStandby: true }) and { Problem: { } problem })
                    throw new StoreUnavailableException(problem);
            }
        }
    }

    /// <summary>Reads something, and waits for the end of an outage.</summary>
    public async Task<T> ReadWhenAvailableAsync<T>(Func<ProgramStore, Task<T>> read, CancellationToken stopped)
    {
        while (true)
        {
            try
            {
                return await read(await GetAsync().ConfigureAwait(false)).ConfigureAwait(false);
            }
            catch (StoreUnavailableException)
            {
                await PauseAsync(stopped).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns null if an operation fails, and logs that. An outage has its own report.</summary>
    public async Task<object?> TryAsync(Func<ProgramStore, Task<object>> operation, ILogger logger, string what)
    {
        try
        {
            return await operation(await GetAsync().ConfigureAwait(false)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (failure is not (StoreUnavailableException or ObjectDisposedException))
                logger.OperationFailed(failure, what);
            return null;
        }
    }

    /// <summary>Waits for <see cref="RetryInterval"/>.</summary>
    public Task PauseAsync(CancellationToken cancellationToken) =>
        Task.Delay(RetryInterval, environment.Time, cancellationToken);

    /// <inheritdoc cref="LeaseMachine.Demand"/>
    public Task DemandAsync() => SendAsync(new StoreActor.Demand());

    /// <summary>Waits for a <see cref="LeaseRound.Refresh"/>. Failures become <see cref="Problem"/>.</summary>
    public Task RefreshAsync() => SendAsync(new StoreActor.RunRound(LeaseRound.Refresh));

    /// <summary>Reads <see cref="StoreStatus.Nodes"/> without taking a lease.</summary>
    /// <returns>False if the store has failed.</returns>
    public Task<bool> PeekAsync() => SendAsync(new StoreActor.RunRound(LeaseRound.Peek));

    /// <summary>
    /// Gives up the lease until <see cref="ResumeAsync"/>. Programs that the node still owns are recovered elsewhere.
    /// </summary>
    public Task SuspendAsync() => SendAsync(new StoreActor.RunRound(LeaseRound.Return));

    /// <inheritdoc cref="LeaseMachine.Resume"/>
    public Task ResumeAsync() => SendAsync(new StoreActor.Resume());

    /// <inheritdoc cref="LeaseMachine.Drain"/>
    public Task DrainAsync(bool isStopping = false) => SendAsync(new StoreActor.Drain(isStopping));

    /// <inheritdoc cref="LeaseMachine.OnCommitFailed"/>
    public void NoteFailedCommit() => _actor?.Tell(new StoreActor.CommitFailed(), ActorRefs.NoSender);

    /// <summary>
    /// Closes the store when the node stops. Refreshes that are still in flight then fail, which is not reported.
    /// </summary>
    public ValueTask CloseAsync()
    {
        IsClosed = true;
        return store?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>Only the actor calls this.</summary>
    /// <returns>The previous status.</returns>
    public StoreStatus Publish(StoreStatus status) => Interlocked.Exchange(ref _status, status);

    /// <summary>Ends all waits, now and later. Only the actor calls this.</summary>
    public void NoteActorStopped() => _actorStopped.Cancel();

    private async Task<bool> SendAsync(StoreActor.Command command)
    {
        if (_actor is null)
            return false;
        _actor.Tell(command, ActorRefs.NoSender);
        using (_actorStopped.Token.Register(() => command.Done.TrySetResult(false)))
            return await command.Done.Task.ConfigureAwait(false);
    }
}
