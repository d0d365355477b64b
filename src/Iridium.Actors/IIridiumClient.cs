using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// Deploys, calls and lists the programs of one tenant. The registered service is for
/// <see cref="ProgramId.DefaultTenant"/>.
/// </summary>
/// <remarks>
/// The client is thread-safe and can be injected anywhere. Operations that start before the node is ready wait for it.
/// Every operation can throw <see cref="StoreUnavailableException"/> if it needs the store, and
/// <see cref="ArgumentException"/> for a null or invalid argument.
/// </remarks>
public interface IIridiumClient
{
    /// <summary>The tenant whose programs this client sees.</summary>
    string Tenant { get; }

    /// <summary>The host functions of this node, whatever the tenant is granted.</summary>
    HostFunctions HostFunctions { get; }

    /// <summary>The tenant's jobs, such as upgrades and deletions of deployments.</summary>
    IIridiumJobs Jobs { get; }

    /// <summary>The tenant's secrets.</summary>
    IIridiumSecrets Secrets { get; }

    /// <summary>The tenant's host calls that wait for an approval or a callback.</summary>
    IIridiumPendingCalls PendingCalls { get; }

    /// <summary>The tenant's notebooks, which run the code of language models.</summary>
    IIridiumNotebooks Notebooks { get; }

    /// <summary>The tenant's failures, in groups.</summary>
    IIridiumFailures Failures { get; }

    /// <summary>Returns a client for another tenant. A tenant exists from its first use.</summary>
    /// <param name="tenant">1 to 128 of <c>A-Z a-z 0-9 . _ - @</c>.</param>
    IIridiumClient ForTenant(string tenant);

    /// <summary>
    /// Returns a <c>.pyi</c> file for each module that the tenant's programs can import from their host: those that it
    /// is granted, including those that <see cref="ITenantHostFunctions"/> supplies.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<PythonModule>> GetStubsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Compiles Python against the tenant's host functions, in a worker of the tenant. <see cref="DeployAsync"/> does
    /// this too.
    /// </summary>
    /// <param name="source">The program.</param>
    /// <param name="cancellationToken">Cancels the compilation.</param>
    /// <returns>The image or the errors. Invalid source causes no exception.</returns>
    Task<CompilationResult> CompileAsync(ProgramSource source, CancellationToken cancellationToken = default);

    /// <summary>
    /// Deploys a module, or its next version. Instances are created by their first calls; existing ones are upgraded
    /// and keep their state.
    /// </summary>
    /// <remarks>
    /// The upgrade is first tried on copies of instances; see <see cref="IDeploymentHandle.PlanAsync"/>. The task
    /// completes when every node has acknowledged the version, so later calls are served by it, unless their instance
    /// rejects it. Deploying the current source again creates no version, but promotes or resizes a canary.
    /// </remarks>
    /// <param name="name">The deployment's name; see <see cref="ProgramId.Create"/>.</param>
    /// <param name="source">The program.</param>
    /// <param name="options">Durability, arguments, the plan and the rollout.</param>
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

    /// <summary>
    /// Returns the current version of a deployment, or <see langword="null"/> if there is none of that name.
    /// </summary>
    /// <param name="name">The deployment's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<Deployment?> GetDeploymentAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Returns a handle for a deployment's versions, plans and rollout. This does no I/O.</summary>
    /// <param name="name">The deployment's name.</param>
    IDeploymentHandle GetDeploymentHandle(string name);

