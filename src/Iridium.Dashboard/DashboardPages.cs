namespace Iridium.Dashboard;

/// <summary>The pages of a dashboard, each with the actions that belong to it.</summary>
/// <remarks>
/// The navigation of a user who is bound to a tenant has <see cref="Automations"/>, <see cref="Activity"/> and
/// <see cref="Connections"/>. It has the operators' pages only if all three are left out.
/// </remarks>
[Flags]
public enum DashboardPages
{
    /// <summary>No page.</summary>
    None = 0,

    /// <summary>Calls, failures and waiting events at a glance.</summary>
    Overview = 1,

    /// <summary>The groups of failures.</summary>
    Failures = 2,

    /// <summary>The list of programs, and each program with its variables, queries and actions.</summary>
    Programs = 4,

    /// <summary>The debugger, which shows source code and variables.</summary>
    Debugger = 8,

    /// <summary>The page of each deployment, with its source code and its instances, and the editor.</summary>
    Deployments = 16,

    /// <summary>The calls that wait for an approval or a callback.</summary>
    Pending = 32,

    /// <summary>Jobs, and starting batches.</summary>
    Jobs = 64,

    /// <summary>The tenant's usage, limits, grants and secrets.</summary>
    Usage = 128,

    /// <summary>The automations with their switches and settings, the recipes, and the editor.</summary>
    Automations = 256,

    /// <summary>The events with their runs and effects, and retrying, dismissing and redelivering.</summary>
    Activity = 512,

    /// <summary>Secrets and webhooks with their forms, and the hosts that scripts can reach.</summary>
    Connections = 1024,

    /// <summary>All pages, including those that later releases add.</summary>
    All = -1,
}
