namespace Iridium.Actors.Engine.Store;

/// <summary>For whom a transaction works: a tenant, several tenants that share it, or a task of the node.</summary>
internal sealed class SqlAccount
{
    private SqlAccount(object owner) => Owner = owner;

    /// <summary>The name of a tenant, an array of such names, a <see cref="NodeTask"/>, or one with a name.</summary>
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

    /// <summary>
    /// Returns the account of a task for one tenant. It waits neither behind that tenant's own transactions, nor behind
    /// the same task for other tenants.
    /// </summary>
    public static SqlAccount For(NodeTask task, string tenant) => new((task, tenant));

    public override string ToString() =>
        Tenants is [] ? $"the node's task {Owner}" : $"the tenant {string.Join(", ", Tenants.Distinct())}";
}
