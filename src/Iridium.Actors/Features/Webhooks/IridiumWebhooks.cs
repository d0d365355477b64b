using System.Diagnostics;
using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Secrets;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.Features.Webhooks;

/// <summary>A webhook. It is not a record, so that no <c>ToString</c> shows its keys.</summary>
internal sealed class Webhook(StoredSecret stored)
{
    /// <summary>The route of the HTTP API that precedes <see cref="Path"/>.</summary>
    public const string Inbox = "/hooks";

    public string Tenant => stored.Tenant;

    public string Name => stored.Name;

    /// <summary>The last segment of its URL, with the slash. Nobody can guess it.</summary>
    public string Path => stored.Host;

    public WebhookScheme Scheme { get; } = JsonSerializer.Deserialize<WebhookScheme>(stored.Use)!;

    public WebhookSender Sender => WebhookSender.Of(Scheme);

    public DateTimeOffset UpdatedAt => stored.UpdatedAt;

    /// <summary>Null unless this node has decrypted them.</summary>
    public WebhookSecrets? Secrets { get; init; }

    /// <summary>Its tenant's revision before it was read.</summary>
    public long Revision { get; init; }

    /// <summary>When its read began, on the clock of <see cref="Engine.Tenants.Tenant.AnnouncedAt"/>.</summary>
    public long ReadAt { get; init; }

    /// <param name="api">The URL of the HTTP API; null if it is unknown.</param>
    public WebhookDescription Describe(string? api, WebhookActivity? activity = null) =>
        new()
        {
            Name = Name,
            Url = api is null ? null : api + Inbox + Path,
            Verify = Scheme.Verify,
            Header = Scheme.Header,
            Prefix = Scheme.Prefix,
            Encoding = Scheme.Encoding,
            Algorithm = Scheme.Algorithm,
            TimestampPrefix = Scheme.TimestampPrefix,
            UpdatedAt = UpdatedAt,
            Activity = activity,
        };
}

/// <summary>Manages the webhooks of all tenants, and turns their deliveries into events. It is thread-safe.</summary>
internal sealed class IridiumWebhooks(ClientContext context)
{
    /// <summary>Bounds the memory that a node spends to avoid reading the store for each delivery.</summary>
    private const int CacheBytes = 16 << 20;

    /// <summary>A webhook with the longest keys takes less.</summary>
    private const int EntryBytes = 8 << 10;

    /// <summary>The places that an account can have taken before a webhook is no longer read for it.</summary>
    private const int MaxLookups = 2000;

    /// <summary>How long activity is collected, so that a flood causes one small write in this time.</summary>
    private static readonly TimeSpan SaveDelay = TimeSpan.FromSeconds(2);

    /// <summary>Has only webhooks that exist, so a stranger cannot fill it.</summary>
    private readonly FairCache<Webhook> _known = new(CacheBytes, _ => EntryBytes);

    private readonly SemaphoreSlim _saving = new(1);
    private readonly Dictionary<string, WebhookActivity> _unsaved = [];

    /// <summary>Creates a webhook, or replaces its scheme and keys. It keeps its URL and its activity.</summary>
    public async Task<Webhook> SetAsync(
        string tenant,
        string name,
        WebhookScheme scheme,
        WebhookSecrets secrets,
        CancellationToken cancellationToken
    )
    {
        Names.ValidateLabel(name, nameof(name), "A webhook's name");
        string use = JsonSerializer.Serialize(scheme.Complete(secrets));
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        SecretKeys? cipher =
            secrets.Keys.Count > 0 ? await GetCipherAsync(node, cancellationToken).ConfigureAwait(false) : null;
        long? maxBytes = (await node.Tenants.GetAsync(tenant).ConfigureAwait(false)).Limits.MaxStoredBytes;
        Task<StoredSecret> writing = context.Audit.RecordAsync(
            tenant,
            $"set the webhook {name}, verified by {scheme.Verify}",
            store.Webhooks.SetAsync(tenant, name, Make, maxBytes)
        );
        return new Webhook(await AnnounceAsync(tenant, writing).WaitAsync(cancellationToken).ConfigureAwait(false));

        StoredSecret Make(string? path)
        {
            path ??= $"/{UrlSecret.Prefix}{Convert.ToHexStringLower(context.Node.Environment.NewSecret(20))}";
            var row = new StoredSecret(tenant, name, path, use, node.Clock.Now);
            return cipher?.Encrypt(row, secrets.ToText()) ?? row;
        }
    }

    /// <returns>Whether it existed.</returns>
    public async Task<bool> DeleteAsync(string tenant, string name, CancellationToken cancellationToken)
    {
        Names.ValidateLabel(name, nameof(name), "A webhook's name");
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Task<bool> deleting = context.Audit.RecordAsync(
            tenant,
            $"delete the webhook {name}",
            store.Webhooks.DeleteAsync(tenant, name),
            hasEffect: existed => existed
        );
        return await AnnounceAsync(tenant, deleting).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Lists a tenant's webhooks by name. What other nodes have received shows a little later.</summary>
    public async Task<IEnumerable<(Webhook Webhook, WebhookActivity Activity)>> ListAsync(
        string tenant,
        CancellationToken cancellationToken
    )
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await SaveAsync(TimeSpan.Zero).WaitAsync(cancellationToken).ConfigureAwait(false);
        var rows = await store.Webhooks.ListAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
        return rows.Select(row => (new Webhook(row.Webhook), row.Activity));
    }

