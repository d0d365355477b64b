using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using PuppeteerSharp;

namespace Iridium.Node.Tests.Samples;

/// <summary>The Rules sample, run as a separate process.</summary>
public sealed class SampleRulesTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Orders_pass_through_the_rules_that_customers_save()
    {
        using Process shop = StartShop();
        try
        {
            using var client = new HttpClient { BaseAddress = await PageOf(shop) };
            Assert.Contains("Rules for orders", await client.GetStringAsync("/"));
            Assert.Equal(["delivery: 50 of lamp are too many"], await Order());

            Assert.Contains("missing 1 required positional argument: 'item'", Assert.Single(await Send("/check", "return in_stock()")));
            Assert.Empty(await Send("/rules", "if order.lines[0].cents > 1000:\n    return [f'{order.customer} must ask']"));
            Assert.Empty(await Send("/rules", "while True: pass", "endless", isSaved: false));
            Assert.Empty(await Send("/rules", "def check(order):\n    while True: pass", "slow"));
            Assert.Equal(
                ["delivery: Ada must ask", "slow: the rule failed: The program was ended after 1000000 instructions: see Limits.Fuel."], await Order());

            async Task<string[]> Send(string path, string text, string name = "delivery", bool isSaved = true)
            {
                HttpResponseMessage answer = path == "/check"
                    ? await client.PostAsJsonAsync(path, new { name, text }) : await client.PutAsJsonAsync(path, new { name, text });
                string[] errors = (await answer.Content.ReadFromJsonAsync<string[]>())!;
                if (isSaved) return errors;
                Assert.NotEmpty(errors);
                return [];
            }

            async Task<string[]> Order()
            {
                HttpResponseMessage answer = await client.PostAsJsonAsync(
                    "/orders", new { customer = "Ada", country = "NL", lines = new[] { new { item = "lamp", count = 50, cents = 4500 } } });
                return [.. (await answer.Content.ReadFromJsonAsync<JsonElement[]>())!
                    .Select(problem => $"{problem.GetProperty("rule").GetString()}: {problem.GetProperty("text").GetString()}")];
            }
        }
        finally
        {
            shop.Kill();
        }
    }

    /// <summary>In Debian's <c>chromium</c>, or the browser that PUPPETEER_EXECUTABLE_PATH names.</summary>
    [Trait("Category", "Browser")]
    [Fact]
    public async Task A_customer_sees_at_once_what_is_wrong_with_a_rule_and_an_order_passes_through_it()
    {
        using Process shop = StartShop();
        try
        {
            await using IBrowser browser = await Puppeteer.LaunchAsync(new LaunchOptions
            {
                ExecutablePath = Environment.GetEnvironmentVariable("PUPPETEER_EXECUTABLE_PATH") ?? "/usr/bin/chromium",
                // Chromium refuses to protect root from its pages.
                Args = Environment.IsPrivilegedProcess ? ["--no-sandbox", "--disable-quic"] : ["--disable-quic"],
            });
            await using IPage page = await browser.NewPageAsync();
            await page.GoToAsync($"{await PageOf(shop)}");
            await Shows("#problems", "50 of lamp are too many");

            await Write("return [order.custom");
            await Shows("#errors", "SyntaxError: '[' was never closed");
            await Write("return [f'{order.customer} must ask']");
            await Shows("#errors", "This rule is fine.");
            await page.ClickAsync("#save");
            await Shows("#problems", "delivery: Ada must ask");

            async Task Write(string rule)
            {
                await page.EvaluateExpressionAsync("document.getElementById('rule').value = ''");
                await page.TypeAsync("#rule", rule);
            }

            Task Shows(string where, string text) => page.WaitForFunctionAsync(
                "(where, text) => document.querySelector(where).textContent.includes(text)",
                new WaitForFunctionOptions { Timeout = (int)Timeout.TotalMilliseconds }, where, text);
        }
        finally
        {
            shop.Kill();
        }
    }

    private static Process StartShop() => Process.Start(
        new ProcessStartInfo(SampleApplications.PathOf("Rules"), ["--urls=http://127.0.0.1:0"]) { RedirectStandardOutput = true })!;

    private static async Task<Uri> PageOf(Process shop)
    {
        string line = (await shop.StandardOutput.ReadLineAsync().WaitAsync(Timeout))!;
        return new Uri(line[line.IndexOf("http", StringComparison.Ordinal)..]);
    }
}
