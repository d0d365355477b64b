using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Actors;
using Iridium.Vm.Execution;

namespace Iridium.Node.Shell;

/// <summary>Gives a session's machine its slices, on the dispatcher of programs; the session itself is never
/// busy.</summary>
internal sealed class ReplVmActor : ReceiveActor, IWithTimers
{
    private readonly ReplVm _machine;
    private readonly PromptCalls _programs;

    // Whether a NextSlice is on its way; an evaluation must never have two of them.
    private bool _isScheduled;

    /// <summary>What waits for programs to be looked for.</summary>
    private ReplVmMessages.Typed? _typed;

    /// <summary>The machine whose call is under way.</summary>
    private Machine? _caller;

    /// <param name="node">The node actor, which knows programs.</param>
    public ReplVmActor(VmOptions options, IActorRef node)
    {
        _programs = new PromptCalls(Context.System, node, Context.Parent);
        IEngine engine = JitCompilation.EngineFor(Context.System, options);
        _machine = new ReplVm(options, engine, Guid.NewGuid(), new Random(), Now);
        Receive<ReplVmMessages.Typed>(OnTyped);
        Receive<Found>(OnFound);
        Receive<Answered>(OnAnswered);
        Receive<ReplVmMessages.Run>(run => Do(() => _machine.OnRun(run, Now)));
        Receive<ReplVmMessages.Stop>(OnStop);
        Receive<ReplVmMessages.Input>(input => Do(() => _machine.OnInput(input)));
        Receive<ReplVmMessages.GetState>(get => Do(() => _machine.OnGetState(get)));
        Receive<ReplVmMessages.Clear>(clear => Do(() => _machine.OnClear(clear)));
        Receive<ReplMessages.Complete>(typed => OnComplete(typed.Typed));
        Receive<NextSlice>(_ => OnNextSlice());
        Receive<Resume>(resume => Schedule(resume.After));
    }

    /// <summary>The session sends it back when it has shown all before: so a screen that stands still holds up a
    /// program that prints.</summary>
    public sealed record Resume(TimeSpan After);

    /// <param name="Programs">Names in the text that programs have.</param>
    private sealed record Found(ReplVmMessages.Typed Typed, ImmutableArray<string> Programs);

    private sealed record Answered(Machine Caller, Task<object?> Answer);

    public ITimerScheduler Timers { get; set; } = null!;

    private static ClockReading Now => new(Context.System.Scheduler.MonotonicClock, Context.System.Scheduler.Now);

    public static Props Props(VmOptions options, IActorRef node) =>
        Akka.Actor.Props.Create(() => new ReplVmActor(options, node)).WithDispatcher(JitCompilation.Dispatcher);

    private void OnTyped(ReplVmMessages.Typed typed)
    {
        ImmutableArray<string> names = _machine.UnknownNames(typed);
        if (names.IsEmpty)
        {
            Do(() => _machine.OnTyped(typed, [], Now));
            return;
        }
        _typed = typed;
        _programs.Find(names).PipeTo(Self, success: programs => new Found(typed, programs));
    }

    private void OnFound(Found found)
    {
        // It may have been stopped meanwhile.
        if (_typed != found.Typed) return;
        _typed = null;
        Do(() => _machine.OnTyped(found.Typed, found.Programs, Now));
    }

    private void OnStop(ReplVmMessages.Stop stop)
    {
        if (_typed?.Evaluation == stop.Evaluation)
        {
            _typed = null;
            Context.Parent.Tell(new ReplVmMessages.Ended(stop.Evaluation, default, null));
        }
        Do(() => _machine.OnStop(stop));
    }

    private void OnAnswered(Answered answered)
    {
        if (_caller != answered.Caller) return;
        _caller = null;
        if (_machine.Caller != answered.Caller) return;
        _programs.Answer(answered.Answer);
        RunPending(TimeSpan.Zero);
    }

    private void OnComplete(string typed)
    {
        ImmutableArray<string> known = _machine.Complete(typed);
        if (known.IsEmpty && typed.IndexOf('.') > 0)
            _programs.Complete(typed).PipeTo(Sender, Self, names => new ReplMessages.Completed(names));
        else Sender.Tell(new ReplMessages.Completed(known));
    }

    private void Do(Action action)
    {
        action();
        RunPending(TimeSpan.Zero);
    }

    private void OnNextSlice()
    {
        _isScheduled = false;
        RunPending(_machine.Slice(Now));
    }

    private void RunPending(TimeSpan wait)
    {
        foreach (object reply in _machine.Replies) Context.Parent.Tell(reply);
        bool hasReplied = _machine.Replies.Count > 0;
        _machine.Replies.Clear();
        if (_machine.Caller is { } caller && caller != _caller)
        {
            _caller = caller;
            IActorRef self = Self;
            _programs.Call(caller)
                .ContinueWith(answer => self.Tell(new Answered(caller, answer)), TaskScheduler.Default);
        }
        if (!_machine.IsRunning || _isScheduled) return;
        _isScheduled = true;
        if (hasReplied) Context.Parent.Tell(new Resume(wait));
        else Schedule(wait);
    }

    private void Schedule(TimeSpan wait)
    {
        if (wait > TimeSpan.Zero) Timers.StartSingleTimer("pause", NextSlice.Instance, wait);
        else Self.Tell(NextSlice.Instance);
    }
}
