using System.IO.Pipelines;
using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;

namespace Iridium.Actors.Tests.Archives;

/// <summary>An archive is untrusted, and an import happens entirely or not at all.</summary>
public sealed class ImportTests : IAsyncLifetime
{
    /// <summary>More programs than one batch holds, so that a late error finds rows to remove.</summary>
    private const int Many = 700;

    private static readonly Lazy<Task<byte[]>> Sample = new(async () =>
    {
        await using TestNode node = await TestNode.StartAsync(":memory:");
        await node.DeployAsync("counter", $"{Sources.Counter}\nprint('hello')");
        ProgramHandle counter = node.Client.GetProgram("counter", "a");
        await counter.CallAsync<int>("add", [1], new CallOptions { IdempotencyKey = "key" });
        await node.DeployAsync("counter", $"{Sources.Counter}\nextra = 1");
        await counter.Call("add", 2);
        return await node.Client.ExportAsync();
    });

    private static readonly Dictionary<string, Action<List<ArchiveRecord>>> Forgeries = new()
    {
        ["has format 99"] = records => records[0].Header.Format = 99,
        ["1.0.0-rc.3 or earlier"] = records => records[0].Header.Format = 2,
        ["has only the program 'counter/a'"] = records => records[0].Header.Program = "counter/a",
        ["one header"] = records => records.Insert(records.Count - 1, records[0]),
        ["tenant's name is invalid"] = records => records[0].Header.Tenant = "#1",
        ["has another hash"] = records => records.Find(record => record.HasImage)!.Image = ByteString.CopyFrom(1, 2),
        ["more than 1,000 arguments"] = records =>
            ChangeTemplate(records, one => one.Arguments.Add(new string('x', 200_000))),
        ["a template is too large"] = records =>
            ChangeTemplate(records, one => one.HostFunctions.Add(new string('x', 2 << 20))),
        ["a draft is invalid"] = records => records.Insert(1, new() { Draft = ByteString.CopyFromUtf8("{}") }),
        ["an image is repeated"] = records => records.Insert(1, records[1]),
        ["a template is missing"] = records => LastProgram(records).Template = new string('0', 64),
        ["version of 'counter/00001' is missing"] = records => records.RemoveAll(record => record.Version is not null),
        ["control characters"] = records => LastProgram(records).Name = "counter/\n",
        ["code of another deployment"] = records => LastProgram(records).Name = "other/a",
        ["'counter/00001' has the name or the id"] = records => LastProgram(records).Name = "counter/00001",
        ["'counter/00200' has the name or the id"] = records => LastProgram(records).Sender = 1,
        ["invalid status"] = records => LastProgram(records).Status = (int)ProgramStatus.Running,
        ["count out of range"] = records => LastProgram(records).Fuel = long.MaxValue,
        ["time is out of range"] = records => LastProgram(records).WakeAt = long.MaxValue,
        ["description of its tasks"] = records => LastProgram(records).Tasks = ByteString.CopyFromUtf8("[null]"),
        ["lacks the end of its history"] = records =>
            records.RemoveAt(records.FindLastIndex(one => one.Entry is not null)),
        ["has entry 2 after entry 0"] = records =>
            records.RemoveAt(records.FindLastIndex(one => one.Entry?.Sequence == 1)),
        ["results that are repeated"] = records => records.Insert(records.Count - 1, records[^2]),
        ["number of programs is wrong"] = records => records[^1].End.Programs++,
        ["unknown kind"] = records => records.Insert(records.Count - 1, new ArchiveRecord()),
        ["The export failed"] = records => records[^1] = new ArchiveRecord { Failure = "The disk broke." },
        ["truncated"] = records => records.RemoveAt(records.Count - 1),
        ["continues after its end"] = records => records.Add(records[^1]),
        ["template is missing"] = records =>
            ChangeIdentity(records, identity => identity.Template = new string('0', 64)),
        ["max-program-memory-bytes"] = records =>
            ChangeIdentity(records, identity => identity.Limits.HeapBytes = int.MaxValue),
        ["iridium.vm.output"] = records =>
            ChangeIdentity(records, identity => identity.Limits.OutputBytes = int.MaxValue),
        ["call-timeout"] = records => ChangeIdentity(records, identity => identity.Limits.CallTimeout = long.MaxValue),
        ["a watch, result or output of"] = records =>
            records.Insert(
                records.Count - 1,
                new()
                {
                    Watch = new()
                    {
                        Key = "k",
                        Watched = "w",
                        Function = "f",
                        Arguments = ByteString.CopyFrom(new byte[21 << 20]),
                    },
                }
            ),
        ["max-fuel-per-call"] = records =>
            ChangeIdentity(records, identity => identity.Limits.CallFuel = long.MaxValue),
    };

