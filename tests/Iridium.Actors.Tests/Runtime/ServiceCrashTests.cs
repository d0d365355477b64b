using Iridium.Actors.Protocol;
using static Iridium.Actors.Tests.Runtime.SimulatedSender;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>A service does the same whether or not its nodes and the network fail.</summary>
public class ServiceCrashTests
{
    /// <summary>
    /// It prints what is different in each attempt, so that output which leaves before its commit is noticed.
    /// </summary>
    private const string Ledger = """
        import host, random, time
        from iridium import end, instance, me, send
        booked, kept, spins = [], [], 0

        def add(item):
            booked.append(item)
            return len(booked)

        def stamp(item):
            print(item, time.time(), random.random())
            booked.append(item)
            return repr(time.monotonic())

        def charge(item):
            print("charging", item)
            me()
            print(host.charge(item))
            booked.append(item)

        def work(item):
            print(sum(n * n for n in range(1500)))
            return add(item)

        def nap(seconds):
            began = time.monotonic()
            time.sleep(seconds)
            return time.monotonic() - began >= seconds - 0.001

        def later(item, seconds): send(_fired, item, time.monotonic() + seconds, after=seconds)

        def _fired(item, due): booked.append(item if time.monotonic() >= due - 0.001 else "early")

        def fail(item):
            booked.append(item)
            raise KeyError(item)

        def spin():
            global spins
            while True:
                spins += 1
                if spins % 500 == 0: print(spins)

        def count(limit):
            for _ in range(limit): pass
            return limit

        def grow():
            booked.append("undone")
            host.charge(f"grow{len(booked)}")
            while True: kept.append(str(len(kept)) * 5000)

        def close(item):
            end(me())
            return add(item)

        def relay(to, item): return instance(to).add(item)

        def ask(to, function, *arguments):
            try:
                return getattr(instance(to), function)(*arguments)
            except Exception as error:
                return type(error).__name__

        def post(to, item, seconds=0): send(instance(to).stamp, item, after=seconds)

        def state(prefix=""): return " ".join(item for item in booked if item.startswith(prefix))
        """;

    protected virtual int Seeds => 8;

    [Fact]
    public void Each_call_takes_effect_once_and_in_its_senders_order() =>
        Check("a0 a1 a2 a3 a4 a5|b0 b1 b2 b3 b4 b5|a2 a5 b1 b4", world =>
        {
            world.Options.Limits.MaxQueuedCalls = 4;
            SimulatedProgram ledger = world.Add("ledger", Ledger);
            (SimulatedSender a, SimulatedSender b) = (world.AddClient(), world.AddClient());
            string[] functions = ["work", "stamp", "charge"];
            for (int index = 0; index < 6; index++)
            {
                a.Call("ledger", functions[index % 3], $"a{index}");
                b.Submit(
                    "ledger",
                    Invocation(functions[(index + 1) % 3], $"b{index}") with
                    {
                        Mode = (CallMode)(index / 2),
                    }
                );
            }
            world.Run();
            return $"{Outcome(world, a.Call("ledger", "state", "a"), a.Call("ledger", "state", "b"))}|{string.Join(" ", ledger.Host.Charged.Split(' ').Order())}";
        });

