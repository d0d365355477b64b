using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>
/// Manages tenants: limits, grants, isolation, usage, suspension and deletion. Changes reach all reachable nodes before
/// a method returns.
/// </summary>
/// <remarks>Every operation needs the store, and throws <see cref="StoreUnavailableException"/> without it.</remarks>
public interface IIridiumTenants
{
    /// <summary>
    /// The jobs that delete tenants or roll out recipes. A tenant's own jobs are in <see cref="IIridiumAdmin.Jobs"/>.
    /// </summary>
    IIridiumJobs Jobs { get; }

    /// <summary>Returns a tenant's limits and usage, or <see langword="null"/> if it has never been used.</summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<TenantDescription?> GetAsync(string tenant, CancellationToken cancellationToken = default);

    /// <summary>Returns the calls, fuel, failures and stored bytes of a period that ends now, in intervals.</summary>
    /// <remarks>
    /// Usage is assigned to its interval once a minute. It is kept by the minute for a day, and by the hour for
    /// <see cref="UsageHistory.Retention"/>. A tenant that does not exist has used nothing.
    /// </remarks>
    /// <param name="tenant">The tenant's name; <see langword="null"/> for all tenants together.</param>
    /// <param name="since">
    /// The start of the period. Its whole minute counts, or for intervals of hours its hour.
    /// </param>
    /// <param name="interval">
    /// The length of an interval, in whole minutes. If the period is longer than a day, it must be in whole hours.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The period or the interval is not one that is kept.</exception>
    Task<UsageHistory> GetUsageHistoryAsync(
        string? tenant,
        DateTimeOffset since,
        TimeSpan interval,
        CancellationToken cancellationToken = default
    );

    /// <summary>Lists all tenants, ordered by name.</summary>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<TenantDescription> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Lists the deployments that have an earlier version of a recipe than this node, ordered by tenant. The
    /// <see cref="Deployment.RecipeProblem"/> of each says why, also if it only waits for a pause or a release to end.
    /// </summary>
    /// <param name="recipe">The recipe's name.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="ProgramNotFoundException">There is no such recipe.</exception>
    IAsyncEnumerable<Deployment> ListBehindRecipeAsync(string recipe, CancellationToken cancellationToken = default);

    /// <summary>
    /// Replaces a tenant's limits. Memory per program and fuel per call apply from each program's next activation.
    /// </summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="limits">The new limits.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">
    /// A limit is zero or negative, or a limit on memory is below 48 KB.
    /// </exception>
    Task SetLimitsAsync(string tenant, TenantLimits limits, CancellationToken cancellationToken = default);

    /// <summary>Replaces a tenant's grants. They apply to the next host call or message of each program.</summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="grants">The new grants.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The name of a module or host is invalid.</exception>
    Task SetGrantsAsync(string tenant, Grants grants, CancellationToken cancellationToken = default);

    /// <summary>Sets the kind of process that a tenant's programs run in.</summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="isolation">The new isolation; <see langword="null"/> for each node's default.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="IridiumException">The worker would be shared, and the tenant has secrets.</exception>
    Task SetIsolationAsync(string tenant, TenantIsolation? isolation, CancellationToken cancellationToken = default);

    /// <summary>Has all nodes ask <see cref="ITenantHostFunctions"/> for a tenant's functions again.</summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task ReloadHostFunctionsAsync(string tenant, CancellationToken cancellationToken = default);

