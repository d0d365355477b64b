using System.Collections.Immutable;

namespace Iridium.AspNetCore.Access;

/// <summary>Who sent a request, and what they may do.</summary>
/// <param name="Tenants">The tenants that the identity is bound to; empty if it can access all.</param>
internal sealed record Caller(string Name, IridiumRoles Roles, ImmutableArray<string> Tenants)
{
    /// <summary>A caller without credentials, while the API needs none.</summary>
    public static readonly Caller Anonymous = new("anonymous", IridiumRoles.Admin, []);

    public bool IsBound => !Tenants.IsEmpty;

    public bool HasAny(IridiumRoles roles) => (Roles & (roles | IridiumRoles.Admin)) != 0;

    public bool CanAccess(string tenant) => !IsBound || Tenants.Contains(tenant);
}
