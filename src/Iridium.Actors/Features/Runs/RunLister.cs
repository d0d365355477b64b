using Iridium.Actors.Client;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Runs;

/// <summary>Lists the runs of one tenant. It activates and replays nothing.</summary>
internal sealed class RunLister(string tenant, ClientContext context)
{
    /// <summary>
    /// Lists runs for a page. If a node does not answer at once, its runs do not say what they wait for.
    /// </summary>
    public Task<ListedRun[]> ListAsync(RunSelection query, CancellationToken cancellationToken) =>
        ListAsync(query, isBrief: true, cancellationToken);

    private async Task<ListedRun[]> ListAsync(RunSelection query, bool isBrief, CancellationToken cancellationToken)
    {
        if (query.Deployment is not null)
            Names.ValidateDeployment(query.Deployment, nameof(query));
        query = query with { Program = query.Program is null ? null : ProgramId.Parse(tenant, query.Program).Name };
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var runs = await store.Runs.ListAsync(tenant, query).WaitAsync(cancellationToken).ConfigureAwait(false);

        // What a run waits for changes with each of its steps, so its program knows that, and its row does not.
        List<ProgramRecord> waiting = [];
        foreach (string name in runs.Where(Waits).Select(one => one.Program).Distinct())
        {
            if (await store.FindProgramAsync(new ProgramId(tenant, name)).ConfigureAwait(false) is { } program)
                waiting.Add(program);
        }
        if (waiting.Count == 0)
            return [.. runs];
        ProgramDescription[] programs = await new ProgramLister(tenant, context) { IsBrief = isBrief }
            .DescribeAsync(waiting, cancellationToken)
            .ConfigureAwait(false);
        return [.. runs.Select(one => WithWait(one, Array.Find(programs, program => program.Id.Name == one.Program)))];
    }

    public async Task<ListedRun?> FindAsync(long number, CancellationToken cancellationToken)
    {
        ListedRun[] found = await ListAsync(new RunSelection(1) { From = number }, cancellationToken)
            .ConfigureAwait(false);
        return Array.Find(found, one => one.Number == number);
    }

    /// <summary>Returns whether a run belongs to a child that has ended. No repair gives that a successor.</summary>
    public async Task<bool> IsOfEndedChildAsync(ListedRun run, CancellationToken cancellationToken)
    {
        var id = new ProgramId(tenant, run.Program);
        return id.Deployment != run.Deployment
            && await context.UseStoreAsync(store => store.FindProgramAsync(id), cancellationToken).ConfigureAwait(false)
                is not { State.Status.IsFinal: false };
    }

    /// <inheritdoc cref="RunTable.CountOpenAsync"/>
    public Task<IReadOnlyList<OpenRuns>> CountOpenAsync(CancellationToken cancellationToken) =>
        context.UseStoreAsync(store => store.Runs.CountOpenAsync(tenant), cancellationToken);

    public IAsyncEnumerable<RunDescription> DescribeAsync(RunQuery query, CancellationToken cancellationToken)
    {
        if (query.Status is { } status && !Enum.IsDefined(status))
            throw new ArgumentOutOfRangeException(nameof(query), "The status is not defined.");
        var events = new EventQuery { Subject = query.Subject, Id = query.Event };
        var selection = new RunSelection(ClientContext.Page, query.Deployment, query.Program, query.Status)
        {
            Events = query is { Subject: null, Event: null }
                ? null
                : new IridiumEvents(tenant, context).Validate(events),
            Subject = query.Event is null ? query.Subject : null,
        };
        return Paging.ReadAllAsync<ListedRun>(selection.Limit, ReadAfterAsync, cancellationToken).Select(Describe);

        async Task<IReadOnlyList<ListedRun>> ReadAfterAsync(ListedRun? last) =>
            await ListAsync(
                    selection with
                    {
                        From = (last?.Number ?? query.Before) - 1,
                    },
                    isBrief: false,
                    cancellationToken
                )
                .ConfigureAwait(false);
    }

    private static RunDescription Describe(ListedRun listed)
    {
        ProgramRun run = listed.Run;
        bool hasSucceeded = run.Status == RunStatus.Succeeded;
        return new RunDescription
        {
            Number = listed.Number,
            Deployment = listed.Deployment,
            Program = listed.Program,
            Function = run.Cause.Function,
            Target = run.Target,
            Status = run.Status,
            Event = OrNull(run.Cause.EventId),
            EventType = OrNull(run.Cause.EventType),
            Subject = OrNull(run.Cause.Subject),
            StartedAt = run.StartedAt,
            EndedAt = run.EndedAt,
            Result = hasSucceeded ? run.Outcome : null,
            Reason = hasSucceeded ? null : listed.WaitsFor ?? OrNull(run.Outcome),
            WaitingLine = listed.WaitingLine,
            WaitsUntil = listed.WaitsUntil,
            Traceback = OrNull(run.Traceback),
        };

        static string? OrNull(string text) => text.Length > 0 ? text : null;
    }

    /// <summary>The row of a timer or a send says what it waits for, so its program is not asked.</summary>
    private static bool Waits(ListedRun listed) =>
        listed.Run is { Status: RunStatus.Waiting, DueAt: null, Target: null };

    private static ListedRun WithWait(ListedRun listed, ProgramDescription? program)
    {
        if (program is null || !Waits(listed))
            return listed;
        string? call = listed.Run.Cause.Call is [_, ..] key ? new CallId(listed.Program, key).ToString() : null;
        ProgramTask? task = program.Tasks.FirstOrDefault(one => one.Call == call);
        // A plain call has no task.
        string? place = program is { Tasks: [], WaitingAt: { } line } ? $"At {line}" : null;
        place = task is null ? place : $"For {task.WaitsFor}, at {task.File}:{task.Line}";
        if (program.Detail?.Split(ProgramLister.AwaitedLimit) is [_, .., var limit])
            place = $"{place ?? "Waiting"}; its instance waits for the rate limit {limit}";
        return listed with
        {
            WaitsFor = place,
            WaitingLine = task?.Source.Trim(),
            WaitsUntil = program.Tasks.IsEmpty ? program.NextWakeUp : task?.Until,
        };
    }
}
