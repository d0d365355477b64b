namespace Iridium.Actors.Tests.Runtime;

/// <summary>An upgrade happens wholly or not at all, wherever the node fails.</summary>
public sealed class UpgradeCrashTests
{
    private const string Migration = """

        from iridium import migration, send
        @migration
        def count(old):
            log.append("migrated")
            send(note, "timer", after=1)
        """;

    private static string Ledger(int version) =>
        $$"""
            import host
            log = []
            def note(item): log.append(item)
            def charge(item):
                host.charge(f"{item} v{{version}}")
                log.append(f"{item} v{{version}}")
            def state(): return " ".join(item for item in log if not item.startswith("racing"))
            def raced(): return " ".join(item for item in log if item.startswith("racing"))
            """;

    [Fact]
    public void Each_migration_runs_once_and_each_call_on_one_version() =>
        CrashingWorld.Check(seeds: 8, "before v1 migrated timer after v2", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger(1));
            SimulatedSender client = world.AddClient();
            client.Call("ledger", "charge", "before");
            world.Run();
            SimulatedSender.Exchange racing = client.Call("ledger", "charge", "racing");
            world.Run(until: () => racing.IsAccepted || racing.Response is not null || world.OnceIn(4));

            ledger.Deploy(Ledger(2) + Migration);
            world.Run();
            client.Call("ledger", "charge", "after");
            (SimulatedSender.Exchange state, SimulatedSender.Exchange raced) = (
                client.Call("ledger", "state"),
                client.Call("ledger", "raced")
            );
            world.Run();

            // The host has checked that no idempotency key was used for both versions' requests.
            Assert.Equal($"before v1 {raced} after v2", ledger.Host.Charged);
            return $"{state}";
        });

    [Fact]
    public void A_call_that_arrives_after_the_deploy_runs_on_the_new_version() =>
        CrashingWorld.CheckEveryStep(seeds: 8, "blocked v1 later v2", world =>
        {
            const string Nap = "\nimport time\ndef nap(item):\n    time.sleep(60)\n    charge(item)";
            (SimulatedProgram ledger, SimulatedSender client) = (
                world.Add("ledger", Ledger(1) + Nap),
                world.AddClient()
            );
            client.Call("ledger", "nap", "blocked");
            world.Run(until: () => ledger.Runtime is { IsLive: true, IsSettled: true, NextWakeUp: not null });

            ledger.Deploy(Ledger(2) + Nap);
            client.Call("ledger", "charge", "later");
            world.Run();
            return ledger.Host.Charged;
        });

    [Fact]
    public void A_rejected_upgrade_leaves_no_trace() => CrashingWorld.Check(seeds: 4, "before v1 after v1", world =>
        {
            SimulatedProgram ledger = world.Add("ledger", Ledger(1));
            SimulatedSender client = world.AddClient();
            client.Call("ledger", "charge", "before");
            world.Run();

            ledger.Deploy($"{Ledger(2)}{Migration}\n    raise ValueError");
            world.Run();
            client.Call("ledger", "charge", "after");
            SimulatedSender.Exchange state = client.Call("ledger", "state");
            world.Run();
            return $"{state}";
        });
}
