using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Archives;

/// <summary>Exports, imports and resumes one tenant, and tells the nodes what has changed.</summary>
internal sealed class ArchiveClient(string tenant, ClientContext context)
{
    public async Task<ArchiveSummary> ExportAsync(
        Stream destination,
        ExportOptions options,
        CancellationToken cancellationToken
    )
    {
        if (options.Program?.Contains($"/{EventNames.AskKeyPrefix}", StringComparison.Ordinal) == true)
            throw new ArgumentException("An archive cannot hold the ask of a hook. Debug it in the dashboard.");
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var exporter = new Exporter(store, tenant, options, destination, cancellationToken)
        {
            Keys = new SecretKeys(context.Options.Secrets),
        };
        string action = $"export {options.Program ?? "the tenant"}";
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
                $"{Describe(done.Archive)} of tenant {done.Archive.Tenant}"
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

    public async Task<long> ResumeAsync(CancellationToken cancellationToken)
    {
        (var node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await store.Pauses.RestartWaitsAsync(tenant, node.Clock.Now).ConfigureAwait(false);
        await store.Notices.WakeStrandedAsync(tenant).ConfigureAwait(false);
        long? resumed = await context
            .Audit.RecordAsync(
                tenant,
                "resume all deployments after an import or a move",
                store.Pauses.EndTransferAsync(tenant),
                programs => $"{programs} programs",
                programs => programs is not null
            )
            .ConfigureAwait(false);
        if (resumed is { } count)
        {
            await RefreshAsync().ConfigureAwait(false);
            // What the move has postponed would otherwise wait out its delay, and miss its turn at a rate limit.
            await store.Inbox.ReleaseAsync(tenant, deployment: null).ConfigureAwait(false);
            return count;
        }
        // A script that moves a tenant must not go on to delete the source after a misspelled name or a failed import.
        return await new ImportTable(store.Database).IsAbsentAsync(tenant).ConfigureAwait(false)
            ? throw new ProgramNotFoundException(
                $"There is no tenant '{tenant}' to resume. Check its name, and that its import has completed."
            )
            : 0;
    }

    private static string Describe(ArchiveSummary archive) =>
        $"{archive.Programs} programs{(archive.IsMove ? " in a move" : "")}";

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
