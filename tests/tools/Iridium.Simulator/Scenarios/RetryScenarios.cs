namespace Iridium.Simulator.Scenarios;

/// <summary>A retry repeats no effect, and changes no variable twice.</summary>
internal static class RetryScenarios
{
    private const string Source = """
        import asyncio, host
        from iridium import call, instance
        log = []
        async def place():
            log.append("placed")
            print("placed")
            await call(host.charge, "order")
            await asyncio.sleep(12)
            raise KeyError("sku")  # 1
            return await call(instance("shop", "parcel").post)
        def post():
            log.append("packed")
            host.charge("box")
            raise KeyError("label")  # 2
            host.charge("stamp")
            return " ".join(log)
        def state(): return " ".join(log)
        """;

    private const string Waiting = """
        import asyncio, host
        from iridium import call
        async def place():
            await call(host.charge, "order")
            await asyncio.sleep(90)
            host.charge("old")
        """;

    public static Scenario[] All { get; } =
    [new("retry", RetryAsync, "packed|placed|order box stamp|placed\n"), new("move", MoveAsync, "order new")];

    /// <summary>The move leaves the workflow passivated, so only its row can wake it.</summary>
    private static async Task<string[]> MoveAsync(ScenarioRun run)
    {
        ScenarioProgram shop = await run.DeployAsync("shop", Waiting);
        await shop.Handle.StartAsync(ScenarioRun.HomeOfPrograms);
        await shop.SendAsync("place");
        await run.UntilChargedAsync("order");
        await run.SleepAsync(1);
        await run.DeployAsync("shop", Waiting.Replace("old", "new"));
        var move = new RetryOptions { Waiting = true, IdempotencyKey = "move" };
        await run.Clients.RepeatAsync("shop", "the move", _ => shop.Handle.RetryAsync(move));
        await run.UntilChargedAsync("new");
        return [run.Payments.InOrder];
    }

    private static string Without(params string[] bugs) =>
        string.Join('\n', Source.Split('\n').Where(line => !bugs.Any(line.EndsWith)));

    /// <summary>The workflow fails in its own code, and after that fix in the program that it calls.</summary>
    private static async Task<string[]> RetryAsync(ScenarioRun run)
    {
        ScenarioProgram shop = await run.StartAsync("shop", Source);
        CallId call = await shop.SendAsync("place");
        await shop.FailuresAsync(1);
        await run.DeployAsync("shop", Without("# 1"));
        await RetryOnceAsync("first");
        await shop.FailuresAsync(2);
        await run.DeployAsync("shop", Without("# 1", "# 2"));
        await RetryOnceAsync("second");
        return
        [
            await shop.ResultAsync(call),
            await shop.CallAsync("state"),
            run.Payments.InOrder,
            await shop.OutputAsync(),
        ];

        Task RetryOnceAsync(string key) =>
            run.Clients.RepeatAsync("shop", "the retry", _ => shop.Handle.RetryAsync(new() { IdempotencyKey = key }));
    }
}
