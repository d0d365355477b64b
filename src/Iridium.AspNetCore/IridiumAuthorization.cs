namespace Iridium.AspNetCore;

/// <summary>The names of the claims, policies, scheme and log category that the API's access control uses.</summary>
/// <remarks>
/// A user has a role if the host's policy of that role succeeds. Without such a policy, the user needs a
/// <see cref="RoleClaim"/>. In both cases, it also needs a <see cref="TenantClaim"/>.
/// </remarks>
public static class IridiumAuthorization
{
    /// <summary>
    /// A claim that grants one role: <c>read</c>, <c>call</c>, <c>draft</c>, <c>deploy</c>, <c>approve</c>,
    /// <c>operate</c>, <c>monitor</c> or <c>admin</c>. A user can have several.
    /// </summary>
    public const string RoleClaim = "iridium_role";

    /// <summary>
    /// A claim that names a tenant which the user can access, or is <see cref="AllTenants"/>. A user can have several.
    /// A user without one can access nothing, whatever its roles.
    /// </summary>
    public const string TenantClaim = "iridium_tenant";

    /// <summary>The value of a <see cref="TenantClaim"/> that gives access to all tenants and to the cluster.</summary>
    public const string AllTenants = "*";

    /// <summary>The name of an optional policy that decides who has <see cref="IridiumRoles.Read"/>.</summary>
    public const string ReadPolicy = "Iridium.Read";

    /// <summary>The name of an optional policy that decides who has <see cref="IridiumRoles.Call"/>.</summary>
    public const string CallPolicy = "Iridium.Call";

    /// <summary>The name of an optional policy that decides who has <see cref="IridiumRoles.Draft"/>.</summary>
    public const string DraftPolicy = "Iridium.Draft";

    /// <summary>The name of an optional policy that decides who has <see cref="IridiumRoles.Deploy"/>.</summary>
    public const string DeployPolicy = "Iridium.Deploy";

    /// <summary>The name of an optional policy that decides who has <see cref="IridiumRoles.Approve"/>.</summary>
    public const string ApprovePolicy = "Iridium.Approve";

    /// <summary>The name of an optional policy that decides who has <see cref="IridiumRoles.Operate"/>.</summary>
    public const string OperatePolicy = "Iridium.Operate";

    /// <summary>The name of an optional policy that decides who has <see cref="IridiumRoles.Monitor"/>.</summary>
    public const string MonitorPolicy = "Iridium.Monitor";

    /// <summary>The name of an optional policy that decides who has <see cref="IridiumRoles.Admin"/>.</summary>
    public const string AdminPolicy = "Iridium.Admin";

    /// <summary>The authentication scheme that <see cref="IridiumWebExtensions.AddIridiumTokens"/> adds.</summary>
    public const string TokenScheme = "IridiumToken";

    /// <summary>
    /// The category of the audit log. Rejected requests are warnings, changes are information, and calls are debug
    /// entries.
    /// </summary>
    public const string AuditCategory = Iridium.Actors.Engine.Diagnostics.AuditLog.Category;

    /// <summary>Returns the role that a change of a deployment's state needs.</summary>
    internal static IridiumRoles RoleFor(DeploymentState from, DeploymentState to) =>
        from == DeploymentState.Disabled || to == DeploymentState.Disabled ? IridiumRoles.Deploy : IridiumRoles.Operate;

    /// <summary>Returns the role that may cancel a job or change its rate. For a batch, it may also start it.</summary>
    /// <param name="action">What the job does.</param>
    public static IridiumRoles RoleFor(JobAction action) =>
        action switch
        {
            JobAction.Upgrade or JobAction.DeleteDeployment or JobAction.DeleteTenant => IridiumRoles.Deploy,
            JobAction.RollOut => IridiumRoles.Deploy,
            JobAction.Retry or JobAction.Dismiss or JobAction.Cancel or JobAction.Resume => IridiumRoles.Operate,
            JobAction.Redeliver => IridiumRoles.Operate,
            _ => IridiumRoles.Admin,
        };
}
