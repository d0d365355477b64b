using Google.Protobuf;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Tracebacks;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Workers;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Runs;

/// <summary>Collects the runs of one activation that have started, changed or ended since its latest commit.</summary>
internal sealed class RunLog(ProgramRuntime runtime)
{
    /// <summary>No fuel pays for reading the arguments and the result of a call, so large ones are not shown.</summary>
    private const int MaxPreviewedBytes = 16 << 10;

    /// <summary>Keeps the stored record of a run small, whatever the size of its input or error.</summary>
    private const int MaxMessage = 300;

    /// <summary>Leaves room for several frames, but bounds what is stored for each failed run.</summary>
    private const int MaxTraceback = 2000;

    /// <summary>A timer costs little fuel, and its row must not make a commit that other tenants wait for.</summary>
    private const int MaxUntaken = 500;

    /// <summary>The same for the arguments that runs keep. Each failed send can have megabytes.</summary>
    private const int MaxUntakenBytes = 1 << 20;

    /// <summary>The calls in progress. One that is missing is older than the snapshot, and may be listed.</summary>
    private readonly Dictionary<long, (long OutputStart, bool IsListed)> _started = [];

    private readonly OrderedDictionary<long, ProgramRun> _changed = [];

    /// <summary>The unlisted timers and sends that have started or arrived since the latest commit.</summary>
    private readonly Dictionary<long, Call> _unlisted = [];

    /// <summary>The calls that were queued when the replay ended, and have not started.</summary>
    private readonly HashSet<long> _inherited = [];

    /// <summary>Why other programs do not take the sends of this one, by their names.</summary>
    private readonly Dictionary<string, string> _obstacles = [];

    private readonly long _restoredOutputEnd = runtime.Output.End;
    private Call? _running;
    private long _untakenBytes;

    /// <summary>No later send has been listed as waiting, by this activation or by an earlier one.</summary>
    private long _latestListedSend = runtime.Host.Schedule.Messages;

    /// <inheritdoc cref="Step.ListsAllRuns"/>
    public bool ListsAll { get; set; }

    /// <summary>Whether the program must pause until its next commit has been taken.</summary>
    public bool IsFull => (_changed.Count >= MaxUntaken || _untakenBytes >= MaxUntakenBytes) && runtime.NeedsCommit;

    public static ProgramRun Describe(ProgramRuntime program, Call call, long outputStart)
    {
        var cause = new RunCause { Function = Excerpt.Of(call.Function), Trigger = "Timer" };
        cause.Subject = program.Host.Events.Subject;
        if (call.Sender != 0)
            (cause.Trigger, cause.Call) = (call.Event is null ? "Call" : "Event", Excerpt.Of($"{call.Key}"));
        // A task has no arguments any more, but the store keeps the cause that it has got first.
        PythonMachine machine = program.Current.Python;
        if (call is { Event: null, Arguments.Length: > 0 and <= MaxPreviewedBytes })
            cause.Input = Excerpt.Of(new CallPreview(machine).Arguments(call.Arguments.Memory), MaxMessage);
        else if (call is { Event: not null, Arguments.IsEmpty: false })
            ReadEvent(machine, call, cause);
        return new ProgramRun(
            ProgramRun.KeyOf(call),
            cause,
            program.Execution.Service.ArrivalOf(call) ?? program.Now,
            outputStart
        )
        {
            Call = CanBeRedelivered(call) ? ProgramRun.Keep(call, call.IsInternal).ToByteArray() : null,
            CallBytes = KeptBytes(call),
            HandlerRun = call.HandlerRun,
        };
    }

    /// <summary>Returns the run of a timer that has not started.</summary>
    public static ProgramRun Describe(ProgramRuntime program, ScheduledCall timer) =>
        Describe(program, timer.Call, outputStart: 0) with
        {
            DueAt = program.Journal.Clock.ToWall(timer.Due),
            Target = timer.Program.Length > 0 ? timer.Program : null,
            Call = null,
        };