    /// <summary>
    /// Encrypts the secrets of all tenants with the first of this node's <see cref="SecretOptions.Keys"/>, so that the
    /// other keys can be removed. It can be repeated.
    /// </summary>
    /// <param name="cancellationToken">Stops the rotation. Every secret then has either its old or its new key.</param>
    /// <exception cref="IridiumException">The node has no key.</exception>
    Task<SecretRotation> RotateSecretsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Imports an archive as <see cref="IIridiumAdmin.ImportAsync"/> does. If it is that of a move, the tenant also
    /// gets its limits, grants, tokens, secrets and webhooks, unless it has its own.
    /// </summary>
    /// <param name="tenant">The tenant's name in this cluster.</param>
    /// <param name="archive">An archive that you trust, because it decides what the tenant may do.</param>
    /// <param name="progress">Receives the number of programs that have been read.</param>
    /// <param name="cancellationToken">Cancels the import, which then imports nothing.</param>
    /// <inheritdoc cref="IIridiumAdmin.ImportAsync" path="/exception"/>
    Task<ImportSummary> ImportAsync(
        string tenant,
        Stream archive,
        IProgress<OperationProgress>? progress = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Revokes all links that have been made for a tenant's programs. Later ones are valid.</summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramNotFoundException">The tenant does not exist.</exception>
    Task RevokeLinksAsync(string tenant, CancellationToken cancellationToken = default);

    /// <summary>
    /// Stops a tenant's programs from running, and rejects calls to them. Their state and timers are kept.
    /// It returns when every node has confirmed that, or has lost its lease.
    /// </summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task SuspendAsync(string tenant, CancellationToken cancellationToken = default);

    /// <summary>Ends a suspension. Missed timers fire.</summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task UnsuspendAsync(string tenant, CancellationToken cancellationToken = default);

    /// <summary>
    /// Deletes a tenant with its deployments, programs, <c>kv</c> values, jobs, secrets, settings and usage, and
    /// revokes its tokens. It waits until the data has left the store.
    /// </summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="cancellationToken">Cancels the wait. A deletion that has started continues as a job.</param>
    /// <returns>Whether the tenant existed, or was still being removed.</returns>
    Task<bool> DeleteAsync(string tenant, CancellationToken cancellationToken = default);

    /// <summary>
    /// Deletes a tenant as <see cref="DeleteAsync"/> does, but only starts the job that removes its data. The tenant is
    /// unreachable when the task completes, and the name is free for a new one.
    /// </summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="programsPerSecond">
    /// The most programs to remove in a second; <see langword="null"/> for no limit.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>
    /// The job, for <see cref="Jobs"/>. If the tenant is already being removed, that job is returned as it is. It is
    /// <see langword="null"/> if there is no such tenant.
    /// </returns>
    Task<JobDescription?> StartDeleteAsync(
        string tenant,
        int? programsPerSecond = null,
        CancellationToken cancellationToken = default
    );
}

/// <summary>
/// What a tenant may use. A limit that is <see langword="null"/> has the default that its description names.
/// </summary>
public sealed record TenantLimits
{
    /// <summary>
    /// Bytes of the tenant's code, state, results and unfinished work. Above it, no new run starts: calls and
    /// new events are rejected, and queued events wait. Runs that have started continue, unless they grow at four
    /// times the limit. The default is <see cref="LimitOptions.MaxStoredBytesPerTenant"/>, and no limit for the
    /// default tenant.
    /// </summary>
    public long? MaxStoredBytes { get; init; }

    /// <summary>
    /// Bytes of the tenant's history: finished runs, ended programs, output and old journals. Above it, the oldest
    /// history is removed, and nothing is rejected. The default is the tenant's <see cref="MaxStoredBytes"/>.
    /// </summary>
    public long? MaxHistoryBytes { get; init; }

    /// <summary>Bytes that one program's heap may hold. The default is <see cref="VmOptions.MaxHeapBytes"/>.</summary>
    public int? MaxProgramMemoryBytes { get; init; }

    /// <summary>
    /// Bytes that the tenant's programs may reserve on each node. Above it, they are passivated or paused. It also
    /// bounds each program's heap. The default is <see cref="LimitOptions.MaxMemoryBytesPerTenant"/>, and the node's
    /// budget for the default tenant.
    /// </summary>
    public long? MaxMemoryBytes { get; init; }

    /// <summary>
    /// Fuel for one call, and for a one-shot program between two waits. The default is
    /// <see cref="VmOptions.MaxCallFuel"/>. It does not limit the one-shot programs of the default tenant.
    /// </summary>
    public long? MaxFuelPerCall { get; init; }

    /// <summary>Fuel per second on each node. Above it, programs are slowed. The default is no limit.</summary>
    public long? MaxFuelPerSecond { get; init; }

    /// <summary>
    /// Calls per second from clients, on each node. Above it, calls are rejected. The default is no limit.
    /// </summary>
    public int? MaxCallsPerSecond { get; init; }

    /// <summary>
    /// Host calls in flight on each node. Further ones wait. The default is
    /// <see cref="LimitOptions.MaxConcurrentHostCalls"/>.
    /// </summary>
    public int? MaxConcurrentHostCalls { get; init; }

    /// <summary>
    /// Running jobs in the cluster. Further ones are rejected. The default is
    /// <see cref="LimitOptions.MaxConcurrentJobsPerTenant"/>, and no limit for the default tenant.
    /// </summary>
    public int? MaxConcurrentJobs { get; init; }

