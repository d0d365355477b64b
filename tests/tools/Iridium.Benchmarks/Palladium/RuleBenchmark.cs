using System.Globalization;
using System.Text.Json;
using Iridium.Palladium;
using Jint;

namespace Iridium.Benchmarks.Palladium;

/// <summary>Calls a 20-line rule from C# with an event of about 1 KB, on Iridium and on Jint.</summary>
/// <remarks>
/// The event is passed as a record or as JSON text. Iridium copies a record, whereas Jint wraps it and reads only what
/// the rule uses. Both engines enforce limits on time and steps, as a host of untrusted rules would.
/// </remarks>
internal static class RuleBenchmark
{
    /// <summary>The verb of the child process that measures the first calls.</summary>
    public const string FirstCallsVerb = "rule-first-calls";

    private const int Calls = 20_000;

    private const string Python = """
        import json

        def decide(order):
            customer = order["customer"]
            total = sum(line["price"] * line["quantity"] for line in order["lines"])
            reasons = []
            if total > 1000 and customer["orders"] < 3:
                reasons.append("large first order")
            if order["shipping"]["country"] != order["billing"]["country"]:
                reasons.append("countries differ")
            if customer["email"].lower().endswith("@temp.example"):
                reasons.append("disposable address")
            for line in order["lines"]:
                if line["category"] == "gift-card" and line["quantity"] > 2:
                    reasons.append(f"{line['quantity']} gift cards")
            discount = 0.1 if customer["tier"] in ("gold", "platinum") else 0.0
            if "SPRING" in order["coupons"]:
                discount += 0.05
            action = "review" if len(reasons) > 1 else "accept"
            return {"action": action, "total": total * (1 - discount), "reasons": reasons}

        def decide_json(text):
            return decide(json.loads(text))
        """;

    private const string JavaScript = """
        function decide(order) {
            const customer = order.customer;
            const total = order.lines.reduce((sum, line) => sum + line.price * line.quantity, 0);
            const reasons = [];
            if (total > 1000 && customer.orders < 3)
                reasons.push("large first order");
            if (order.shipping.country !== order.billing.country)
                reasons.push("countries differ");
            if (customer.email.toLowerCase().endsWith("@temp.example"))
                reasons.push("disposable address");
            for (const line of order.lines)
                if (line.category === "gift-card" && line.quantity > 2)
                    reasons.push(`${line.quantity} gift cards`);
            let discount = ["gold", "platinum"].includes(customer.tier) ? 0.1 : 0.0;
            if (order.coupons.includes("SPRING"))
                discount += 0.05;
            const action = reasons.length > 1 ? "review" : "accept";
            return { action, total: total * (1 - discount), reasons };
        }

        function decide_json(text) {
            return decide(JSON.parse(text));
        }
        """;

    public static IEnumerable<Figure> Run(BenchmarkOptions options, BenchmarkClock clock)
    {
        foreach (string form in (string[])["record", "json"])
        {
            string? expected = null;
            string warm = $"embedded warm {form}",
                first = $"embedded first 20000 calls {form}";
            if (options.Wants(warm))
            {
                object[] events = Events(form);
                Func<object, Decision> ours = StartIridium(form),
                    theirs = StartJint(form);
                WarmUp.UntilCompiled(() => Time(() => ours, events, clock));
                WarmUp.UntilCompiled(() => Time(() => theirs, events, clock));
                yield return Duel.Run(
                        warm,
                        "calls/s",
                        options.Rounds,
                        () => Rate(Time(() => ours, events, clock)),
                        "at least 3",
                        ("Jint", () => Rate(Time(() => theirs, events, clock)))
                    )
                    .Single();
            }
            if (options.Wants(first))
            {
                yield return Duel.Run(
                        first,
                        "calls/s",
                        options.Rounds,
                        () => Rate(InNewProcess("iridium", form, clock)),
                        "at least 1",
                        ("Jint", () => Rate(InNewProcess("jint", form, clock)))
                    )
                    .Single();
            }

            double Rate(Timed run) =>
                run.Output == (expected ??= run.Output)
                    ? Calls / run.Seconds
                    : throw new InvalidOperationException($"The rule's decisions differ: {expected} and {run.Output}.");
        }
    }

