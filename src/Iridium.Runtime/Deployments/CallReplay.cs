using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Events;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Deployments;

/// <summary>
/// Gives a live copy of a program the calls of its journal again, at their recorded times, and notes what each call
/// returns and calls. The old code gets its host calls' results by their numbers. The new code gets the result of the
/// old code's most similar host call.
/// </summary>
/// <param name="baseline">
/// The finished replay on the old code; null if this is it. Only the latest replay that was given it can be
/// compared.
/// </param>
internal sealed class CallReplay(ProgramRuntime copy, JournalRecord[] records, CallReplay? baseline, CopyRunner copies)
{
    /// <summary>
    /// The most records of one instance that are replayed. A long workflow has one for each host call.
    /// </summary>
    public const int MaxRecords = 5_000;

    /// <summary>
    /// A replay takes no further record once it has used this much fuel. A call that is running still gets all of its
    /// own, so that an endless loop in the new code shows as a failure.
    /// </summary>
    private const long MaxFuel = 500_000_000;

    private readonly List<Input> _inputs = [];
    private readonly List<Exchange> _exchanges = [];

    /// <summary>The exchanges that have not been given a result.</summary>
    private readonly List<Exchange> _pending = [];

    /// <summary>The baseline's exchanges in their order. A null part of the key stands for any value.</summary>
    private readonly Dictionary<(string Name, int? Input, uint? Checksum), Queue<Exchange>> _candidates = [];

    /// <summary>The first failure of each function that had no caller.</summary>
    private readonly OrderedDictionary<string, TaskFailure> _taskFailures = [];

    /// <summary>For each record so far, the time beyond which timers have waited for an event; usually null.</summary>
    private readonly List<DateTimeOffset?> _timerLimits = [];
    private DateTimeOffset _now = StartOf(records);
    private int _position;
    private int _current = -1;

    /// <summary>A call or a timer.</summary>
    private sealed record Input(string Label)
    {
        public IResponse? Response { get; set; }

        public string? Result { get; set; }

        /// <summary>Whether it never ran, because an earlier call waits for a result that was not recorded.</summary>
        public bool IsSkipped { get; init; }

        public bool IsTimer { get; init; }

        /// <inheritdoc cref="IsDoubtful(Failed)"/>
        public bool HasDoubtfulFailure { get; set; }
    }

    /// <param name="IsOfTimer">Whether it is also the response of an input.</param>
    private sealed record TaskFailure(Failed Failure, bool IsDoubtful, bool IsOfTimer);

    /// <summary>A call to a host function or another program.</summary>
    /// <param name="Input">The index of the input that caused it.</param>
    private sealed record Exchange(int Input, OutgoingCall Call, ProgramEffect Effect)
    {
        public string Name => Call.Name;

        /// <summary>A host function is shown without its module.</summary>
        public string Text => (Effect is ProgramEffect.Send ? Name : Name.Split('.')[^1]) + Call.Preview;

        public uint Checksum { get; } = System.IO.Hashing.Crc32.HashToUInt32(Call.Arguments);

        public Exchange? Match { get; set; }

        public HostResult? Result { get; set; }

        /// <summary>Whether its caller has cancelled it.</summary>
        public bool IsCancelled { get; set; }

        /// <summary>The index of the record that has its result.</summary>
        public int CompletedAt { get; set; }
    }

    public ProgramRuntime Copy => copy;

    /// <summary>Whether <see cref="Run"/> has applied all records.</summary>
    public bool IsComplete => _position == records.Length;

    /// <summary>Whether the new code waits for the result of a request that the old code did not make.</summary>
    public bool LacksResult => baseline is not null && _pending.Exists(exchange => exchange.Match is null);

    private DataDifference Difference => new(copy.Current.Python.Values);

    public static DateTimeOffset StartOf(JournalRecord[] records) =>
        records.Select(TimeOf).FirstOrDefault(time => time is not null) ?? DateTimeOffset.UnixEpoch;

    public void Run()
    {
        foreach (Exchange exchange in baseline?._exchanges ?? [])
        {
            exchange.Match = null;
            foreach ((string, int?, uint?) key in KeysOf(exchange))
            {
                _candidates.TryAdd(key, []);
                _candidates[key].Enqueue(exchange);
            }
        }
        copy.Journal.Clock.FindTimerLimit = () => _timerLimits.LastOrDefault();
        long maxFuel = copy.Execution.Fuel + MaxFuel;
        int end = baseline?._position ?? records.Length;
        for (_position = 0; _position < end && copy.Execution.Fuel < maxFuel; _position++)
        {
            JournalRecord record = records[_position];
            // A call reads the clock after it was accepted, so the reading follows it in the journal.
            JournalRecord? next = records.ElementAtOrDefault(_position + 1);
            DateTimeOffset? time = TimeOf(next is { ClockRead.Count: > 0 } ? next : record);
            if (time > _now)
                _now = time.Value;
            _timerLimits.Add(baseline is null ? FindTimerLimit(record) : baseline._timerLimits[_position]);
            if (record.CallAccepted is { Function.Length: > 0 } call)
                Invoke(call);
            else if (record.HasTimerFired)
                Begin($"timer {copy.Timers.FirstOrDefault()?.Function}()", isTimer: true);
            else if (baseline is null && record.HostResult is { RetryDue: 0 } result)
                Record(result);
            if (record.ClockRead is null || next is not { HasTimerFired: true })
                Settle();
        }
    }

