using System.Diagnostics;
using System.Text.Json;
using Akka.Actor;
using Iridium.Actors;
using Iridium.Palladium;
using Jint;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;

namespace Iridium.Benchmarks.Calls;

/// <summary>The cost of calling a program's function, compared with a C# actor and an Orleans grain.</summary>
internal sealed class CallsBenchmark : IBenchmark
{
    private const int Sequential = 20_000;
    private const int Programs = 1_000;
    private const int CallsEach = 200;
    private const int Events = 5_000;

    public const string Counter = """
        total = 0

        def add(number):
            global total
            total += number
            return total
        """;

    private const string Rule = """
        COUNTRIES = {"DE", "FR", "NL"}

        def problems(order):
            found = []
            if not order.get("customer", "").strip():
                found.append("the customer has no name")
            if order["country"] not in COUNTRIES:
                found.append(f"we do not deliver to {order['country']}")
            total = 0
            for number, line in enumerate(order["lines"], start=1):
                if line["count"] <= 0:
                    found.append(f"line {number}: {line['count']} pieces of {line['item']}")
                if line["item"].startswith("x-"):
                    found.append(f"line {number}: {line['item']} is not for sale")
                total += line["count"] * line["cents"]
            if total > 1_000_000:
                found.append("orders above 10,000.00 go to a person")
            if order.get("express") and total < 1000:
                found.append("too little for express")
            return found
        """;

    private const string JavaScriptRule = """
        const COUNTRIES = new Set(["DE", "FR", "NL"]);
        function problems(order) {
            const found = [];
            if (!(order.customer || "").trim()) found.push("the customer has no name");
            if (!COUNTRIES.has(order.country)) found.push(`we do not deliver to ${order.country}`);
            let total = 0, number = 0;
            for (const line of order.lines) {
                number++;
                if (line.count <= 0) found.push(`line ${number}: ${line.count} pieces of ${line.item}`);
                if (line.item.startsWith("x-")) found.push(`line ${number}: ${line.item} is not for sale`);
                total += line.count * line.cents;
            }
            if (total > 1000000) found.push("orders above 10,000.00 go to a person");
            if (order.express && total < 1000) found.push("too little for express");
            return found;
        }
        """;

    public string Verb => "calls";

