using Akka.Actor;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Client;

/// <summary>Checks, without a node, whether this application can run workers on this system.</summary>
internal static class IridiumWorkers
{
    /// <summary>Starts one worker as a node with these options would, and stops it again.</summary>
    /// <returns>Why the operating system does not confine the worker; <see langword="null"/> if it does.</returns>
    /// <exception cref="NodeUnavailableException">
    /// No worker can be started, or it is not confined although that is required.
    /// </exception>
    public static async Task<string?> CheckAsync(IridiumOptions options, CancellationToken cancellationToken = default)
    {
        using var pool = new WorkerPool(
            options.Isolation,
            options.Vm,
            options.Node.MaxWorkerBytes,
            NullLogger.Instance,
            NodeEnvironment.Default
        );
        pool.SetSupervisor(start => _ = WorkerActor.RunAsync(start, pool, ActorRefs.Nobody));
        WorkerKey key = new Tenant(ProgramId.DefaultTenant, options, NodeEnvironment.Default).WorkerFor(
            TenantIsolation.Dedicated
        );
        return await pool.ProbeAsync(key).WaitAsync(cancellationToken).ConfigureAwait(false) is { } lost
            ? throw WorkerRequests.ToException(lost)
            : pool.LatestReport!.Unconfined;
    }
}
