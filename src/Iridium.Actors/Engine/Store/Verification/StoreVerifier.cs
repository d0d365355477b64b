using System.Text.Json;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Engine.Store;

/// <summary>Checks a store's checksums, gaps, references and usage, a page at a time, while nodes run.</summary>
/// <remarks>
/// Each finding comes from rows that one transaction has read together. Every commit leaves the store consistent, so
/// the work of running nodes cannot look like damage.
/// </remarks>
internal sealed class StoreVerifier(SqlDatabase database, VerifyOptions options, CancellationToken cancellationToken)
{
    /// <summary>Keeps each query short, because running nodes share the store with a verification.</summary>
    private const int Page = 500;

    /// <summary>Bounds the report's memory for a badly damaged store.</summary>
    private const int MaxListedFindings = 10_000;

    private readonly ProgramScanner _scanner = new(database, NodeTask.Administration);
    private readonly TenantTable _tenants = new(database);
    private readonly BlobTable _blobs = new(database);
    private readonly List<StoreFinding> _findings = [];
    private long _programs;
    private long _total;
    private long _unrepaired;
    private long _repaired;

    /// <param name="Problem">What it refers to that does not exist; null if nothing.</param>
    private sealed record CatalogEntry(long Instance, string Name, bool IsVisible, string? Problem);

    private sealed record Code(string Name, long Version, BlobHash Template, BlobHash Image);

    public async Task<StoreVerification> RunAsync()
    {
        if (options.Tenant is { } only)
        {
            Names.ValidateTenant(only, nameof(options));
            TenantDescription tenant = await _tenants.FindAsync(only).ConfigureAwait(false)
                ?? throw new ProgramNotFoundException($"There is no tenant '{only}'.");
            _total = tenant.Usage.Programs;
            await VerifyTenantAsync(only).ConfigureAwait(false);
        }
        else
        {
            IAsyncEnumerable<TenantDescription> tenants = _tenants.ReadAllAsync(Page, cancellationToken);
            _total = await tenants.Select(one => one.Usage.Programs).SumAsync(cancellationToken).ConfigureAwait(false);
            await foreach (TenantDescription tenant in tenants.ConfigureAwait(false))
                await VerifyTenantAsync(tenant.Name).ConfigureAwait(false);
            await VerifyTenantReferencesAsync().ConfigureAwait(false);
            foreach (StoreTable table in StoreTable.All.Where(table => table.IsPartOfProgram))
                await VerifyOwnersAsync(table.Name).ConfigureAwait(false);
        }
        return new StoreVerification(_programs, _unrepaired, _repaired, [.. _findings]);
    }

    private async Task VerifyTenantAsync(string tenant)
    {
        await VerifyCodeAsync(tenant).ConfigureAwait(false);
        string after = "";
        while (await ListProgramsAsync(tenant, after).ConfigureAwait(false) is [.., var last] page)
        {
            CatalogEntry[] visible = [.. page.Where(entry => entry.IsVisible)];
            foreach (CatalogEntry entry in visible.Where(entry => entry.Problem is not null))
                Add(LostCatalogRow(tenant, entry.Name, entry.Problem!));
            await VerifyProgramsAsync(tenant, visible).ConfigureAwait(false);
            _programs += visible.Length;
            ReportProgress();
            after = last.Name;
        }
        await VerifyUsageAsync(tenant).ConfigureAwait(false);
    }

    private Task<IReadOnlyList<CatalogEntry>> ListProgramsAsync(string tenant, string after) =>
        database.QueryAsync<CatalogEntry>(
            NodeTask.Administration,
            $"""
            SELECT p.instance, p.name,
                CASE WHEN o.deleted_by IS NULL THEN 1 ELSE 0 END AS is_visible,
                    CASE WHEN o.id IS NULL THEN 'The row that names its code is missing.'
                    WHEN SUBSTR(p.name || '/', 1, LENGTH(o.deployment) + 1) = o.deployment || '/'
                        AND NOT EXISTS (SELECT 1 FROM iridium_deployment d
                            WHERE d.tenant = o.tenant AND d.name = o.deployment AND d.version = o.version)
                    THEN 'The row of its version ' || CAST(o.version AS TEXT) || ' is missing from iridium_deployment.'
                    END AS problem
            FROM iridium_program p {Db.ByName} LEFT JOIN iridium_origin o ON o.id = p.origin
            WHERE p.tenant = {TenantTable.IdOf(tenant)} AND p.name > {after} ORDER BY p.name LIMIT {Page}
            """
        );

