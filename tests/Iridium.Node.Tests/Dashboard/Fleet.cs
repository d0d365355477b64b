using Iridium.Actors;
using Iridium.Actors.Engine.Store;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>
/// Orders of one tenant: some have shipped, some wait for approval, and some have failed after their charge.
/// </summary>
internal static class Fleet
{
    public const int Failed = 12;

    public const int Waiting = 6;

    public const int Shipped = 6;

    public const string Order = """
        import asyncio, logging
        from iridium import call, info, instance, label

        logging.basicConfig(level=logging.INFO)
        CARRIERS = {"DE": "DHL", "FR": "La Poste"}
        status, cents = "new", 0
        approved = asyncio.Event()

        async def place(amount: int, country: str):
            global status, cents
            cents = amount
            label(country=country)
            logging.info("Placed for %s cents", cents)
            bank, stock = instance("ledger", "bank"), instance("ledger", "stock")
            await asyncio.gather(call(bank.book, info().key), call(stock.book, info().key))
            await asyncio.sleep(0.2)
            if cents > 10000:
                status = "waiting for approval"
                logging.warning("A person must approve this order")
                await approved.wait()
            print("Shipping with", CARRIERS[country])
            status = "shipped"

        def approve():
            approved.set()
        """;

    private const string Ledger = """
        entries = []
        def book(order: str):
            entries.append(order)
            return len(entries)
        """;

    public static async Task CreateAsync(IridiumClient client)
    {
        await client.DeployAsync("ledger", new ProgramSource(Ledger, "ledger.py"));
        await client.DeployAsync("order", new ProgramSource(Order, "order.py"));
        await Task.WhenAll(
            PlaceAsync("at", Failed, 1200, "AT"),
            PlaceAsync("big", Waiting, 25_000, "DE"),
            PlaceAsync("fr", Shipped, 900, "FR")
        );
        await UntilAsync(client, summary =>
            summary.Statuses.Contains(new StatusCount(ProgramStatus.Failed, Failed))
            && summary.Statuses.Contains(new StatusCount(ProgramStatus.Idle, Shipped))
            && summary.Lines.Contains(new LineCount(new SourceLocation("order.py", 20), Waiting))
        );

        Task PlaceAsync(string prefix, int count, int cents, string country) =>
            Task.WhenAll(
                Enumerable
                    .Range(0, count)
                    .Select(index =>
                        client.GetProgram("order", $"{prefix}-{index}").SendAsync("place", [cents + index, country])
                    )
            );
    }

    public static Task UntilAsync(IridiumClient client, Func<ProgramSummary, bool> condition) =>
        Poll.UntilAsync(async () =>
            condition(await client.SummarizeProgramsAsync(new ProgramQuery { Deployment = "order" }))
        );
}
