using System.Collections.Concurrent;
using Deque.AxeCore.Commons;
using PuppeteerSharp;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>
/// A page in Debian's <c>chromium</c>, or in the browser that PUPPETEER_EXECUTABLE_PATH names. It fails on script
/// errors and on requests to other hosts.
/// </summary>
internal sealed class DashboardTab(IBrowser browser, IPage page) : IAsyncDisposable
{
    private const int TimeoutMilliseconds = 60_000;

    /// <summary>If this variable names a folder, <see cref="ReviewAsync"/> saves screenshots there.</summary>
    private static readonly string? Screenshots = Environment.GetEnvironmentVariable("IRIDIUM_SCREENSHOTS");

    private readonly ConcurrentQueue<string> _problems = [];

    public IPage Page => page;

    public static async Task<DashboardTab> OpenAsync()
    {
        IBrowser browser = await Puppeteer.LaunchAsync(
            new LaunchOptions
            {
                ExecutablePath = Environment.GetEnvironmentVariable("PUPPETEER_EXECUTABLE_PATH") ?? "/usr/bin/chromium",
                // Chromium's sandbox does not start for root.
                Args = Environment.IsPrivilegedProcess ? ["--no-sandbox", "--disable-quic"] : ["--disable-quic"],
                DefaultViewport = new ViewPortOptions { Width = 1440, Height = 900 },
            }
        );
        var tab = new DashboardTab(browser, await browser.NewPageAsync());
        tab.Page.DefaultTimeout = TimeoutMilliseconds;
        tab.Page.PageError += (_, error) => tab._problems.Enqueue(error.Message);
        tab.Page.Request += (_, sent) =>
        {
            if (new Uri(sent.Request.Url) is { Scheme: not "data", IsLoopback: false })
                tab._problems.Enqueue($"It loaded {sent.Request.Url}.");
        };
        return tab;
    }

    /// <summary>Waits until an element contains a string.</summary>
    public Task ShowsAsync(string selector, string text) => FindAsync(selector, text);

    public async Task ClickAsync(string selector, string text = "") =>
        await (await FindAsync(selector, text)).EvaluateFunctionAsync("element => element.click()");

    /// <summary>Clicks, and waits for the page that the click loads.</summary>
    public Task FollowAsync(string selector, string text = "") =>
        Task.WhenAll(page.WaitForNavigationAsync(), ClickAsync(selector, text));

    /// <summary>
    /// Checks the page in both themes and at two widths: axe finds nothing, nothing overflows, and no text has become
    /// markup.
    /// </summary>
    public async Task ReviewAsync(string name)
    {
        Assert.False(
            await page.EvaluateExpressionAsync<bool>("!!(window.hacked || document.querySelector('.hostile'))"),
            $"{name} contains a program's markup."
        );
        await page.EvaluateExpressionAsync($"{new BundledAxeScriptProvider().GetScript()};0");
        foreach ((string theme, int width) in new[] { ("dark", 400), ("light", 400), ("dark", 1440), ("light", 1440) })
        {
            // The two other combinations add only pictures.
            bool isChecked = theme == "dark" == (width == 400);
            if (!isChecked && Screenshots is null)
                continue;
            await page.SetViewportAsync(new ViewPortOptions { Width = width, Height = 900 });
            await page.EvaluateFunctionAsync("theme => { document.documentElement.dataset.theme = theme; }", theme);
            if (Screenshots is not null)
                await page.ScreenshotAsync(
                    Path.Combine(Screenshots, $"{name}-{theme}-{width}.png"),
                    new ScreenshotOptions { FullPage = true }
                );
            if (!isChecked)
                continue;
            foreach (
                string problem in await page.EvaluateFunctionAsync<string[]>(
                    """
                    async () => (await axe.run({ preload: false })).violations.map(rule => `${rule.id}: ${rule.nodes[0].html.slice(0, 150)} ${rule.nodes[0].failureSummary}`)
                        .concat(document.documentElement.scrollWidth > innerWidth ? ['The page is wider than the window.'] : [])
                    """
                )
            )
                _problems.Enqueue($"{name}, {theme}, {width} pixels: {problem}");
        }
    }

    /// <summary>Saves a picture of what would not outlast the resizing in <see cref="ReviewAsync"/>.</summary>
    public Task CaptureAsync(string name) =>
        Screenshots is null ? Task.CompletedTask : page.ScreenshotAsync(Path.Combine(Screenshots, $"{name}.png"));

    public void AssertNoProblems() => Assert.True(_problems.IsEmpty, string.Join('\n', _problems));

    public ValueTask DisposeAsync() => browser.DisposeAsync();

    private async Task<IJSHandle> FindAsync(string selector, string text)
    {
        try
        {
            return await page.WaitForFunctionAsync(
                "(selector, text) => [...document.querySelectorAll(selector)].find(element => "
                    + "element.textContent.includes(text))",
                new WaitForFunctionOptions { PollingInterval = 50 },
                selector,
                text
            );
        }
        catch (WaitTaskTimeoutException)
        {
            throw new TimeoutException(
                $"No {selector} shows '{text}' at {page.Url}:\n{await page.EvaluateExpressionAsync<string>("document.body.innerText")}\n{string.Join('\n', _problems)}"
            );
        }
    }
}
