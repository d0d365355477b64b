using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Debugger;
using Iridium.Actors.Features.Retries;

namespace Iridium.Actors.Features.Batches;

/// <summary>Validates a batch, and previews it or starts its job.</summary>
internal sealed class BatchStarter(string tenant, ClientContext context, CancellationToken cancellationToken)
{
    /// <summary>The arguments are stored with the batch and sent to every program that it selects.</summary>
    private const int MaxArgumentBytes = 64 << 10;

    /// <summary>Lets a person check the filter, without a preview that lists every program.</summary>
    private const int SampleSize = 10;

    /// <summary>Bounds the cost of a dry run, in which each trial runs a program's code.</summary>
    private const int MaxTrials = 1000;

    /// <summary>Bounds the rows in memory while a preview counts all matching programs.</summary>
    private const int PageSize = 256;

    public async Task<JobDescription> StartAsync(Batch batch)
    {
        BatchDefinition definition = await DefineAsync(batch).ConfigureAwait(false);
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        if (batch.Action == JobAction.Call)
            await CallAdmission.CheckAsync(owner, StorageNeed.Start).ConfigureAwait(false);
        else if (batch.Action == JobAction.Retry)
            CallAdmission.ThrowIfSuspended(owner);
        string deployment = batch.Query.Deployment!;
        ListedProgram? newest = await FindNewestAsync(deployment).ConfigureAwait(false);
        long total = await new BatchSelector(tenant, context, definition)
            .CountCandidatesAsync(cancellationToken)
            .ConfigureAwait(false);
        long id = node.Environment.NewAscendingId();
        JobRecord job = JobRecord.New(id, batch.Action, tenant, deployment, batch.Rate, total, node.Clock.Now);
        job = job with
        {
            Description = job.Description with { Filter = definition.DescribeFilter(), Function = batch.Function },
        };
        // The bound comes from the catalog, because the clocks of the nodes that create programs differ from this one.
        // The store would round a smaller step away, and the batch would leave out the newest program.
        DateTimeOffset bound = newest?.Record.Origin.CreatedAt.AddMicroseconds(1) ?? DateTimeOffset.UnixEpoch;
        if (!(definition.Query.CreatedBefore < bound))
            definition = definition with { Query = definition.Query with { CreatedBefore = bound } };
        if (node.Session is { IsStandalone: true, HasLease: false })
            await node.Session.DemandAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        string? key = batch.IdempotencyKey is { } given ? HashOf(given) : null;
        string fingerprint = HashOf(definition.Identify(batch.Programs));
        string verb = batch.Function is null ? $"{batch.Action}".ToLowerInvariant() : $"call {batch.Function}() of";
        string action = $"{verb} {deployment}, {job.Description.Filter ?? "all programs"}";
        Task<JobRecord?> starting = store.Batches.StartAsync(
            job,
            definition.ToStored(),
            key,
            fingerprint,
            owner.Limits.MaxConcurrentJobs
        );
        JobRecord? started = await context
            .Audit.RecordAsync(tenant, action, starting, one => IridiumJobs.Describe(one?.Description))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        node.Routes.LocalJobs.Tell(new JobActor.ReadJobs(), ActorRefs.NoSender);
        return started?.Description ?? throw NotFound(deployment);
    }

    public async Task<BatchPreview> PreviewAsync(Batch batch, bool dryRun)
    {
        BatchDefinition definition = await DefineAsync(batch).ConfigureAwait(false);
        var selector = new BatchSelector(tenant, context, definition);
        bool hasTrials = dryRun && batch.Action is JobAction.Call or JobAction.Retry;
        int wanted = hasTrials ? MaxTrials : SampleSize;
        List<ListedProgram> first = [];
        long count = 0;
        string? after = null;
        while (await selector.ReadAsync(after, PageSize, cancellationToken).ConfigureAwait(false) is { } page)
        {
            after = page.After;
            count += page.Programs.Count;
            first.AddRange(page.Programs.Take(wanted - first.Count));
            if (first.Count == wanted && definition.TakesAllCandidates)
            {
                count = await selector.CountCandidatesAsync(cancellationToken).ConfigureAwait(false);
                break;
            }
        }
        List<JobOutcome> trials = [];
        foreach (ListedProgram program in hasTrials ? first : [])
            trials.Add(await TryAsync(definition, program.Record).ConfigureAwait(false));
        return new BatchPreview(count, [.. first.Take(SampleSize).Select(program => program.Description)])
        {
            Trials = [.. trials],
        };
    }

