using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Runs;
using Iridium.Runtime.Wire;

namespace Iridium.Actors.Tests.Store;

/// <summary>One commit names more rows than a transaction may change.</summary>
/// <inheritdoc cref="ClosureTests"/>
public sealed class CommitSizeTests : StoreTest
{
    private const int Rows = 20_000;

    private static readonly long[] Numbers = [.. Enumerable.Range(1, Rows).Select(number => (long)number)];

    [Fact]
    public async Task Calls_sends_and_approvals_end_at_once()
    {
        ProgramRecord program = await CreateAsync("p");
        Database.Execute(
            $"""
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {Rows})
            INSERT INTO iridium_pending (tenant, instance, number, id, kind)
            SELECT tenant, instance, i, 'id' || i, 'start' FROM iridium_program, n
            """
        );
        ProgramCommit commit = Append(program, 2) with
        {
            Runs = [.. Numbers.Select(key => Run(key) with { Status = RunStatus.Failed, EndedAt = Now })],
            CallWatches = [.. Numbers.Select(number => new CallWatch("caller", 1, number, IsDue: true))],
            SettledHostCalls = Numbers,
            AnsweredHostCalls = Numbers[1..],
            SettledAt = Now,
        };

        await CommitAsync(commit);

        Assert.Equal((Rows, Rows, 1), (Count("run"), Count("inbox WHERE state = 'due'"), Count("pending")));
        Assert.True(commit.FailuresAfter!.HasOpen);
    }

    [Theory]
    [InlineData(Rows, 0)]
    [InlineData(40, 1 << 20)]
    public async Task A_restore_brings_back_schedules_before_it_cancels_other_runs(int count, int bytes)
    {
        ProgramRecord program = await CreateAsync("p");
        ProgramRun[] runs = [.. Numbers[..count].Select(key => Run(key) with { DueAt = Now, Call = new byte[bytes] })];

        await CommitAsync(
            Activation(program, 2) with
            {
                Runs = runs,
                KeptRuns = [.. runs[..^1].Select(run => run.Key)],
                DeletesPendingCalls = true,
                SettledAt = Now,
            }
        );

        Assert.Equal((count, count - 1), (Count("run"), Count("run WHERE status = 'waiting'")));
        Assert.Equal(0, Count("run a JOIN iridium_run b ON b.number = a.number + 1 WHERE b.key > a.key"));
    }

