using Iridium.Palladium.Exchange;
using Iridium.Runtime.Programs;
using Iridium.Runtime.Protocol;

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
    private byte[] _dueArguments = [];
    private long _numbers;

    public TestEnvironment(VirtualCluster cluster)
    {
        (_cluster, _began) = (cluster, cluster.Now);
        _schedule = new Schedule(new ProgramSnapshot(), _clock);
        _timers = new ProgramTimers(
            Id,
            _clock,
            _schedule,
            new Inbox(new OutputGate(isDurable: false), new ProgramSnapshot())
        );
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    private double SecondsToNextTimer =>
        _schedule.NextTimer is { } timer ? Math.Max(0, timer.Due - _clock.Monotonic) / 1e6 : double.PositiveInfinity;

    public override DateTimeOffset GetUtcNow() => _cluster.Now;

    public override long GetTimestamp() => (_cluster.Now - _began).Ticks;

    public override void Advance(TimeSpan time) => _cluster.Advance(time);

    public override HostResultData Perform(string function, ProgramCalls test)
    {
        _clock.Advance(_cluster.Now);
        return function switch
        {
            "iridium.testing.due" => TakeDueCall(),
            "iridium.testing.next" => HostResultData.OfObject(SecondsToNextTimer),
            "iridium.testing.arguments" => new HostResultData(_dueArguments, "", ""),
            _ => Perform(test.ReadHostCall(int.MaxValue)),
        };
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
                return HostResultData.OfObject(
                    new
                    {
                        Id.Tenant,
                        Deployment = Id.Name,
                        Key = "",
                        Version = 1,
                    }
                );
            case HostCallRequest.CancelTimer cancel:
                return _timers.Cancel(cancel, running: null);
            case HostCallRequest.Send send when send.Program is null || send.ReturnsTimer:
                var call = new Call { Function = send.Function, Arguments = send.Arguments.ToByteString() };
                return _timers.Set(
                    new ScheduledCall
                    {
                        Number = ++_numbers,
                        Program = send.Program ?? "",
                        Call = call,
                    },
                    send
                );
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
            _dueArguments = timer.Call.Arguments.ToArrayWithoutCopy();
            if (timer.Program.Length == 0)
                return HostResultData.OfObject(timer.Call.Function);
            Perform(new HostCallRequest.Send(timer.Program, timer.Call.Function, _dueArguments, TimeSpan.Zero));
        }
        return HostResultData.OfObject(SecondsToNextTimer);
    }
}