    private readonly TestStore _store = new();
    private TestNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.StartAsync(_store.Location);
        await _node.Cluster.WaitUntilReadyAsync();
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task A_failed_import_removes_the_tenant_only_if_nothing_else_has_asked_for_it()
    {
        byte[] truncated = (await ArchiveFiles.ForgeAsync(await ManyAsync(Many)))[..^1];
        await _node.Tenants.SetLimitsAsync("limited", new TenantLimits { MaxConcurrentJobs = 5 });

        foreach (string tenant in (string[])["new", "limited"])
            await Assert.ThrowsAsync<InvalidArchiveException>(() =>
                _node.Client.ForTenant(tenant).ImportAsync(truncated)
            );

        Assert.Null(await _node.Tenants.GetAsync("new"));
        Assert.NotNull(await _node.Tenants.GetAsync("limited"));
        Assert.Equal(0, _store.Count("iridium_usage WHERE tenant NOT IN (SELECT id FROM iridium_tenant)"));
    }

    [Fact]
    public async Task The_age_limit_finds_every_imported_program_that_has_a_snapshot_or_output()
    {
        await _node.Client.ImportAsync(await ArchiveFiles.ForgeAsync(await ManyAsync(Many)));

        Assert.Equal(Many, _store.Count("iridium_program WHERE oldest_at = created_at"));
    }

