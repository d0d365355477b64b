namespace Iridium.Actors;

/// <summary>How a program is used.</summary>
public enum ProgramKind
{
    /// <summary>It runs its script once, from top to bottom, and ends. A spawned script runs this way.</summary>
    OneShot = 0,

    /// <summary>It runs its top-level code once, then serves calls of its functions.</summary>
    Service = 1,

    /// <summary>It runs what is typed at a prompt.</summary>
    Interactive = 2,
}
