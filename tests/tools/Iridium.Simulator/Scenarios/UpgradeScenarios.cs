namespace Iridium.Simulator.Scenarios;

/// <summary>An upgrade happens wholly or not at all.</summary>
internal static class UpgradeScenarios
{
    private const string Migration = """

        from iridium import migration, send
        @migration
        def count(old):
            log.append("migrated")
            send(charge, "timer", after=1)
        """;

    public static Scenario[] All { get; } =
    [
        new("migration", MigrateAsync, "before-v1 migrated timer-v2 after-v2|True"),
        new("upgrade-of-blocked-program", UpgradeBlockedAsync, "napping-v1 blocked-v1 later-v2"),
        new("rejected-upgrade", RejectAsync, "before-v1 after-v1|before-v1 after-v1"),
        new("shared-imports", ShareImportsAsync, "1 a a|1 b b|2 a c a c|2 b d b d|2 e e"),
    ];

    private static string Ledger(int version) =>
        $$"""
            import host, time
            log = []
            def charge(item):
                host.charge(f"{item}-v{{version}}")
                log.append(f"{item}-v{{version}}")
            def nap():
                charge("napping")
                time.sleep(12)
                charge("blocked")
            def state(): return " ".join(item for item in log if not item.startswith("racing"))
            def raced(): return " ".join(item for item in log if item.startswith("racing"))
            """;

    /// <summary>A migration runs once, and a call that races with the deploy runs wholly on one version.</summary>
    private static async Task<string[]> MigrateAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger(1));
        await ledger.CallAsync("charge", "before");
        await Task.WhenAll(ledger.CallAsync("charge", "racing"), run.DeployAsync("ledger", Ledger(2) + Migration));
        string raced = await ledger.CallAsync("raced");
        await run.UntilChargedAsync("timer-v2");
        await ledger.CallAsync("charge", "after");
        string[] orders = [$"before-v1 {raced} timer-v2 after-v2", "before-v1 timer-v2 racing-v2 after-v2"];
        return [await ledger.CallAsync("state"), $"{orders.Contains(run.Payments.InOrder)}"];
    }

    /// <summary>
    /// A blocked call ends on its version, and one that arrives after the deploy runs on the new one.
    /// </summary>
    private static async Task<string[]> UpgradeBlockedAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger(1));
        await ledger.SendAsync("nap");
        await run.UntilChargedAsync("napping-v1");
        await run.DeployAsync("ledger", Ledger(2));
        await ledger.CallAsync("charge", "later");
        return [run.Payments.InOrder];
    }

    /// <summary>Instances start from their version's base, and none sees what another has done to it.</summary>
    private static async Task<string[]> ShareImportsAsync(ScenarioRun run)
    {
        await run.DeployAsync("notes", Notes(1));
        ScenarioProgram ada = new(run, "notes", "ada");
        ScenarioProgram bob = new(run, "notes", "bob");
        string[] before = [await ada.CallAsync("note", "a"), await bob.CallAsync("note", "b")];
        await run.DeployAsync("notes", Notes(2));
        return
        [
            .. before,
            await ada.CallAsync("note", "c"),
            await bob.CallAsync("note", "d"),
            await new ScenarioProgram(run, "notes", "eve").CallAsync("note", "e"),
        ];

        static string Notes(int version) =>
            $$"""
                import logging
                table = {str(n): [] for n in range(2000)}
                def note(text):
                    table["7"].append(text)
                    logging.root.filters.append(text)
                    return " ".join(["{{version}}", *table["7"], *logging.root.filters])
                """;
    }

    /// <summary>A migration that fails leaves no trace, not even its timer.</summary>
    private static async Task<string[]> RejectAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger(1));
        await ledger.CallAsync("charge", "before");
        await run.DeployAsync("ledger", $"{Ledger(2)}{Migration}\n    raise ValueError");
        await ledger.CallAsync("charge", "after");
        await run.SleepAsync(2);
        return [await ledger.CallAsync("state"), run.Payments.InOrder];
    }
}
