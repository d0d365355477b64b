using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Schedules;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// Has what programs are made from: deployments, templates and images. It never decodes an image. It is thread-safe.
/// </summary>
internal sealed class ProgramCatalog(StoreSession session, TenantRegistry tenants, TimeProvider time)
{
    /// <summary>What an entry takes besides its data.</summary>
    private const int EntryBytes = 1000;

    /// <summary>What a string of a template takes besides its characters.</summary>
    private const int StringBytes = 32;

    /// <remarks>Active programs keep their images regardless.</remarks>
    private readonly FairCache<Blob> _images = new(64 << 20, image => EntryBytes + image.Bytes.Length, time);

    private readonly FairCache<Template> _templates = new(16 << 20, SizeOf, time);

    /// <summary>The latest versions that views leave out.</summary>
    private readonly FairCache<DeploymentRecord> _further = new(
        8 << 20,
        version => EntryBytes + 2L * (version.RecipeProblem?.Length ?? 0),
        time
    );

    /// <summary>
    /// Returns what changes whenever a tenant or one of its deployments may have been changed or deleted.
    /// </summary>
    public (long Revision, long Invalidations) GenerationOf(string tenant) =>
        (session.Revisions.Of(tenant), tenants[tenant].Invalidations);

    /// <summary>Returns an image if it is in memory: in the cache, or in use by one of a tenant's programs.</summary>
    public Blob? FindImage(string tenant, string hash) =>
        _images.Find(hash) ?? tenants[tenant].Memory.Images.Find(hash);

    /// <exception cref="StoreDamagedException">The image is missing or corrupt.</exception>
    public ValueTask<Blob> GetImageAsync(string tenant, string hash) =>
        FindImage(tenant, hash) is { } known
            ? new(known)
            : _images.GetOrAddAsync(tenant, hash, key => ReadImageAsync(tenant, key));

    /// <summary>Returns the one object for an image, so that it is held and verified once.</summary>
    public Blob Intern(string tenant, Blob image) =>
        FindImage(tenant, image.Hash) ?? _images.GetOrAdd(tenant, image.Hash, image);

    /// <inheritdoc cref="Intern(string, Blob)"/>
    public Blob Intern(string tenant, ReadOnlyMemory<byte> image)
    {
        string hash = Template.HashOf(image.Span);
        // The caller may change its array later.
        return FindImage(tenant, hash) ?? Intern(tenant, new Blob(hash, image.ToArray()));
    }

    /// <remarks>The caller must not change the template.</remarks>
    /// <param name="image">Its image, if that is needed next. Unless it is large, it comes with the same read.</param>
    public ValueTask<Template> GetTemplateAsync(string tenant, string hash, BlobHash? image = null) =>
        _templates.GetOrAddAsync(tenant, hash, async key =>
        {
            ProgramStore store = await session.GetAsync().ConfigureAwait(false);
            BlobHash? missing = image is { } wanted && FindImage(tenant, wanted.Hex) is null ? wanted : null;
            (byte[] stored, byte[]? code) = await store
                .Blobs.GetAsync(tenant, new BlobHash(key), missing)
                .ConfigureAwait(false);
            if (code is not null)
                Intern(tenant, new Blob(missing!.Value.Hex, code));
            Template template = Template.Parser.ParseFrom(stored);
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
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        long? maxStoredBytes = (await tenants.GetAsync(owner.Tenant).ConfigureAwait(false)).Limits.MaxStoredBytes;
        BlobHash[] hashes = await store
            .Blobs.PutAllAsync([image, template.ToByteArray()], owner, maxStoredBytes)
            .ConfigureAwait(false);
        _templates.GetOrAdd(owner.Tenant, hashes[1].Hex, template);
        return hashes[1];
    }

    /// <summary>
    /// Returns the latest version of a deployment. It may have been deleted a moment ago; the store then fences its
    /// use.
    /// </summary>
    public async ValueTask<DeploymentRecord?> FindLatestAsync(string tenant, string name)
    {
        TenantView view = await tenants.GetViewAsync(tenant).ConfigureAwait(false);
        if ((view.Deployments.GetValueOrDefault(name) ?? _further.Find($"{view.Key}/{name}")) is { } known)
            return known;
        // A first version can be called before its announcement has arrived.
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        DeploymentRecord? found = await store.Deployments.FindAsync(tenant, name).ConfigureAwait(false);
        if (found is not null && !view.HasAllDeployments)
            return _further.GetOrAdd(tenant, $"{view.Key}/{name}", found with { Schedules = null });
        if (found is not null)
            tenants[tenant].Invalidate();
        return found;
    }

    public async Task<Deployment> DescribeAsync(DeploymentRecord record) =>
        Describe(record, await GetTemplateAsync(record.Tenant, record.Template.Hex).ConfigureAwait(false));

    /// <returns>Null if the deployment has been deleted since its row was read.</returns>
    public async ValueTask<Deployment?> TryDescribeAsync(DeploymentRecord record)
    {
        try
        {
            return await DescribeAsync(record).ConfigureAwait(false);
        }
        catch (ProgramNotFoundException)
        {
            return null;
        }
    }

    public static Deployment Describe(DeploymentRecord record, Template template) =>
        new()
        {
            Tenant = record.Tenant,
            Name = record.Name,
            Version = record.Version,
            File = template.File,
            Kind = template.ProgramKind,
            DeployedAt = record.DeployedAt,
            State = record.State,
            Triggers = [.. template.ParsedHandlers.Select(Describe)],
            Settings = DeploymentSettings.Of(template.ParsedSettings),
            NextOccurrence = ScheduleState.Parse(record.Schedules).Min(schedule => schedule.Next),
            RolledBackTo = template.RolledBackTo > 0 ? template.RolledBackTo : null,
            RecipeVersion = template.RecipeVersion > 0 ? template.RecipeVersion : null,
            WasRecipe = template.WasRecipe,
            RecipeProblem = record.RecipeProblem,
            Author = template.Author.Length > 0 ? template.Author : null,
            Note = template.Note.Length > 0 ? template.Note : null,
            Warnings = StoredWarning.In(template),
            Grants = Grants.FromStored(template.Grants),
            ExpireAfter =
                template.ExpireAfter > 0
                    ? TimeSpan.FromMilliseconds(Math.Min(template.ExpireAfter, StoredEvent.MaxTime / 1000))
                    : null,
        };

    public static DeploymentTrigger Describe(Handler handler) =>
        handler.Times switch
        {
            null => new() { Handler = handler.Function, EventType = handler.Pattern },
            { Interval: > 0 and var every } => new()
            {
                Handler = handler.Function,
                Every = TimeSpan.FromMicroseconds(every),
            },
            var (cron, zone, _) => new()
            {
                Handler = handler.Function,
                Cron = cron,
                TimeZone = zone,
            },
        };

    private static long SizeOf(Template template)
    {
        int strings =
            template.Arguments.Count
            + template.Environment.Count
            + 2 * template.HostFunctions.Count
            + 4 * template.Warnings.Count
            + template.Settings.Sum(setting => 5 + setting.Choices.Count)
            + template.Migrations.Count;
        return EntryBytes + 2L * template.CalculateSize() + (long)StringBytes * strings;
    }

    private async Task<Blob> ReadImageAsync(string tenant, string hash)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        return new Blob(hash, await store.Blobs.GetAsync(tenant, new BlobHash(hash)).ConfigureAwait(false));
    }
}
