using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Node.Tests.Documentation;
using Iridium.Testing;
using Iridium.Wishes;

namespace Iridium.Node.Tests.Mcp;

/// <summary>The trial with a language model, in <c>tests/tools/Iridium.Wishes</c>.</summary>
public sealed class WishTests
{
    public static TheoryData<string> Ids { get; } = [.. Wish.All.Select(wish => wish.Id)];

    [Fact]
    public void Each_set_has_ten_wishes() =>
        Assert.Equal([new("practice", 10), new("unseen", 10)], Wish.All.CountBy(wish => wish.Set).ToArray());

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Ids))]
    public async Task A_check_accepts_the_right_script_and_rejects_an_empty_one_and_each_mistake(string id)
    {
        Wish wish = Wish.All.Single(wish => wish.Id == id);

        Assert.Empty(await Check.RunAsync(wish, [wish.Right]));

        Assert.NotEmpty(wish.Mistakes);
        foreach (Script wrong in wish.Mistakes.Select(wish.Right.With).Append(new(wish.Right.Name, "")))
        {
            IReadOnlyList<string> differences = await Check.RunAsync(wish, [wrong]);
            Assert.NotEmpty(differences);
            // A mistake that does not compile would say nothing about the scenario.
            Assert.DoesNotContain(Check.NotDeployed, differences[0]);
        }
    }

    [Fact]
    public async Task A_script_that_does_not_deploy_fails_its_check() =>
        Assert.StartsWith(Check.NotDeployed, Assert.Single(await Check.RunAsync(Wish.All[0], [new("wish", "def")])));

    [Fact]
    public async Task The_first_draft_counts_although_it_is_replaced()
    {
        Wish wish = Wish.All.Single(wish => wish.Id == "practice-09");
        await using Server server = await Server.StartAsync("http://127.0.0.1:0", [wish]);
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", server.Tokens[wish.Id]);
        Assert.Contains("ticket.answered", await http.GetStringAsync("/api/events"));
        Assert.Empty(await Server.GetFirstDraftsAsync(server.Url, wish));

        foreach (string source in new[] { wish.Right.Source, "" })
        {
            var draft = new { source, settings = JsonElement.Parse(wish.Right.Settings) };
            (await http.PutAsJsonAsync($"/api/deployments/{wish.Right.Name}/draft", draft)).EnsureSuccessStatusCode();
        }

        Assert.Empty(await Check.RunAsync(wish, await Server.GetFirstDraftsAsync(server.Url, wish)));
    }

    [Fact]
    public async Task The_trial_has_the_functions_of_the_Helpdesk_sample()
    {
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services => services.AddHelpdesk([]));
        var stubs = await host.Client.GetStubsAsync();

        foreach (string module in new[] { "crm", "mail", "tickets" })
            Assert.Equal(
                Signatures(File.ReadAllText(Path.Combine(Page.Root, $"src/samples/Helpdesk/Scripts/{module}.pyi"))),
                Signatures(stubs.Single(stub => stub.File == $"{module}.pyi").Text)
            );

        static string[] Signatures(string stub) =>
            [.. Regex.Matches(stub, "def .* -> [^:]+").Select(match => match.Value).Order()];
    }
}
