using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Features.KeyValue;

/// <summary>
/// The module <c>kv</c>: values that the programs of a tenant share. A durable program of the tenant holds them, so
/// they change one call at a time, count against the tenant's limits, and are deleted with it.
/// </summary>
internal sealed class KvModule(NodeAccessor accessor)
{
    private const string Source = """
        values = {}

        def get(key, default): return values.get(key, default)

        def put(key, value): values[key] = value

        def add(key, number):
            values[key] = values.get(key, 0) + (1 if number is None else number)
            return values[key]

        def remove(key): return values.pop(key, None)

        def keys(): return list(values)
        """;

    public static void AddTo(HostFunctions host, NodeAccessor accessor)
    {
        var kv = new KvModule(accessor);
        var reads = new HostFunctionOptions { IsReadOnly = true };
        host.Add(
                "kv.get",
                (string key, object? @default = null, HostCallContext call = null!, CancellationToken stop = default) =>
                    kv.CallAsync(call, "get", [key, @default], stop),
                reads
            )
            .Add("kv.set", (string key, object? value, HostCallContext call, CancellationToken stop) =>
                kv.CallAsync(call, "put", [key, value], stop)
            )
            .Add(
                "kv.add",
                (string key, object? number = null, HostCallContext call = null!, CancellationToken stop = default) =>
                    kv.CallAsync(call, "add", [key, number], stop)
            )
            .Add("kv.remove", (string key, HostCallContext call, CancellationToken stop) =>
                kv.CallAsync(call, "remove", [key], stop)
            )
            .Add(
                "kv.keys",
                (HostCallContext call, CancellationToken stop) => kv.CallAsync(call, "keys", [], stop),
                reads
            );
    }

    /// <summary>
    /// Keeps a program of a deleted tenant, which runs until its node notices the deletion, from creating the tenant
    /// again. The node ends such a program, and that cancels its host calls.
    /// </summary>
    private static async Task RequireCallerAsync(NodeServices node, string tenant, CancellationToken cancellationToken)
    {
        Tenant known = node.Tenants[tenant];
        await node.Tenants.ReloadAsync(known).ConfigureAwait(false);
        if (known.IsStored)
            return;
        await node
            .Transmitter.SendToNodeAsync(
                node.Alias,
                tenant,
                new EvictDeleted(),
                Timeout.InfiniteTimeSpan,
                cancellationToken
            )
            .ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Stores the code of a tenant's program of values.</summary>
    private static async Task<Creation> StoreAsync(NodeServices node, string tenant, CancellationToken stop)
    {
        TenantTools tools = await node.ToolsOfAsync(tenant).ConfigureAwait(false);
        Compile compile = TenantTools.CompilationOf(new ProgramSource(Source, "kv.py"), host: null);
        Compiled compiled = await AskAsync<Compiled>(compile).ConfigureAwait(false);
        Blob image = node.Catalog.Intern(tenant, compiled.Image);
        Examined examined = await AskAsync<Examined>(new Examine(image)).ConfigureAwait(false);
        var template = Template.For(examined.Summary, image.Hash, "kv.py", ProgramKind.Service);
        BlobHash hash = await node
            .Catalog.PutAsync(new BlobOwner(tenant, "kv", BlobOwnerKind.BuiltIn), template, image.Bytes)
            .ConfigureAwait(false);
        return new Creation(hash.Hex, null);

        // An exception would become the result of the host call, and the journal would keep it.
        async Task<T> AskAsync<T>(WorkerRequest request)
            where T : WorkerResponse
        {
            while (true)
            {
                try
                {
                    return await tools.AskBesideProgramsAsync<T>(request, stop).ConfigureAwait(false);
                }
                catch (NodeUnavailableException) when (!node.HasStopped)
                {
                    await node.Session.PauseAsync(stop).ConfigureAwait(false);
                }
            }
        }
    }

    private async Task<object?> CallAsync(
        HostCallContext call,
        string function,
        object?[] arguments,
        CancellationToken cancellationToken
    )
    {
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        var id = new ProgramId(call.Tenant, Names.KvProgram);
        // A change that is retried after a failure must not take effect twice. Repeating a read is harmless.
        var invoke = new Invoke(function, PythonCalls.Arguments(node.Host.Reader, arguments), CallMode.Call)
        {
            IdempotencyKey = function is "get" or "keys" ? null : $"{call.ProgramKey:N}",
        };
        IResponse response = await SendAsync(null).ConfigureAwait(false);
        if (response is Failed { Kind: FailureKind.NotFound })
        {
            // A read must change nothing, because a backtest can make it.
            if (function is "get" or "keys")
                return function is "get" ? arguments[1] : new List<string>();
            await RequireCallerAsync(node, call.Tenant, cancellationToken).ConfigureAwait(false);
            response = await SendAsync(await StoreAsync(node, call.Tenant, cancellationToken).ConfigureAwait(false))
                .ConfigureAwait(false);
        }
        return response is Returned returned
            ? new CallData(returned.Value)
            : throw new HostException(((Failed)response).Message);

        Task<IResponse> SendAsync(Creation? creation) =>
            node.Transmitter.SendAsync(
                new PendingRequest(id, invoke) { Creation = creation },
                Timeout.InfiniteTimeSpan,
                cancellationToken
            );
    }
}
