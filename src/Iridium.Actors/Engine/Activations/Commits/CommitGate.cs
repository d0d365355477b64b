using System.Collections.Immutable;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Holds an activation's effects while a commit is in flight. This is why an acknowledged call is never lost: its reply
/// leaves only after the store has the journal entries that caused it.
/// </summary>
/// <remarks>
/// A worker hands over an effect no earlier than the commit that contains its causes, and at most one commit is in
/// flight. So an effect can leave as soon as none is. If a commit fails, the activation ends, and its effects with it.
/// </remarks>
internal sealed class CommitGate
{
    /// <summary>Bounds the effects that gather while the store is slow.</summary>
    private const int MaxHeldSteps = 64;

    private readonly List<ProgramEffect> _held = [];
    private readonly List<ProgramEffect> _heldForNextCommit = [];
    private int _heldSteps;

    /// <summary>The commit that the store has not answered yet; null if there is none.</summary>
    public ProgramCommit? InFlight { get; private set; }

    /// <summary>The results of calls that the latest commit stores.</summary>
    public IReadOnlyList<(CallKey Key, CallResult Result)> Results { get; private set; } = [];

    public bool IsOpen => InFlight is null;

    /// <summary>Whether a reply waits for a commit that has not begun.</summary>
    public bool NeedsCommit => _heldForNextCommit.Count > 0;

    /// <summary>Whether the program must wait for the commit before it takes another step.</summary>
    public bool IsFull => _heldSteps >= MaxHeldSteps;

    public void Begin(ProgramCommit commit, IReadOnlyList<(CallKey Key, CallResult Result)> results)
    {
        Invariant.Require(IsOpen, "At most one commit is in flight.");
        InFlight = commit;
        Results = results;
        _held.AddRange(_heldForNextCommit);
        _heldForNextCommit.Clear();
    }

    /// <summary>Holds some effects until the next commit has succeeded, and returns the others.</summary>
    public ImmutableArray<ProgramEffect> HoldForNextCommit(
        ImmutableArray<ProgramEffect> effects,
        Func<ProgramEffect, bool> mustWait
    )
    {
        if (!effects.Any(mustWait))
            return effects;
        _heldForNextCommit.AddRange(effects.Where(mustWait));
        return effects.RemoveAll(mustWait.Invoke);
    }

    public void Hold(ImmutableArray<ProgramEffect> effects)
    {
        _held.AddRange(effects);
        _heldSteps += effects.IsEmpty ? 0 : 1;
    }

    /// <summary>Notes that the commit in flight has succeeded.</summary>
    public void Complete()
    {
        Invariant.Require(!IsOpen, "The store answers only a commit that is in flight.");
        InFlight = null;
        Results = [];
    }

    /// <summary>Lets all held effects leave, in order.</summary>
    public void Release(Action<ProgramEffect> perform)
    {
        Invariant.Require(IsOpen, "No effect leaves while the commit of its causes is in flight.");
        foreach (ProgramEffect effect in _held)
            perform(effect);
        Clear();
    }

    /// <summary>Forgets the held effects and the commit in flight.</summary>
    public void Clear()
    {
        InFlight = null;
        Results = [];
        _held.Clear();
        _heldSteps = 0;
    }
}