    /// <summary>Lists the current version of each deployment, ordered by name.</summary>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<Deployment> ListDeploymentsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Deletes a deployment and all its instances, and waits until their data and sources have left the store.
    /// </summary>
    /// <param name="name">The deployment's name.</param>
    /// <param name="cancellationToken">Cancels the wait. A deletion that has started continues as a job.</param>
    /// <returns>Whether the deployment existed, or was still being removed.</returns>
    Task<bool> DeleteDeploymentAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>
    /// Deletes a deployment and all its instances, and starts the job that removes their data. They are unreachable
    /// when the task completes, and the name is free for a new deployment.
    /// </summary>
    /// <param name="name">The deployment's name.</param>
    /// <param name="programsPerSecond">
    /// The most programs to remove in a second; <see langword="null"/> for no limit.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>
    /// The job, for <see cref="Jobs"/>. If the deployment is already being removed, that job is returned as it is. It
    /// is <see langword="null"/> if there is no such deployment.
    /// </returns>
    Task<JobDescription?> StartDeleteDeploymentAsync(
        string name,
        int? programsPerSecond = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns a handle for an instance. This does no I/O and creates nothing.</summary>
    /// <param name="deployment">
    /// The deployment's name, or the name of a durable script or of a program started with <c>start()</c>.
    /// </param>
    /// <param name="key">The instance's key; empty for the singleton.</param>
    IProgramHandle GetProgram(string deployment, string key = "");

    /// <summary>Returns a handle for a named program or an unnamed script of this tenant.</summary>
    /// <param name="id">The program's id.</param>
    IProgramHandle GetProgram(ProgramId id);

    /// <summary>Returns a typed proxy for an instance.</summary>
    /// <typeparam name="T">
    /// An interface whose methods return <see cref="Task"/> or <see cref="Task{TResult}"/>. <c>AddItemAsync</c> calls
    /// <c>add_item</c>. Parameters of type <see cref="CancellationToken"/> and <see cref="CallOptions"/> apply to the
    /// call and are not passed on.
    /// </typeparam>
    /// <param name="deployment">The deployment's name.</param>
    /// <param name="key">The instance's key; empty for the singleton.</param>
    T GetProxy<T>(string deployment, string key = "")
        where T : class;

    /// <summary>
    /// Starts a script: a program that runs to its end. Spawning a durable script again returns the existing one, and
    /// deploys changed Python source as its next version.
    /// </summary>
    /// <param name="image">Compiled Python or assembly.</param>
    /// <param name="options">Name, node, arguments and restart policy.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramRejectedException">
    /// The image is invalid, the name is taken, or the node accepts no programs.
    /// </exception>
    /// <exception cref="DeploymentRejectedException">
    /// The existing script cannot be upgraded to the changed source.
    /// </exception>
    /// <exception cref="NodeUnavailableException">The requested node is not a reachable member.</exception>
    /// <exception cref="QuotaExceededException">The tenant has reached its limit of programs.</exception>
    Task<IProgramHandle> SpawnAsync(
        ProgramImage image,
        SpawnOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Compiles Python, and starts it as a script.</summary>
    /// <param name="source">The program.</param>
    /// <param name="options">Name, node, arguments and restart policy.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidScriptException">The source has errors.</exception>
    /// <seealso cref="SpawnAsync(ProgramImage, SpawnOptions, CancellationToken)"/>
    Task<IProgramHandle> SpawnAsync(
        ProgramSource source,
        SpawnOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Starts the VM behind an interactive prompt, on this node.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IInteractiveSession> OpenSessionAsync(CancellationToken cancellationToken = default);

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

    /// <summary>
    /// Lists named programs, by default ordered by name. The list is read in pages and activates nothing.
    /// </summary>
    /// <param name="query">Filters, and where to continue.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<ProgramDescription> ListProgramsAsync(
        ProgramQuery? query = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Counts the programs that <see cref="ListProgramsAsync"/> would list. It activates nothing.</summary>
    /// <param name="query">Filters.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<long> CountProgramsAsync(ProgramQuery? query = null, CancellationToken cancellationToken = default);

    /// <summary>Counts programs by their status, and by the line at which they wait. It activates nothing.</summary>
    /// <param name="query">Filters, without a status.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<ProgramSummary> SummarizeProgramsAsync(
        ProgramQuery? query = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Finds the programs for which a Python expression is true. It needs no index.</summary>
    /// <remarks>
    /// The expression sees a program's variables as a query does. It runs on copies in the tenant's worker, so it
    /// activates and changes nothing. A program for which it raises an exception does not match. The search proceeds
    /// only as it is enumerated, and its last update says whether it has run out of its budget.
    /// </remarks>
    /// <param name="filter">The expression, such as <c>status == "placed" and cents &gt; 10000</c>.</param>
    /// <param name="query">Selects the programs to examine, by indexes.</param>
    /// <param name="options">The budget.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    /// <exception cref="Palladium.InvalidScriptException">The filter is not one valid expression.</exception>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    IAsyncEnumerable<SearchUpdate> SearchProgramsAsync(
        string filter,
        ProgramQuery? query = null,
        SearchOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Writes the tenant, a deployment or a program to an archive, with its state and its history.</summary>
    /// <remarks>
    /// Programs keep running unless <see cref="ExportOptions.Move"/> is set. Each is exported as of one of its commits,
    /// but not all as of the same moment. The archive has no limits, usage or tokens, and no unnamed scripts.
    /// </remarks>
    /// <param name="destination">Receives the archive as it is written. It is flushed, and not closed.</param>
    /// <param name="options">What to export; <see langword="null"/> for the whole tenant.</param>
    /// <param name="cancellationToken">Cancels the export, which leaves an archive that no import accepts.</param>
    /// <exception cref="ProgramNotFoundException">There is no such tenant, deployment or program.</exception>
    /// <exception cref="ProgramRejectedException">A program was resumed during a move.</exception>
    /// <exception cref="StoreDamagedException">A program is damaged in the store.</exception>
    Task<ArchiveSummary> ExportAsync(
        Stream destination,
        ExportOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Reads an archive into this client's tenant, entirely or not at all. Its programs and deployments stay suspended
    /// until they are resumed.
    /// </summary>
    /// <param name="archive">
    /// The archive, from any store and any tenant. It is read once, and need not be seekable.
    /// </param>
    /// <param name="progress">Receives the number of programs that have been read.</param>
    /// <param name="cancellationToken">Cancels the import, which then imports nothing.</param>
    /// <exception cref="InvalidArchiveException">The archive is truncated, corrupt or inconsistent.</exception>
    /// <exception cref="ProgramRejectedException">
    /// A program or deployment exists already. The archive of one program can join its existing deployment.
    /// </exception>
    /// <exception cref="QuotaExceededException">The archive does not fit the tenant's limits.</exception>
    Task<ImportSummary> ImportAsync(
        Stream archive,
        IProgress<StoreProgress>? progress = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Lets the programs and deployments run that an import or a move has suspended. Their missed timers fire.
    /// </summary>
    /// <param name="options">Which to resume; <see langword="null"/> for all of the tenant's.</param>
    /// <param name="cancellationToken">Stops resuming. Calling the method again resumes the rest.</param>
    /// <returns>The number of programs that were resumed.</returns>
    /// <exception cref="ProgramNotFoundException">There is no such tenant, or nothing matches a filter.</exception>
    Task<long> ResumeAsync(ResumeOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the unnamed scripts of all nodes, including those that ended recently.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<ScriptList> ListScriptsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns this tenant's calls, latencies and failures of the last few minutes, from each node that replies within
    /// a second.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<NodeActivity>> GetActivityAsync(CancellationToken cancellationToken = default);
}
