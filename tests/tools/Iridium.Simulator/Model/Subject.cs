namespace Iridium.Simulator.Model;

/// <summary>
/// One state in which a subject of one deployment can be, and what each operation does to it. <see cref="Steps"/> has
/// what happens by itself. The rules are those of the guide to events; nothing here knows how nodes keep them.
/// </summary>
/// <param name="Deployed">The latest version, which a new instance gets.</param>
internal sealed record Subject(Timing Timing, Release Deployed)
{
    public Seq<Event> Log { get; init; } = [];

    public Seq<Delivery> Waiting { get; init; } = [];

    /// <summary>Sorted, like the effects, so that independent steps lead to the same state in any order.</summary>
    public Seq<Run> Runs { get; init; } = [];

    public Seq<string> Effects { get; init; } = [];

    public Instance? Instance { get; init; }

    /// <summary>What a restore returns to.</summary>
    public Instance? Saved { get; init; }

    public bool IsPaused { get; init; }

    public bool IsDisabled { get; init; }

    /// <summary>The instance as its next event finds it: created, or upgraded if it can be.</summary>
    public Instance Ready =>
        Instance is null ? new Instance(Deployed)
        : Deployed.IsRejected || Deployed.Version <= Instance.HeldFrom ? Instance
        : Instance with { Release = Deployed };

    public IEnumerable<Run> Failures => Runs.Where(run => run.Status == RunStatus.Failed);

    /// <summary>The runs that a redelivery with <c>again</c> replaces.</summary>
    public IEnumerable<Run> Stopped => Runs.Where(run => run.Status is RunStatus.Failed or RunStatus.Cancelled);

    /// <summary>Whether a failed serial handler holds the instance's events and timers.</summary>
    public bool IsHeld => Failures.Any(run => run.IsSerial);

    /// <summary>What a customer sees, apart from the runs that were skipped, cancelled or retried.</summary>
    public IEnumerable<string> Facts =>
        Runs.Where(run => run.Status != RunStatus.Cancelled)
            .Select(run => $"{run.Event} {run.Handler.Name} is {run.Status}")
            .Concat(Reminders.Select(run => $"{run.Event} has a timer that is {RunStatus.Waiting}"))
            .Concat(Waiting.Select(one => $"{one.Event} is queued").Distinct())
            .Concat(Log.Select(one => $"{one.Id} has {(one.IsAddressed ? "a" : "no")} run"))
            .Concat(Effects);

    private IEnumerable<Run> Reminders => Runs.Where(run => run is { Status: RunStatus.Succeeded, Timer: not null });

    public Event this[string id] => Log.First(one => one.Id == id);

    public Handler[] HandlersOf(Event logged) => Deployed.For(logged);

    /// <summary>Returns the handler that has taken the place of a run's in the instance; null if none has.</summary>
    public Handler? SuccessorOf(Run run) =>
        Ready.Release.Handlers.FirstOrDefault(one => one.Purpose == run.Handler.Purpose);

    /// <summary>An event is stored once. A repetition is routed only if the event has never had a run.</summary>
    public Subject Publish(Event published, Window at)
    {
        Subject next = Log.Any(one => one.Id == published.Id)
            ? this
            : this with
            {
                Log = [.. Log, published with { Published = at }],
            };
        return next[published.Id].IsAddressed ? next : next.Address(published.Id, at);
    }

    /// <summary>A waiting event is for the deployment, so it also gets the handlers that are added.</summary>
    public Subject Deploy(Release release)
    {
        Subject next = this with { Deployed = release };
        foreach (Event logged in Log.Where(one => one.IsAddressed))
        {
            (Handler[] before, Handler[] after) = (HandlersOf(logged), next.HandlersOf(logged));
            IEnumerable<char> served = Runs.Where(run => run.Event == logged.Id).Select(run => run.Handler.Purpose);
            IEnumerable<char> queued = Waiting.Where(one => one.Event == logged.Id).SelectMany(one => one.Purposes);
            string added = before.SequenceEqual(after) ? "" : Set(PurposesOf(after).Except(served).Except(queued));
            bool isStale = before.Any(handler => !handler.IsPlain) && !before.SequenceEqual(after);
            Handler[] awaited = [.. before.Where(handler => handler.IsPlain && queued.Contains(handler.Purpose))];
            next = next.NoteChanges(logged.Id, CountChanges(before, after)) with
            {
                Waiting = next.Waiting.Change(
                    one => one.Event == logged.Id,
                    one =>
                        one with
                        {
                            Purposes = Set(one.Purposes + added),
                            IsStale = one.IsStale || isStale,
                            AwaitsSubject = one.AwaitsSubject || (isStale && awaited is []),
                            Replaced = [.. one.Replaced.Union(awaited).Except(after)],
                            IsInLine = one.IsInLine && !after.Except(before).Any(handler => handler.IsPlain),
                        }
                ),
            };
        }
        return next;
    }

