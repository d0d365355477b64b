using System.Text.Json;
using Akka.Actor;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Palladium;
using Iridium.Vm.Image;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IDeploymentHandle"/>
internal sealed class DeploymentHandle(string tenant, string name, ClientContext context) : IDeploymentHandle
{
    private const int MaxRejections = 100;

    public string Name => name;

    public async Task<IReadOnlyList<Deployment>> ListVersionsAsync(CancellationToken cancellationToken = default)
    {
        (NodeServices node, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        List<Deployment> versions = [];
        foreach (
            DeploymentRecord record in await store
                .ListVersionsAsync(tenant, name)
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false)
        )
            versions.Add(await Deployer.DescribeAsync(node, record).ConfigureAwait(false));
        return versions.Count > 0 ? versions : throw NotFound(null);
    }

    public async Task<ProgramImage> GetImageAsync(int? version = null, CancellationToken cancellationToken = default)
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        return await node.Session.ReadAsync(ReadAsync, cancellationToken).ConfigureAwait(false);

        async Task<ProgramImage> ReadAsync(IProgramStore store)
        {
            DeploymentRecord record = await store.FindDeploymentAsync(tenant, name, version).ConfigureAwait(false)
                ?? throw NotFound(version);
            Deployment deployment = await node.Catalog.DescribeAsync(record).ConfigureAwait(false);
            return new ProgramImage(deployment.File, await store.GetBlobAsync(record.Image).ConfigureAwait(false));
        }
    }

    public async Task<DeploymentInterface> GetInterfaceAsync(
        int? version = null,
        CancellationToken cancellationToken = default
    ) =>
        (
            await AskAsync<InterfaceRead>(version, image => new ReadInterface(image), cancellationToken)
                .ConfigureAwait(false)
        ).Interface;

    public async Task<IReadOnlyList<FunctionSchemas>> GetSchemasAsync(
        int? version = null,
        CancellationToken cancellationToken = default
    ) =>
        (
            await AskAsync<SchemasWritten>(version, image => new WriteSchemas(image), cancellationToken)
                .ConfigureAwait(false)
        ).Schemas;

    public async Task<byte[]> GetOpenApiAsync(
        string template,
        int? version = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(template);
        OpenApiWritten written = await AskAsync<OpenApiWritten>(
                version,
                image => new WriteOpenApi(image, template),
                cancellationToken
            )
            .ConfigureAwait(false);
        return written.Document;
    }

    public async Task<IReadOnlyList<PythonModule>> GetModulesAsync(
        int? version = null,
        CancellationToken cancellationToken = default
    )
    {
        SourceRead read = await AskAsync<SourceRead>(
                version,
                image => new ReadSource(image, IncludesFiles: false),
                cancellationToken
            )
            .ConfigureAwait(false);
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

    public async Task<RolloutStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        (NodeServices node, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        DeploymentRecord latest = await store
            .FindDeploymentAsync(tenant, name)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false)
            ?? throw NotFound(null);
        IReadOnlyList<VersionUsage> versions = await store
            .CountInstancesAsync(tenant, name, latest.Version)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        UpgradeRejection[] rejections = await store
            .ReadProgramsAsync(
                tenant,
                new ProgramQuery { Deployment = name, HasRejectedUpgrade = true },
                cancellationToken
            )
            .Where(program =>
                program.State.HeldVersion == latest.Version && program.State.Status < ProgramStatus.Completed
            )
            .Take((int)Math.Min(MaxRejections, versions.Sum(version => version.Rejected)))
            .Select(program => Activation.RejectionOf(program)!)
            .ToArrayAsync(cancellationToken)
            .ConfigureAwait(false);
        return new RolloutStatus(
            await Deployer.DescribeAsync(node, latest).ConfigureAwait(false),
            [.. versions],
            [.. rejections]
        );
    }

    public Task<CompilationResult> CompileAsync(ProgramSource source, CancellationToken cancellationToken = default) =>
        new IridiumClient(tenant, context).CompileAsync(name, source, null, cancellationToken);

    public Task<DraftResult> TryCallAsync(
        ProgramSource source,
        string key,
        string function,
        JsonElement arguments = default,
        CancellationToken cancellationToken = default
    ) => new DraftRunner(tenant, name, context).TryCallAsync(source, key, function, arguments, cancellationToken);

    public Task<IReadOnlyList<TestOutcome>> RunTestsAsync(
        ProgramSource source,
        CancellationToken cancellationToken = default
    ) => new DraftRunner(tenant, name, context).RunTestsAsync(source, cancellationToken);

    public async Task<DeploymentPlan> PlanAsync(
        ProgramSource source,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ProgramImage image = (
            await new IridiumClient(tenant, context)
                .CompileAsync(name, source, options, cancellationToken)
                .ConfigureAwait(false)
        ).GetImage();
        options ??= new DeployOptions();
        Deployer deployer = await OpenAsync(cancellationToken).ConfigureAwait(false);
        return await deployer
            .PlanAsync(
                await deployer.PrepareAsync(image, options, null, cancellationToken).ConfigureAwait(false),
                options,
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    public async Task<DeploymentPlan> PlanRollbackAsync(
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new DeployOptions();
        Deployer deployer = await OpenAsync(cancellationToken).ConfigureAwait(false);
        return await deployer
            .PlanAsync(
                await deployer.PrepareRollbackAsync(options, cancellationToken).ConfigureAwait(false),
                options,
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    public async Task<Deployment> RollbackAsync(
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new DeployOptions();
        Deployer deployer = await OpenAsync(cancellationToken).ConfigureAwait(false);
        return await deployer
            .DeployAsync(
                await deployer.PrepareRollbackAsync(options, cancellationToken).ConfigureAwait(false),
                options,
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    public async Task<Deployment> PromoteAsync(CancellationToken cancellationToken = default)
    {
        Deployer deployer = await OpenAsync(cancellationToken).ConfigureAwait(false);
        return await deployer
            .SetCanaryAsync(
                (await deployer.ReadAsync(cancellationToken).ConfigureAwait(false)).Latest,
                null,
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    public async Task<UpgradeSummary> UpgradeAsync(
        int instancesPerSecond = 100,
        IProgress<RolloutProgress>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        JobDescription job = await StartUpgradeAsync(instancesPerSecond, cancellationToken).ConfigureAwait(false);
        job = await new IridiumJobs(tenant, context)
            .WaitAsync(job.Id, new UpgradeProgress(progress), cancellationToken)
            .ConfigureAwait(false);
        return UpgradeSummary.Of(job);
    }

    public async Task<JobDescription> StartUpgradeAsync(
        int instancesPerSecond = 100,
        CancellationToken cancellationToken = default
    )
    {
        IridiumJobs.ValidateRate(instancesPerSecond, nameof(instancesPerSecond));
        (NodeServices node, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        CallAdmission.Check(await node.Tenants.GetAsync(tenant).ConfigureAwait(false));
        var deployer = new Deployer(tenant, name, context, node, store);
        DeploymentRecord latest = (await deployer.ReadAsync(cancellationToken).ConfigureAwait(false)).Latest;
        // Active instances that try again need the watches that they have now.
        await deployer.AnnounceAsync(cancellationToken).ConfigureAwait(false);
        if (node.Session is { IsStandalone: true, HasLease: false })
            await node.Session.DemandAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        IReadOnlyList<VersionUsage> versions = await store.CountInstancesAsync(tenant, name, 0).ConfigureAwait(false);
        long behind = versions.Where(used => used.Version < latest.Version).Sum(used => used.Instances);
        long id = node.Environment.NewAscendingId();
        JobRecord job = JobRecord.New(id, JobAction.Upgrade, tenant, name, instancesPerSecond, behind, node.Clock.Now);
        string goal = $"version {latest.Version} for {latest.Canary?.Percent ?? 100} %";
        int? maxJobs = node.Tenants[tenant].Limits.MaxConcurrentJobs;
        JobRecord started = await store
            .Jobs.StartAsync(job, goal, maxJobs)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        node.Routes.LocalJobs.Tell(new JobActor.ReadJobs(), ActorRefs.NoSender);
        return started.Description;
    }

    public override string ToString() => name;

    /// <summary>Has the tenant's worker for tools read something from a version's image.</summary>
    private async Task<T> AskAsync<T>(
        int? version,
        Func<Blob, WorkerRequest> request,
        CancellationToken cancellationToken
    )
        where T : WorkerResponse
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        TenantTools tools = await node.ToolsOfAsync(tenant).ConfigureAwait(false);
        return await tools.AskAsync<T>(PrepareAsync, cancellationToken).ConfigureAwait(false);

        async Task<WorkerRequest> PrepareAsync() =>
            request(await LoadImageAsync(node, version, cancellationToken).ConfigureAwait(false));
    }

    private async Task<Blob> LoadImageAsync(NodeServices node, int? version, CancellationToken cancellationToken)
    {
        return await node.Session.ReadAsync(ReadAsync, cancellationToken).ConfigureAwait(false);

        async Task<Blob> ReadAsync(IProgramStore store)
        {
            DeploymentRecord record = await store.FindDeploymentAsync(tenant, name, version).ConfigureAwait(false)
                ?? throw NotFound(version);
            return await node.Catalog.GetImageAsync(tenant, record.Image.Hex).ConfigureAwait(false);
        }
    }

    private Task<Deployer> OpenAsync(CancellationToken cancellationToken) =>
        Deployer.OpenAsync(tenant, name, context, cancellationToken);

    private ProgramNotFoundException NotFound(int? version) =>
        new(
            version is null
                ? $"There is no deployment '{name}'."
                : $"There is no version {version} of a deployment '{name}'."
        );

    private sealed class UpgradeProgress(IProgress<RolloutProgress>? progress) : IProgress<JobDescription>
    {
        public void Report(JobDescription job) => progress?.Report(new RolloutProgress(job.Processed, job.Total));
    }
}
