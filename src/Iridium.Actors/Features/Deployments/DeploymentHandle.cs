using System.Runtime.CompilerServices;
using Akka.Actor;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Client.Http;
using Iridium.Palladium;
using Iridium.Vm.Image;

namespace Iridium.Actors.Features.Deployments;

/// <inheritdoc cref="IDeploymentHandle"/>
internal sealed class DeploymentHandle(string tenant, string name, ClientContext context) : IDeploymentHandle
{
    /// <summary>Keeps a deployment's description small even if every instance rejects the upgrade.</summary>
    private const int MaxRejections = 100;

    public string Name => name;

    public Task<Deployment> SetStateAsync(DeploymentState state, CancellationToken cancellationToken = default) =>
        SetStateAsync(state, authorize: null, cancellationToken);

    /// <param name="authorize">Gets the state that is replaced, and throws if the caller must not replace it.</param>
    public async Task<Deployment> SetStateAsync(
        DeploymentState state,
        Action<DeploymentState>? authorize,
        CancellationToken cancellationToken
    )
    {
        if (!Enum.IsDefined(state))
            throw new ArgumentOutOfRangeException(nameof(state), "The state must be Active, Paused or Disabled.");
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var pauses = new PauseSwitch(tenant, context, node, store);
        for (bool isSet = false; ; )
        {
            DeploymentRecord latest = await RequireAsync(store, null)
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            if (isSet)
                return await node.Catalog.DescribeAsync(latest).ConfigureAwait(false);
            authorize?.Invoke(latest.State);
            Task<bool> switching = pauses.TrySetStateAsync(latest, state, cancellationToken);
            isSet = await context
                .Audit.RecordAsync(
                    tenant,
                    $"set the state of {name} to {state.ToName()}",
                    switching,
                    hasEffect: isSwitched => isSwitched && latest.State != state
                )
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
        }
    }

    public async Task<long> CountUnfinishedRunsAsync(CancellationToken cancellationToken = default)
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await RequireAsync(store, null).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await store.Runs.CountUnfinishedAsync(tenant, name).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<Deployment>> ListVersionsAsync(CancellationToken cancellationToken = default) =>
        await ReadVersionsAsync(after: 0, cancellationToken).ToListAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Reads the versions after a number, the oldest first. Each instance can keep a version, so there can be
    /// thousands.
    /// </summary>
    public async IAsyncEnumerable<Deployment> ReadVersionsAsync(
        int after,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await RequireAsync(store, null).WaitAsync(cancellationToken).ConfigureAwait(false);
        IAsyncEnumerable<DeploymentRecord> records = Paging.ReadAllAsync<DeploymentRecord>(
            pageSize: 1,
            last => store.Deployments.ListVersionsAsync(tenant, name, last?.Version ?? after, ClientContext.Page),
            cancellationToken
        );
        await foreach (DeploymentRecord record in records.ConfigureAwait(false))
            yield return await node.Catalog.DescribeAsync(record).ConfigureAwait(false);
    }

