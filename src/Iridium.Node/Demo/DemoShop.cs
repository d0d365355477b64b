using System.Text.Json;
using Iridium.Actors;

namespace Iridium.Node.Demo;

/// <summary>
/// The shop of <c>iridium dev --demo</c>: carts, orders and subscriptions under light load. One subscription fails,
/// because of a bug to find.
/// </summary>
internal sealed class DemoShop(IIridiumClient client, IIridiumCluster cluster)
{
    /// <summary>
    /// After this many orders the customers only browse, so that a demo that is left running does not keep growing.
    /// </summary>
    private const int MaxOrders = 500;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(1);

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

    private static readonly string[] Items = ["tea", "tea", "coffee", "coffee", "mug", "kettle"];

    /// <summary>Opens the shop, and sends customers until it is cancelled.</summary>
    /// <param name="nodes">The size of the cluster to wait for, so that the programs are spread over it.</param>
    /// <param name="report">Receives what the user should read.</param>
    public async Task RunAsync(int nodes, Action<string> report, CancellationToken cancellationToken)
    {
        try
        {
            if (nodes > 1)
                report($"Waiting for {nodes} nodes, and then opening the shop...");
            for (
                TimeSpan waited = default;
                waited < JoinTimeout && await CountNodesAsync(cancellationToken) < nodes;
                waited += Pace
            )
                await Task.Delay(Pace, cancellationToken);
            await OpenAsync(cancellationToken);
            report(
                "The demo shop is open. One subscription keeps failing: open it from the dashboard's overview, "
                    + "and find out why."
            );
            await SendCustomersAsync(cancellationToken);
        }
        catch (Exception failure) when (failure is IridiumException or Palladium.PythonException)
        {
            if (!cancellationToken.IsCancellationRequested)
                report($"The demo shop could not open: {failure.Message}");
        }
    }

    private async Task<int> CountNodesAsync(CancellationToken cancellationToken) =>
        (await cluster.GetMembersAsync(cancellationToken)).Count(member => member is { Status: "Up", Alias: not null });

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        // A data directory that the user chose may hold the shop already, with the user's fix.
        if (await client.GetDeploymentAsync("subscription", cancellationToken) is not null)
            return;
        foreach (string name in (string[])["order", "cart", "subscription"])
        {
            using var source = new StreamReader(typeof(DemoShop).Assembly.GetManifestResourceStream($"{name}.py")!);
            await client.DeployAsync(
                name,
                new ProgramSource(await source.ReadToEndAsync(cancellationToken), $"{name}.py"),
                null,
                cancellationToken
            );
        }
        foreach ((int index, string customer) in Customers[..6].Index())
        {
            await CallAsync(
                "subscription",
                customer,
                "subscribe",
                [index % 2 == 0 ? "small" : "large"],
                cancellationToken
            );
            await CallAsync("subscription", customer, "renew", [], cancellationToken);
        }
        await CallAsync("subscription", "grace", "apply_coupon", ["WELCOME20"], cancellationToken);
        await client.GetProgram("subscription", "grace").SendAsync("renew", [], null, cancellationToken);
        // Random customers seldom spend enough to need an approval.
        await CallAsync("cart", "ada", "add", ["kettle", 2], cancellationToken);
        await CallAsync("cart", "ada", "checkout", [], cancellationToken);
    }

    private async Task SendCustomersAsync(CancellationToken cancellationToken)
    {
        for (int orders = 0; ; await Task.Delay(Pace * 2 * Random.Shared.NextDouble(), cancellationToken))
        {
            string customer = Customers[Random.Shared.Next(Customers.Length)];
            try
            {
                if (orders == MaxOrders || Random.Shared.Next(3) > 0)
                    await CallAsync("cart", customer, "total", [], cancellationToken);
                else if (
                    await CallAsync(
                        "cart",
                        customer,
                        "add",
                        [Items[Random.Shared.Next(Items.Length)]],
                        cancellationToken
                    )
                        is { } total
                    && total.TryGetInt64(out long cents)
                    && cents > 2000
                    && Random.Shared.Next(3) == 0
                )
                {
                    orders++;
                    await CallAsync("cart", customer, "checkout", [], cancellationToken);
                }
            }
            catch (Exception failure)
                when (failure is IridiumException or Palladium.PythonException or InvalidOperationException)
            {
                // The user is invited to kill nodes and to change the code. The dashboard shows what fails.
            }
        }
    }

    private Task<JsonElement> CallAsync(
        string deployment,
        string key,
        string function,
        object?[] arguments,
        CancellationToken cancellationToken
    ) => client.GetProgram(deployment, key).CallAsync<JsonElement>(function, arguments, null, cancellationToken);
}
