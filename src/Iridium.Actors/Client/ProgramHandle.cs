using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Debugger;
using Iridium.Actors.Features.Links;
using Iridium.Actors.Features.Restores;
using Iridium.Actors.Features.Retries;
using Iridium.Client.Http;
using Iridium.Palladium;
using Iridium.Palladium.Library.Modules.Files;
using Iridium.Palladium.Queries;
using Iridium.Runtime.Debugger;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IProgramAdmin"/>
internal sealed class ProgramHandle(ProgramId id, ClientContext context) : IProgramAdmin
{
    /// <summary>The longest wait that the system's timers support.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(24);

    public ProgramId Id => id;

    /// <summary>Null unless its calls come from a link. They then never create the program.</summary>
    public LinkUse? Link { get; init; }

    /// <summary>Whether it may call the functions of files, which need a higher role than the program's own.</summary>
    private bool CallsFiles { get; init; }

    public async Task StartAsync(string? node = null, CancellationToken cancellationToken = default)
    {
        if (node is not null)
            await RequireNodeAsync(node, cancellationToken).ConfigureAwait(false);
        var request = new PendingRequest(id, new Invoke("", [], CallMode.Call)) { Creation = new Creation(null, node) };
        (await DeliverAsync(request, 0, options: null, cancellationToken).ConfigureAwait(false)).ThrowIfFailed();
    }

    public Task<T> CallAsync<T>(
        string function,
        IReadOnlyList<object?> arguments,
        CallOptions? options = null,
        CancellationToken cancellationToken = default
    ) => InvokeAsync<T>(function, arguments, options, CallMode.Call, cancellationToken);

    public Task<CallId> SendAsync(
        string function,
        IReadOnlyList<object?> arguments,
        CallOptions? options = null,
        CancellationToken cancellationToken = default
    ) => InvokeAsync<CallId>(function, arguments, options, CallMode.Send, cancellationToken);

    public async Task<T> QueryAsync<T>(string expression, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(expression);
        if (expression.Length > QueryCompiler.MaxCharacters)
            throw new PayloadTooLargeException(
                $"The query has {expression.Length:N0} characters; the limit is "
                    + $"{QueryCompiler.MaxCharacters:N0}. Move it into a function of the program."
            )
            {
                Limit = "MaxQueryCharacters",
            };
        IResponse response = await EvaluateAsync(expression, cancellationToken).ConfigureAwait(false);
        return await context.ReadResultAsync<T>(id.Tenant, response, cancellationToken).ConfigureAwait(false);
    }

    public Task<IResponse> EvaluateAsync(string expression, CancellationToken cancellationToken) =>
        DeliverAsync(new(id, new Query(expression)), expression.Length, options: null, cancellationToken);

    public async Task<Uri> CreateLinkAsync(
        string function,
        IReadOnlyList<object?> arguments,
        LinkOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var link = LinkRequest.Of(id, function, arguments, options);
        string url = await new LinkCalls(context)
            .CreateAsync(id, link, options?.ExpiresIn, apiUrl: null, maker: null, cancellationToken)
            .ConfigureAwait(false);
        return new Uri(url);
    }

    public Task WriteLineAsync(string line, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(line);
        context.CheckSize("The line is", Encoding.UTF8.GetByteCount(line));
        return WriteAsync(line, cancellationToken);
    }

    public Task CloseInputAsync(CancellationToken cancellationToken = default) => WriteAsync(null, cancellationToken);

    public IAsyncEnumerable<OutputChunk> ReadOutputAsync(
        long offset = 0,
        bool follow = false,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        return follow
            ? SubscribeAsync(offset, cancellationToken).OfType<OutputChunk>()
            : new OutputSubscriber(id, context).ReadAsync(offset, cancellationToken);
    }

    /// <summary>
    /// Follows the program's output together with its moves, waits for input, restarts and exits. The stream starts
    /// with <see cref="ProgramAttached"/> unless the program ended and is passivated, and ends after a final
    /// <see cref="ProgramExited"/>.
    /// </summary>
    /// <param name="offset">As for <see cref="ReadOutputAsync"/>; <see cref="long.MaxValue"/> skips all output.</param>
    public IAsyncEnumerable<IProgramUpdate> SubscribeAsync(
        long offset = 0,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        return new OutputSubscriber(id, context).FollowAsync(offset, cancellationToken);
    }

