using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Google.Protobuf;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Links;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Features.Secrets;
using Iridium.Actors.Features.Webhooks;

namespace Iridium.Actors.Tests.Archives;

/// <summary>The promises of docs/operate/splitting-tenants.md.</summary>
public sealed class TenantMoveTests : IAsyncLifetime
{
    private const string Tenant = "acme";

    private const string App = """
        from host import note
        from iridium import on, until
        seen = []
        is_open = False
        @on("sync", per="subject", serial=True)
        async def sync(event):
            if event.id == "bad":
                raise ValueError("no")
            if event.id == "slow":
                await until(lambda: is_open)
            seen.append(event.id)
            note(event.id)
        def open_up():
            global is_open
            is_open = True
        """;

    private static readonly ExportOptions Move = new() { Move = true };

    private readonly string _key = NewKey();
    private readonly TestStore _sourceStore = new();
    private readonly TestStore _store = new();
    private readonly ConcurrentQueue<string> _notes = [];
    private TestNode _source = null!;
    private TestNode _target = null!;

    private IridiumClient Old => _source.Client.ForTenant(Tenant);

    private IridiumClient New => _target.Client.ForTenant(Tenant);

    public async Task InitializeAsync()
    {
        _source = await StartAsync(_sourceStore.Location, _key);
        _target = await StartAsync(_store.Location, $"{NewKey()} {_key}");
        await _source.DeployAsync("app", App, Tenant);
    }

    public async Task DisposeAsync()
    {
        await _source.DisposeAsync();
        await _target.DisposeAsync();
        _sourceStore.Dispose();
        _store.Dispose();
    }

    [PostgreSqlFact]
    public async Task A_tenant_moves_between_two_servers_while_its_events_arrive()
    {
        await using PostgresServer server = await PostgresServer.StartAsync();
        await using TestNode node = await StartAsync(server.Owner, _key);
        IridiumClient moved = node.Client.ForTenant(Tenant);
        using var stop = new CancellationTokenSource();
        string[] subjects = ["a", "b", "c"];
        var imported = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int acknowledged = 0;
        Task<List<string>>[] senders = [.. subjects.Select(SendAsync)];

        await TestNode.Until(() => _notes.Count > 20);
        byte[] archive = await Old.ExportAsync(Move);
        await node.Tenants.ImportAsync(Tenant, new MemoryStream(archive));
        imported.SetResult();
        await MoreEventsAsync();
        await moved.ResumeImportedAsync();
        await MoreEventsAsync();
        await stop.CancelAsync();
        await _source.Tenants.DeleteAsync(Tenant);

        List<string>[] sent = await Task.WhenAll(senders);
        const string Runs = "SELECT COUNT(*) FROM iridium_run WHERE event IS NOT NULL";
        await TestNode.Until(async () => await server.ScalarAsync($"{Runs} AND status <> 'succeeded'") == 0);
        foreach ((string subject, List<string> ids) in subjects.Zip(sent))
            Assert.Equal(ids, await moved.GetProgram("app", subject).QueryAsync<string[]>("seen"));
        Assert.Equal(acknowledged, await server.ScalarAsync(Runs));
        await node.AssertIntactAsync();

        Task MoreEventsAsync()
        {
            int goal = Volatile.Read(ref acknowledged) + 20;
            return TestNode.Until(() => Volatile.Read(ref acknowledged) >= goal || senders.Any(one => one.IsFaulted));
        }

        async Task<List<string>> SendAsync(string subject)
        {
            List<string> ids = [];
            for (IridiumClient client = Old; !stop.IsCancellationRequested; )
            {
                try
                {
                    await PublishAsync(client, subject, $"{subject}{ids.Count}");
                    ids.Add($"{subject}{ids.Count}");
                    Interlocked.Increment(ref acknowledged);
                }
                catch (ProgramSuspendedException) when (client != moved)
                {
                    await imported.Task;
                    client = moved;
                }
            }
            return ids;
        }
    }

