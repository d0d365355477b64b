using System.Collections.Immutable;
using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Hooks;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Backtests;

namespace Iridium.Actors.Features.Backtests;

/// <summary>
/// Runs one backtest: it gives the tenant's worker batches of subjects with their events and recorded answers, and
/// calls the read-only functions that the copies ask for.
/// </summary>
/// <remarks>
/// Each subject first runs alone, so that the budget can end between any two. Subjects that turn out to cause each
/// other's events then run again, together.
/// </remarks>
internal sealed class Backtester : IDisposable
{
    /// <summary>The first batch is small, so that even a slow script has some subjects covered in time.</summary>
    private const int FirstBatchEvents = 10,
        BatchEvents = 500;

    /// <summary>The most that one request carries. A subject or a group that has more is not covered.</summary>
    private const long MaxBytes = 16 << 20;

    /// <summary>Each round answers one more read of each copy, and runs its group from the start.</summary>
    private const int MaxRounds = 200;

    /// <summary>A subject with this many of today's answers gets no further rejections of arguments.</summary>
    private const int MaxRejections = 1000;

    /// <summary>With the 20 seconds for instances, a plan ends before its HTTP request times out.</summary>
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(25);

    private readonly ProgramId _deployment;
    private readonly NodeServices _node;
    private readonly StoredVersion _draft;
    private readonly StoredVersion? _current;
    private readonly CancellationToken _cancellation;
    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly CancellationTokenSource _timeout;
    private readonly CancellationTokenSource _stop;
    private readonly TenantCopies _copies;
    private readonly BacktestQueries _queries;
    private readonly RecordedAnswers _answers;
    private readonly BacktestBuilder _result;
    private readonly SubjectLinks _links = new();

    /// <summary>The subjects that have logged events which the deployment itself has caused.</summary>
    private readonly HashSet<string> _dependent = [];

    /// <summary>Subjects that are in the node's memory, with one of <see cref="Tenant.BacktestBatches"/>.</summary>
    private sealed record LoadedBatch(SubjectHistory[] Subjects, SemaphorePermit Permit) : IDisposable
    {
        public void Dispose() => Permit.Dispose();
    }