    private static string HashOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));

    private static ProgramNotFoundException NotFound(string deployment) =>
        new($"There is no deployment '{deployment}'.");

    private static void Validate(Batch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        string? mistake = batch switch
        {
            _ when !Batch.Actions.Contains(batch.Action) =>
                "A batch's action is call, retry, dismiss, cancel, resume, terminate or delete.",
            { Query: null or { Deployment: null } } => "A batch acts on the programs of one deployment. Name it.",
            { Programs: { } names } when names.Count > Batch.MaxPrograms || names.Contains(null) =>
                $"A batch can name up to {Batch.MaxPrograms:N0} programs. For more, use a filter.",
            { Skip: true, Action: not JobAction.Resume } => "Only a batch that resumes programs can skip their calls.",
            { Action: not JobAction.Retry } when batch.Waiting || batch.RepeatStep =>
                "Only a batch of retries can move waiting calls or repeat steps.",
            { Action: JobAction.Call } => null,
            { Function: not null } or { Arguments.Count: > 0 } or { NamedArguments.Count: > 0 } =>
                "Only a batch of calls has a function and arguments.",
            _ => null,
        };
        if (mistake is not null)
            throw new ArgumentException(mistake, nameof(batch));
        IridiumJobs.ValidateRate(batch.Rate, nameof(batch));
        if (batch.IdempotencyKey is { } key)
            Names.ValidateNonEmpty(key, nameof(batch), "idempotency key");
        if (batch.Action != JobAction.Call)
            return;
        Names.ValidateNonEmpty(batch.Function ?? "", nameof(batch), "function's name");
        if (Names.FindInternalUse(batch.Query!.Deployment!) is { } reserved)
            throw new ProgramRejectedException(reserved);
    }

    private async Task<BatchDefinition> DefineAsync(Batch batch)
    {
        Validate(batch);
        ProgramQuery query = IridiumClient.Validate(batch.Query with { After = null, Order = ProgramOrder.Name });
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        DeploymentRecord? deployment = await store
            .Deployments.FindAsync(tenant, query.Deployment!)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        if (deployment is null)
            throw NotFound(query.Deployment!);
        byte[] arguments = [];
        if (JsonArguments.Find(batch.Arguments ?? [], batch.NamedArguments) is { } json)
        {
            // A mistake in a call is reported once, instead of failing in every program.
            Blob image = await node.Catalog.GetImageAsync(tenant, deployment.Image.Hex).ConfigureAwait(false);
            arguments = await context
                .BindAsync(tenant, query.Deployment!, image, batch.Function!, json, cancellationToken)
                .ConfigureAwait(false);
        }
        else if (batch.Function is not null)
        {
            arguments = context.Serialize(batch.Arguments ?? [], batch.NamedArguments);
        }
        if (arguments.Length > MaxArgumentBytes)
            throw new PayloadTooLargeException(
                $"The arguments are {arguments.Length:N0} bytes; the limit for a batch is {MaxArgumentBytes:N0}."
            )
            {
                Limit = "MaxBatchArgumentBytes",
            };
        await store.ShortRuns.PromoteAsync(tenant, query.Deployment).WaitAsync(cancellationToken).ConfigureAwait(false);
        List<long> instances = [];
        foreach (string name in batch.Programs?.Distinct() ?? [])
        {
            ProgramRecord? named = await store
                .FindProgramAsync(ProgramId.Parse(tenant, name))
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            if (named is not null)
                instances.Add(named.Instance);
        }
        return new BatchDefinition(batch.Action, query)
        {
            Instances = batch.Programs is null ? null : [.. instances],
            Function = batch.Function ?? "",
            Arguments = arguments,
            Skip = batch.Skip,
            Waiting = batch.Waiting,
            RepeatStep = batch.RepeatStep,
        };
    }

    private ValueTask<ListedProgram?> FindNewestAsync(string deployment) =>
        new ProgramLister(tenant, context)
            .ListAsync(new ProgramQuery { Deployment = deployment, Order = ProgramOrder.Newest }, cancellationToken)
            .FirstOrDefaultAsync(cancellationToken);

    private async Task<JobOutcome> TryAsync(BatchDefinition definition, ProgramRecord program)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        if (definition.Action == JobAction.Retry)
        {
            RetryOptions options = definition.RetryOptions with { DryRun = true };
            var retrier = new Retrier(context, node, store, cancellationToken) { IsOfBatch = true };
            Task<RetryResult?> retry = retrier.RetryAsync(program, options);
            (JobOutcomeStatus status, string detail) = await BatchActions.OutcomeOfAsync(retry).ConfigureAwait(false);
            return Outcome(status, detail);
        }
        var copies = new TenantCopies(tenant, program.Origin.Deployment, context, cancellationToken);
        try
        {
            // The second heap is the one by which a call is undone.
            CallTried tried = await copies
                .AskAsync<CallTried>(2 * program.State.MemoryBytes, PrepareAsync)
                .ConfigureAwait(false);
            var status = tried.Error is null ? JobOutcomeStatus.Succeeded : JobOutcomeStatus.Failed;
            return Outcome(status, Describe(tried));
        }
        catch (Exception failure) when (failure is ProgramRejectedException || HistoryLoader.IsDamage(failure))
        {
            return Outcome(JobOutcomeStatus.Failed, failure.Message);
        }

        JobOutcome Outcome(JobOutcomeStatus status, string detail) =>
            new(program.Id.Name, status, BatchActions.Shorten(detail));

        async Task<WorkerRequest> PrepareAsync(RecordedLimits _)
        {
            RecordedHistory history = await new HistoryLoader(node, program).LoadLatestAsync().ConfigureAwait(false);
            int version = Math.Max(program.Origin.Version, program.State.HeldVersion);
            OfferedVersion? offer = await node
                .Upgrades.FindAsync(program.Id, program.Origin.Deployment, version)
                .ConfigureAwait(false);
            return new TryCall(history, offer, definition.Function, definition.Arguments, node.Clock.Now);
        }
    }

    private static string Describe(CallTried tried) =>
        tried switch
        {
            { Error: { } error } => error,
            { Result: { } value } => $"It would return {value}.",
            { Request: { } call } => $"It would call {call}. The trial ends there.",
            { IsOutOfFuel: true } => "It computes for longer than a trial lasts.",
            _ => "It would wait.",
        };
}
