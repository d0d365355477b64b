using Iridium.Actors.Engine.Tenants;
using static Iridium.Actors.Engine.Tenants.MemoryBudget;

namespace Iridium.Actors.Tests.Tenants;

[Trait("Category", "Core")]
public sealed class MemoryBudgetTests
{
    private const long Megabyte = 1 << 20;

    private readonly List<Program> _programs = [];
    private readonly Account _tenant = new();
    private MemoryBudget _budget;
    private long _now = 1000;

    public MemoryBudgetTests() => _budget = new MemoryBudget(100 * Megabyte, 10_000, () => _now);

    [Fact]
    public void Idle_programs_make_room_the_least_recently_used_first()
    {
        Program[] idle = [.. Enumerable.Range(0, 3).Select(_ => Start(30 * Megabyte, Activity.Idle))];
        Update(idle[0], 30 * Megabyte, Activity.Idle);

        Program next = Start(30 * Megabyte, Activity.Busy);

        Assert.Equal([false, true, false], idle.Select(program => program.MustLeave));
        Assert.False(next.IsGranted);
        _budget.Release(idle[1].Reservation);
        Assert.True(next.IsGranted);
        Assert.Equal(90 * Megabyte, _budget.UsedBytes);
    }

    [Fact]
    public void A_busy_program_keeps_its_place_for_a_while_and_a_pinned_one_always()
    {
        _budget = new MemoryBudget(100 * Megabyte, maxPrograms: 2, () => _now);
        (Program pinned, Program busy, Program next) = (
            Start(BaseBytes, Activity.Pinned),
            Start(BaseBytes, Activity.Busy),
            Start(BaseBytes, Activity.Busy)
        );
        Pass(1000);
        Assert.False(busy.MustLeave);

        Pass(5000);

        Assert.Equal((false, true, false), (pinned.MustLeave, busy.MustLeave, next.IsGranted));
        _budget.Release(busy.Reservation);
        Assert.True(next.IsGranted);
    }

    [Fact]
    public void A_tenant_at_its_limit_displaces_only_its_own_programs()
    {
        _tenant.Limit = 20 * Megabyte;
        (Program other, Program own) = (
            Start(15 * Megabyte, Activity.Idle, tenant: new Account()),
            Start(15 * Megabyte, Activity.Idle)
        );

        Start(15 * Megabyte, Activity.Busy);

        Assert.Equal((false, true), (other.MustLeave, own.MustLeave));
    }

    [Fact]
    public void A_program_larger_than_the_budget_runs_and_small_ones_run_beside_it()
    {
        Program large = Start(200 * Megabyte, Activity.Pinned),
            small = Start(BaseBytes, Activity.Busy);

        Assert.True(large.IsGranted && small.IsGranted);
        Assert.True(_budget.MayRun(large.Reservation) && _budget.MayRun(small.Reservation));
    }

    /// <summary>Programs that wait in host functions cannot be passivated, however many there are.</summary>
    [Theory]
    [InlineData(Megabyte / 2, 125 * Megabyte + Megabyte / 2)]
    [InlineData(30 * Megabyte, 130 * Megabyte)]
    public void Blocked_programs_do_not_let_others_exceed_the_budget_without_bound(long bytes, long bound)
    {
        for (int count = 0; count < 400; count++)
            Start(bytes, Activity.Pinned, isBlocked: true);
        Pass(10_000);

        Assert.InRange(_budget.UsedBytes, 100 * Megabyte, bound);
    }

    [Fact]
    public void The_overdrafts_of_node_and_tenant_do_not_wait_for_each_other()
    {
        _tenant.Limit = 80 * Megabyte;
        Start(70 * Megabyte, Activity.Pinned, tenant: new Account());
        (Program first, Program second) = (
            Start(10 * Megabyte, Activity.Pinned),
            Start(10 * Megabyte, Activity.Pinned)
        );
        Update(first, 30 * Megabyte, Activity.Pinned);
        Assert.True(_budget.MayRun(first.Reservation));
        Update(first, 75 * Megabyte, Activity.Pinned);

        Assert.Contains(true, new[] { _budget.MayRun(second.Reservation), _budget.MayRun(first.Reservation) });
    }

    [Fact]
    public void In_memory_programs_exhaust_the_budget_until_they_end()
    {
        Program program = Start(100 * Megabyte, Activity.Pinned, isDurable: false);
        Assert.True(_budget.IsExhausted(new Account()));

        _budget.Release(program.Reservation);

        Assert.False(_budget.IsExhausted(_tenant));
    }