    /// <summary>Returns the argument of a handler's call, which is unbound if the event cannot be read.</summary>
    public static Value EventOf(Call call) =>
        CallPreview.PositionalOf(CallPreview.Read(call.Arguments.Memory).Ref).FirstOrDefault();

    public static ProgramRun End(ProgramRuntime program, ProgramRun run, Call call, CallResult result)
    {
        RunStatus status =
            result.Failure == 0 ? RunStatus.Succeeded
            : result.Type == CallResult.Cancelled ? RunStatus.Cancelled
            : RunStatus.Failed;
        return run with
        {
            Status = status,
            IsObserved = status == RunStatus.Failed && !call.IsUnobserved,
            HoldsEvents = status == RunStatus.Failed && call.Event is { IsSerial: true },
            EndedAt = program.Now > run.StartedAt ? program.Now : run.StartedAt,
            OutputEnd = program.Output.PrintedEnd,
            Outcome =
                result.Failure != 0 ? Excerpt.Of(result.Message, MaxMessage)
                : result.Value.Length > MaxPreviewedBytes ? "…"
                : program.Current.Preview.Value(result.Value.Memory),
            Traceback = Excerpt.Of(result.Traceback, MaxTraceback),
            Call = result.Failure == 0 ? null : run.Call,
        };
    }

    public static ProgramFailure FailureOfSend(string function, string outcome, DateTimeOffset at) =>
        new(at, "", "Undelivered", $"It has sent a call of {function}(). {outcome}", "");

    public static string OutcomeOfSend(Failed refusal) =>
        Excerpt.Of(
            $"{(refusal.MayHaveRun() ? "It may have run." : "It was not delivered.")} {refusal.Message}",
            MaxMessage
        );

    /// <summary>Returns the run of a background task that has failed.</summary>
    public static ProgramRun OfTask(long key, ProgramFailure failure) =>
        new(key, new RunCause { Trigger = "Task", Function = Excerpt.Of(failure.Function) }, failure.Time, 0)
        {
            Status = RunStatus.Failed,
            EndedAt = failure.Time,
            OutputEnd = 0,
            Outcome = Excerpt.Of(failure.Message, MaxMessage),
            Traceback = Excerpt.Of(failure.Traceback, MaxTraceback),
        };

    /// <summary>Notes that a call has been accepted. The next commit lists a send that has not ended by then.</summary>
    /// <remarks>Its sender is done with it, so the end of this program would lose it without a run.</remarks>
    public void Accept(Call call)
    {
        if (runtime.IsLive && IsSend(call))
            _unlisted[ProgramRun.KeyOf(call)] = call;
    }

    /// <summary>Notes the calls that the replay has left in the queue.</summary>
    /// <remarks>
    /// A start is no record. So an earlier activation can have listed any of them as running, and it would stay so.
    /// </remarks>
    public void InheritQueue() =>
        _inherited.UnionWith(runtime.Inbox.Queued.Where(call => call.Event is null).Select(ProgramRun.KeyOf));

    /// <summary>Notes that an accepted call will never start.</summary>
    public void Drop(Call call, CallResult result)
    {
        if (!runtime.IsLive || !(_inherited.Remove(ProgramRun.KeyOf(call)) || IsSend(call)))
            return;
        _unlisted.Remove(ProgramRun.KeyOf(call));
        Put(End(runtime, DescribeQueued(call), call, result));
    }

    public void Start(Call call)
    {
        long key = ProgramRun.KeyOf(call);
        bool hasRow = call.Event is not null || call.Run != 0 || (IsSend(call) && !_unlisted.ContainsKey(key));
        bool isListed = _inherited.Remove(key) || ListsAll || hasRow || !runtime.IsLive;
        _started[key] = (runtime.Output.PrintedEnd, isListed);
        if (call.Run != 0)
            _changed.Remove(key);
        else if (!isListed && CanBeRedelivered(call))
            _unlisted[key] = call;
        // After a pause, a timer's due time would place its effects before events that came earlier than they did.
        if (Report(call, hasFailed: false) is { } run && call.Due > 0 && runtime.IsLive && runtime.Now > run.StartedAt)
            _changed[key] = run with { StartedAt = runtime.Now };
    }