    public Subject Discard() => Waiting.Aggregate(this, (state, one) => state.Close(one));

    /// <summary>All failures are cancelled, also those that have outlived their instance.</summary>
    public Subject Disable() =>
        Discard().Finish(run => run.Status == RunStatus.Failed, RunStatus.Cancelled).Cancel(_ => true) with
        {
            IsDisabled = true,
            Saved = null,
        };

    public Subject Erase() => new(Timing, Deployed) { IsPaused = IsPaused, IsDisabled = IsDisabled };

    public Subject Restore() => this with { Instance = Saved! with { HeldFrom = Deployed.Version } };

    public Subject Repair() => this with { Log = Log.Change(_ => true, one => one with { IsRepaired = true }) };

    /// <summary>Dismisses all failures of the program in which a run has failed.</summary>
    public Subject Dismiss(Run failed) =>
        Finish(
            run => run == failed || (failed.IsOfInstance && run is { IsOfInstance: true, Status: RunStatus.Failed }),
            RunStatus.Dismissed
        );

    /// <summary>A retry makes the failed request again, and repeats nothing before it.</summary>
    public Subject Retry(Run failed) =>
        Finish(run => run == failed, RunStatus.Succeeded).Emit($"{failed.Event} fetched");

    /// <summary>Delivers, in the order of the log, what has had no run, has not started, or was stopped.</summary>
    public Subject Redeliver(bool again, Window at) =>
        Log.Aggregate(this, (state, one) => one.IsAddressed ? state.Repeat(one, again, at) : state.Address(one.Id, at));

    /// <summary>Each timer that is set now is due within one timeout.</summary>
    public Subject BoundTimers(TimeSpan now) =>
        this with
        {
            Runs = Runs.Change(
                run => run.Timer?.Latest == TimeSpan.MaxValue,
                run => run with { Timer = run.Timer!.Value with { Latest = now + Timing.Timeout + Timing.Skew } }
            ),
        };

    /// <summary>Runs a handler up to its first wait.</summary>
    public Subject Start(Event logged, Handler handler, bool isOfInstance, Window acknowledged)
    {
        var due = new Window(acknowledged.Earliest + Timing.Timeout - Timing.Skew, TimeSpan.MaxValue);
        // A handler that is plain only in the version on which its instance stays takes the deployed form.
        Handler? form = handler.IsPlain
            ? HandlersOf(logged).Where(one => !one.IsPlain).MaxBy(one => one.Purpose == handler.Purpose)
            : handler;
        var run = new Run(logged.Id, handler, isOfInstance, RunStatus.Succeeded)
        {
            IsSerial = isOfInstance && form?.Form == Form.Serial,
        };
        run = logged.Act switch
        {
            Act.Chase => run with { Status = RunStatus.Waiting, Timer = due },
            Act.Remind => run with { Timer = due },
            _ when logged is { Fetches: true, IsRepaired: false } => run with { Status = RunStatus.Failed },
            _ => run,
        };
        int count = isOfInstance ? Ready.Count + 1 : 1;
        Subject next = Emit($"{logged.Id} starts {handler} as number {count}") with
        {
            Runs = [.. Runs.Append(run).OrderBy(one => $"{one.Event, 9}{one.Handler}", StringComparer.Ordinal)],
        };
        if (logged is { Fetches: true, IsRepaired: true })
            next = next.Emit($"{logged.Id} fetched");
        if (!isOfInstance)
            return next;
        next = next with
        {
            Instance = Ready with
            {
                Count = count,
                IsPaid = logged.Act == Act.Pay || (Ready.IsPaid && run.Timer is null),
                UsedAt = acknowledged.Earliest,
                Resumable = run.Status == RunStatus.Failed ? run : null,
            },
        };
        return logged.Act switch
        {
            Act.Pay => next.Finish(
                one => one is { IsOfInstance: true, Status: RunStatus.Waiting },
                RunStatus.Succeeded
            ),
            Act.End => next.Cancel(one => one.IsOfInstance),
            _ => next,
        };
    }

    public Subject Fire(Run timed)
    {
        Subject next = Finish(run => run == timed, RunStatus.Succeeded);
        if (timed.IsOfInstance)
            next = next with { Instance = Ready with { Resumable = null } };
        return next.Emit(
            $"{timed.Event} {timed.Handler} {(timed.IsOfInstance && Ready.IsPaid ? "is paid" : "reminds")}"
        );
    }

    /// <summary>Ends the wait of an event. The handlers that have not had it have missed it.</summary>
    public Subject Close(Delivery delivery) =>
        Change(delivery.Event, one => one with { Missed = Set(one.Missed + delivery.Purposes) }) with
        {
            Waiting = Waiting.Without(one => one == delivery),
        };

