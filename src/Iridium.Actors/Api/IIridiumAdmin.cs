using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// Lists, repairs, moves and deletes the programs and deployments of one tenant. Only a node implements it. The
/// registered service is for <see cref="ProgramId.DefaultTenant"/>.
/// </summary>
/// <inheritdoc cref="IIridiumClient" path="/remarks"/>
public interface IIridiumAdmin : IIridiumClient
{
    /// <summary>The tenant's jobs, such as upgrades and deletions of deployments.</summary>
    IIridiumJobs Jobs { get; }

    /// <summary>The tenant's secrets.</summary>
    IIridiumSecrets Secrets { get; }

    /// <summary>The tenant's host calls that wait for an approval or a callback.</summary>
    IIridiumPendingCalls PendingCalls { get; }

    /// <summary>The tenant's failures, in groups.</summary>
    IIridiumFailures Failures { get; }

    /// <inheritdoc cref="IIridiumClient.ForTenant"/>
    new IIridiumAdmin ForTenant(string tenant);

    /// <summary>
    /// Returns a <c>.pyi</c> file for each module that the tenant's programs can import from their host: those that it
    /// is granted, including those that <see cref="ITenantHostFunctions"/> supplies.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<PythonModule>> GetStubsAsync(CancellationToken cancellationToken = default);

    /// <summary>Lists the events that the application has declared, ordered by type. This does no I/O.</summary>
    IReadOnlyList<EventDeclaration> ListEventTypes();

    /// <summary>
    /// Returns what the tenant's scripts may use. <see cref="Grants.HttpHosts"/> has the node's default filled in.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<Grants> GetGrantsAsync(CancellationToken cancellationToken = default);

    /// <summary>Lists the tenant's webhooks by name, with what has arrived.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<WebhookDescription>> ListWebhooksAsync(CancellationToken cancellationToken = default);

    /// <summary>Creates a webhook, or replaces its scheme and keys. It keeps its URL and its activity.</summary>
    /// <param name="name">1 to 64 of <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="options">How its requests are verified.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">An argument is invalid.</exception>
    /// <exception cref="QuotaExceededException">The tenant has 100 webhooks, or stores too much.</exception>
    Task<WebhookDescription> SetWebhookAsync(
        string name,
        WebhookOptions options,
        CancellationToken cancellationToken = default
    );

    /// <summary>Deletes a webhook. Its URL then answers 404.</summary>
    /// <param name="name">The webhook's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it existed.</returns>
    Task<bool> DeleteWebhookAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the current version of a deployment, or <see langword="null"/> if there is none of that name.
    /// </summary>
    /// <param name="name">The deployment's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<Deployment?> GetDeploymentAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Returns a handle for a deployment's versions, plans and rollout. This does no I/O.</summary>
    /// <param name="name">The deployment's name.</param>
    IDeploymentHandle GetDeploymentHandle(string name);

    /// <summary>Lists the recipes that the tenant can install, in the order in which they were added.</summary>
    /// <remarks>It leaves out those that have errors, or that need a host module which the tenant lacks.</remarks>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<Recipe>> ListRecipesAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Deploys a recipe under its own name. The deployment follows the recipe's later versions until its code is
    /// edited. Repeating the call changes only the settings that it names, or updates a deployment that is behind.
    /// </summary>
    /// <param name="name">The recipe's name.</param>
    /// <param name="options">
    /// As for a deploy. To replace a deployment that has its own code, set <see cref="DeployOptions.ExpectedVersion"/>.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The deployment's latest version.</returns>
    /// <exception cref="ProgramNotFoundException">There is no such recipe.</exception>
    /// <exception cref="ArgumentException">A setting has a wrong name or type.</exception>
    /// <exception cref="InvalidScriptException">
    /// The recipe has errors, or needs a grant that the tenant lacks.
    /// </exception>
    /// <exception cref="DeploymentRejectedException">
    /// The tenant has its own code under that name, or the plan has rejected the update.
    /// </exception>
    Task<Deployment> InstallRecipeAsync(
        string name,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    );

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

    /// <inheritdoc cref="IIridiumClient.GetProgram"/>
    new IProgramAdmin GetProgram(string deployment, string key = "");

    /// <summary>Returns a handle for a named program or an unnamed script of this tenant.</summary>
    /// <param name="id">The program's id.</param>
    IProgramAdmin GetProgram(ProgramId id);

    /// <summary>
    /// Starts a script as a one-shot program, which runs to its end. Spawning a durable script again returns the
    /// existing one, and deploys changed source as its next version.
    /// </summary>
    /// <param name="source">The program.</param>
    /// <param name="options">Name, node, arguments and restart policy.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidScriptException">The source has errors.</exception>
    /// <exception cref="ProgramRejectedException">
    /// The name is taken, or the node accepts no programs.
    /// </exception>
    /// <exception cref="DeploymentRejectedException">
    /// The existing script cannot be upgraded to the changed source.
    /// </exception>
    /// <exception cref="NodeUnavailableException">The requested node is not a reachable member.</exception>
    /// <exception cref="QuotaExceededException">The tenant stores too much.</exception>
    Task<IProgramAdmin> SpawnAsync(
        ProgramSource source,
        SpawnOptions? options = null,
        CancellationToken cancellationToken = default
    );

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

