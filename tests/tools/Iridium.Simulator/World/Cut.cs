namespace Iridium.Simulator.World;

/// <summary>
/// A fault of the network between two groups of machines. It goes by alias, so a restarted node returns to it.
/// </summary>
internal sealed class Cut(string[] from, string[] to)
{
    /// <summary>Whether packets still pass from the second group to the first.</summary>
    public bool IsOneWay { get; init; }

    /// <summary>Whether a firewall refuses connections, as the host of a process that has ended does.</summary>
    public bool IsRefusing { get; init; }

    public IEnumerable<string> Ends => from.Concat(to);

    public bool Blocks(SimulatedNode sender, SimulatedNode receiver) =>
        (from.Contains(sender.Alias) && to.Contains(receiver.Alias))
        || (!IsOneWay && to.Contains(sender.Alias) && from.Contains(receiver.Alias));

    public override string ToString() =>
        $"{(IsRefusing ? "a firewall refuses" : "the network drops")} packets {(IsOneWay ? "from" : "between")} "
        + $"{string.Join(", ", from)} {(IsOneWay ? "to" : "and")} {string.Join(", ", to)}";
}
