namespace Iridium.Simulator;

/// <summary>The workloads and faults that every seed must have. Where a list is empty, each seed chooses.</summary>
internal sealed record Focus(string[] Workloads, Fault[] Faults)
{
    public static Focus None { get; } = new([], []);

    /// <summary>The options of the command line that ask for it, each after a space.</summary>
    public string Options =>
        string.Concat(Workloads.Select(name => $" --workload {name}").Concat(Faults.Select(one => $" --fault {one}")));
}
