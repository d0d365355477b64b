// begin-snippet: tutorial-program
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Palladium;
// end-snippet
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The Program.cs of docs/get-started/tutorial.md, in pieces, so that tests can start and stop it.</summary>
internal static class Tutorial
{
    public static WebApplication Build(string[] args)
    {
        // begin-snippet: tutorial-program
        var builder = WebApplication.CreateBuilder(args);
        builder
            .Services.AddIridium()
            .UseSqlite(Path.Combine(builder.Environment.ContentRootPath, "shop.db"))
            .AddHostModule<Payments>("payments");

        var app = builder.Build();
        app.MapIridiumApi("/iridium");
        app.MapIridiumDashboard("/dashboard");
        app.MapPost("/carts/{customer}/{item}", (string customer, string item, IIridiumClient iridium) =>
            iridium.GetProxy<ICart>("cart", customer).AddAsync(item, 1)
        );
        // end-snippet
        return app;
    }

    public static void Run(WebApplication app)
    {
        // begin-snippet: tutorial-program
        app.Run();
        // end-snippet
    }
}

// begin-snippet: tutorial-program
// The functions of cart.py that C# calls: AddAsync calls add.
public interface ICart
{
    Task<int> AddAsync(string item, int count);
}

// The Python module "payments": Charge becomes payments.charge(customer, cents).
public sealed class Payments(ILogger<Payments> logger)
{
    public string Charge(string customer, int cents, IdempotencyKey key)
    {
        if (cents <= 0)
            throw new HostException("there is nothing to pay");
        logger.LogInformation("Charging {Customer} {Cents} cents with the key {Key}", customer, cents, key);
        return $"{customer} paid {cents} cents";
    }
}
// end-snippet
