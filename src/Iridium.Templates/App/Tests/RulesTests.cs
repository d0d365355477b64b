using System.Collections.Concurrent;
using Iridium.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

public sealed class RulesTests
{
    [Fact]
    public async Task A_buyer_is_thanked_at_once_and_asked_a_minute_later()
    {
        // This is the real application, with a store in memory and a clock that only the test moves.
        var sender = new FakeSender();
        await using var application = new WebApplicationFactory<Program>().WithWebHostBuilder(web =>
            web.ConfigureServices(services => services.AddSingleton<IMessageSender>(sender).AddIridiumTesting())
        );
        using HttpClient http = application.CreateClient();
        IridiumTestClock clock = application.Services.GetRequiredService<IridiumTestClock>();

        using HttpResponseMessage response = await http.PostAsync("/orders/ada/tea", content: null);
        response.EnsureSuccessStatusCode();

        await clock.AdvanceAsync(TimeSpan.Zero); // Waits until the event has been handled.
        Assert.Equal(["ada: Thank you for order number 1."], sender.Sent);

        await clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["ada: Thank you for order number 1.", "ada: How do you like your tea?"], sender.Sent);
    }

    private sealed class FakeSender : IMessageSender
    {
        public ConcurrentQueue<string> Sent { get; } = new();

        public Task SendAsync(string buyer, string text, string idempotencyKey)
        {
            Sent.Enqueue($"{buyer}: {text}");
            return Task.CompletedTask;
        }
    }
}
