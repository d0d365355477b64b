using Iridium.Actors;
using Iridium.Testing;
using Xunit;

namespace PackagedApp;

public sealed class AppTests
{
    [Fact]
    public async Task A_test_host_gets_confined_workers() =>
        Assert.Equal("42 from a confined worker", await App.RunAsync());

    [Fact]
    public async Task A_test_skips_a_year()
    {
        const string source = "import asyncio\nasync def wait(): return await asyncio.sleep(365 * 86400, 42)";
        await using IridiumTestHost host = await IridiumTestHost.StartAsync();
        await host.Client.DeployAsync("year", new ProgramSource(source, "year.py"));
        Task<int> result = host.Client.GetProgram("year").CallAsync<int>("wait", []);

        await host.Clock.AdvanceAsync(TimeSpan.FromDays(365));

        Assert.Equal(42, await result);
    }
}
