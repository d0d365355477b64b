using Iridium.Actors.Records;

namespace Iridium.Actors;

/// <summary>A program as the store knows it.</summary>
/// <param name="Life">How often a node has taken it up.</param>
/// <param name="Home">The node where it lives, as <see cref="DurableHost.AddressOf"/> writes it; null while it
/// sleeps.</param>
/// <param name="Since">When it was spawned.</param>
/// <param name="Place">The alias of the node where it shall live; null for any.</param>
internal sealed record StoredProgram(
    string Name, Definition Definition, long Life, string? Home, string? Place, DateTimeOffset Since)
{
    /// <summary>Under which its records are stored: another program of the same name, later, has others.</summary>
    public string PersistenceId => $"{Name}/{Identity}";

    /// <summary>Drawn for this program.</summary>
    public string Identity => $"{new Guid(Definition.Id.Span):N}";
}
