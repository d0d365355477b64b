using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Store;

/// <summary>
/// The base of the store's contract tests, which run on SQLite, and on PostgreSQL under <c>scripts/postgres</c>.
/// </summary>
public abstract class StoreTest : IAsyncLifetime
{
    protected const string Tenant = "acme";

    private protected static readonly DateTimeOffset Now = new DateTimeOffset(
        2030,
        1,
        2,
        3,
        4,
        5,
        TimeSpan.Zero
    ).AddTicks(60);
    private protected static readonly CatalogState Passivated = new() { Status = StoredStatus.Passivated };

    private readonly List<ProgramStore> _stores = [];
    private long _instance = 1L << 60;

    protected StoreTest()
    {
        Options = new StoreOptions { Location = Database.Location };
        Store = Connect();
    }

    private protected TestStore Database { get; } = new();

    private protected StoreOptions Options { get; }

    private protected ProgramStore Store { get; }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (ProgramStore store in _stores)
            await store.DisposeAsync();
        Database.Dispose();
    }

    private protected static byte[] Bytes(int length, long seed)
    {
        byte[] bytes = new byte[length];
        new Random((int)seed).NextBytes(bytes);
        return bytes;
    }

    private protected static StoredEntry Entry(long sequenceNr, int length = 130, DateTimeOffset? time = null) =>
        new(sequenceNr, time ?? Now, Bytes(length, sequenceNr));

    private protected static ProgramCommit Creation(ProgramRecord program) =>
        new(program, CommitKind.Create) { State = program.State, Entry = Entry(1) };

    private protected static ProgramCommit Append(ProgramRecord program, long sequenceNr) =>
        new(program, CommitKind.Append) { Entry = Entry(sequenceNr) };

    private protected static ProgramCommit Checkpoint(ProgramRecord program, CatalogState state) =>
        new(program, CommitKind.Append) { State = state };

    private protected static ProgramCommit Activation(ProgramRecord program, long sequenceNr) =>
        new(program with { Epoch = program.Epoch + 1 }, CommitKind.Activate)
        {
            PreviousEpoch = program.Epoch,
            Entry = Entry(sequenceNr),
            State = Passivated,
        };

    /// <summary>Opens the store as another node would.</summary>
    private protected ProgramStore Connect(string? location = null)
    {
        _stores.Add(
            new ProgramStore(location is null ? Options : new StoreOptions { Location = location }, NullLogger.Instance)
        );
        return _stores[^1];
    }

    private protected ProgramRecord NewProgram(
        string name,
        CatalogState? state = null,
        DeploymentRecord? of = null,
        string tenant = Tenant
    ) =>
        new(
            Interlocked.Increment(ref _instance),
            ProgramId.Parse(of?.Tenant ?? tenant, name),
            new ProgramOrigin(
                of?.Name ?? "",
                of?.Version ?? 0,
                of?.Template ?? BlobHash.Of([1]),
                of?.Image ?? BlobHash.Of([2]),
                ProgramKind.Service,
                Now
            ),
            Epoch: 1,
            state ?? Passivated,
            PreferredNode: null
        );

    private protected async Task<ProgramRecord> CreateAsync(ProgramRecord program)
    {
        program = program with { PreviousDeletion = (await Store.Names.FindAsync(program.Id)).Deletions.Latest };
        await CommitAsync(Creation(program));
        return program;
    }

    private protected Task<ProgramRecord> CreateAsync(
        string name,
        CatalogState? state = null,
        DeploymentRecord? of = null,
        string tenant = Tenant
    ) => CreateAsync(NewProgram(name, state, of, tenant));

    private protected async Task<DeploymentRecord> DeployAsync(string name, int version = 1, string tenant = Tenant)
    {
        var deployment = new DeploymentRecord(
            tenant,
            name,
            version,
            await Store.Blobs.PutAsync(Bytes(20, 1), new BlobOwner(tenant, name)),
            await Store.Blobs.PutAsync(Bytes(20, 2), new BlobOwner(tenant, name)),
            Now
        );
        Assert.True(await Store.Deployments.AddAsync(deployment));
        return deployment;
    }

    private protected async Task CommitAsync(ProgramCommit commit) =>
        Assert.Equal(CommitOutcome.Committed, await Store.CommitAsync(commit));

    /// <summary>Queues commits behind a blocked one, so that they share a transaction.</summary>
    private protected async Task<Task<CommitOutcome>[]> QueueTogetherAsync(params ProgramCommit[] commits)
    {
        ProgramRecord blocker = await CreateAsync($"blocker/{Guid.NewGuid()}", tenant: "blockers");
        using (Database.Lock())
        {
            _ = Store.CommitAsync(Append(blocker, 2));
            return [.. commits.Select(Store.CommitAsync)];
        }
    }

    /// <summary>Runs the job of a deletion to its end, as a node would.</summary>
    /// <returns>The job as it ended; null if there was none.</returns>
    private protected async Task<JobDescription?> FinishAsync(JobRecord? job)
    {
        for (int steps = 0; job is { Description.Status: JobStatus.Running }; steps++)
        {
            Assert.True(steps < 100, "The job does not finish.");
            await Store.DeletionJobs.StepAsync(job, 256, Now);
            job = await Store.Jobs.FindAsync(Tenant, job.Id);
        }
        return job?.Description;
    }

    private protected async Task<bool> DeleteDeploymentAsync(string name) =>
        await FinishAsync(await Store.DeletionJobs.DeleteDeploymentAsync(Tenant, name, null, Now)) is not null;

    private protected async Task<bool> DeleteTenantAsync() =>
        await FinishAsync(await Store.DeletionJobs.DeleteTenantAsync(Tenant, null, Now)) is not null;

    private protected async Task SweepAsync(DateTimeOffset now)
    {
        for (int rounds = 0; await Store.Sweeper.SweepAsync(now, hasRows: await PollAsync()); rounds++)
            Assert.True(rounds < 100, "The sweep does not finish.");

        // As on a node, a step whose query misses its rows does not run.
        async Task<bool> PollAsync() =>
            (await Store.Inbox.PollAsync(now, housekeeping: Store.Sweeper.Queries(now, now))).Work.HasFlag(
                DueWork.Housekeeping
            );
    }

    private protected async Task<TenantUsage> UsageAsync()
    {
        await Store.Database.Storage[Tenant].CountAsync();
        return (await Store.Tenants.FindAsync(Tenant))!.Usage;
    }

    /// <summary>Asserts a tenant's number of programs, both as it is counted and in the catalog.</summary>
    private protected async Task AssertUsageAsync(long programs, string tenant = Tenant)
    {
        UsageRecount recount = (await UsageRecount.ReadAsync(Store.Database, tenant, 100, CancellationToken.None))!;
        Assert.Equal(recount.Actual, recount.Counted);
        Assert.Equal(programs, recount.Counted);
    }

    private protected async Task<List<long>> JournalAsync(ProgramRecord program) =>
        [.. (await Store.History.LoadAllAsync(program)).Entries.Select(entry => entry.SequenceNr)];

    private protected long FileBytes() =>
        Directory
            .GetFiles(Path.GetDirectoryName(Database.Location)!)
            .Except([$"{Database.Location}-reserve"])
            .Sum(file => new FileInfo(file).Length);

    private protected Task WatchAsync(string key, ProgramId watched, string target) =>
        Store.Notices.WatchAsync(Notice.OfWatch(new ProgramId(watched.Tenant, target), key, watched.Name, "f", [1]));

    private protected async Task<IEnumerable<string?>> DueNoticesAsync() =>
        (await Store.Inbox.ScanAsync(new InboxRange(Tenant, Deployment: null), null, default, null, 10))
            .Select(row => row.Queue.Notice)
            .Order();
}

/// <summary>A test that applies only to SQLite.</summary>
internal sealed class SqliteFactAttribute : FactAttribute
{
    public SqliteFactAttribute() => Skip = TestStore.IsPostgreSql ? "It applies only to SQLite." : null;
}