    /// <summary>Returns how many calls both versions ran, and the first difference of each.</summary>
    public ReplayResult Compare(string program)
    {
        // Events of an earlier release say nothing about a version that was written for their new shape.
        if (_inputs.Exists(input => input.Response is Failed { Type: EventGate.Mismatch }))
            return new ReplayResult(0, []);
        List<ReplayFinding> findings = [.. CompareTasks(program)];
        // Tasks that were waiting at the start can make calls before any input does.
        if (DifferenceOfCalls(-1) is { } early)
            findings.Add(new ReplayFinding(-1, new ReplayDifference(program, "a waiting task", early)));
        int calls = findings.Count;
        for (int index = 0; index < _inputs.Count && !_inputs[index].IsSkipped; index++, calls++)
        {
            if (CompareInput(program, index) is { } finding)
                findings.Add(finding);
        }
        return new ReplayResult(calls, findings);
    }

    /// <summary>
    /// The same request in the same call is the best match, another request to the same function the next best, and
    /// the same request in another call the last.
    /// </summary>
    private (string, int?, uint?)[] KeysOf(Exchange exchange)
    {
        var renames = HostRenames.Of(copy.Current.Python.Values.Program);
        string name = exchange.Effect is ProgramEffect.Send ? exchange.Name : renames.FunctionOf(exchange.Name);
        return
        [
            (name, exchange.Input, exchange.Checksum),
            (name, exchange.Input, null),
            (name, null, exchange.Checksum),
        ];
    }

    private static string FirstLineOf(Failed failure) => failure.Message.Split('\n')[0];

    private static DateTimeOffset? TimeOf(JournalRecord record) =>
        record switch
        {
            { ClockRead: { } reading } => DateTimeOffset.UnixEpoch.AddTicks(
                reading.Wall * TimeSpan.TicksPerMicrosecond
            ),
            { CallAccepted.At: > 0 and var at } => DateTimeOffset.FromUnixTimeMilliseconds(at),
            _ => null,
        };

    /// <remarks>
    /// A recorded lag counts only while it holds a timer of the old code. Otherwise it is merely the time of the latest
    /// read of the inbox, and would stop the timers that the new code adds.
    /// </remarks>
    private DateTimeOffset? FindTimerLimit(JournalRecord record) =>
        record switch
        {
            _ when !(copy.NextWakeUp <= _now) => null,
            { CallAccepted.Event: { } mark } => DateTimeOffset.FromUnixTimeMilliseconds(mark.PublishedAt),
            { ClockRead.TimerLag: var lag } => lag > 0 ? TimeOf(record) - TimeSpan.FromMicroseconds(lag) : null,
            _ => _timerLimits.LastOrDefault(),
        };

    private ReplayFinding? CompareInput(string program, int index)
    {
        Input was = baseline!._inputs[index];
        Input now = _inputs[index];
        // A failure comes before the requests that it has prevented, which would otherwise be the first difference.
        if (
            now is { Response: Failed failure, HasDoubtfulFailure: false }
            && ReplayFinding.IsWorse(was.Response as Failed, failure)
        )
            return new ReplayFinding(index, new ReplayDifference(program, was.Label, now.Result!), failure);
        if (DifferenceOf(index) is not { } description)
            return null;
        bool succeeds = now.Response is Returned || now is { IsTimer: true, Response: null };
        // A request that the failed call never made has no recorded result, so the replay cannot follow it to its end.
        bool getsPastFailure = FindPassedFailure(index) is not null && FindUnmatched(index) is not null;
        var difference = new ReplayDifference(program, was.Label, description)
        {
            IsFixed = (was.Response is Failed && succeeds) || getsPastFailure,
        };
        return new ReplayFinding(index, difference);
    }

