namespace Iridium.Simulator.Scenarios;

/// <summary>Nothing is broadcast or polled in proportion to the number of programs.</summary>
internal static class ScaleScenarios
{
    private const string Counter = """
        count = 0
        def add():
            global count
            count += 1
        """;

    private const int FewPrograms = 20;
    private const int ManyPrograms = 400;

    public static Scenario[] All =>
        [
            new("many-programs", ManyProgramsAsync, "as many messages|as many transactions")
            {
                IsDisturbed = false,
                Configure = options => options.Node.MaxActivePrograms = 2 * ManyPrograms,
            },
        ];

    private static async Task<string[]> ManyProgramsAsync(ScenarioRun run)
    {
        await run.DeployAsync("counter", Counter);
        (long Messages, long Transactions) few = await MeasureAsync(run, FewPrograms);
        (long Messages, long Transactions) many = await MeasureAsync(run, ManyPrograms);
        return
        [
            Compare("messages", few.Messages, many.Messages),
            Compare("transactions", few.Transactions, many.Transactions),
        ];

        // The two measurements see a different share of the periodic work, and programs on different nodes.
        static string Compare(string what, long few, long many) =>
            many <= 1.5 * few ? $"as many {what}" : $"{many} {what} instead of {few}";
    }

    /// <summary>Counts what the same requests, and half a minute, cost beside a number of active programs.</summary>
    private static async Task<(long Messages, long Transactions)> MeasureAsync(ScenarioRun run, int programs)
    {
        await Task.WhenAll(Enumerable.Range(0, programs).Select(key => AddAsync($"{key}")));
        await run.SleepAsync(10);
        long messages = run.World.Network.Messages;
        long transactions = run.World.Store.Transactions;

        for (int key = 0; key < FewPrograms; key++)
            await AddAsync($"{key}");
        await AddAsync($"new{programs}");
        await run.Client.GetProgram("counter", $"new{programs}").DeleteAsync();
        await run.DeployAsync($"other{programs}", Counter);
        await run.Client.ListProgramsAsync().Take(FewPrograms).ToListAsync();
        await run.Client.CountProgramsAsync(new ProgramQuery());
        await run.SleepAsync(30);

        return (run.World.Network.Messages - messages, run.World.Store.Transactions - transactions);

        Task AddAsync(string key) => run.Client.GetProgram("counter", key).CallAsync<object?>("add", []);
    }
}