    /// <summary>Returns the latest versions, the oldest first.</summary>
    public async Task<IReadOnlyList<Deployment>> ListLatestVersionsAsync(int count, CancellationToken cancellationToken)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        IReadOnlyList<DeploymentRecord> records = await store
            .Deployments.ListLatestVersionsAsync(tenant, name, count)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        List<Deployment> versions = [];
        foreach (DeploymentRecord record in records)
            versions.Add(await node.Catalog.DescribeAsync(record).ConfigureAwait(false));
        return versions.Count > 0 ? versions : throw NotFound(null);
    }

    /// <summary>Describes one version, or else the latest; null if it is not kept.</summary>
    public async Task<Deployment?> FindVersionAsync(int? version, CancellationToken cancellationToken)
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        return await node.Session.ReadAsync(ReadAsync, cancellationToken).ConfigureAwait(false);

        async Task<Deployment?> ReadAsync(ProgramStore store) =>
            await store.Deployments.FindAsync(tenant, name, version).ConfigureAwait(false) is { } record
                ? await node.Catalog.TryDescribeAsync(record).ConfigureAwait(false)
                : null;
    }

    /// <summary>Describes the functions of a version, which a worker of the tenant reads from its code.</summary>
    /// <param name="version">The version number; <see langword="null"/> for the latest.</param>
    public async Task<DeploymentInterface> GetInterfaceAsync(
        int? version = null,
        CancellationToken cancellationToken = default
    ) =>
        (
            await AskAsync<InterfaceRead>(version, image => new ReadInterface(image), cancellationToken)
                .ConfigureAwait(false)
        ).Interface;

    /// <summary>Returns an OpenAPI 3.1 document of a version's functions, in UTF-8.</summary>
    /// <param name="template">
    /// A document with <c>info</c>, <c>paths</c> and <c>components/schemas</c>. Each path must have a <c>post</c>
    /// operation, and is repeated for each function. The function's name replaces <c>$function</c> in the path and
    /// the operation's id, its arguments become the body, and its result becomes the content of the response 200.
    /// </param>
    /// <param name="version">The version number; <see langword="null"/> for the latest.</param>
    /// <exception cref="ProgramRejectedException">The document would be larger than 4 MiB.</exception>
    public async Task<byte[]> GetOpenApiAsync(
        string template,
        int? version = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(template);
        var writing = AskAsync<OpenApiWritten>(version, image => new WriteOpenApi(image, template), cancellationToken);
        return (await writing.ConfigureAwait(false)).Document;
    }

    /// <summary>Returns a version's own source files, the main module first. Assembly has none.</summary>
    /// <inheritdoc cref="GetInterfaceAsync"/>
    public async Task<IReadOnlyList<PythonModule>> GetModulesAsync(
        int? version = null,
        CancellationToken cancellationToken = default
    )
    {
        var reading = AskAsync<SourceRead>(
            version,
            image => new ReadSource(image, IncludesFiles: false),
            cancellationToken
        );
        SourceRead read = await reading.ConfigureAwait(false);
        return [.. read.Modules.Select(one => one.Module)];
    }

    public async Task<ProgramSource?> GetSourceAsync(int? version = null, CancellationToken cancellationToken = default)
    {
        SourceRead read = await AskAsync<SourceRead>(version, image => new ReadSource(image), cancellationToken)
            .ConfigureAwait(false);
        if (read.Modules is not [(_, var main), ..])
            return null;
        return new ProgramSource(main.Text, main.File)
        {
            Modules = read.Modules.Skip(1).DistinctBy(module => module.Name).ToDictionary(),
            Files = new ProgramFiles(read.Bundles.Select(FileBundle.FromBytes)),
        };
    }

    /// <summary>
    /// Counts the instances on each version, and lists those that rejected the latest. It activates nothing, but reads
    /// an index entry per instance.
    /// </summary>
    public async Task<RolloutStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        DeploymentRecord latest = await RequireAsync(store, null).WaitAsync(cancellationToken).ConfigureAwait(false);
        IReadOnlyList<VersionUsage> versions = await store
            .Deployments.CountInstancesAsync(tenant, name, latest.Version)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        var rejecting = new ProgramQuery { Deployment = name, HasRejectedUpgrade = true };
        UpgradeRejection[] rejections = await store
            .Catalog.ReadAllAsync(tenant, rejecting, cancellationToken)
            .Where(program => program.State.HeldVersion == latest.Version && !program.State.Status.IsFinal)
            .Take((int)Math.Min(MaxRejections, versions.Sum(version => version.Rejected)))
            .Select(program => Activation.RejectionOf(program)!)
            .ToArrayAsync(cancellationToken)
            .ConfigureAwait(false);
        Deployment deployment = await node.Catalog.DescribeAsync(latest).ConfigureAwait(false);
        return new RolloutStatus(deployment, [.. versions], [.. rejections]);
    }

    /// <summary>Compiles source as a deploy would, with the deployment's own grants.</summary>
    /// <inheritdoc cref="IridiumClient.CompileAsync(ProgramSource, CancellationToken)"/>
    public Task<CompilationResult> CompileAsync(ProgramSource source, CancellationToken cancellationToken = default) =>
        new IridiumClient(tenant, context).CompileAsync(name, source, null, cancellationToken);

    public DraftRunner GetRunner(ProgramSource source, CancellationToken cancellationToken = default) =>
        new(tenant, name, source, context, cancellationToken);

    public async Task<DeploymentPlan> PlanAsync(
        ProgramSource source,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Deployer deployer = await OpenAsync(options, cancellationToken).ConfigureAwait(false);
        Candidate candidate = await deployer.CompileAsync(source).ConfigureAwait(false);
        return await deployer.PlanAsync(candidate).ConfigureAwait(false);
    }

    public async Task<DeploymentPlan> PlanRollbackAsync(
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Deployer deployer = await OpenAsync(options, cancellationToken).ConfigureAwait(false);
        Candidate candidate = await deployer.PrepareRollbackAsync().ConfigureAwait(false);
        return await deployer.PlanAsync(candidate).ConfigureAwait(false);
    }

    public async Task<Deployment> RollbackAsync(
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Deployer deployer = await OpenAsync(options, cancellationToken).ConfigureAwait(false);
        Candidate candidate = await deployer.PrepareRollbackAsync().ConfigureAwait(false);
        return await deployer.DeployAsync(candidate).ConfigureAwait(false);
    }

    public async Task<Deployment> SetSettingsAsync(
        IReadOnlyDictionary<string, object?> values,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Deployer deployer = await OpenAsync(WithSettings(options, values), cancellationToken).ConfigureAwait(false);
        Candidate candidate = await deployer.PrepareSettingsAsync().ConfigureAwait(false);
        return await deployer.DeployAsync(candidate).ConfigureAwait(false);
    }

    /// <summary>Returns the plan of <see cref="SetSettingsAsync"/>, and changes nothing.</summary>
    public async Task<DeploymentPlan> PlanSettingsAsync(
        IReadOnlyDictionary<string, object?> values,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Deployer deployer = await OpenAsync(WithSettings(options, values), cancellationToken).ConfigureAwait(false);
        Candidate candidate = await deployer.PrepareSettingsAsync().ConfigureAwait(false);
        return await deployer.PlanAsync(candidate).ConfigureAwait(false);
    }

    public async Task<JobDescription> StartUpgradeAsync(
        int instancesPerSecond = 100,
        CancellationToken cancellationToken = default
    )
    {
        IridiumJobs.ValidateRate(instancesPerSecond, nameof(instancesPerSecond));
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await CallAdmission
            .CheckAsync(await node.Tenants.GetAsync(tenant).ConfigureAwait(false), StorageNeed.Code)
            .ConfigureAwait(false);
        Deployer deployer = await OpenAsync(options: null, cancellationToken).ConfigureAwait(false);
        DeploymentRecord latest = await deployer.ReadAsync().ConfigureAwait(false);
        DeploymentStates.RequireActive(name, latest.State);
        // Active instances that try again need the watches that they have now.
        await deployer.AnnounceAsync().ConfigureAwait(false);
        if (node.Session is { IsStandalone: true, HasLease: false })
            await node.Session.DemandAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        IReadOnlyList<VersionUsage> versions = await store
            .Deployments.CountInstancesAsync(tenant, name, 0)
            .ConfigureAwait(false);
        long behind = versions.Where(used => used.Version < latest.Version).Sum(used => used.Instances);
        long id = node.Environment.NewAscendingId();
        JobRecord job = JobRecord.New(id, JobAction.Upgrade, tenant, name, instancesPerSecond, behind, node.Clock.Now);
        string goal = $"version {latest.Version}";
        int? maxJobs = node.Tenants[tenant].Limits.MaxConcurrentJobs;
        JobRecord started = await context
            .Audit.RecordAsync(tenant, $"upgrade {name} to {goal}", store.Jobs.StartAsync(job, goal, maxJobs), one =>
                IridiumJobs.Describe(one.Description)
            )
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        node.Routes.LocalJobs.Tell(new JobActor.ReadJobs(), ActorRefs.NoSender);
        return started.Description;
    }

    public async Task<JobDescription> StartRedeliveryAsync(
        RedeliveryOptions options,
        CancellationToken cancellationToken = default
    )
    {
        Redeliverer redeliverer = await GetRedelivererAsync(cancellationToken).ConfigureAwait(false);
        string action = $"redeliver the events of {name}{(options?.Again == true ? ", again" : "")}";
        return await context
            .Audit.RecordAsync(tenant, action, redeliverer.StartAsync(name, options!), IridiumJobs.Describe)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    public async Task<RedeliveryPreview> PreviewRedeliveryAsync(
        RedeliveryOptions options,
        CancellationToken cancellationToken = default
    )
    {
        Redeliverer redeliverer = await GetRedelivererAsync(cancellationToken).ConfigureAwait(false);
        return await redeliverer.PreviewAsync(name, options, cancellationToken).ConfigureAwait(false);
    }

    public override string ToString() => name;

    private static DeployOptions WithSettings(DeployOptions? options, IReadOnlyDictionary<string, object?> values) =>
        (options ?? new DeployOptions()) with
        {
            Settings = values ?? throw new ArgumentNullException(nameof(values)),
        };

    private async Task<Redeliverer> GetRedelivererAsync(CancellationToken cancellationToken)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        DeploymentRecord latest = await RequireAsync(store, null).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (latest.State == DeploymentState.Disabled)
            DeploymentStates.RequireActive(name, latest.State);
        return new Redeliverer(tenant, node, store);
    }

    /// <summary>Has the tenant's worker for tools read something from a version's image.</summary>
    private async Task<T> AskAsync<T>(
        int? version,
        Func<Blob, WorkerRequest> request,
        CancellationToken cancellationToken
    )
        where T : WorkerResponse
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        TenantTools tools = await node.ToolsOfAsync(tenant, name).ConfigureAwait(false);
        return await tools.AskAsync<T>(PrepareAsync, cancellationToken).ConfigureAwait(false);

        async Task<WorkerRequest> PrepareAsync() =>
            request(await node.Session.ReadAsync(ReadImageAsync, cancellationToken).ConfigureAwait(false));

        async Task<Blob> ReadImageAsync(ProgramStore store)
        {
            DeploymentRecord record = await RequireAsync(store, version).ConfigureAwait(false);
            return await node.Catalog.GetImageAsync(tenant, record.Image.Hex).ConfigureAwait(false);
        }
    }

    public async Task<Deployer> OpenAsync(DeployOptions? options, CancellationToken cancellationToken)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        return new Deployer(tenant, name, options ?? new DeployOptions(), context, node, store, cancellationToken);
    }

    /// <param name="version">Null for the latest.</param>
    private async Task<DeploymentRecord> RequireAsync(ProgramStore store, int? version) =>
        await store.Deployments.FindAsync(tenant, name, version).ConfigureAwait(false) ?? throw NotFound(version);

    private ProgramNotFoundException NotFound(int? version) =>
        new(
            version is null
                ? $"There is no deployment '{name}'."
                : $"There is no version {version} of a deployment '{name}'."
        );
}
