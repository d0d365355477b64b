using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// Supplies host functions that only one tenant has, and that are known only at run time, such as those of the
/// integrations that this customer has installed. Register it on every node with
/// <c>AddTenantHostFunctions</c>.
/// </summary>
public interface ITenantHostFunctions
{
    /// <summary>Adds a tenant's functions.</summary>
    /// <param name="tenant">The tenant's name.</param>
    /// <param name="host">A copy of the node's functions, which is used for this tenant alone.</param>
    /// <param name="cancellationToken">Signals that <see cref="LimitOptions.HostCallTimeout"/> has passed.</param>
    /// <remarks>
    /// A node calls it when the tenant first needs a host function, when the result is five minutes old, and after
    /// <see cref="IIridiumTenants.ReloadHostFunctionsAsync"/>. It can run for several tenants at once. If it throws,
    /// the node logs the exception, keeps the functions that it had, and tries again after a few seconds.
    /// </remarks>
    Task AddAsync(string tenant, HostFunctions host, CancellationToken cancellationToken);
}
