using Iridium.Actors.Engine.Diagnostics;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// The host functions of each tenant: the node's, and those that are supplied for the tenant at run time. It is
/// thread-safe.
/// </summary>
/// <param name="ofNode">The functions that every tenant has.</param>
internal sealed class TenantHosts(
    HostFunctions ofNode,
    IReadOnlyList<ITenantHostFunctions> suppliers,
    TenantRegistry tenants,
    LimitOptions limits,
    ILogger logger
)
{
    /// <summary>Trades how stale a tenant's host functions can be against calls to their supplier.</summary>
    private const long MaxAgeMilliseconds = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Retries a failed supplier soon, but not for every request.</summary>
    private const long RetryMilliseconds = 3000;

    /// <summary>Returns the functions that a tenant's host calls can name. The caller checks the grants.</summary>
    public ValueTask<HostFunctions> GetAsync(Tenant tenant)
    {
        if (suppliers.Count == 0)
            return new(ofNode);
        Supplied supplied = tenant.Supplied;
        lock (supplied.Lock)
        {
            if (supplied.Functions is null)
                supplied.Functions = Task.Run(() => LoadAsync(tenant));
            else if (supplied.Functions.IsCompleted && tenant.Environment.Milliseconds >= supplied.ExpiresAt)
            {
                // Calls continue with the functions that the tenant has, and never wait for a routine refresh.
                supplied.ExpiresAt = long.MaxValue;
                _ = RefreshAsync(tenant, supplied.Functions);
            }
            return new(supplied.Functions);
        }
    }

    /// <summary>
    /// Returns what a deployment's source is compiled against: the granted modules, and the missing grants.
    /// </summary>
    public async Task<HostFunctions> GetGrantedAsync(Tenant tenant, Grants ofDeployment)
    {
        HostFunctions all = await GetAsync(tenant).ConfigureAwait(false);
        var check = new GrantCheck(tenant.Name, tenant.Grants, ofDeployment);
        SortedSet<string> modules = all.Modules();
        Dictionary<string, string?> denials = modules.ToDictionary(module => module, check.DenyModule);
        if (!modules.Contains("kv"))
            denials["kv"] = "it is off on this node; an operator can turn it on with iridium.modules.kv";
        return all.Copy(check.ListMissing(denials));
    }

    /// <summary>Returns a function's contract. It asks the suppliers only for one that the node lacks.</summary>
    public async ValueTask<FunctionContract?> FindContractAsync(string tenant, string function) =>
        ofNode.ContractOf(function) ?? (await GetAsync(tenants[tenant]).ConfigureAwait(false)).ContractOf(function);

    /// <summary>Returns the host functions that a version uses, with the signatures that it has recorded.</summary>
    public static IEnumerable<(string Name, string Signature)> ListCalls(Template version) =>
        version.HostFunctions.Zip(version.HostSignatures);

    /// <summary>Returns a change that keeps this node from serving a version's host calls; null if it can.</summary>
    public async ValueTask<string?> FindObstacleAsync(string tenant, Template version)
    {
        foreach ((string function, string signature) in ListCalls(version))
        {
            FunctionContract? today = await FindContractAsync(tenant, function).ConfigureAwait(false);
            if (new ContractComparison(signature, today).Changes is [var change, ..])
                return $"{change} {(today is null ? "" : "in ")}{Excerpt.Of(function, 200)}()";
        }
        return null;
    }

    private async Task RefreshAsync(Tenant tenant, Task<HostFunctions> stale)
    {
        Task<HostFunctions> fresh = Task.Run(() => LoadAsync(tenant));
        await fresh.ConfigureAwait(false);
        lock (tenant.Supplied.Lock)
        {
            if (tenant.Supplied.Functions == stale)
                tenant.Supplied.Functions = fresh;
        }
    }

    private async Task<HostFunctions> LoadAsync(Tenant tenant)
    {
        HostFunctions host = ofNode.Copy();
        using var patience = new CancellationTokenSource(limits.EffectiveHostCallTimeout, tenant.Environment.Time);
        try
        {
            foreach (ITenantHostFunctions supplier in suppliers)
                await supplier
                    .AddAsync(tenant.Name, host, patience.Token)
                    .WaitAsync(patience.Token)
                    .ConfigureAwait(false);
            tenant.Supplied.Latest = host;
            tenant.Supplied.ExpiresAt = tenant.Environment.Milliseconds + MaxAgeMilliseconds;
            return host;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            logger.OperationFailed(failure, $"Supplying the host functions of tenant {tenant.Name}");
            tenant.Supplied.ExpiresAt = tenant.Environment.Milliseconds + RetryMilliseconds;
            return tenant.Supplied.Latest ?? ofNode.Copy();
        }
    }

    /// <summary>One tenant's functions on this node.</summary>
    public sealed class Supplied
    {
        public Lock Lock { get; } = new();

        /// <summary>Null until they are next needed.</summary>
        public Task<HostFunctions>? Functions { get; set; }

        /// <summary>The result of the latest load that has succeeded.</summary>
        public HostFunctions? Latest { get; set; }

        /// <summary>When to load them again, in milliseconds of the node's monotonic clock.</summary>
        public long ExpiresAt { get; set; }

        public void Invalidate()
        {
            lock (Lock)
                Functions = null;
        }
    }
}
