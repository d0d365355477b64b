using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Recipes;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IIridiumTenants"/>
internal sealed class IridiumTenants(ClientContext context) : IIridiumTenants
{
    /// <summary>A chart should not wait long for a node that has failed.</summary>
    private static readonly TimeSpan HistoryTimeout = TimeSpan.FromSeconds(1);

    private static readonly JsonSerializerOptions SetValues = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public IIridiumJobs Jobs => new IridiumJobs(owner: null, context);

    public async Task<TenantDescription?> GetAsync(string tenant, CancellationToken cancellationToken = default)
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await CountIfSmallAsync(store, tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await store.Tenants.FindAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false) is { } stored
            ? await WithLiveUsageAsync(stored, cancellationToken).ConfigureAwait(false)
            : null;
    }

    public IAsyncEnumerable<Deployment> ListBehindRecipeAsync(
        string recipe,
        CancellationToken cancellationToken = default
    ) => IridiumRecipes.ListBehindAsync(context, recipe, afterTenant: null, cancellationToken);

    public async Task<UsageHistory> GetUsageHistoryAsync(
        string? tenant,
        DateTimeOffset since,
        TimeSpan interval,
        CancellationToken cancellationToken = default
    )
    {
        if (tenant is not null)
            Names.ValidateTenant(tenant, nameof(tenant));
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        DateTimeOffset now = node.Clock.Now;
        if (now - since > UsageHistory.Retention)
            throw new ArgumentException($"Usage is kept for {UsageHistory.Retention.Days} days.", nameof(since));
        long unit = now - since > UsageSamples.MinuteRetention ? TimeSpan.TicksPerHour : TimeSpan.TicksPerMinute;
        if (interval <= TimeSpan.Zero || interval.Ticks % unit != 0)
            throw new ArgumentException(
                "The interval must be in whole minutes, and in whole hours if the period is longer than a day.",
                nameof(interval)
            );
        if (tenant is not null)
        {
            await store.FailureInbox.DrainAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
            await CountIfSmallAsync(store, tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        UsageHistory stored = await store
            .Usage.ReadAsync(tenant, since < now ? since : now, interval, now)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        // What running programs have not committed yet belongs to the current interval.
        Usage[] unrecorded = await Task.WhenAll(
                stored.Tenants.Select(active => ReadUnrecordedAsync(active.Tenant, HistoryTimeout, cancellationToken))
            )
            .ConfigureAwait(false);
        UsageInterval current = stored.Intervals[^1] with
        {
            Calls = stored.Intervals[^1].Calls + unrecorded.Sum(usage => usage.Calls),
            Fuel = stored.Intervals[^1].Fuel + unrecorded.Sum(usage => usage.Fuel),
        };
        IEnumerable<TenantActivity> tenants = stored.Tenants.Zip(unrecorded, (active, usage) =>
            active with
            {
                Calls = active.Calls + usage.Calls,
                Fuel = active.Fuel + usage.Fuel,
            }
        );
        return new UsageHistory
        {
            Intervals = [.. stored.Intervals[..^1], current],
            Tenants = [.. UsageSamples.Rank(tenants)],
        };
    }

    public IAsyncEnumerable<TenantDescription> ListAsync(CancellationToken cancellationToken = default)
    {
        return context.ReadAllAsync<TenantDescription>(ReadAfterAsync, cancellationToken);

        async Task<IReadOnlyList<TenantDescription>> ReadAfterAsync(ProgramStore store, TenantDescription? last)
        {
            var page = await store.Tenants.ListAsync(last?.Name, ClientContext.Page).ConfigureAwait(false);
            return await Task.WhenAll(page.Select(stored => WithLiveUsageAsync(stored, cancellationToken)))
                .ConfigureAwait(false);
        }
    }

    public Task SetLimitsAsync(string tenant, TenantLimits limits, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        limits.Validate(nameof(limits));
        if (limits.MaxProgramMemoryBytes < MemoryBudget.BaseBytes || limits.MaxMemoryBytes < MemoryBudget.BaseBytes)
            throw new ArgumentException(
                $"A limit on memory must be at least {MemoryBudget.BaseBytes:N0} bytes.",
                nameof(limits)
            );
        return UpdateAsync(
            tenant,
            new TenantChange { Limits = limits },
            $"set the limits to {Describe(limits)}",
            cancellationToken
        );
    }

    public Task SetGrantsAsync(string tenant, Grants grants, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grants);
        grants.Validate(nameof(grants));
        return UpdateAsync(
            tenant,
            new TenantChange { Grants = grants },
            $"set the grants to {Describe(grants)}",
            cancellationToken
        );
    }

    public Task SetIsolationAsync(
        string tenant,
        TenantIsolation? isolation,
        CancellationToken cancellationToken = default
    ) =>
        UpdateAsync(
            tenant,
            new TenantChange { SetsIsolation = true, Isolation = isolation },
            $"set the isolation to {isolation?.ToString() ?? "the default"}",
            cancellationToken
        );

    public Task ReloadHostFunctionsAsync(string tenant, CancellationToken cancellationToken = default)
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        return context.AnnounceAsync(tenant, new RefreshTenant(), cancellationToken);
    }

    public async Task<SecretRotation> RotateSecretsAsync(CancellationToken cancellationToken = default)
    {
        SecretKeys.Require(context.Options.Secrets);
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var keys = new SecretKeys(context.Options.Secrets, await store.GetLinkKeyAsync().ConfigureAwait(false));
        return await context
            .Audit.RecordAsync(tenant: null, "rotate the secrets", store.Secrets.RotateAsync(keys, cancellationToken))
            .ConfigureAwait(false);
    }

    public Task<ImportSummary> ImportAsync(
        string tenant,
        Stream archive,
        IProgress<OperationProgress>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        ArgumentNullException.ThrowIfNull(archive);
        return new ArchiveClient(tenant, context).ImportAsync(archive, isOperator: true, progress, cancellationToken);
    }

    public async Task RevokeLinksAsync(string tenant, CancellationToken cancellationToken = default)
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        // A misspelled name must not seem to succeed while the links stay valid.
        if (tenant != ProgramId.DefaultTenant && await store.Tenants.FindAsync(tenant).ConfigureAwait(false) is null)
            throw new ProgramNotFoundException($"There is no tenant '{tenant}', so no link was revoked.");
        var change = new TenantChange { LinksRevokedAt = node.Clock.Now };
        await UpdateAsync(tenant, change, "revoke all links", cancellationToken).ConfigureAwait(false);
    }

    public Task SuspendAsync(string tenant, CancellationToken cancellationToken = default) =>
        SetSuspendedAsync(tenant, isSuspended: true, cancellationToken);

    public Task UnsuspendAsync(string tenant, CancellationToken cancellationToken = default) =>
        SetSuspendedAsync(tenant, isSuspended: false, cancellationToken);

    public async Task<bool> DeleteAsync(string tenant, CancellationToken cancellationToken = default)
    {
        JobDescription? job = await StartDeleteAsync(tenant, null, cancellationToken).ConfigureAwait(false);
        return await new IridiumJobs(owner: null, context)
            .WaitForDeletionAsync(job, cancellationToken)
            .ConfigureAwait(false);
    }

    public async Task<JobDescription?> StartDeleteAsync(
        string tenant,
        int? programsPerSecond = null,
        CancellationToken cancellationToken = default
    )
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        IridiumJobs.ValidateRate(programsPerSecond, nameof(programsPerSecond));
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        // Once the tenant is gone its activations should stop at once, whether or not the caller still waits.
        return await context
            .Audit.RecordAsync(tenant, "delete the tenant", DeleteAsync(), IridiumJobs.Describe, job => job is not null)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);

        async Task<JobDescription?> DeleteAsync()
        {
            // Unnamed scripts are not in the store, so no other node could find them if this one failed afterwards.
            if (await store.Tenants.FindAsync(tenant).ConfigureAwait(false) is not null)
                await context.AnnounceAsync(tenant, new EvictScripts(), CancellationToken.None).ConfigureAwait(false);
            JobRecord? job = await store
                .DeletionJobs.DeleteTenantAsync(tenant, programsPerSecond, node.Clock.Now)
                .ConfigureAwait(false);
            if (job is null)
                return null;
            await Task.WhenAll(
                    context.EvictAsync(tenant, new EvictDeleted(), CancellationToken.None),
                    context.BroadcastAsync(tenant, new RefreshTenant(), CancellationToken.None)
                )
                .ConfigureAwait(false);
            return job.Description;
        }
    }

    private static string Describe<T>(T settings) => JsonSerializer.Serialize(settings, SetValues);

    private static async Task CountIfSmallAsync(ProgramStore store, string tenant)
    {
        if (await store.Tenants.FindAsync(tenant).ConfigureAwait(false) is { } found)
            await store.Database.Storage[tenant].CountIfSmallAsync(found.Usage).ConfigureAwait(false);
    }

    private async Task SetSuspendedAsync(string tenant, bool isSuspended, CancellationToken cancellationToken)
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Task switching = new PauseSwitch(tenant, context, node, store).SetSuspendedAsync(
            isSuspended,
            cancellationToken
        );
        await context
            .Audit.RecordAsync(tenant, isSuspended ? "suspend the tenant" : "resume the tenant", switching)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task UpdateAsync(
        string tenant,
        TenantChange change,
        string action,
        CancellationToken cancellationToken
    )
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await context
            .Audit.RecordAsync(tenant, action, store.Tenants.UpdateAsync(tenant, change))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        // A node that misses this reads the change with its lease.
        await context.BroadcastAsync(tenant, new RefreshTenant(), cancellationToken, TimeoutOf).ConfigureAwait(false);

        // A member without a lease may have lost the store for good, and would delay every change.
        TimeSpan TimeoutOf(Peer peer) =>
            peer.IsRelayed || node.Membership.View.HasLease(peer)
                ? context.Options.Limits.CallTimeout
                : context.Options.Node.ListTimeout;
    }

    /// <remarks>
    /// The store is read first, so work that is committed in between is missed by this reading rather than counted
    /// twice.
    /// </remarks>
    private async Task<TenantDescription> WithLiveUsageAsync(
        TenantDescription stored,
        CancellationToken cancellationToken
    )
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var rows = await store.Tenants.ListUsageAsync(stored.Name).WaitAsync(cancellationToken).ConfigureAwait(false);
        Usage unrecorded = await ReadUnrecordedAsync(stored.Name, context.Options.Node.ListTimeout, cancellationToken)
            .ConfigureAwait(false);
        DeploymentUsage[] used = DeploymentUsage.Sum(rows.Concat(unrecorded.Deployments));
        return stored with
        {
            EffectiveLimits = Tenant.EffectiveLimitsOf(stored.Name, stored.Limits, context.Options),
            Requests = unrecorded.Requests!,
            Usage = stored.Usage with
            {
                Calls = used.Sum(one => one.Calls),
                Fuel = used.Sum(one => one.Fuel),
                Deployments = used.ToImmutableArray(),
            },
        };
    }

    private async Task<Usage> ReadUnrecordedAsync(string tenant, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Usage[] parts = await context
            .GatherAsync<Usage>(tenant, new GetUsage(), timeout, cancellationToken)
            .ConfigureAwait(false);
        RequestUsage[] requests = [.. parts.Select(usage => usage.Requests).OfType<RequestUsage>()];
        return new Usage([.. parts.SelectMany(usage => usage.Deployments)])
        {
            Requests = new RequestUsage
            {
                Count = requests.Sum(usage => usage.Count),
                Rejected = requests.Sum(usage => usage.Rejected),
                CpuSeconds = requests.Sum(usage => usage.CpuSeconds),
                StoreSeconds = requests.Sum(usage => usage.StoreSeconds),
                BufferedBytes = requests.Sum(usage => usage.BufferedBytes),
            },
        };
    }
}
