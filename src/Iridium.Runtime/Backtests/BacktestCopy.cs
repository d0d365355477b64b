using System.IO.Hashing;
using System.Text;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Events;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Hooks;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Backtests;

/// <summary>Stands in for the outside world of one instance in a backtest, and notes what the instance does.</summary>
/// <remarks>
/// A request is decided while the program makes it, because only then does the stack show whether its answer is used.
/// The program must not be changed at that point, so the answer is delivered with the request's effect.
/// </remarks>
/// <param name="run">As in <see cref="RecordedAnswer.Run"/>.</param>
internal sealed class BacktestCopy(BacktestCluster cluster, SubjectTrace subject, string run) : IRequestTracker
{
    private const int MaxError = 500;

    /// <summary>The lines of output that a timeline shows for one run.</summary>
    private const int MaxPrints = 10;

    /// <summary>The events that have not been handled yet, by the idempotency keys of their calls.</summary>
    private readonly Dictionary<string, (string Type, string Trigger, int Bytes)> _events = [];
    private readonly Queue<Action> _replies = [];
    private readonly List<StoredEntry> _entries = [];
    private readonly List<int> _uncommittedFailures = [];

    /// <summary>The requests whose real counterparts were interrupted, and will never have an answer.</summary>
    private readonly List<(long Number, string Function, DateTimeOffset At)> _unanswered = [];
    private ProgramRuntime _program = null!;
    private long _journalBytes;
    private int _prints;
    private bool _isSuspended;

    public bool IsHalted => _isSuspended || subject.StoppedAt is not null;

    /// <summary>Whether it is an event's own instance that has ended, or that only a retry could continue.</summary>
    public bool IsFinished =>
        IsPlain
        && (
            IsHalted
            || _program.Execution.HasEnded
            || _program is { Execution.Failures.Count: > 0, IsIdle: true, NextWakeUp: null }
        );

    /// <summary>The memory that it is counted with.</summary>
    public long Bytes { get; private set; }

    private string Name => _program.Context.Id.Name;

    private bool IsPlain => run.Length > 0;

    public void Follow(ProgramRuntime program)
    {
        _program = program;
        program.Track(this, includesMessages: false);
    }

    public void Expect(EventRoute route, StoredEvent published)
    {
        // The id of an occurrence has the name of its handler.
        string trigger = published.IsOccurrence ? $"{published.Time}" : $"{published.Type} {published.Id}";
        _events[route.IdempotencyKey] = (published.Type, trigger, published.CalculateSize());
        cluster.Hold(published.CalculateSize());
    }

    /// <summary>Keeps what a node would store, so that the debugger can replay a failure.</summary>
    public void Commit()
    {
        NoteOutput();
        if (!IsPlain && _program.Execution.Failures.Count <= subject.History.ClosedFailures)
            _program.Host.Events.CloseFailures();
        if (!_program.NeedsCommit && _uncommittedFailures.Count == 0)
            return;
        RuntimeCommit commit = _program.DiscardCommit();
        if (commit.Entry is { } entry && _journalBytes <= DraftFailure.MaxJournalBytes)
        {
            _journalBytes += entry.Length;
            _entries.Add(new StoredEntry(commit.SequenceNr, cluster.Now, entry));
        }
        foreach (int index in _uncommittedFailures.Where(_ => _journalBytes <= DraftFailure.MaxJournalBytes))
        {
            TracedFailure failure = subject.Failures[index];
            var journal = new StoredHistory([], [.. _entries]) { LastSequence = commit.SequenceNr };
            subject.Failures[index] = failure with { Description = failure.Description with { History = journal } };
        }
        _uncommittedFailures.Clear();
        long before = Bytes;
        Bytes = _program.EstimateBytes() + _journalBytes;
        cluster.Hold(Bytes - before);
    }