    public async Task<ProgramExit> WaitForExitAsync(CancellationToken cancellationToken = default)
    {
        var exits = SubscribeAsync(long.MaxValue, cancellationToken).OfType<ProgramExited>();
        return (await exits.LastAsync(cancellationToken).ConfigureAwait(false)).Exit;
    }

    async Task<ProgramStatus> IProgramAdmin.WaitForExitAsync(CancellationToken cancellationToken) =>
        (await WaitForExitAsync(cancellationToken).ConfigureAwait(false)).Status;

    public async Task<ProgramDescription> DescribeAsync(CancellationToken cancellationToken = default)
    {
        if (id.Node is null)
        {
            ProgramRecord record = await FindAsync(cancellationToken).ConfigureAwait(false);
            var lister = new ProgramLister(id.Tenant, context);
            return (await lister.DescribeAsync([record], cancellationToken).ConfigureAwait(false))[0];
        }
        var found = await context
            .RequestAsync<Descriptions>(new ProgramId(id.Tenant, "", id.Node), new Describe([id]), cancellationToken)
            .ConfigureAwait(false);
        return found.Programs.FirstOrDefault() ?? throw NotFound();
    }

    /// <summary>Returns the program's functions, timers, variables and position. This activates it.</summary>
    /// <param name="traceInstructions">
    /// How many instructions to run and trace first, from 0 to 100. The program cannot observe this.
    /// </param>
    public async Task<ProgramInspection> InspectAsync(
        int traceInstructions = 0,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegative(traceInstructions);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(traceInstructions, Inspect.MaxTrace);
        var inspect = new Inspect(traceInstructions);
        return (await context.RequestAsync<Inspected>(id, inspect, cancellationToken).ConfigureAwait(false)).Inspection;
    }

    /// <summary>Returns the variables of a Python program's main module. This activates it.</summary>
    public async Task<IReadOnlyList<ProgramVariable>> GetVariablesAsync(
        CancellationToken cancellationToken = default
    ) => (await InspectAsync(0, cancellationToken).ConfigureAwait(false)).Variables;

    /// <summary>
    /// Returns a page of those variables, or of the items or attributes of one. This activates the program.
    /// </summary>
    /// <param name="query">The variable, and the range of its children.</param>
    public async Task<VariablePage> BrowseVariablesAsync(
        VariableQuery query,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(query?.Path, nameof(query));
        var read = new ReadVariables(query);
        return (await context.RequestAsync<Variables>(id, read, cancellationToken).ConfigureAwait(false)).Page;
    }

    /// <summary>
    /// Loads a copy of a durable program that can move through its retained history. The program is not affected.
    /// </summary>
    /// <exception cref="ProgramRejectedException">The program is unnamed, or its history is corrupt.</exception>
    public async Task<HistoryHandle> OpenHistoryAsync(CancellationToken cancellationToken = default)
    {
        ProgramRecord record = await FindNamedAsync("have a history", cancellationToken).ConfigureAwait(false);
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        long reached = (await DescribeAsync(cancellationToken).ConfigureAwait(false)).Fuel;
        try
        {
            var history = new RemoteHistory(
                await node.ToolsOfAsync(id.Tenant, record.Origin.Deployment).ConfigureAwait(false),
                () => new HistoryLoader(node, record).LoadAsync(),
                record.Instance,
                reached
            );
            await history.OpenAsync(cancellationToken).ConfigureAwait(false);
            return history;
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or ReplayDivergenceException)
        {
            throw new ProgramRejectedException($"The history of '{id}' cannot be replayed. {unreadable.Message}");
        }
    }

    public Task MoveAsync(string node, CancellationToken cancellationToken = default) =>
        context.Audit.RecordAsync(id.Tenant, $"move {id} to {node}", MoveToAsync(node, cancellationToken));

