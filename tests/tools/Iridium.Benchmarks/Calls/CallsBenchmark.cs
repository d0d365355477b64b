using System.Diagnostics;
using System.Text.Json;
using Iridium.Palladium;
using Jint;

namespace Iridium.Benchmarks.Calls;

/// <summary>The cost of calling a program's function, compared with JavaScript and a persistent actor.</summary>
internal sealed class CallsBenchmark : IBenchmark
{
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

    public string Summary => "calls beside JavaScript and persistent actors: --filter rule or stored";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        if (options.Wants("rule"))
            foreach (Figure figure in RunRule(options))
                yield return figure;
        if (options.Wants("stored"))
            foreach (Figure figure in Durable.DurableBenchmark.Calls(options))
                yield return figure;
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
}
