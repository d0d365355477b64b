using System.Text;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Backtests;

/// <summary>Generated scripts really handle generated events for days, and are then backtested.</summary>
public sealed class BacktestPropertyTests
{
    private const string Helpers = """
        total = 0
        def later(subject): mail(subject, f'timer {total}')
        async def wait_for_change(seconds):
            before = total
            try:
                async with asyncio.timeout(seconds): await until(lambda: total != before)
            except TimeoutError: return 'timed out'
            return 'changed'

        """;

    /// <summary>Handlers cause only events of later types, so that no script loops.</summary>
    private static readonly string[] Types = ["issued", "paid", "voided", "noted"];

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(5, 60)];

    [Theory, MemberData(nameof(Seeds)), Trait("Category", "Long")]
    public async Task Both_properties_hold_for_many_scripts(int seed)
    {
        await The_unchanged_source_has_the_effects_that_really_happened(seed);
        await No_backtest_changes_or_sends_anything(seed);
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public async Task The_unchanged_source_has_the_effects_that_really_happened(int seed)
    {
        await using InvoicingApplication app = await InvoicingApplication.StartAsync();
        string script = await LiveAsync(app, new Random(seed));
        int published = await app.Client.ListEventsAsync(new() { Type = "noted" }).CountAsync();

        Backtest unchanged = await app.BacktestAsync(script);
        // Only subjects that differ have timelines, and beside an empty draft, all with effects do.
        Backtest listed = await app.BacktestAsync("");

        Assert.Equal(
            (0, false, 0),
            (unchanged.ChangedSubjects.Length, unchanged.SawTodaysData, unchanged.Draft.Inconclusive)
        );
        Assert.Equal(app.Effects.Count + published, unchanged.Draft.Effects.Values.Sum());
        Assert.Equal(0, unchanged.NewlyFailingRuns);
        IEnumerable<(DateTimeOffset, string)> effects =
            from step in listed.Timelines.SelectMany(subject => subject.Current)
            where
                step is { Kind: BacktestStepKind.Effect, IsAhead: false }
                && step.Text.StartsWith("books.", StringComparison.Ordinal)
            select (step.At, step.Text);
        Assert.Contains(app.Effects, effect => effect.Text == "books.charge('fees')");
        Assert.Equal(app.Effects.Order(), effects.Order());
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task No_backtest_changes_or_sends_anything(int seed)
    {
        string[] outward =
        [
            "import kv; kv.set('a', kv.get('a', 0) + 1)",
            "send(instance('audit').note)",
            "instance('audit').note()",
            "end(instance('audit'))",
            "publish('audited', None)",
            "http.post('http://127.0.0.1:1/')",
        ];
        var random = new Random(seed);
        await using InvoicingApplication app = await InvoicingApplication.StartAsync();
        const string Audit =
            "from iridium import on\ndef note(): print('called')\n@on('audited')\ndef see(event): pass";
        await app.Client.DeployAsync("audit", new ProgramSource(Audit, "audit.py"));
        await LiveAsync(app, random);
        string before = await DescribeAsync(app);

        foreach (string statement in outward)
        {
            string draft = $"@on('issued')\ndef leak(event): {statement}\n{Generate(random)}";
            Assert.NotEmpty((await app.BacktestAsync(draft)).Draft.Effects);
        }

        Assert.Equal(before, await DescribeAsync(app));
        await app.DeployAsync("import kv\ndef read(): return kv.get('a', 0)", new() { SkipPlan = true });
        Assert.Equal(0, await app.Client.GetProgram(InvoicingApplication.Name, "reader").Call<int>("read"));
    }

    /// <summary>Counts the calls of the host and the rows that any event, call or commit would add.</summary>
    private static async Task<string> DescribeAsync(InvoicingApplication app)
    {
        await app.AdvanceAsync(TimeSpan.Zero);
        (_, ProgramStore store) = await app.Services.GetRequiredService<ClientContext>().GetStoreAsync(default);
        List<string> counts = [$"{app.Effects.Count} effects"];
        foreach (string table in "program journal output event run inbox pending deployment blob".Split(' '))
            counts.Add(
                $"{await store.Database.FindAsync<long>(ProgramId.DefaultTenant, SqlText.Raw($"SELECT COUNT(*) FROM iridium_{table}"))} {table}"
            );
        return string.Join(", ", counts);
    }

    private static async Task<string> LiveAsync(InvoicingApplication app, Random random)
    {
        string script = Generate(random);
        await app.DeployAsync(script);
        for (int count = 0; count < 12; count++)
        {
            bool isPaid = random.Next(2) == 0;
            app.IsPaid = _ => isPaid;
            await app.PublishAsync(Types[count == 0 ? 0 : random.Next(2)], $"s{count % 6}", amount: random.Next(5));
            await app.AdvanceAsync(TimeSpan.FromMinutes(random.Next(1, 600)));
        }
        return script;
    }

    /// <remarks>
    /// On a node, an event races with the rest of the handler that has caused it. So a handler causes events only at
    /// its end, and each type has one handler. Every sleep has its own length, so that no two timers coincide.
    /// </remarks>
    private static string Generate(Random random)
    {
        var script = new StringBuilder(Helpers);
        foreach ((int index, string type) in Types.Index())
        {
            string form = Choose("", ", per='subject'", ", per='subject'", ", per='subject', serial=True");
            string ending = index switch
            {
                < 2 => Choose(
                    "pass",
                    "void(who)",
                    "end(me())",
                    "void(who + 'x')",
                    "publish('noted', event.data, subject=who + 'y')"
                ),
                2 => Choose("pass", "publish('noted', event.data, subject=who)"),
                _ => Choose("pass", "end(me())"),
            };
            string[] body =
            [
                "global total",
                "who = event.subject",
                $"mail(who, f'{type} {{total}}')",
                Statement(),
                Statement(),
                Statement(),
                ending,
            ];
            script.Append($"@on('{type}'{form})\nasync def on_{type}(event):\n    {string.Join("\n    ", body)}\n");
        }
        // An occurrence has neither a subject nor data. A long sleep overlaps the next one.
        script.Append(
            $"""
            @on({Choose($"every={random.Next(20_000, 60_000)}", $"cron='{random.Next(60)} */12 * * *'")})
            async def on_schedule(event):
                mail('boss', str(charge('fees')))
                {Choose("pass", $"await asyncio.sleep({random.Next(100, 100_000)})")}
                {Choose("", "if is_paid('fees'): ")}mail('boss', event.time.isoformat())
                {Choose("pass", "void('fees')", "publish('noted', dict(amount=2), subject='fees')")}

            """
        );
        return script.ToString();

        string Choose(params string[] options) => options[random.Next(options.Length)];

        string Statement() =>
            Choose("", "", "if event.data.amount > 1: ", "if is_paid(who): ", "if total % 2: ")
            + Choose(
                "total += event.data.amount",
                "total += charge(who)",
                "mail(who, str(await call(charge, who)))",
                "await call(mail, who, text=event.id[:8])",
                "mail(who, str(12 // event.data.amount))",
                $"await asyncio.sleep({random.Next(100, 150_000)})",
                $"await asyncio.sleep({random.Next(100, 150_000)})",
                $"mail(who, await wait_for_change({random.Next(100, 150_000)}))",
                $"send(later, who, after={random.Next(100, 150_000)})"
            );
    }
}
