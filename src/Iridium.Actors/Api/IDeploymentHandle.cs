using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// Manages the state and the versions of one deployment. <see cref="IIridiumClient.DeployAsync"/> adds versions.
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
    /// Pauses, disables or activates the deployment. It returns when every node has confirmed the change or has lost
    /// its lease. After a pause or a disabling, no new effect starts from then on. It can be repeated.
    /// </summary>
    /// <param name="state">
    /// The new state. <see cref="DeploymentState.Disabled"/> ends all instances without running their code, and cancels
    /// their runs, which cannot be undone.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait. A change that has been stored still takes effect.</param>
    /// <returns>The latest version.</returns>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved.</exception>
    Task<Deployment> SetStateAsync(DeploymentState state, CancellationToken cancellationToken = default);

    /// <summary>
    /// Counts the runs that are queued, running or waiting. Disabling the deployment cancels them, a pause holds them,
    /// and its end releases them.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<long> CountUnfinishedRunsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the versions that are kept, the oldest first; see <see cref="StoreOptions.KeptVersions"/>.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<Deployment>> ListVersionsAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns what a version was compiled from, so that it can be changed and deployed again.</summary>
    /// <param name="version">The version number; <see langword="null"/> for the latest.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns><see langword="null"/> for assembly.</returns>
    Task<ProgramSource?> GetSourceAsync(int? version = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Tries a new version on copies of instances, replays their recent calls on it, and runs a <see cref="Backtest"/>
    /// of the logged events. It changes nothing, and calls only read-only host functions.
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

    /// <summary>Deploys the previous source and settings as a new version. It does not undo migrations.</summary>
    /// <param name="options">As for <see cref="IIridiumClient.DeployAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="DeploymentRejectedException">
    /// There is no earlier version, the plan rejected it, or another deploy came first.
    /// </exception>
    Task<Deployment> RollbackAsync(DeployOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Deploys the latest version's code with other values of its <see cref="Deployment.Settings"/>. That is a new
    /// version with a plan, unless no value changes.
    /// </summary>
    /// <param name="values">As for <see cref="DeployOptions.Settings"/>, which they replace.</param>
    /// <param name="options">As for <see cref="IIridiumClient.DeployAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">
    /// There is no setting with one of the names, or a value has the wrong type or makes a schedule invalid.
    /// </exception>
    /// <exception cref="DeploymentRejectedException">The plan rejected it, or another deploy came first.</exception>
    Task<Deployment> SetSettingsAsync(
        IReadOnlyDictionary<string, object?> values,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Starts a job that upgrades the instances that are behind. If one is already running for the same version, that
    /// job is returned instead, and keeps its rate.
    /// </summary>
    /// <param name="instancesPerSecond">The most instances to activate in a second.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The job, for <see cref="IIridiumAdmin.Jobs"/>.</returns>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    /// <exception cref="QuotaExceededException">The tenant has 100 running jobs.</exception>
    Task<JobDescription> StartUpgradeAsync(int instancesPerSecond = 100, CancellationToken cancellationToken = default);

    /// <summary>
    /// Starts a job that delivers the logged events for which the deployment has no run, and repeats the runs that
    /// never started. It counts an event as succeeded when that is queued, and as skipped if it needs nothing.
    /// </summary>
    /// <param name="options">Which events to examine.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The job, for <see cref="IIridiumAdmin.Jobs"/>.</returns>
    /// <exception cref="ArgumentException">The options have neither a time nor a subject.</exception>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    /// <exception cref="QuotaExceededException">The tenant has too many jobs, or stores too much.</exception>
    Task<JobDescription> StartRedeliveryAsync(RedeliveryOptions options, CancellationToken cancellationToken = default);

    /// <summary>Returns what <see cref="StartRedeliveryAsync"/> would do, and changes nothing.</summary>
    /// <param name="options">Which events to examine.</param>
    /// <param name="cancellationToken">Cancels the preview.</param>
    /// <exception cref="ArgumentException">The options have neither a time nor a subject.</exception>
    Task<RedeliveryPreview> PreviewRedeliveryAsync(
        RedeliveryOptions options,
        CancellationToken cancellationToken = default
    );
}