    public void Finish(Call call, CallResult result)
    {
        _unlisted.Remove(ProgramRun.KeyOf(call), out Call? whole);
        if (Report(whole ?? call, hasFailed: result.Failure != 0) is { } run)
            Put(End(runtime, run, call, result));
        _started.Remove(ProgramRun.KeyOf(call));
        if (_running is not null && ProgramRun.KeyOf(_running) == ProgramRun.KeyOf(call))
            _running = null;
    }

    /// <summary>Notes that a timer has been set, or has been removed before its start.</summary>
    /// <remarks>
    /// Each such change is a record, or follows a recorded reading of the clock. So a replay repeats only those that a
    /// commit has written, and writing them again would bring back a run that has been pruned.
    /// </remarks>
    public void Note(ScheduledCall timer, RunStatus status, string reason)
    {
        if (timer.Call.Run == 0 || !runtime.IsLive)
            return;
        _changed[timer.Call.Run] = Describe(runtime, timer) with
        {
            Status = status,
            EndedAt = status == RunStatus.Waiting ? null : runtime.Now,
            Outcome = Excerpt.Of(reason, MaxMessage),
        };
    }

    /// <summary>Notes a send that has not been delivered. It is listed if it was a timer, or has to wait.</summary>
    /// <param name="isEarly">Whether it is among the first sends. Hundreds of thousands can wait behind those.</param>
    public void Send(ScheduledCall message, bool isEarly = false)
    {
        string? obstacle = _obstacles.GetValueOrDefault(message.Program);
        if (!isEarly && runtime.Host.Schedule.Outgoing.Count > MaxUntaken && message.Call.Run == 0 && runtime.IsLive)
            return;
        if (!runtime.IsLive || obstacle is not null)
            _latestListedSend = Math.Max(_latestListedSend, message.Number);
        if (runtime.IsLive && message.Call.Cancels == 0 && (message.Call.Run != 0 || obstacle is not null))
            Put(DescribeSend(message) with { Outcome = obstacle ?? "", Call = null });
    }

    /// <summary>Notes that another program takes no sends for now.</summary>
    public void Hold(string target, string reason)
    {
        foreach (var message in runtime.Host.Schedule.Outgoing.Take(MaxUntaken).Where(one => one.Program == target))
        {
            _obstacles[target] = Excerpt.Of(reason, MaxMessage);
            Send(message, isEarly: true);
            runtime.Journal.RequireEntry();
        }
    }

    /// <summary>Notes that a send has been accepted, or never will be.</summary>
    public void Deliver(ScheduledCall message, IResponse response)
    {
        _obstacles.Remove(message.Program);
        bool mayBeListed = message.Call.Run != 0 || message.Number <= _latestListedSend;
        if (message.Call.Cancels != 0 || !(mayBeListed || response is Failed))
            return;
        ProgramRun run = DescribeSend(message) with { EndedAt = runtime.Now };
        Put(
            response is Failed failure
                ? run with
                {
                    Status = RunStatus.Failed,
                    Outcome = OutcomeOfSend(failure),
                }
                : run with
                {
                    Status = RunStatus.Succeeded,
                    Call = null,
                    IsUpdate = message.Call.Run == 0,
                }
        );
    }

    /// <summary>Forgets the calls of a program that has ended. The store cancels their runs and its timers'.</summary>
    public void Clear()
    {
        if (runtime.Execution.Service.InitializationFailure is { } failure)
        {
            foreach (Call call in runtime.Inbox.Queued)
                Drop(call, failure);
        }
        ListUnfinished();
        _started.Clear();
        _running = null;
    }

