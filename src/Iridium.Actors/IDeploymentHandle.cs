using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// Manages the versions of one deployment, and their rollout. <see cref="IIridiumClient.DeployAsync"/> adds versions.
/// </summary>
/// <remarks>
/// It is thread-safe. Every operation can throw <see cref="StoreUnavailableException"/>, and those that take no
/// source throw <see cref="ProgramNotFoundException"/> if there is no such deployment.
/// </remarks>
public interface IDeploymentHandle
{
    /// <summary>The deployment's name.</summary>
    string Name { get; }

    /// <summary>
    /// Returns the versions that are kept, the oldest first; see <see cref="StoreOptions.KeptVersions"/>.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<Deployment>> ListVersionsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the compiled code of a version.
    /// </summary>
    /// <param name="version">The version number; <see langword="null"/> for the latest.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<ProgramImage> GetImageAsync(int? version = null, CancellationToken cancellationToken = default);

    /// <summary>Describes the functions of a version, which a worker of the tenant reads from its code.</summary>
    /// <inheritdoc cref="GetImageAsync"/>
    Task<DeploymentInterface> GetInterfaceAsync(int? version = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the JSON Schemas of a version's functions, in source order. The list ends early if it would be larger
    /// than 1 MiB.
    /// </summary>
    /// <inheritdoc cref="GetImageAsync"/>
    Task<IReadOnlyList<FunctionSchemas>> GetSchemasAsync(
        int? version = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns an OpenAPI 3.1 document of a version's functions, in UTF-8.</summary>
    /// <param name="template">
    /// A document with <c>info</c>, <c>paths</c> and <c>components/schemas</c>. Each path must have a <c>post</c>
    /// operation, and is repeated for each function. The function's name replaces <c>$function</c> in the path and
    /// the operation's id, its arguments become the body, and its result becomes the content of the response 200.
    /// </param>
    /// <param name="version">The version number; <see langword="null"/> for the latest.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramRejectedException">The document would be larger than 4 MiB.</exception>
    Task<byte[]> GetOpenApiAsync(string template, int? version = null, CancellationToken cancellationToken = default);

    /// <summary>Returns a version's own source files, the main module first. Assembly has none.</summary>
    /// <inheritdoc cref="GetImageAsync"/>
    Task<IReadOnlyList<PythonModule>> GetModulesAsync(
        int? version = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns what a version was compiled from, so that it can be changed and deployed again.</summary>
    /// <returns><see langword="null"/> for assembly.</returns>
    /// <inheritdoc cref="GetImageAsync"/>
    Task<ProgramSource?> GetSourceAsync(int? version = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Counts the instances on each version, and lists those that rejected the latest. It activates nothing, but reads
    /// an index entry per instance.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<RolloutStatus> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Compiles source as a deploy would, with the deployment's own grants.</summary>
    /// <inheritdoc cref="IIridiumClient.CompileAsync"/>
    Task<CompilationResult> CompileAsync(ProgramSource source, CancellationToken cancellationToken = default);

    /// <summary>
    /// Upgrades a copy of one instance to undeployed source, and calls a function on it. It changes nothing, and calls
    /// nothing outside: the call runs until it returns, or waits for an answer. The tenant is charged for the fuel.
    /// </summary>
    /// <param name="source">The next version.</param>
    /// <param name="key">The instance to copy. If there is none with this key, the call runs on a new one.</param>
    /// <param name="function">The function to call.</param>
    /// <param name="arguments">The arguments, as for <see cref="JsonArguments"/>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="InvalidScriptException">The source has errors.</exception>
    /// <exception cref="ArgumentMismatchException">The arguments do not match the function's signature.</exception>
    /// <exception cref="ProgramEndedException">The instance has ended.</exception>
    /// <exception cref="ProgramRejectedException">The deployment is a script.</exception>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    Task<DraftResult> TryCallAsync(
        ProgramSource source,
        string key,
        string function,
        JsonElement arguments = default,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Runs the tests of undeployed source in a worker of the tenant, in virtual time and without host functions. The
    /// tenant is charged for the fuel, of which all tests together get 1,000,000,000.
    /// </summary>
    /// <param name="source">
    /// The next version. Its tests are the files <c>test_*.py</c> beside the main module or in the folder <c>tests</c>.
    /// </param>
    /// <param name="cancellationToken">Cancels the tests.</param>
    /// <returns>
    /// An outcome named <c>file::test</c> for each test, and a failed one for each file that could not be run.
    /// </returns>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    Task<IReadOnlyList<TestOutcome>> RunTestsAsync(ProgramSource source, CancellationToken cancellationToken = default);

    /// <summary>
    /// Tries a new version on copies of instances, and replays their recent calls on it. It changes nothing, and calls
    /// nothing outside.
    /// </summary>
    /// <param name="source">The next version.</param>
    /// <param name="options">The options that the version would be deployed with.</param>
    /// <param name="cancellationToken">Cancels the plan.</param>
    /// <exception cref="InvalidScriptException">The source has errors.</exception>
    /// <exception cref="DeploymentRejectedException">
    /// The version could not be deployed even with <see cref="DeployOptions.Force"/>.
    /// </exception>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    Task<DeploymentPlan> PlanAsync(
        ProgramSource source,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns the plan of <see cref="RollbackAsync"/>, and changes nothing.</summary>
    /// <param name="options">The options that the rollback would have.</param>
    /// <param name="cancellationToken">Cancels the plan.</param>
    /// <exception cref="DeploymentRejectedException">There is no earlier version.</exception>
    Task<DeploymentPlan> PlanRollbackAsync(
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Deploys the previous source as a new version; during a canary, the stable source. It does not undo migrations.
    /// </summary>
    /// <param name="options">As for <see cref="IIridiumClient.DeployAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="DeploymentRejectedException">
    /// There is no earlier version, the plan rejected it, or another deploy came first.
    /// </exception>
    Task<Deployment> RollbackAsync(DeployOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Gives the canary version to all keys. Without a canary it changes nothing.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="DeploymentRejectedException">Another deploy came first.</exception>
    Task<Deployment> PromoteAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Upgrades the instances that are behind, activating the passivated ones. Instances that rejected the version try
    /// it again. It starts a job, as <see cref="StartUpgradeAsync"/> does, and waits for it.
    /// </summary>
    /// <param name="instancesPerSecond">The most instances to activate in a second.</param>
    /// <param name="progress">Is told whenever the job has advanced.</param>
    /// <param name="cancellationToken">Cancels the wait. The job continues.</param>
    /// <exception cref="JobException">The job was cancelled or failed.</exception>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    Task<UpgradeSummary> UpgradeAsync(
        int instancesPerSecond = 100,
        IProgress<RolloutProgress>? progress = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Starts a job that upgrades the instances that are behind. If one is already running for the same version, that
    /// job is returned instead, and keeps its rate.
    /// </summary>
    /// <param name="instancesPerSecond">The most instances to activate in a second.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The job, for <see cref="IIridiumClient.Jobs"/>.</returns>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    /// <exception cref="QuotaExceededException">The tenant has 100 running jobs.</exception>
    Task<JobDescription> StartUpgradeAsync(int instancesPerSecond = 100, CancellationToken cancellationToken = default);
}
