using Akka.Actor;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Features.Events;

/// <summary>Previews, starts and advances the jobs that deliver logged events.</summary>
internal sealed class Redeliverer(string tenant, NodeServices node, ProgramStore store)
{
    /// <summary>The bounds that <see cref="RedeliveryPreview"/> documents.</summary>
    private const int MaxPreviewed = 100_000,
        MaxSubjects = 100;

    /// <summary>The events that one transaction examines. Each can have a run for each of a hundred handlers.</summary>
    private const int Page = 100;

    private readonly Redeliveries _table = new(store.Database);

    public async Task<RedeliveryPreview> PreviewAsync(
        string deployment,
        RedeliveryOptions options,
        CancellationToken cancellationToken
    )
    {
        RedeliveryScope scope = await ScopeOfAsync(deployment, options).ConfigureAwait(false);
        var events = Paging.ReadAllAsync<ExaminedEvent>(
            Page,
            async last => await _table.ExamineAsync(scope, last?.Number ?? 0, Page).ConfigureAwait(false),
            cancellationToken
        );
        (long examined, long count) = (0, scope.Calls);
        (HashSet<string> affected, HashSet<string> overtaken) = ([], []);
        await foreach (ExaminedEvent logged in events.Take(MaxPreviewed).ConfigureAwait(false))
        {
            examined++;
            string subject = logged.Header.Subject;
            if (logged.WasHandled && subject.Length > 0 && affected.Contains(subject))
                overtaken.Add(subject);
            if (logged.Deliveries.Length == 0)
                continue;
            count++;
            affected.Add(subject);
        }
        return new RedeliveryPreview
        {
            Count = count,
            IsComplete = examined < MaxPreviewed,
            LogStartsAt = await new EventQueries(store.Database).FindStartAsync(tenant).ConfigureAwait(false),
            SubjectsWithLaterEvents = [.. overtaken.Order(StringComparer.Ordinal).Take(MaxSubjects)],
        };
    }

    public async Task<JobDescription> StartAsync(string deployment, RedeliveryOptions options)
    {
        RedeliveryScope scope = await ScopeOfAsync(deployment, options).ConfigureAwait(false);
        Tenant owner = await AdmitAsync().ConfigureAwait(false);
        long total = scope.Calls + await _table.CountAsync(scope).ConfigureAwait(false);
        long id = node.Environment.NewAscendingId();
        JobRecord job = JobRecord.New(id, JobAction.Redeliver, tenant, deployment, options.Rate, total, node.Clock.Now);
        await _table.StartAsync(job, scope, owner.Limits.MaxConcurrentJobs).ConfigureAwait(false);
        node.Routes.LocalJobs.Tell(new JobActor.ReadJobs(), ActorRefs.NoSender);
        return job.Description;
    }

    /// <returns>The number of events or calls that it has examined.</returns>
    public async Task<int> StepAsync(JobRecord job, int limit)
    {
        if (await _table.FindScopeAsync(job).ConfigureAwait(false) is not { } scope)
            return 0;
        try
        {
            await AdmitAsync().ConfigureAwait(false);
        }
        catch (TenantSuspendedException obstacle) when (scope.IsOfRollout)
        {
            throw new StepPostponedException(obstacle);
        }
        int handlers = await _table.CountHandlersAsync(scope).ConfigureAwait(false);
        limit = Math.Min(limit, Math.Clamp(JobQueue.MaxProgramsPerStep / Math.Max(handlers, 1), 1, Page));
        (int calls, List<ExaminedEvent> page) = await _table
            .StepAsync(job, scope, limit, node.Clock.Now)
            .ConfigureAwait(false);

        // These events were history, and are unfinished work again.
        List<ExaminedEvent> queued = page.FindAll(logged => logged.Deliveries.Length > 0);
        long bytes = queued.Sum(logged => logged.Bytes + (1 + 2 * logged.Deliveries.Length) * EventLog.RowBytes);
        store.Database.Storage[tenant].Add(bytes);
        if (scope.LastRun > 0 && calls + queued.Count > 0)
            node.Inbox.NudgeNotices(tenant);
        foreach (string target in queued.SelectMany(one => one.Deliveries).Select(one => one.Route.Target).Distinct())
            node.Inbox.NudgeEvents(new ProgramId(tenant, target));
        return calls + page.Count;
    }

    private async Task<Tenant> AdmitAsync()
    {
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        CallAdmission.ThrowIfSuspended(owner);
        return owner;
    }

    private Task<RedeliveryScope> ScopeOfAsync(string deployment, RedeliveryOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options is { Since: null, Subject: null, Event: null, Run: null })
            throw new ArgumentException("Say which events to deliver: give 'since', 'subject' or 'event'.");
        if (options.Event is not null)
            Names.ValidateNonEmpty(options.Event, nameof(options), "event's id");
        if (options.Subject is not null)
            EventNames.ValidateSubject(options.Subject);
        IridiumJobs.ValidateRate(options.Rate, nameof(options));
        return _table.ScopeOfAsync(tenant, deployment, options);
    }
}
