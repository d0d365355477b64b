using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// Deploys and calls the programs of one tenant. A node implements it (<c>AddIridium</c>), and so does a client of a
/// node's HTTP API (<c>AddIridiumClient</c>). Operators use <c>IIridiumAdmin</c>.
/// </summary>
/// <remarks>
/// The client is thread-safe and can be injected anywhere. Operations that start before the node is ready wait for it.
/// Every operation can throw <see cref="StoreUnavailableException"/> or <see cref="NodeUnavailableException"/>, and
/// <see cref="ArgumentException"/> for a null or invalid argument.
/// </remarks>
public interface IIridiumClient
{
    /// <summary>The tenant whose programs this client sees.</summary>
    string Tenant { get; }

    /// <summary>Returns a client for another tenant. A tenant exists from its first use.</summary>
    /// <param name="tenant">1 to 128 of <c>A-Z a-z 0-9 . _ - @</c>.</param>
    IIridiumClient ForTenant(string tenant);

    /// <summary>
    /// Deploys a module, or its next version. Instances are created by their first calls; existing ones are upgraded
    /// and keep their state.
    /// </summary>
    /// <remarks>
    /// The upgrade is first tried on copies of instances; see <c>IDeploymentHandle.PlanAsync</c>. The task
    /// completes when every node has acknowledged the version, so later calls are served by it, unless their instance
    /// rejects it. Deploying the current source again creates no version.
    /// </remarks>
    /// <param name="name">The deployment's name; see <see cref="ProgramId.Create"/>.</param>
    /// <param name="source">The program.</param>
    /// <param name="options">Durability, arguments and the plan.</param>
    /// <param name="cancellationToken">
    /// Cancels the plan or the wait. A version that is already stored stays deployed.
    /// </param>
    /// <exception cref="InvalidScriptException">The source has errors.</exception>
    /// <exception cref="DeploymentRejectedException">
    /// A copy rejected the upgrade, a replayed call is newly failing, a name is undefined, the version drops a
    /// migration that an instance has not run, or another deploy came first.
    /// </exception>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    Task<Deployment> DeployAsync(
        string name,
        ProgramSource source,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns a handle for an instance. This does no I/O and creates nothing.</summary>
    /// <param name="deployment">
    /// The deployment's name, or the name of a durable script or of a program started with <c>start()</c>.
    /// </param>
    /// <param name="key">The instance's key; empty for the singleton.</param>
    IProgramHandle GetProgram(string deployment, string key = "");

    /// <summary>Returns a typed proxy for an instance.</summary>
    /// <typeparam name="T">
    /// An interface whose methods return <see cref="Task"/> or <see cref="Task{TResult}"/>. <c>AddItemAsync</c> calls
    /// <c>add_item</c>. A method whose result is a <see cref="CallId"/> sends the call. Parameters of type
    /// <see cref="CancellationToken"/> and <see cref="CallOptions"/> apply to the call and are not passed on.
    /// </typeparam>
    /// <param name="deployment">The deployment's name.</param>
    /// <param name="key">The instance's key; empty for the singleton.</param>
    T GetProxy<T>(string deployment, string key = "")
        where T : class;

    /// <summary>Publishes an event, and returns a receipt when it is committed.</summary>
    /// <remarks>
    /// From then on it reaches each handler exactly once, in each deployment whose current version subscribes to it.
    /// After any failure, publish the same object again: its id keeps it from being delivered twice.
    /// </remarks>
    /// <param name="published">The event.</param>
    /// <param name="cancellationToken">Cancels the wait. The event may still be published.</param>
    /// <exception cref="PayloadTooLargeException">Its data is too large.</exception>
    /// <exception cref="QuotaExceededException">The tenant stores too much, or publishes too fast.</exception>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved.</exception>
    /// <exception cref="IdempotencyKeyConflictException">Its id is known with another type or subject.</exception>
    Task<EventReceipt> PublishAsync(IridiumEvent published, CancellationToken cancellationToken = default);

    /// <summary>Asks each active deployment that has a function for a hook, and returns within the deadline.</summary>
    /// <remarks>
    /// The functions run on copies of their initial state, and change nothing. A script's fault, a limit and an outage
    /// are failures in the result, and are never thrown.
    /// </remarks>
    /// <typeparam name="T">The type of an answer.</typeparam>
    /// <param name="hook">The hook's name, such as <c>booking.check</c>.</param>
    /// <param name="data">The request, which the functions get as their argument.</param>
    /// <param name="subject">The <see cref="HookRequest.Subject"/>.</param>
    /// <param name="timeout">
    /// The deadline, up to 30 seconds. The default is that of the hook's declaration, or 100 milliseconds.
    /// </param>
    /// <param name="cancellationToken">Stops the functions.</param>
    /// <exception cref="PayloadTooLargeException">The request is too large.</exception>
    Task<HookResult<T>> AskAsync<T>(
        string hook,
        object? data,
        string? subject = null,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Asks a hook about up to 1,000 requests at once, and returns their results in the same order.</summary>
    /// <remarks>Each request has its own deadline, and all end within 30 seconds.</remarks>
    /// <typeparam name="T">The type of an answer.</typeparam>
    /// <param name="hook">The hook's name.</param>
    /// <param name="requests">The requests.</param>
    /// <param name="cancellationToken">Stops the functions.</param>
    /// <exception cref="PayloadTooLargeException">The requests are too large together.</exception>
    Task<IReadOnlyList<HookResult<T>>> AskAllAsync<T>(
        string hook,
        IReadOnlyList<HookRequest> requests,
        CancellationToken cancellationToken = default
    );

    /// <summary>Waits for the result of a call that was sent, timed out, or had an idempotency key.</summary>
    /// <typeparam name="T">The type to convert the result to.</typeparam>
    /// <param name="id">
    /// From <see cref="IProgramHandle.SendAsync"/> or <see cref="CallTimeoutException.CallId"/>.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait, which has no other time limit.</param>
    /// <exception cref="CallNotFoundException">The call is unknown, or its result has expired.</exception>
    /// <exception cref="PythonException">The call failed; see <see cref="IProgramHandle.CallAsync{T}"/>.</exception>
    Task<T> GetResultAsync<T>(CallId id, CancellationToken cancellationToken = default);

    /// <summary>Returns whether a call has a result, without waiting for one.</summary>
    /// <param name="id">The call's id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="CallNotFoundException">The call is unknown, or its result has expired.</exception>
    Task<bool> IsCompletedAsync(CallId id, CancellationToken cancellationToken = default);

    /// <summary>
    /// Cancels a call, and returns when the request is committed. A queued or delayed call is removed, and its result
    /// is a <c>CancelledError</c>. In a call that has started, <c>asyncio.CancelledError</c> is raised where it waits,
    /// so it can clean up or decide to continue.
    /// </summary>
    /// <param name="id">The call's id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if the call had already completed without being cancelled.</returns>
    /// <exception cref="CallNotFoundException">The call is unknown, or its result has expired.</exception>
    Task<bool> CancelAsync(CallId id, CancellationToken cancellationToken = default);
}
