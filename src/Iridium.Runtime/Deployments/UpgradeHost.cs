using Iridium.Palladium.Exchange;
using Iridium.Palladium.Upgrades;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Schedules;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Deployments;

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
    RuntimeExecutor executor,
    long hostCalls
) : IUpgradeHost
{
    /// <summary>All of these leave at once after the commit, and the node bounds the calls in flight.</summary>
    private const int MaxDeferred = 1000;

    private readonly RandomSequence _random = executor.CopyRandomSequence();
    private readonly OrderedDictionary<long, ScheduledCall> _timers = [];
    private readonly Dictionary<string, ScheduledCall> _schedules = [];
    private readonly TopLevelSchedules _topLevel = new(schedule);
    private readonly HashSet<long> _cancelled = [];
    private long _bytes = schedule.Bytes;
    private string[]? _argv;

    public required IReadOnlyList<Call> Watches { get; init; }

    public required IReadOnlyList<Call> Queued { get; init; }

    /// <summary>The watches and named starts to perform after the commit.</summary>
    public List<DeferredRequest> Deferred { get; } = [];

    /// <summary>
    /// The program's count of host calls, from which timers and deferred requests take their numbers.
    /// </summary>
    public long HostCalls { get; private set; } = hostCalls;

    public long RandomNumbers => _random.Position;

    private ProgramId Id => context.Id;

    private Template ArgumentSource => context.Template.Module.Length > 0 ? context.Template : target;

    private IEnumerable<ScheduledCall> PendingTimers =>
        schedule
            .Timers.Where(timer => !_timers.ContainsKey(timer.Number))
            .Concat(_timers.Values)
            .Where(timer => !_cancelled.Contains(timer.Number));

    public HostReply Read(HostRequest request, UpgradeStep step) =>
        request.Kind switch
        {
            HostRequestKind.Clock => clock.ReplyTo(request),
            HostRequestKind.Random => new HostReply.Number(_random.Next(executor.LatestInput)),
            // With the new values, the old code would not reproduce `DELAY = DAYS * 86400`, which would pass for state.
            _ when step == UpgradeStep.OldTopLevel && Template.IsForSetting(request) => context.Template.ReplyTo(
                request,
                []
            ),
            _ => ArgumentSource.ReplyTo(request, _argv ??= ArgumentSource.Argv),
        };

    public HostResultData ResultOf(HostCallRequest request, UpgradeStep step)
    {
        int version = step == UpgradeStep.OldTopLevel ? context.Template.Version : target.Version;
        return HostResults.Serve(() =>
            request switch
            {
                HostCallRequest.Invalid invalid => invalid.Error,
                HostCallRequest.Me => HostResultData.OfProgram(Id.Name),
                HostCallRequest.Info => HostResults.OfInfo(Id.Tenant, target.Deployment, Id.Key, version),
                // The store cannot be read here. A reference works whether or not the program exists.
                HostCallRequest.Find find => HostResultData.OfProgram(ProgramId.Parse(Id.Tenant, find.Program).Name),
                // A variable keeps the link that it has, and the plan warns of a new one.
                HostCallRequest.Link => HostResultData.OfObject(""),
                HostCallRequest.Start start => Start(start, step),
                HostCallRequest.Send send when step == UpgradeStep.Migration => Send(send),
                HostCallRequest.Send { Schedule: not null } send when context.IsService => Declare(send, step),
                HostCallRequest.ListTimers => ProgramTimers.List(
                    step == UpgradeStep.Migration ? PendingTimers.OrderBy(timer => timer.Due) : [],
                    Id,
                    clock
                ),
                HostCallRequest.CancelTimer cancel when step != UpgradeStep.Migration => HostResultData.OfObject(
                    _topLevel.Cancel(cancel.Number, step)
                ),
                // Top-level code sets no other timer, but a new variable still gets one that it can cancel.
                HostCallRequest.Send { ReturnsTimer: true } => HostResultData.OfTimer(Id.ToString(), 0),
                HostCallRequest.CancelTimer cancel => HostResultData.OfObject(
                    cancel.Program == Id.ToString()
                        && (
                            PendingTimers.Any(timer => timer.Number == cancel.Number)
                            || inbox.FindCallOfTimer(cancel.Number) is not null
                        )
                        && _cancelled.Add(cancel.Number)
                ),
                HostCallRequest.Watch watch when step == UpgradeStep.Migration => Watch(watch),
                _ => HostResultData.None,
            }
        );
    }

    public IEnumerable<HeldCall> ListHeldCalls() =>
        [
            .. PendingTimers
                .Where(timer => timer.Program.Length == 0)
                .Select(timer =>
                    Held(timer.Recurrence is null ? "a timer" : "a schedule", timer.Call) with
                    {
                        IsNew = _timers.ContainsKey(timer.Number) || timer.Recurrence is { IsTopLevel: true },
                    }
                ),
            .. Watches
                .Concat(Deferred.Where(one => one is { Module: "", Program: "" }).Select(watch => watch.Call))
                .Select(call => Held("a watch", call)),
            .. Queued.Where(call => !_cancelled.Contains(call.Timer)).Select(call => Held("a queued call", call)),
        ];

    public void MergeSchedules(Func<MissingSchedule, bool> isInSource, ReportBuilder report)
    {
        // An upgrade starts again when its top-level code has loaded modules, but no migration has run by then.
        _timers.Clear();
        _schedules.Clear();
        _cancelled.Clear();
        _topLevel.Merge(isInSource, report, set: Stage, remove: timer => _cancelled.Add(timer.Number));
    }

    public void ApplyTimers(ProgramTimers timers)
    {
        foreach (ScheduledCall timer in _timers.Values)
            timers.Add(timer);
        // A missed timer has fired at the activation, and its call is queued.
        foreach (long number in _cancelled)
            timers.Cancel(new HostCallRequest.CancelTimer(Id.ToString(), number), "An upgrade", running: null);
    }

    private static HeldCall Held(string kind, Call call) => new(kind, call.Function, call.Arguments.Memory);

    private HostResultData Start(HostCallRequest.Start start, UpgradeStep step)
    {
        Names.ValidateDeployment(start.Name, null!);
        var request = new DeferredRequest
        {
            Module = start.Module,
            Program = start.Name,
            Node = start.Node,
        };
        return (step == UpgradeStep.OldTopLevel ? null : Defer(request)) ?? HostResultData.OfProgram(start.Name);
    }

    private HostResultData Watch(HostCallRequest.Watch watch)
    {
        ProgramId.Parse(Id.Tenant, watch.Watched);
        var request = new DeferredRequest
        {
            Watched = watch.Watched,
            Program = RecipientOf(watch.Program),
            Call = CallOf(watch.Function, watch.Arguments),
        };
        return Defer(request) ?? HostResultData.None;
    }

    private HostResultData Send(HostCallRequest.Send send)
    {
        ScheduledCall timer = TimerOf(send, ++HostCalls);
        ScheduledCall? replaced = timer.Recurrence is { } rule
            ? _schedules.GetValueOrDefault(rule.Identity) ?? schedule.FindSchedule(rule)
            : null;
        if (replaced is not null && _cancelled.Contains(replaced.Number))
            replaced = null;
        _bytes += timer.Call.Size;
        if (_bytes > Schedule.MaxBytes || schedule.TimerCount + _timers.Count >= executor.Limits.MaxTimers)
            return TooManyTimers();
        HostResultData result = ProgramTimers.Prepare(timer, send, replaced, Id, clock);
        if (result.Value is not null)
            Stage(timer);
        return result;
    }

    /// <summary>Notes a schedule of the top-level code.</summary>
    private HostResultData Declare(HostCallRequest.Send send, UpgradeStep step)
    {
        ScheduledCall timer = TimerOf(send, HostCalls);
        timer.Recurrence.IsTopLevel = true;
        timer.Number = _topLevel.NumberOf(timer, allocate: () => ++HostCalls);
        HostResultData result = ProgramTimers.Prepare(timer, send, schedule.FindSchedule(timer.Recurrence), Id, clock);
        if (result.Value is null)
            return result;
        return _topLevel.TryAdd(timer, step, executor.Limits.MaxTimers) ? result : TooManyTimers();
    }

    private ScheduledCall TimerOf(HostCallRequest.Send send, long number) =>
        ProgramTimers.Create(number, RecipientOf(send.Program), CallOf(send.Function, send.Arguments), send);

    private void Stage(ScheduledCall timer)
    {
        _timers[timer.Number] = timer;
        if (timer.Recurrence is { } rule)
            _schedules[rule.Identity] = timer;
    }

    private HostResultData TooManyTimers() =>
        HostResultData.LimitExceeded(
            $"the program's timers exceed {Schedule.MaxBytes:N0} bytes, or their limit of "
                + $"{executor.Limits.MaxTimers:N0} (iridium.limits.max-timers)"
        );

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
