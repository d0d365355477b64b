using System.Diagnostics;
using System.Globalization;
using System.Text;
using Iridium.Actors;
using Iridium.Vm.Image;

namespace Iridium.Node.Demo;

/// <summary>
/// The shop of <c>iridium dev --demo</c>. It plays the application that embeds Iridium: it publishes orders, and its
/// owner's automations react. One of them has a bug, so some orders have failed after their charge.
/// </summary>
/// <param name="stopping">Closes the shop.</param>
internal sealed class DemoShop(IIridiumAdmin client, IridiumCluster cluster, CancellationToken stopping)
{
    /// <summary>Set for the other nodes of the demo, which must offer the same events and functions.</summary>
    public const string MemberVariable = "IRIDIUM_DEMO_MEMBER";

    private const string EventType = "order.placed",
        Hook = "order.check";

    /// <summary>The orders that the shop has when it opens, which are the history that a backtest uses.</summary>
    private const int FirstOrders = 120;

    /// <summary>Of the first orders, one in this many goes to a flat, which <c>shipping.py</c> misreads.</summary>
    private const int OrdersPerFlat = 6;

    /// <summary>Orders that are placed together share their commits.</summary>
    private const int ConcurrentOrders = 32;

    /// <summary>About an hour of further orders. After that, a demo that is left running stops growing.</summary>
    private const int LaterOrders = 1800;

    /// <summary>The mean pause between orders, which keeps the load light.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Keeps a node that never joins from withholding the prompt.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The shop gives up opening only when no request at all has succeeded for this long.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    private static readonly string[] Customers =
    [
        "ada",
        "alan",
        "barbara",
        "dennis",
        "edsger",
        "grace",
        "ken",
        "linus",
        "margaret",
        "niklaus",
        "radia",
    ];

    private static readonly string[] Addresses =
    [
        "12 Mill Lane, Leeds, UK",
        "Lindenweg 4, Bremen, Germany",
        "8 rue des Lilas, Lyon, France",
        "3 Castle Street, York, UK",
        "Am Markt 17, Kassel, Germany",
    ];

    private long _progressedAt = Stopwatch.GetTimestamp();

    /// <summary>Declares the shop's event, hook, functions and recipe, as an application does.</summary>
    public static void AddTo(IIridiumBuilder iridium) =>
        iridium
            .AddEvent<OrderPlaced>(EventType)
            // An order can wait for a worker that starts beside two nodes on the visitor's machine.
            .AddHook<OrderPlaced, Refusal>(Hook, new HookOptions { Timeout = TimeSpan.FromSeconds(10) })
            .AddHostModule<ShopModule>("shop")
            .AddRecipe("large_orders", version: 1, SourceOf("large_orders"));

    /// <summary>Waits until the cluster has its nodes, or gives up.</summary>
    /// <param name="report">Receives what the user should read.</param>
    public async Task WaitForNodesAsync(int nodes, Action<string> report)
    {
        report($"Waiting for {nodes} nodes...");
        for (TimeSpan waited = default; waited < JoinTimeout && await CountNodesAsync() < nodes; waited += RetryDelay)
            await Task.Delay(RetryDelay, stopping);
        if (await CountNodesAsync() < nodes)
            report("Some nodes have not joined, so the shop runs without them. !cluster_members lists the others.");
    }

    /// <summary>Opens the shop, which then places further orders in the background until it is cancelled.</summary>
    /// <returns>The outcome, for the user to read.</returns>
    public async Task<string> StartAsync()
    {
        try
        {
            _ = PlaceLaterOrdersAsync(await OpenAsync());
            return "The demo shop is open, and orders are coming in. In the dashboard, try another minimum for its "
                + "vouchers, and repair the orders that were charged and never shipped.";
        }
        catch (Exception failure) when (failure is IridiumException or Palladium.PythonException)
        {
            stopping.ThrowIfCancellationRequested();
            return $"The demo shop could not open: {failure.Message}";
        }
    }

    private async Task<int> CountNodesAsync() =>
        (await cluster.GetMembersAsync(stopping)).Count(member => member is { Status: "Up", Alias: not null });

