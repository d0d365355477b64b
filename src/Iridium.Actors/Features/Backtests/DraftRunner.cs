using System.Collections.Immutable;
using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Backtests;

namespace Iridium.Actors.Features.Backtests;

/// <summary>What a draft does with one event.</summary>
/// <param name="Input">A sentence that says which event that was.</param>
internal sealed record EventTrial(string Input, Backtest Result, ImmutableArray<SourceError> Warnings);

/// <summary>Runs a deployment's undeployed source in its tenant's worker, and charges the tenant for it.</summary>
internal sealed class DraftRunner(
    string tenant,
    string name,
    ProgramSource source,
    ClientContext context,
    CancellationToken cancellationToken
)
{
    /// <summary>How many of a subject's later events are searched for those that the run has caused.</summary>
    private const int MaxLaterEvents = 20;

    /// <summary>Runs a backtest of one event on undeployed source, with a clock that runs on into the future.</summary>
    /// <param name="wanted">The id of a logged event, or the type of a sample; empty for the first handler's.</param>
    /// <param name="data">That of a sample; null to make it from the declared type.</param>
    /// <param name="options">Those of the deploy, such as its settings.</param>
    /// <exception cref="InvalidScriptException">The source has errors.</exception>
    /// <exception cref="ArgumentException">No handler gets such an event, or a sample needs its data.</exception>
    public async Task<EventTrial> TryEventAsync(string wanted, JsonElement? data, DeployOptions? options = null)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var handle = new DeploymentHandle(tenant, name, context);
        Deployer deployer = await handle.OpenAsync(options, cancellationToken).ConfigureAwait(false);
        Candidate candidate = await deployer.CompileAsync(source).ConfigureAwait(false);
        if (candidate.Template is not { ProgramKind: ProgramKind.Service, ParsedHandlers: [_, ..] handlers })
            throw new ArgumentException("The draft has no handler. Add @on or @hook, or call its functions in a test.");
        DateTimeOffset now = node.Clock.Now;
        var queries = new BacktestQueries(store.Database, tenant);
        (PastEvent? logged, EventOutline[] related) = await FindAsync(queries, wanted).ConfigureAwait(false);
        if (logged is not null && data is not null)
            throw new ArgumentException("A logged event has its own data. Leave the data empty, or enter a type.");
        (PastEvent only, string input) = logged is null
            ? MakeSample(handlers, wanted, data, now)
            : (logged, $"The logged event {wanted}");
        if (!handlers.Any(handler => only.Event.IsFor(name, handler)))
            throw new ArgumentException($"No handler of the draft subscribes to '{only.Event.Type}'.");
        string subject = only.Event.Subject is "" ? SubjectHistory.NoSubject : only.Event.Subject;
        var log = new BacktestLog([subject], related.ToLookup(_ => subject));
        using var backtester = new Backtester(
            tenant,
            context,
            node,
            store,
            candidate.Code,
            current: null,
            cancellationToken
        );
        Backtest result = await backtester.RunOneAsync(only, log, now + BacktestSettings.Future).ConfigureAwait(false);
        return new EventTrial(input, result, StoredWarning.In(candidate.Template));
    }

    /// <summary>
    /// Runs the files <c>test_*.py</c> beside the main module or in the folder <c>tests</c>, in virtual time and
    /// without host functions.
    /// </summary>
    /// <returns>An outcome named <c>file::test</c> for each test, and one for each file that cannot run.</returns>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    public async Task<IReadOnlyList<TestOutcome>> RunTestsAsync()
    {
        ProgramSource.Validate(source);
        var client = new IridiumClient(tenant, context);
        Deployment? current = await client.GetDeploymentAsync(name, cancellationToken).ConfigureAwait(false);
        HostFunctions host = await client
            .GetGrantedAsync(current?.Grants ?? new Grants(), cancellationToken)
            .ConfigureAwait(false);
        Compile code = TenantTools.CompilationOf(source, host);
        TestsRun run = await new TenantCopies(tenant, name, context, cancellationToken)
            .AskAsync<TestsRun>(limits => new RunTests(code.Source, code.Host, limits))
            .ConfigureAwait(false);
        return run.Outcomes;
    }

    /// <returns>The latest event with an id, and its outline followed by those of its subject's next events.</returns>
    private async Task<(PastEvent?, EventOutline[])> FindAsync(BacktestQueries queries, string id)
    {
        if (
            id is ""
            || await Read(new() { Id = id }).FirstOrDefaultAsync(cancellationToken).ConfigureAwait(false)
                is not { } found
        )
            return (null, []);
        if (await queries.ReadAsync([found.Number]).ConfigureAwait(false) is not [var (_, whole)])
            return (null, []);
        var logged = new PastEvent(found.Number, found.PublishedAt, whole);
        if (whole.Subject is "")
            return (logged, [found]);
        IAsyncEnumerable<EventOutline> next = Read(new() { Subject = whole.Subject, After = found.Number })
            .TakeLast(MaxLaterEvents)
            .Reverse();
        return (logged, [found, .. await next.ToArrayAsync(cancellationToken).ConfigureAwait(false)]);

        IAsyncEnumerable<EventOutline> Read(EventQuery query) =>
            queries.ReadBackwardAsync(new IridiumEvents(tenant, context).Validate(query), cancellationToken);
    }

    private (PastEvent, string) MakeSample(Handler[] handlers, string type, JsonElement? data, DateTimeOffset now)
    {
        if (type is "" && EventNames.IsSystem(handlers[0].Pattern))
            type = EventNames.HealthTypes.FirstOrDefault(one => EventNames.Matches(handlers[0].Pattern, one), "");
        if (type is "")
            type = handlers[0].Pattern.Replace("*", SampleEvents.Sample, StringComparison.Ordinal);
        Handler handler = Array.Find(handlers, one => EventNames.Matches(one.Pattern, type))
            ?? throw new ArgumentException(
                $"'{type}' is neither the id of a logged event nor a type that the draft handles, such as "
                    + $"'{handlers[0].Pattern}'."
            );
        if (handler.Times is not null)
            return (
                new(0, now, StoredEvent.OfOccurrence(name, handler.Function, now)),
                "An occurrence of the schedule"
            );
        (StoredEvent sample, string shown) = new SampleEvents(tenant, name, context).Make(type, data, now);
        return (new(0, now, sample), $"A sample of {type}: {shown}");
    }
}
