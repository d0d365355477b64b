using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Iridium.EntityFrameworkCore.Tests;

/// <summary>An event exists if, and only if, its transaction commits, and events keep their order.</summary>
public sealed class OutboxTests
{
    [Fact]
    public async Task Only_committed_events_are_published()
    {
        await using Shop shop = await Shop.StartAsync();
        await using (ShopDb unsaved = shop.Open())
            unsaved.Publish("acme", new Counted(1));
        await using (ShopDb rolledBack = shop.Open())
        {
            await using IDbContextTransaction transaction = await rolledBack.Database.BeginTransactionAsync();
            rolledBack.Publish("acme", new Counted(2));
            await rolledBack.SaveChangesAsync();
            Assert.Empty(await shop.SeenAsync());
        }
        await using (ShopDb failing = shop.Open())
        {
            failing.Publish("acme", new Counted(3));
            failing.Add(new Note { Text = null! });
            await Assert.ThrowsAsync<DbUpdateException>(() => failing.SaveChangesAsync());
        }

        await shop.PublishAsync("acme", "a", [.. Enumerable.Range(4, 120)]);

        Assert.Equal(Enumerable.Range(4, 120), await shop.SeenAsync());
        Assert.Equal(0, shop.Database.CountRows());
    }

    [Fact]
    public async Task An_event_keeps_the_deployment_that_it_is_for()
    {
        await using Shop shop = await Shop.StartAsync();
        await using ShopDb db = shop.Open();

        db.Publish("acme", new IridiumEvent("counted", new Counted(1)) { Subject = "a", Deployment = "another" });
        db.Publish("acme", new Counted(2), "a");
        await db.SaveChangesAsync();

        Assert.Equal([2], await shop.SeenAsync());
    }

    [Fact]
    public async Task A_handler_links_to_the_trace_in_which_its_event_was_added()
    {
        using var links = new Iridium.Tests.EventLinks();
        await using Shop shop = await Shop.StartAsync();
        await using ShopDb db = shop.Open();

        using (new System.Diagnostics.Activity("request").SetParentId(links.TraceParent).Start())
            db.Publish("acme", new Counted(1));
        await db.SaveChangesAsync();

        Assert.Equal("counted", await links.EventTypeAsync());
    }

