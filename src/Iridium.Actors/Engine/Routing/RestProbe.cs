using Akka.Actor;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// Asks a node's actors whether they are at rest, so that a test may move the programs' clock. Each actor keeps the
/// probe until it has no work left. It is thread-safe.
/// </summary>
/// <remarks>
/// An actor that has answered can get work from one that has not. So each also says whether it has acted since the
/// previous probe, and only a probe that finds no action proves rest, as in Dijkstra's termination detection. A new
/// source of work needs a <see cref="RestWatch"/>, and a <see cref="Visit"/> by the probe.
/// </remarks>
internal sealed class RestProbe : INoSerializationVerificationNeeded
{
    /// <summary>Those who have not answered, each with its work if it has named that.</summary>
    private readonly Dictionary<object, string?> _awaited = [];
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Answered => _answered.Task;

    public bool HasFoundAction { get; private set; }

    /// <summary>When the first timer of the programs in memory is due.</summary>
    public DateTimeOffset NextWakeUp { get; private set; } = DateTimeOffset.MaxValue;

    /// <summary>Returns what the probe still waits for, in sentences.</summary>
    public string[] ListWork()
    {
        lock (_awaited)
            return [.. _awaited.Values.OfType<string>()];
    }

    /// <remarks>An actor that passes the probe on must do so before it answers.</remarks>
    public void Visit(IEnumerable<IActorRef> actors)
    {
        lock (_awaited)
        {
            foreach (IActorRef actor in actors)
            {
                _awaited.Add(actor, null);
                actor.Tell(this, ActorRefs.NoSender);
            }
        }
    }

    public void NoteWork(object actor, string work)
    {
        lock (_awaited)
        {
            if (_awaited.ContainsKey(actor))
                _awaited[actor] = work;
        }
    }

    public void Answer(object actor, bool hasActed, DateTimeOffset? wakeUp = null)
    {
        lock (_awaited)
        {
            if (!_awaited.Remove(actor))
                return;
            HasFoundAction |= hasActed;
            if (wakeUp < NextWakeUp)
                NextWakeUp = wakeUp.Value;
            if (_awaited.Count == 0)
                _answered.SetResult();
        }
    }
}

/// <summary>One actor's side of the <see cref="RestProbe"/>s.</summary>
internal struct RestWatch
{
    private bool _isQuiet;

    /// <summary>The probe that waits for this actor. Outside tests there is never one.</summary>
    public RestProbe? Probe { get; set; }

    /// <summary>Notes something that may have given work to another actor, or changed the store.</summary>
    public void NoteAction() => _isQuiet = false;

    /// <summary>Call this after each message while there is a <see cref="Probe"/>.</summary>
    /// <param name="work">A sentence that says what the actor is doing; null if it is at rest.</param>
    public void Report(IActorRef self, string? work, DateTimeOffset? wakeUp = null)
    {
        if (work is not null)
        {
            Probe!.NoteWork(self, work);
            return;
        }
        Probe!.Answer(self, hasActed: !_isQuiet, wakeUp);
        Probe = null;
        _isQuiet = true;
    }
}
