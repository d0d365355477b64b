using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Gives a live copy of a program the calls of its journal again, at their recorded times, and notes what each call
/// returns and calls. The old code gets its host calls' results by their numbers. The new code gets the result of the
/// old code's most similar host call.
/// </summary>
internal sealed class CallReplay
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

    private readonly JournalRecord[] _records;
    private readonly CallReplay? _baseline;
    private readonly CopyRunner _copies;
    private readonly List<Input> _inputs = [];
    private readonly List<Exchange> _exchanges = [];

    /// <summary>The exchanges that have not been given a result.</summary>
    private readonly List<Exchange> _pending = [];

    /// <summary>The baseline's exchanges in their order. A null part of the key stands for any value.</summary>
    private readonly Dictionary<(string Name, int? Input, uint? Checksum), Queue<Exchange>> _candidates = [];

    /// <summary>The first failure of each function that had no caller.</summary>
    private readonly OrderedDictionary<string, TaskFailure> _taskFailures = [];
    private int _position;
    private int _current = -1;

    /// <param name="baseline">
    /// The finished replay on the old code; null if this is it. Only the latest replay that was given it can be
    /// compared.
    /// </param>
    public CallReplay(ProgramRuntime runtime, JournalRecord[] records, CallReplay? baseline, CopyRunner copies)
    {
        Runtime = runtime;
        _records = records;
        _baseline = baseline;
        _copies = copies;
        Now = StartOf(records);
        runtime.Activate(Now);
    }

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

    public ProgramRuntime Runtime { get; }

    public DateTimeOffset Now { get; private set; }

    /// <summary>Whether <see cref="Run"/> has applied all records.</summary>
    public bool IsComplete => _position == _records.Length;

    /// <summary>Whether the new code waits for the result of a request that the old code did not make.</summary>
    public bool LacksResult => _baseline is not null && _pending.Exists(exchange => exchange.Match is null);

    private DataDifference Difference => new(Runtime.Current.Python.Values);

    public static DateTimeOffset StartOf(JournalRecord[] records) =>
        records.Select(TimeOf).FirstOrDefault(time => time is not null) ?? DateTimeOffset.UnixEpoch;

    public void Run()
    {
        foreach (Exchange exchange in _baseline?._exchanges ?? [])
        {
            exchange.Match = null;
            foreach ((string, int?, uint?) key in KeysOf(exchange))
            {
                _candidates.TryAdd(key, []);
                _candidates[key].Enqueue(exchange);
            }
        }
        long maxFuel = Runtime.Execution.Fuel + MaxFuel;
        int end = _baseline?._position ?? _records.Length;
        for (_position = 0; _position < end && Runtime.Execution.Fuel < maxFuel; _position++)
        {
            JournalRecord record = _records[_position];
            // A call reads the clock after it was accepted, so the reading follows it in the journal.
            DateTimeOffset? time = (
                _records.ElementAtOrDefault(_position + 1) is { ClockRead.Count: > 0 } reading ? TimeOf(reading) : null
            ) ?? TimeOf(record);
            if (time > Now)
                Now = time.Value;
            if (record.CallAccepted is { Function.Length: > 0 } call)
                Invoke(call);
            else if (record.HasTimerFired)
                Begin($"timer {Runtime.Timers.FirstOrDefault()?.Function}()", isTimer: true);
            else if (_baseline is null && record.HostResult is { RetryDue: 0 } result)
                Record(result);
            if (record.ClockRead is null || _records.ElementAtOrDefault(_position + 1) is not { HasTimerFired: true })
                Settle();
        }
    }

    /// <summary>Returns how many calls both versions ran, and the first difference of each.</summary>
    public ReplayResult Compare(string program)
    {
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
        var renames = HostRenames.Of(Runtime.Current.Python.Values.Program);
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

    private static bool AreSame(IResponse? one, IResponse? other) =>
        (one, other) switch
        {
            (Returned left, Returned right) => left.Value.AsSpan().SequenceEqual(right.Value),
            (Failed left, Failed right) => left.Message == right.Message,
            _ => one is null && other is null,
        };

    private ReplayFinding? CompareInput(string program, int index)
    {
        Input was = _baseline!._inputs[index];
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
        bool getsPastFailure = FindPassedFailure(index) is not null && MakesNewRequest(index);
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
            Failed? was = _baseline!._taskFailures.GetValueOrDefault(function)?.Failure;
            if (now is { IsOfTimer: false, IsDoubtful: false } && ReplayFinding.IsWorse(was, now.Failure))
            {
                var difference = new ReplayDifference(program, $"task {function}()", FirstLineOf(now.Failure));
                yield return new ReplayFinding(-1, difference, now.Failure);
            }
        }
        if (_position < _baseline!._position || LacksResult)
            yield break;
        foreach ((string function, TaskFailure was) in _baseline._taskFailures)
        {
            if (was.IsOfTimer || _taskFailures.ContainsKey(function))
                continue;
            string description = $"{FirstLineOf(was.Failure)} -> no error";
            yield return new ReplayFinding(
                -1,
                new ReplayDifference(program, $"task {function}()", description) { IsFixed = true }
            );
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
        return _baseline!._exchanges.Find(exchange => exchange.Input == index && exchange.Match is null) is { } dropped
            ? $"no longer calls {dropped.Text}"
            : null;
    }

    /// <summary>Returns how a call had failed, if the new code has repeated all of its requests and goes on.</summary>
    private string? FindPassedFailure(int index)
    {
        if (index < 0 || _baseline!._inputs[index] is not { Response: Failed } was)
            return null;
        bool goesOn = _inputs[index] is { Response: null } or { HasDoubtfulFailure: true };
        bool dropsRequest = _baseline._exchanges.Exists(exchange => exchange.Input == index && exchange.Match is null);
        return goesOn && !dropsRequest ? was.Result : null;
    }

    private bool MakesNewRequest(int index) =>
        _exchanges.Exists(exchange => exchange.Input == index && exchange.Match is null);

    private string? DifferenceOf(int index)
    {
        if (DifferenceOfCalls(index) is { } difference)
            return difference;
        Input was = _baseline!._inputs[index];
        Input now = _inputs[index];
        // A timer has no caller, so only its failure is a response.
        string none = was.IsTimer ? "no error" : "still waiting";
        // Previews are shortened, so they can look alike, or differ only in where they were cut.
        return AreSame(was.Response, now.Response)
            ? null
            : (was.Response, now.Response) switch
            {
                (Returned left, Returned right)
                    when was.Result == now.Result || IsShortened(was.Result) && IsShortened(now.Result) =>
                    Difference.Of("result", left.Value, right.Value),
                (Failed left, Failed right) when was.Result == now.Result => Difference.Of(
                    "message",
                    left.Message,
                    right.Message
                ),
                _ => $"{was.Result ?? none} -> {now.Result ?? none}",
            };

        static bool IsShortened(string? preview) => preview!.Contains("...", StringComparison.Ordinal);
    }

    private void Begin(string label, bool isTimer = false)
    {
        bool isSkipped = _inputs is [.., { IsSkipped: true }] || (Runtime.Current.IsRunning && LacksResult);
        _inputs.Add(new Input(label) { IsSkipped = isSkipped, IsTimer = isTimer });
        if (!Runtime.Current.IsRunning)
            _current = _inputs.Count - 1;
    }

    private void Invoke(Call call)
    {
        Begin(_baseline is null ? $"{call.Function}({Runtime.Current.Preview.Arguments(call.Arguments.Memory)})" : "");
        var invoke = new Invoke(call.Function, call.Arguments.ToByteArray(), CallMode.Call)
        {
            Cause = Causation.Of(call),
            DelayMilliseconds = call.Due > 0 ? Math.Max(1, call.Due / 1000 - call.At) : 0,
        };
        CopyRunner.Call(Runtime, invoke, _inputs.Count, Now);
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
        do
        {
            Runtime.Tick(Now);
            _copies.Drain(Runtime, Now);
            while (Runtime.TryTakeEffect(out ProgramEffect? effect))
                Observe(effect);
            foreach ((_, ProgramFailure failure, _) in Runtime.Execution.Failures.Take())
                Observe(failure);
        } while (_pending.Find(HasResult) is { } ready && Complete(ready));
    }

    private bool HasResult(Exchange made) =>
        made.Effect is ProgramEffect.Send { Invoke.Mode: CallMode.OneWay }
        || ((made.Match ?? made) is { Result: not null } source && source.CompletedAt <= _position && !Outwaits(made));

    /// <summary>Whether the new code still waits for a call that the old code cancelled, as after a timeout.</summary>
    private static bool Outwaits(Exchange made) =>
        made is { IsCancelled: false, Match: { IsCancelled: true, Result.IsCancelled: true } };

    private bool Complete(Exchange made)
    {
        _pending.RemoveAt(_pending.FindIndex(exchange => ReferenceEquals(exchange, made)));
        _current = made.Input;
        HostResult? result = (_baseline is null ? made : made.Match)?.Result;
        if (made.Effect is ProgramEffect.Send send)
        {
            Runtime.CompleteMessage(
                send.Number,
                send.Invoke.Mode == CallMode.OneWay ? new Accepted()
                    : result!.Type.Length == 0
                        ? new Returned(result.Value.ToByteArray())
                        {
                            HasAbsorbedCancellation = result.HasAbsorbedCancellation,
                        }
                    : new Failed(FailureKind.Raised, result.Message, result.Type)
                    {
                        Exception = result.ToData().Exception,
                        HasAbsorbedCancellation = result.HasAbsorbedCancellation,
                    },
                Now
            );
        }
        else
            Runtime.CompleteHostCall(made.Call.Number, result!.ToData(), Now);
        return true;
    }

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
                if (isCurrent && _current + 1 < _inputs.Count && Runtime.Current.IsRunning)
                    _current++;
                break;
            case ProgramEffect.CallHost or ProgramEffect.Send when OutgoingCall.Of(Runtime, effect) is { } call:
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
            ? Runtime.Current.Preview.Value(returned.Value)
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
