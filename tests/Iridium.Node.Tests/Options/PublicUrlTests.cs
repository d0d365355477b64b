using Iridium.Actors;

namespace Iridium.Node.Tests.Options;

public sealed class PublicUrlTests
{
    [Theory]
    [InlineData("https://iridium.example.com", true), InlineData("http://proxy:8080/iridium/", true)]
    [InlineData("iridium.example.com", false), InlineData("/api", false), InlineData("https://a.example?b", false)]
    [InlineData("https://user:password@a.example", false)]
    public void It_is_a_base_of_other_URLs(string url, bool isValid) =>
        Assert.Equal(isValid, new PublicUrlAttribute().IsValid(url));

    [Fact]
    public async Task Without_it_a_URL_waits_for_the_servers_own_address()
    {
        var options = new NodeOptions();
        Assert.Null(await options.Api.FindAsync(CancellationToken.None));

        options.Api.Expect("/iridium/");
        Task<string?> early = options.Api.FindAsync(CancellationToken.None);
        Assert.False(early.IsCompleted);
        options.Api.Listen("http://127.0.0.1:9110");
        Assert.Equal("http://127.0.0.1:9110/iridium", await early);

        options.PublicUrl = "https://example.com/";
        Assert.Equal("https://example.com/iridium", await options.Api.FindAsync(CancellationToken.None));
    }
}
