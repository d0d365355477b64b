using static Iridium.Actors.Tests.Backtests.InvoicingApplication;

namespace Iridium.Actors.Tests.Backtests;

/// <summary>After the present, the clock of a backtest runs on, and its summary says what differs.</summary>
public sealed class LookAheadTests : IAsyncLifetime
{
    private InvoicingApplication _app = null!;

    public async Task InitializeAsync() => _app = await StartAsync();

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task A_failure_behind_an_open_wait_only_warns()
    {
        await _app.DeployAsync(Plain("await asyncio.sleep(DAY); mail('a')"));
        await _app.PublishAsync("issued", "a");

        DeploymentPlan plan = (await _app.DeployAsync(Plain("await asyncio.sleep(DAY); mail(1 / 0)"))).Plan!;

        Assert.EndsWith(
            """
              runs  1
              if nothing else happens:
                books.mail   1 -> 0
                failed runs  0 -> 1
              summary   If nothing else happens, 1 call of books.mail would not be made. 1 run would newly fail.
              differs   a
              warning   rules.py:7  ZeroDivisionError: division by zero
                        1 run, of a; it is yet to come, if nothing else happens
            """,
            plan.ToText()
        );
        Assert.Equal([false, true], plan.Backtest!.Timelines[0].Draft.Select(step => step.IsAhead));
        Assert.Empty(_app.Effects);
    }

    [Fact]
    public async Task What_lies_ahead_does_not_excuse_a_failure_of_the_past()
    {
        await _app.DeployAsync(Plain("await asyncio.sleep(DAY); 1 / 0"));
        await _app.PublishAsync("issued", "a");

        Assert.Equal(1, (await _app.BacktestAsync(Plain("1 / 0"))).NewlyFailingRuns);
    }

    [Fact]
    public async Task Reads_unknown_answers_and_events_ahead_leave_the_past_as_it_is()
    {
        const string Other = "\n@on('noted')\ndef note(event): print(charge(event.subject))";
        await _app.PublishAsync("issued", "a");

        Backtest backtest = await _app.BacktestAsync(
            Plain("await asyncio.sleep(DAY)\n    if not is_paid('a'): publish('noted', 1, subject='b')") + Other
        );

        Assert.Equal((1, false, 0), (backtest.TotalSubjects, backtest.SawTodaysData, backtest.Draft.Inconclusive));
        Assert.Equal(["books.charge", "publish"], backtest.DraftAhead.Effects.Keys);
        Assert.Equal(1, backtest.DraftAhead.Inconclusive);
    }

    [Theory]
    [InlineData("while True: await asyncio.sleep(60)", 0)]
    [InlineData("while True: await asyncio.sleep(60); mail('a')", 65)]
    [InlineData("while True: await asyncio.sleep(30 * DAY); mail('a')", 13)]
    [InlineData("await asyncio.sleep(401 * DAY); mail('a')", 0)]
    public async Task A_look_ahead_ends_with_its_wake_ups_its_steps_or_its_days(string body, int mails)
    {
        await _app.DeployAsync(Plain("pass"));
        await _app.PublishAsync("issued", "a");

        Backtest backtest = await _app.BacktestAsync(Plain(body));

        Assert.Equal((0, 1), (backtest.Draft.Inconclusive, backtest.DraftAhead.Inconclusive));
        Assert.Equal(mails, backtest.DraftAhead.Effects.GetValueOrDefault("books.mail"));
        Assert.Contains("1 subject would go on beyond the end of the trial.", backtest.Summary);
        Assert.InRange(
            backtest.Timelines[0].Draft[^1].At - backtest.Timelines[0].Draft[0].At,
            default,
            TimeSpan.FromDays(401)
        );
    }

    [Fact]
    public async Task Schedules_are_compared_as_far_as_both_were_followed()
    {
        const string Daily = "@on(every=86400)\ndef report(event): mail('boss')";
        await _app.DeployAsync(Daily);

        Backtest same = await _app.BacktestAsync($"{Daily} # The same.");
        Backtest twice = await _app.BacktestAsync(Daily.Replace("86400", "43200"));

        Assert.Equal(("No difference in effects was found.", 0), (same.Summary, same.Timelines.Length));
        Assert.Equal((15, 30), (twice.CurrentAhead!.Effects["books.mail"], twice.DraftAhead.Effects["books.mail"]));
        Assert.Equal("If nothing else happens, 15 new calls of books.mail would be made.", twice.Summary);
    }

    [Fact]
    public async Task The_summary_names_what_differs_when_the_counts_are_equal()
    {
        const string Url = "'https://example.com/', headers={'x-key': 'hunter2'}";
        (string Current, string Draft, string Summary)[] changes =
        [
            ("mail('a')", "mail('b')", "2 calls of books.mail would have had another 'to'."),
            ("mail('a')", "mail('a', text='bye')", "2 calls of books.mail would have had another text."),
            ("mail('a')", "mail(text='hello', to='a')", "No difference in effects was found."),
            (
                "mail('a'); mail('b'); mail('c')",
                "mail('b'); mail('c')",
                "2 calls of books.mail would not have been made."
            ),
            (
                "mail('a'); mail('b')",
                "mail('b'); mail('a')",
                "2 calls of books.mail would have been made in another order."
            ),
            (
                "time.sleep(DAY); mail('a')",
                "time.sleep(3600); mail('a')",
                "2 calls of books.mail would have been made 23 hours earlier."
            ),
            (
                "mail('a')",
                "time.sleep(event.data.amount); mail('a')",
                "2 calls of books.mail would have been made up to 1 minute 30 seconds later."
            ),
            (
                "publish('x', dict(a=1, b=2))",
                "publish('x', dict(a=1, b=3))",
                "2 calls of publish would have had another data.b."
            ),
            ("publish('x', 1)", "publish('y', 1)", "2 calls of publish would have had another type."),
            (
                "send(instance('bank').pay, 1)",
                "send(instance('bank').pay, 2)",
                "2 calls of bank.pay would have had another argument."
            ),
            (
                $"http.post({Url}, json=1)",
                $"http.post({Url}, json=2)",
                "2 calls of http.post would have had another body."
            ),
            (
                $"http.post({Url})",
                $"http.post({Url.Replace('2', '3')})",
                "2 calls of http.post would have had another argument."
            ),
        ];
        await _app.PublishAsync("issued", "a");
        await _app.PublishAsync("issued", "b", amount: 90);
        await _app.AdvanceAsync(TimeSpan.FromDays(2));

        foreach ((string current, string draft, string summary) in changes)
        {
            await _app.DeployAsync(Plain(current), new DeployOptions { SkipPlan = true });
            DeploymentPlan plan = await _app.PlanAsync(Plain(draft));
            Assert.Equal(summary, plan.Backtest!.Summary);
            Assert.DoesNotContain("hunter", plan.ToText());
        }
    }

    private static string Plain(string body) => $"@on('issued')\nasync def handle(event):\n    {body}";
}
