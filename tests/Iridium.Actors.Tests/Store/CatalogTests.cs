using System.Text;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class CatalogTests : StoreTest
{
    private static readonly CatalogState Completed = new() { Status = ProgramStatus.Completed, EndedAt = Now };

    [Fact]
    public async Task Every_combination_of_filters_pages_through_the_matching_programs()
    {
        DeploymentRecord?[] origins =
        [
            await DeployAsync("cart"),
            await DeployAsync("cart", 2),
            await DeployAsync("cart-2"),
            null,
        ];
        string[] keys = ["", "a", "a%", "B", "\uFFFD", "\U0001F600", "\U0010FFFF", "\U0010FFFFz", "é"];
        var random = new Random(1);
        ProgramRecord[] programs = await Task.WhenAll(
            from name in (string[])["cart", "cart-2", "z"]
            from key in keys
            select CreateAsync(
                $"{name}/{key}",
                of: origins[random.Next(4)],
                state: new CatalogState
                {
                    Status = random.Next(2) == 0 ? StoredStatus.Passivated : ProgramStatus.Running,
                    LastFailure = random.Next(2) == 0 ? new ProgramFailure(Now, "f", "E", "m", "") : null,
                }
            )
        );
        await CreateAsync("cart/a", tenant: "other");
        IEnumerable<ProgramQuery> queries =
            from origin in ((string? Name, int? Version)[])[(null, null), ("cart", null), ("cart", 2), ("none", null)]
            from prefix in (string?[])[null, "cart/", "cart/a", "cart/\U0010FFFF", "\0"]
            from status in (ProgramStatus?[])[null, StoredStatus.Passivated, ProgramStatus.Running]
            from hasFailure in (bool[])[false, true]
            select new ProgramQuery
            {
                Deployment = origin.Name,
                Version = origin.Version,
                NamePrefix = prefix,
                Status = status,
                HasFailure = hasFailure,
            };
        foreach (ProgramQuery query in queries)
        {
            List<ProgramRecord> listed = [];
            while (
                await Store.Catalog.ListAsync(Tenant, query with { After = listed.LastOrDefault()?.Id.Name }, 4)
                    is [_, ..] page
            )
                listed.AddRange(page);
            Assert.Equal(
                programs
                    .Where(program => Matches(program, query))
                    .OrderBy(
                        program => Convert.ToHexString(Encoding.UTF8.GetBytes(program.Id.Name)),
                        StringComparer.Ordinal
                    ),
                listed
            );
            Assert.Equal(listed.Count, await Store.Catalog.CountAsync(Tenant, query));
        }
    }

    [Fact]
    public async Task Due_programs_are_paged_by_time_and_omit_suspended_tenants()
    {
        List<ProgramRecord> programs = [];
        foreach (int seconds in (int[])[2, 1, 1, 3])
            programs.Add(await CreateAsync($"p{programs.Count}", Passivated with { WakeAt = Now.AddSeconds(seconds) }));
        await CreateAsync("idle");
        await CreateAsync("suspended", Passivated with { WakeAt = Now }, tenant: "other");
        await Store.Tenants.UpdateAsync("other", new() { IsSuspended = true });
        DueProgram first = Assert.Single(await Store.Catalog.ListDueProgramsAsync(Now.AddSeconds(2), null, 1));
        Assert.Equal(new DueProgram(programs[1].Id, programs[1].Instance, Now.AddSeconds(1)), first);
        Assert.Equal(
            ["p2", "p0"],
            (await Store.Catalog.ListDueProgramsAsync(Now.AddSeconds(2), first, 10)).Select(due => due.Id.Name)
        );
    }

    [Fact]
    public async Task A_late_delete_spares_the_successor()
    {
        ProgramRecord first = await CreateAsync("p");
        Assert.Equal(first, await Store.Deletions.DeleteProgramAsync(first));
        Assert.Empty((await Store.History.LoadAsync(first)).Entries);
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Creation(first)));
        ProgramRecord second = await CreateAsync("p");
        Assert.Null(await Store.Deletions.DeleteProgramAsync(first));
        await SweepAsync(Now);
        Assert.Equal(second, await Store.FindProgramAsync(second.Id));
        Assert.Equal((1, 0), (Database.Count("iridium_journal"), Database.Count("iridium_tombstone")));
    }

    [Fact]
    public async Task Ended_programs_are_deleted_unless_they_have_timers_or_an_owner()
    {
        ProgramRecord script = NewProgram("job", Completed, await DeployAsync("job"));
        await CreateAsync(script with { Origin = script.Origin with { Kind = ProgramKind.OneShot } });
        await CreateAsync("timer", Completed with { WakeAt = Now.AddDays(30) });
        await CreateAsync("owned", Completed with { Owner = 1 });
        await CreateAsync("recent", Completed with { EndedAt = Now.AddDays(2) });
        await SweepAsync(Now.AddDays(8));
        Assert.Equal(
            ["owned", "recent", "timer"],
            (await Store.Catalog.ListAsync(Tenant, new ProgramQuery(), 10)).Select(program => program.Id.Name)
        );
        Assert.Null(await Store.Deployments.FindAsync(Tenant, "job"));
    }

    [Fact]
    public async Task A_blob_is_swept_when_nothing_refers_to_it_or_has_just_stored_it()
    {
        DateTimeOffset today = DateTimeOffset.UtcNow;
        DeploymentRecord cart = await DeployAsync("cart");
        BlobHash loose = await Store.Blobs.PutAsync(Bytes(5, 9), new BlobOwner(Tenant, ""));
        await SweepAsync(today.AddHours(23));
        Assert.Equal(Bytes(5, 9), await Store.Blobs.GetAsync(Tenant, loose));
        await SweepAsync(today.AddHours(25));
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => Store.Blobs.GetAsync(Tenant, loose));

        // A start that races the deletion of the image's last user still finds the image.
        await Store.Blobs.PutAsync(Bytes(20, 2), new BlobOwner(Tenant, ""));
        await DeleteDeploymentAsync("cart");
        await SweepAsync(today.AddHours(23));
        ProgramRecord late = await CreateAsync("late", of: cart with { Name = "", Version = 0 });
        await SweepAsync(today.AddHours(25));
        Assert.Equal(Bytes(20, 2), await Store.Blobs.GetAsync(Tenant, cart.Image));

        await Store.Deletions.DeleteProgramAsync(late);
        await SweepAsync(today.AddHours(25));
        Assert.Equal(
            0,
            Database.Count("iridium_blob") + Database.Count("iridium_blob_hold") + Database.Count("iridium_origin")
        );
    }

    [Fact]
    public async Task With_a_short_retention_an_old_version_and_its_code_are_gone_within_minutes()
    {
        Options.KeptVersions = 2;
        Options.HistoryRetention = TimeSpan.FromMinutes(1);
        DateTimeOffset today = DateTimeOffset.UtcNow;
        var owner = new BlobOwner(Tenant, "cart");
        var first = new DeploymentRecord(
            Tenant,
            "cart",
            1,
            await Store.Blobs.PutAsync(Bytes(20, 8), owner),
            await Store.Blobs.PutAsync(Bytes(20, 9), owner),
            today
        );
        await Store.Deployments.AddAsync(first);
        ProgramRecord user = await CreateAsync("cart/1", of: first);
        await DeployAsync("cart", 2);
        await DeployAsync("cart", 3);
        await SweepAsync(today);
        await Store.Deletions.DeleteProgramAsync(user);

        await SweepAsync(today.AddMinutes(2));
        await SweepAsync(today.AddMinutes(4));
        Assert.Null(await Store.Deployments.FindAsync(Tenant, "cart", 1));
        // A deploy of the same source may be in flight.
        Assert.Equal(Bytes(20, 9), await Store.Blobs.GetAsync(Tenant, first.Image));

        await SweepAsync(today.AddMinutes(15));
        Assert.Equal(2, Database.Count("iridium_blob"));
    }

    [Fact]
    public async Task What_large_blobs_have_in_common_is_stored_and_billed_once_and_outlives_each_of_them()
    {
        byte[] package = new byte[1 << 20];
        new Random(1).NextBytes(package);
        byte[] second = [.. Bytes(777, 3), .. package];
        var firstOwner = new BlobOwner(Tenant, "first");
        var secondOwner = new BlobOwner(Tenant, "second");
        await Store.Blobs.PutAsync(package, firstOwner);
        BlobHash hash = await Store.Blobs.PutAsync(second, secondOwner);

        Assert.InRange(Database.Scalar("SELECT SUM(length(data)) FROM iridium_blob"), 1 << 20, 1_200_000);
        Assert.InRange((await UsageAsync()).StoredBytes, 1 << 20, 1_250_000);

        await Store.Blobs.ReleaseAsync(firstOwner);
        await SweepAsync(DateTimeOffset.UtcNow);
        Assert.Equal(second, await Store.Blobs.GetAsync(Tenant, hash));
        Assert.Equal(second.Length, Database.Scalar("SELECT SUM(length(data)) FROM iridium_blob"));
        Assert.InRange((await UsageAsync()).StoredBytes, second.Length, second.Length + 30_000);

        Database.Execute("DELETE FROM iridium_blob WHERE hash = (SELECT MIN(piece) FROM iridium_blob_piece)");
        await Assert.ThrowsAsync<StoreDamagedException>(() => Store.Blobs.GetAsync(Tenant, hash));
        await Store.Blobs.PutAsync(second, secondOwner);
        Assert.Equal(second, await Store.Blobs.GetAsync(Tenant, hash));

        await Store.Blobs.ReleaseAsync(secondOwner);
        await SweepAsync(DateTimeOffset.UtcNow);
        Assert.Equal(
            0,
            Database.Count("iridium_blob") + Database.Count("iridium_blob_piece") + (await UsageAsync()).StoredBytes
        );
    }

    [Fact]
    public async Task Deleting_a_deployment_deletes_all_its_programs_and_no_others()
    {
        DeploymentRecord cart = await DeployAsync("cart");
        DeploymentRecord[] latest = [await DeployAsync("cart", 2), await DeployAsync("shop")];
        Assert.False(await Store.Deployments.AddAsync(cart));
        Assert.Equal(latest[0], await Store.Deployments.FindAsync(Tenant, "cart"));
        Assert.Equal(latest, await Store.Deployments.ListAsync(Tenant, null, 10));
        Assert.Equal(latest[1..], await Store.Deployments.ListAsync(Tenant, "cart", 10));
        await Task.WhenAll(
            Enumerable.Range(0, 600).Select(i => CreateAsync($"cart/{i}", of: i % 2 == 0 ? cart : latest[0]))
        );
        ProgramRecord kept = await CreateAsync("shop/1", of: latest[1]);

        ProgramStore other = Connect();
        Task racing = Task.WhenAll(
            Enumerable.Range(0, 50).Select(i => other.CommitAsync(Creation(NewProgram($"cart/late{i}", of: cart))))
        );
        Assert.True(await DeleteDeploymentAsync("cart"));
        await racing;

        Assert.False(await DeleteDeploymentAsync("cart"));
        Assert.Equal([kept], await Store.Catalog.ListAsync(Tenant, new ProgramQuery(), 10));
        await AssertUsageAsync(1);
    }

    [Fact]
    public async Task A_tenant_keeps_its_limits_and_usage_until_it_is_deleted()
    {
        var limits = new TenantLimits
        {
            MaxConcurrentJobs = 1,
            MaxStoredBytes = 2,
            MaxHistoryBytes = 8,
            MaxProgramMemoryBytes = 3,
            MaxMemoryBytes = 4,
            MaxFuelPerCall = 5,
            MaxFuelPerSecond = 6,
            MaxCallsPerSecond = 7,
        };
        await Store.Tenants.AddUsageAsync(Tenant, new("", 1, 10));
        await Store.Tenants.UpdateAsync(Tenant, new() { Limits = limits });
        await Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = true });
        await Store.Tenants.AddUsageAsync(Tenant, new("", 2, 20));
        Assert.Equal(
            new TenantDescription
            {
                Name = Tenant,
                Limits = limits,
                Usage = new TenantUsage { Calls = 3, Fuel = 30 },
                IsSuspended = true,
            },
            await Store.Tenants.FindAsync(Tenant)
        );

        DeploymentRecord cart = await DeployAsync("cart");
        ProgramRecord[] programs = await Task.WhenAll(
            Enumerable.Range(0, 600).Select(i => CreateAsync($"cart/{i}", of: cart))
        );
        await WatchAsync("w", programs[0].Id, "cart/1");
        await CreateAsync("p", tenant: "other");
        Assert.Equal(["other"], (await Store.Tenants.ListAsync(Tenant, 10)).Select(tenant => tenant.Name));
        Assert.True(await DeleteTenantAsync());
        Assert.False(await DeleteTenantAsync());
        Assert.Equal(
            CommitOutcome.Fenced,
            await Store.CommitAsync(Checkpoint(programs[0], Passivated) with { UsedCalls = 1 })
        );
        await SweepAsync(Now);
        Assert.Equal(
            [1, 1, 1, 0, 0],
            ((string[])["tenant", "program", "journal", "inbox", "deployment"]).Select(table =>
                Database.Count($"iridium_{table}")
            )
        );
    }

    [Fact]
    public async Task A_watch_becomes_due_when_its_program_ends_or_is_deleted_or_missing()
    {
        ProgramRecord[] programs =
        [
            await CreateAsync("ends"),
            await CreateAsync("deleted"),
            await CreateAsync("ended", Completed),
            await CreateAsync("runs"),
        ];
        foreach (ProgramRecord program in programs.Append(NewProgram("missing")).Append(programs[2]))
        {
            await WatchAsync(program.Id.Name, program.Id, "target");
        }
        Assert.Equal(["ended", "missing"], await DueNoticesAsync());
        await CommitAsync(Checkpoint(programs[0], Completed));
        await Store.Deletions.DeleteProgramAsync(programs[1]);
        await Store.Inbox.CompleteAsync(await ReadAsync("missing"));
        Assert.Equal(["deleted", "ended", "ends"], await DueNoticesAsync());
        InboxRow last = await ReadAsync("ends");
        Assert.Equal((InboxKind.Watch, "f", (byte)1), (last.Kind, last.Function, last.Payload!.Single()));

        async Task<InboxRow> ReadAsync(string key) =>
            Assert.Single((await Store.Inbox.ReadAsync(new InboxQueue(new ProgramId(Tenant, "target"), key))).Rows);
    }

    private static bool Matches(ProgramRecord program, ProgramQuery query) =>
        (query.Deployment ?? program.Origin.Deployment) == program.Origin.Deployment
        && (query.Version ?? program.Origin.Version) == program.Origin.Version
        && (query.Status ?? program.State.Status) == program.State.Status
        && (!query.HasFailure || program.State.LastFailure is not null)
        && program.Id.Name.StartsWith(query.NamePrefix ?? "", StringComparison.Ordinal);
}
