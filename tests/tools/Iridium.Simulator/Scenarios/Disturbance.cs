namespace Iridium.Simulator.Scenarios;

/// <summary>What ends after a commit.</summary>
internal enum Crash
{
    /// <summary>The worker in which the program runs.</summary>
    Worker,

    /// <summary>The program's node, before it learns that the commit has succeeded.</summary>
    Node,

    /// <summary>The program's node, a moment after it has learned that and has released the commit's effects.</summary>
    NodeAfterReply,
}

/// <summary>What happens to one run of a scenario. By default, nothing does.</summary>
internal sealed record Disturbance
{
    /// <summary>The number of the commit, from 1, that the crash follows; null for no crash.</summary>
    public int? CrashAfter { get; init; }

    public Crash Crash { get; init; }

    /// <summary>Whether programs leave memory whenever they can.</summary>
    public bool Passivates { get; init; }

    /// <summary>Returns the options of the command line that ask for it, each after a space.</summary>
    public string ToOptions() =>
        (CrashAfter is null ? "" : $" --crash-after {CrashAfter} --crash {Crash}") + (Passivates ? " --passivate" : "");
}