    /// <summary>
    /// Each program grows in five slices, is idle afterwards, and resumes where it was if it is passivated early.
    /// </summary>
    [Fact]
    public void Durable_programs_of_any_sizes_all_finish_without_thrashing()
    {
        for (int seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            _budget = new MemoryBudget(100 * Megabyte, random.Next(2, 30), () => _now);
            Account[] tenants = [new(), new() { Limit = 40 * Megabyte }];
            var jobs = Enumerable
                .Range(0, 30)
                .Select(_ =>
                    (
                        Tenant: tenants[random.Next(2)],
                        Growth: 1L << random.Next(14, 25),
                        Slices: 0,
                        Program: (Program?)null
                    )
                )
                .ToArray();
            int activations = 0;
            for (int step = 0; jobs.Any(job => job.Slices < 5); step++)
            {
                Assert.True(
                    step < 100_000 && activations <= 3 * jobs.Length,
                    $"Seed {seed}: {activations} activations in {step} steps."
                );
                ref var job = ref jobs[random.Next(jobs.Length)];
                if (job.Program is null && job.Slices < 5)
                    (job.Program, activations) = (
                        Admit(job.Growth * job.Slices, job.Tenant, isDurable: true),
                        activations + 1
                    );
                else if (job.Program is { MustLeave: true })
                {
                    _budget.Release(job.Program.Reservation);
                    job.Program = null;
                }
                else if (job is { Program.IsGranted: true, Slices: < 5 } && _budget.MayRun(job.Program.Reservation))
                    Update(
                        job.Program,
                        BaseBytes + job.Growth * ++job.Slices,
                        job.Slices == 5 ? Activity.Idle : Activity.Busy,
                        isBlocked: job.Slices == 5
                    );
                if (step % 20 == 0)
                    Pass(200);
            }
            foreach (Program program in _programs)
                _budget.Release(program.Reservation);
            Assert.Equal((0, 0, 0, 0), (_budget.UsedBytes, _budget.Programs, tenants[0].Used, tenants[1].Used));
            _programs.Clear();
        }
    }

    [Fact]
    public void An_image_is_paid_for_once_and_until_its_last_holder_has_left()
    {
        Blob[] image = [new("image", new byte[Megabyte / 8])];
        Blob next = new("next", new byte[100]);
        long bytes = HeldImages.BytesOf(image[0]);
        Program[] holders = [new(_tenant, isDurable: true), new(_tenant, isDurable: true)];
        foreach (Program holder in holders)
        {
            _budget.Hold(holder.Reservation, image);
            _budget.TryAdmit(holder.Reservation, BaseBytes);
            Update(holder, BaseBytes, Activity.Idle);
        }
        Assert.Equal(bytes + 2 * BaseBytes, _tenant.Used);

        _budget.Release(holders[0].Reservation);
        Assert.Equal(bytes + BaseBytes, _tenant.Used);
        Assert.Same(image[0], _tenant.Images.Find("image"));

        _budget.Hold(holders[1].Reservation, [next]);
        Assert.Equal(HeldImages.BytesOf(next) + BaseBytes, _tenant.Used);
        Assert.Null(_tenant.Images.Find("image"));

        _budget.Release(holders[1].Reservation);
        Assert.Equal(0, _budget.UsedBytes);
    }

    [Fact]
    public void A_program_that_waits_with_an_image_is_reported_for_its_tenant_alone()
    {
        _tenant.Limit = Megabyte;
        Start(2 * Megabyte, Activity.Pinned);
        var waiting = new Program(_tenant, isDurable: true);
        _budget.Hold(waiting.Reservation, [new("image", new byte[Megabyte])]);

        Assert.False(_budget.TryAdmit(waiting.Reservation, BaseBytes));

        Assert.True(_budget.HasWaitingImage(_tenant));
        Assert.False(_budget.HasWaitingImage(new Account()));
        _budget.Release(waiting.Reservation);
        Assert.False(_budget.HasWaitingImage(_tenant));
    }

    [Fact]
    public void An_image_that_has_had_its_turn_does_not_keep_others_from_being_read()
    {
        Blob[] image = [new("image", new byte[1000])];
        _tenant.Limit = Megabyte;
        var first = new Program(_tenant, isDurable: true);
        _budget.Hold(first.Reservation, image);
        Assert.True(_budget.TryAdmit(first.Reservation, BaseBytes));
        _budget.Release(first.Reservation);
        Start(2 * Megabyte, Activity.Pinned);
        var next = new Program(_tenant, isDurable: true);
        _budget.Hold(next.Reservation, image);

        Assert.False(_budget.TryAdmit(next.Reservation, BaseBytes));

        Assert.False(_budget.HasWaitingImage(_tenant));
    }

    private Program Admit(long bytes, Account tenant, bool isDurable)
    {
        var program = new Program(tenant, isDurable);
        _programs.Add(program);
        program.IsGranted = _budget.TryAdmit(program.Reservation, bytes);
        return program;
    }

    private Program Start(
        long bytes,
        Activity activity,
        Account? tenant = null,
        bool isDurable = true,
        bool isBlocked = false
    )
    {
        Program program = Admit(bytes, tenant ?? _tenant, isDurable);
        if (program.IsGranted)
            Update(program, bytes, activity, isBlocked);
        return program;
    }

    private void Update(Program program, long bytes, Activity activity, bool isBlocked = false)
    {
        _now++;
        _budget.Update(program.Reservation, bytes, activity, isBlocked);
    }

    private void Pass(long milliseconds)
    {
        _now += milliseconds;
        _budget.Rebalance();
    }

    private sealed class Program
    {
        public Program(Account tenant, bool isDurable) =>
            Reservation = new Reservation(tenant, isDurable, notice =>
                (IsGranted, MustLeave) = (
                    IsGranted || notice == Notice.Granted,
                    MustLeave || notice == Notice.Passivate
                )
            );

        public Reservation Reservation { get; }

        public bool IsGranted { get; set; }

        public bool MustLeave { get; private set; }
    }
}