    /// <returns>False for an effect that stays within the cluster.</returns>
    public bool TryPerform(ProgramEffect effect)
    {
        switch (effect)
        {
            case ProgramEffect.Send send when send.Program == Name:
            case ProgramEffect.CallHost { Request: HostCallRequest.Link }:
                return false;
            case ProgramEffect.Send { Invoke.Mode: CallMode.OneWay } send:
                _program.CompleteMessage(send.Number, new Accepted(), cluster.Now);
                return true;
            case ProgramEffect.Send or ProgramEffect.CallHost:
                while (_replies.TryDequeue(out Action? reply))
                    reply();
                return true;
            default:
                return false;
        }
    }

    public void CallStarted(Call call)
    {
        if (IsHalted)
            return;
        NoteOutput();
        _prints = 0;
        string cause = _events.TryGetValue(call.IdempotencyKey, out var published) ? published.Type : "timer";
        cluster.Note(subject, BacktestStepKind.Run, $"{cause}: {call.Function}()");
    }

    public void CallFinished(Call? call, CallResult result)
    {
        NoteOutput();
        _events.Remove(call?.IdempotencyKey ?? "", out var published);
        cluster.Hold(-published.Bytes);
        if (!IsHalted && _program.Context.IsAsk && published.Type is { } type && result.Failure == 0)
            result = NoteAnswer(type, published.Trigger, result);
        if (IsHalted || result.Failure == 0 || result.Type == CallResult.Cancelled || call?.CallMode == CallMode.Call)
            return;
        if (call is null)
            cluster.Note(subject, BacktestStepKind.Run, "the top-level code");
        Fail(published.Trigger ?? "", result);
        _isSuspended = call is null;
    }

    public void TaskFailed(string function, CallResult result)
    {
        if (!IsHalted)
            Fail(trigger: "", result);
    }

    public void Requested(OutsideRequest request)
    {
        HostCallRequest? blocking = request.Pending is null ? null : _program.Host.Request;
        if (IsHalted || request.IsCancellation || request.Program == Name || blocking is HostCallRequest.Link)
            return;
        NoteOutput();
        var summary = new RequestSummary(request, cluster.Settings.Functions);
        bool isReadOnly =
            request.HostFunction is { Target: null } && cluster.Settings.ReadOnly.Contains(request.Function);
        if (_program.Context.IsAsk && !isReadOnly)
        {
            _replies.Enqueue(() =>
                Complete(request, EventGate.Forbid($"call {request.Function}(), which is not read-only"))
            );
            return;
        }
        RecordedAnswer? recorded = subject.Take(summary.Key, cluster.IsFirst ? run : null);
        if (recorded is not null && recorded.SignatureHash != summary.SignatureHash && !NeedsNoAnswer(request))
            recorded = Fit(recorded, request);
        string text = summary.ToText(_program.Current);
        if (isReadOnly || request.IsLookup)
            cluster.Note(subject, BacktestStepKind.Read, isReadOnly && recorded is null ? $"today's {text}" : text);
        else
            NoteEffect(text, summary.Key, summary.Function, summary.ListArguments(_program.Current, blocking));
        cluster.LacksInput |= request.Program.Split('/')[0] == _program.Context.Template.Deployment;
        if (request.IsMessage)
            return;
        if (recorded is { Result: null, IsOpen: false })
            _unanswered.Add((request.Number, summary.Function, cluster.Now));
        if (blocking is HostCallRequest.Publish publish && recorded is not { Result.Type.Length: > 0 })
            _replies.Enqueue(() => Complete(request, HostResults.Serve(() => Publish(publish, summary.Key, recorded))));
        else if (recorded is not null)
            _replies.Enqueue(() => Repeat(request, recorded));
        else if (isReadOnly)
            ReadToday(request, summary.Key);
        else if (subject.Today.TryGetValue(summary.Key, out HostResultData? rejection))
            _replies.Enqueue(() => Complete(request, rejection));
        else
            List(request, summary);
    }

