using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Actors.Features.Deployments;
using Iridium.Benchmarks.Durable;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Benchmarks.Instances;

/// <summary>Plans a change of a script that has really handled a week of events, and runs it on one of them.</summary>
internal sealed class BacktestBenchmark : IBenchmark
{
    private const int EventsPerSubject = 10;

    private const string Script = """
        import asyncio
        from books import mail
        from iridium import on
        paid = 0
        @on("invoice.issued"FORM)
        async def remind(event):
            receipt = mail(event.subject, f"Please pay {event.data.amount}.")
            await asyncio.sleep(2 * 86400)
            if paid < event.data.amount: mail(event.subject, f"Please see message {receipt}.")
        @on("invoice.paid"FORM)
        def settle(event):
            global paid
            paid += event.data.amount
            mail(event.subject, "Thank you.")
        """;

    public string Verb => "backtest";

    public string Summary => "a plan with 10,000 events on 1,000 subjects and waits of days; Run on one event";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        (string Name, string Argument)[] forms = [("per-subject", ", per='subject'"), ("plain", "")];
        return forms
            .Where(form => options.Wants(form.Name))
            .SelectMany(form => Measure(form.Name, Script.Replace("FORM", form.Argument), options));
    }

    private static IEnumerable<Figure> Measure(string form, string script, BenchmarkOptions options)
    {
        var clock = new JumpingClock();
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            settings => settings.Store.Location = store.Location,
            host: host => host.Add("books.mail", (string to, string text) => to.Length + text.Length),
            register: services => services.AddSingleton<TimeProvider>(clock)
        );
        node.Client.DeployAsync("rules", new ProgramSource(script, "rules.py")).Wait();
        int subjects = options.Scaled(1000);
        LiveAsync(node.Client, clock, subjects).Wait();
        DeploymentHandle rules = node.Client.GetDeploymentHandle("rules");
        var draft = new ProgramSource(script.Replace("2 * 86400", "3 * 86400"), "rules.py");
        DeploymentPlan plan = null!;
        long covered = subjects;
        Figure planned = Time("plan", "20", () =>
        {
            plan = rules.PlanAsync(draft).Result;
            covered = Math.Min(covered, plan.Backtest!.Subjects);
        });
        if (plan.Backtest is not ({ Subjects: 0 } or { Draft.Inconclusive: 0, ChangedSubjects: [_, ..] }))
            throw new InvalidOperationException($"The backtest has a wrong result:\n{plan.ToText()}");
        string miss = covered < subjects ? $"; MISSED: a round ran out of time after {covered:N0} subjects" : "";
        yield return planned with
        {
            Name = $"{form}: {plan.Backtest.Coverage}, {plan.Fuel:N0} fuel{miss}",
        };
        yield return Time($"{form}: Run on one event", "0.5", () =>
            rules.GetRunner(draft).TryEventAsync("0-0", null).Wait()
        );

        Figure Time(string name, string target, Action work) =>
            Duel.Run(
                    name,
                    "s",
                    options.Rounds,
                    () =>
                    {
                        long began = Stopwatch.GetTimestamp();
                        work();
                        return Stopwatch.GetElapsedTime(began).TotalSeconds;
                    },
                    target
                )
                .Single();
    }

    private static async Task LiveAsync(IridiumClient client, JumpingClock clock, int subjects)
    {
        for (int round = 0; round < EventsPerSubject; round++)
        {
            clock.Offset += TimeSpan.FromHours(17);
            (string type, int amount) = round % 3 == 0 ? ("invoice.issued", 100) : ("invoice.paid", 30);
            await Parallel.ForAsync(
                0,
                subjects,
                new ParallelOptions { MaxDegreeOfParallelism = 32 },
                async (subject, stop) =>
                    await client.PublishAsync(
                        new IridiumEvent(type, new { amount }) { Subject = $"{subject}", Id = $"{round}-{subject}" },
                        stop
                    )
            );
            while (await client.Events.CountWaitingAsync(new EventQuery(), CancellationToken.None) > 0)
                await Task.Delay(100);
        }
    }

    private sealed class JumpingClock : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;
    }
}