    [Fact]
    public async Task The_log_moves_with_its_runs_and_later_events_follow_it()
    {
        await PublishAsync(Old, "a", "pruned");
        await UntilRunsAsync(_sourceStore, "succeeded", 1);
        await PruneAsync(_source, _sourceStore);
        await Old.PublishAsync(new IridiumEvent("unheard", new string('x', 100_000)));
        await PublishAsync(Old, "a", "done", "bad", "discarded", "first", "second");
        await PublishAsync(Old, "b", "slow");
        await Old.DiscardEventsAsync(new EventQuery { Id = "discarded" });
        await UntilRunsAsync(_sourceStore, "failed", 1);
        await UntilRunsAsync(_sourceStore, "waiting", 1);
        byte[] archive = await Old.ExportAsync(Move);

        await New.ImportAsync(archive);
        await PublishAsync(New, "a", "third", "pruned", "done", "second", "fourth");

        Assert.Equal((await RunsAsync(_source)).Order(), (await RunsAsync(_target)).Skip(2).Order());
        Assert.Equal(1, _store.Count("iridium_event WHERE type = 'unheard' AND length(data) > 100000"));
        await PublishAsync(New, "a", "pruned", "last");
        await New.ResumeImportedAsync();
        await New.GetProgram("app", "a").DismissFailuresAsync();
        await New.GetProgram("app", "b").TerminateAsync();
        await TestNode.Until(() => _notes.Contains("last"));
        Assert.Equal(["pruned", "done", "first", "second", "third", "fourth", "last"], _notes);
        await UntilRunsAsync(_store, "dismissed", 1);
        await UntilRunsAsync(_store, "cancelled", 2);
    }

    [Fact]
    public async Task An_event_that_is_refused_during_a_move_is_handled_once_when_it_is_repeated_after_the_import()
    {
        await PublishAsync(Old, "a", "0");
        await UntilRunsAsync(_sourceStore, "succeeded", 1);
        await Assert.ThrowsAsync<ArgumentException>(() => Old.ExportAsync(Move with { Program = "app/a" }));
        byte[] archive = await Old.ExportAsync(Move);
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => PublishAsync(Old, "a", "1"));

        await New.ImportAsync(archive);
        await PublishAsync(New, "a", "0", "1");
        await New.ResumeImportedAsync();
        await PublishAsync(New, "a", "1", "2");

