using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Runtime;
using Iridium.Palladium;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Actors.Client;

/// <summary>
/// Runs the code of a call once, without leaving anything behind, so that the first real call does not wait for it to
/// be compiled.
/// </summary>
internal static class WarmUp
{
    private const string Source = """
        total = 0

        def add(number):
            global total
            total += number
            return total
        """;

    private static readonly ProgramId Id = new(ProgramId.DefaultTenant, "iridium.warm-up");

    public static async Task RunAsync(ClientContext context)
    {
        NodeServices node = await context.Node.Started.ConfigureAwait(false);
        try
        {
            (VerifiedImage image, string hash) = node.Catalog.Verify(
                PythonScript.Compile(Source, "warm_up.py", host: node.Host).Image
            );
            var template = Template.For(image, hash, "warm_up.py", ProgramKind.Service);
            template.IsDurable = true;
            RuntimeCommit commit = Call(
                context,
                new ProgramContext(Id, template, image, node.Host, node.Options),
                node
            );
            await using (
                IInteractiveSession session = await new IridiumClient(Id.Tenant, context)
                    .OpenSessionAsync()
                    .ConfigureAwait(false)
            )
                await session.EvaluateAsync(() => new Machine(image), []).ConfigureAwait(false);
            while (IridiumCluster.WhyNotReady(node) is not null && !node.HasStopped)
                await Task.Delay(10).ConfigureAwait(false);
            if (node.Session.Store is { } store)
                await ExerciseAsync(node, store, template, commit).ConfigureAwait(false);
        }
        catch (IridiumException)
        {
            // Readiness reports what is wrong with the node.
        }
        catch (Exception failure) when (!node.HasStopped)
        {
            node.Logger.OperationFailed(failure, "The warm-up");
        }
    }

    private static RuntimeCommit Call(ClientContext client, ProgramContext program, NodeServices node)
    {
        DateTimeOffset now = node.Clock.Now;
        var runtime = ProgramRuntime.Create(program, new byte[16], node.Tenants[Id.Tenant].ProgramLimits);
        runtime.Activate(now);
        runtime.Handle(
            new Requester(
                new Request(Id, new Invoke("add", client.Serialize([1], null), CallMode.Call))
                {
                    Sender = 1,
                    Number = 1,
                },
                null
            ),
            now
        );
        while (runtime.CanRun)
            runtime.RunSlice(node.Engine, node.Options.Vm.SliceFuel, now);
        RuntimeCommit commit = runtime.TakeCommit(withSnapshot: true);
        runtime.Committed();
        while (runtime.TryTakeEffect(out ProgramEffect? effect))
        {
            if (effect is ProgramEffect.Respond { Response: Returned returned })
                client.Deserialize<long>(returned);
        }
        ProgramRuntime.Recover(program, commit.Snapshot, 1, [], 0);
        return commit;
    }

    private static async Task ExerciseAsync(
        NodeServices node,
        IProgramStore store,
        Template template,
        RuntimeCommit commit
    )
    {
        // No such program or deployment exists, so the commit is fenced and the call is not found.
        ProgramRecord record = Activation.NewRecord(Id, template, template.Image, null, node.Clock.Now);
        await store.LoadAsync(record.Instance).ConfigureAwait(false);
        await store
            .CommitAsync(
                new ProgramCommit(record, CommitKind.Append)
                {
                    Entry = new StoredEntry(1, node.Clock.Now, commit.Entry),
                }
            )
            .ConfigureAwait(false);
        await node.Catalog.FindRolloutAsync(Id.Tenant, Id.Name).ConfigureAwait(false);
        if (node.Session.HasLease)
            await node
                .Outbox.SendAsync(
                    new PendingRequest(Id, new Wake()) { FailsWhenBusy = true },
                    TimeSpan.FromSeconds(3),
                    CancellationToken.None
                )
                .ConfigureAwait(false);
        else
            await store.FindProgramAsync(Id).ConfigureAwait(false);
    }
}
