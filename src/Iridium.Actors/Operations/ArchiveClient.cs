using Iridium.Actors.Archives;
using Iridium.Actors.Node;
using Iridium.Actors.Protocol;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;

namespace Iridium.Actors.Operations;

/// <summary>Exports, imports and resumes the programs of one tenant, and tells the nodes what has changed.</summary>
internal sealed class ArchiveClient(string tenant, ClientContext context)
{
    /// <summary>Keeps each transaction short when many programs are resumed.</summary>
    private const int Page = 500;

    public async Task<ArchiveSummary> ExportAsync(
        Stream destination,
        ExportOptions options,
        CancellationToken cancellationToken
    )
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var exporter = new Exporter(store, tenant, options, destination, cancellationToken)
        {
            Keys = new SecretKeys(context.Options.Secrets),
        };
        string action = $"export {options.Program ?? options.Deployment ?? "the tenant"}";
        Task<ArchiveSummary> exporting = exporter.RunAsync(node.Clock.Now, AnnounceAsync);
        return await context.Audit.RecordAsync(tenant, action, exporting, Describe).ConfigureAwait(false);
    }

    public async Task<ImportSummary> ImportAsync(
        Stream source,
        bool isOperator,
        IProgress<OperationProgress>? progress,
        CancellationToken cancellationToken
    )
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        TenantLimits own = (await store.Tenants.FindAsync(tenant).ConfigureAwait(false))?.Limits ?? new();
        var importer = new Importer(store, tenant, LimitsWith)
        {
            OperatorKeys = isOperator ? new SecretKeys(context.Options.Secrets) : null,
            LargeRecords = context.LargeRecords,
            MemoryBytes = node.Memory.BudgetBytes,
            Retention = context.Options.Store,
        };
        Task<ImportSummary> importing = importer.RunAsync(source, progress, cancellationToken);
        ImportSummary import = await context
            .Audit.RecordAsync(tenant, "import an archive", importing, done =>
                $"import {done.Id}, {Describe(done.Archive)} of tenant {done.Archive.Tenant}"
            )
            .ConfigureAwait(false);
        await RefreshAsync().ConfigureAwait(false);
        return import;

        (TenantLimits, RecordedLimits) LimitsWith(TenantSettings? settings)
        {
            var target = new Tenant(tenant, context.Options, context.Node.Environment);
            target.Update(new TenantDescription { Name = tenant, Limits = settings?.Complete(own) ?? own });
            return (target.Limits, target.ProgramLimits);
        }
    }

    public async Task<long> ResumeAsync(ResumeOptions options, CancellationToken cancellationToken)
    {
        long? import = options.Import is { } id ? PauseTable.Parse(id, nameof(options)) : null;
        if (options.Deployment is not null)
            Names.ValidateDeployment(options.Deployment, nameof(options));
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Task<long?> resuming = options.Deployment is { } deployment
            ? ResumeAsync(store, deployment, import, cancellationToken)
            : store.Pauses.EndAsync(tenant, import);
        string action = $"resume {options.Deployment ?? "all deployments"} after an import or a move";
        long? resumed = await context
            .Audit.RecordAsync(
                tenant,
                action,
                resuming,
                programs => $"{programs} programs",
                programs => programs is not null
            )
            .ConfigureAwait(false);
        if (resumed is { } count)
        {
            await RefreshAsync().ConfigureAwait(false);
            return count;
        }
        // A script that moves a tenant must not go on to delete the source after a misspelled name.
        bool isFiltered = options != new ResumeOptions();
        return isFiltered || await store.Tenants.FindAsync(tenant).ConfigureAwait(false) is null
            ? throw new ProgramNotFoundException(
                $"The tenant {tenant} has no suspended deployment or program that matches."
            )
            : 0;
    }

    /// <summary>Resumes one program, and lets its deployment create the instances that it may call.</summary>
    public async Task ResumeAsync(ProgramStore store, ProgramRecord program)
    {
        await ResumeDeploymentsAsync(store, program.Origin.Deployment, import: null).ConfigureAwait(false);
        await store.Pauses.ResumeAsync([program]).ConfigureAwait(false);
    }

    /// <returns>Whether any was suspended.</returns>
    public async Task<bool> ResumeDeploymentsAsync(ProgramStore store, string? deployment, long? import)
    {
        long versions = await store.Pauses.ResumeDeploymentsAsync(tenant, deployment, import).ConfigureAwait(false);
        if (versions > 0)
            await RefreshAsync().ConfigureAwait(false);
        return versions > 0;
    }

    private static string Describe(ArchiveSummary archive) =>
        $"{archive.Programs} programs{(archive.IsMove ? " in a move" : "")}";

    /// <returns>The number of programs; null if nothing of the deployment was suspended.</returns>
    private async Task<long?> ResumeAsync(
        ProgramStore store,
        string deployment,
        long? import,
        CancellationToken cancellationToken
    )
    {
        bool hasDeployments = await ResumeDeploymentsAsync(store, deployment, import).ConfigureAwait(false);
        IAsyncEnumerable<ProgramRecord> programs = store
            .Catalog.ReadAllAsync(
                tenant,
                new ProgramQuery { Status = ProgramStatus.Suspended, Deployment = deployment },
                cancellationToken
            )
            .Where(program => import is null || program.Suspension == import);
        long resumed = 0;
        await foreach (ProgramRecord[] page in programs.Chunk(Page).ConfigureAwait(false))
            resumed += await store.Pauses.ResumeAsync(page).ConfigureAwait(false);
        return resumed > 0 || hasDeployments ? resumed : null;
    }

    /// <remarks>
    /// A node that misses the message is fenced at its next commit, and reads the change with its lease.
    /// </remarks>
    private async Task AnnounceAsync(IReadOnlyList<ProgramRecord> fenced)
    {
        if (fenced.Count == 0)
            await RefreshAsync().ConfigureAwait(false);
        await Task.WhenAll(fenced.Select(context.ReleaseAsync)).ConfigureAwait(false);
    }

    private Task RefreshAsync() => context.BroadcastAsync(tenant, new RefreshTenant(), CancellationToken.None);
}
