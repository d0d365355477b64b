using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Vm.Image;

namespace Iridium.Node.Demo;

/// <summary>
/// The shop of <c>iridium dev --demo</c>: carts, orders and a bank under light load. Some orders wait for approval, and
/// some have failed after their charge, because of a bug to find.
/// </summary>
/// <param name="stopping">Closes the shop.</param>
internal sealed class DemoShop(IIridiumAdmin client, IridiumCluster cluster, CancellationToken stopping)
{
    /// <summary>The orders that the shop has when it opens.</summary>
    private const int FirstOrders = 240;

    /// <summary>One order in this many goes to a flat, whose address <c>order.py</c> misreads.</summary>
    private const int OrdersPerFlat = 6;

    /// <summary>Orders that are placed together share their commits.</summary>
    private const int ConcurrentOrders = 32;

    /// <summary>
    /// After this many further orders the customers only browse, so that a demo that is left running stops growing.
    /// </summary>
    private const int MaxOrders = 500;

    /// <summary>The mean pause between customers, which keeps the load light. It also spaces retries.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(200);

    /// <summary>Keeps a node that never joins from preventing the shop from opening.</summary>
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
        "tony",
    ];

    private static readonly string[] Addresses =
    [
        "12 Mill Lane, Leeds, UK",
        "Lindenweg 4, Bremen, Germany",
        "8 rue des Lilas, Lyon, France",
        "3 Castle Street, York, UK",
        "Am Markt 17, Kassel, Germany",
    ];

    private static readonly string[] Items = ["tea", "tea", "coffee", "coffee", "mug", "kettle"];

    private long _progressedAt = Stopwatch.GetTimestamp();

    /// <summary>Waits until the cluster has its nodes, so that the programs are spread over it, or gives up.</summary>
    /// <param name="report">Receives what the user should read.</param>
    public async Task WaitForNodesAsync(int nodes, Action<string> report)
    {
        report($"Waiting for {nodes} nodes, and then opening the shop...");
        for (TimeSpan waited = default; waited < JoinTimeout && await CountNodesAsync() < nodes; waited += Pace)
            await Task.Delay(Pace, stopping);
        if (await CountNodesAsync() < nodes)
            report("Some nodes have not joined, so the shop opens without them. !cluster_members lists the others.");
    }

    /// <summary>Opens the shop, and sends customers until it is cancelled.</summary>
    /// <param name="report">Receives what the user should read.</param>
    public async Task RunAsync(Action<string> report)
    {
        try
        {
            await OpenAsync();
            report(
                "The demo shop is open. Some orders have failed after their charge: find the bug from the dashboard's "
                    + "overview, fix it, and retry them."
            );
            await SendCustomersAsync();
        }
        catch (Exception failure) when (failure is IridiumException or Palladium.PythonException)
        {
            if (!stopping.IsCancellationRequested)
                report($"The demo shop could not open: {failure.Message}");
        }
    }

    private async Task<int> CountNodesAsync() =>
        (await cluster.GetMembersAsync(stopping)).Count(member => member is { Status: "Up", Alias: not null });

    /// <summary>Deploys the shop, and places its first orders.</summary>
    public async Task OpenAsync()
    {
        // A data directory that the user chose may hold the shop already, with the user's fix.
        Deployment? known = await PersistAsync(() => client.GetDeploymentAsync("order", stopping));
        if (known is not null)
            return;
        var tests = FileBundle.Create([new("test_order.py", Encoding.UTF8.GetBytes(Read("test_order.py")))]);
        var options = new DeployOptions { Author = "the demo", Note = "Opens the shop" };
        await DeployAsync("bank", SourceOf("bank.py"));
        await DeployAsync("cart", SourceOf("cart.py"));
        ProgramSource order = SourceOf("order.py") with { Files = new ProgramFiles([tests]) };
        await DeployAsync("order", order);
        var together = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentOrders, CancellationToken = stopping };
        await Parallel.ForAsync(1, FirstOrders + 1, together, (number, _) => PlaceAsync(number));

        Task DeployAsync(string name, ProgramSource source) =>
            PersistAsync(() => client.DeployAsync(name, source, options, stopping));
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
                await Task.Delay(Pace, stopping);
            }
        }
    }

    private static bool IsTransient(IridiumException failure) =>
        failure is IridiumTimeoutException or NodeUnavailableException or StoreUnavailableException;

    private bool HasStalled() => Stopwatch.GetElapsedTime(Volatile.Read(ref _progressedAt)) > StallTimeout;

    private static ProgramSource SourceOf(string file) => new(Read(file), file);

    private static string Read(string file)
    {
        using var text = new StreamReader(typeof(DemoShop).Assembly.GetManifestResourceStream(file)!);
        return text.ReadToEnd();
    }

    /// <summary>Places one of the first orders, and waits until it has shipped or failed, unless it is large.</summary>
    private async ValueTask PlaceAsync(int number)
    {
        // Flats have even numbers and large orders odd ones, so no order meets the bug only after its approval.
        string flat = number % OrdersPerFlat == 0 ? $"Flat {1 + number % 7}, " : "";
        bool isLarge = number % 10 == 3;
        int cents = (isLarge ? 7800 : 450) + 440 * (number % 9);
        object[] arguments = [Customers[number % 11], flat + Addresses[number % Addresses.Length], cents];
        IProgramAdmin order = client.GetProgram("order", $"{1000 + number}");
        var once = new CallOptions { IdempotencyKey = "place" };
        CallId call = await PersistAsync(() => order.SendAsync("place", arguments, once, stopping));
        if (isLarge)
            return;
        try
        {
            await PersistAsync(() => client.GetResultAsync<string>(call, stopping));
        }
        catch (Palladium.UncaughtException)
        {
            // This is the failure that the visitor is to find, or the bank's timeout on a busy machine.
        }
    }

    private async Task SendCustomersAsync()
    {
        for (int orders = 0; ; await Task.Delay(Pace * 2 * Random.Shared.NextDouble(), stopping))
        {
            string customer = Customers[Random.Shared.Next(Customers.Length)];
            try
            {
                if (orders == MaxOrders || Random.Shared.Next(3) > 0)
                {
                    await CallCartAsync(customer, "total", []);
                    continue;
                }
                var added = await CallCartAsync(customer, "add", [Items[Random.Shared.Next(Items.Length)]]);
                bool isWorthOrdering = added is { } total && total.TryGetInt64(out long cents) && cents > 2000;
                if (isWorthOrdering && Random.Shared.Next(3) == 0)
                {
                    orders++;
                    await CallCartAsync(customer, "checkout", []);
                }
            }
            catch (Exception failure)
                when (failure is IridiumException or Palladium.PythonException or InvalidOperationException)
            {
                // The user is invited to kill nodes and to change the code. The dashboard shows what fails.
            }
        }
    }

    private Task<JsonElement> CallCartAsync(string customer, string function, object?[] arguments) =>
        client.GetProgram("cart", customer).CallAsync<JsonElement>(function, arguments, null, stopping);
}
