namespace Iridium.Actors.Engine.Store;

/// <summary>For whom a transaction works: a tenant, several tenants that share it, or a task of the node.</summary>
internal sealed class SqlAccount
{
    private SqlAccount(object owner) => Owner = owner;

    /// <summary>The name of a tenant, an array of such names, or a <see cref="NodeTask"/>.</summary>
    public object Owner { get; }

    /// <summary>The tenant of each part; none for a task of the node.</summary>
    public string[] Tenants => Owner as string[] ?? (Owner is string tenant ? [tenant] : []);

    /// <summary>Whether its transactions wait for turns. The parts of a shared one have had theirs.</summary>
    public bool TakesTurns => Owner is not (string[] or NodeTask.Lease);

    public static implicit operator SqlAccount(string tenant) => new(tenant);

    public static implicit operator SqlAccount(NodeTask task) => new(task);

    /// <param name="tenants">The tenant of each part. The parts must have had their turns in a fair queue.</param>
    public static implicit operator SqlAccount(string[] tenants) => new(tenants);

    /// <summary>Returns the account of work that concerns either one tenant or, if that is null, all.</summary>
    public static SqlAccount Of(string? tenant, NodeTask forAll) => new(tenant ?? (object)forAll);

    public override string ToString() =>
        Owner is NodeTask task ? $"the node's task {task}" : $"the tenant {string.Join(", ", Tenants.Distinct())}";
}
