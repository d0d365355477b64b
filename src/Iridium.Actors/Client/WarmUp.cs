using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Client;

/// <summary>
/// Starts the first worker and runs the code of a call once, without leaving anything behind, so that the first real
/// call does not wait.
/// </summary>
internal static class WarmUp
{
    private static readonly ProgramId Id = new(ProgramId.DefaultTenant, "iridium.warm-up");

    public static async Task RunAsync(ClientContext context)
    {
        NodeServices node = await context.Node.Started.ConfigureAwait(false);
        try
        {
            context.Deserialize<object>(new Returned(context.Serialize([1], null)));
            // A node that starts with a backlog must not stay unready until every tenant has had its turn.
            if (node.Workers.WaitingUsers == 0)
            {
                InteractiveSession session = await new IridiumClient(Id.Tenant, context)
                    .OpenSessionAsync()
                    .ConfigureAwait(false);
                await using (session.ConfigureAwait(false))
                    await session
                        .AskAsync<PromptViewed>(new PromptRequest.View(VmPart.Registers))
                        .ConfigureAwait(false);
            }
            while (IridiumCluster.WhyNotReady(node) is not null && !node.HasStopped)
                await Task.Delay(10).ConfigureAwait(false);
            if (node.Session.Store is { } store)
                await ExerciseAsync(node, store).ConfigureAwait(false);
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

    private static async Task ExerciseAsync(NodeServices node, ProgramStore store)
    {
        var template = new Template { Image = Template.HashOf([]) };
        // No such program or deployment exists, so the commit is fenced and the call is not found.
        ProgramRecord record = Activation.NewRecord(Id, template, template.Image, null, node.Clock);
        await store.History.LoadAsync(record).ConfigureAwait(false);
        await store
            .CommitAsync(
                new ProgramCommit(record, CommitKind.Append) { Entry = new StoredEntry(1, node.Clock.Now, new byte[1]) }
            )
            .ConfigureAwait(false);
        await node.Catalog.FindLatestAsync(Id.Tenant, Id.Name).ConfigureAwait(false);
        if (node.Session.HasLease)
            await node.Transmitter.WakeAsync(Id).ConfigureAwait(false);
        else
            await store.FindProgramAsync(Id).ConfigureAwait(false);
    }
}