    private async Task VerifyProgramsAsync(string tenant, CatalogEntry[] entries)
    {
        int done = 0;
        try
        {
            long[] instances = [.. entries.Select(entry => entry.Instance)];
            await foreach (ProgramRows rows in _scanner.ReadAsync(instances, cancellationToken).ConfigureAwait(false))
            {
                await VerifyProgramAsync(rows).ConfigureAwait(false);
                done = Array.IndexOf(instances, rows.Program.Instance, done) + 1;
            }
        }
        catch (Exception undecodable)
            when (undecodable is InvalidDataException or JsonException or OverflowException or ArgumentException)
        {
            // One such row fails its whole batch, so the remaining programs are read one by one.
            if (entries is [var entry])
                Add(LostCatalogRow(tenant, entry.Name, "One of its rows has a value that cannot be decoded."));
            else
            {
                foreach (CatalogEntry remaining in entries[done..])
                    await VerifyProgramsAsync(tenant, [remaining]).ConfigureAwait(false);
            }
        }
    }

    private async Task VerifyProgramAsync(ProgramRows rows)
    {
        List<ResultRow> corruptResults = await _scanner
            .ReadResultsAsync(rows, cancellationToken)
            .Where(result => !result.IsIntact(rows.Program.Instance))
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
        var damage = new ProgramDamage(rows, corruptResults);
        List<StoreFinding> findings = [.. damage.Findings()];
        if (options.Repair && findings.Exists(finding => finding.IsRepairable))
            await database.WriteAsync(NodeTask.Administration, "repair", damage.RepairAsync).ConfigureAwait(false);
        findings.ForEach(Add);
    }

    /// <summary>Checks the blobs of the tenant's versions, and of the programs that have no deployment.</summary>
    private async Task VerifyCodeAsync(string tenant)
    {
        SqlText versions = $"""
            (SELECT name, version, template, image FROM iridium_deployment WHERE tenant = {TenantTable.IdOf(tenant)}
            UNION SELECT deployment, version, template, image FROM iridium_origin
            WHERE tenant = {TenantTable.IdOf(tenant)} AND deleted_by IS NULL) code
            """;
        HashSet<BlobHash> intact = [];
        var codes = database.EnumerateAsync<Code>(NodeTask.Administration, After, map: null, Page, cancellationToken);
        await foreach (Code code in codes.ConfigureAwait(false))
        {
            foreach ((string part, BlobHash hash) in new[] { ("template", code.Template), ("image", code.Image) })
            {
                ReportProgress();
                if (intact.Contains(hash))
                    continue;
                if (await _blobs.FindDamageAsync(tenant, hash).ConfigureAwait(false) is { } state)
                    Add(DamagedCode(tenant, code.Name, code.Version, $"{part} {hash.Hex} is {state}"));
                else
                    intact.Add(hash);
            }
        }

        SqlText After(Code? last) =>
            $"""
                SELECT name, version, template, image FROM {versions} WHERE (name, version, template)
                    > ({last?.Name ?? ""}, {last?.Version ?? -1}, {last?.Template.Hex ?? ""})
                ORDER BY name, version, template
                """;
    }

    private async Task VerifyUsageAsync(string tenant)
    {
        UsageRecount? recount = await UsageRecount
            .ReadAsync(database, tenant, Page, cancellationToken)
            .ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        if (recount is not { IsCorrect: false, Counted: var counted, Actual: var actual })
            return;
        if (options.Repair)
            await recount.RepairAsync(database).ConfigureAwait(false);
        string problem = $"The tenant is counted with {counted:N0} programs, and has {actual:N0}.";
        Add(new(StoreFindingKind.Usage, tenant, "", problem, "A repair corrects the count.") { IsRepairable = true });
    }

