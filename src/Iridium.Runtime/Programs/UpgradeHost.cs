using Iridium.Palladium.Exchange;
using Iridium.Palladium.Upgrades;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Serves the requests of the top-level code and the migrations of one upgrade. It only collects their effects, because
/// the upgrade may be rejected.
/// </summary>
internal sealed class UpgradeHost(
    ProgramContext context,
    Template target,
    ProgramClock clock,
    Schedule schedule,
    Inbox inbox,
    Executor executor
) : IUpgradeHost
{
    private const int MaxDeferred = 1000;

    private readonly RandomSequence _random = executor.CopyRandomSequence();
    private readonly List<ScheduledCall> _timers = [];
    private readonly HashSet<long> _cancelled = [];
    private long _bytes = schedule.Bytes;

    public required IReadOnlyList<Call> Watches { get; init; }

    public required IReadOnlyList<Call> Queued { get; init; }

    /// <summary>The watches and named starts to perform after the commit.</summary>
    public List<DeferredRequest> Deferred { get; } = [];

    /// <summary>
    /// The program's count of host calls, from which timers and deferred requests take their numbers.
    /// </summary>
    public long HostCalls { get; private set; } = executor.Current!.HostCalls;

    public long RandomNumbers => _random.Position;

    private ProgramId Id => context.Id;

    private IEnumerable<ScheduledCall> PendingTimers =>
        schedule.Timers.Concat(_timers).Where(timer => !_cancelled.Contains(timer.Number));

    public HostReply Read(HostRequest request) =>
        request.Kind switch
        {
            HostRequestKind.Clock => new HostReply.Milliseconds(
                request.Index == 1 ? clock.MonotonicMilliseconds : clock.WallMilliseconds
            ),
            HostRequestKind.Random => new HostReply.Number(_random.Next(executor.LatestInput)),
            _ => StringAt(request.Index) is { } text ? new HostReply.Text(text) : new HostReply.End(),
        };

    public HostResultData ResultOf(HostCallRequest request, UpgradeStep step)
    {
        try
        {
            return request switch
            {
                HostCallRequest.Invalid invalid => invalid.Error,
                HostCallRequest.Me => HostResultData.OfProgram(Id.Name),
                HostCallRequest.Info => HostResultData.OfObject(
                    new
                    {
                        Id.Tenant,
                        target.Deployment,
                        Id.Key,
                        Version = step == UpgradeStep.OldTopLevel ? context.Template.Version : target.Version,
                    }
                ),
                // The store cannot be read here. A reference works whether or not the program exists.
                HostCallRequest.Find find => HostResultData.OfProgram(ProgramId.Parse(Id.Tenant, find.Program).Name),
                HostCallRequest.Start start => Start(start, step),
                HostCallRequest.Send send when step == UpgradeStep.Migration => Send(send),
                // Top-level code sets no timer, but a new variable still gets one that it can cancel.
                HostCallRequest.Send { ReturnsTimer: true } => HostResultData.OfTimer(Id.ToString(), 0),
                HostCallRequest.CancelTimer cancel => HostResultData.OfObject(
                    step == UpgradeStep.Migration
                        && cancel.Program == Id.ToString()
                        && (
                            PendingTimers.Any(timer => timer.Number == cancel.Number)
                            || inbox.FindCallOfTimer(cancel.Number) is not null
                        )
                        && _cancelled.Add(cancel.Number)
                ),
                HostCallRequest.Watch watch when step == UpgradeStep.Migration => Watch(watch),
                _ => HostResultData.None,
            };
        }
        catch (ArgumentException invalid)
        {
            return HostResultData.Error("ValueError", invalid.Message);
        }
    }

    public IEnumerable<HeldCall> ListHeldCalls() =>
        [
            .. PendingTimers
                .Where(timer => timer.Program.Length == 0)
                .Select(timer =>
                    Held(timer.Cron is null ? "a timer" : "a schedule", timer.Call) with
                    {
                        IsNew = timer.Number > executor.Current!.HostCalls,
                    }
                ),
            .. Watches
                .Concat(Deferred.Where(one => one is { Module: "", Program: "" }).Select(watch => watch.Call))
                .Select(call => Held("a watch", call)),
            .. Queued.Where(call => !_cancelled.Contains(call.Timer)).Select(call => Held("a queued call", call)),
        ];

    public void ApplyTimers()
    {
        foreach (ScheduledCall timer in _timers)
            schedule.AddTimer(timer);
        // A missed timer has fired at the activation, and its call is queued.
        var timers = new ProgramTimers(Id, clock, schedule, inbox);
        foreach (long number in _cancelled)
            timers.Cancel(new HostCallRequest.CancelTimer(Id.ToString(), number), running: null);
    }

    private static HeldCall Held(string kind, Call call) => new(kind, call.Function, call.Arguments.Memory);

    private string? StringAt(int index)
    {
        Template settings = context.Template.Module.Length > 0 ? context.Template : target;
        return index == 0 ? settings.File
            : index > 0 ? settings.Arguments.ElementAtOrDefault(index - 1)
            : settings.Environment.ElementAtOrDefault(-1 - index);
    }

    private HostResultData Start(HostCallRequest.Start start, UpgradeStep step)
    {
        Names.ValidateDeployment(start.Name, null!);
        var request = new DeferredRequest
        {
            Module = start.Module,
            Program = start.Name,
            Node = start.Node,
            IsDurable = start.IsDurable,
        };
        return (step == UpgradeStep.OldTopLevel ? null : Defer(request)) ?? HostResultData.OfProgram(start.Name);
    }

    private HostResultData Watch(HostCallRequest.Watch watch)
    {
        ProgramId.Parse(Id.Tenant, watch.Watched);
        return Defer(
            new DeferredRequest
            {
                Watched = watch.Watched,
                Program = RecipientOf(watch.Program),
                Call = CallOf(watch.Function, watch.Arguments),
            }
        ) ?? HostResultData.None;
    }

    private HostResultData Send(HostCallRequest.Send send)
    {
        var timer = new ScheduledCall
        {
            Program = RecipientOf(send.Program),
            Call = CallOf(send.Function, send.Arguments),
        };
        if (
            (_bytes += timer.Call.Size) > Schedule.MaxBytes
            || schedule.TimerCount + _timers.Count >= executor.Limits.MaxTimers
        )
            return HostResultData.LimitExceeded(
                $"the program's timers exceed {Schedule.MaxBytes:N0} bytes, or their limit of "
                    + $"{executor.Limits.MaxTimers:N0} (iridium.limits.max-timers)"
            );
        timer.Number = ++HostCalls;
        HostResultData result = ProgramTimers.Prepare(timer, send, Id, clock);
        if (result.Value is not null)
            _timers.Add(timer);
        return result;
    }

    /// <returns>Null unless there are too many, or they are too large.</returns>
    private HostResultData? Defer(DeferredRequest request)
    {
        if (Deferred.Count >= MaxDeferred)
            return HostResultData.Error(
                "RuntimeError",
                $"an upgrade can start or watch at most {MaxDeferred:N0} programs"
            );
        long bytes = _bytes + request.CalculateSize();
        if (bytes > Schedule.MaxBytes)
            return HostResultData.LimitExceeded(
                $"the program's timers, and the watches and starts of its upgrade, exceed {Schedule.MaxBytes:N0} bytes"
            );
        _bytes = bytes;
        request.Number = -++HostCalls;
        Deferred.Add(request);
        return null;
    }

    private string RecipientOf(string? program) =>
        program is null || program == Id.Name ? "" : ProgramId.Parse(Id.Tenant, program).Name;

    private static Call CallOf(string function, byte[] arguments)
    {
        Names.ValidateNonEmpty(function, null!, "function's name");
        return new Call
        {
            Function = function,
            Arguments = arguments.ToByteString(),
            Mode = (int)CallMode.OneWay,
        };
    }
}