    /// <param name="time">Measures the time limit; null for the machine's clock.</param>
    public Backtester(
        string tenant,
        ClientContext context,
        NodeServices node,
        ProgramStore store,
        StoredVersion draft,
        StoredVersion? current,
        CancellationToken cancellationToken,
        TimeProvider? time = null
    )
    {
        _deployment = new ProgramId(tenant, draft.Template.Deployment);
        (_node, _draft, _current, _cancellation) = (node, draft, current, cancellationToken);
        _time = time ?? context.Time;
        _started = _time.GetTimestamp();
        _timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _time);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _timeout.Token);
        _copies = new TenantCopies(tenant, _deployment.Name, context, _stop.Token);
        _queries = new BacktestQueries(store.Database, tenant);
        _answers = new RecordedAnswers(_deployment, node, store, _copies);
        _result = new BacktestBuilder(current is not null);
    }

    /// <summary>Whether neither the fuel nor the time of the whole backtest is limited.</summary>
    public bool IsExhaustive { get; init; }

    /// <summary>The benchmark <c>backtest</c> prints what 10,000 events need.</summary>
    public long MaxFuel { get; init; } = 3_000_000_000;

    /// <summary>Is told how many subjects are done.</summary>
    public Action<int>? Progress { get; init; }

    /// <summary>The fuel that the tenant has been charged.</summary>
    public long Fuel => _copies.Fuel;

    /// <summary>
    /// The most recent subjects have the open waits. An endless loop behind those must leave most of the budget to the
    /// older ones, in whose past it rejects the deploy.
    /// </summary>
    private bool LooksAhead => IsExhaustive || (Fuel <= MaxFuel / 3 && _time.GetElapsedTime(_started) < TimeLimit / 3);

    /// <summary>Runs the subjects of the log until now.</summary>
    public async Task<Backtest> RunAsync(BacktestLog log, DateTimeOffset now)
    {
        BacktestSettings settings = await SettingsAsync(now).ConfigureAwait(false);
        long? tenantId = await _queries.FindTenantAsync().WaitAsync(_cancellation).ConfigureAwait(false);
        await WithinBudgetAsync(RunAllAsync).ConfigureAwait(false);
        bool isPartial = _result.Count < log.Subjects.Length;
        Backtest result = _result.Build(
            log.Subjects.Concat(_dependent),
            (subject, company) =>
                _dependent.Contains(subject) && (isPartial || _links.GroupOf(subject).Count > company),
            (subject, failure) => CopyOf(subject, failure, log, tenantId)
        );
        return result with { LacksOlderEvents = log.IsCut, IsSample = log.IsSample };

        async Task RunAllAsync()
        {
            for (string[][] groups = [.. log.Subjects.Chunk(1)]; groups.Length > 0; groups = _links.TakeGrown())
                await RunBatchesAsync(settings, [.. Batch(groups, log)], log).ConfigureAwait(false);
        }
    }

    /// <summary>Follows one event into the future.</summary>
    /// <param name="log">Has one subject. For a logged event, it has that event and the subject's later ones.</param>
    public async Task<Backtest> RunOneAsync(PastEvent only, BacktestLog log, DateTimeOffset end)
    {
        BacktestSettings settings = await SettingsAsync(end).ConfigureAwait(false) with { IsSingleEvent = true };
        long? tenantId = await _queries.FindTenantAsync().WaitAsync(_cancellation).ConfigureAwait(false);
        await WithinBudgetAsync(async () =>
            {
                using LoadedBatch loaded = await LoadAsync(settings, log.Subjects, log).ConfigureAwait(false);
                SubjectHistory subject = loaded.Subjects[0];
                IEnumerable<PastEvent> caused = subject.Events.Where(past =>
                    past.Cause is not null && past.Number != only.Number
                );
                await RunAsync(settings, [log.Subjects], [subject with { Events = [only, .. caused] }])
                    .ConfigureAwait(false);
            })
            .ConfigureAwait(false);
        return _result.Build(
            log.Subjects,
            (_, _) => false,
            (subject, failure) => CopyOf(subject, failure, log, tenantId)
        );
    }

    public void Dispose()
    {
        _stop.Dispose();
        _timeout.Dispose();
    }

    private static IEnumerable<string[][]> Batch(string[][] groups, BacktestLog log)
    {
        List<string[]> batch = [];
        (long events, long bytes, int room) = (0, 0, FirstBatchEvents);
        foreach (string[] group in groups)
        {
            EventOutline[] logged = [.. group.SelectMany(subject => log.Events[subject])];
            long size = logged.Sum(one => one.Bytes + EventLog.RowBytes);
            if (size > MaxBytes)
                continue;
            if (batch.Count > 0 && (events + logged.Length > room || bytes + size > MaxBytes))
            {
                yield return [.. batch];
                batch.Clear();
                (events, bytes, room) = (0, 0, Math.Min(4 * room, BatchEvents));
            }
            batch.Add(group);
            (events, bytes) = (events + logged.Length, bytes + size);
        }
        if (batch.Count > 0)
            yield return [.. batch];
    }

    private FailedCopy CopyOf(string subject, DraftFailure failure, BacktestLog log, long? tenantId)
    {
        var program = new ProgramId(_deployment.Tenant, failure.Program);
        var journal = new RecordedHistory(program, [_draft], failure.History!, _node.RuntimeOptions);
        // An erasure removes all events of a subject, so one stands for them. The latest is the last to expire.
        IEnumerable<long> events =
            from linked in _links.GroupOf(subject)
            from logged in log.Events[linked]
            group logged.Number by logged.Header.Subject into numbers
            select numbers.Max();
        return new FailedCopy(journal, tenantId, [.. events]);
    }

    private async Task<BacktestSettings> SettingsAsync(DateTimeOffset end)
    {
        Tenant owner = await _node.Tenants.GetAsync(_deployment.Tenant).ConfigureAwait(false);
        HostFunctions host = await _node.Hosts.GetAsync(owner).ConfigureAwait(false);
        return new(owner.Name, owner.ProgramLimits, _node.RuntimeOptions, [.. host.ReadOnlyNames], end)
        {
            Functions = ServedFunction.ListOf(host),
        };
    }

    private async Task WithinBudgetAsync(Func<Task> run)
    {
        if (!IsExhaustive)
            _timeout.CancelAfter(TimeLimit);
        try
        {
            await run().ConfigureAwait(false);
        }
        catch (OperationCanceledException)
            when (_timeout.IsCancellationRequested && !_cancellation.IsCancellationRequested)
        {
            // The result says how many subjects were finished by then.
        }
    }

    /// <summary>
    /// Loads each batch while the previous one runs. With plain handlers, each event has a history to read and replay,
    /// which is about two fifths of the work in the benchmark <c>backtest</c>.
    /// </summary>
    private async Task RunBatchesAsync(BacktestSettings settings, string[][][] batches, BacktestLog log)
    {
        Task<LoadedBatch>? next = null;
        try
        {
            foreach ((int index, string[][] batch) in batches.Index())
            {
                using LoadedBatch loaded = await (next ?? LoadBatchAsync(batch)).ConfigureAwait(false);
                // The first batch shares the worker and the fuel with no other, so that something is covered.
                next = index > 0 && index + 1 < batches.Length ? LoadBatchAsync(batches[index + 1]) : null;
                Link(loaded.Subjects, log);
                await RunAsync(settings, [.. batch], loaded.Subjects).ConfigureAwait(false);
            }
        }
        catch when (next is not null)
        {
            // A load that outlived the backtest would use fuel that its result does not show.
            await _stop.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (next.IsCompletedSuccessfully)
                (await next.ConfigureAwait(false)).Dispose();
            throw;
        }

        Task<LoadedBatch> LoadBatchAsync(string[][] batch) =>
            LoadAsync(settings, [.. batch.SelectMany(group => group)], log);
    }

    private void Link(SubjectHistory[] subjects, BacktestLog log)
    {
        foreach (SubjectHistory subject in subjects)
        {
            _links.Add(subject);
            if (subject.Events.Count(past => past.Cause is null) < log.Events[subject.Name].Count())
                _dependent.Add(subject.Name);
        }
    }

    /// <remarks>It runs beside another batch, so it must change no field.</remarks>
    private async Task<LoadedBatch> LoadAsync(BacktestSettings settings, string[] names, BacktestLog log)
    {
        Tenant owner = await _node.Tenants.GetAsync(_deployment.Tenant).ConfigureAwait(false);
        var permit = await SemaphorePermit.TakeAsync(owner.BacktestBatches, _stop.Token).ConfigureAwait(false);
        try
        {
            return new LoadedBatch(await ReadAsync(settings, names, log).ConfigureAwait(false), permit);
        }
        catch
        {
            permit.Dispose();
            throw;
        }
    }

    private async Task<SubjectHistory[]> ReadAsync(BacktestSettings settings, string[] names, BacktestLog log)
    {
        long[] numbers = [.. names.SelectMany(name => log.Events[name]).Select(logged => logged.Number)];
        var whole = (await _queries.ReadAsync(numbers).WaitAsync(_stop.Token).ConfigureAwait(false)).ToDictionary();
        SubjectHistory[] subjects = Array.ConvertAll(names, name => new SubjectHistory(name, [.. EventsOf(name)])
        {
            SchedulesStart = name == SubjectHistory.NoSubject ? log.SchedulesStart : null,
            IsIncomplete = log.Events[name].Any(logged => !whole.ContainsKey(logged.Number)),
        });
        return await _answers.AddToAsync(subjects, log.Events, settings.Functions, _stop.Token).ConfigureAwait(false);

        // The copies publish their own events, and have their own schedules.
        IEnumerable<PastEvent> EventsOf(string subject) =>
            from logged in log.Events[subject]
            let stored = whole.GetValueOrDefault(logged.Number)
            where stored is { WasDue: false } && !stored.IsPublishedBy(_deployment.Name)
            select new PastEvent(logged.Number, logged.PublishedAt, stored, stored.FindCauseIn(_deployment.Name));
    }

    private async Task RunAsync(BacktestSettings settings, List<string[]> groups, SubjectHistory[] loaded)
    {
        Dictionary<string, SubjectHistory> subjects = loaded.ToDictionary(subject => subject.Name);
        Dictionary<string[], int> rounds = [];
        while (groups.Count > 0)
        {
            if (_result.IsFull || (Fuel >= MaxFuel && !IsExhaustive))
                await _timeout.CancelAsync().ConfigureAwait(false);
            _stop.Token.ThrowIfCancellationRequested();
            settings = settings with { Ahead = LooksAhead ? BacktestSettings.Future : TimeSpan.Zero };
            var request = new RunBacktest(
                settings,
                _draft,
                _current,
                [.. groups.Select(group => group.Select(name => subjects[name]).ToImmutableArray())]
            );
            BacktestRun run = await _copies.AskAsync<BacktestRun>(_ => request).ConfigureAwait(false);
            if (run.Groups.IsEmpty)
                throw TenantCopies.Impossible("it has run no subject");
            List<string[]> repeated = [];
            foreach ((string[] group, GroupOutcome outcome) in groups.Zip(run.Groups))
            {
                if (await RejectArgumentsAsync(outcome.Listed, subjects).ConfigureAwait(false))
                {
                    repeated.Add(group);
                    continue;
                }
                Add([.. group.Select(name => subjects[name])], outcome);
                rounds[group] = rounds.GetValueOrDefault(group) + 1;
                if (outcome.Reads.IsEmpty || subjects[group[0]].IsOutOfReads)
                    continue;
                bool hasRoom = await TryReadAsync(outcome.Reads, group, subjects).ConfigureAwait(false);
                foreach (string name in group)
                    subjects[name] = subjects[name] with { IsOutOfReads = !hasRoom || rounds[group] == MaxRounds };
                repeated.Add(group);
            }
            groups = [.. repeated, .. groups.Skip(run.Groups.Length)];
            Progress?.Invoke(_result.Count);
        }
    }

    private void Add(SubjectHistory[] group, GroupOutcome outcome)
    {
        foreach ((SubjectHistory subject, SubjectOutcome result) in group.Zip(outcome.Subjects))
            _result.Add(subject, result, group.Length);
        foreach (
            string reached in outcome.Reached.TakeWhile(name =>
                name.Length <= Names.MaxBytes && _dependent.Count < BacktestLog.MaxEvents
            )
        )
        {
            _dependent.Add(reached);
            _links.Join(group[0].Name, reached);
        }
    }

    /// <summary>Only the node has the types of the parameters, so a worker cannot check them.</summary>
    /// <returns>Whether a request has got an error, with which its group must run again.</returns>
    private async Task<bool> RejectArgumentsAsync(
        ImmutableArray<WantedRead> listed,
        Dictionary<string, SubjectHistory> subjects
    )
    {
        Tenant owner = await _node.Tenants.GetAsync(_deployment.Tenant).ConfigureAwait(false);
        HostFunctions host = await _node.Hosts.GetAsync(owner).ConfigureAwait(false);
        bool isRejected = false;
        foreach (WantedRead request in listed)
        {
            _stop.Token.ThrowIfCancellationRequested();
            if (
                request.Function.Target is not null
                || !subjects.TryGetValue(request.Subject, out SubjectHistory? subject)
            )
                throw TenantCopies.Impossible("it lists a request that is not of the backtest");
            if (subject.Today.Length >= MaxRejections || Check(request) is not { } error)
                continue;
            subjects[request.Subject] = subject with { Today = subject.Today.Add((request.Request, error)) };
            isRejected = true;
        }
        return isRejected;

        HostResultData? Check(WantedRead request) =>
            !request.IsAnswer ? HostCalls.CheckArguments(host, request.Function)
            : HookAnswers.Read<JsonElement>(_node.Host, request.Function.Name, request.Function.Arguments).Mismatch
                is { } mismatch
                ? HostResultData.Error(HookAnswers.ErrorType, mismatch)
            : null;
    }

    /// <returns>False if the answers are too large for a request.</returns>
    private async Task<bool> TryReadAsync(
        ImmutableArray<WantedRead> reads,
        string[] group,
        Dictionary<string, SubjectHistory> subjects
    )
    {
        Tenant owner = await _node.Tenants.GetAsync(_deployment.Tenant).ConfigureAwait(false);
        var grants = new GrantCheck(owner.Name, owner.Grants, Grants.FromStored(_draft.Template.Grants));
        // Each group has its share of the request, so that large answers for one do not stop the others.
        long room = MaxBytes * group.Length / subjects.Count;
        long bytes = group.SelectMany(name => subjects[name].Today).Sum(read => RecordedAnswer.SizeOf(read.Result));
        foreach (WantedRead read in reads.TakeWhile(_ => bytes <= room))
        {
            if (!group.Contains(read.Subject) || read.Program.Split('/')[0] != _deployment.Name)
                throw TenantCopies.Impossible("it reads for a program that is not in the backtest");
            CallAdmission.ThrowIfSuspended(owner);
            HostResultData result = await _node
                .Functions.ReadAsync(owner, grants, read.Program, read.Function, _stop.Token)
                .ConfigureAwait(false)
                ?? throw TenantCopies.Impossible("it calls a function that is not read-only");
            bytes += RecordedAnswer.SizeOf(result);
            SubjectHistory subject = subjects[read.Subject];
            if (bytes <= room)
                subjects[read.Subject] = subject with { Today = subject.Today.Add((read.Request, result)) };
        }
        return bytes <= room;
    }
}
