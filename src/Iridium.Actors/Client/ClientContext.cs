using System.Collections.Concurrent;
using System.Text.Json;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.Recipes;
using Iridium.Actors.Features.Webhooks;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Actors.Client;

/// <summary>What all clients and handles of one node share.</summary>
internal sealed class ClientContext(
    NodeAccessor accessor,
    IridiumOptions options,
    HostFunctions host,
    AuditLog audit,
    RecipeCatalog recipes,
    IEnumerable<HookDeclaration> hooks
)
{
    /// <summary>The rows of a page of <see cref="ReadAllAsync"/>, which a slow reader keeps in memory.</summary>
    public const int Page = 200;

    /// <summary>
    /// Callers can name any number of tenants, so idle admissions are dropped each time that this many have been added.
    /// </summary>
    private const int AdmissionsPerSweep = 10_000;

    private readonly ConcurrentDictionary<string, CallAdmission> _admissions = [];
    private long _admissionsAdded;

    public NodeAccessor Node => accessor;

    public IridiumOptions Options => options;

    public HostFunctions Host => host;

    /// <summary>Times the waits of clients.</summary>
    public TimeProvider Time => accessor.Environment.Time;

    /// <summary>The programs' time. The node must have started.</summary>
    public DateTimeOffset Now => accessor.Current!.Clock.Now;

    public AuditLog Audit => audit;

    public RecipeCatalog Recipes => recipes;

    /// <summary>The options of the declared hooks, by the types of their asks.</summary>
    public Dictionary<string, HookOptions> Hooks { get; } = hooks.ToDictionary(one => one.Type, one => one.Options);

    public Features.Archives.LargeRecordGate LargeRecords { get; } = new();

    public IridiumWebhooks Webhooks => LazyInitializer.EnsureInitialized(ref field, () => new IridiumWebhooks(this));

    public RequestBudget Requests { get; } = new(accessor.Environment);

    /// <param name="tenant">Null for an operator's request about the cluster.</param>
    public RequestAccount RequestsOf(string? tenant)
    {
        if (tenant is null)
            return Requests.Operators;
        Names.ValidateTenant(tenant, nameof(tenant));
        // A node that has not started has no tenants yet, and its requests only wait for it.
        return accessor.Current?.Tenants[tenant].Requests ?? Requests.Operators;
    }

    public IEnumerable<CallAdmission> Admissions => _admissions.Values;

    public CallAdmission AdmissionOf(string tenant)
    {
        if (_admissions.TryGetValue(tenant, out CallAdmission? known))
            return known;
        if (Interlocked.Increment(ref _admissionsAdded) % AdmissionsPerSweep == 0)
        {
            foreach (KeyValuePair<string, CallAdmission> idle in _admissions.Where(entry => entry.Value.IsIdle))
                _admissions.TryRemove(idle);
        }
        return _admissions.GetOrAdd(tenant, static (name, context) => new CallAdmission(name, context), this);
    }

    /// <exception cref="StoreUnavailableException">There is no usable store.</exception>
    public async ValueTask<(NodeServices Node, ProgramStore Store)> GetStoreAsync(CancellationToken cancellationToken)
    {
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        return (node, await node.Session.GetAsync().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Runs an operation on the store. The token ends the wait, but not the operation.</summary>
    public async Task<T> UseStoreAsync<T>(Func<ProgramStore, Task<T>> operation, CancellationToken cancellationToken)
    {
        (_, ProgramStore store) = await GetStoreAsync(cancellationToken).ConfigureAwait(false);
        return await operation(store).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="Paging.ReadAllAsync"/>
    public IAsyncEnumerable<T> ReadAllAsync<T>(
        Func<ProgramStore, T?, Task<IReadOnlyList<T>>> readAfter,
        CancellationToken cancellationToken,
        int pageSize = Page
    )
        where T : class =>
        Paging.ReadAllAsync<T>(
            pageSize,
            last => UseStoreAsync(store => readAfter(store, last), cancellationToken),
            cancellationToken
        );

    /// <summary>Sends a request that changes nothing or can be repeated, and throws if it fails.</summary>
    public async Task<T> RequestAsync<T>(ProgramId program, IRequest request, CancellationToken cancellationToken)
        where T : IResponse
    {
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        var pending = new PendingRequest(program, request) { FailsWhenSuspended = true };
        IResponse response = await node
            .Transmitter.SendAsync(pending, options.Limits.CallTimeout, cancellationToken)
            .ConfigureAwait(false);
        return (T)response.ThrowIfFailed();
    }

    /// <summary>Sends a request to every node, this one included.</summary>
    /// <returns>Each node with its response, which is null if it did not reply in time.</returns>
    public async Task<(Peer Node, IResponse? Response)[]> BroadcastAsync(
        string tenant,
        INodeRequest request,
        CancellationToken cancellationToken,
        Func<Peer, TimeSpan>? timeout = null
    )
    {
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        ClusterView view = node.Membership.View;
        Peer[] peers = [.. view.Everyone.Where(peer => Concerns(peer, request, view)).DistinctBy(peer => peer.Name)];
        var responses = peers.Select(peer => AskAsync(peer, tenant, request, timeout?.Invoke(peer), cancellationToken));
        return [.. peers.Zip(await Task.WhenAll(responses).ConfigureAwait(false))];
    }

    /// <summary>Sends a request to every node, and returns the responses of one type that arrive in time.</summary>
    public async Task<T[]> GatherAsync<T>(
        string tenant,
        INodeRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var replies = await BroadcastAsync(tenant, request, cancellationToken, _ => timeout).ConfigureAwait(false);
        return [.. replies.Select(reply => reply.Response).OfType<T>()];
    }

    /// <summary>Ends the activation that had a row. One that misses this is fenced at its next commit.</summary>
    /// <param name="before">The row as it was before it was taken.</param>
    public Task ReleaseAsync(ProgramRecord before) =>
        before.State.Owner is { } id && accessor.Current!.Membership.View.FindAny(id) is { } owner
            ? AskAsync(owner, before.Id.Tenant, new Release(before.Id.Name))
            : Task.CompletedTask;

    /// <summary>
    /// Repeats a request until every node has acknowledged it, or has no lease. A node drops its activations before
    /// it gets a new lease, so no activation has missed the request afterward.
    /// </summary>
    /// <remarks>
    /// A node without a lease is asked once, because it may have taken one since the table was read.
    /// </remarks>
    /// <returns>False if this node has stopped first.</returns>
    public async Task<bool> AnnounceAsync(string tenant, INodeRequest request, CancellationToken cancellationToken)
    {
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        await WaitForUnknownHoldersAsync(node, cancellationToken).ConfigureAwait(false);
        bool[] areTold = await Task.WhenAll(node.Membership.View.Everyone.Select(TellAsync)).ConfigureAwait(false);
        return !areTold.Contains(false);

        async Task<bool> TellAsync(Peer peer)
        {
            while (true)
            {
                var response = await AskAsync(peer, tenant, request, timeout: null, cancellationToken)
                    .ConfigureAwait(false);
                if (response is Done || !node.Membership.View.HasLease(peer))
                    return true;
                if (node.HasStopped)
                    return false;
                await node.Session.PauseAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Stops the activations of programs that were deleted, which could otherwise still answer queries.
    /// </summary>
    public async Task EvictAsync(string tenant, INodeRequest evict, CancellationToken cancellationToken)
    {
        await AnnounceAsync(tenant, evict, cancellationToken).ConfigureAwait(false);
        await accessor.Current!.Inbox.DeliverNoticesAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <exception cref="PayloadTooLargeException">The arguments exceed the limit.</exception>
    /// <exception cref="ArgumentException">An argument cannot be converted.</exception>
    public byte[] Serialize(IReadOnlyList<object?> arguments, IReadOnlyDictionary<string, object?>? named)
    {
        try
        {
            byte[] bytes = PythonCalls.Arguments(host.Reader, arguments as object?[] ?? [.. arguments], named);
            CheckSize("The arguments are", bytes.Length);
            return bytes;
        }
        catch (Exception unsendable)
            when (unsendable is ProgramError or NotSupportedException or InvalidOperationException or JsonException)
        {
            string reason = unsendable is ProgramError rejected ? DataWriter.ReasonOf(rejected) : unsendable.Message;
            throw new ArgumentException($"An argument cannot be sent: {reason}", nameof(arguments), unsendable);
        }
    }

    /// <summary>Has a worker convert the arguments of a call that no step takes: that of a batch or a draft.</summary>
    /// <exception cref="ArgumentMismatchException">The arguments do not match.</exception>
    public async Task<byte[]> BindAsync(
        string tenant,
        string deployment,
        Blob image,
        string function,
        JsonArguments arguments,
        CancellationToken cancellationToken
    )
    {
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        TenantTools worker = await node.ToolsOfAsync(tenant, deployment).ConfigureAwait(false);
        var request = new BindArguments(image, function, arguments.Utf8, options.Limits.MaxPayloadBytes);
        ArgumentsBound bound = await worker.AskAsync<ArgumentsBound>(request, cancellationToken).ConfigureAwait(false);
        return bound.Failure is { } failure ? throw failure.ToException() : bound.Arguments;
    }

    /// <summary>Validates a program's arguments or environment variables, and returns them.</summary>
    public IReadOnlyList<string> CheckStrings(IReadOnlyList<string> strings, string parameter)
    {
        if (strings is null || strings.Contains(null))
            throw new ArgumentException("Arguments and environment variables must not be null.", parameter);
        CheckSize("The arguments are", strings.Sum(text => (long)text.Length));
        if (!TemplateRules.Allows(strings))
            throw new PayloadTooLargeException(
                $"A program can have {TemplateRules.MaxStrings:N0} arguments with "
                    + $"{TemplateRules.MaxStringCharacters:N0} characters in all, and as many environment variables. "
                    + "Pass larger data in a call or a file."
            )
            {
                Limit = "MaxProgramArguments",
            };
        return strings;
    }

    public void CheckSize(string subject, long bytes)
    {
        if (bytes > options.Limits.MaxPayloadBytes)
            throw new PayloadTooLargeException(
                $"{subject} {bytes:N0} bytes; the limit is {options.Limits.MaxPayloadBytes:N0} "
                    + $"(iridium.limits.max-payload-bytes)."
            );
    }

    /// <summary>
    /// Converts the result of a call or a query. A small request can have a large result, whose conversion takes much
    /// time and several times its size. A tenant's large results therefore take turns, and count against it meanwhile.
    /// That includes a failure, which is thrown.
    /// </summary>
    /// <exception cref="InvalidResultException">The result does not fit the type.</exception>
    public ValueTask<T> ReadResultAsync<T>(string tenant, IResponse response, CancellationToken cancellationToken) =>
        ResultSize.Of(response) >= ResultSize.Large && Node.Current is { } node
            ? ReadLargeResultAsync<T>(node.Tenants[tenant], response, cancellationToken)
            : new(Deserialize<T>(response));

    /// <exception cref="InvalidResultException">The result does not fit the type.</exception>
    public T Deserialize<T>(IResponse response)
    {
        try
        {
            return host.Writer.Write<T>(
                DataReader.ToHostValue(((Returned)response.ThrowIfFailed()).Value, isPublic: true)
            );
        }
        catch (InvalidCastException mismatch)
        {
            throw new InvalidResultException(mismatch.Message, mismatch);
        }
    }

    /// <summary>
    /// Waits while there is a lease holder that this node cannot address: one that has not said Hello since this node
    /// joined, or a node of another cluster. Within a lease, it reads the change with a renewal, or loses its lease.
    /// </summary>
    private async Task WaitForUnknownHoldersAsync(NodeServices node, CancellationToken cancellationToken)
    {
        long began = Time.GetTimestamp();
        // A node without a lease may not have read the table of nodes yet.
        if (node.Session is { HasLease: false, ReachableStore: not null })
            await node.Session.PeekAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        while (HasUnknownHolder(node.Membership.View) && Time.GetElapsedTime(began) < options.Membership.LeaseDuration)
            await node.Session.PauseAsync(cancellationToken).ConfigureAwait(false);

        static bool HasUnknownHolder(ClusterView view) => view.Leases.Any(id => view.FindAny(id) is null);
    }

    /// <summary>A standby runs no named programs, and the id of a script can name only a member.</summary>
    private static bool Concerns(Peer peer, INodeRequest request, ClusterView view) =>
        request switch
        {
            ListScripts => !peer.IsRelayed,
            Describe or Release => !peer.IsRelayed || view.HasLease(peer),
            _ => true,
        };

    private async ValueTask<T> ReadLargeResultAsync<T>(
        Tenant tenant,
        IResponse result,
        CancellationToken cancellationToken
    )
    {
        using ByteWindow.Claim held = tenant.Requests.Results.Hold(ResultSize.Of(result));
        using var permit = await SemaphorePermit
            .TakeAsync(tenant.ResultPermit, cancellationToken)
            .ConfigureAwait(false);
        if (result is not Failed failure)
            return Deserialize<T>(result);
        Exception error = failure.ToException();
        // They are decoded on first use, which would be after this turn and outside any budget.
        _ = (error as UncaughtException)?.Attributes;
        throw error;
    }

    /// <returns>Null if the node has failed, or has not replied in time.</returns>
    private async Task<IResponse?> AskAsync(
        Peer peer,
        string tenant,
        INodeRequest request,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        var pending = new PendingRequest(new ProgramId(tenant, "", peer.Name), request);
        IResponse? response = await accessor
            .Current!.Transmitter.TrySendAsync(pending, timeout ?? options.Node.ListTimeout, cancellationToken)
            .ConfigureAwait(false);
        return response is Failed ? null : response;
    }
}
