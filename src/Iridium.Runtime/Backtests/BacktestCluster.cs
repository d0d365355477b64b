using System.Collections.Immutable;
using System.Text;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Testing;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Backtests;

/// <summary>Feeds the logged events of some subjects to new instances of one version, at their times.</summary>
/// <param name="baseline">The version that has run first; null if this is it.</param>
internal sealed class BacktestCluster(
    BacktestSettings settings,
    ProgramVersion version,
    ProgramVersion? baseline,
    ImmutableArray<SubjectHistory> histories,
    CopyRunner copies
)
    : VirtualCluster(
        version.Image,
        new Limits { Fuel = long.MaxValue },
        DateTimeOffset.UnixEpoch,
        _ => { },
        copies.Cancellation
    )
{
    /// <summary>The fuel beyond that of one call, so that an endless loop shows as the failure that it is.</summary>
    private const long SpareFuel = 500_000_000;

    /// <summary>A turn uses little fuel for its time, so a script that polls each second needs its own limit.</summary>
    private const int BaseTurns = 200_000,
        TurnsPerEvent = 50,
        TurnFuel = 100;

    /// <summary>What all copies and timelines may hold beyond the limit of one program.</summary>
    private const long SpareBytes = 64 << 20;

    /// <summary>How much of the listed requests the node is asked to check.</summary>
    private const int MaxListedBytes = 1 << 20;

    private const int MaxText = 300;

    /// <summary>How far a look ahead goes: a daily wait reaches its end, and each event's run can finish.</summary>
    private const int WakeUpsAhead = 500,
        AheadPerEvent = 5;

    private const string GoesOn = "It goes on, but the trial ends here.";

    private readonly string _deployment = version.Template.Deployment;
    private readonly long _startFuel = copies.Fuel;
    private readonly Dictionary<string, BacktestCopy> _copies = [];
    private readonly OrderedDictionary<string, SubjectTrace> _subjects = new(
        histories.Select(subject => KeyValuePair.Create(subject.Name, new SubjectTrace(subject)))
    );
    private readonly ILookup<Guid?, (string Subject, PastEvent Past)> _eventsByCause = (
        from subject in histories
        from past in subject.Events
        orderby past.At, past.Number
        select (subject.Name, past)
    ).ToLookup(one => one.past.Cause);

    private long _turnsLeft = BaseTurns + TurnsPerEvent * histories.Sum(subject => (long)subject.Events.Length);
    private int _steps;
    private long _bytes;
    private long _listedBytes;

    public BacktestSettings Settings => settings;

    public IReadOnlyList<SubjectTrace> Subjects => _subjects.Values;

    public List<WantedRead> Reads { get; } = [];

    /// <inheritdoc cref="GroupOutcome.Listed"/>
    public List<WantedRead> Listed { get; } = [];

    /// <inheritdoc cref="GroupOutcome.Reached"/>
    public HashSet<string> Reached { get; } = [];

    /// <summary>Whether this version puts the recorded answers in order for the other.</summary>
    public bool IsFirst => baseline is null;

    /// <summary>Whether any subject has seen today's data, which its events can carry to the others.</summary>
    public bool SawToday { get; set; }

    /// <summary>Whether a copy may lack a call or an event that another copy would have sent it.</summary>
    public bool LacksInput { get; set; }

    /// <summary>Whether the budget still has room for a call that uses all of its fuel.</summary>
    public bool HasSpareFuel => copies.Fuel - _startFuel < SpareFuel;

    protected override (string Name, Handler[] Handlers)[] Deployments =>
        [(_deployment, version.Template.ParsedHandlers)];

    /// <summary>Whether the subjects needed too much fuel or memory. What they had done by then still counts.</summary>
    public bool IsOverBudget { get; private set; }

    /// <summary>Whether the clock has passed the present.</summary>
    public bool IsAhead { get; private set; }

    public void Run()
    {
        copies.Limit(Math.Min(settings.Limits.CallFuel, long.MaxValue / 2) + SpareFuel, () =>
            new OverBudgetException()
        );
        try
        {
            if (histories.Min(subject => subject.SchedulesStart) is { } start)
                SetAlarm(start - Now, StartSchedules);
            foreach ((string subject, PastEvent past) in _eventsByCause[null])
            {
                Advance(past.At - Now);
                Feed(_subjects[subject], past.Event);
                RunAt(Now);
            }
            Advance(settings.End - Now);
            foreach (BacktestCopy copy in _copies.Values)
                copy.StopIfUnanswered();
            // With reads to make, the group runs again anyway.
            if (!settings.IsSingleEvent && Reads.Count == 0)
                LookAhead();
        }
        catch (OverBudgetException) when (settings.IsSingleEvent)
        {
            Subjects[0].Steps.Add(new BacktestStep(Now, BacktestStepKind.Omitted, GoesOn));
        }
        catch (OverBudgetException)
        {
            const string Reason =
                "The script computes, wakes up or stores too much for a backtest to follow it further.";
            IsOverBudget = !IsAhead;
            Cut(Now, BacktestStepKind.Inconclusive, Reason);
        }
    }

    /// <summary>Lets the clock run on. It stops between two instants, so that all before the next is known.</summary>
    private void LookAhead()
    {
        IsAhead = true;
        int extra = AheadPerEvent * histories.Sum(subject => subject.Events.Length);
        (int lastStep, int wakeUps) = (_steps + SubjectTrace.MaxShown + extra, WakeUpsAhead + extra);
        RunUntil(() => wakeUps-- < 0 || _steps >= lastStep, settings.Ahead);
        if (NextWakeUp is { } next)
            Cut(next.AddTicks(-1), BacktestStepKind.Omitted, GoesOn);
    }

    private void Cut(DateTimeOffset knownUntil, BacktestStepKind kind, string reason)
    {
        foreach (SubjectTrace subject in Subjects.Where(one => one.StoppedAt is null))
        {
            subject.Steps.Add(new BacktestStep(Now, kind, reason, IsAhead));
            (subject.StoppedAt, subject.IsCut) = (knownUntil, true);
        }
    }

    /// <summary>Publishes an occurrence of a schedule. No deployment gets the events about its own health.</summary>
    protected override void Route(StoredEvent published)
    {
        if (published.IsOccurrence)
            Feed(_subjects[SubjectHistory.NoSubject], published);
    }

    /// <summary>Publishes a copy's event. One for a subject outside the group is only noted.</summary>
    public void Route(StoredEvent published, SubjectTrace publisher)
    {
        EventRoute[] routes = RoutesOf(published);
        string name = published.Subject is "" ? SubjectHistory.NoSubject : published.Subject;
        // What lies ahead must not link subjects, because a link can make the failures of their past doubtful.
        bool isUnlinked = published.Subject is "" || (IsAhead && !_subjects.ContainsKey(name));
        bool staysWithPublisher = settings.IsSingleEvent || (isUnlinked && routes.All(route => route.IsPlain));
        if ((staysWithPublisher ? publisher : _subjects.GetValueOrDefault(name)) is { } subject)
            Feed(subject, published);
        else if (routes.Length > 0 && !IsAhead)
            Reached.Add(name);
    }

    /// <summary>Feeds in the logged events that a real host call has caused.</summary>
    public void FeedCausedBy(Guid call)
    {
        foreach ((string subject, PastEvent past) in _eventsByCause[call])
            Feed(_subjects[subject], past.Event);
    }

    public void Note(SubjectTrace subject, BacktestStepKind kind, string text)
    {
        if (
            settings.IsSingleEvent
            && kind != BacktestStepKind.Failure
            && subject.Steps.Count >= SubjectTrace.MaxShown - 1
        )
            throw new OverBudgetException();
        subject.Steps.Add(new BacktestStep(Now, kind, Excerpt.Of(text, MaxText), IsAhead));
        _steps++;
        Hold(100 + sizeof(char) * subject.Steps[^1].Text.Length);
    }

    public void AddListed(WantedRead request)
    {
        _listedBytes += 100 + request.Function.Arguments.Length + (request.Function.Signature?.Length ?? 0);
        if (_listedBytes <= MaxListedBytes)
            Listed.Add(request);
    }

    /// <summary>Makes a subject inconclusive. None of its copies runs again.</summary>
    public void Stop(SubjectTrace subject, string reason)
    {
        Note(subject, BacktestStepKind.Inconclusive, reason);
        subject.StoppedAt = Now;
        LacksInput = true;
    }

    /// <summary>Counts memory that is taken or, if negative, released.</summary>
    public void Hold(long bytes)
    {
        _bytes += bytes;
        if (_bytes > settings.Limits.HeapBytes + SpareBytes)
            throw new OverBudgetException();
    }

    protected override bool IsDeployed(string deployment) => deployment == _deployment;

    protected override bool IsHalted(string name) => _copies.GetValueOrDefault(name) is null or { IsHalted: true };

    protected override ProgramRuntime Instantiate(string name, string module)
    {
        BacktestCopy copy = _copies[name];
        var context = new ProgramContext(
            new ProgramId(settings.Tenant, name),
            version.Template,
            version.Image,
            settings.Options
        );
        // The seed does not depend on the version, so that random numbers make no difference between the two.
        byte[] seed = Hashes.Instance.Sha256(Encoding.UTF8.GetBytes(name));
        var program = ProgramRuntime.Create(context, seed, settings.Limits);
        copy.Follow(program);
        return program;
    }

    protected override void Commit(string name, ProgramRuntime program)
    {
        copies.Spend(TurnFuel);
        _turnsLeft--;
        if (_turnsLeft < 0)
            throw new OverBudgetException();
        _copies[name].Commit();
    }

    protected override void Perform(string name, ProgramRuntime program, ProgramEffect effect)
    {
        if (!_copies[name].TryPerform(effect))
            base.Perform(name, program, effect);
    }

    protected override bool Run(string name, ProgramRuntime program)
    {
        bool isBusy = base.Run(name, program);
        if (!isBusy && _copies[name] is { IsFinished: true } finished)
        {
            Hold(-finished.Bytes);
            _copies.Remove(name);
            Forget(name);
        }
        return isBusy;
    }

    private void Feed(SubjectTrace subject, StoredEvent published)
    {
        if (subject.StoppedAt is not null)
            return;
        foreach (EventRoute route in RoutesOf(published))
        {
            string run = route.IsPlain ? RecordedAnswer.NameOfRun(route.Function, published.Id) : "";
            if (!_copies.TryGetValue(route.Target, out BacktestCopy? copy))
                _copies[route.Target] = copy = new BacktestCopy(this, subject, run);
            copy.Expect(route, published);
            Enqueue(published, route, version.Template.Version);
        }
    }

    /// <summary>
    /// A handler with a new name takes the key of one that is gone. Random numbers depend on that key, so a rename
    /// would otherwise change them.
    /// </summary>
    private EventRoute[] RoutesOf(StoredEvent published)
    {
        EventRoute[] routes = [.. published.Route(_deployment, version.Template.ParsedHandlers, salt: 0)];
        if (baseline is null || baseline.Template.Handlers == version.Template.Handlers)
            return routes;
        EventRoute[] former = [.. published.Route(_deployment, baseline.Template.ParsedHandlers, salt: 0)];
        var gone = new Queue<EventRoute>(former.ExceptBy(routes.Select(route => route.Key), route => route.Key));
        for (int index = 0; index < routes.Length; index++)
        {
            EventRoute route = routes[index];
            if (
                former.All(old => old.Key != route.Key)
                && gone.TryDequeue(out EventRoute? old)
                && old.IsPlain == route.IsPlain
            )
                routes[index] = route with { Key = old.Key, Target = old.Target };
        }
        return routes;
    }
}
