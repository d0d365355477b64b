namespace Iridium.Actors.Engine.Activations;

/// <summary>What the parts of a node tell one of its <see cref="VmActor"/>s.</summary>
internal abstract record ActivationCommand
{
    public sealed record Passivate(Passivation Reason) : ActivationCommand;

    /// <inheritdoc cref="ActivationMachine.OnEvict"/>
    public sealed record Evict : ActivationCommand;

    /// <inheritdoc cref="ActivationMachine.OnDiscard"/>
    public sealed record Discard(ProgramStatus Status) : ActivationCommand;

    /// <inheritdoc cref="ActivationMachine.OnDrop"/>
    public sealed record Drop : ActivationCommand;

    /// <summary>The requests that follow this message wait until the program has tried the version.</summary>
    /// <param name="IsEager">Whether an idle program tries it at once, and not only when it next has work.</param>
    public sealed record Offer(OfferedVersion Version, bool IsEager) : ActivationCommand;

    /// <summary>The program's memory, worker or limits may have changed.</summary>
    public sealed record Continue : ActivationCommand;
}

/// <summary>A VmActor tells the NodeActor that its activation has ended.</summary>
/// <param name="IsRetired">Whether it stays, for the output of an unnamed script.</param>
/// <param name="IsInDoubt">Whether the program's row may name this node as its owner, now or later.</param>
internal sealed record ActivationEnded(ProgramId Program, object Address, bool IsRetired, bool IsInDoubt);

/// <summary>An activation on this node.</summary>
/// <param name="Address">Its <see cref="VmActor"/>.</param>
internal sealed record ActiveProgram(Activation Activation, object Address)
{
    public ProgramId Id => Activation.Id;

    public bool IsNamed => Id.Node is null;

    /// <summary>For an unnamed script: the sender and number of the request that has spawned it.</summary>
    public (long Sender, long Number)? SpawnedBy { get; init; }
}

/// <summary>A message that is sent when some work has been done.</summary>
internal sealed record Acknowledgement(object Address, object Message);