    public Task ResumeAsync(bool skip = false, CancellationToken cancellationToken = default) =>
        context.Audit.RecordAsync(
            id.Tenant,
            $"resume {id}{(skip ? " and skip its call" : "")}",
            EndFaultAsync(skip, cancellationToken)
        );

    public Task<long> DismissFailuresAsync(CancellationToken cancellationToken = default) =>
        context.Audit.RecordAsync(
            id.Tenant,
            $"dismiss the failures of {id}",
            DismissOpenAsync(cancellationToken),
            count => $"{count} failures",
            hasEffect: count => count > 0
        );

    public async Task<RetryResult> RetryAsync(
        RetryOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new RetryOptions();
        if (options.Call is { } call && call.Program != id.Name)
            throw new ArgumentException($"The call belongs to '{call.Program}', and not to '{id}'.", nameof(options));
        if (options.IdempotencyKey is { } key)
            Names.ValidateNonEmpty(key, nameof(options), "idempotency key");
        if (id.Node is not null)
            throw RetryRules.Reject(id, RetryRejection.NotRetryable, "it is an unnamed script, and has no calls");
        ProgramRecord record = await FindAsync(cancellationToken).ConfigureAwait(false);
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        CallAdmission.ThrowIfSuspended(await node.Tenants.GetAsync(id.Tenant).ConfigureAwait(false));
        var retrier = new Retrier(context, node, store, cancellationToken);
        string retried = options.Call?.ToString() ?? $"the {(options.Waiting ? "waiting calls" : "failure")} of {id}";
        Task<RetryResult?> retrying = retrier.RetryAsync(record, options);
        if (!options.DryRun)
            retrying = context.Audit.RecordAsync(
                id.Tenant,
                $"retry {retried}{(options.RepeatStep ? " and repeat its step" : "")}",
                retrying
            );
        return (await retrying.ConfigureAwait(false))!;
    }

    public async Task RestoreAsync(RestorePoint point, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(point);
        ProgramRecord record = await FindNamedAsync("can be restored", cancellationToken).ConfigureAwait(false);
        if (record.Packed is not null)
            throw new ProgramRejectedException(
                $"'{id}' has handled its event, and cannot be restored. To run its handler again, publish a new event."
            );
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Task restoring = new Restorer(id, context, node, store, cancellationToken).RestoreAsync(record, point);
        await context.Audit.RecordAsync(id.Tenant, $"restore {id} to {point}", restoring).ConfigureAwait(false);
    }

    public Task TerminateAsync(CancellationToken cancellationToken = default) =>
        context.Audit.RecordAsync(id.Tenant, $"terminate {id}", EndAsync(cancellationToken));

    /// <summary>Terminates the program without an audit entry, for one that the node has started for itself.</summary>
    public async Task EndAsync(CancellationToken cancellationToken)
    {
        if (id.Node is null && await TerminateInCatalogAsync(cancellationToken).ConfigureAwait(false))
            return;
        var terminate = new Terminate { By = AuditScope.Current.Caller };
        await context.RequestAsync<IResponse>(id, terminate, cancellationToken).ConfigureAwait(false);
    }

    public async Task<bool> DeleteAsync(CancellationToken cancellationToken = default)
    {
        if (id.Node is not null)
            throw new ProgramRejectedException(
                $"{id} is an unnamed script, which has no stored data. Terminate it instead."
            );
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Task<ProgramRecord?> finding = store.FindWithPackedAsync(id, finishesCommit: false);
        if (await finding.WaitAsync(cancellationToken).ConfigureAwait(false) is not { } record)
            return false;
        if (record.Packed is not null)
            return await context
                .Audit.RecordAsync(id.Tenant, $"delete {id}", store.PackedInstances.DeleteAsync(id))
                .ConfigureAwait(false);
        var deleting = store.Deletions.DeleteProgramAsync(record);
        if (await context.Audit.RecordAsync(id.Tenant, $"delete {id}", deleting).ConfigureAwait(false) is null)
            return EventNames.IsOwnName(id.Name) && await store.PackedInstances.DeleteAsync(id).ConfigureAwait(false);
        await context
            .EvictAsync(id.Tenant, new Evict(id.Name, record.Instance), cancellationToken)
            .ConfigureAwait(false);
        if (await store.Deletions.PurgeProgramAsync(record).WaitAsync(cancellationToken).ConfigureAwait(false))
            await context.EvictAsync(id.Tenant, new EvictDeleted(), cancellationToken).ConfigureAwait(false);
        return true;
    }

