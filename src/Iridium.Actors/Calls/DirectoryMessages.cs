using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors;

/// <summary>How the directories of the nodes find started programs, and agree on names.</summary>
internal static class DirectoryMessages
{
    /// <summary>What one node's directory asks another's; node actors pass it on.</summary>
    public interface IForDirectory : IIridiumMessage;

    /// <summary>Do you have this program? Answered with <see cref="Has"/>.</summary>
    public sealed record Find(string Program) : IForDirectory;

    /// <param name="Actor">Null if it runs elsewhere, or nowhere.</param>
    public sealed record Has(string Program, IActorRef? Actor, Pid Pid, string Hash, int Count) : IIridiumMessage;

    /// <summary>Start this program here: its name is free. Answered with <see cref="Taken"/>, and whoever wanted it by
    /// the program.</summary>
    public sealed record Take(CallMessages.Start Start, IActorRef Asker) : IForDirectory;

    /// <summary>The program is known here from now on, or was refused.</summary>
    public sealed record Taken(string Program) : IIridiumMessage;

    /// <summary>A search is over.</summary>
    /// <param name="Answers">Of all nodes that can be reached.</param>
    /// <param name="IsComplete">False if a node cannot, or did not answer: the program may be there.</param>
    /// <param name="IsDurable">The store was asked, and has it.</param>
    public sealed record Searched(
        string Program, ImmutableArray<(IActorRef Node, Has Answer)> Answers, bool IsComplete, bool IsDurable);

    /// <summary>The store has no program of this name.</summary>
    public sealed record NotDurable(string Program);

    /// <summary>A program of this node has ended.</summary>
    public sealed record Released(IActorRef Actor);

    /// <summary>A started program runs on this node.</summary>
    public sealed record Holds(string Program, IActorRef Actor, Pid Pid, string Hash);
}
