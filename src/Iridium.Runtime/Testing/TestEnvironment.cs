using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Failures;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Webhooks;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Testing;

/// <summary>
/// Connects a test to its <see cref="VirtualCluster"/>. The modules that the test imports run in the test's own
/// machine, so their timers are kept here, and <c>advance()</c> in <c>_testing.py</c> fetches those that are due.
/// </summary>
internal sealed class TestEnvironment : VirtualEnvironment
{
    private static readonly ProgramId Id = new(ProgramId.DefaultTenant, "test");

    private readonly VirtualCluster _cluster;
    private readonly DateTimeOffset _began;
    private readonly ProgramClock _clock = new(null);
    private readonly Schedule _schedule;
    private readonly ProgramTimers _timers;
    private readonly Dictionary<long, (LoopRequest.StartCall Call, Action<HostResultData> Done)> _calls = [];
    private Call _due = new();
    private long _numbers;

    public TestEnvironment(VirtualCluster cluster)
    {
        _cluster = cluster;
        _began = cluster.Now;
        _schedule = new Schedule(new ProgramSnapshot(), _clock);
        _timers = new ProgramTimers(Id, _clock, _schedule, new Inbox(new OutputGate(isDurable: false)));
        cluster.StartSchedules();
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override bool HasCalls => _calls.Count > 0;

    private double SecondsToNextTimer =>
        _schedule.NextTimer is { } timer ? Math.Max(0, timer.Due - _clock.Monotonic) / 1e6 : double.PositiveInfinity;

    public override void Share(TestFakes fakes) => _cluster.Fakes = fakes;

    public override DateTimeOffset GetUtcNow() => _cluster.Now;

    public override long GetTimestamp() => (_cluster.Now - _began).Ticks;

    public override void Advance(TimeSpan time) => _cluster.Advance(time);

    public override void RunUntil(Func<bool> isDone, TimeSpan? timeout) => _cluster.RunUntil(isDone, timeout);

    public override void StartCall(long number, LoopRequest.StartCall call, Action<HostResultData> done)
    {
        _calls[number] = (call, done);
        var invoke = new Invoke(call.Function, call.Arguments, CallMode.Call);
        _cluster.Invoke(call.Program, invoke, outcome => Complete(number, outcome), number);
    }

    /// <remarks>A test has no outages, so time alone can end the wait.</remarks>
    public override void CancelCall(long number)
    {
        if (_calls.GetValueOrDefault(number).Call is not { } call)
            return;
        _cluster.Invoke(call.Program, new Invoke(call.Function, [], CallMode.OneWay) { Cancels = number }, _ => { });
        _cluster.SetAlarm(RuntimeOptions.DefaultCallTimeout, () => Complete(number, HostResultData.Cancelled));
    }

    public override HostResultData Perform(string function, PythonCalls test)
    {
        _clock.Advance(_cluster.Now);
        return function switch
        {
            "iridium.testing.due" => TakeDueCall(),
            "iridium.testing.next" => HostResultData.OfObject(SecondsToNextTimer),
            "iridium.testing.arguments" => new HostResultData(_due.Arguments.ToArrayWithoutCopy(), "", ""),
            "iridium.testing.schedule" => HostResultData.OfObject(
                new object[] { _due.Schedule, $"{(Overlap)_due.Overlap}" }
            ),
            "iridium.testing.deliver" when test.ReadHostCall(int.MaxValue) is HostCallRequest.Publish sent =>
                _cluster.Wait(done => done(_cluster.Publish(EventOf(sent)))),
            "iridium.testing.ask" when test.ReadHostCall(int.MaxValue) is HostCallRequest.Publish asked => _cluster.Ask(
                asked.Type,
                asked.Data
            ),
            "iridium.testing.settings" when test.ReadHostCall(int.MaxValue) is HostCallRequest.Publish chosen =>
                HostResults.Serve(() => _cluster.SetSettings(chosen.Type, TextsOf(chosen.Data))),
            "iridium.testing.fake_call" => _cluster.Fakes!.Arguments,
            "iridium.testing.dismiss" => DismissFailures(),
            "iridium.testing.failures" => TakeFailures(),
            "iridium.testing.active" => _cluster.SetState(TextOf(test), VirtualState.Active),
            "iridium.testing.paused" => _cluster.SetState(TextOf(test), VirtualState.Paused),
            "iridium.testing.disabled" => _cluster.SetState(TextOf(test), VirtualState.Disabled),
            "iridium.testing.nearly_full" => ReportNearlyFull(),
            "iridium.testing.find_link" => FindLink(TextOf(test)),
            "iridium.testing.use_link" => _cluster.Links.NoteUse(TextOf(test)),
            _ => Perform(test.ReadHostCall(int.MaxValue)),
        };
    }

    private HostResultData DismissFailures()
    {
        HostResultData failures = TakeFailures();
        _cluster.DismissFailures();
        return failures;
    }

    private HostResultData ReportNearlyFull()
    {
        StoredEvent published = HealthEvents.NearlyFull(storedBytes: 800_000_000, maxStoredBytes: 1_000_000_000);
        published.Id = $"{Guid.NewGuid():N}";
        published.At = _cluster.Now;
        return _cluster.Wait(done => done(_cluster.Publish(published)));
    }

    private HostResultData TakeFailures()
    {
        var failures = _cluster.Failures.ConvertAll(one => new Dictionary<string, object?>
        {
            ["program"] = one.Program,
            ["function"] = one.Failure.Function,
            ["type"] = one.Failure.Type,
            ["message"] = one.Failure.Message,
            ["traceback"] = one.Failure.Traceback,
        });
        _cluster.Failures.Clear();
        return HostResultData.OfObject(failures);
    }

    private StoredEvent EventOf(HostCallRequest.Publish sent) =>
        WebhookEvent.Of(sent.Type, $"{Guid.NewGuid():N}", DataReader.ToHostValue(sent.Data), _cluster.Now);

    private static Dictionary<string, string> TextsOf(byte[] data) =>
        DictObject
            .NamedIn(DataReader.ToHostValue(data).Ref as DictObject)
            .ToDictionary(entry => entry.Name, entry => entry.Value.String ?? "");

    private static string TextOf(PythonCalls test) =>
        (test.ReadHostCall(int.MaxValue) as HostCallRequest.Find)?.Program ?? "";

    /// <returns>The link's program and function. Its arguments are fetched like those of a timer.</returns>
    private HostResultData FindLink(string url)
    {
        if (_cluster.Links.Find(url, _cluster.Now) is not { } link)
            return HostResultData.Error("ValueError", "the link is unknown, has expired or has been used");
        _due = new Call { Arguments = link.Arguments };
        return HostResultData.OfObject(new[] { link.Program, link.Function });
    }

    private void Complete(long number, HostResultData outcome)
    {
        if (_calls.Remove(number, out (LoopRequest.StartCall Call, Action<HostResultData> Done) waiting))
            waiting.Done(outcome);
    }

    private HostResultData Perform(HostCallRequest request)
    {
        switch (request)
        {
            case HostCallRequest.Invalid invalid:
                return invalid.Error;
            case HostCallRequest.Me:
                return HostResultData.OfProgram(Id.Name);
            case HostCallRequest.Info:
                return HostResults.OfInfo(Id.Tenant, Id.Name, key: "", version: 1);
            case HostCallRequest.CancelTimer cancel:
                return _timers.Cancel(cancel, "The test", running: null);
            case HostCallRequest.Send send when send.Program is null || send.ReturnsTimer:
                var call = new Call { Function = send.Function, Arguments = send.Arguments.ToByteString() };
                return _timers.Set(ProgramTimers.Create(++_numbers, send.Program ?? "", call, send), send);
            case HostCallRequest.Link { Program: null } link:
                return _cluster.Links.Add(link, program: "", _cluster.Now, isAlive: () => true);
            case HostCallRequest.ListTimers:
                return ProgramTimers.List(_schedule.Timers, Id, _clock);
            case HostCallRequest.Send send:
                return _cluster.Wait(done =>
                    _cluster.Invoke(send.Program!, new Invoke(send.Function, send.Arguments, CallMode.OneWay), done)
                );
            case HostCallRequest.Call other:
                return _cluster.Wait(done =>
                    _cluster.Invoke(other.Program, new Invoke(other.Function, other.Arguments, CallMode.Call), done)
                );
            case HostCallRequest.End end when end.Program == Id.Name:
                while (_schedule.NextTimer is { } timer)
                    _schedule.RemoveTimer(timer.Number);
                return HostResultData.None;
            default:
                return _cluster.Wait(done => _cluster.Perform(Id.Name, request, done));
        }
    }

    /// <returns>The name of a function that is due, or else the seconds until one is.</returns>
    private HostResultData TakeDueCall()
    {
        while (SecondsToNextTimer == 0)
        {
            ScheduledCall timer = _schedule.RemoveTimer(_schedule.NextTimer!.Number)!;
            _timers.Repeat(timer);
            _due = timer.Call;
            if (timer.Program.Length == 0)
                return HostResultData.OfObject(timer.Call.Function);
            _cluster.Wait(done => _cluster.Invoke(timer.Program, timer.Call.ToSend(), done));
        }
        return HostResultData.OfObject(SecondsToNextTimer);
    }
}