    /// <summary>Notes a hook's answer as its effect. The node checks it as it does a request's arguments.</summary>
    /// <returns>The result, or the failure that the node has found.</returns>
    private CallResult NoteAnswer(string type, string ask, CallResult result)
    {
        string text = _program.Current.Describe(result);
        if (text == "None")
            return result;
        if (result.CalculateSize() > AskOutcome.MaxAnswerBytes)
            return AskOutcome.TooLarge;
        byte[] value = result.Value.ToByteArray();
        var key = new Guid(XxHash128.Hash([.. Encoding.UTF8.GetBytes(type), .. value]));
        if (subject.Today.TryGetValue(key, out HostResultData? rejection))
            return CallResult.Raised(rejection.Type, rejection.Message);
        cluster.AddListed(new WantedRead(subject.History.Name, Name, key, new(type, value)) { IsAnswer = true });
        NoteEffect($"answers {text}", key, type, new() { [""] = (XxHash3.HashToUInt64(value), text) }, ask);
        return result;
    }

    private void NoteEffect(
        string text,
        Guid key,
        string function,
        Dictionary<string, (ulong Hash, string Text)> arguments,
        string? ask = null
    )
    {
        cluster.Note(subject, BacktestStepKind.Effect, text);
        subject.Effects.Add(new(cluster.Now, cluster.IsAhead, key, function, subject.Steps.Count - 1, arguments, ask));
        cluster.Hold(arguments.Sum(one => 100 + sizeof(char) * (one.Key.Length + one.Value.Text.Length)));
    }

    private void List(OutsideRequest request, RequestSummary summary)
    {
        if (request.HostFunction is { Target: null } function)
            cluster.AddListed(new WantedRead(subject.History.Name, Name, summary.Key, function));
        if (NeedsNoAnswer(request))
            _replies.Enqueue(() => Complete(request, HostResultData.None));
        else
            cluster.Stop(subject, $"The script uses the answer of {summary.Function}(), which a trial cannot know.");
    }

    /// <summary>Ends the backtest. A copy that has given up on a request, as the real run did, lacks nothing.</summary>
    public void StopIfUnanswered()
    {
        foreach ((long number, string function, DateTimeOffset at) in _unanswered)
        {
            bool isBlocked = _program.Host.Pending is not null && number == _program.Current.HostCalls + 1;
            if (IsHalted || (!isBlocked && _program.Host.Operations.Find(number) is null))
                continue;
            cluster.Stop(subject, $"The script waits for {function}(), whose real call was interrupted.");
            subject.StoppedAt = at;
        }
    }

    /// <summary>Converts an answer of another release as an event would be; null if it does not fit.</summary>
    private RecordedAnswer? Fit(RecordedAnswer recorded, OutsideRequest request)
    {
        if (
            recorded.Result is not { Value: { } bytes } result
            || FunctionContract.Parse(request.HostFunction?.Signature ?? "") is not { } expected
        )
            return recorded;
        Heap heap = HostHeap.Create();
        var fit = new EventFit(_program.Context.Image!.Values!, expected, published: null, heap);
        Value answer = DataReader.ToValue(heap, bytes);
        Value fitted = answer.IsNone ? answer : fit.Apply(answer);
        return fit.Mismatch is null
            ? recorded with
            {
                Result = result with { Value = DataWriter.ToBytes(fitted) },
            }
            : null;
    }

    /// <summary>Output becomes an effect only after the turn, which would put it behind the turn's requests.</summary>
    private void NoteOutput()
    {
        _program.Output.Flush(cluster.Now);
        foreach (OutputChunk chunk in _program.Output.Take().Where(chunk => !chunk.IsError))
        {
            _prints++;
            if (!IsHalted && _prints <= MaxPrints)
                cluster.Note(subject, BacktestStepKind.Output, chunk.Text.TrimEnd('\n'));
        }
    }

    private bool NeedsNoAnswer(OutsideRequest request)
    {
        RuntimeMachine machine = _program.Current;
        bool hasCaller = _program.RunningCall is { CallMode: CallMode.Call };
        return AnswerUse.IsDiscarded(machine.Python.Values, machine.Loop, hasCaller)
            || (
                request.HostFunction?.Signature is { } signature && FunctionContract.Parse(signature)?.Result == "None"
            );
    }