    internal void Validate(string parameter)
    {
        foreach (System.Reflection.PropertyInfo limit in typeof(TenantLimits).GetProperties())
        {
            if (limit.GetValue(this) is long and <= 0 or int and <= 0)
                throw new ArgumentException(
                    $"{limit.Name} must be above zero, or null for its default. To stop a tenant, suspend it.",
                    parameter
                );
        }
    }
}

/// <summary>What a tenant has used. A replay counts only if the tenant's worker has exceeded a limit.</summary>
public sealed record TenantUsage
{
    /// <summary>The number of named programs that exist.</summary>
    public long Programs { get; init; }

    /// <summary>The number of calls that have completed, including timers.</summary>
    public long Calls { get; init; }

    /// <summary>The fuel of its programs and queries, and of compiling, trying and debugging its code.</summary>
    public long Fuel { get; init; }

    /// <summary>The bytes that count toward <see cref="TenantLimits.MaxStoredBytes"/>, as of the last count.</summary>
    public long StoredBytes { get; init; }

    /// <summary>The bytes that count toward <see cref="TenantLimits.MaxHistoryBytes"/>, as of the last count.</summary>
    public long HistoryBytes { get; init; }

    /// <summary>The calls and the fuel of each deployment, including deleted ones, ordered by name.</summary>
    public ImmutableArray<DeploymentUsage> Deployments { get; init; } = [];
}

/// <summary>The part of a <see cref="TenantUsage"/> that one deployment has caused.</summary>
public sealed record DeploymentUsage
{
    /// <summary>Creates one that has used nothing.</summary>
    public DeploymentUsage() { }

    internal DeploymentUsage(string deployment, long calls, long fuel) =>
        (Deployment, Calls, Fuel) = (deployment, calls, fuel);

    /// <summary>Its name; empty for work that belongs to none, such as an unnamed script.</summary>
    public string Deployment { get; init; } = "";

    /// <summary>The number of calls that have completed, including timers.</summary>
    public long Calls { get; init; }

    /// <summary>The fuel, including that of its queries, plans and debugging.</summary>
    public long Fuel { get; init; }

    /// <summary>Adds up the parts of each deployment, and leaves out those that have used nothing.</summary>
    internal static DeploymentUsage[] Sum(IEnumerable<DeploymentUsage> parts) =>
        [
            .. parts
                .Where(part => part is not { Calls: 0, Fuel: 0 })
                .GroupBy(part => part.Deployment)
                .Select(same => new DeploymentUsage(same.Key, same.Sum(one => one.Calls), same.Sum(one => one.Fuel)))
                .OrderBy(sum => sum.Deployment, StringComparer.Ordinal),
        ];
}

/// <summary>
/// What the nodes that are running have spent on a tenant's requests to the HTTP API, the dashboard and MCP. A node
/// counts from its start.
/// </summary>
public sealed record RequestUsage
{
    /// <summary>The number of requests, including the rejected ones.</summary>
    public long Count { get; init; }

    /// <summary>The number of requests that were over a limit.</summary>
    public long Rejected { get; init; }

    /// <summary>The CPU time of the nodes' own processes. That of workers is not included.</summary>
    public double CpuSeconds { get; init; }

    /// <summary>The duration of the reads of the store for the tenant, including those for its programs.</summary>
    public double StoreSeconds { get; init; }

    /// <summary>The memory that large bodies, and responses that wait for their clients, hold now.</summary>
    public long BufferedBytes { get; init; }
}

/// <summary>A tenant's settings, usage and state.</summary>
public sealed record TenantDescription
{
    /// <summary>The tenant's name.</summary>
    public required string Name { get; init; }

    /// <summary>The limits that were set.</summary>
    public TenantLimits Limits { get; init; } = new();

    /// <summary>The usage since the tenant was created.</summary>
    public TenantUsage Usage { get; init; } = new();

    /// <summary>Whether the tenant is suspended.</summary>
    public bool IsSuspended { get; init; }

    /// <summary>Grows when its links are revoked. A link with a lower number is no longer valid.</summary>
    internal long LinkEpoch { get; init; }

    /// <summary>
    /// The limits that apply, with this node's defaults for those that were not set. Here <see langword="null"/> means
    /// that the tenant has no limit.
    /// </summary>
    public TenantLimits EffectiveLimits { get; init; } = new();

    /// <summary>What its requests have cost the nodes.</summary>
    public RequestUsage Requests { get; init; } = new();

    /// <summary>The grants that were set.</summary>
    public Grants Grants { get; init; } = new();

    /// <summary>The isolation that was set; <see langword="null"/> if each node's default applies.</summary>
    public TenantIsolation? Isolation { get; init; }
}