    [Fact]
    public async Task A_batch_that_is_rejected_does_not_keep_using_up_its_tenants_rate()
    {
        await using Shop shop = await Shop.StartAsync();
        await shop.Acme.PublishAsync(new IridiumEvent("other") { Id = "41" });
        var tenants = shop.Services.GetRequiredService<IIridiumTenants>();
        await tenants.SetLimitsAsync("acme", new TenantLimits { MaxCallsPerSecond = 4 });
        await using ShopDb db = shop.Open();

        db.Publish("acme", new IridiumEvent("counted", new Counted(0)) { Id = "41", Subject = "a" });
        for (int number = 1; number < 6; number++)
            db.Publish("acme", new Counted(number), "a");
        await db.SaveChangesAsync();

        Assert.Equal(Enumerable.Range(0, 6), await shop.SeenAsync().WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task An_event_with_the_id_of_another_is_published_at_a_rate_that_never_allows_two_attempts_at_once()
    {
        await using Shop shop = await Shop.StartAsync();
        await shop.Acme.PublishAsync(new IridiumEvent("other") { Id = "41" });
        var tenants = shop.Services.GetRequiredService<IIridiumTenants>();
        await tenants.SetLimitsAsync("acme", new TenantLimits { MaxCallsPerSecond = 1 });
        await using ShopDb db = shop.Open();

        db.Publish("acme", new IridiumEvent("counted", new Counted(7)) { Id = "41", Subject = "a" });
        await db.SaveChangesAsync();

        Assert.Equal([7], await shop.SeenAsync());
    }

    [Fact]
    public async Task An_event_with_the_id_of_another_is_published_once_and_holds_nothing()
    {
        await using Shop shop = await Shop.StartAsync();
        await shop.Acme.PublishAsync(new IridiumEvent("other") { Id = "41" });
        var conflicting = new IridiumEvent("counted", new Counted(1)) { Id = "41", Subject = "a" };
        await using ShopDb db = shop.Open();

        db.Publish("acme", conflicting);
        db.Publish("acme", conflicting);
        db.Publish("acme", new Counted(2), "a");
        await db.SaveChangesAsync();

        Assert.Equal([1, 2], await shop.SeenAsync());
        Assert.Contains(shop.Warnings, warning => warning.Contains("the id of another event"));
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("pool")]
    [InlineData("factory")]
    [InlineData("pooled factory")]
    [InlineData("memory")]
    public async Task Each_way_of_committing_wakes_the_relay(string registration)
    {
        await using Shop shop = await Shop.StartAsync(
            (iridium, database) =>
            {
                Action<DbContextOptionsBuilder> use = options => TestDatabase.Use(options, database.Location);
                _ = registration switch
                {
                    "pool" => iridium.Services.AddDbContextPool<ShopDb>(use),
                    "factory" => iridium.Services.AddDbContextFactory<ShopDb>(use),
                    "pooled factory" => iridium.Services.AddPooledDbContextFactory<ShopDb>(use),
                    "memory" => iridium.Services.AddDbContext<ShopDb>(db => db.UseInMemoryDatabase(database.Location)),
                    _ => iridium.Services,
                };
            }
        );
        await using ShopDb db = shop.Open();

        for (int number = 0; number < 6; number++)
        {
            bool isExplicit = number >= 4 && registration != "memory";
            await using IDbContextTransaction? transaction = isExplicit ? db.Database.BeginTransaction() : null;
            db.Publish("acme", new Counted(number));
            if (number % 2 == 0)
            {
                db.SaveChanges();
                transaction?.Commit();
            }
            else
            {
                await db.SaveChangesAsync();
                await (transaction?.CommitAsync() ?? Task.CompletedTask);
            }
            Assert.Equal(number, await shop.NextAsync());
        }

        Assert.Empty(await shop.SeenAsync());
        Assert.Empty(db.Set<OutboxEvent>());
    }

    [PostgresFact]
    public async Task An_ambient_transaction_wakes_the_relay_when_it_completes()
    {
        await using Shop shop = await Shop.StartAsync();
        for (int number = 0; number < 4; number++)
        {
            using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
            {
                await shop.PublishAsync("acme", "a", number);
                if (number == 1)
                    continue;
                scope.Complete();
            }
            Assert.Equal(number, await shop.NextAsync());
        }
    }

    [PostgresFact]
    public async Task A_transaction_that_commits_late_is_not_skipped_and_holds_nothing_up()
    {
        await using Shop shop = await Shop.StartAsync();
        await using ShopDb late = shop.Database.Open();
        await using IDbContextTransaction transaction = await late.Database.BeginTransactionAsync();
        late.Publish("acme", new IridiumEvent("counted", new Counted(1)) { Subject = "a" });
        await late.SaveChangesAsync();
        await shop.PublishAsync("acme", "a", 2);
        Assert.Equal(2, await shop.NextAsync());

        await transaction.CommitAsync();
        await shop.PublishAsync("acme", "a", 3);

        Assert.Equal([1, 3], await shop.SeenAsync());
    }

    [Fact]
    public async Task A_poll_finds_a_row_whose_number_is_below_those_that_were_published()
    {
        await using Shop shop = await Shop.StartAsync(
            (iridium, _) =>
                iridium.UseOutbox<ShopDb>(new OutboxOptions { PollInterval = TimeSpan.FromMilliseconds(20) })
        );
        await shop.PublishAsync("acme", "a", 1, 2);
        Assert.Equal([1, 2], await shop.SeenAsync());

        await using ShopDb db = shop.Database.Open();
        db.Add(Row(1, """{"type": "counted", "id": "late", "data": {"number": 3}}"""));
        await db.SaveChangesAsync();

        Assert.Equal(3, await shop.NextAsync());
    }

    [Fact]
    public async Task A_poll_finds_rows_although_old_keys_cannot_be_deleted()
    {
        await using Shop shop = await Shop.StartAsync(
            (iridium, _) =>
                iridium.UseOutbox<ShopDb>(new OutboxOptions { PollInterval = TimeSpan.FromMilliseconds(20) })
        );
        await using ShopDb db = shop.Database.Open();
        await db.Database.ExecuteSqlRawAsync("DROP TABLE \"IridiumHostCalls\"");

        db.Add(Row(1, """{"type": "counted", "id": "late", "data": {"number": 3}}"""));
        await db.SaveChangesAsync();

        Assert.Equal(3, await shop.NextAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_save_that_is_retried_publishes_its_events_once(bool losesReply)
    {
        var commits = new FlakyCommits(losesReply);
        await using Shop shop = await Shop.StartAsync(commits.Register);

        await shop.PublishAsync("acme", "a", 1, 2);

        Assert.True(commits.HasFailed);
        Assert.Equal([1, 2], await shop.SeenAsync());
    }

    [Fact]
    public async Task Two_replicas_keep_the_order_of_the_commits_although_their_clocks_differ()
    {
        await using Shop shop = await Shop.StartAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder
            .Services.AddSingleton<IIridiumClient>(shop.Acme)
            .AddSingleton<TimeProvider>(new Microsoft.Extensions.Time.Testing.FakeTimeProvider())
            .AddDbContext<ShopDb>(options => TestDatabase.Use(options, shop.Database.Location))
            .AddIridiumOutbox<ShopDb>(Shop.NoPolls);
        using IHost other = builder.Build();
        await other.StartAsync();

        // Each commit wakes its own replica, which finds the other's rows too.
        for (int number = 0; number < 120; number += 40)
        {
            await shop.PublishAsync("acme", "a", [.. Enumerable.Range(number, 20)]);
            await using ShopDb db = other.Services.CreateScope().ServiceProvider.GetRequiredService<ShopDb>();
            foreach (int next in Enumerable.Range(number + 20, 20))
                db.Publish("acme", new IridiumEvent("counted", new Counted(next)) { Subject = "a" });
            await db.SaveChangesAsync();
        }

        Assert.Equal(Enumerable.Range(0, 120), await shop.SeenAsync());
        await other.StopAsync();
    }

    [Fact]
    public async Task A_tenant_over_its_quota_loses_nothing_and_delays_no_other()
    {
        await using Shop shop = await Shop.StartAsync();
        var tenants = shop.Services.GetRequiredService<IIridiumTenants>();
        await shop.DeployAsync("full");
        await tenants.SetLimitsAsync("full", new TenantLimits { MaxStoredBytes = 1 });
        await shop.PublishAsync("full", "a", [.. Enumerable.Range(1000, 101)]);

        await shop.PublishAsync("acme", "a", 1);

        Assert.Equal(1, await shop.NextAsync());
        Assert.Empty(await shop.SeenAsync());
        Assert.Matches("tenant full wait.*MaxStoredBytes", (await shop.HealthAsync()).Description);
        Assert.Contains("tenant full wait", Assert.Single(shop.Warnings));
        await tenants.SetLimitsAsync("full", new TenantLimits());
        Assert.Equal(Enumerable.Range(1000, 101), await shop.SeenAsync());
        Assert.Equal(HealthStatus.Healthy, (await shop.HealthAsync()).Status);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Tenants_that_are_suspended_or_over_their_rate_get_their_events_in_order()
    {
        await using Shop shop = await Shop.StartAsync();
        var tenants = shop.Services.GetRequiredService<IIridiumTenants>();
        await shop.DeployAsync("suspended");
        await tenants.SuspendAsync("suspended");
        await tenants.SetLimitsAsync("acme", new TenantLimits { MaxCallsPerSecond = 10 });

        await shop.PublishAsync("suspended", "a", 100, 101);
        await shop.PublishAsync("acme", "a", [.. Enumerable.Range(0, 14)]);

        Assert.Equal(Enumerable.Range(0, 14), await shop.SeenAsync());
        await tenants.UnsuspendAsync("suspended");
        Assert.Equal((100, 101), (await shop.NextAsync(), await shop.NextAsync()));
        Assert.Empty(shop.Warnings);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_row_that_cannot_be_published_is_kept_and_reported_and_holds_only_its_subject(bool isDamaged)
    {
        await using Shop shop = await Shop.StartAsync(
            (iridium, _) => iridium.Services.AddIridium(options => options.Limits.MaxPayloadBytes = 10_000)
        );
        await using ShopDb db = shop.Database.Open();
        if (isDamaged)
            db.Add(Row(0, "{"));
        else
            db.Publish("acme", new IridiumEvent("counted", new Counted(0, new string('x', 20_000))) { Subject = "a" });
        await db.SaveChangesAsync();
        await shop.PublishAsync("acme", "a", [.. Enumerable.Range(1, 101)]);
        await shop.PublishAsync("acme", "b", 200);

        Assert.Equal([200], await shop.SeenAsync());
        Assert.Equal(102, shop.Database.CountRows());
        Assert.StartsWith("Outbox row 1 holds the events of 'a' in acme.", Assert.Single(shop.Warnings));
        Assert.Equal(HealthStatus.Degraded, (await shop.HealthAsync()).Status);

        await db.Set<OutboxEvent>().Where(row => row.Number == 1).ExecuteDeleteAsync();

        Assert.Equal(Enumerable.Range(1, 101), await shop.SeenAsync());
        Assert.Equal(HealthStatus.Healthy, (await shop.HealthAsync()).Status);
    }

    [Fact]
    public async Task An_invalid_event_is_rejected_at_once()
    {
        await using Shop shop = await Shop.StartAsync((iridium, _) => iridium.AddEvent<Uri>("a").AddEvent<Uri>("b"));
        await using ShopDb db = shop.Open();
        using var plain = new DbContext(new DbContextOptionsBuilder().UseSqlite().Options);
        var one = new Counted(1);

        Rejects<ArgumentException>("AddEvent<Note>", () => db.Publish("acme", new Note { Text = "" }));
        Rejects<ArgumentException>("2 types", () => db.Publish("acme", new Uri("https://example.com")));
        Rejects<ArgumentException>("tenant's name", () => db.Publish("a b", one));
        Rejects<ArgumentException>("subject", () => db.Publish("acme", one, subject: "a\n"));
        Rejects<ArgumentException>("reserved", () => db.Publish("acme", new IridiumEvent("webhook.a")));
        Rejects<ArgumentException>("reserved", () =>
            db.Publish("acme", new IridiumEvent("iridium.deployment.failing"))
        );
        Rejects<ArgumentException>("cannot be sent", () => db.Publish("acme", new IridiumEvent("a", typeof(int))));
        Rejects<PayloadTooLargeException>("max-payload-bytes", () =>
            db.Publish("acme", one with { Padding = new string('x', 20 << 20) })
        );
        Rejects<InvalidOperationException>("UseOutbox", () => plain.Publish("acme", new IridiumEvent("a")));
        Assert.False(db.ChangeTracker.HasChanges());

        static void Rejects<T>(string text, Action publish)
            where T : Exception => Assert.Contains(text, Assert.Throws<T>(publish).Message);
    }

    [Fact]
    public async Task An_event_keeps_its_id_its_time_and_its_bytes()
    {
        const string Source = """
            from iridium import on
            @on("raw", per="subject")
            def keep(event):
                global kept
                kept = f"{event.id} {event.source} {event.time:%Y-%m-%d} {event.data}"
            """;
        await using Shop shop = await Shop.StartAsync();
        await shop.Acme.DeployAsync("keeper", new ProgramSource(Source, "keeper.py"));
        await using ShopDb db = shop.Open();
        string published = $"{shop.Clock.UtcNow:yyyy-MM-dd}";
        db.Publish("acme", new IridiumEvent("raw", new byte[] { 0, 65 }) { Id = "7", Source = "/shop" });
        await shop.Clock.AdvanceAsync(TimeSpan.FromDays(3));

        await db.SaveChangesAsync();
        await shop.Clock.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal($@"7 /shop {published} b'\x00A'", await shop.Acme.GetProgram("keeper").QueryAsync<string>("kept"));
    }

    [Fact]
    public async Task A_loop_through_a_host_function_and_the_outbox_ends_at_the_depth_20()
    {
        const string Source = """
            import again
            from iridium import on
            @on("counted")
            def repeat(event): again.publish(event.data.number + 1)
            """;
        await using Shop shop = await Shop.StartAsync((iridium, _) => iridium.AddHostModule<Again>("again"));
        await shop.Acme.DeployAsync("loop", new ProgramSource(Source, "loop.py"));

        await shop.PublishAsync("acme", "a", 0);
        Assert.Equal(Enumerable.Range(0, 20), await shop.SeenAsync());
    }

    [Fact]
    public void Migrations_get_the_tables_and_settings_for_the_whole_model_do_not_break_them()
    {
        using var db = new OpinionatedDb(new DbContextOptionsBuilder().UseNpgsql().UseIridiumOutbox().Options);

        string script = db.Database.GenerateCreateScript();

        Assert.Contains("CREATE TABLE shop.outbox", script);
        Assert.Contains("CREATE TABLE shop.\"IridiumHostCalls\"", script);
        Assert.Contains("\"Number\" bigint GENERATED BY DEFAULT AS IDENTITY", script);
        Assert.Contains("\"CloudEvent\" text NOT NULL", script);
    }

    /// <summary>The first migration would otherwise find that its tables exist.</summary>
    [Fact]
    public void The_history_of_migrations_is_created_without_the_tables()
    {
        using var database = new TestDatabase();
        using ShopDb db = database.Open();

        Assert.DoesNotContain("Iridium", db.GetService<IHistoryRepository>().GetCreateScript());
    }

    private static OutboxEvent Row(long number, string json) =>
        new()
        {
            Number = number,
            Tenant = "acme",
            Subject = "a",
            EventId = "late",
            CloudEvent = json,
        };

    public sealed class Again(ShopDb db)
    {
        public Task PublishAsync(int number)
        {
            db.Publish("acme", new Counted(number), "a");
            return db.SaveChangesAsync();
        }
    }

    private sealed class OpinionatedDb(DbContextOptions options) : DbContext(options)
    {
        protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) =>
            configurationBuilder.Properties<string>().HaveMaxLength(300);

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.HasDefaultSchema("shop").UseHiLo().Entity<OutboxEvent>().ToTable("outbox");
    }
}
