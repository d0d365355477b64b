// An application that runs untrusted Python as durable actors in its own actor system.
//     dotnet run --project src/samples/Host
// Run it again: the carts are kept in shop.db.

using Akka.Hosting;
using Iridium.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

HostApplicationBuilder builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddIridium().UseSqlite("shop.db").AddHostModule<Prices>("prices");
builder.Services.AddAkka("shop", akka => akka
    .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
    .WithIridium());
using IHost host = builder.Build();
await host.StartAsync();

var iridium = host.Services.GetRequiredService<IIridiumClient>();
await iridium.DeployAsync("cart", iridium.Compile("""
    from decimal import Decimal
    from prices import price_of

    total = Decimal(0)

    def add_item(item, count):
        global total
        total += price_of(item) * count
        return total
    """, "cart.py"));

// The first call creates the instance cart/ada.
decimal total = await iridium.GetProxy<ICart>("cart", "ada").AddItemAsync("tea", 3);
Console.WriteLine($"Ada's total is {total}");
await host.StopAsync();

/// <summary>The functions of cart.py: <c>AddItemAsync</c> calls <c>add_item</c>.</summary>
public interface ICart
{
    Task<decimal> AddItemAsync(string item, int count);
}

/// <summary>The Python module <c>prices</c>. It is created through dependency injection for each call.</summary>
public sealed class Prices
{
    public decimal PriceOf(string item) => item == "tea" ? 3.50m : 1.20m;
}
