using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// The place of one activation in its tenant's worker, which it takes before it is loaded. Whatever the worker or the
/// pool has to say reaches the activation's actor as a message.
/// </summary>
internal sealed class WorkerSeat(Activation activation, WorkerPool pool, RequestPermits permits, IActorRef actor)
    : IWorkerUser,
        IDisposable
{
    private Worker? _worker;
    private AnswerHandler? _handler;
    private volatile bool _isDisposed;

    /// <summary>The permit that the latest step has, or waits for; otherwise null.</summary>
    private RequestPermits.Permit? _permit;
    private volatile bool _isStepAnswered;

    /// <summary>The room of the large answers that the activation still holds. Any thread can change it.</summary>
    private ImmutableStack<IDisposable> _answers = [];

    /// <summary>The answer to a step.</summary>
    public sealed record Answered(WorkerResponse Response);

    /// <summary>A step has got its permit, so that the actor can <see cref="Send"/> it.</summary>
    public sealed record StepAdmitted(Step Step);

    public bool IsPinned => !activation.IsNamed;

    public bool NeedsJit => IsPinned && activation.Template.ProgramKind != ProgramKind.Interactive;

    public bool IsBusy { get; set; } = true;

    /// <summary>Whether the tenant's isolation or memory limit has changed since the activation began.</summary>
    public bool IsInWrongWorker => _worker is not null && _worker.Key != activation.Tenant.ProgramsWorker;

    /// <inheritdoc cref="IActivationHost.TakeSeat"/>
    public bool Take()
    {
        _worker ??= pool.Acquire(activation.Tenant.ProgramsWorker, this);
        // A worker that has failed to start says so in its answer to the first step.
        return _worker.Ready.IsCompleted || _worker.Lost.IsCompleted;
    }

    public void Send(Step step)
    {
        activation.Parking?.TrySetResult();
        activation.IsInSharedWorker = _worker!.Key!.Kind == IsolationKind.Shared;
        _handler ??= OnAnswer;
        // Nothing that runs in the node's own process can be blamed for ending a worker.
        _worker.Send(activation.Id.Tenant, step, _handler, isAlone: step.IsCautious && _worker.Key.IsProcess);
    }

    /// <summary>Sends a step with a permit of its tenant.</summary>
    /// <remarks>
    /// Like a call's, the permit lasts until the step is committed. If it ended with the answer, hundreds of commits
    /// would gather in one transaction, for which the other tenants wait on SQLite.
    /// </remarks>
    public void SendWithPermit(Step step)
    {
        ReleasePermit();
        _isStepAnswered = false;
        RequestPermits.Party party = activation.Tenant.Requests.Steps;
        permits.NotePresence(party);
        _permit = new RequestPermits.Permit(party, meter: null);
        Task starting = permits.StartAsync(_permit);
        if (starting.IsCompleted)
            Send(step);
        else
            starting.PipeTo(actor, success: () => new StepAdmitted(step));
    }

    public void Distrust(string reason)
    {
        if (_worker!.Key!.IsProcess)
            pool.Fail(_worker, reason);
        else
            throw new InvalidOperationException($"The runtime has a bug: {reason}.");
    }

    /// <summary>Frees the room of the answers so far, and their permit, because the store has taken them.</summary>
    public void ReleaseAnswers()
    {
        if (_isStepAnswered)
            ReleasePermit();
        while (ImmutableInterlocked.TryPop(ref _answers, out IDisposable? room))
            room.Dispose();
    }

    public void OnReady() => actor.Tell(new ActivationCommand.Continue(), ActorRefs.NoSender);

    public void Evict() => actor.Tell(new ActivationCommand.Evict(), ActorRefs.NoSender);

    public void OnLost(WorkerLost lost) => actor.Tell(lost, ActorRefs.NoSender);

    /// <inheritdoc cref="IActivationHost.LeaveSeat"/>
    public void Park()
    {
        activation.Parking = new TaskCompletionSource();
        Leave();
    }

    public void Dispose()
    {
        _isDisposed = true;
        activation.Parking?.TrySetResult();
        Leave();
    }

    private void Leave()
    {
        if (_worker is null)
            return;
        ReleasePermit();
        // Either this sees an answer that arrives now, or that answer sees the flag.
        Interlocked.MemoryBarrier();
        ReleaseAnswers();
        _worker.Notify(new WorkerNotice.Close(activation.Number));
        pool.Release(_worker, this);
        _worker = null;
    }

    private void ReleasePermit()
    {
        if (Interlocked.Exchange(ref _permit, null) is { } permit)
            permits.End(permit);
    }

    private void OnAnswer(WorkerResponse response, IDisposable? room)
    {
        _isStepAnswered = true;
        if (room is not null)
            ImmutableInterlocked.Push(ref _answers, room);
        if (_isDisposed)
            ReleaseAnswers();
        actor.Tell(new Answered(response), ActorRefs.NoSender);
    }
}