    [Fact]
    public async Task A_forged_archive_is_rejected_with_its_reason_and_leaves_nothing()
    {
        foreach ((string reason, Action<List<ArchiveRecord>> forge) in Forgeries)
        {
            List<ArchiveRecord> records = await ManyAsync(200);
            forge(records);
            byte[] archive = await ArchiveFiles.ForgeAsync(records);

            var error = await Assert.ThrowsAnyAsync<IridiumException>(() => _node.Client.ImportAsync(archive));

            Assert.Contains(reason, error.Message);
            await AssertEmptyAsync();
        }
        await _node.AssertIntactAsync();
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task No_truncation_or_mutation_is_accepted()
    {
        byte[] archive = await Sample.Value;
        int seed = Random.Shared.Next();
        var random = new Random(seed);
        for (int round = 0; round < 600; round++)
        {
            // Most of an archive is its images, and its structure is at the two ends.
            int at = random.Next(3) switch
            {
                0 => random.Next(80),
                1 => archive.Length - 1 - random.Next(800),
                _ => random.Next(archive.Length),
            };
            byte[] damaged = random.Next(4) switch
            {
                0 => archive[..at],
                1 => [.. archive[..at], .. archive[(at + 1)..]],
                2 => [.. archive[..at], (byte)random.Next(256), .. archive[at..]],
                _ => [.. archive[..at], (byte)(archive[at] ^ (1 << random.Next(8))), .. archive[(at + 1)..]],
            };
            Exception? error = await Record.ExceptionAsync(() => _node.Client.ImportAsync(damaged));
            Assert.True(error is InvalidArchiveException, $"Seed {seed}, round {round}: {error}");
        }
        await AssertEmptyAsync();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Any_records_with_valid_checksums_are_rejected_or_leave_a_consistent_store()
    {
        List<ArchiveRecord> original = await ArchiveFiles.RecordsOfAsync(await Sample.Value);
        int seed = Random.Shared.Next();
        var random = new Random(seed);
        int accepted = 0;
        for (int round = 0; round < 300; round++)
        {
            List<ArchiveRecord> records = [.. original];
            int at = random.Next(records.Count);
            records[at] = Mutate(records[at], random);
            if (random.Next(4) == 0)
                records.Insert(random.Next(records.Count), records[at]);
            IridiumClient client = _node.Client.ForTenant($"t{round}");
            Exception? error = await Record.ExceptionAsync(async () =>
            {
                await client.ImportAsync(await ArchiveFiles.ForgeAsync(records));
                await client.ListProgramsAsync().ToListAsync();
                accepted++;
            });
            bool isClean = error is null or InvalidArchiveException or QuotaExceededException;
            Assert.True(isClean, $"Seed {seed}, round {round}: {error}");
        }
        Assert.InRange(accepted, 1, 299);
        Assert.Equal(accepted, _store.Count("iridium_program"));
        await _node.AssertIntactAsync();
    }

    [Fact]
    public async Task An_announced_length_allocates_nothing()
    {
        List<ArchiveRecord> records = await ArchiveFiles.RecordsOfAsync(await Sample.Value);
        byte[] start = await ArchiveFiles.ForgeAsync(records[..1]);
        byte[] archive = [.. start, .. BitConverter.GetBytes(2_000_000_000), .. new byte[100_000]];

        long before = GC.GetAllocatedBytesForCurrentThread();
        await Assert.ThrowsAsync<InvalidArchiveException>(() => IridiumArchive.CheckAsync(new MemoryStream(archive)));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 5_000_000);

        var error = await Assert.ThrowsAsync<InvalidArchiveException>(() => _node.Client.ImportAsync(archive));
        Assert.Contains("claims 2,000,000,000 bytes", error.Message);
    }

    [Fact]
    public async Task An_archive_must_fit_the_quota()
    {
        await _node.Tenants.SetLimitsAsync("default", new TenantLimits { MaxStoredBytes = 200_000 });
        byte[] archive = await ArchiveFiles.ForgeAsync(await ManyAsync(Many));

        var error = await Assert.ThrowsAsync<QuotaExceededException>(() => _node.Client.ImportAsync(archive));

        Assert.Contains("max-stored-bytes", error.Message);
        await AssertEmptyAsync();
    }

    [Theory, InlineData("image"), InlineData("watch"), InlineData("row")]
    public async Task Every_kind_of_record_counts_toward_the_stored_bytes(string kind)
    {
        await _node.Tenants.SetLimitsAsync("default", new TenantLimits { MaxStoredBytes = 1_000_000 });
        List<ArchiveRecord> records = await ManyAsync(1);
        // Equal pieces of an image are stored once, so the bytes must not repeat.
        var bytes = new byte[1_500_000];
        new Random(1).NextBytes(bytes);
        ByteString large = ByteString.CopyFrom(bytes);
        if (kind == "image")
            records.Insert(records.Count - 1, new() { Image = large });
        else if (kind == "watch")
            records.Insert(
                records.Count - 1,
                new()
                {
                    Watch = new()
                    {
                        Key = "k",
                        Watched = "w",
                        Function = "f",
                        Arguments = large,
                    },
                }
            );
        else
            LastProgram(records).Rejection = new string('x', large.Length);
        byte[] archive = await ArchiveFiles.ForgeAsync(records);

        var error = await Assert.ThrowsAsync<QuotaExceededException>(() => _node.Client.ImportAsync(archive));

        Assert.Contains("max-stored-bytes", error.Message);
    }

    [Theory, InlineData("deployments"), InlineData("programs"), InlineData("events")]
    public async Task An_existing_tenant_is_left_alone(string kind)
    {
        if (kind == "events")
            await _node.Client.PublishAsync(new IridiumEvent("unheard"));
        else if (kind == "deployments")
            await _node.DeployAsync("other", Sources.Counter);
        else
        {
            const string Script = "import counter\nfrom iridium import start\nstart(counter, 'child')";
            ProgramHandle script = await _node.SpawnAsync(Script, new SpawnOptions(), ("counter", Sources.Counter));
            await script.WaitForExitAsync();
        }
        byte[] archive = await Sample.Value;

        var error = await Assert.ThrowsAsync<ProgramRejectedException>(() => _node.Client.ImportAsync(archive));

        Assert.Contains($"exists already, and has {kind}", error.Message);
        Assert.Equal((1, 0), (_store.Count($"iridium_{kind[..^1]}"), _store.Count("iridium_pause")));
        Assert.Equal(1, await (await _node.DeployAsync("counter", Sources.Counter)).Call<int>("add", 1));
    }

    [Fact]
    public async Task A_tenant_whose_deployments_were_deleted_counts_as_absent_and_keeps_its_limits()
    {
        await _node.Tenants.SetLimitsAsync("default", new TenantLimits { MaxConcurrentJobs = 5 });
        await (await _node.DeployAsync("counter", Sources.Counter)).Call("add", 100);
        await _node.Client.DeleteDeploymentAsync("counter");

        await _node.Client.ImportAsync(await Sample.Value);
        await _node.Client.ResumeImportedAsync();

        Assert.Equal(4, await _node.Client.GetProgram("counter", "a").Call<int>("add", 1));
        Assert.Equal(5, (await _node.Tenants.GetAsync("default"))!.Limits.MaxConcurrentJobs);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Of_two_imports_of_one_name_the_second_succeeds_only_if_the_first_fails(bool isFirstComplete)
    {
        byte[] archive = await ArchiveFiles.ForgeAsync(await ManyAsync(Many));
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await pipe.Writer.WriteAsync(archive.AsMemory(..^1));
        Task first = _node.Client.ImportAsync(pipe.Reader.AsStream());
        await TestNode.Until(() => _store.Count("iridium_program") > 0);

        Task second = _node.Client.ImportAsync(await Sample.Value);
        if (isFirstComplete)
            await pipe.Writer.WriteAsync(archive.AsMemory(^1..));
        await pipe.Writer.CompleteAsync();

        await (isFirstComplete ? first : second);
        var error = await Assert.ThrowsAnyAsync<IridiumException>(() => isFirstComplete ? second : first);
        Assert.Contains(isFirstComplete ? "exists already" : "truncated", error.Message);
        Assert.Equal(isFirstComplete ? Many : 1, _store.Count("iridium_program"));
        await _node.AssertIntactAsync();
    }

    [Fact]
    public async Task An_archive_reaches_no_other_tenant_and_gets_no_free_work()
    {
        ProgramHandle victim = await _node.DeployAsync("counter", Sources.Counter, tenant: "victim");
        await victim.Call("add", 100);
        List<ArchiveRecord> records = await ArchiveFiles.RecordsOfAsync(await Sample.Value);
        records[0].Header.Tenant = "victim";
        LastProgram(records).Sender = _store.Scalar("SELECT instance FROM iridium_program");
        LastProgram(records).Calls = 1L << 50;

        await _node.Client.ImportAsync(await ArchiveFiles.ForgeAsync(records));
        await _node.Client.ResumeImportedAsync();

        Assert.Equal(4, await _node.Client.GetProgram("counter", "a").Call<int>("add", 1));
        await TestNode.Until(async () => (await _node.Tenants.GetAsync("default"))!.Usage.Calls == 1);
        await _node.Client.GetProgram("counter", "a").DeleteAsync();
        Assert.Equal(101, await victim.Call<int>("add", 1));
        await _node.AssertIntactAsync();
    }

    [Trait("Category", "Long")]
    /// <summary>A script that moves a tenant deletes the source once the target has been resumed.</summary>
    [Fact]
    public async Task A_tenant_with_limits_is_not_resumed_or_exported_before_its_import_is_complete()
    {
        await _node.Tenants.SetLimitsAsync("default", new TenantLimits { MaxConcurrentJobs = 5 });
        byte[] archive = await ArchiveFiles.ForgeAsync(await ManyAsync(Many));
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await pipe.Writer.WriteAsync(archive.AsMemory(..^1));
        Task import = _node.Client.ImportAsync(pipe.Reader.AsStream());
        await TestNode.Until(() => _store.Count("iridium_program") > Many / 2);

        await Assert.ThrowsAsync<ProgramNotFoundException>(() => _node.Client.ResumeImportedAsync());
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => _node.Client.ExportAsync(Stream.Null));

        await pipe.Writer.CompleteAsync();
        await Assert.ThrowsAsync<InvalidArchiveException>(() => import);
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => _node.Client.ResumeImportedAsync());
    }