    [Theory]
    [InlineData("sweep")]
    [InlineData("recovery")]
    [InlineData("lookup")]
    [InlineData("activation")]
    public async Task Results_that_a_crash_has_left_between_pages_are_stored_before_anyone_needs_them(string next)
    {
        ProgramRecord program = await CreateAsync("p");
        StoredResult[] results =
        [
            .. Numbers.Select(key => new StoredResult($"\ud800{key}", Now.AddDays(1), Bytes(9, 1))),
        ];
        await Store.Writer.CommitAsync(Append(program, 2) with { Results = results, Snapshot = Entry(2) });
        await Store.Deletions.ContinueClosureAsync(Tenant);
        Assert.InRange(Count("call"), 1, Rows / 2);
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Append(program, 3)));

        await (
            next switch
            {
                "sweep" => SweepAsync(Now),
                "recovery" => Store.History.LoadAsync(program),
                "lookup" => Store.FindProgramAsync(program.Id),
                _ => CommitAsync(Activation(program, 3)),
            }
        );

        Assert.Equal((Rows, 0, 0), (Count("call"), Count("surplus"), Count("program WHERE closure IS NOT NULL")));
        Assert.Equal(Bytes(9, 1), (await Store.Results.FindAsync(program, results[^1].Key, Now))!.Data.ToArray());
    }

    [Fact]
    public async Task A_surplus_that_a_crash_has_left_counts_as_stored_bytes()
    {
        ProgramRecord program = await CreateAsync("p");
        await Store.Writer.CommitAsync(Append(program, 2) with { Runs = [.. Numbers.Select(Run)] });
        long size = Database.Scalar("SELECT length(data) FROM iridium_surplus");
        StorageCount with = await Store.Database.Storage[Tenant].CountAsync();

        Database.Execute("DELETE FROM iridium_surplus");

        StorageCount without = await Store.Database.Storage[Tenant].CountAsync();
        Assert.InRange(with.Stored - without.Stored, size, 2 * size);
    }

    [Theory]
    [InlineData("deployment")]
    [InlineData("tenant")]
    public async Task A_deletion_between_two_pages_drops_the_surplus(string scope)
    {
        ProgramRecord program = await CreateAsync("app/1", of: await DeployAsync("app"));
        await Store.Writer.CommitAsync(Append(program, 2) with { Runs = [.. Numbers[..3000].Select(Run)] });

        JobRecord? job = await (
            scope == "tenant"
                ? Store.DeletionJobs.DeleteTenantAsync(Tenant, null, Now)
                : Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "app", null, Now)
        );
        await Store.History.LoadAsync(program).WaitAsync(TimeSpan.FromSeconds(20));
        await FinishAsync(job);

        Assert.Equal((0, 0), (Count("program"), Count("surplus")));
        Assert.Equal(0, Count("run WHERE deployment = '' OR status = 'waiting'"));
    }

    [Fact]
    public async Task Commits_that_share_a_transaction_are_weighed_with_the_texts_of_their_runs()
    {
        ProgramRecord[] programs = await Task.WhenAll(Enumerable.Range(0, 8).Select(name => CreateAsync($"p{name}")));
        ProgramRun Failed(long key) =>
            Run(key) with
            {
                Status = RunStatus.Failed,
                EndedAt = Now,
                Traceback = new('語', 2000),
            };
        // An even key could make the commit prune runs, which would weigh more than its texts.
        ProgramRun[] runs = [.. Numbers[..450].Select(number => Failed(2 * number + 1))];

        await Task.WhenAll(await QueueTogetherAsync([.. programs.Select(one => Append(one, 2) with { Runs = runs })]));

        Assert.Equal(8 * 450, Count("run"));
    }

    [Fact]
    public async Task The_retry_of_a_closed_run_fences_its_whole_commit()
    {
        ProgramRecord program = await CreateAsync("p");
        ProgramRun retried = Run(Rows + 1) with { Status = RunStatus.Retried };

        ProgramCommit commit = Activation(program, 2) with { Runs = [.. Numbers.Select(Run), retried] };

        Assert.Equal((CommitOutcome.Fenced, 0), (await Store.CommitAsync(commit), Count("run")));
    }

    [Fact]
    public async Task An_erasure_finds_a_failed_send_that_a_crash_has_left_in_a_surplus()
    {
        await DeployAsync("app");
        Database.Execute("UPDATE iridium_deployment SET handlers = 'go f Subject'");
        ProgramRecord sender = await CreateAsync("sender");
        ProgramRun send = Run(Rows) with { Status = RunStatus.Failed, EndedAt = Now, Target = "app/ada" };
        await Store.Writer.CommitAsync(Append(sender, 2) with { Runs = [.. Numbers[..3000].Select(Run), send] });

        var eraser = new SubjectEraser(Store.Database, Tenant, "ada");
        while ((await eraser.ErasePageAsync()).HasMore)
            continue;
        await Store.Deletions.FinishClosuresAsync(Tenant);

        Assert.Equal((3000, 0), (Count("run"), Count("run WHERE target = 'app/ada'")));
    }

    [Fact]
    public async Task Disabling_dismisses_the_failed_runs_in_the_surplus_of_a_program_that_ends_meanwhile()
    {
        ProgramRecord program = await CreateAsync("app/1", of: await DeployAsync("app"));
        Database.Execute(
            "INSERT INTO iridium_pause (id, tenant, deployment, reason, scope) "
                + "SELECT 1, tenant, 'app', 'disabling', 'deployment' FROM iridium_program"
        );
        SqlText query = $"SELECT id, tenant, deployment, reason FROM iridium_pause";
        StoredPause pause = (await Store.Database.FindAsync<StoredPause>(Tenant, query))!;
        var states = new DeploymentStates(Store.Database);
        ProgramRun send = Run(Rows) with { Status = RunStatus.Failed, EndedAt = Now, Target = "other", Call = [1] };
        ProgramCommit end = Checkpoint(program, new() { Status = ProgramStatus.Terminated, EndedAt = Now }) with
        {
            Runs = [.. Numbers[..3000].Select(Run), send],
            SettledAt = Now,
        };

        // The program ends after the step has looked for closures, and before it looks for programs that are alive.
        Assert.Equal(CommitOutcome.Committed, await Store.Writer.CommitAsync(end));
        bool hasMore = await Store.Database.DeleteAsync(Tenant, write => states.EndProgramsAsync(write, pause, Now));
        while (hasMore)
            hasMore = await states.ContinueDisablingAsync(Tenant, pause, Now);
        await Store.Deletions.FinishClosuresAsync(Tenant);

        Assert.Equal((1, 0), (Count("pause WHERE reason = 'disabled'"), Count("run WHERE status = 'failed'")));
    }

    [Theory]
    [InlineData("find")]
    [InlineData("list")]
    [InlineData("decide")]
    public async Task An_approval_whose_withdrawal_a_crash_has_left_in_a_surplus_is_closed(string next)
    {
        ProgramRecord program = await CreateAsync("p");
        Database.Execute(
            """
            INSERT INTO iridium_pending
                (tenant, instance, number, id, kind, status, created_at, expires_at, function, description, arguments)
            SELECT tenant, instance, 3000, 'id', 'approval', 'pending', created_at, created_at, @bytes, @bytes, @bytes
            FROM iridium_program
            """,
            [.. "{}"u8]
        );
        DateTimeOffset now = Now.AddDays(-1);
        StoredPendingCall open = Assert.Single(await Store.PendingCalls.ListAsync(Tenant, new(), now, 10));
        await Store.Writer.CommitAsync(Append(program, 2) with { SettledHostCalls = Numbers[..3000], SettledAt = now });

        bool isOpen = next switch
        {
            "find" => !(await Store.PendingCalls.FindAsync(Tenant, "id", now))!.IsSettled,
            "list" => await Store.PendingCalls.ListAsync(Tenant, new(), now, 10) is not [],
            _ => await Store.PendingCalls.DecideAsync(
                open,
                new(PendingCallStatus.Completed, "ann", null, null),
                now,
                null
            ),
        };

        Assert.False(isOpen);
    }

    /// <summary>A crash can leave a page to the next build, and its format has neither names nor versions.</summary>
    [Fact]
    public void The_fields_of_a_stored_page_stay()
    {
        IEnumerable<string> fields =
            from type in WireFormat.TypesIn(typeof(CommitPage.Stored))
            where type.GetMethod("<Clone>$") is not null
            orderby type.Name
            from field in WireFormat.FieldsOf(type)
            select $"{type.Name}.{field.Name.TrimStart('<').Split('>')[0]}: {WireFormat.TypeOf(field).Name}"
                + (WireFormat.MayBeNull(field) ? "?" : "");

        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            File.WriteAllLines(FrozenFile(), fields);
        Assert.Equal(File.ReadAllLines(FrozenFile()), fields);
    }

    private static string FrozenFile([CallerFilePath] string caller = "") =>
        Path.Combine(Path.GetDirectoryName(caller)!, "frozen-page.txt");

    private static ProgramRun Run(long number) => new(-number, new(), Now, 0);

    private int Count(string rows) => (int)Database.Count($"iridium_{rows}");
}
