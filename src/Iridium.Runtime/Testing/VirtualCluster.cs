using System.Collections.Immutable;
using Google.Protobuf;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Events;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Failures;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Testing;

/// <summary>
/// The programs of one test: each is a <see cref="ProgramRuntime"/> in memory, and all run on the test's thread and its
/// virtual clock. Every module that the test imports is a deployment of the same name.
/// </summary>
/// <remarks>A backtest overrides where programs come from, and what becomes of their requests.</remarks>
internal class VirtualCluster(
    VerifiedImage image,
    Limits limits,
    DateTimeOffset start,
    Action<string> output,
    CancellationToken cancellationToken
)
{
    /// <summary>The sender of the test's own requests.</summary>
    private const long Test = 1;

    /// <summary>Small enough that a program which computes lets the others take turns.</summary>
    private const int SliceFuel = 100_000;

    /// <summary>
    /// How many timers may fire while the test waits for one result. A schedule would otherwise keep a deadlock going
    /// for ever.
    /// </summary>
    private const int MaxWakeUps = 1_000_000;

    /// <summary>Bounds the memory of a schedule that fails for a year.</summary>
    private const int MaxFailures = 1000;

    private readonly Dictionary<string, ProgramRuntime> _programs = [];
    private readonly List<(string Watcher, HostCallRequest.Watch Watch)> _watches = [];
    private readonly Dictionary<ProgramRuntime, long> _senders = [];

    /// <summary>The numbers under which the calls in flight were delivered, by their senders' own numbers.</summary>
    private readonly Dictionary<(long Sender, long Message), long> _calls = [];

    /// <summary>
    /// Deliveries that have met a busy program, and are repeated when all programs have come to rest.
    /// </summary>
    private readonly List<Action> _retries = [];

    /// <summary>The requests without a final response, by their numbers.</summary>
    private readonly Dictionary<long, (Request Request, Action<IResponse> Done)> _unanswered = [];

    /// <summary>The events that each instance has yet to accept. Only the first is on its way.</summary>
    private readonly Dictionary<string, Queue<Invoke>> _events = [];

    private readonly PriorityQueue<Action, DateTimeOffset> _alarms = new();

    /// <summary>A fake can publish or sleep, which runs the programs. So it starts only between their turns.</summary>
    private readonly Queue<Action> _fakeCalls = [];

    private readonly VirtualHealth _health = new();
    private readonly List<VirtualSchedule> _schedules = [];
    private readonly Dictionary<string, VirtualState> _states = [];
    private readonly Dictionary<string, ImmutableArray<Setting>> _settings = [];

    /// <summary>The deployment of each started program, which is that of the program that has started it.</summary>
    private readonly Dictionary<string, string> _origins = [];

    /// <summary>The programs that may have something to do. A step must not visit thousands that only wait.</summary>
    private readonly HashSet<string> _awake = [];

    /// <summary>An entry is outdated unless <see cref="_due"/> has the same time for its program.</summary>
    private readonly PriorityQueue<string, DateTimeOffset> _wakeUps = new();
    private readonly Dictionary<string, DateTimeOffset?> _due = [];

    private long _latestSender = Test;
    private long _requests;
    private long _answers;
    private long _fuel;

    /// <summary>In whole seconds at first, so that the program's floats are exact.</summary>
    public DateTimeOffset Now { get; private set; } = DateTimeOffset.FromUnixTimeSeconds(start.ToUnixTimeSeconds());

    public IEngine Engine { get; init; } = Interpreter.Instance;

    public VirtualLinks Links { get; } = new();

    /// <summary>Null if the programs run without a test.</summary>
    public TestFakes? Fakes { get; set; }

    /// <summary>The failures that no caller has received, and that the test has not fetched.</summary>
    public List<(string Program, ProgramFailure Failure)> Failures { get; } = [];

    protected virtual (string Name, Handler[] Handlers)[] Deployments =>
        field ??= [
            .. from module in image.Values!.ModulesByName.Keys
            where PythonListing.HasOwnModule(image, module)
            select (module, Handler.Parse(ImageSummary.Of(image, module).Handlers).ToArray()),
        ];

    private DateTimeOffset? NextAlarm => _alarms.TryPeek(out _, out DateTimeOffset due) ? due : null;

    protected DateTimeOffset? NextWakeUp => NextTimer is { } timer && !(NextAlarm < timer) ? timer : NextAlarm;

    private DateTimeOffset? NextTimer
    {
        get
        {
            for (; _wakeUps.TryPeek(out string? name, out DateTimeOffset due); _wakeUps.Dequeue())
            {
                if (_due.GetValueOrDefault(name) == due)
                    return due;
            }
            return null;
        }
    }

    /// <summary>Gives a program a turn. It must follow every input, or the program would not notice that.</summary>
    public void Wake(string name) => _awake.Add(name);

    public void SetAlarm(TimeSpan delay, Action ring) => _alarms.Enqueue(ring, After(delay));

    /// <summary>Closes the failures of all programs, as an operator's dismissal would.</summary>
    public void DismissFailures()
    {
        foreach (ProgramRuntime program in _programs.Values)
            program.Host.Events.CloseFailures();
        _awake.UnionWith(_programs.Keys);
        _health.Close(deployment: null);
        RunAt(Now);
    }

    /// <summary>Changes the state of a deployment, and runs what that releases.</summary>
    public HostResultData SetState(string deployment, VirtualState state)
    {
        if (!IsDeployed(deployment))
            return HostResultData.Error("ValueError", $"import the module {deployment} in the test to deploy it");
        _states[deployment] = state;
        string[] names = [.. _programs.Keys.Union(_events.Keys).Where(name => DeploymentOf(name) == deployment)];
        _awake.UnionWith(names);
        if (state == VirtualState.Disabled)
            Disable(deployment, names);
        foreach (VirtualSchedule schedule in _schedules.Where(one => one.Deployment == deployment))
            schedule.Follow(state);
        RunAt(Now);
        return HostResultData.None;
    }

    /// <summary>Chooses the settings of a deployment that has no instance yet, and starts its schedules anew.</summary>
    /// <param name="values">JSON by name.</param>
    /// <exception cref="ArgumentException">A name or a value does not fit.</exception>
    public HostResultData SetSettings(string deployment, Dictionary<string, string> values)
    {
        if (!IsDeployed(deployment) || HandlerReader.Parse(image, deployment) is not { } source)
            return HostResultData.Error("ValueError", $"the test has imported no module {deployment} with settings");
        if (_programs.Keys.Any(name => DeploymentOf(name) == deployment && IsRunning(name)))
            return HostResultData.Error("ValueError", $"choose the settings before {deployment} has an instance");
        var settings = SettingValues.Merge(source.Settings, _settings.GetValueOrDefault(deployment, []), values);
        var reader = new HandlerReader(source, settings);
        Handler[] handlers = reader.ReadAll();
        if (reader.InvalidSchedule is var (problem, _))
            return HostResultData.Error("ValueError", problem);
        _settings[deployment] = settings;
        Deployments[Array.FindIndex(Deployments, one => one.Name == deployment)].Handlers = handlers;
        foreach (VirtualSchedule former in _schedules.Where(one => one.Deployment == deployment))
            former.Follow(VirtualState.Disabled);
        _schedules.RemoveAll(one => one.Deployment == deployment);
        StartSchedules(deployment, handlers);
        return HostResultData.None;
    }

    public void Advance(TimeSpan time)
    {
        DateTimeOffset end = After(time);
        while (NextWakeUp is { } next && next <= end)
            RunAt(next);
        // A fake that sleeps can have passed the end.
        if (end > Now)
            Now = end;
    }

    /// <summary>
    /// Starts an operation, and runs the programs until it completes. Time passes if nothing else can complete it.
    /// </summary>
    public HostResultData Wait(Action<Action<HostResultData>> begin)
    {
        HostResultData? result = null;
        begin(outcome => result = outcome);
        RunUntil(() => result is not null, timeout: null);
        return result ?? VirtualEnvironment.Deadlock;
    }

    /// <inheritdoc cref="VirtualEnvironment.RunUntil"/>
    public void RunUntil(Func<bool> isDone, TimeSpan? timeout)
    {
        DateTimeOffset end = timeout is { } time ? After(time) : DateTimeOffset.MaxValue;
        RunAt(Now);
        for (int left = MaxWakeUps; !isDone() && left > 0 && NextWakeUp is { } next && next <= end; left--)
            RunAt(next);
        if (!isDone() && timeout is not null)
            Advance(end - Now);
    }

    /// <param name="message">The number by which <see cref="Protocol.Invoke.Cancels"/> can name the call later.</param>
    public void Invoke(string program, Invoke invoke, Action<HostResultData> done, long message = 0) =>
        Send(program, invoke, Test, message, response => done(HostResults.OfResponse(response, program)));

    /// <summary>Performs what a node does outside the runtime.</summary>
    /// <param name="depth">That of an event which it publishes.</param>
    public void Perform(string caller, HostCallRequest request, Action<HostResultData> done, int depth = 0)
    {
        switch (request)
        {
            case HostCallRequest.Start started:
                string name = started.Name.Length > 0 ? started.Name : $"{started.Module}-{++_requests}";
                if (!IsRunning(name))
                {
                    _origins[name] = DeploymentOf(caller);
                    Create(name, started.Module);
                }
                Invoke(name, new Invoke("", [], CallMode.Call), result =>
                    done(result.Value is null ? result : HostResultData.OfProgram(name))
                );
                break;
            case HostCallRequest.Find find:
                done(IsRunning(find.Program) ? HostResultData.OfProgram(find.Program) : HostResultData.None);
                break;
            case HostCallRequest.End end:
                var terminate = new Terminate { Graceful = new GracefulEnd(Guid.NewGuid(), end.FreesName, end.Waits) };
                Send(end.Program, terminate, Test, message: 0, _ => done(HostResultData.None));
                break;
            case HostCallRequest.Watch watch when watch.Program is not null || _programs.ContainsKey(caller):
                _watches.Add((watch.Program ?? caller, watch));
                done(HostResultData.None);
                break;
            case HostCallRequest.Publish publish:
                done(HostResults.Serve(() => Publish(StoredEvent.Of(publish, caller, Guid.NewGuid(), depth, Now))));
                break;
            case HostCallRequest.Link link:
                string target = link.Program ?? caller;
                ProgramRuntime? owner = _programs.GetValueOrDefault(target);
                int? run = owner?.Execution.Run;
                done(Links.Add(link, target, Now, () => owner?.Execution is { HasEnded: false } now && now.Run == run));
                break;
            case HostCallRequest.HostFunction { Name: TestFakes.Call } fake when Fakes is not null:
                _fakeCalls.Enqueue(() => done(Fakes.Run(fake.Arguments)));
                break;
            case HostCallRequest.HostFunction { Name: HttpLibrary.SendFunction }:
                done(HostResultData.Error("HostError", HttpLibrary.NoNode));
                break;
            case HostCallRequest.HostFunction function:
                string advice = "assign a fake to the name by which the script calls it";
                done(HostResultData.HostError($"a test has no host function {function.Name}(); {advice}"));
                break;
            default:
                done(HostResultData.HostError("a test cannot watch a program itself"));
                break;
        }
    }

    /// <summary>Starts the schedules of all deployments now, as their deploys do.</summary>
    public void StartSchedules()
    {
        foreach ((string deployment, Handler[] handlers) in Deployments)
            StartSchedules(deployment, handlers);
    }

    private void StartSchedules(string deployment, Handler[] handlers)
    {
        foreach (var schedules in handlers.Where(one => one.Times is not null).GroupBy(one => one.Function))
        {
            _schedules.Add(new VirtualSchedule(this, deployment, [.. schedules]));
            _schedules[^1].Follow(_states.GetValueOrDefault(deployment));
        }
    }

    /// <summary>Returns whether the handler of an event has yet to start, or to end.</summary>
    public bool IsUnfinished(EventRoute route)
    {
        Inbox? inbox = _programs.GetValueOrDefault(route.Target)?.Inbox;
        return inbox?.Queued.Concat(inbox.Tasks).Any(call => call.IdempotencyKey == route.IdempotencyKey) == true
            || _events.GetValueOrDefault(route.Target, []).Any(call => call.IdempotencyKey == route.IdempotencyKey);
    }

    /// <summary>Drops an event's own instance if it has ended, so that a schedule does not fill the memory.</summary>
    public void Forget(EventRoute route)
    {
        if (route.IsPlain && !IsRunning(route.Target))
            Forget(route.Target);
    }

    public HostResultData Publish(StoredEvent published)
    {
        Route(published);
        return HostResultData.OfObject(published.Id);
    }

    /// <summary>Returns the answer of the one deployment that has a function for a hook.</summary>
    public HostResultData Ask(string hook, byte[] request)
    {
        var asked = new StoredEvent
        {
            Type = EventNames.HookPrefix + hook,
            Id = $"{++_requests:x32}",
            At = Now,
            Value = request.ToByteString(),
        };
        if (Deployments.SelectMany(one => asked.Route(one.Name, one.Handlers, salt: 0)).ToArray() is not [var route])
            return HostResultData.Error(
                "ValueError",
                $"import exactly one module that has @hook(\"{hook}\") in the test"
            );
        var mark = new EventMark(_requests, IsSerial: true) { Version = 1, PublishedAt = Now };
        Invoke call = asked.ToCall(route, mark, asked.ToByteArray()) with { Mode = CallMode.Call };
        return Wait(done => Invoke(route.Target, call, done));
    }

    protected virtual void Route(StoredEvent published)
    {
        foreach (EventRoute route in Deployments.SelectMany(one => published.Route(one.Name, one.Handlers, salt: 0)))
            Enqueue(published, route, version: 1);
    }

    protected void Enqueue(StoredEvent published, EventRoute route, int version)
    {
        _events.TryAdd(route.Target, []);
        var mark = new EventMark(++_requests, route.IsSerial) { Version = version, PublishedAt = Now };
        _events[route.Target].Enqueue(published.ToCall(route, mark, published.ToByteArray()));
        if (_events[route.Target].Count == 1)
            SendFirstEvent(route.Target);
    }

    protected void Forget(string name)
    {
        _events.Remove(name);
        _due.Remove(name);
        if (_programs.Remove(name, out ProgramRuntime? program))
            _senders.Remove(program);
    }

    protected virtual bool IsDeployed(string deployment) => PythonListing.HasOwnModule(image, deployment);

    /// <summary>Returns whether a program takes no more turns and gets no more requests.</summary>
    protected virtual bool IsHalted(string name) => false;

    protected virtual void Commit(string name, ProgramRuntime program)
    {
        if (program.NeedsCommit)
            program.DiscardCommit();
    }

    private string DeploymentOf(string name) => _origins.GetValueOrDefault(name) ?? name.Split('/')[0];

    private VirtualState StateOf(string name) =>
        _states.Count == 0 ? VirtualState.Active : _states.GetValueOrDefault(DeploymentOf(name));

    private bool TakesTurns(string name) => !IsHalted(name) && StateOf(name) != VirtualState.Paused;

    private void Disable(string deployment, string[] names)
    {
        foreach (string name in names)
        {
            // The first event is on its way, and leaves its queue when it is answered.
            if (_events.TryGetValue(name, out Queue<Invoke>? waiting))
                _events[name] = new Queue<Invoke>(waiting.Take(1));
            Send(name, new Terminate(), Test, message: 0, _ => { });
        }
        _health.Close(deployment);
        RunAt(Now);
        Array.ForEach(names, Forget);
    }

    /// <summary>Returns the response of a deployment that is not active; null if its program answers.</summary>
    private IResponse? FindRefusal(string name, IRequest body, long sender)
    {
        return (StateOf(name), body) switch
        {
            (VirtualState.Disabled, Invoke { Event: not null }) => new Done(),
            (VirtualState.Disabled, Invoke { Mode: CallMode.OneWay, Cancels: 0 }) when sender != Test => new Busy(
                "its deployment is disabled"
            ),
            (VirtualState.Disabled, Protocol.Invoke) => Refuse("disabled"),
            (VirtualState.Paused, Invoke { Event: null }) when sender == Test => Refuse("paused"),
            (VirtualState.Paused, _) => new Busy("its deployment is paused"),
            _ => null,
        };

        Failed Refuse(string state) => new(FailureKind.Suspended, $"the deployment '{DeploymentOf(name)}' is {state}");
    }

    /// <summary>Fires the timers that are due, up to the time of the first event that waits for the program.</summary>
    private void FireTimers(string name, ProgramRuntime program)
    {
        NextEvent? next = null;
        if (_events.TryGetValue(name, out Queue<Invoke>? waiting) && waiting.TryPeek(out Invoke? first))
            next = new NextEvent(first.Event!.PublishedAt, first.Function, first.IdempotencyKey!);
        program.Host.Events.Expect(next);
        if (program.NextWakeUp <= Now)
            program.Tick(Now);
    }

    private DateTimeOffset? FindWakeUp(string name)
    {
        if (!TakesTurns(name) || _programs.GetValueOrDefault(name) is not { } program)
            return null;
        return program.AwaitsEvents(Now) ? program.NextWakeUpWithoutTimers : program.NextWakeUp;
    }

    private void SendFirstEvent(string name)
    {
        if (_events[name].TryPeek(out Invoke? first))
            Send(name, first, Test, message: 0, response =>
            {
                if (response is Failed failed)
                    NoteFailure(name, new ProgramFailure(Now, "", failed.Type, failed.Message, failed.Traceback));
                _events[name].Dequeue();
                SendFirstEvent(name);
            });
    }

    private DateTimeOffset After(TimeSpan time) =>
        Now.AddTicks((time.Ticks + 9) / TimeSpan.TicksPerMicrosecond * TimeSpan.TicksPerMicrosecond);

    private bool IsRunning(string name) => _programs.GetValueOrDefault(name) is { Execution.HasEnded: false };

    private ProgramRuntime Create(string name, string module)
    {
        ProgramRuntime program = Instantiate(name, module);
        program.Activate(Now);
        program.Host.Events.CloseFailures();
        _senders[program] = ++_latestSender;
        return _programs[name] = program;
    }

    protected virtual ProgramRuntime Instantiate(string name, string module)
    {
        var id = ProgramId.Parse(ProgramId.DefaultTenant, name);
        var template = new Template
        {
            File = $"{module}.py",
            Module = module,
            Kind = (int)ProgramKind.Service,
            Deployment = module,
            Handlers = _origins.ContainsKey(name)
                ? ""
                : Handler.Format(Deployments.First(one => one.Name == module).Handlers),
            Events = { ImageSummary.Of(image).Events.Select(declared => declared.Name) },
            Version = 1,
            OldestLevel = Compatibility.Level,
            Settings = { _settings.GetValueOrDefault(module, []).Select(StoredSetting.Of) },
        };
        var recorded = new RecordedLimits
        {
            HeapSource = LimitSource.Test,
            FuelSource = LimitSource.Test,
            HeapBytes = RuntimeOptions.DefaultHeapBytes,
            StackSlots = Vm.Isa.Limits.Default.StackSlots,
            CallFuel = limits.Fuel,
            OutputBytes = int.MaxValue,
            PayloadBytes = RuntimeOptions.DefaultPayloadBytes,
            CallTimeout = (long)RuntimeOptions.DefaultCallTimeout.TotalMilliseconds,
        };
        return ProgramRuntime.Create(
            new ProgramContext(id, template, image, RuntimeOptions.Default) { IsDurable = false },
            Guid.NewGuid().ToByteArray(),
            recorded
        );
    }

    /// <summary>Delivers a request, again and again while the program is busy.</summary>
    /// <param name="message">The sender's own number for it.</param>
    private void Send(string name, IRequest body, long sender, long message, Action<IResponse> done)
    {
        long number = ++_requests;
        IRequest sent = body;
        if (body is Invoke { Cancels: not 0 } cancellation)
            sent = cancellation with { Cancels = _calls.GetValueOrDefault((sender, cancellation.Cancels), -1) };
        _calls[(sender, message)] = number;
        Deliver(name, sent, sender, number, creates: true, response =>
        {
            _calls.Remove((sender, message));
            if (response is Busy)
            {
                _retries.Add(() => Send(name, body, sender, message, done));
                return;
            }
            _answers++;
            done(response);
        });
    }

    private void Deliver(string name, IRequest body, long sender, long number, bool creates, Action<IResponse> done)
    {
        if (IsHalted(name))
            return;
        if (FindRefusal(name, body, sender) is { } refusal)
        {
            done(refusal);
            return;
        }
        string deployment = name.Split('/')[0];
        ProgramRuntime? program = _programs.GetValueOrDefault(name)
            ?? (body is Invoke && IsDeployed(deployment) ? Create(name, deployment) : null);
        var request = new Request(new ProgramId(ProgramId.DefaultTenant, name), body)
        {
            Sender = sender,
            Number = number,
            Correlation = ++_requests,
            Creation = creates ? Creation.FromDeployment : null,
        };
        if (program is null)
        {
            string message = $"there is no program '{name}'; import the module {deployment} in the test to deploy it";
            done(new Failed(FailureKind.NotFound, message));
            return;
        }
        Wake(name);
        _unanswered.Add(request.Correlation, (request, done));
        var delivery = new DeliveredRequest(request.Correlation, request);
        if (body is not Invoke { Event: not null })
        {
            program.Requests.Handle(delivery, Now);
            return;
        }
        FireTimers(name, program);
        program.Requests.HandleEvent(delivery, Now, catchUp: () => RunSlice(program));
    }

    protected void RunAt(DateTimeOffset time)
    {
        if (time > Now)
            Now = time;
        Settle();
        while (NextAlarm <= Now)
        {
            _alarms.Dequeue()();
            Settle();
        }
        for (long answers = -1; _retries.Count > 0 && answers != _answers; )
        {
            answers = _answers;
            Action[] retries = [.. _retries];
            _retries.Clear();
            foreach (Action retry in retries)
                retry();
            Settle();
        }
    }

    private void Settle()
    {
        for (bool isBusy = true; isBusy; )
        {
            isBusy = _watches.Count > 0 && NotifyWatchers();
            isBusy |= RunAwake();
            for (; _fakeCalls.TryDequeue(out Action? call); isBusy = true)
                call();
            for (; _health.Events.TryDequeue(out StoredEvent? health); isBusy = true)
                Publish(new StoredEvent(health) { Id = $"{++_requests:x32}", At = Now });
        }
    }

    private bool NotifyWatchers()
    {
        (string Watcher, HostCallRequest.Watch Watch)[] due =
        [
            .. _watches.Where(one => !IsRunning(one.Watch.Watched) && StateOf(one.Watcher) != VirtualState.Paused),
        ];
        _watches.RemoveAll(due.Contains);
        foreach ((string watcher, HostCallRequest.Watch watch) in due)
        {
            var call = new Invoke(watch.Function, watch.Arguments, CallMode.OneWay);
            Deliver(watcher, call, Test, ++_requests, creates: false, _ => { });
        }
        return due.Length > 0;
    }

    /// <summary>Gives one turn to each program that is awake or due, in the order of their creation.</summary>
    /// <returns>Whether any did anything.</returns>
    private bool RunAwake()
    {
        while (NextTimer <= Now)
        {
            string name = _wakeUps.Dequeue();
            _due.Remove(name);
            Wake(name);
        }
        string[] awake = [.. _awake.Where(_programs.ContainsKey).OrderBy(name => _senders[_programs[name]])];
        _awake.Clear();
        foreach (string name in awake)
        {
            if (Run(name, _programs[name]))
                Wake(name);
            DateTimeOffset? next = FindWakeUp(name);
            if (next == _due.GetValueOrDefault(name))
                continue;
            _due[name] = next;
            if (next is { } due)
                _wakeUps.Enqueue(name, due);
        }
        return _awake.Count > 0;
    }

    /// <returns>Whether the program did anything.</returns>
    protected virtual bool Run(string name, ProgramRuntime program)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!TakesTurns(name))
            return false;
        FireTimers(name, program);
        bool isBusy = program.CanRun;
        long before = program.Execution.Fuel;
        if (isBusy)
            RunSlice(program);
        _fuel += program.Execution.Fuel - before;
        if (_fuel > limits.Fuel)
            throw new LimitException(
                nameof(Limits.Fuel),
                $"The programs of the test were ended after {limits.Fuel} instructions: see Limits.Fuel."
            );
        foreach (ReportedFailure reported in program.Execution.Failures.Take().Where(one => one.Run is not null))
        {
            NoteFailure(name, reported.Failure);
            _health.Open(name, reported);
        }
        Commit(name, program);
        for (; program.TryTakeEffect(out ProgramEffect? effect); isBusy = true)
            Perform(name, program, effect);
        return isBusy;
    }

    private void RunSlice(ProgramRuntime program)
    {
        IEngine engine = Fakes is null ? Engine : new FakingEngine(Engine, Fakes, program, fuel => _fuel += fuel);
        program.RunSlice(engine, SliceFuel, Now);
    }

    private void NoteFailure(string name, ProgramFailure failure)
    {
        if (Failures.Count < MaxFailures)
            Failures.Add((name, failure));
    }

    protected virtual void Perform(string name, ProgramRuntime program, ProgramEffect effect)
    {
        switch (effect)
        {
            // The result follows.
            case ProgramEffect.Respond { Response: Accepted } respond
                when _unanswered[respond.Requester].Request.Body is Invoke { Mode: CallMode.Call }:
                break;
            case ProgramEffect.Respond respond:
                _unanswered.Remove(respond.Requester, out (Request, Action<IResponse> Done) answered);
                answered.Done(respond.Response);
                break;
            case ProgramEffect.Print print:
                output(print.Chunk.Text);
                break;
            case ProgramEffect.Send send:
                Send(send.Program, send.Invoke, _senders[program], send.Number, response =>
                {
                    program.CompleteMessage(send.Number, response, Now);
                    Wake(name);
                });
                break;
            // The next call could start the program again before its watchers have seen that it is not running.
            case ProgramEffect.Exited when program.Execution.IsNameFree:
                _watches.RemoveAll(one => one.Watcher == name);
                NotifyWatchers();
                break;
            case ProgramEffect.CallHost call:
                Perform(
                    name,
                    call.Request,
                    result =>
                    {
                        program.CompleteHostCall(call.Number, result, Now);
                        Wake(name);
                    },
                    call.Depth
                );
                break;
        }
    }
}
