using BitFaster.Caching;
using BitFaster.Caching.Lru;
using Google.Protobuf;
using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>
/// Caches what programs are made from: deployments, templates and images. It never decodes an image. It is thread-safe.
/// </summary>
internal sealed class ProgramCatalog(StoreSession session)
{
    /// <summary>
    /// An image of Python takes tens of kilobytes. Active programs keep theirs regardless.
    /// </summary>
    private const int MaxImages = 128;

    private const int MaxEntries = 4096;

    private readonly IAsyncCache<string, Blob> _images = new ConcurrentLruBuilder<string, Blob>()
        .WithCapacity(MaxImages)
        .WithAtomicGetOrAdd()
        .AsAsyncCache()
        .Build();

    private readonly ConcurrentLru<string, Template> _templates = new(MaxEntries);
    private readonly ConcurrentLru<
        (string Tenant, string Name),
        (Rollout Rollout, (long Revision, long Generation) ReadAt)
    > _deployments = new(MaxEntries);
    private long _generation;

    /// <summary>
    /// Set before the node starts. The registry reads tenants through a reader that needs this catalog.
    /// </summary>
    public TenantRegistry Tenants { get; set; } = null!;

    /// <summary>Changes whenever a deployment or a tenant may have been changed or deleted.</summary>
    public (long Revision, long Invalidations) Generation => (session.Revision, Volatile.Read(ref _generation));

    /// <exception cref="StoreDamagedException">The image is missing or corrupt.</exception>
    public ValueTask<Blob> GetImageAsync(string hash) => _images.GetOrAddAsync(hash, async key =>
        {
            IProgramStore store = await session.GetAsync().ConfigureAwait(false);
            return new Blob(key, await store.GetBlobAsync(new BlobHash(key)).ConfigureAwait(false));
        });

    /// <summary>Returns the one object for an image, so that it is held and verified once.</summary>
    public Blob Intern(ReadOnlyMemory<byte> image)
    {
        var blob = Blob.Of(image);
        if (_images.TryGet(blob.Hash, out Blob? known))
            return known;
        // The caller may change its array later.
        blob = blob with { Bytes = image.ToArray() };
        _images.AddOrUpdate(blob.Hash, blob);
        return blob;
    }

    /// <remarks>The caller must not change the template.</remarks>
    public ValueTask<Template> GetTemplateAsync(string hash) => _templates.GetOrAddAsync(hash, async key =>
        {
            IProgramStore store = await session.GetAsync().ConfigureAwait(false);
            Template template = Template.Parser.ParseFrom(
                await store.GetBlobAsync(new BlobHash(key)).ConfigureAwait(false)
            );
            template.Hash = key;
            return template;
        });

    public async ValueTask<StoredVersion> GetVersionAsync(string templateHash)
    {
        Template template = await GetTemplateAsync(templateHash).ConfigureAwait(false);
        return new StoredVersion(template, await GetImageAsync(template.Image).ConfigureAwait(false));
    }

    /// <summary>Stores a template and its image.</summary>
    /// <returns>The template's hash.</returns>
    public async Task<BlobHash> PutAsync(BlobOwner owner, Template template, ReadOnlyMemory<byte> image)
    {
        IProgramStore store = await session.GetAsync().ConfigureAwait(false);
        long? maxStoredBytes = (await Tenants.GetAsync(owner.Tenant).ConfigureAwait(false)).Limits.MaxStoredBytes;
        BlobHash[] hashes = await store
            .PutBlobsAsync([image, template.ToByteArray()], owner, maxStoredBytes)
            .ConfigureAwait(false);
        _templates.AddOrUpdate(hashes[1].Hex, template);
        return hashes[1];
    }

    /// <summary>
    /// Returns the versions that a deployment's keys get. It may have been deleted a moment ago; the store then fences
    /// its use.
    /// </summary>
    public async ValueTask<Rollout?> FindRolloutAsync(string tenant, string name)
    {
        // A read that was in flight during InvalidateDeployments must not be used after it.
        (long, long) now = Generation;
        if (_deployments.TryGet((tenant, name), out var known) && known.ReadAt == now)
            return known.Rollout;
        Rollout? found = await Rollout
            .ReadAsync(await session.GetAsync().ConfigureAwait(false), tenant, name)
            .ConfigureAwait(false);
        if (found is not null)
            _deployments.AddOrUpdate((tenant, name), (found, now));
        return found;
    }

    public async Task<Deployment> DescribeAsync(DeploymentRecord record)
    {
        Template template = await GetTemplateAsync(record.Template.Hex).ConfigureAwait(false);
        return new Deployment(
            record.Tenant,
            record.Name,
            record.Version,
            template.File,
            template.ProgramKind,
            template.IsDurable,
            record.DeployedAt
        )
        {
            Canary = record.Canary,
            RolledBackTo = template.RolledBackTo > 0 ? template.RolledBackTo : null,
            Grants = Grants.FromStored(template.Grants),
        };
    }

    public void InvalidateDeployments() => Interlocked.Increment(ref _generation);
}