    /// <summary>Compares the failures of tasks that nobody awaits. They belong to no input.</summary>
    private IEnumerable<ReplayFinding> CompareTasks(string program)
    {
        foreach ((string function, TaskFailure now) in _taskFailures)
        {
            Failed? was = baseline!._taskFailures.GetValueOrDefault(function)?.Failure;
            if (now is { IsOfTimer: false, IsDoubtful: false } && ReplayFinding.IsWorse(was, now.Failure))
            {
                var difference = new ReplayDifference(program, $"task {function}()", FirstLineOf(now.Failure));
                yield return new ReplayFinding(-1, difference, now.Failure);
            }
        }
        if (_position < baseline!._position || LacksResult)
            yield break;
        foreach ((string function, TaskFailure was) in baseline._taskFailures)
        {
            if (was.IsOfTimer || _taskFailures.ContainsKey(function))
                continue;
            string description = $"{FirstLineOf(was.Failure)} -> no error";
            yield return new ReplayFinding(-1, new(program, $"task {function}()", description) { IsFixed = true });
        }
    }

    /// <summary>
    /// Whether the replay itself may have caused a failure. A request without a recorded result times out, and leaves
    /// undone what later calls rely on.
    /// </summary>
    private bool IsDoubtful(Failed failure) => LacksResult && !ReplayFinding.IsOfCode(failure);

    private string? DifferenceOfCalls(int index)
    {
        foreach (Exchange made in _exchanges.Where(exchange => exchange.Input == index))
        {
            if (made.Match is null && FindPassedFailure(index) is { } failure)
                return $"{failure} -> calls {made.Text}";
            if (made.Match is null)
                return $"calls {made.Text}, which it did not";
            if (made.Match.Checksum == made.Checksum)
                continue;
            return made.Text != made.Match.Text
                ? $"calls {made.Text}, was {made.Match.Text}"
                : $"calls {made.Name}() differently: "
                    + Difference.OfArguments(made.Match.Call.Arguments, made.Call.Arguments);
        }
        return baseline!.FindUnmatched(index) is { } dropped ? $"no longer calls {dropped.Text}" : null;
    }

    /// <summary>Returns how a call had failed, if the new code has repeated all of its requests and goes on.</summary>
    private string? FindPassedFailure(int index)
    {
        if (index < 0 || baseline!._inputs[index] is not { Response: Failed } was)
            return null;
        bool goesOn = _inputs[index] is { Response: null } or { HasDoubtfulFailure: true };
        return goesOn && baseline.FindUnmatched(index) is null ? was.Result : null;
    }

    /// <summary>Returns the first request of an input that the other version has not made.</summary>
    private Exchange? FindUnmatched(int index) => _exchanges.Find(made => made.Input == index && made.Match is null);

    private string? DifferenceOf(int index)
    {
        if (DifferenceOfCalls(index) is { } difference)
            return difference;
        Input was = baseline!._inputs[index];
        Input now = _inputs[index];
        // A timer has no caller, so only its failure is a response.
        string none = was.IsTimer ? "no error" : "still waiting";
        // Previews are shortened, so they can look alike, or differ only in where they were cut.
        bool lookAlike = was.Result == now.Result;
        return (was.Response, now.Response) switch
        {
            (null, null) => null,
            (Returned left, Returned right) when left.Value.AsSpan().SequenceEqual(right.Value) => null,
            (Failed left, Failed right) when left.Message == right.Message => null,
            (Returned left, Returned right) when lookAlike || (IsShortened(was.Result) && IsShortened(now.Result)) =>
                Difference.Of("result", left.Value, right.Value),
            (Failed left, Failed right) when lookAlike => Difference.Of("message", left.Message, right.Message),
            _ => $"{was.Result ?? none} -> {now.Result ?? none}",
        };

        static bool IsShortened(string? preview) => preview!.Contains("...", StringComparison.Ordinal);
    }

    private void Begin(string label, bool isTimer = false)
    {
        bool isSkipped = _inputs is [.., { IsSkipped: true }] || (copy.Current.IsRunning && LacksResult);
        _inputs.Add(new Input(label) { IsSkipped = isSkipped, IsTimer = isTimer });
        if (!copy.Current.IsRunning)
            _current = _inputs.Count - 1;
    }

    private void Invoke(Call call)
    {
        Begin(baseline is null ? $"{call.Function}({copy.Current.Preview.Arguments(call.Arguments.Memory)})" : "");
        var invoke = new Invoke(call.Function, call.Arguments.ToByteArray(), CallMode.Call)
        {
            Cause = Causation.Of(call),
            WasTimer = call.WasTimer,
            Event = call.Event is null
                ? null
                : new EventMark(Position: 0, IsSerial: false) { Signature = call.Event.Signature },
            DelayMilliseconds = call.Due > 0 ? Math.Max(1, call.Due / 1000 - call.At) : 0,
        };
        CopyRunner.Call(copy, invoke, _inputs.Count, _now);
    }

