using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Stores the templates of the modules that programs start. It is thread-safe.</summary>
internal sealed class ModuleTemplates(ProgramCatalog catalog, StoreSession session, NodeEnvironment environment)
{
    /// <summary>The stored templates, for as long as their image or their <see cref="SourceHold"/> is in use.</summary>
    private readonly ConditionalWeakTable<object, Dictionary<object, StoredModule>> _known = [];

    /// <param name="Generation">The catalog's at the time. A deletion since then may have removed the blobs.</param>
    private sealed record StoredModule(Creation Creation, long StoredAt, (long, long) Generation);

    /// <summary>
    /// Stores the template of a started module. It is stored again after an hour, which keeps it from being swept.
    /// </summary>
    /// <param name="hold">What keeps the code of a program without a deployment in the store; otherwise null.</param>
    public async Task<Creation> StoreAsync(
        ProgramId starter,
        HostCallRequest.Start start,
        ProgramEffect.CallHost call,
        StoredVersion code,
        SourceHold? hold
    )
    {
        Template parent = code.Template;
        Blob image = code.Image ?? Blob.Of(call.Image);
        Dictionary<object, StoredModule> known = _known.GetOrCreateValue(hold ?? (object)image);
        var version = (starter.Tenant, parent.Deployment, parent.Version, parent.Grants, image.Hash);
        // A store that has gone back in time may have lost the template.
        var key = (version, start.Module, session.Generation);
        (long, long) generation = catalog.GenerationOf(starter.Tenant);
        lock (known)
        {
            if (known.TryGetValue(key, out StoredModule? stored) && stored.Generation == generation)
            {
                bool isRecent = environment.Milliseconds - stored.StoredAt < TimeSpan.MillisecondsPerHour;
                if (isRecent)
                    return stored.Creation;
            }
        }
        var template = Template.For(call.Module!, image.Hash, $"{start.Module}.py", ProgramKind.Service, start.Module);
        template.Deployment = parent.Deployment;
        template.Version = parent.Version;
        template.Grants = parent.Grants;
        template.OldestLevel = parent.OldestLevel;
        BlobOwner owner = hold?.Owner ?? new BlobOwner(starter.Tenant, parent.Deployment);
        owner = owner with { RequiresTenant = starter.Node is null };
        BlobHash hash = await catalog.PutAsync(owner, template, image.Bytes).ConfigureAwait(false);
        var creation = new Creation(hash.Hex, null, template.SourceHash)
        {
            Lineage = template.Deployment.Length > 0 ? template.Lineage : null,
        };
        lock (known)
            known[key] = new StoredModule(creation, environment.Milliseconds, generation);
        return creation;
    }
}