    public string Summary => "calls beside actors, grains and JavaScript: --filter rule, add, remote or stored";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        if (options.Wants("rule"))
            foreach (Figure figure in RunRule(options))
                yield return figure;
        if (options.Wants("add"))
            foreach (Figure figure in RunAdd(options))
                yield return figure;
        if (options.Wants("remote"))
            foreach (Figure figure in RunRemote(options))
                yield return figure;
        if (options.Wants("stored"))
            foreach (Figure figure in Durable.DurableBenchmark.Calls(options))
                yield return figure;
    }

    private static List<Figure> RunAdd(BenchmarkOptions options)
    {
        using IHost silo = new HostBuilder().UseOrleans(orleans => orleans.UseLocalhostClustering()).Start();
        using var node = new BenchmarkNode(iridium => iridium.Store.Location = ":memory:");
        ProgramSource script = new ProgramSource(Counter, "counter.py");
        IEnumerable<int> numbers = Enumerable.Range(0, Programs);
        node.Client.DeployAsync("counter", script, new DeployOptions { IsDurable = false }).Wait();
        IProgramHandle[] programs = [.. numbers.Select(number => node.Start("counter", $"{number}"))];
        IActorRef[] actors = [.. numbers.Select(_ => node.System.ActorOf(Props.Create(() => new Adder())))];
        IAdderGrain[] grains =
        [
            .. numbers.Select(number =>
                silo.Services.GetRequiredService<IGrainFactory>().GetGrain<IAdderGrain>(number)
            ),
        ];
        List<Figure> figures =
        [
            .. Duel.Run(
                $"add(5) to {Programs} at once",
                "us",
                options.Rounds,
                () => TimeAll(programs, one => one.CallAsync<long>("add", [5])),
                "1 x grain",
                ("Akka.NET Ask", () => TimeAll(actors, one => one.Ask<long>(5L))),
                ("Orleans grain", () => TimeAll(grains, one => one.Add(5)))
            ),
            .. Duel.Run(
                "add(5), one after the other",
                "us",
                options.Rounds,
                () => Time(Sequential, () => programs[0].CallAsync<long>("add", [5])),
                "3 x Ask",
                ("Akka.NET Ask", () => Time(Sequential, () => actors[0].Ask<long>(5L))),
                ("Orleans grain", () => Time(Sequential, () => grains[0].Add(5)))
            ),
        ];
        silo.StopAsync().Wait();
        return figures;
    }

    private static List<Figure> RunRemote(BenchmarkOptions options)
    {
        // Named programs on two nodes need a store that both can open, even if they are not durable.
        using var store = new Durable.BenchmarkStore();
        using var node = new BenchmarkNode(iridium => iridium.Store.Location = store.Location);
        using var other = new BenchmarkNode(
            iridium => (iridium.Node.Alias, iridium.Store.Location) = ("other", store.Location),
            node
        );
        node.Client.DeployAsync(
                "counter",
                new ProgramSource(Counter, "counter.py"),
                new DeployOptions { IsDurable = false }
            )
            .Wait();
        IProgramHandle far = node.Start("counter", "far", node: "other");
        other.System.ActorOf(Props.Create(() => new Adder()), "adder");
        IActorRef farActor = node
            .System.ActorSelection($"{other.Address}/user/adder")
            .ResolveOne(TimeSpan.FromMinutes(1))
            .Result;
        return
        [
            .. Duel.Run(
                "add(5) on another node",
                "us",
                options.Rounds,
                () => Time(Sequential / 4, () => far.CallAsync<long>("add", [5])),
                "1.5 x Ask",
                ("Akka.NET Ask", () => Time(Sequential / 4, () => farActor.Ask<long>(5L)))
            ),
        ];
    }

    private static IEnumerable<Figure> RunRule(BenchmarkOptions options)
    {
        JsonElement order = JsonSerializer.SerializeToElement(
            new
            {
                customer = "Ada Lovelace",
                country = "NL",
                express = true,
                note = new string('x', 545),
                lines = Enumerable
                    .Range(1, 10)
                    .Select(number => new
                    {
                        item = $"lamp-{number}",
                        count = number,
                        cents = 450,
                    }),
            }
        );
        PythonProgram rules = PythonScript.Compile(Rule, "rules.py").Start();
        using var engine = new Engine();
        engine.Execute(JavaScriptRule);
        string json = order.GetRawText();
        var parser = new Jint.Native.Json.JsonParser(engine);
        return Duel.Run(
            $"a rule on an event of {json.Length} bytes",
            "us",
            options.Rounds,
            () => Time(Events, () => Task.FromResult(rules.Call<List<string>>("problems", order))),
            "10 us",
            ("Jint", () =>
                Time(Events, () => Task.FromResult(engine.Invoke("problems", parser.Parse(json)).AsArray().Length))
            )
        );
    }

    private static double Time<T>(int count, Func<Task<T>> call)
    {
        return Measure().Result;

        async Task<double> Measure()
        {
            long start = Stopwatch.GetTimestamp();
            for (int index = 0; index < count; index++)
                await call().ConfigureAwait(false);
            return Stopwatch.GetElapsedTime(start).TotalMicroseconds / count;
        }
    }

    private static double TimeAll<T>(T[] all, Func<T, Task<long>> call)
    {
        long start = Stopwatch.GetTimestamp();
        Task.WhenAll(
                all.Select(async one =>
                {
                    for (int index = 0; index < CallsEach; index++)
                        await call(one).ConfigureAwait(false);
                })
            )
            .Wait();
        return Stopwatch.GetElapsedTime(start).TotalMicroseconds / (all.Length * CallsEach);
    }

    /// <summary>The counter as a C# actor.</summary>
    private sealed class Adder : ReceiveActor
    {
        private long _total;

        public Adder() => Receive<long>(number => Sender.Tell(_total += number));
    }
}