    public Task WriteFileAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellationToken = default)
    {
        object?[] arguments = [ProgramFile.Encode(path), content.ToArray()];
        Task writing = CallOnFilesAsync<object?>(HostFilesModule.WriteFunction, arguments, cancellationToken);
        return context.Audit.RecordAsync(id.Tenant, $"write the file {path} of {id}", writing);
    }

    public Task<bool> DeleteFileAsync(string path, CancellationToken cancellationToken = default)
    {
        object?[] arguments = [ProgramFile.Encode(path)];
        Task<bool> deleting = CallOnFilesAsync<bool>(HostFilesModule.DeleteFunction, arguments, cancellationToken);
        return context.Audit.RecordAsync(id.Tenant, $"delete the file {path} of {id}", deleting, hasEffect: existed =>
            existed
        );
    }

    public override string ToString() => id.ToString();

    private Task<T> CallOnFilesAsync<T>(string function, object?[] arguments, CancellationToken cancellationToken) =>
        new ProgramHandle(id, context) { CallsFiles = true }.CallAsync<T>(
            function,
            arguments,
            options: null,
            cancellationToken
        );

    private async Task<long> DismissOpenAsync(CancellationToken cancellationToken)
    {
        if (id.Node is not null)
            throw new ProgramRejectedException($"{id} is an unnamed script, and only services have open failures.");
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        long left = await store.DismissLeftAsync(id).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (await store.FindWithPackedAsync(id).WaitAsync(cancellationToken).ConfigureAwait(false) is not { } record)
            return left > 0 ? left : throw NotFound();
        if (left == 0 && record is { State.Status.IsFinal: true, OpenFailures: 0 })
            throw new ProgramRejectedException(
                $"The program '{id}' has ended, so its status is final. Delete it if you no longer need it."
            );
        long dismissed = await store.DismissAsync(record).WaitAsync(cancellationToken).ConfigureAwait(false);
        node.Inbox.NudgeNotices(id.Tenant);
        return left + dismissed;
    }

    private async Task EndFaultAsync(bool skip, CancellationToken cancellationToken)
    {
        ProgramRecord record = await FindNamedAsync("can be faulted", cancellationToken).ConfigureAwait(false);
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        if (record.Suspension is not null)
            throw new ProgramRejectedException(
                $"The tenant of '{id}' was imported or moved, and is resumed only as a whole. If no other copy of it "
                    + "runs, use `iridium resume --all`."
            );
        bool isResumed =
            record.State.Status == ProgramStatus.Faulted
            && await store
                .OverwriteAsync(record, Quarantine.Resume(record.State, skip, node.Clock.Now))
                .ConfigureAwait(false);
        if (!isResumed)
            throw new ProgramRejectedException($"The program '{id}' is not faulted, so there is nothing to resume.");
    }

    private async Task MoveToAsync(string node, CancellationToken cancellationToken)
    {
        Engine.Membership.Peer target = await RequireNodeAsync(node, cancellationToken).ConfigureAwait(false);
        ProgramRecord record = await FindNamedAsync("can move", cancellationToken).ConfigureAwait(false);
        if (record.State.Status.IsFinal)
            throw Failed.Ended(id, record.State.Status).ToException();
        (NodeServices self, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Template template = await self
            .Catalog.GetTemplateAsync(id.Tenant, record.Origin.Template.Hex)
            .ConfigureAwait(false);
        if (!self.Session.IsStandalone && !self.Membership.View.IsHost(target))
            throw new NodeUnavailableException($"Node {node} cannot host '{id}': it is drained, or has another store.");
        if (target.Profile.Level < template.OldestLevel)
            throw new NodeUnavailableException(
                $"Node {node} needs {Compatibility.Describe(template.OldestLevel)}, for '{id}'."
            );
        await store.SetPreferredNodeAsync(record, node).WaitAsync(cancellationToken).ConfigureAwait(false);
        await context.RequestAsync<IResponse>(id, new MoveTo(node), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Terminates a program that cannot be activated.</summary>
    private async Task<bool> TerminateInCatalogAsync(CancellationToken cancellationToken)
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        if (node.Session.Store is not { } store)
            return false;
        ProgramRecord? record = await store.FindProgramAsync(id).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (record is not { State.Owner: null })
            return false;
        bool cannotRun =
            record.State.Status is ProgramStatus.Faulted or ProgramStatus.Stalled
            || record is { DeploymentState: DeploymentState.Paused, State.Status: StoredStatus.Passivated }
            || record is { Suspension: not null, State.Status: StoredStatus.Passivated }
            || (
                record.State.Status == StoredStatus.Passivated
                && (await node.Tenants.GetAsync(id.Tenant).ConfigureAwait(false)).IsSuspended
            );
        return cannotRun
            && await store
                .OverwriteAsync(record, Quarantine.Terminate(record.State, node.Clock.Now))
                .ConfigureAwait(false);
    }

    /// <returns>The result of a call, or the <see cref="CallId"/> of a send.</returns>
    private async Task<T> InvokeAsync<T>(
        string function,
        IReadOnlyList<object?> arguments,
        CallOptions? options,
        CallMode mode,
        CancellationToken cancellationToken
    )
    {
        CallOptions.Validate(function, arguments, options);
        if (!CallsFiles && Failed.RefuseInternal(function) is { } refusal)
            throw refusal.ToException();
        long began = Stopwatch.GetTimestamp();
        using Activity? span = Telemetry.StartCall(id, function, isSend: mode != CallMode.Call);
        Exception? error = null;
        try
        {
            Invoke invoke = InvokeOf(function, arguments, options, mode);
            var request = new PendingRequest(id, invoke) { Creation = Link is null ? Creation.FromDeployment : null };
            IResponse response = await DeliverAsync(request, invoke.Arguments.Length, options, cancellationToken)
                .ConfigureAwait(false);
            return mode == CallMode.Send && response is not Failed
                ? (T)(object)request.CallId
                : await context.ReadResultAsync<T>(id.Tenant, response, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            error = failure;
            context.CountRejection(id.Tenant, $"Call of {id.Deployment}.{function}()", failure);
            throw;
        }
        finally
        {
            Telemetry.EndCall(span, id, function, began, error);
            if (context.Node.Current is { } node)
                node.Tenants[id.Tenant].Activity.AddLatency(Stopwatch.GetElapsedTime(began), node.Clock.Now);
        }
    }

    private Invoke InvokeOf(string function, IReadOnlyList<object?> arguments, CallOptions? options, CallMode mode)
    {
        TimeSpan delay = options?.Delay ?? TimeSpan.Zero;
        byte[]? json = JsonArguments.Find(arguments, options?.NamedArguments)?.Utf8;
        context.CheckSize("The arguments are", json?.Length ?? 0);
        return new Invoke(function, json ?? context.Serialize(arguments, options?.NamedArguments), mode)
        {
            IsJson = json is not null,
            Link = Link,
            IdempotencyKey = options?.IdempotencyKey,
            DelayMilliseconds = (long)Math.Ceiling(delay.TotalMilliseconds),
            TraceParent = IridiumEvent.CurrentTraceParent,
            Depth = IridiumEvent.Ambient.Value.Depth,
        };
    }

    private async Task WriteAsync(string? line, CancellationToken cancellationToken)
    {
        var request = new PendingRequest(id, new WriteLine(line));
        (
            await DeliverAsync(request, line?.Length ?? 0, options: null, cancellationToken).ConfigureAwait(false)
        ).ThrowIfFailed();
    }

    /// <summary>
    /// Submits a call, line or query and waits for its response. If the wait ends first, a call or line is still
    /// delivered.
    /// </summary>
    private async Task<IResponse> DeliverAsync(
        PendingRequest request,
        int bytes,
        CallOptions? options,
        CancellationToken cancellationToken
    )
    {
        TimeSpan timeout = options?.Timeout ?? context.Options.Limits.CallTimeout;
        if (timeout > MaxTimeout)
            timeout = Timeout.InfiniteTimeSpan;
        long began = context.Time.GetTimestamp();
        request.FailsWhenSuspended = true;
        NodeServices node = await context
            .AdmissionOf(id.Tenant)
            .SubmitAsync(request, bytes, timeout, cancellationToken)
            .ConfigureAwait(false);
        try
        {
            TimeSpan left =
                timeout == Timeout.InfiniteTimeSpan
                    ? timeout
                    : TimeSpan.FromTicks(Math.Max(0, (timeout - context.Time.GetElapsedTime(began)).Ticks));
            IResponse response = await HostCallSlot
                .WaitAsync(id.Tenant, request.Response.WaitAsync(left, context.Time, cancellationToken))
                .ConfigureAwait(false);
            await request.ResumeAsync().ConfigureAwait(false);
            return response;
        }
        catch (Exception ended) when (ended is TimeoutException or OperationCanceledException)
        {
            string function = request.Body is Invoke { Function.Length: > 0 } invoke ? $"{invoke.Function}() of " : "";
            bool isAbandoned = true;
            if (request.IsOrdered)
                isAbandoned = await TryDetachAsync(node, request, bytes).ConfigureAwait(false);
            else
                node.Transmitter.Withdraw(request);
            if (ended is OperationCanceledException)
                throw;
            if (!isAbandoned)
                return await request.Response.ConfigureAwait(false);
            string waited =
                $"{function}'{id}' did not reply within {timeout.TotalSeconds:0.###} "
                + $"s{(request.BusyReason is { } reason ? $": {reason.TrimEnd('.')}" : "")}.";
            throw request.Body switch
            {
                Invoke => new CallTimeoutException(
                    $"{waited} The outcome is unknown: the call was not aborted, and may still run. "
                        + $"Its id is {request.CallId}.",
                    request.CallId
                ),
                Query when request.BusyReason is not null => new IridiumTimeoutException(waited),
                Query => new IridiumTimeoutException($"{waited} A query waits while a call is computing; try again."),
                _ => new IridiumTimeoutException($"{waited} The outcome is unknown: the line may still be delivered."),
            };
        }
    }

    /// <summary>Stops waiting for a request. It is still delivered, and its recipient keeps its result.</summary>
    /// <returns>False if the response has come first. The recipient may then have forgotten it.</returns>
    private async Task<bool> TryDetachAsync(NodeServices node, PendingRequest request, int bytes)
    {
        var detachment = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        request.Detachment = detachment;
        node.Transmitter.Detach(request);
        _ = context.AdmissionOf(id.Tenant).AbandonAsync(request, bytes);
        // The transmitter of a node that has stopped does neither.
        Task settled = Task.WhenAny(detachment.Task, request.Response).WaitAsync(TimeSpan.FromSeconds(5), context.Time);
        await settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool isAnswered = request.IsCompleted;
        return !isAnswered || detachment.Task.IsCompleted;
    }

    private async Task<Engine.Membership.Peer> RequireNodeAsync(
        string alias,
        CancellationToken cancellationToken,
        [CallerArgumentExpression(nameof(alias))] string parameter = ""
    )
    {
        NodeAlias.Validate(alias, parameter);
        return (await context.Node.GetAsync(cancellationToken).ConfigureAwait(false)).Membership.View.Find(alias) switch
        {
            null => throw new NodeUnavailableException($"There is no node {alias} in the cluster."),
            { IsAvailable: false } => throw new NodeUnavailableException($"Node {alias} is unreachable or leaving."),
            var peer => peer,
        };
    }

    private async Task<ProgramRecord> FindAsync(CancellationToken cancellationToken) =>
        await context.UseStoreAsync(store => store.FindWithPackedAsync(id), cancellationToken).ConfigureAwait(false)
        ?? throw NotFound();

    private Task<ProgramRecord> FindNamedAsync(string ability, CancellationToken cancellationToken) =>
        id.Node is null
            ? FindAsync(cancellationToken)
            : throw new ProgramRejectedException($"'{id}' is an unnamed script, and only named programs {ability}.");

    private ProgramNotFoundException NotFound() => new($"There is no program '{id}'.");
}
