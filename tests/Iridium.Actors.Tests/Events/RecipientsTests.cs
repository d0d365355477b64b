using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Tests.Events;

[Trait("Category", "Core")]
public sealed class RecipientsTests
{
    /// <param name="history">The event's runs. A plus sign marks one that has started.</param>
    [Theory]
    [InlineData("", "a b", false, "a b")]
    [InlineData("a+Succeeded", "a added", true, "")]
    [InlineData("a+Succeeded", "renamed", true, "")]
    [InlineData("a-Queued", "a", true, "")]
    [InlineData("a+Cancelled", "a", false, "")]
    [InlineData("a+Cancelled", "a", true, "a")]
    [InlineData("a+Succeeded a+Failed", "a", true, "a")]
    [InlineData("a+Succeeded a-Cancelled", "a", false, "")]
    [InlineData("a+Failed", "renamed added", true, "renamed")]
    [InlineData("a+Dismissed", "a", true, "")]
    [InlineData("a-Cancelled", "added a", false, "a")]
    [InlineData("a-Cancelled", "renamed", false, "renamed")]
    [InlineData("a+Succeeded b-Skipped", "a b", false, "b")]
    [InlineData("a-Skipped b+Succeeded", "a", false, "")]
    [InlineData("a-Skipped b+Succeeded", "b added", false, "")]
    [InlineData("a+Succeeded b-Cancelled", "renamed b", false, "b")]
    [InlineData("a+Succeeded b-Cancelled", "renamed", false, "")]
    [InlineData("a+Succeeded b+Failed", "a b", false, "")]
    [InlineData("a+Succeeded b+Failed", "a renamed", true, "renamed")]
    public void No_handler_gets_an_event_that_it_may_have_had(
        string history,
        string handlers,
        bool again,
        string chosen
    )
    {
        EventRoute[] wanted = [.. handlers.Split(' ').Select(name => new EventRoute("app/s", name, false, ""))];
        PastRun[] runs = [.. history.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Parse)];
        var scope = new RedeliveryScope("acme", "app", Since: null, "s", LastEvent: 1, again ? runs.Length : 0);

        Choice[] deliveries = Recipients.Redeliver(wanted, Recipients.Of(runs, []), scope);

        Assert.Equal(chosen, string.Join(' ', deliveries.Select(one => one.Route.Function)));

        static PastRun Parse(string run, int index) =>
            new(index + 1, "app/s", run[..1], Enum.Parse<RunStatus>(run[2..]), HasStarted: run[1] == '+');
    }

    [Fact]
    public void Handlers_that_were_renamed_in_different_versions_keep_their_order()
    {
        EventRoute[] wanted = [new("app/s", "a2", false, ""), new("app/s", "b2", false, "")];
        PastRun[] runs =
        [
            new(1, "app/s", "a", RunStatus.Succeeded, HasStarted: true),
            new(2, "app/s", "b", RunStatus.Queued, HasStarted: false),
        ];
        PastRun[] had = Recipients.Of(
            runs,
            [
                ["x", "y", "a2", "b2"],
                ["x", "y", "a", "b2"],
                ["a", "b"],
            ]
        );

        List<Choice> chosen = Recipients.Choose(wanted, had, run => run.Status == RunStatus.Queued);

        Assert.Equal("b2", Assert.Single(chosen).Route.Function);
    }
}
