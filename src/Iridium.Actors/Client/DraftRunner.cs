using System.Text.Json;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Palladium;

namespace Iridium.Actors.Client;

/// <summary>Runs a deployment's undeployed source in its tenant's worker, and charges the tenant for it.</summary>
internal sealed class DraftRunner(string tenant, string name, ClientContext context)
{
    /// <summary>The heaps that an upgrade holds at once: the copy, the merged one and the upgraded one.</summary>
    private const int CopiesPerTrial = 3;

    public async Task<DraftResult> TryCallAsync(
        ProgramSource source,
        string key,
        string function,
        JsonElement arguments,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(function);
        var id = ProgramId.Create(tenant, name, key);
        (NodeServices node, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Candidate candidate = await CompileAsync(source, node, store, cancellationToken).ConfigureAwait(false);
        byte[] bound = await context
            .BindAsync(tenant, candidate.Image, function, new JsonArguments(arguments), cancellationToken)
            .ConfigureAwait(false);
        ProgramRecord? program = await store.FindProgramAsync(id).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (program is { State.Status.IsFinal: true })
            throw new ProgramEndedException($"'{id.Name}' has ended, so it has no state to copy. Choose another key.");
        long? bytes = CopiesPerTrial * program?.State.MemoryBytes;
        DraftTried tried = await AskAsync<DraftTried>(PrepareAsync, bytes, answer => answer.Fuel, cancellationToken)
            .ConfigureAwait(false);
        return tried.Trial;

        async Task<WorkerRequest> PrepareAsync(RecordedLimits limits)
        {
            RecordedHistory? history = program is null
                ? null
                : await HistoryLoader.LoadAsync(node, store, program).ConfigureAwait(false);
            OfferedVersion offer = await node.Upgrades.OfferAsync(id, candidate.Code).ConfigureAwait(false);
            return new TryDraft(id, history, offer, limits, node.RuntimeOptions, function, bound, node.Clock.Now);
        }
    }

    public async Task<IReadOnlyList<TestOutcome>> RunTestsAsync(
        ProgramSource source,
        CancellationToken cancellationToken
    )
    {
        ProgramSource.Validate(source);
        var client = new IridiumClient(tenant, context);
        Deployment? current = await client.GetDeploymentAsync(name, cancellationToken).ConfigureAwait(false);
        HostFunctions host = await client
            .GetGrantedAsync(current?.Grants ?? new Grants(), cancellationToken)
            .ConfigureAwait(false);
        Compile code = TenantTools.CompilationOf(source, host);
        TestsRun run = await AskAsync<TestsRun>(
                limits => Task.FromResult<WorkerRequest>(new RunTests(code.Source, code.Host, limits)),
                bytes: null,
                answer => answer.Fuel,
                cancellationToken
            )
            .ConfigureAwait(false);
        return run.Outcomes;
    }

    private async Task<Candidate> CompileAsync(
        ProgramSource source,
        NodeServices node,
        IProgramStore store,
        CancellationToken cancellationToken
    )
    {
        CompilationResult compiled = await new IridiumClient(tenant, context)
            .CompileAsync(name, source, null, cancellationToken)
            .ConfigureAwait(false);
        Candidate candidate = await new Deployer(tenant, name, context, node, store)
            .PrepareAsync(compiled.GetImage(), new DeployOptions(), null, cancellationToken)
            .ConfigureAwait(false);
        return candidate.Template.ProgramKind == ProgramKind.Service
            ? candidate
            : throw new ProgramRejectedException($"'{name}' is a script, so it has no functions to call.");
    }

    /// <summary>Runs a request when the tenant has the fuel and the memory for it, as an instance would.</summary>
    private async Task<T> AskAsync<T>(
        Func<RecordedLimits, Task<WorkerRequest>> prepare,
        long? bytes,
        Func<T, long> fuelOf,
        CancellationToken cancellationToken
    )
        where T : WorkerResponse
    {
        (NodeServices node, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        using var allowance = new CopyAllowance(node.Memory, owner);
        if (!await allowance.TryWaitAsync(bytes, context, cancellationToken).ConfigureAwait(false))
            throw new QuotaExceededException("There was no memory for a copy of the instance. Try again later.")
            {
                Limit = nameof(TenantLimits.MaxMemoryBytes),
            };
        T answer = await new TenantTools(node.Workers, owner)
            .AskAsync<T>(() => prepare(owner.ProgramLimits), cancellationToken)
            .ConfigureAwait(false);
        // A worker can report any number. It also answers a cancelled request, of which only the fuel is valid.
        long fuel = Math.Clamp(fuelOf(answer), 0, StepCheck.MaxIncrease);
        allowance.Spend(fuel);
        if (fuel > 0)
            await store.AddUsageAsync(tenant, 0, fuel).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return answer;
    }
}