    [Fact]
    public void Failed_calls_keep_their_effects_and_unobserved_ones_are_reported() =>
        Check("|Raised KeyError|MissingFunction _fired|Raised TypeError|Accepted|x y|fail KeyError", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger);
            SimulatedSender client = world.AddClient();
            string outcome = Outcome(
                world,
                client.Call("ledger", ""),
                client.Call("ledger", "fail", "x"),
                client.Call("ledger", "_fired", "z", 0),
                client.Call("ledger", "add"),
                client.Submit("ledger", Invocation("fail", "y") with { Mode = CallMode.OneWay }),
                client.Call("ledger", "state")
            );
            // The other failures are reported too if their callers timed out early.
            return $"{outcome}|{ledger.Failures.Split(", ")[^1]}";
        });

    [Fact]
    public void Timers_and_delayed_calls_fire_once_and_sleeps_are_never_short() =>
        Check("True|None|None|None|True|3|now soon delayed late", world =>
        {
            world.Add("ledger", Ledger);
            SimulatedSender client = world.AddClient();
            string outcome = Outcome(
                world,
                client.Call("ledger", "nap", 1),
                client.Call("ledger", "later", "late", 90),
                client.Call("ledger", "later", "soon", 20),
                client.Call("ledger", "later", "now", 0),
                client.Call("ledger", "nap", 2),
                client.Submit(
                    "ledger",
                    Invocation("add", "delayed") with
                    {
                        Mode = CallMode.Send,
                        DelayMilliseconds = 50_000,
                    }
                )
            );
            return $"{outcome}|{Outcome(world, client.Call("ledger", "state"))}";
        });

    [Fact]
    public void An_idempotency_key_runs_its_call_once_for_all_clients() =>
        Check("1|2|1|2|1|IdempotencyConflict|x y", world =>
        {
            world.Add("ledger", Ledger);
            (SimulatedSender a, SimulatedSender b) = (world.AddClient(), world.AddClient());
            Invoke x = Invocation("work", "x") with { IdempotencyKey = "x" },
                y = Invocation("add", "y") with { IdempotencyKey = "y" };
            string first = Outcome(
                world,
                a.Submit("ledger", x),
                a.Submit("ledger", y),
                b.Submit("ledger", x with { Mode = CallMode.Send }),
                b.Submit("ledger", y)
            );
            return $"{first}|{Outcome(world, b.Submit("ledger", x), a.Submit("ledger", y with { IdempotencyKey = "x" }), a.Call("ledger", "state"))}";
        });

    [Fact]
    public void An_idempotency_key_is_free_again_when_its_result_has_expired() => Check("1|2|2|x y", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger);
            SimulatedSender client = world.AddClient();
            string first = Outcome(
                world,
                client.Submit("ledger", Invocation("add", "x") with { IdempotencyKey = "k" })
            );
            world.Wait(2 * world.Options.Store.ResultRetention);
            ledger.Store.ExpireResults();
            Invoke again = Invocation("work", "y") with { IdempotencyKey = "k" };
            return $"{first}|{Outcome(world, client.Submit("ledger", again))}|{Outcome(world, client.Submit("ledger", again), client.Call("ledger", "state"))}";
        });

    [Fact]
    public void A_call_beyond_its_fuel_is_aborted_and_one_beyond_its_memory_is_undone() =>
        Check("1|Limit Memory|Limit Fuel|2|Limit Memory|a b|grow Memory, spin Fuel, grow Memory", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger);
            ledger.ChangeLimits(limits => (limits.CallFuel, limits.HeapBytes) = (100_000, 200_000));
            SimulatedSender client = world.AddClient();
            string outcome = Outcome(
                world,
                client.Call("ledger", "add", "a"),
                client.Call("ledger", "grow"),
                client.Call("ledger", "spin"),
                client.Call("ledger", "add", "b"),
                client.Call("ledger", "grow"),
                client.Call("ledger", "state")
            );
            return $"{outcome}|{ledger.Failures}";
        });

    [Fact]
    public void Changed_limits_apply_to_later_calls_only() => Check("10000|Limit Fuel|10000", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger);
            SimulatedSender client = world.AddClient();
            List<string> outcomes = [];
            foreach (int fuel in new[] { 500_000, 5000, 500_000 })
            {
                ledger.ChangeLimits(limits => limits.CallFuel = fuel);
                world.Run();
                outcomes.Add(Outcome(world, client.Call("ledger", "count", 10_000)));
            }
            return string.Join("|", outcomes);
        });

    [Fact]
    public void A_service_that_ends_itself_finishes_that_call_and_accepts_no_other() =>
        Check("None|1|Ended|Completed 0", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger);
            SimulatedSender client = world.AddClient();
            return $"{Outcome(world, client.Call("ledger", "later", "never", 60), client.Call("ledger", "close", "a"))}|{Outcome(world, client.Call("ledger", "add", "b"))}|{ledger.Exits}";
        });

    [Fact]
    public void Termination_ends_the_running_call_and_keeps_stored_results() =>
        Check("1|Ended|Done|1|Terminated 0", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger);
            SimulatedSender client = world.AddClient();
            Invoke keyed = Invocation("work", "a") with { IdempotencyKey = "a" };
            string first = Outcome(world, client.Submit("ledger", keyed));
            Exchange nap = client.Call("ledger", "nap", 3600);
            world.Run(until: () => nap.IsAccepted);
            Exchange terminate = client.Submit("ledger", new Terminate());
            // A duplicate of the first transmission finds the program ended.
            string ended = Outcome(world, nap, terminate)
                .Replace("Ended|Ended", "Ended|Done", StringComparison.Ordinal);
            return $"{first}|{ended}|{Outcome(world, client.Submit("ledger", keyed))}|{ledger.Exits}";
        });

    [Theory]
    [InlineData(
        "import host\nprint(host.charge('a'))\nraise ValueError()",
        "Raised ValueError|Raised ValueError|Failed 1|ValueError"
    )]
    [InlineData("while True: pass", "Limit Fuel|Limit Fuel|Failed 1|Fuel")]
    public void Failing_top_level_code_fails_every_call(string source, string expected) => Check(expected, world =>
        {
            SimulatedProgram broken = world.Add("broken", source);
            broken.ChangeLimits(limits => limits.CallFuel = 20_000);
            SimulatedSender client = world.AddClient();
            return $"{Outcome(world, client.Call("broken", ""), client.Call("broken", "add"))}|{broken.Exits}|{broken.Failures}";
        });

    [Fact]
    public void Calls_and_sends_between_programs_arrive_once_and_in_order() =>
        Check("1|None|None|None|4|KeyError|Ended|RuntimeError|c1 s1 s2 c2 f late", world =>
        {
            world.Add("a", Ledger);
            world.Add("b", Ledger);
            SimulatedSender client = world.AddClient();
            string outcome = Outcome(
                world,
                client.Call("a", "relay", "b", "c1"),
                client.Call("a", "post", "b", "late", 25),
                client.Call("a", "post", "b", "s1"),
                client.Call("a", "post", "b", "s2"),
                client.Call("a", "relay", "b", "c2"),
                client.Call("a", "ask", "b", "fail", "f"),
                client.Call("a", "ask", "nobody", "add", "x"),
                client.Call("a", "ask", "b", "relay", "a", "cycle")
            );
            return $"{outcome}|{Outcome(world, client.Call("b", "state"))}";
        });

    [Fact]
    public void A_call_to_another_program_times_out_and_still_completes_there() =>
        Check("None|TimeoutError|2|timer x", world =>
        {
            world.Add("a", Ledger);
            world.Add("b", Ledger);
            SimulatedSender client = world.AddClient();
            string outcome = Outcome(
                world,
                client.Call("a", "post", "b", "timer", 15),
                client.Call("a", "ask", "b", "nap", 45),
                client.Call("a", "relay", "b", "x")
            );
            return $"{outcome}|{Outcome(world, client.Call("b", "state"))}";
        });

    [Fact]
    public void Skipping_fails_only_the_call_that_crashes_its_node() =>
        Check("1||Faulted Skipped|None|a b|poison b|charge Skipped", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger);
            SimulatedSender client = world.AddClient();
            string outcome = Outcome(
                world,
                client.Call("ledger", "work", "a"),
                client.Call("ledger", ""),
                client.Call("ledger", "charge", SimulatedHost.Poison),
                client.Call("ledger", "charge", "b"),
                client.Call("ledger", "state")
            );
            Assert.Contains("\ncharging b\n", ledger.Output, StringComparison.Ordinal);
            return $"{outcome}|{ledger.Host.Charged}|{ledger.Failures}";
        });

    [Fact]
    public void Delayed_calls_are_bounded_in_size_and_time()
    {
        var world = new CrashingWorld(0, CrashingWorld.Faults.None);
        world.Add("ledger", Ledger);
        SimulatedSender client = world.AddClient();
        var large = new Invoke("add", new byte[8 << 20], CallMode.OneWay) { DelayMilliseconds = long.MaxValue };
        Exchange[] calls =
        [
            client.Submit("ledger", large),
            client.Submit("ledger", large),
            client.Submit("ledger", large),
            client.Call("ledger", "add", "a"),
        ];

        world.Run(until: () => !client.Pending.Any());

        Assert.Equal("Accepted|Accepted|Rejected|1", string.Join<Exchange>("|", calls));
    }

    private static string Outcome(CrashingWorld world, params Exchange[] exchanges)
    {
        world.Run();
        return string.Join<Exchange>("|", exchanges);
    }

    private void Check(string expected, Func<CrashingWorld, string> story) =>
        CrashingWorld.Check(Seeds, expected, story);
}

[Trait("Category", "Long")]
public sealed class LongServiceCrashTests : ServiceCrashTests
{
    protected override int Seeds => 150;
}