    /// <summary>One change is never ambiguous, and nor are any while each name that has run is still there.</summary>
    public Subject NoteChanges(string id, int changes)
    {
        Event logged = this[id] with { Changes = Math.Min(2, this[id].Changes + changes) };
        bool isNameGone = Runs.Any(run =>
            run.Event == id && !HandlersOf(logged).Any(one => one.Name == run.Handler.Name)
        );
        bool isAmbiguous = logged is { Purposes.Length: > 1, Changes: 2 } && isNameGone;
        return Change(id, _ => logged with { IsAmbiguous = logged.IsAmbiguous || isAmbiguous });
    }

    public Subject Change(string id, Func<Event, Event> change) =>
        this with
        {
            Log = Log.Change(one => one.Id == id, change),
        };

    public static int CountChanges(Handler[] before, Handler[] after) =>
        before
            .Union(after)
            .GroupBy(one => one.Purpose)
            .Sum(versions =>
                versions.ToArray() switch
                {
                    [var one, var other] => (one.Name == other.Name ? 0 : 1) + (one.Form == other.Form ? 0 : 1),
                    var only => before.Contains(only[0]) && after.Contains(only[0]) ? 0 : 1,
                }
            );

    public static string Set(IEnumerable<char> purposes) => string.Concat(purposes.Distinct().Order());

    private static string PurposesOf(IEnumerable<Handler> handlers) => Set(handlers.Select(one => one.Purpose));

    private Subject Address(string id, Window at) => IsDisabled ? this : Queue(id, HandlersOf(this[id]), at);

    /// <param name="place">How many of the waiting events precede it.</param>
    private Subject Queue(string id, Handler[] handlers, Window at, int place = int.MaxValue)
    {
        if (handlers.Length == 0)
            return this;
        var delivery = new Delivery(id, PurposesOf(handlers), at, IsInLine: handlers.Any(one => !one.IsPlain));
        return Change(id, one =>
            one with
            {
                IsAddressed = true,
                Missed = Set(one.Missed.Except(delivery.Purposes)),
            }
        ) with
        {
            Waiting = [.. Waiting.Take(place), delivery, .. Waiting.Skip(place)],
        };
    }

    /// <summary>A handler that was renamed or added does not make an event new.</summary>
    private Subject Repeat(Event logged, bool again, Window at)
    {
        if (logged is { Purposes.Length: > 1, Changes: > 0, Missed: not "" } or { IsAmbiguous: true })
            return Change(logged.Id, one => one with { IsAmbiguous = true }).Queue(logged.Id, HandlersOf(logged), at);
        Subject next = this;
        List<Handler> queued = [];
        bool keepsPlace = false;
        foreach (Handler handler in HandlersOf(logged))
        {
            Run? stopped = Stopped.FirstOrDefault(run =>
                again && run.Event == logged.Id && run.Handler.Purpose == handler.Purpose
            );
            if (stopped is not null || logged.Missed.Contains(handler.Purpose))
                queued.Add(handler);
            keepsPlace |= stopped is { IsSerial: true, Status: RunStatus.Failed } && !handler.IsPlain;
            next = next with { Runs = next.Runs.Without(run => run == stopped) };
        }
        if (!keepsPlace)
            return next.Queue(logged.Id, [.. queued], at);

        // A failed serial event comes before the events and timers that it has held.
        string[] later = [.. Log.Select(one => one.Id).SkipWhile(id => id != logged.Id)];
        int place = Waiting.TakeWhile(one => !later.Contains(one.Event)).Count();
        Handler[] ahead = [.. queued.Where(one => !one.IsPlain)];
        return place == Waiting.Count
            ? next.Queue(logged.Id, [.. queued], logged.Published)
            : next.Queue(logged.Id, ahead, logged.Published, place)
                .Queue(logged.Id, [.. queued.Except(ahead)], logged.Published);
    }

    private Subject Emit(string effect) =>
        this with
        {
            Effects = [.. Effects.Append(effect).Order(StringComparer.Ordinal)],
        };

    private Subject Finish(Func<Run, bool> matches, RunStatus status) =>
        this with
        {
            Runs = Runs.Change(matches, run => run with { Status = status, Timer = null }),
        };

    /// <summary>Ends the instance. Handlers that wait never continue, and timers never fire.</summary>
    private Subject Cancel(Func<Run, bool> matches) =>
        Finish(run => matches(run) && run.Status == RunStatus.Waiting, RunStatus.Cancelled)
            .Finish(run => matches(run) && run.Timer is not null, RunStatus.Succeeded) with
        {
            Instance = null,
        };
}