        await UntilRunsAsync(_store, "succeeded", 3);
        Assert.Equal(["0", "1", "2"], _notes);
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => PublishAsync(Old, "a", "3"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_incomplete_import_shows_nothing_accepts_nothing_and_can_be_repeated(bool hasLimits)
    {
        await ConfigureAsync();
        await PublishAsync(Old, "a", "bad", "waiting");
        await UntilRunsAsync(_sourceStore, "failed", 1);
        byte[] archive = await Old.ExportAsync(Move);
        if (hasLimits)
            await _target.Tenants.SetLimitsAsync(Tenant, new TenantLimits());
        List<ArchiveRecord> records = await ArchiveFiles.RecordsOfAsync(archive);
        // This fills a batch, so everything is staged before the archive turns out to be truncated.
        records[^1] = new() { Image = ByteString.CopyFrom(new byte[3 << 20]) };
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await pipe.Writer.WriteAsync(await ArchiveFiles.ForgeAsync(records));

        Task import = _target.Tenants.ImportAsync(Tenant, pipe.Reader.AsStream());
        await TestNode.Until(() => _store.Count("iridium_inbox") > 0 || import.IsCompleted);

        Assert.Equal(hasLimits, await _target.Tenants.GetAsync(Tenant) is not null);
        Assert.Empty(await New.ListDeploymentsAsync().ToListAsync());
        Assert.Empty(await New.ListProgramsAsync().ToListAsync());
        Assert.Equal(0, (await New.SummarizeProgramsAsync()).Statuses.Sum(status => status.Count));
        Assert.Empty(await New.ListEventsAsync(new()).ToListAsync());
        Assert.Empty(await New.ListRunsAsync().ToListAsync());
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => New.GetProgram("app", "a").Call("open_up"));
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => PublishAsync(New, "a", "early"));
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => New.EraseSubjectAsync("a"));
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => _target.DeployAsync("other", App, Tenant));
        await pipe.Writer.CompleteAsync();
        await Assert.ThrowsAsync<InvalidArchiveException>(() => import);
        string[] tables = ["deployment", "origin", "program", "event", "run", "inbox", "pause", "deletion"];
        Assert.All(tables, table => Assert.Equal(0, _store.Count($"iridium_{table}")));
        if (hasLimits)
            await AssertNoSettingsAsync();

        await _target.Tenants.ImportAsync(Tenant, new MemoryStream(archive));
        await New.ResumeImportedAsync();
        await New.GetProgram("app", "a").DismissFailuresAsync();
        await UntilRunsAsync(_store, "succeeded", 1);
        Assert.Equal(["waiting"], _notes);
    }

    [Fact]
    public async Task A_waiting_event_must_be_the_one_in_the_log()
    {
        await PublishAsync(Old, "a", "bad", "twice");
        await UntilRunsAsync(_sourceStore, "failed", 1);
        List<ArchiveRecord> records = await ArchiveFiles.RecordsOfAsync(await Old.ExportAsync(Move));
        ArchivedDelivery delivery = records.Single(one => one.Delivery is not null).Delivery;
        delivery.Event = new StoredEvent(StoredEvent.Parser.ParseFrom(delivery.Event)) { Subject = "b" }.ToByteString();
        byte[] archive = await ArchiveFiles.ForgeAsync(records);

        var error = await Assert.ThrowsAsync<InvalidArchiveException>(() => New.ImportAsync(archive));

        Assert.Contains("The waiting event 'twice' differs", error.Message);
    }

    [Fact]
    public async Task An_operator_imports_the_settings_and_the_links_keep_working()
    {
        (string token, string path) = await ConfigureAsync();
        await Old.GetProgram("app").StartAsync();
        string revoked = await MakeLinkAsync();
        await _source.Tenants.RevokeLinksAsync(Tenant);
        string valid = await MakeLinkAsync();
        await _target.Tenants.SetLimitsAsync(Tenant, new TenantLimits { MaxConcurrentJobs = 99 });
        byte[] archive = await Old.ExportAsync(Move);

        ImportSummary import = await _target.Tenants.ImportAsync(Tenant, new MemoryStream(archive));
        await New.ResumeImportedAsync();

        Assert.Empty(import.Omissions);
        Assert.Equal(-1, archive.AsSpan().IndexOf("confidential"u8));
        TenantDescription tenant = (await _target.Tenants.GetAsync(Tenant))!;
        Assert.Equal(new TenantLimits { MaxConcurrentJobs = 99, MaxFuelPerCall = 1L << 40 }, tenant.Limits);
        Assert.Equal(["example.com"], tenant.Grants.HttpHosts);
        Assert.Equal(1, _store.Count("iridium_rate_limit"));
        Assert.Equal(Tenant, (await _target.Get<IIridiumTokens>().ValidateAsync(token))!.Tenant);
        Assert.Equal(["confidential-key"], (await New.Context.Webhooks.FindAsync(path, default))!.Secrets!.Keys);
        StoredSecret secret = (await _target.Services.Session.Store!.Secrets.FindAsync(Tenant, "crm"))!;
        Assert.Equal("confidential-value", new SecretKeys(New.Context.Options.Secrets).Decrypt(secret));
        var links = _target.Services.Links;
        Assert.False(await links.IsCurrentAsync((await links.OpenAsync(revoked, default))!));
        LinkContent link = (await links.BindAsync((await links.OpenAsync(valid, default))!, default))!;
        Assert.True(await links.IsCurrentAsync(link));
        await new LinkCalls(New.Context).SendAsync(link, new(default), isForm: false, retryKey: null, default);
        await TestNode.Until(() => New.GetProgram("app").QueryAsync<bool>("is_open"));

        await _source.Tenants.DeleteAsync(Tenant);
        import = await _source.Tenants.ImportAsync(Tenant, new MemoryStream(await New.ExportAsync(Move)));

        // The source lacks the key with which the destination encrypts.
        Assert.Equal(2, import.Omissions.Count(omission => omission.Contains("needs a key")));
        Assert.NotNull(await _source.Get<IIridiumTokens>().ValidateAsync(token));

        async Task<string> MakeLinkAsync()
        {
            var content = new LinkContent
            {
                Function = "open_up",
                Arguments = ByteString.CopyFromUtf8("[]"),
                IsJson = true,
            };
            var id = ProgramId.Parse(Tenant, "app");
            return (await _source.Services.Links.IssueAsync(id, content, null, "http://api", default)).Split('/')[^1];
        }
    }

    [Fact]
    public async Task A_tenant_gains_no_settings_by_importing_and_a_copy_has_none()
    {
        await ConfigureAsync();
        Assert.DoesNotContain(await ArchiveFiles.RecordsOfAsync(await Old.ExportAsync()), one =>
            one.Settings is not null
        );

        ImportSummary import = await New.ImportAsync(await Old.ExportAsync(Move));

        Assert.Contains("Only an operator", Assert.Single(import.Omissions));
        await AssertNoSettingsAsync();
    }

    [Fact]
    public async Task An_operator_imports_no_settings_that_were_changed_after_the_export()
    {
        await ConfigureAsync();
        var records = await ArchiveFiles.RecordsOfAsync(await Old.ExportAsync(Move));
        records.Single(one => one.Settings is not null).Settings.Tokens[0].Name = "forged";

        ImportSummary import = await _target.Tenants.ImportAsync(
            Tenant,
            new MemoryStream(await ArchiveFiles.ForgeAsync(records))
        );

        Assert.Contains("no key of this cluster has signed", Assert.Single(import.Omissions));
        await AssertNoSettingsAsync();
    }

    [Fact]
    public async Task A_subject_cannot_be_erased_where_its_tenant_no_longer_is()
    {
        await Old.ExportAsync(Move);

        await Assert.ThrowsAsync<ProgramSuspendedException>(() => Old.EraseSubjectAsync("a"));
    }

    private static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    private static async Task PublishAsync(IridiumClient client, string subject, params string[] ids)
    {
        foreach (string id in ids)
            await client.PublishAsync(new IridiumEvent("sync") { Id = id, Subject = subject });
    }

    private static Task UntilRunsAsync(TestStore store, string status, int count) =>
        TestNode.Until(() => store.Count($"iridium_run WHERE event IS NOT NULL AND status = '{status}'") == count);

    private static Task PruneAsync(TestNode node, TestStore store) =>
        node.Services.Session.Store!.Events.PruneAsync(
            store.Scalar($"SELECT id FROM iridium_tenant WHERE name = '{Tenant}'"),
            DateTimeOffset.UtcNow.AddHours(1)
        );

    /// <summary>Describes the runs, the newest first.</summary>
    private static async Task<IEnumerable<string>> RunsAsync(TestNode node) =>
        (await node.Services.Session.Store!.Runs.ListAsync(Tenant, new RunSelection(100))).Select(one =>
            $"{one.Program} {one.Run}"
        );

    private Task<TestNode> StartAsync(string location, string keys) =>
        TestNode.StartAsync(
            location,
            configure: options => options.Secrets.Keys = keys,
            build: iridium => iridium.AddHostFunctions(host => host.Add("note", (string text) => _notes.Enqueue(text)))
        );

    private async Task<(string Token, string WebhookPath)> ConfigureAsync()
    {
        // The fuel is above the default, so a history fits only if the limit applies to the import itself.
        await _source.Tenants.SetLimitsAsync(
            Tenant,
            new TenantLimits { MaxConcurrentJobs = 7, MaxFuelPerCall = 1L << 40 }
        );
        await _source.Tenants.SetGrantsAsync(Tenant, new Grants { HttpHosts = ["example.com"] });
        await _source.Services.Session.Store!.RateLimits.SetAsync("crm", Tenant, new() { PerSecond = 1 }, false);
        await Old.Secrets.SetAsync(
            "crm",
            "confidential-value",
            new SecretUse { Host = "example.com", Header = "X-Key" }
        );
        Webhook webhook = await Old.Context.Webhooks.SetAsync(
            Tenant,
            "git",
            new("github"),
            new(["confidential-key"]),
            default
        );
        IssuedToken token = await _source.Get<IIridiumTokens>().CreateAsync("app", IridiumRoles.Call, Tenant);
        return (token.Secret, webhook.Path);
    }

    private async Task AssertNoSettingsAsync()
    {
        TenantDescription tenant = (await _target.Tenants.GetAsync(Tenant))!;
        Assert.Equal((new TenantLimits(), new Grants()), (tenant.Limits, tenant.Grants));
        foreach (string table in (string[])["token", "secret", "webhook", "rate_limit"])
            Assert.Equal(0, _store.Count($"iridium_{table}"));
    }
}
