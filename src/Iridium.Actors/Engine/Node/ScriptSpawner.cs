using Google.Protobuf;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// Prepares the activations that have no catalog row: unnamed scripts and prompts. Only the NodeActor uses it.
/// </summary>
internal sealed class ScriptSpawner(
    ClusterMembership membership,
    TenantRegistry tenants,
    ProgramCatalog catalog,
    WorkerPool workers,
    MemoryBudget memory,
    ClusterClock clock,
    IridiumOptions options
)
{
    private readonly ScriptNumbers _numbers = new(options.Node.DataFolder, membership.Alias, clock.Environment.Time);

    /// <summary>A request to spawn a script, whose image a worker has checked.</summary>
    public sealed record Verified(Request Request, Template Template, Blob Image, Tenant Tenant);

    private string Alias => membership.Alias;

    /// <returns>A <see cref="Verified"/>, or the <see cref="Reply"/> that rejects the request.</returns>
    public async Task<object> VerifyAsync(Request request, Spawn spawn)
    {
        // Hashing a large image would hold up the actor.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            Tenant tenant = await tenants.GetAsync(request.Program.Tenant).ConfigureAwait(false);
            Blob image = catalog.Intern(tenant.Name, spawn.Image);
            Examined examined = await new TenantTools(workers, tenant, deployment: "")
                .AskBesideProgramsAsync<Examined>(new Examine(image), CancellationToken.None)
                .ConfigureAwait(false);
            Template given = Template.Parser.ParseFrom(spawn.Template);
            var template = Template.For(examined.Summary, image.Hash, given.File, ProgramKind.OneShot);
            template.Restart = given.Restart;
            template.IsInputClosed = given.IsInputClosed;
            template.Arguments.AddRange(given.Arguments);
            template.Environment.AddRange(given.Environment);
            return new Verified(request, template, image, tenant);
        }
        catch (NodeUnavailableException outage)
        {
            return request.ReplyWith(new Failed(FailureKind.NodeUnavailable, outage.Message));
        }
        catch (Exception invalid) when (IsRejection(invalid))
        {
            return request.ReplyWith(new Failed(FailureKind.Rejected, invalid.Message));
        }
    }

    /// <summary>Returns why the node does not start a script of a tenant; null if it does.</summary>
    public Failed? FindRejection(Tenant tenant, bool isStopping)
    {
        ClusterView view = membership.View;
        if (isStopping || view.Self.IsLeaving)
            return new Failed(FailureKind.Rejected, $"Node {Alias} is leaving the cluster, and accepts no programs.");
        if (view.AliasHolder is { } holder)
        {
            return new Failed(
                FailureKind.Rejected,
                $"The alias {Alias} is taken by {holder}, so this node accepts no programs."
            );
        }
        return memory.IsExhausted(tenant.Memory) ? PlacementPolicy.NoRoom(Alias) : null;
    }

    public Activation NewScript(Verified script)
    {
        ProgramId id = ProgramId.ForScript(script.Tenant.Name, Alias, _numbers.Next());
        return Activation.OfNewProgram(id, script.Template, templateHash: "", script.Image, script.Tenant, clock);
    }

    /// <param name="number">Distinguishes it from the node's other prompts.</param>
    public Activation NewPrompt(string tenant, long number)
    {
        var template = new Template { File = "prompt", Kind = (int)ProgramKind.Interactive };
        var id = new ProgramId(tenant, $"{Alias}/prompt-{number}", Alias);
        return Activation.OfNewProgram(id, template, templateHash: "", image: null, tenants[tenant], clock);
    }

    private static bool IsRejection(Exception failure) =>
        failure
            is IridiumException
                or InvalidOperationException
                or InvalidProtocolBufferException
                or OutOfMemoryException;
}
