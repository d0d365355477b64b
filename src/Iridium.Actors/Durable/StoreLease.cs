namespace Iridium.Actors;

/// <summary>Which cluster a store belongs to, as the store has it: a node of the cluster says now and then that it is
/// there. What would happen without it is bad, but not the end: each program's journal refuses a second
/// writer.</summary>
/// <param name="Id">Of the store, drawn when it was made.</param>
/// <param name="Holder">A node of the cluster, as <see cref="DurableHost.AddressOf"/> writes it.</param>
/// <param name="Renewed">When it last said so.</param>
internal sealed record StoreLease(string Id, string Holder, DateTimeOffset Renewed)
{
    public static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(2);

    /// <summary>Of clusters that ended without a word the store is free after this time.</summary>
    private static readonly TimeSpan Duration = 3 * RenewInterval;

    /// <summary>Whether the cluster of these members may have the store.</summary>
    /// <param name="members">As <see cref="DurableHost.AddressOf"/> writes them.</param>
    public bool IsFor(IReadOnlyCollection<string> members, DateTimeOffset now) =>
        members.Contains(Holder) || now - Renewed > Duration
        // One port belongs to one process: the holder has ended, and a member has its place.
        || members.Any(member => PlaceOf(member) == PlaceOf(Holder));

    private static string PlaceOf(string node) => node[..node.LastIndexOf('#')];
}

/// <summary>Another cluster has the store.</summary>
internal sealed class StoreTakenException(string holder)
    : Exception($"the store belongs to another cluster, that of {holder[..holder.LastIndexOf('#')]}; "
        + "join it, or name another store in iridium.store.location");
