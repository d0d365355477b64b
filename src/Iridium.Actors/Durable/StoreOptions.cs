using System.ComponentModel.DataAnnotations;

namespace Iridium.Actors;

/// <summary>Where durable programs are kept, and what of them. All nodes of a cluster must name the same
/// store.</summary>
public sealed record StoreOptions
{
    /// <summary>A file for SQLite, which serves the nodes of one machine; or <c>Host=…;Database=…</c>, as Npgsql has
    /// it, for PostgreSQL. Empty: this node runs no durable programs.</summary>
    public string Location { get; set; } = "";

    /// <summary>How long a program that waits for a line, and whose output nobody follows, stays in memory.</summary>
    [LengthOfTime]
    public TimeSpan SleepAfter { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a program that runs is saved: when its node dies, it computes again what it did since. Large
    /// ones are saved more seldom, so that each writes a megabyte a second at most.</summary>
    [LengthOfTime]
    public TimeSpan SaveInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How far back the debugger can go in a program. What is older is deleted while the program
    /// runs.</summary>
    [LengthOfTime]
    public TimeSpan HistoryAge { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>How many bytes of snapshots and records are kept for that, for each program.</summary>
    [Range(0, int.MaxValue)]
    public int HistoryBytes { get; set; } = 4 << 20;

    /// <summary>How long a program that has ended keeps its name, its result and its history.</summary>
    [LengthOfTime]
    public TimeSpan KeepEnded { get; set; } = TimeSpan.FromDays(1);
}
