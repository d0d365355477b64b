using Akka.Actor;
using Google.Protobuf;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Contracts;
using Iridium.Actors.Features.Debugger;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Recipes;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Features.Secrets;
using Iridium.Actors.Features.Webhooks;
using Iridium.Palladium;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Debugger;
using Deployer = Iridium.Actors.Features.Deployments.Deployer;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IIridiumAdmin"/>
internal sealed class IridiumClient(string tenant, ClientContext context) : IIridiumAdmin, IEventBatchPublisher
{
    public string Tenant => tenant;

    /// <summary>Compiles in place of the tenant's worker, if set. No source of a tenant may reach it.</summary>
    public TenantTools? Compiler { get; init; }

    public ClientContext Context => context;

    /// <summary>The host functions of this node, whatever the tenant is granted.</summary>
    public HostFunctions HostFunctions => context.Host;

    public IridiumJobs Jobs => new(tenant, context);

    IIridiumJobs IIridiumAdmin.Jobs => Jobs;

    public IIridiumSecrets Secrets => new IridiumSecrets(tenant, context);

    /// <summary>The limits of the whole cluster, whatever this client's tenant is.</summary>
    public IridiumRateLimits RateLimits => new(context);

    public IIridiumFailures Failures => new IridiumFailures(tenant, context);

    public IIridiumPendingCalls PendingCalls => new IridiumPendingCalls(this, context);

    public IridiumEvents Events => new(tenant, context);

    public RunLister Runs => new(tenant, context);

