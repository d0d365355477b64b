using BitFaster.Caching.Lru;
using Google.Protobuf;
using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>
/// Caches what programs are made from: deployments, templates and images. It never decodes an image. It is thread-safe.
/// </summary>
internal sealed class ProgramCatalog(StoreSession session)
{
    private const int MaxEntries = 4096;

    /// <summary>What an entry takes besides its data, and a string of a template besides its characters.</summary>
    private const int EntryBytes = 1000, StringBytes = 32;

    /// <remarks>Active programs keep their images regardless.</remarks>
    private readonly FairCache<Blob> _images = new(64 << 20, image => EntryBytes + image.Bytes.Length);

    private readonly FairCache<Template> _templates = new(16 << 20, SizeOf);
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
    public ValueTask<Blob> GetImageAsync(string tenant, string hash) => _images.GetOrAddAsync(tenant, hash, async key =>
        {
            IProgramStore store = await session.GetAsync().ConfigureAwait(false);
            return new Blob(key, await store.GetBlobAsync(new BlobHash(key)).ConfigureAwait(false));
        });

    /// <summary>Returns the one object for an image, so that it is held and verified once.</summary>
    public Blob Intern(string tenant, ReadOnlyMemory<byte> image)
    {
        var blob = Blob.Of(image);
        if (_images.TryGet(blob.Hash, out Blob? known))
            return known;
        // The caller may change its array later.
        return _images.GetOrAdd(tenant, blob.Hash, blob with { Bytes = image.ToArray() });
    }

    /// <remarks>The caller must not change the template.</remarks>
    public ValueTask<Template> GetTemplateAsync(string tenant, string hash) => _templates.GetOrAddAsync(tenant, hash, async key =>
        {
            IProgramStore store = await session.GetAsync().ConfigureAwait(false);
            Template template = Template.Parser.ParseFrom(
                await store.GetBlobAsync(new BlobHash(key)).ConfigureAwait(false)
            );
            template.Hash = key;
            return template;
        });

    public async ValueTask<StoredVersion> GetVersionAsync(string tenant, string templateHash)
    {
        Template template = await GetTemplateAsync(tenant, templateHash).ConfigureAwait(false);
        return new StoredVersion(template, await GetImageAsync(tenant, template.Image).ConfigureAwait(false));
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
        _templates.GetOrAdd(owner.Tenant, hashes[1].Hex, template);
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
        Template template = await GetTemplateAsync(record.Tenant, record.Template.Hex).ConfigureAwait(false);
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

    private static long SizeOf(Template template)
    {
        int strings = template.Arguments.Count + template.Environment.Count + template.HostFunctions.Count + template.Migrations.Count;
        return EntryBytes + 2L * template.CalculateSize() + (long)StringBytes * strings;
    }
}