    /// <summary>Writes the tenant or one program to an archive, with its state and its history.</summary>
    /// <remarks>
    /// Programs keep running unless <see cref="ExportOptions.Move"/> is set. Each is exported as of one of its commits,
    /// but not all as of the same moment. Only the archive of a move has the tenant's settings and credentials.
    /// </remarks>
    /// <param name="destination">Receives the archive as it is written. It is flushed, and not closed.</param>
    /// <param name="options">What to export; <see langword="null"/> for the whole tenant.</param>
    /// <param name="cancellationToken">Cancels the export, which leaves an archive that no import accepts.</param>
    /// <exception cref="ProgramNotFoundException">There is no such tenant or program.</exception>
    /// <exception cref="ArgumentException">A move is limited to a program.</exception>
    /// <exception cref="ProgramRejectedException">The tenant was resumed or changed during a move.</exception>
    /// <exception cref="IridiumException">A program is damaged in the store.</exception>
    Task<ArchiveSummary> ExportAsync(
        Stream destination,
        ExportOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Lists the logged events with their data, by default the oldest first. Those that wait have a reason.
    /// </summary>
    /// <param name="query">Which to list; <see langword="null"/> for all of the tenant's.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<LoggedEvent> ListEventsAsync(
        EventQuery? query = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Lists the runs of events, calls and timers, the newest first.</summary>
    /// <param name="query">Which to list; <see langword="null"/> for all of the tenant's.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<RunDescription> ListRunsAsync(
        RunQuery? query = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Lists what a run has done, in order: its effects with their arguments, its waits, and the lines that it took.
    /// The tenant's worker replays its history for this, which changes and sends nothing.
    /// </summary>
    /// <param name="run">Its <see cref="RunDescription.Number"/>. A retry continues the list of the failed run.</param>
    /// <param name="cancellationToken">Cancels the replay.</param>
    /// <returns>
    /// At most 200 calls and waits. The output includes what other runs of its instance printed while it waited. The
    /// list is empty if the run has not started, or if it is too far back in its instance's history.
    /// </returns>
    /// <exception cref="CallNotFoundException">There is no such run.</exception>
    Task<IReadOnlyList<RunStep>> ListRunStepsAsync(long run, CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes a subject's events, their runs and instances, those instances' unnamed children, and the messages of
    /// their failures. A hash of each id stays, so a repeated event brings nothing back.
    /// </summary>
    /// <param name="subject">The subject, which need not have any events.</param>
    /// <param name="cancellationToken">Stops erasing. After that or any failure, call the method again.</param>
    /// <returns>How many events were removed.</returns>
    /// <exception cref="ArgumentException">The text is not a valid subject.</exception>
    Task<long> EraseSubjectAsync(string subject, CancellationToken cancellationToken = default);

    /// <summary>Counts the events that wait. Deleting what they wait for would cancel their runs.</summary>
    /// <param name="query">Which to count, such as those of a deployment or a program; null for all.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    /// <returns>The number of events. One that waits for several handlers counts once.</returns>
    Task<long> CountWaitingEventsAsync(EventQuery? query = null, CancellationToken cancellationToken = default);

    /// <summary>Cancels the runs of waiting events. One that is being delivered at that moment may still run.</summary>
    /// <param name="query">Which to drop. It must name an id, a deployment or a program.</param>
    /// <param name="cancellationToken">Stops discarding.</param>
    /// <returns>How many were dropped. An event counts once for each of its handlers.</returns>
    Task<long> DiscardEventsAsync(EventQuery query, CancellationToken cancellationToken = default);

    /// <summary>
    /// Imports a whole tenant under this client's tenant's name. It is invisible until the import is complete, and then
    /// suspended until it is resumed. Only <see cref="IIridiumTenants.ImportAsync"/> also imports its settings.
    /// </summary>
    /// <param name="archive">
    /// The archive, from any store and any tenant. It is read once, and need not be seekable.
    /// </param>
    /// <param name="progress">Receives the number of programs that have been read.</param>
    /// <param name="cancellationToken">Cancels the import, which then imports nothing.</param>
    /// <exception cref="InvalidArchiveException">The archive is damaged, or has only one program.</exception>
    /// <exception cref="ProgramRejectedException">
    /// The tenant has deployments, programs or events, or another import of it is running.
    /// </exception>
    /// <exception cref="QuotaExceededException">The archive does not fit the tenant's limits.</exception>
    Task<ImportSummary> ImportAsync(
        Stream archive,
        IProgress<OperationProgress>? progress = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Lets the tenant run after its import, or calls its move off. Its missed timers fire.</summary>
    /// <param name="cancellationToken">Stops waiting for the store.</param>
    /// <returns>The number of programs that were resumed.</returns>
    /// <exception cref="ProgramNotFoundException">The tenant has no data, or its import is not complete.</exception>
    Task<long> ResumeImportedAsync(CancellationToken cancellationToken = default);
}
