using System.Collections.Immutable;

namespace Iridium.AspNetCore.Access;

/// <summary>The roles, with their names in claims and JSON and the names of their policies.</summary>
internal static class RoleNames
{
    public static readonly ImmutableArray<(IridiumRoles Role, string Name, string Policy)> All =
    [
        (IridiumRoles.Read, "read", IridiumAuthorization.ReadPolicy),
        (IridiumRoles.Call, "call", IridiumAuthorization.CallPolicy),
        (IridiumRoles.Draft, "draft", IridiumAuthorization.DraftPolicy),
        (IridiumRoles.Deploy, "deploy", IridiumAuthorization.DeployPolicy),
        (IridiumRoles.Approve, "approve", IridiumAuthorization.ApprovePolicy),
        (IridiumRoles.Operate, "operate", IridiumAuthorization.OperatePolicy),
        (IridiumRoles.Monitor, "monitor", IridiumAuthorization.MonitorPolicy),
        (IridiumRoles.Admin, "admin", IridiumAuthorization.AdminPolicy),
    ];

    public static IEnumerable<string> Of(IridiumRoles roles) =>
        All.Where(one => roles.HasFlag(one.Role)).Select(one => one.Name);
}