    /// <summary>Deploys the automations, places the first orders, and waits until they are handled.</summary>
    /// <returns>How many orders the shop has had.</returns>
    public async Task<int> OpenAsync()
    {
        // A data directory that the user chose may hold the shop already, with the user's changes.
        int placed = await PersistAsync(CountOrdersAsync);
        if (placed > 0)
            return placed;
        var tests = FileBundle.Create([new("test_shipping.py", Encoding.UTF8.GetBytes(Read("test_shipping.py")))]);
        await Task.WhenAll(
            DeployAsync("shipping", SourceOf("shipping") with { Files = new ProgramFiles([tests]) }),
            DeployAsync("checkout", SourceOf("checkout")),
            DeployAsync("vouchers", SourceOf("vouchers")),
            DeployAsync("reviews", SourceOf("reviews"))
        );
        var together = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentOrders, CancellationToken = stopping };
        await Parallel.ForAsync(1, FirstOrders + 1, together, async (number, _) => await PlaceAsync(number));
        for (TimeSpan waited = default; await PersistAsync(HasBacklogAsync); waited += RetryDelay)
        {
            if (waited > StallTimeout)
                throw new IridiumTimeoutException("Its first orders still wait. The Activity page says why.");
            await Task.Delay(RetryDelay, stopping);
        }
        return FirstOrders;
    }

    /// <summary>An order is published before it is handled, so the failures that the tour repairs come later.</summary>
    /// <remarks>A run of <c>reviews</c> need only have started, because it sleeps for a minute.</remarks>
    private async Task<bool> HasBacklogAsync() =>
        await client
            .ListRunsAsync(new RunQuery(), stopping)
            .AnyAsync(
                run => run.Deployment == "reviews" ? run.Status == RunStatus.Queued : run.EndedAt is null,
                stopping
            );

    /// <remarks>The first orders are placed together, so the latest event need not have the highest number.</remarks>
    private async Task<int> CountOrdersAsync()
    {
        var query = new EventQuery { Type = EventType, NewestFirst = true };
        return await client
            .ListEventsAsync(query, stopping)
            .Take(FirstOrders)
            .Select(logged => int.TryParse(logged.Id, CultureInfo.InvariantCulture, out int number) ? number : 0)
            .DefaultIfEmpty()
            .MaxAsync(cancellationToken: stopping);
    }

    private Task<Deployment> DeployAsync(string name, ProgramSource source)
    {
        // The log is empty, so a plan would have nothing to try.
        var options = new DeployOptions
        {
            Author = "the demo",
            Note = "Opens the shop",
            SkipPlan = true,
        };
        return PersistAsync(() => client.DeployAsync(name, source, options, stopping));
    }

    /// <summary>Repeats an idempotent request that a busy machine has not answered in time.</summary>
    private async Task<T> PersistAsync<T>(Func<Task<T>> request)
    {
        while (true)
        {
            try
            {
                T result = await request();
                Volatile.Write(ref _progressedAt, Stopwatch.GetTimestamp());
                return result;
            }
            catch (IridiumException failure) when (IsTransient(failure) && !HasStalled())
            {
                await Task.Delay(RetryDelay, stopping);
            }
        }
    }

    private static bool IsTransient(IridiumException failure) =>
        failure is IridiumTimeoutException or NodeUnavailableException or StoreUnavailableException;

    private bool HasStalled() => Stopwatch.GetElapsedTime(Volatile.Read(ref _progressedAt)) > StallTimeout;

    private static ProgramSource SourceOf(string name) => new(Read($"{name}.py"), $"{name}.py");

    private static string Read(string file)
    {
        using var text = new StreamReader(typeof(DemoShop).Assembly.GetManifestResourceStream(file)!);
        return text.ReadToEnd();
    }

    /// <summary>
    /// Publishes an order, unless a rule refuses it. Its id keeps a repetition from placing it twice.
    /// </summary>
    private async Task PlaceAsync(int number)
    {
        // Later orders avoid the bug, so that the visitor repairs as many as the guide says.
        string flat = number <= FirstOrders && number % OrdersPerFlat == 0 ? $"Flat {1 + number % 7}, " : "";
        var order = new OrderPlaced(
            $"{Customers[number % Customers.Length]}@example.com",
            flat + Addresses[number % Addresses.Length],
            Total: 12.50m + number * 37 % 90
        );
        var placed = new IridiumEvent(EventType, order) { Id = $"{number}", Subject = $"order-{1000 + number}" };
        // A rule that has failed does not cost the shop an order.
        HookResult<Refusal> result = await PersistAsync(() =>
            client.AskAsync<Refusal>(Hook, order, placed.Subject, cancellationToken: stopping)
        );
        if (result.Answers.Count == 0)
            await PersistAsync(() => client.PublishAsync(placed, stopping));
    }

    private async Task PlaceLaterOrdersAsync(int placed)
    {
        for (int number = placed + 1; number <= placed + LaterOrders; number++)
        {
            await Task.Delay(Pace * 2 * Random.Shared.NextDouble(), stopping);
            try
            {
                await PlaceAsync(number);
            }
            catch (IridiumException)
            {
                // The user is invited to experiment, for example with the tenant's limits. The next order may succeed.
            }
        }
    }
}