    private void Record(HostResult result)
    {
        if (_pending.Find(exchange => exchange.Call.Number == result.Number && exchange.Result is null) is { } made)
        {
            made.Result = result;
            made.CompletedAt = _position;
        }
    }

    /// <summary>
    /// Runs the copy, and gives it the results that had arrived by now, until it waits for later records.
    /// </summary>
    private void Settle()
    {
        while (true)
        {
            copy.Tick(_now);
            copies.Drain(copy, _now);
            while (copy.TryTakeEffect(out ProgramEffect? effect))
                Observe(effect);
            foreach ((_, ProgramFailure failure, _, _) in copy.Execution.Failures.Take())
                Observe(failure);
            if (_pending.Find(HasResult) is not { } ready)
                return;
            Complete(ready);
        }
    }

    private bool HasResult(Exchange made) =>
        made.Effect is ProgramEffect.Send { Invoke.Mode: CallMode.OneWay }
        || ((made.Match ?? made) is { Result: not null } source && source.CompletedAt <= _position && !Outwaits(made));

    /// <summary>Whether the new code still waits for a call that the old code cancelled, as after a timeout.</summary>
    private static bool Outwaits(Exchange made) =>
        made is { IsCancelled: false, Match: { IsCancelled: true, Result.IsCancelled: true } };

    private void Complete(Exchange made)
    {
        _pending.RemoveAt(_pending.FindIndex(exchange => ReferenceEquals(exchange, made)));
        _current = made.Input;
        HostResult? result = (baseline is null ? made : made.Match)?.Result;
        if (made.Effect is not ProgramEffect.Send send)
            copy.CompleteHostCall(made.Call.Number, result!.ToData(), _now);
        else if (send.Invoke.Mode == CallMode.OneWay)
            copy.CompleteMessage(send.Number, new Accepted(), _now);
        else
            copy.CompleteMessage(send.Number, ResponseOf(result!), _now);
    }

    private static IResponse ResponseOf(HostResult result) =>
        new CallResult
        {
            Failure = result.Type.Length == 0 ? 0 : (int)FailureKind.Raised,
            Value = result.Value,
            Type = result.Type,
            Message = result.Message,
            HasAbsorbedCancellation = result.HasAbsorbedCancellation,
        }.ToResponse();

    private void Observe(ProgramFailure reported)
    {
        // A call that exceeds a limit is reported here too, although its caller has been told.
        if (_inputs.Exists(input => !input.IsTimer && IsResponse(input.Response)))
            return;
        var failure = new Failed(FailureKind.Raised, reported.Message, reported.Type, reported.Traceback);
        bool isOfTimer = _current >= 0 && _inputs[_current] is { IsTimer: true, Response: null };
        if (isOfTimer)
            Respond(_inputs[_current], failure);
        _taskFailures.TryAdd(reported.Function, new TaskFailure(failure, IsDoubtful(failure), isOfTimer));

        bool IsResponse(IResponse? response) =>
            response is Failed { Kind: FailureKind.Limit } told && told.Traceback == reported.Traceback;
    }

    private void Observe(ProgramEffect effect)
    {
        switch (effect)
        {
            case ProgramEffect.Respond { Response: Returned or Failed } respond:
                Input input = _inputs[(int)respond.Requester - 1];
                Respond(input, respond.Response);
                bool isCurrent = _current >= 0 && ReferenceEquals(_inputs[_current], input);
                if (isCurrent && _current + 1 < _inputs.Count && copy.Current.IsRunning)
                    _current++;
                break;
            case ProgramEffect.CallHost or ProgramEffect.Send when OutgoingCall.Of(copy, effect) is { } call:
                Add(new Exchange(_current, call, effect));
                break;
            case ProgramEffect.Send { Invoke.Cancels: var message }:
                _pending.Find(made => (made.Effect as ProgramEffect.Send)?.Number == message)?.IsCancelled = true;
                break;
        }
    }

    private void Respond(Input input, IResponse response)
    {
        input.Response = response;
        input.Result = response is Returned returned
            ? copy.Current.Preview.Value(returned.Value)
            : FirstLineOf((Failed)response);
        input.HasDoubtfulFailure = response is Failed failure && IsDoubtful(failure);
    }

    private void Add(Exchange made)
    {
        _exchanges.Add(made);
        _pending.Add(made);
        made.Match = KeysOf(made).Select(TakeCandidate).FirstOrDefault(match => match is not null);
        made.Match?.Match = made;
    }

    private Exchange? TakeCandidate((string, int?, uint?) key)
    {
        Queue<Exchange>? candidates = _candidates.GetValueOrDefault(key);
        while (candidates is { Count: > 0 })
        {
            Exchange candidate = candidates.Dequeue();
            if (candidate.Match is null)
                return candidate;
        }
        return null;
    }
}
