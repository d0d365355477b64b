using System.Threading.RateLimiting;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Palladium;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IDeploymentHandle"/>
internal sealed class DeploymentHandle(string tenant, string name, ClientContext context) : IDeploymentHandle
{
    private const int MaxRejections = 100;

    private const int MaxConcurrentUpgrades = 32;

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
        (NodeServices node, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        DeploymentRecord record = await store
            .FindDeploymentAsync(tenant, name, version)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false)
            ?? throw NotFound(version);
        return new ProgramImage(
            (await Deployer.DescribeAsync(node, record).ConfigureAwait(false)).File,
            await store.GetBlobAsync(record.Image).ConfigureAwait(false)
        );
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

    public async Task<DeploymentPlan> PlanAsync(
        PythonScript script,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var image = ProgramImage.FromScript(script);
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
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(instancesPerSecond);
        (NodeServices node, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        CallAdmission.Check(await node.Tenants.GetAsync(tenant).ConfigureAwait(false));
        var deployer = new Deployer(tenant, name, context, node, store);
        Rollout rollout = await deployer.ReadAsync(cancellationToken).ConfigureAwait(false);
        // Active instances that try again need the watches that they have now.
        await deployer.AnnounceAsync(cancellationToken).ConfigureAwait(false);
        VersionUsage[] behind =
        [
            .. (await store.CountInstancesAsync(tenant, name, 0).ConfigureAwait(false)).Where(used =>
                used.Version < rollout.Latest.Version
            ),
        ];
        IAsyncEnumerable<ProgramRecord> programs = behind
            .ToAsyncEnumerable()
            .SelectMany(used =>
                store.ReadProgramsAsync(
                    tenant,
                    new ProgramQuery { Deployment = name, Version = used.Version },
                    cancellationToken
                )
            )
            .Where(program => program.State.Status < ProgramStatus.Completed);
        (var summary, long completed, long total, var counting) = (
            new UpgradeSummary(0, 0, 0),
            0,
            behind.Sum(used => used.Instances),
            new Lock()
        );
        await using var rate = new TokenBucketRateLimiter(
            new TokenBucketRateLimiterOptions
            {
                TokenLimit = instancesPerSecond,
                TokensPerPeriod = instancesPerSecond,
                ReplenishmentPeriod = TimeSpan.FromSeconds(1),
                QueueLimit = MaxConcurrentUpgrades,
            }
        );
        var parallel = new ParallelOptions
        {
            MaxDegreeOfParallelism = MaxConcurrentUpgrades,
            CancellationToken = cancellationToken,
        };
        await Parallel
            .ForEachAsync(programs, parallel, async (program, cancellation) =>
            {
                int target = rollout.For(program.Id).Version;
                UpgradeSummary one =
                    program.Origin.Version >= target
                        ? new(0, 0, 0)
                        : await UpgradeAsync(node, program, target, rate, cancellation).ConfigureAwait(false);
                lock (counting)
                {
                    summary = new UpgradeSummary(
                        summary.Upgraded + one.Upgraded,
                        summary.Rejected + one.Rejected,
                        summary.Skipped + one.Skipped
                    );
                    progress?.Report(new RolloutProgress(++completed, total));
                }
            })
            .ConfigureAwait(false);
        return summary;
    }

    public override string ToString() => name;

    private async Task<UpgradeSummary> UpgradeAsync(
        NodeServices node,
        ProgramRecord program,
        int target,
        RateLimiter rate,
        CancellationToken cancellationToken
    )
    {
        var skipped = new UpgradeSummary(0, 0, 1);
        if (
            program.State.Status is ProgramStatus.Faulted or ProgramStatus.Stalled
            || (program.State.HeldVersion >= target && program.State.Rejection is null)
        )
            return skipped;
        (await rate.AcquireAsync(1, cancellationToken).ConfigureAwait(false)).Dispose();
        try
        {
            return await node
                .Outbox.SendAsync(program.Id, new Upgrade(), context.Options.Limits.CallTimeout, cancellationToken)
                .ConfigureAwait(false) switch
            {
                Descriptions { Programs: [var after] } when after.Version >= target => new UpgradeSummary(1, 0, 0),
                Descriptions { Programs: [var after] } when after.Rejection?.Version >= target => new UpgradeSummary(
                    0,
                    1,
                    0
                ),
                _ => skipped,
            };
        }
        catch (IridiumTimeoutException)
        {
            return skipped;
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
}