    [Fact]
    public async Task An_import_is_invisible_until_its_end_and_is_removed_if_its_node_dies()
    {
        byte[] archive = await ArchiveFiles.ForgeAsync(await ManyAsync(Many));
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await pipe.Writer.WriteAsync(archive.AsMemory(..^1));
        Task import = _node.Client.ImportAsync(pipe.Reader.AsStream());
        await TestNode.Until(() => _store.Count("iridium_program") > Many / 2);

        Assert.Empty(await _node.Client.ListProgramsAsync().ToListAsync());
        Assert.Empty(await _node.Client.ListDeploymentsAsync().ToListAsync());
        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            _node.Client.GetProgram("counter", "00001").DescribeAsync()
        );
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => _node.Client.ResumeImportedAsync());
        await _node.AssertIntactAsync();

        await _node.CrashAsync();
        await pipe.Writer.WriteAsync(archive.AsMemory(^1..));
        await pipe.Writer.CompleteAsync();
        await Assert.ThrowsAsync<StoreUnavailableException>(() => import);
        await _node.DisposeAsync();
        Assert.Equal(1, _store.Execute($"UPDATE iridium_pause SET renewed_at = {TestStore.Time(1)}"));
        _store.ExpireLeases();
        await InitializeAsync();

        await TestNode.Until(() => _store.Count("iridium_pause") + _store.Count("iridium_journal") == 0);
        await AssertEmptyAsync();
        Assert.Equal(Many, (await _node.Client.ImportAsync(archive)).Archive.Programs);
        await _node.AssertIntactAsync();
    }

    /// <summary>Otherwise a failover that loses the last piece would publish a truncated image.</summary>
    [Fact]
    public async Task Each_transaction_of_a_large_image_is_checked_against_the_count_of_the_import()
    {
        byte[] image = new byte[7 << 20];
        new Random(1).NextBytes(image);
        var batch = new ImportBatch();
        batch.Blobs.Add((BlobHash.Of(image), image));
        await using var session = new ImportSession(_node.Services.Session.Store!.Database, "large", new());
        await session.BeginAsync(default);

        await session.StageAsync(batch, default);

        Assert.InRange(_store.Scalar("SELECT steps FROM iridium_pause"), 4, 100);
        _store.Execute("UPDATE iridium_pause SET steps = steps - 1");
        Assert.Contains(
            "lost a part",
            (await Assert.ThrowsAsync<ProgramRejectedException>(session.PublishAsync)).Message
        );
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_import_of_which_the_store_has_lost_a_part_is_not_published()
    {
        byte[] archive = await ArchiveFiles.ForgeAsync(await ManyAsync(Many));
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        Task import = _node.Client.ImportAsync(pipe.Reader.AsStream());
        int half = archive.Length / 2;
        await FeedAsync(archive[..half]);
        _store.BackUp();
        await FeedAsync(archive[half..^1]);
        Assert.True(_store.Count("iridium_program") > _store.Count("backup_iridium_program"));

        _store.Restore();
        await TestNode.Until(() => _node.Log.Any(line => line.Contains("The latest commits")));
        await pipe.Writer.WriteAsync(archive.AsMemory(^1..));
        await pipe.Writer.CompleteAsync();

        Assert.Contains("gone back in time", (await Assert.ThrowsAnyAsync<IridiumException>(() => import)).Message);
        await AssertEmptyAsync();

        // The import asks for the last byte only when it has staged what it could.
        async Task FeedAsync(byte[] bytes)
        {
            await pipe.Writer.WriteAsync(bytes.AsMemory(..^1));
            await pipe.Writer.WriteAsync(bytes.AsMemory(^1..));
        }
    }

    [Fact]
    public async Task An_upload_that_began_before_its_tenant_was_deleted_does_not_bring_it_back()
    {
        await _node.Tenants.SetLimitsAsync("gone", new TenantLimits());
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        Task import = _node.Client.ForTenant("gone").ImportAsync(pipe.Reader.AsStream());
        byte[] archive = await Sample.Value;
        await pipe.Writer.WriteAsync(archive.AsMemory(..1));

        await _node.Tenants.DeleteAsync("gone");
        await pipe.Writer.WriteAsync(archive.AsMemory(1..));
        await pipe.Writer.CompleteAsync();

        Assert.Contains("was deleted", (await Assert.ThrowsAsync<ProgramRejectedException>(() => import)).Message);
        Assert.Null(await _node.Tenants.GetAsync("gone"));
    }

    [Theory]
    [InlineData(ProgramKind.OneShot, "counter", "is not a service")]
    [InlineData(ProgramKind.Service, "counter/eve", "with the code of a started module")]
    public async Task A_started_module_cannot_pose_as_a_script_or_an_instance(
        ProgramKind kind,
        string name,
        string reason
    )
    {
        List<ArchiveRecord> sample = await ArchiveFiles.RecordsOfAsync(await Sample.Value);
        ArchivedProgram program = LastProgram(sample);
        Template template = Template.Parser.ParseFrom(sample.FindLast(record => record.HasTemplate)!.Template);
        template.Module = "module";
        template.Kind = (int)kind;
        program.Name = name;
        program.Template = Engine.Store.BlobHash.Of(template.ToByteArray()).Hex;
        ChangeIdentity(sample, identity => identity.Template = program.Template);
        ArchiveRecord snapshot = sample.FindLast(record => record.Snapshot is not null)!;
        program.LastSequence = snapshot.Snapshot.Sequence;
        ArchiveRecord[] records =
        [
            sample[0],
            .. sample.Where(record => record.HasImage),
            new() { Template = template.ToByteString() },
            new() { Program = program },
            snapshot,
            sample[^1],
        ];
        byte[] archive = await ArchiveFiles.ForgeAsync(records);

        Assert.Contains(
            reason,
            (await Assert.ThrowsAnyAsync<IridiumException>(() => _node.Client.ImportAsync(archive))).Message
        );
    }

    [Fact]
    public async Task A_node_reads_one_large_record_at_a_time()
    {
        List<ArchiveRecord> records = await ArchiveFiles.RecordsOfAsync(await Sample.Value);
        records.Insert(1, new() { Image = ByteString.CopyFrom(new byte[8 << 20]) });
        byte[] archive = await ArchiveFiles.ForgeAsync(records);
        var slow = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        Task first = _node.Client.ForTenant("first").ImportAsync(slow.Reader.AsStream());
        for (int part = 0; part < 2; part++)
            await slow.Writer.WriteAsync(archive.AsMemory(part << 20, 1 << 20));
        var fast = new MemoryStream(archive);
        Task second = _node.Client.ForTenant("second").ImportAsync(fast);
        await TestNode.Until(() => fast.Position > 0);

        // An archive without a large record does not wait, and gives the second import time to show that it does.
        await _node.Client.ImportAsync(await Sample.Value);
        Assert.InRange(fast.Position, 1, 1 << 20);

        await slow.Writer.WriteAsync(archive.AsMemory(2 << 20));
        await slow.Writer.CompleteAsync();
        await Task.WhenAll(first, second);
    }

    private static async Task<List<ArchiveRecord>> ManyAsync(int count) =>
        ArchiveFiles.Multiply(await ArchiveFiles.RecordsOfAsync(await Sample.Value), count);

    private static ArchivedProgram LastProgram(List<ArchiveRecord> records) =>
        records.FindLast(record => record.Program is not null)!.Program;

    private static void ChangeTemplate(List<ArchiveRecord> records, Action<Template> change)
    {
        ArchiveRecord record = records.Find(one => one.HasTemplate)!;
        Template template = Template.Parser.ParseFrom(record.Template);
        change(template);
        record.Template = template.ToByteString();
    }

    private static void ChangeIdentity(List<ArchiveRecord> records, Action<Identity> change)
    {
        int index = records.FindLastIndex(record => record.Snapshot is not null);
        records[index] = records[index].Clone();
        ProgramSnapshot snapshot = ProgramSnapshot.Parser.ParseFrom(records[index].Snapshot.Data);
        change(snapshot.Identity);
        records[index].Snapshot.Data = snapshot.ToByteString();
    }

    private static ArchiveRecord Mutate(ArchiveRecord record, Random random)
    {
        while (true)
        {
            byte[] bytes = record.ToByteArray();
            bytes[random.Next(Math.Min(bytes.Length, 200))] = (byte)random.Next(256);
            try
            {
                return ArchiveRecord.Parser.ParseFrom(bytes);
            }
            catch (InvalidProtocolBufferException)
            {
                // Only a record that can be decoded reaches the rules.
            }
        }
    }

    private async Task AssertEmptyAsync()
    {
        string[] tables = ["iridium_program", "iridium_deployment", "iridium_origin", "iridium_inbox", "iridium_pause"];
        Assert.All(tables, table => Assert.Equal(0, _store.Count(table)));
        var none = new TenantUsage();
        Assert.Equal(none, (await _node.Tenants.GetAsync("default"))?.Usage ?? none);
    }
}
