using Xunit;

namespace PackagedApp;

public sealed class AppTests
{
    [Fact]
    public async Task A_test_host_gets_confined_workers() =>
        Assert.Equal("42 from a confined worker", await App.RunAsync());
}