    /// <summary>Has the next commit write which call runs now, and that the previous one waits.</summary>
    /// <remarks>
    /// A replay must end with this. The store may have its last call as running, and would never learn that it waits.
    /// </remarks>
    public void NoteRunningCall()
    {
        Call? running = runtime.IsIdle || runtime.Execution.HasEnded ? null : runtime.RunningCall;
        if (ReferenceEquals(running, _running))
            return;
        // Only one call runs at a time, so the thousands that may wait cost a commit nothing.
        if (_running is not null && Report(_running, hasFailed: false) is { } previous)
            _changed[previous.Key] = previous with { Status = RunStatus.Waiting };
        if (running is not null && Report(running, hasFailed: false) is { } run)
            _changed[run.Key] = run with { Status = RunStatus.Running };
        _running = running;
    }

    /// <summary>Returns the runs for the next commit, in the order of their starts.</summary>
    public ProgramRun[] Take()
    {
        ListUnfinished();
        NoteRunningCall();
        ProgramRun[] taken = _changed.Count == 0 ? [] : [.. _changed.Values];
        _changed.Clear();
        _untakenBytes = 0;
        return taken;
    }

    private static bool CanBeRedelivered(Call call) =>
        call is { Function: not "", Event: null, CallMode: not CallMode.Call, Arguments.IsEmpty: false };

    private static int KeptBytes(Call call) =>
        call is { Event: null, CallMode: not CallMode.Call } ? Math.Max(call.Arguments.Length, call.ArgumentBytes) : 0;

    /// <summary>Returns whether a program or a client has sent a call, and does not wait for its result.</summary>
    private static bool IsSend(Call call) => call.Sender != 0 && CanBeRedelivered(call);

    private void Put(ProgramRun run)
    {
        _changed[run.Key] = run;
        _untakenBytes += run.Call?.Length ?? 0;
    }

    /// <remarks>If one of these failed in a later activation, nothing but its row would have its arguments.</remarks>
    private void ListUnfinished()
    {
        foreach ((long key, Call call) in _unlisted)
        {
            if (_started.TryGetValue(key, out (long OutputStart, bool IsListed) started))
            {
                _started[key] = started with { IsListed = true };
                Report(call, hasFailed: false);
            }
            else
                Put(DescribeQueued(call) with { Call = null });
        }
        _unlisted.Clear();
    }

    /// <summary>Returns the run of a send that has not started here. It is like that of a due timer.</summary>
    private ProgramRun DescribeQueued(Call call)
    {
        ProgramRun run = Describe(runtime, call, runtime.Output.PrintedEnd);
        return run with { StartedAt = DateTimeOffset.FromUnixTimeMilliseconds(call.At), DueAt = run.StartedAt };
    }

    private ProgramRun DescribeSend(ScheduledCall message)
    {
        ProgramRun run = Describe(runtime, message.Call, outputStart: 0) with { Target = message.Program };
        if (message.Call.Run != 0)
            return run;
        run.Cause.Trigger = "Send";
        return run with { Key = ProgramRun.KeyOf(number: message.Number) };
    }

    private static void ReadEvent(PythonMachine machine, Call call, RunCause cause)
    {
        Value given = EventOf(call);
        (cause.EventType, cause.Subject, cause.EventId) = (TextOf("type"), TextOf("subject"), TextOf("id"));
        cause.Input = given.IsBound ? ValuePreview.Of(machine.Values, CallPreview.FieldOf(given, "data")) : "";

        string TextOf(string name) => Excerpt.Of(CallPreview.FieldOf(given, name).String ?? "", MaxMessage);
    }

    /// <summary>Has the next commit write a run, unless it is unlisted or an earlier commit has written it.</summary>
    private ProgramRun? Report(Call call, bool hasFailed)
    {
        long key = ProgramRun.KeyOf(call);
        (long outputStart, bool isListed) = _started.GetValueOrDefault(key, (_restoredOutputEnd, true));
        if (!(isListed || hasFailed) || !runtime.Journal.IsAtEnd)
            return null;
        if (!_changed.TryGetValue(key, out ProgramRun? run))
            Put(run = Describe(runtime, call, outputStart));
        return run;
    }
}