    public IridiumClient ForTenant(string tenant)
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        return new IridiumClient(tenant, context);
    }

    public async Task<EventReceipt> PublishAsync(IridiumEvent published, CancellationToken cancellationToken = default)
    {
        List<EventReceipt> receipts = [];
        await PublishAllAsync([published], receipts, cancellationToken).ConfigureAwait(false);
        return receipts[0];
    }

    public async Task PublishAllAsync(
        IReadOnlyList<IridiumEvent> events,
        List<EventReceipt> receipts,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await Events.PublishAllAsync(events, receipts, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            context.CountRejection(tenant, $"Event {events.ElementAtOrDefault(receipts.Count)?.Type}", error);
            throw;
        }
    }

    public async Task<HookResult<T>> AskAsync<T>(
        string hook,
        object? data,
        string? subject = null,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = new HookRequest(data) { Subject = subject, Timeout = timeout };
        return (await AskAllAsync<T>(hook, [request], cancellationToken).ConfigureAwait(false))[0];
    }

    public Task<IReadOnlyList<HookResult<T>>> AskAllAsync<T>(
        string hook,
        IReadOnlyList<HookRequest> requests,
        CancellationToken cancellationToken = default
    ) => new IridiumHooks(tenant, context).AskAsync<T>(hook, requests, cancellationToken);

    public IAsyncEnumerable<LoggedEvent> ListEventsAsync(
        EventQuery? query = null,
        CancellationToken cancellationToken = default
    ) => Events.ListAsync(query ?? new EventQuery(), cancellationToken);

    public IAsyncEnumerable<RunDescription> ListRunsAsync(
        RunQuery? query = null,
        CancellationToken cancellationToken = default
    ) => Runs.DescribeAsync(query ?? new RunQuery(), cancellationToken);

    public Task<IReadOnlyList<RunStep>> ListRunStepsAsync(long run, CancellationToken cancellationToken = default) =>
        new RunStepReader(this).ReadAsync(run, cancellationToken);

    public IReadOnlyList<EventDeclaration> ListEventTypes() => FirstScripts.Declare(context.Host);

    public async Task<Grants> GetGrantsAsync(CancellationToken cancellationToken = default)
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        Grants grants = (await node.Tenants.GetAsync(tenant).ConfigureAwait(false)).Grants;
        string[] defaults = context.Options.Modules.Http.AllowedHosts.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return grants with { HttpHosts = grants.HttpHosts ?? defaults };
    }

    /// <summary>Returns <see cref="TenantConnections.AdviseOn"/> for a deployment of this tenant.</summary>
    internal async Task<Func<Uri, string?>> GetUrlCheckAsync(Grants ofDeployment, CancellationToken cancellationToken)
    {
        Grants grants = await GetGrantsAsync(cancellationToken).ConfigureAwait(false);
        return url => new TenantConnections(tenant, grants, Secrets: []).AdviseOn(url, ofDeployment);
    }

    public async Task<IReadOnlyList<WebhookDescription>> ListWebhooksAsync(
        CancellationToken cancellationToken = default
    )
    {
        string? api = await context.Options.Node.Api.FindAsync(cancellationToken).ConfigureAwait(false);
        return await ListWebhooksAsync(api, showsCredentials: true, cancellationToken).ConfigureAwait(false);
    }

    /// <param name="showsCredentials">Whether a webhook has its URL even if that is all that a sender needs.</param>
    public async Task<IReadOnlyList<WebhookDescription>> ListWebhooksAsync(
        string? api,
        bool showsCredentials,
        CancellationToken cancellationToken
    ) =>
        [
            .. from one in await context.Webhooks.ListAsync(tenant, cancellationToken).ConfigureAwait(false)
            let isShown = showsCredentials || !one.Webhook.Sender.IsUnsigned
            select one.Webhook.Describe(isShown ? api : null, one.Activity),
        ];

    public async Task<WebhookDescription> SetWebhookAsync(
        string name,
        WebhookOptions options,
        CancellationToken cancellationToken = default
    )
    {
        string? api = await context.Options.Node.Api.FindAsync(cancellationToken).ConfigureAwait(false);
        return await SetWebhookAsync(name, options, api, cancellationToken).ConfigureAwait(false);
    }

    public async Task<WebhookDescription> SetWebhookAsync(
        string name,
        WebhookOptions options,
        string? api,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var scheme = new WebhookScheme(
            options.Verify,
            options.Header,
            options.Prefix,
            options.Encoding,
            options.Algorithm,
            options.TimestampPrefix
        );
        var secrets = new WebhookSecrets(options.Keys ?? [], options.VerifyToken);
        Webhook webhook = await context
            .Webhooks.SetAsync(tenant, name, scheme, secrets, cancellationToken)
            .ConfigureAwait(false);
        return webhook.Describe(api);
    }

    public Task<bool> DeleteWebhookAsync(string name, CancellationToken cancellationToken = default) =>
        context.Webhooks.DeleteAsync(tenant, name, cancellationToken);

    public Task<long> EraseSubjectAsync(string subject, CancellationToken cancellationToken = default) =>
        context.Audit.RecordAsync(
            tenant,
            $"erase the subject {subject}",
            Events.EraseAsync(subject, cancellationToken),
            count => $"{count} events"
        );

    public Task<long> CountWaitingEventsAsync(
        EventQuery? query = null,
        CancellationToken cancellationToken = default
    ) => Events.CountWaitingAsync(query ?? new EventQuery(), cancellationToken);

    public Task<long> DiscardEventsAsync(EventQuery query, CancellationToken cancellationToken = default) =>
        Events.DiscardAsync(query, cancellationToken);

    public async Task<IReadOnlyList<PythonModule>> GetStubsAsync(CancellationToken cancellationToken = default)
    {
        HostFunctions host = await GetGrantedAsync(new Grants(), cancellationToken).ConfigureAwait(false);
        TenantConnections connections = await ReadConnectionsAsync(cancellationToken).ConfigureAwait(false);
        return [.. host.GetStubs().Select(connections.AddTo)];
    }

    /// <summary>
    /// Compiles Python against the tenant's host functions, in a worker of the tenant. A deploy does
    /// this too.
    /// </summary>
    /// <returns>The image or the errors. Invalid source causes no exception.</returns>
    public Task<CompilationResult> CompileAsync(ProgramSource source, CancellationToken cancellationToken = default) =>
        CompileWithAsync(deployment: "", source, new Grants(), cancellationToken);

    /// <summary>Compiles a version of a deployment, with the grants that it will have.</summary>
    public async Task<CompilationResult> CompileAsync(
        string deployment,
        ProgramSource source,
        DeployOptions? options,
        CancellationToken cancellationToken
    )
    {
        options?.Grants?.Validate(nameof(options));
        Grants? grants = options?.Grants;
        try
        {
            grants ??= (await GetDeploymentAsync(deployment, cancellationToken).ConfigureAwait(false))?.Grants;
        }
        catch (StoreDamagedException)
        {
            // The deploy can replace what is damaged, and the node enforces the grants either way.
        }
        return await CompileWithAsync(deployment, source, grants ?? new Grants(), cancellationToken)
            .ConfigureAwait(false);
    }

    public async Task<HostFunctions> GetGrantedAsync(Grants grants, CancellationToken cancellationToken)
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        return await node.Hosts.GetGrantedAsync(owner, grants).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task<CompilationResult> CompileWithAsync(
        string deployment,
        ProgramSource source,
        Grants grants,
        CancellationToken cancellationToken
    )
    {
        ProgramSource.Validate(source);
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        TenantTools tools = Compiler ?? await node.ToolsOfAsync(tenant, deployment).ConfigureAwait(false);
        HostFunctions host = await GetGrantedAsync(grants, cancellationToken).ConfigureAwait(false);
        CompilationResult compiled = await tools.CompileAsync(source, host, cancellationToken).ConfigureAwait(false);
        if (compiled.Connections.IsEmpty)
            return compiled;
        TenantConnections connections = await ReadConnectionsAsync(cancellationToken).ConfigureAwait(false);
        // A version keeps its warnings, and the recipe's key is made just after its first version.
        if (deployment == UrlRecipe.Name)
            connections = connections with { Secrets = [.. connections.Secrets, UrlRecipe.Name] };
        return compiled with { Warnings = connections.AddWarnings(compiled.Warnings, compiled.Connections, grants) };
    }

    /// <summary>Rejects files that exceed the tenant's whole quota, before the node makes any copy of them.</summary>
    /// <remarks>Smaller ones are checked when they are stored, because an unchanged version needs no room.</remarks>
    private async Task RequireRoomForFilesAsync(ProgramSource source, CancellationToken cancellationToken)
    {
        ProgramSource.Validate(source);
        long bytes = source.Files.Values.Sum(file => (long)file.Length);
        if (bytes == 0)
            return;
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        long? limit = (await node.Tenants.GetAsync(tenant).ConfigureAwait(false)).Limits.MaxStoredBytes;
        if (bytes > limit)
            await store
                .Database.Storage.RequireRoomAsync(tenant, bytes, limit, "The code", StorageNeed.Code)
                .ConfigureAwait(false);
    }

    private async Task<TenantConnections> ReadConnectionsAsync(CancellationToken cancellationToken)
    {
        Grants grants = await GetGrantsAsync(cancellationToken).ConfigureAwait(false);
        IReadOnlyList<SecretDescription> secrets = await Secrets.ListAsync(cancellationToken).ConfigureAwait(false);
        return new(tenant, grants, [.. secrets.Select(one => one.Name)]);
    }

    public async Task<Deployment> DeployAsync(
        string name,
        ProgramSource source,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        DeploymentHandle handle = GetDeploymentHandle(name);
        await RequireRoomForFilesAsync(source, cancellationToken).ConfigureAwait(false);
        CompilationResult compiled = await CompileAsync(name, source, options, cancellationToken).ConfigureAwait(false);
        ProgramImage image = compiled.GetImage();
        Deployer deployer = await handle.OpenAsync(options, cancellationToken).ConfigureAwait(false);
        Candidate candidate = await deployer.PrepareAsync(image, warnings: compiled.Warnings).ConfigureAwait(false);
        Deployment deployed = await deployer.DeployAsync(candidate).ConfigureAwait(false);
        return deployed with { Warnings = compiled.Warnings };
    }

    public Task<IReadOnlyList<Recipe>> ListRecipesAsync(CancellationToken cancellationToken = default) =>
        new IridiumRecipes(tenant, context).ListAsync(cancellationToken);

    public Task<Deployment> InstallRecipeAsync(
        string name,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    ) => new IridiumRecipes(tenant, context).InstallAsync(name, options, cancellationToken);

    public async Task<ProgramHandle> SpawnAsync(
        ProgramSource source,
        SpawnOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        CompilationResult compiled = await CompileAsync(source, cancellationToken).ConfigureAwait(false);
        return await SpawnAsync(compiled.GetImage(), options, cancellationToken).ConfigureAwait(false);
    }

    public async Task<Deployment?> GetDeploymentAsync(string name, CancellationToken cancellationToken = default) =>
        await GetDeploymentHandle(name).FindVersionAsync(version: null, cancellationToken).ConfigureAwait(false);

    public DeploymentHandle GetDeploymentHandle(string name)
    {
        Names.ValidateDeployment(name, nameof(name));
        return new DeploymentHandle(tenant, name, context);
    }

    public DraftHandle GetDraftHandle(string name) => new(this, GetDeploymentHandle(name).Name);

    /// <summary>Lists the stored drafts by name, or only that of one deployment.</summary>
    public IAsyncEnumerable<DraftSummary> ListDraftsAsync(string? only, CancellationToken cancellationToken) =>
        context.ReadAllAsync<DraftSummary>(
            (store, last) => store.Drafts.ListAsync(tenant, last?.Name, ClientContext.Page, only),
            cancellationToken
        );

    /// <summary>Opens the journal of a copy that has failed in a backtest of this tenant.</summary>
    /// <returns>Null if its tenant, or a subject that has reached it, is no longer in the store.</returns>
    public async Task<HistoryHandle?> OpenHistoryAsync(FailedCopy copy, CancellationToken cancellationToken)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var queries = new BacktestQueries(store.Database, tenant);
        long? tenantId = await queries.FindTenantAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        long logged = await queries.CountLoggedAsync(copy.Events).WaitAsync(cancellationToken).ConfigureAwait(false);
        if ((copy.TenantId is not null && copy.TenantId != tenantId) || logged < copy.Events.Length)
            return null;
        var history = new RemoteHistory(
            await node.ToolsOfAsync(tenant, copy.Journal.Id.Deployment).ConfigureAwait(false),
            () => Task.FromResult(copy.Journal),
            Random.Shared.NextInt64(),
            reached: 0
        );
        await history.OpenAsync(cancellationToken).ConfigureAwait(false);
        return history;
    }

    public IAsyncEnumerable<Deployment> ListDeploymentsAsync(CancellationToken cancellationToken = default) =>
        context
            .ReadAllAsync<DeploymentRecord>(
                (store, last) => store.Deployments.ListAsync(tenant, last?.Name, ClientContext.Page),
                cancellationToken,
                pageSize: 1
            )
            .Select((record, _, _) => context.Node.Current!.Catalog.TryDescribeAsync(record))
            .OfType<Deployment>();

    public async Task<bool> DeleteDeploymentAsync(string name, CancellationToken cancellationToken = default)
    {
        JobDescription? job = await StartDeleteDeploymentAsync(name, null, cancellationToken).ConfigureAwait(false);
        return await Jobs.WaitForDeletionAsync(job, cancellationToken).ConfigureAwait(false);
    }

    public async Task<JobDescription?> StartDeleteDeploymentAsync(
        string name,
        int? programsPerSecond = null,
        CancellationToken cancellationToken = default
    )
    {
        Names.ValidateDeployment(name, nameof(name));
        IridiumJobs.ValidateRate(programsPerSecond, nameof(programsPerSecond));
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        // Once the deployment is gone its activations should stop at once, whether or not the caller still waits.
        return await context
            .Audit.RecordAsync(tenant, $"delete the deployment {name}", DeleteAsync(), IridiumJobs.Describe, job =>
                job is not null
            )
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);

        async Task<JobDescription?> DeleteAsync()
        {
            int? maxJobs = (await node.Tenants.GetAsync(tenant).ConfigureAwait(false)).Limits.MaxConcurrentJobs;
            JobRecord? job = await store
                .DeletionJobs.DeleteDeploymentAsync(tenant, name, programsPerSecond, node.Clock.Now, maxJobs)
                .ConfigureAwait(false);
            if (job is not null)
                await context.EvictAsync(tenant, new EvictDeleted(), CancellationToken.None).ConfigureAwait(false);
            return job?.Description;
        }
    }

    public ProgramHandle GetProgram(string deployment, string key = "") =>
        new ProgramHandle(ProgramId.Create(tenant, deployment, key), context);

    public ProgramHandle GetProgram(ProgramId id)
    {
        ArgumentNullException.ThrowIfNull(id);
        return id.Tenant == tenant
            ? new ProgramHandle(id, context)
            : throw new ArgumentException(
                $"The program belongs to tenant {id.Tenant}, and this client to {tenant}. Use ForTenant.",
                nameof(id)
            );
    }

    public T GetProxy<T>(string deployment, string key = "")
        where T : class => ProgramProxy.Create<T>(GetProgram(deployment, key));

    /// <summary>Starts a script from compiled Python or assembly.</summary>
    public async Task<ProgramHandle> SpawnAsync(
        ProgramImage image,
        SpawnOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(image);
        ArgumentNullException.ThrowIfNull(image.File, nameof(image));
        options ??= new SpawnOptions();
        if (options.Node is not null)
            NodeAlias.Validate(options.Node, nameof(options));
        if (!Enum.IsDefined(options.Restart))
            throw new ArgumentOutOfRangeException(nameof(options), "The restart policy is not defined.");
        var settings = new Template
        {
            File = image.File,
            Kind = (int)ProgramKind.OneShot,
            Restart = (int)options.Restart,
            IsInputClosed = options.IsInputClosed,
            Arguments = { context.CheckStrings(options.Arguments, nameof(options)) },
            Environment = { context.CheckStrings(options.Environment, nameof(options)) },
        };
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        if (options.Node is { } alias && node.Membership.View.Find(alias) is null)
            throw new NodeUnavailableException($"There is no node {alias} in the cluster.");
        if (options.Name is { } name)
        {
            ProgramHandle durable = GetProgram(name);
            Deployer deployer = await GetDeploymentHandle(name)
                .OpenAsync(null, cancellationToken)
                .ConfigureAwait(false);
            Candidate candidate = await deployer.PrepareAsync(image, settings).ConfigureAwait(false);
            await deployer.DeployAsync(candidate).ConfigureAwait(false);
            await durable.StartAsync(options.Node, cancellationToken).ConfigureAwait(false);
            return durable;
        }
        context.CheckSize("The image is", image.Bytes.Length);
        await CallAdmission
            .CheckAsync(await node.Tenants.GetAsync(tenant).ConfigureAwait(false), StorageNeed.Start)
            .ConfigureAwait(false);
        var host = new ProgramId(tenant, "", options.Node ?? node.Alias);
        var spawn = new Spawn(settings.ToByteArray(), image.Bytes.ToArray());
        Task<Spawned> spawning = context.RequestAsync<Spawned>(host, spawn, cancellationToken);
        Spawned spawned = await context
            .Audit.RecordAsync(tenant, $"start the script {image.File}", spawning, started => $"{started.Program}")
            .ConfigureAwait(false);
        return new ProgramHandle(spawned.Program, context);
    }

    /// <summary>Starts the VM behind an interactive prompt, on this node.</summary>
    public async Task<InteractiveSession> OpenSessionAsync(CancellationToken cancellationToken = default)
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        // The request is not cancelled, because the VM would be left without an owner.
        var open = new NodeActor.OpenSession(tenant);
        var child = await node
            .Routes.LocalNode.Ask<ActiveProgram>(open, context.Options.Limits.CallTimeout, CancellationToken.None)
            .ConfigureAwait(false);
        return new InteractiveSession((IActorRef)child.Address, new ProgramHandle(child.Activation.Id, context));
    }

    public async Task<T> GetResultAsync<T>(CallId id, CancellationToken cancellationToken = default)
    {
        IResponse response = await RequestResultAsync(id, key => new GetResult(key, Waits: true), cancellationToken)
            .ConfigureAwait(false);
        return await context.ReadResultAsync<T>(tenant, response, cancellationToken).ConfigureAwait(false);
    }

    public async Task<bool> IsCompletedAsync(CallId id, CancellationToken cancellationToken = default) =>
        await RequestResultAsync(id, key => new GetResult(key, Waits: false), cancellationToken)
            .ConfigureAwait(false) switch
        {
            Accepted or Failed { Kind: FailureKind.Faulted, Type: "" } => false,
            Failed
            {
                Kind: FailureKind.CallNotFound or FailureKind.NodeUnavailable or FailureKind.StoreUnavailable
            } failure => throw failure.ToException(),
            _ => true,
        };

    public async Task<bool> CancelAsync(CallId id, CancellationToken cancellationToken = default) =>
        await context
            .Audit.RecordAsync(
                tenant,
                $"cancel the call {id}",
                RequestResultAsync(id, key => new CancelCall(key, AuditScope.Current.Caller), cancellationToken),
                hasEffect: response => response is not (Returned or Failed { Kind: FailureKind.CallNotFound })
            )
            .ConfigureAwait(false) switch
        {
            Accepted or Failed { Type: CallResult.Cancelled } => true,
            Returned
            or Failed
            {
                Kind: FailureKind.Raised or FailureKind.Limit or FailureKind.MissingFunction or FailureKind.Ended
            } => false,
            Failed { Kind: FailureKind.Faulted, Type.Length: > 0 } => false,
            var failure => throw ((Failed)failure).ToException(),
        };

    public IAsyncEnumerable<ProgramDescription> ListProgramsAsync(
        ProgramQuery? query = null,
        CancellationToken cancellationToken = default
    ) =>
        new ProgramLister(tenant, context).ListAsync(Validate(query), cancellationToken).Select(one => one.Description);

    public Task<long> CountProgramsAsync(ProgramQuery? query = null, CancellationToken cancellationToken = default) =>
        new ProgramLister(tenant, context).CountAsync(Validate(query), cancellationToken);

    /// <summary>Counts programs by their status, and by the line at which they wait. It activates nothing.</summary>
    /// <param name="query">Filters, without a status.</param>
    public Task<ProgramSummary> SummarizeProgramsAsync(
        ProgramQuery? query = null,
        CancellationToken cancellationToken = default
    ) =>
        query?.Status is null
            ? new ProgramLister(tenant, context).SummarizeAsync(Validate(query), cancellationToken)
            : throw new ArgumentException("A summary counts every status. Leave out that filter.", nameof(query));

    public static ProgramQuery Validate(ProgramQuery? query)
    {
        query ??= new ProgramQuery();
        if (query.Deployment is not null)
            Names.ValidateDeployment(query.Deployment, nameof(query));
        if (!Enum.IsDefined(query.Order))
            throw new ArgumentOutOfRangeException(nameof(query), "The order is not defined.");
        string? mistake = query switch
        {
            { Version: not null, Deployment: null } => "A filter by version needs a deployment.",
            { HasRejectedUpgrade: true, Deployment: null } => "A filter by rejected upgrades needs a deployment.",
            _ when $"{query.NamePrefix}{query.After}".Any(char.IsControl) => "Names do not contain control characters.",
            { Order: not ProgramOrder.Name, After: not null } when query.ParseTimePosition() is null =>
                "In an order by time, a list continues after a position that an earlier page has given, "
                    + "not after a name.",
            { Labels.Count: > ProgramLabels.MaxCount } => $"A program has at most {ProgramLabels.MaxCount} labels.",
            { Labels: { } labels } when labels.Any(label => !ProgramLabels.IsKey(label.Key) || label.Value is null) =>
                "A label has a value, and a name of 1 to 64 of A-Z a-z 0-9 . _ -",
            _ => null,
        };
        return mistake is null ? query : throw new ArgumentException(mistake, nameof(query));
    }

    /// <summary>
    /// Returns this tenant's calls, latencies and failures of the last few minutes, from each node that replies within
    /// a second.
    /// </summary>
    public async Task<IReadOnlyList<NodeActivity>> GetActivityAsync(CancellationToken cancellationToken = default)
    {
        RecentActivity[] replies = await context
            .GatherAsync<RecentActivity>(tenant, new GetActivity(), TimeSpan.FromSeconds(1), cancellationToken)
            .ConfigureAwait(false);
        return [.. replies.Select(recent => recent.Activity)];
    }

    /// <summary>Lists the unnamed scripts of all nodes, including those that ended recently.</summary>
    public async Task<ScriptList> ListScriptsAsync(CancellationToken cancellationToken = default)
    {
        (Peer Node, IResponse? Response)[] responses = await context
            .BroadcastAsync(tenant, new ListScripts(), cancellationToken)
            .ConfigureAwait(false);
        Array.Sort(responses, (one, other) => string.CompareOrdinal(one.Node.Profile.Alias, other.Node.Profile.Alias));
        return new ScriptList(
            [.. responses.SelectMany(one => (one.Response as Descriptions)?.Programs ?? [])],
            [.. responses.Where(one => one.Response is null).Select(one => one.Node.Profile.Alias)]
        );
    }

    public Task<ArchiveSummary> ExportAsync(
        Stream destination,
        ExportOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(destination);
        return new ArchiveClient(tenant, context).ExportAsync(destination, options ?? new(), cancellationToken);
    }

    public Task<ImportSummary> ImportAsync(
        Stream archive,
        IProgress<OperationProgress>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(archive);
        return new ArchiveClient(tenant, context).ImportAsync(archive, isOperator: false, progress, cancellationToken);
    }

    public Task<long> ResumeImportedAsync(CancellationToken cancellationToken = default) =>
        new ArchiveClient(tenant, context).ResumeAsync(cancellationToken);

    IIridiumClient IIridiumClient.ForTenant(string tenant) => ForTenant(tenant);

    IIridiumAdmin IIridiumAdmin.ForTenant(string tenant) => ForTenant(tenant);

    IProgramHandle IIridiumClient.GetProgram(string deployment, string key) => GetProgram(deployment, key);

    IProgramAdmin IIridiumAdmin.GetProgram(string deployment, string key) => GetProgram(deployment, key);

    IProgramAdmin IIridiumAdmin.GetProgram(ProgramId id) => GetProgram(id);

    IDeploymentHandle IIridiumAdmin.GetDeploymentHandle(string name) => GetDeploymentHandle(name);

    async Task<IProgramAdmin> IIridiumAdmin.SpawnAsync(
        ProgramSource source,
        SpawnOptions? options,
        CancellationToken cancellationToken
    ) => await SpawnAsync(source, options, cancellationToken).ConfigureAwait(false);

    private async Task<IResponse> RequestResultAsync(
        CallId id,
        Func<string, IRequest> requestFor,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(id);
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        var program = new ProgramId(tenant, id.Program);
        IRequest request = requestFor(id.Key);
        // A stored result needs no activation, and is there even if the program cannot run.
        IResponse? stored = await ReadStoredResultAsync(node, id, cancellationToken).ConfigureAwait(false);
        long bytes = stored is not null && request is GetResult { Waits: true } ? ResultSize.Of(stored) : 0;
        if (bytes >= ResultSize.Large)
        {
            using ByteWindow.Claim room = node.Tenants[tenant].Requests.Results.Ask(bytes);
            if (!room.Granted.IsCompleted)
            {
                // It waits without the result, and without the turn that the reads of small results need too.
                stored = null;
                await room.Granted.WaitAsync(cancellationToken).ConfigureAwait(false);
                stored = await ReadStoredResultAsync(node, id, cancellationToken).ConfigureAwait(false);
            }
        }
        if (stored is not null)
            return stored;
        var pending = new PendingRequest(program, request) { Window = node.Tenants[tenant].Requests.Results };
        var timeout = request is GetResult { Waits: true }
            ? Timeout.InfiniteTimeSpan
            : context.Options.Limits.CallTimeout;
        IResponse response = await HostCallSlot
            .WaitAsync(tenant, node.Transmitter.SendAsync(pending, timeout, cancellationToken))
            .ConfigureAwait(false);
        return response is Failed { Kind: FailureKind.NotFound }
            ? new Failed(FailureKind.CallNotFound, $"There is no such call: the program '{program}' does not exist.")
            : response;
    }

    /// <remarks>A result can be large, so a tenant's reads take turns, and leave the store to others.</remarks>
    private async Task<IResponse?> ReadStoredResultAsync(
        NodeServices node,
        CallId id,
        CancellationToken cancellationToken
    )
    {
        SemaphoreSlim reads = node.Tenants[tenant].ResultRead;
        using var permit = await SemaphorePermit.TakeAsync(reads, cancellationToken).ConfigureAwait(false);
        try
        {
            return node.Session.ReachableStore is null
                ? null
                : await node.Session.ReadAsync(ReadAsync, cancellationToken).ConfigureAwait(false);
        }
        // The program's node has the result too, and may still reach the store.
        catch (StoreUnavailableException)
        {
            return null;
        }

        async Task<IResponse?> ReadAsync(ProgramStore store)
        {
            if (await store.FindProgramAsync(new ProgramId(tenant, id.Program)).ConfigureAwait(false) is not { } record)
                return null;
            StoredResult? stored = await store.Results.FindAsync(record, id.Key, node.Clock.Now).ConfigureAwait(false);
            return stored is null ? null : CallResult.Parser.ParseFrom(stored.Data.Span).ToResponse();
        }
    }
}