    /// <summary>A worker cannot call the host. The node does, and then has the whole group run again.</summary>
    private void ReadToday(OutsideRequest request, Guid key)
    {
        if (subject.Today.TryGetValue(key, out HostResultData? result))
        {
            (subject.SawToday, cluster.SawToday) = (subject.SawToday || !cluster.IsAhead, true);
            _replies.Enqueue(() => Complete(request, result));
            return;
        }
        if (subject.History.IsOutOfReads)
        {
            cluster.Stop(subject, "The script reads more of today's data than a backtest does for one subject.");
            return;
        }
        cluster.Reads.Add(new WantedRead(subject.History.Name, Name, key, request.HostFunction!));
        cluster.Hold(request.Arguments.Length);
        _isSuspended = true;
    }

    private void Repeat(OutsideRequest request, RecordedAnswer recorded)
    {
        if (recorded.Delay > TimeSpan.Zero)
        {
            cluster.SetAlarm(recorded.Delay, () => Repeat(request, recorded with { Delay = TimeSpan.Zero }));
            return;
        }
        if (recorded.IsOutage && !cluster.IsAhead)
            subject.Outages.TryAdd(recorded.Call, (Name, cluster.Now));
        if (recorded.Result is { } result)
            Complete(request, result);
        cluster.FeedCausedBy(recorded.Call);
    }

    /// <summary>The event gets the id that it really had, or else one that the other version gives it too.</summary>
    private HostResultData Publish(HostCallRequest.Publish request, Guid key, RecordedAnswer? recorded)
    {
        int count = subject.Published.GetValueOrDefault(key);
        subject.Published[key] = count + 1;
        Guid id = recorded?.Call
            ?? new Guid(XxHash128.Hash(Encoding.UTF8.GetBytes($"{key} {count} {subject.History.Name}")));
        var published = StoredEvent.Of(request, Name, id, _program.Host.Events.DepthOf(_program.Current), cluster.Now);
        cluster.Route(published, subject);
        return HostResultData.OfObject(published.Id);
    }

    private void Complete(OutsideRequest request, HostResultData data)
    {
        _program.Journal.Advance(cluster.Now);
        var result = HostResult.Of(request.Number, 0, data, 0, _program.Journal.Clock);
        result.At = _program.Monotonic;
        _program.Repeat(request.Number, result);
        cluster.Wake(Name);
    }

    private void Fail(string trigger, CallResult result)
    {
        var cause = new Failed(result.FailureKind, result.Message, result.Type, result.Traceback);
        Excuse? excuse =
            cluster.IsAhead ? Excuse.Ahead
            : result.Type == EventGate.Mismatch ? Excuse.OutdatedEvent
            : cluster.SawToday ? Excuse.TodaysData
            : !IsPlain && (subject.History.IsIncomplete || cluster.LacksInput) ? Excuse.IncompleteHistory
            : null;
        string location = Excerpt.Of(ReplayFinding.LocationOf(cause));
        string error = Excerpt.Of(result.Message.Split('\n')[0], MaxError);
        var failure = new DraftFailure(Excerpt.Of(result.Type), location, error, IsPlain, excuse) { Program = Name };
        if (!subject.Failures.Exists(known => (known.Cause.Type, known.Description.Location) == (cause.Type, location)))
            _uncommittedFailures.Add(subject.Failures.Count);
        subject.Failures.Add(
            new TracedFailure(cluster.Now, trigger, cause, failure) { IsAsk = _program.Context.IsAsk }
        );
        cluster.Hold(sizeof(char) * (result.Message.Length + result.Traceback.Length));
        cluster.Note(subject, BacktestStepKind.Failure, $"{location}  {error}".TrimStart());
        if (result.FailureKind == FailureKind.Limit && !cluster.HasSpareFuel)
            cluster.Stop(subject, "That run has used up the subject's share of the backtest.");
        if (result.Type != EventGate.Mismatch)
            return;
        // Later runs would lack the state and the events that this one has really left behind.
        cluster.LacksInput = true;
        if (!IsPlain)
            cluster.Stop(subject, "The event does not fit this version, so the instance's state is unknown.");
    }
}
