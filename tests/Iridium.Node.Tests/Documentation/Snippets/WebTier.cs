using Iridium.Actors;
using Iridium.AspNetCore;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The snippets of client.md, and a test that runs them against a node.</summary>
public sealed class WebTier
{
    // begin-snippet: client-proxy
    public interface ICart
    {
        Task<int> AddAsync(string item, CancellationToken cancellationToken); // calls add, and waits

        Task<CallId> CheckOutAsync(); // sends check_out
    }

    // end-snippet

    [Fact]
    public async Task The_web_tier_of_the_guide_calls_a_node()
    {
        const string Cart = """
            items = []
            def add(item: str):
                items.append(item)
                return len(items)
            def check_out():
                return " and ".join(items)
            """;
        WebApplicationBuilder nodes = CreateBuilder();
        nodes.Services.AddIridium(options => options.Isolation.Default = TestIsolation.Default).UseInMemoryStore();
        await using WebApplication node = nodes.Build();
        node.MapIridiumApi();
        await node.StartAsync();
        WebApplicationBuilder builder = CreateBuilder();
        builder.Configuration["Iridium:Url"] = node.Urls.Single();
        await using WebApplication web = Build(builder);
        await web.StartAsync();
        await web.Services.GetRequiredService<IIridiumClient>().DeployAsync("cart", new(Cart, "cart.py"));
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new(web.Urls.Single()),
        };

        (await browser.PostAsync("/carts/ada/tea", null)).EnsureSuccessStatusCode();
        (await browser.PostAsync("/carts/ada/mug", null)).EnsureSuccessStatusCode();
        HttpResponseMessage accepted = await browser.PostAsync("/orders/ada", null);

        Assert.Equal("tea and mug", await browser.GetStringAsync(accepted.Headers.Location));
        await web.StopAsync();
        await node.StopAsync();
    }

    private static WebApplicationBuilder CreateBuilder()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        return builder;
    }

    private static WebApplication Build(WebApplicationBuilder builder)
    {
        // begin-snippet: client-web
        builder.Services.AddIridiumClient(options =>
        {
            options.Addresses.Add(new Uri(builder.Configuration["Iridium:Url"]!)); // such as http://127.0.0.1:9110
            options.Token = builder.Configuration["Iridium:Token"];
        });

        var app = builder.Build();
        app.MapPost(
            "/carts/{customer}/{item}",
            (string customer, string item, IIridiumClient iridium, CancellationToken aborted) =>
                iridium.GetProxy<ICart>("cart", customer).AddAsync(item, aborted)
        );
        app.MapPost("/orders/{customer}", async (string customer, IIridiumClient iridium) =>
            Results.Accepted($"/receipts/{await iridium.GetProxy<ICart>("cart", customer).CheckOutAsync()}")
        );
        app.MapGet("/receipts/{id}", (CallId id, IIridiumClient iridium, CancellationToken aborted) =>
            iridium.GetResultAsync<string>(id, aborted)
        );
        // end-snippet
        return app;
    }
}
