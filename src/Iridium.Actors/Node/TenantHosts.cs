using Iridium.Actors.Diagnostics;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Node;

/// <summary>
/// The host functions of each tenant: the node's, and those that are supplied for the tenant at run time. It is
/// thread-safe.
/// </summary>
/// <param name="ofNode">The functions that every tenant has.</param>
internal sealed class TenantHosts(
    HostFunctions ofNode,
    IReadOnlyList<ITenantHostFunctions> suppliers,
    TimeSpan timeout,
    ILogger logger
)
{
    private const long MaxAgeMilliseconds = 5 * TimeSpan.MillisecondsPerMinute;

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
        denials[ProgramGrantCheck.Call] = check.DenyCall();
        denials[ProgramGrantCheck.Start] = check.DenyStart();
        denials[ProgramGrantCheck.End] = check.DenyEnd();
        return all.Copy(denials.Where(one => one.Value is not null).ToDictionary(one => one.Key, one => one.Value!));
    }

    /// <summary>Returns the host functions of a version that a node must have itself in order to run it.</summary>
    /// <remarks>Every node has the same suppliers, so what they supply here does not decide a program's node.</remarks>
    public async ValueTask<IEnumerable<string>> ListRequiredAsync(Tenant tenant, IEnumerable<string> functions)
    {
        if (functions.All(name => ofNode.Function(name) is not null))
            return functions;
        HostFunctions all = await GetAsync(tenant).ConfigureAwait(false);
        // A version that uses the former module http still runs and can be upgraded. Only its requests fail.
        return functions.Where(name =>
            ofNode.Function(name) is not null
            || (all.Function(name) is null && !name.StartsWith("http.", StringComparison.Ordinal))
        );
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
        using var patience = new CancellationTokenSource(timeout, tenant.Environment.Time);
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