    /// <summary>Finds the programs and deployments that the passes by tenant cannot reach.</summary>
    private async Task VerifyTenantReferencesAsync()
    {
        SqlText missing = $"""
            SELECT tenant FROM (SELECT tenant FROM iridium_origin UNION SELECT tenant FROM iridium_deployment) used
            WHERE NOT EXISTS (SELECT 1 FROM iridium_tenant t WHERE t.id = used.tenant) LIMIT {MaxListedFindings}
            """;
        foreach (long tenant in await database.QueryAsync<long>(NodeTask.Administration, missing).ConfigureAwait(false))
        {
            string problem =
                $"The tenant with the id {tenant} has deployments or programs, but no row in iridium_tenant.";
            Add(new(StoreFindingKind.Reference, Tenant: null, "", problem, "Copy that row from a backup."));
        }
    }

    /// <summary>Finds rows that belong neither to a program nor to a deleted one that is still being purged.</summary>
    private async Task VerifyOwnersAsync(string table)
    {
        (long Tenant, long Instance) after = (long.MinValue, long.MinValue);
        while (true)
        {
            IReadOnlyList<(long Tenant, long Instance, bool HasOwner)> page = await database
                .QueryAsync(
                    NodeTask.Administration,
                    $"""
                    SELECT tenant, instance, CASE WHEN EXISTS (SELECT 1 FROM iridium_program p
                        WHERE p.instance = page.instance)
                        OR EXISTS (SELECT 1 FROM iridium_tombstone t WHERE t.instance = page.instance)
                        OR page.instance IN (SELECT s.instance {ShortRunTable.All})
                        THEN 1 ELSE 0 END AS has_owner
                    FROM (SELECT DISTINCT tenant, instance FROM (SELECT tenant, instance FROM {SqlText.Raw(table)}
                        WHERE (tenant, instance) > ({after.Tenant}, {after.Instance}) ORDER BY tenant, instance
                            LIMIT {10
                        * Page}) following) page
                    ORDER BY tenant, instance
                    """,
                    row => (row.Long("tenant"), row.Long("instance"), row.Bool("has_owner"))
                )
                .ConfigureAwait(false);
            if (page is not [.., var last])
                return;
            foreach ((long tenant, long instance, _) in page.Where(one => !one.HasOwner))
            {
                if (options.Repair)
                {
                    SqlText bury = $"""
                        INSERT INTO iridium_tombstone (tenant, instance) VALUES ({tenant}, {instance})
                        ON CONFLICT DO NOTHING
                        """;
                    await database.ExecuteAsync(NodeTask.Administration, "repair", bury).ConfigureAwait(false);
                }
                string problem = $"{table} has rows of the program instance {instance}, which is not in the catalog.";
                string advice =
                    $"A repair deletes these rows. To keep the program, first copy the row of iridium_program "
                    + $"with instance = {instance} from a backup; it has the tenant and the name.";
                Add(new(StoreFindingKind.Reference, Tenant: null, "", problem, advice) { IsRepairable = true });
            }
            ReportProgress();
            after = (last.Tenant, last.Instance);
        }
    }

    private static StoreFinding LostCatalogRow(string tenant, string name, string problem) =>
        new(
            StoreFindingKind.Reference,
            tenant,
            name,
            problem,
            "Copy the row from a backup, or import the tenant from a backup under another name."
        );

    private static StoreFinding DamagedCode(string tenant, string deployment, long version, string problem) =>
        new(
            StoreFindingKind.Code,
            tenant,
            deployment,
            deployment.Length > 0 ? $"In version {version}, the {problem}." : $"Outside any deployment, the {problem}.",
            "Deploy the same source again with the same release, or import an archive that has this code under any "
                + "tenant. Either replaces it."
        );

    private void ReportProgress()
    {
        cancellationToken.ThrowIfCancellationRequested();
        options.Progress?.Report(new OperationProgress(_programs, Math.Max(_programs, _total)));
    }

    private void Add(StoreFinding finding)
    {
        bool isRepaired = options.Repair && finding.IsRepairable;
        if (isRepaired)
            _repaired++;
        else
            _unrepaired++;
        if (_findings.Count < MaxListedFindings)
            _findings.Add(finding with { IsRepaired = isRepaired });
    }
}
