using System.Text.Json;
using Google.Protobuf;
using Iridium.Actors.Node;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Iridium.Palladium;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Operations;

/// <summary>Runs a deployment's undeployed source in its tenant's worker, and charges the tenant for it.</summary>
internal sealed class DraftRunner(
    string tenant,
    string name,
    ProgramSource source,
    ClientContext context,
    CancellationToken cancellationToken
)
{
    /// <summary>The heaps that an upgrade holds at once: the copy, the merged one and the upgraded one.</summary>
    private const int CopiesPerTrial = 3;

    private readonly TenantCopies _copies = new(tenant, context, cancellationToken)
    {
        NoMemory = () =>
            new QuotaExceededException(
                nameof(TenantLimits.MaxMemoryBytes),
                "There was no memory for a copy of the instance. Try again later."
            ),
    };

    public async Task<DraftResult> TryCallAsync(string key, string function, JsonElement arguments)
    {
        ArgumentNullException.ThrowIfNull(function);
        var id = ProgramId.Create(tenant, name, key);
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var deployer = new Deployer(tenant, name, new DeployOptions(), context, node, store, cancellationToken);
        Candidate candidate = await deployer.CompileAsync(source).ConfigureAwait(false);
        if (candidate.Template.ProgramKind != ProgramKind.Service)
            throw new ProgramRejectedException($"'{name}' is a script, so it has no functions to call.");
        Handler? handler = Handler.Parse(candidate.Template.Handlers).FirstOrDefault(one => one.Function == function);
        byte[] bound = handler is null
            ? await context
                .BindAsync(tenant, candidate.Image, function, new JsonArguments(arguments), cancellationToken)
                .ConfigureAwait(false)
            : EventFor(handler, key, arguments, node.Clock.Now).ToByteArray();
        ProgramRecord? program = handler is { Kind: HandlerKind.Own }
            ? null
            : await store.FindProgramAsync(id).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (program is { State.Status.IsFinal: true })
            throw new ProgramEndedException($"'{id.Name}' has ended, so it has no state to copy. Choose another key.");
        long? bytes = CopiesPerTrial * program?.State.MemoryBytes;
        CallTried tried = await _copies.AskAsync<CallTried>(bytes, PrepareAsync).ConfigureAwait(false);
        DraftResult result = tried.IsOutOfFuel
            ? new() { Error = $"The call was stopped after {tried.Fuel:N0} instructions." }
            : tried.Result;
        return result with { IsNewInstance = program is null };

        async Task<WorkerRequest> PrepareAsync(RecordedLimits limits)
        {
            RecordedHistory? history = program is null
                ? null
                : await new HistoryLoader(node, program).LoadAsync().ConfigureAwait(false);
            OfferedVersion offer = await node.Upgrades.OfferAsync(id, candidate.Code).ConfigureAwait(false);
            var call = new TryCall(id, history, offer, limits, node.RuntimeOptions, function, bound, node.Clock.Now);
            return call with { IsDraft = true, IsEvent = handler is not null };
        }
    }

    public async Task<IReadOnlyList<TestOutcome>> RunTestsAsync()
    {
        ProgramSource.Validate(source);
        var client = new IridiumClient(tenant, context);
        Deployment? current = await client.GetDeploymentAsync(name, cancellationToken).ConfigureAwait(false);
        HostFunctions host = await client
            .GetGrantedAsync(current?.Grants ?? new Grants(), cancellationToken)
            .ConfigureAwait(false);
        Compile code = TenantTools.CompilationOf(source, host);
        TestsRun run = await _copies
            .AskAsync<TestsRun>(limits => new RunTests(code.Source, code.Host, limits))
            .ConfigureAwait(false);
        return run.Outcomes;
    }

    /// <summary>Makes up an event for a handler. Its data, or the body of a webhook, is the only argument.</summary>
    private StoredEvent EventFor(Handler handler, string subject, JsonElement arguments, DateTimeOffset now)
    {
        JsonElement[] given = arguments.ValueKind == JsonValueKind.Array ? [.. arguments.EnumerateArray().Take(2)] : [];
        if (given is not [var data])
            throw new ArgumentException(
                $$"""{{handler.Function}}() handles events. Enter the event's data, such as {"id": 7}."""
            );
        string type = handler.Pattern.Replace("*", "example", StringComparison.Ordinal);
        if (type.StartsWith(EventNames.WebhookPrefix, StringComparison.Ordinal))
        {
            byte[] body = JsonSerializer.SerializeToUtf8Bytes(data);
            context.CheckSize("The body is", body.Length);
            Dictionary<string, string> headers = new() { ["content-type"] = "application/json" };
            string webhook = type[EventNames.WebhookPrefix.Length..];
            return new ReceivedRequest("POST", "", headers, body).ToEvent(webhook, "example", now);
        }
        var example = new IridiumEvent(type, data) { Subject = subject is "" ? null : subject };
        StoredEvent stored = new IridiumEvents(tenant, context).ToStored(example, out _);
        stored.At = now;
        return stored;
    }
}
