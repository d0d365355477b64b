using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

/// <summary>Each test has the real application, with a store in memory and a clock that only the test moves.</summary>
public sealed class RulesTests : IAsyncLifetime
{
    private readonly FakeSender _sender = new();
    private readonly WebApplicationFactory<Program> _application;
    private readonly HttpClient _http;

    public RulesTests()
    {
        _application = new WebApplicationFactory<Program>().WithWebHostBuilder(web =>
            web.ConfigureServices(services => services.AddSingleton<IMessageSender>(_sender).AddIridiumTesting())
        );
        _http = _application.CreateClient();
    }

    private IridiumTestClock Clock => _application.Services.GetRequiredService<IridiumTestClock>();

    private IIridiumAdmin Acme => _application.Services.GetRequiredService<IIridiumAdmin>().ForTenant("acme");

    public async Task InitializeAsync() => (await _http.PutAsync("/shops/acme", null)).EnsureSuccessStatusCode();

    public async Task DisposeAsync() => await _application.DisposeAsync();

    [Fact]
    public async Task A_buyer_is_thanked_at_once_and_asked_a_minute_later()
    {
        await OrderAsync("ada", "tea");
        Assert.Equal(["ada: Thank you for order number 1."], _sender.Sent);

        await Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["ada: Thank you for order number 1.", "ada: How do you like your tea?"], _sender.Sent);
    }

    [Fact]
    public async Task The_digest_counts_the_orders_of_all_buyers()
    {
        await Acme.InstallRecipeAsync(
            "digest",
            new() { Settings = new Dictionary<string, object?> { ["AT"] = "18:30" } }
        );
        await OrderAsync("ada", "tea");
        await OrderAsync("grace", "mug");

        await Clock.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Contains("the owner of acme: Orders since the last digest: 2.", _sender.Sent);
    }

    [Fact]
    public async Task An_item_that_is_sold_out_is_refused()
    {
        await Acme.InstallRecipeAsync("stock");

        HttpResponseMessage refused = await _http.PostAsync("/shops/acme/buyers/ada/orders/cake", null);

        Assert.Equal("\"We have no more cake.\"", await refused.Content.ReadAsStringAsync());
        await OrderAsync("ada", "tea");
    }

    [Fact]
    public async Task The_owner_is_told_when_an_automation_fails()
    {
        await OrderAsync("ada", item: new string('x', 200)); // The question about it will be too long.

        await Clock.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Contains("the owner of acme: rules is failing.", _sender.Sent);
    }

    [Fact]
    public async Task An_erased_buyer_is_forgotten()
    {
        await OrderAsync("ada", "tea");

        (await _http.DeleteAsync("/shops/acme/buyers/ada")).EnsureSuccessStatusCode();
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["ada: Thank you for order number 1."], _sender.Sent);
        Assert.Empty(await Acme.ListEventsAsync(new() { Type = "order.placed" }).ToListAsync());
    }

    private async Task OrderAsync(string buyer, string item)
    {
        (await _http.PostAsync($"/shops/acme/buyers/{buyer}/orders/{item}", null)).EnsureSuccessStatusCode();
        await Clock.AdvanceAsync(TimeSpan.Zero); // Waits until the event has been handled.
    }

    private sealed class FakeSender : IMessageSender
    {
        public ConcurrentQueue<string> Sent { get; } = new();

        public Task SendAsync(string recipient, string text, string idempotencyKey)
        {
            Sent.Enqueue($"{recipient}: {text}");
            return Task.CompletedTask;
        }
    }
}