    /// <param name="path">What <see cref="Webhook.Path"/> is, if there is such a webhook.</param>
    public async ValueTask<Webhook?> FindAsync(string path, CancellationToken cancellationToken)
    {
        if (path is not ['/', .. var label] || !Names.IsLabel(label))
            return null;
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        (Revisions revisions, long now) = (node.Session.Revisions, Stopwatch.GetTimestamp());
        Webhook? known = _known.Find(path);
        if (
            known is not null
            && known.Revision == revisions.Of(known.Tenant)
            && known.ReadAt > node.Tenants[known.Tenant].AnnouncedAt
        )
            return known;
        // Guessed URLs share one account, so a flood of them cannot keep out a webhook that this node has seen.
        RequestBudget budget = context.Requests;
        RequestAccount account = known is null ? budget.Anonymous : node.Tenants[known.Tenant].Requests;
        if (!budget.TryEnter(account, MaxLookups, int.MaxValue))
            throw new StoreUnavailableException("Too many URLs wait to be looked up.");
        using var ticket = new RequestTicket(budget, account, maxBytes: 0);
        ticket.Measure();
        // The read keeps its place if the sender hangs up, because it stays in the queue.
        StoredSecret? stored = await node
            .Session.ReadAsync(store => store.Webhooks.FindAsync(path), CancellationToken.None)
            .ConfigureAwait(false);
        if (stored is null)
        {
            _known.Remove(path);
            return null;
        }
        SecretKeys cipher = await GetCipherAsync(node, cancellationToken).ConfigureAwait(false);
        string? secrets = stored.Ciphertext.Length == 0 ? "" : cipher.Decrypt(stored);
        var found = new Webhook(stored)
        {
            Secrets = secrets is null ? null : WebhookSecrets.Parse(secrets),
            Revision = revisions.Of(stored.Tenant),
            ReadAt = now,
        };
        _known.Set(stored.Tenant, path, found);
        return found;
    }

    /// <summary>Answers a handshake, or verifies a delivery and waits until its event is committed.</summary>
    /// <param name="url">The webhook's URL as its sender knows it, without a query.</param>
    /// <returns>Null if the request is not authentic.</returns>
    public async Task<WebhookReply?> DeliverAsync(
        Webhook webhook,
        string url,
        ReceivedRequest request,
        CancellationToken cancellationToken
    )
    {
        (_, _, Dictionary<string, string> headers, ReadOnlyMemory<byte> body) = request;
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        DateTimeOffset now = node.Clock.Now;
        WebhookSecrets secrets = webhook.Secrets
            ?? throw new StoreUnavailableException(
                "The node cannot decrypt the webhook's keys. Set them again, or add their key to iridium.secrets.keys."
            );
        WebhookSender sender = webhook.Sender;
        var check = new WebhookCheck(webhook.Scheme, secrets, request, url, now);
        if (sender.Handshake(check) is { } answer)
            return answer;
        if (check.FindFault() is { } fault)
        {
            NoteRejection(webhook, fault);
            return null;
        }
        context.CheckSize("The body is", body.Length);
        CallAdmission.TakeCall(node.Tenants[webhook.Tenant]);
        string id = sender.IdOf(request);
        // A proxy can repeat the URL in a header, and for the scheme none that is the credential.
        var shown = headers.Where(one => !webhook.Scheme.Conceals(one.Key) && !one.Value.Contains(webhook.Path));
        ReceivedRequest data = request with { Headers = shown.ToDictionary(), Body = sender.ShownBody(body) };
        StoredEvent stored = data.ToEvent(webhook.Name, id, now);
        Publication published = await node
            .Publisher.PublishAsync(webhook.Tenant, stored, cancellationToken)
            .ConfigureAwait(false);
        var delivery = new WebhookDelivery
        {
            Id = Excerpt.Of(id, 80, "..."),
            Time = now,
            Bytes = body.Length,
            IsDuplicate = published.IsDuplicate,
        };
        Note(webhook, WebhookActivity.Of(delivery));
        return sender.Reply with { EventId = id };
    }

    public void NoteRejection(Webhook webhook, string reason) =>
        Note(webhook, new WebhookActivity { Rejected = 1, LastRejection = Excerpt.Of(reason, 300, "...") });

    private async Task<SecretKeys> GetCipherAsync(NodeServices node, CancellationToken cancellationToken) =>
        new(context.Options.Secrets, await node.Links.GetKeyAsync(cancellationToken).ConfigureAwait(false));

    /// <summary>Has all nodes drop a key at once. A node that misses this reads the change with its lease.</summary>
    private async Task<T> AnnounceAsync<T>(string tenant, Task<T> change)
    {
        T result = await change.ConfigureAwait(false);
        await context.BroadcastAsync(tenant, new RefreshTenant(), CancellationToken.None).ConfigureAwait(false);
        return result;
    }

    private void Note(Webhook webhook, WebhookActivity activity)
    {
        lock (_unsaved)
        {
            if (_unsaved.Count == 0)
                _ = SaveAsync(SaveDelay);
            _unsaved[webhook.Path] = _unsaved.GetValueOrDefault(webhook.Path)?.Add(activity) ?? activity;
        }
    }

    /// <remarks>Activity only informs, so what cannot be written is dropped.</remarks>
    private async Task SaveAsync(TimeSpan delay)
    {
        await Task.Delay(delay).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var permit = await SemaphorePermit.TakeAsync(_saving, default).ConfigureAwait(false);
        try
        {
            KeyValuePair<string, WebhookActivity>[] taken;
            lock (_unsaved)
            {
                taken = [.. _unsaved];
                _unsaved.Clear();
            }
            (_, ProgramStore store) = await context.GetStoreAsync(CancellationToken.None).ConfigureAwait(false);
            foreach ((string path, WebhookActivity activity) in taken)
                await store.Webhooks.AddAsync(path, activity).ConfigureAwait(false);
        }
        catch (Exception outage) when (outage is IridiumException or ObjectDisposedException) { }
    }
}
