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

    /// <summary>The list of runs, and each run with its result and output.</summary>
    Runs = 2,

    /// <summary>The events that wait, and discarding them.</summary>
    Events = 4,

    /// <summary>The groups of failures.</summary>
    Failures = 8,

    /// <summary>The list of programs, and each program with its variables, queries and actions.</summary>
    Programs = 16,

    /// <summary>The debugger, which shows source code and variables.</summary>
    Debugger = 32,

    /// <summary>Deployments, their source code and the editor.</summary>
    Deployments = 64,

    /// <summary>The calls that wait for an approval or a callback.</summary>
    Pending = 128,

    /// <summary>Jobs, and starting batches.</summary>
    Jobs = 256,

    /// <summary>The tenant's usage, limits, grants and secrets.</summary>
    Usage = 1024,

    /// <summary>Webhooks, with their recent deliveries.</summary>
    Webhooks = 2048,

    /// <summary>A customer's automations with their switches and settings, the recipes, and the editor.</summary>
    Automations = 4096,

    /// <summary>A customer's events with their runs and effects, and retrying, dismissing and redelivering.</summary>
    Activity = 8192,

    /// <summary>A customer's forms for secrets and webhooks, and the hosts that its scripts can reach.</summary>
    Connections = 16384,

    /// <summary>All pages, including those that later releases add.</summary>
    All = -1,
}