    /// <summary>
    /// Times loading the engine, compiling the rule and the first calls, in a process that has done none of it yet.
    /// </summary>
    public static int PrintFirstCalls(string engine, string form, string clock)
    {
        Timed run = Time(
            () => engine == "jint" ? StartJint(form) : StartIridium(form),
            Events(form),
            new BenchmarkClock(clock == "cpu")
        );
        Console.Write(string.Create(CultureInfo.InvariantCulture, $"{run.Seconds:R}\n{run.Output}"));
        return 0;
    }

    private static Timed InNewProcess(string engine, string form, BenchmarkClock clock)
    {
        string[] lines = clock
            .TimeProcess("dotnet", typeof(RuleBenchmark).Assembly.Location, FirstCallsVerb, engine, form, clock.Name)
            .Output.Split('\n');
        return new Timed(double.Parse(lines[0], CultureInfo.InvariantCulture), lines[1]);
    }

    private static Timed Time(Func<Func<object, Decision>> start, object[] events, BenchmarkClock clock)
    {
        double began = clock.Now(),
            total = 0;
        int reviews = 0,
            reasons = 0;
        Func<object, Decision> decide = start();
        for (int call = 0; call < Calls; call++)
        {
            Decision decision = decide(events[call % events.Length]);
            total += decision.Total;
            reviews += decision.Action == "review" ? 1 : 0;
            reasons += decision.Reasons.Sum(reason => reason.Length);
        }
        return new Timed(clock.Now() - began, $"{reviews} reviews, {reasons} characters, total {total:F0}");
    }

    private static Func<object, Decision> StartIridium(string form)
    {
        PythonProgram program = PythonScript.Compile(Python, "rule.py").Start();
        string function = FunctionFor(form);
        return order => program.Call<Decision>(function, order);
    }

    private static Func<object, Decision> StartJint(string form)
    {
        Engine engine = new Engine(options =>
            options.TimeoutInterval(TimeSpan.FromMinutes(1)).MaxStatements(100_000_000)
        ).Execute(JavaScript);
        Jint.Native.JsValue function = engine.GetValue(FunctionFor(form));
        return order =>
        {
            Jint.Native.Object.ObjectInstance result = engine.Invoke(function, order).AsObject();
            return new Decision(
                result["action"].AsString(),
                result["total"].AsNumber(),
                [.. result["reasons"].AsArray().Select(reason => reason.AsString())]
            );
        };
    }

    private static string FunctionFor(string form) => form == "json" ? "decide_json" : "decide";

    private static object[] Events(string form) =>
        [
            .. from number in Enumerable.Range(0, 64)
            let order = new Order(
                $"order-{number:D8}",
                "2025-03-01T12:00:00Z",
                "EUR",
                new Customer(
                    $"customer-{number}",
                    $"Customer.{number}@{(number % 7 == 0 ? "Temp" : "mail")}.example",
                    number % 3 == 0 ? "gold" : "basic",
                    number % 5
                ),
                new Address("12 Station Avenue", "Berlin", "10115", "DE"),
                new Address("7 Mill Street", "Vienna", "1010", number % 4 == 0 ? "AT" : "DE"),
                [
                    .. Enumerable
                        .Range(number, 6)
                        .Select(line => new Line(
                            $"SKU-{line:D5}",
                            $"Product number {line}",
                            line % 9 == 0 ? "gift-card" : "household",
                            1 + line % 4,
                            9.75 + line * 2.5
                        )),
                ],
                number % 2 == 0 ? ["SPRING", "NEWSLETTER"] : []
            )
            select form == "json" ? JsonSerializer.Serialize(order, JsonSerializerOptions.Web) : (object)order,
        ];

    internal sealed record Order(
        string Id,
        string Placed,
        string Currency,
        Customer Customer,
        Address Billing,
        Address Shipping,
        List<Line> Lines,
        List<string> Coupons
    );

    internal sealed record Customer(string Id, string Email, string Tier, int Orders);

    internal sealed record Address(string Street, string City, string Postcode, string Country);

    internal sealed record Line(string Sku, string Name, string Category, int Quantity, double Price);

    internal sealed record Decision(string Action, double Total, List<string> Reasons);
}
