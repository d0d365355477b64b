namespace Iridium.Benchmarks.Automations;

/// <summary>One script of one tenant.</summary>
/// <param name="Form">The kind of handler, which also names its deployment and its type of event.</param>
internal sealed record Automation(int Rank, string Form)
{
    public const string Plain = "plain";
    public const string PerSubject = "subject";
    public const string Sleeping = "sleeping";
    public const string Hosted = "hosted";

    public string Tenant => $"t{Rank}";

    /// <summary>Draws the same targets in every run. A tenant's share is inverse to its rank (Zipf's law).</summary>
    public static Automation[] Draw(int tenants, int events)
    {
        var random = new Random(1);
        double total = 0;
        double[] bounds = [.. Enumerable.Range(1, tenants).Select(rank => total += 1.0 / rank)];
        return
        [
            .. from _ in Enumerable.Range(0, events)
            let point = random.NextDouble() * total
            let form = random.Next(10) switch
            {
                < 6 => Plain,
                < 9 => PerSubject,
                _ => Sleeping,
            }
            select new Automation(Array.FindIndex(bounds, bound => point <= bound), form),
        ];
    }

    /// <summary>The source contains the tenant's name, so that no two tenants have the same image.</summary>
    public string SourceFor(Receiver receiver)
    {
        string post = $$"""
            http.post(f"{{receiver.Url}}/{event.data.number}", json={"shop": "{{Tenant}}", "item": event.data.item})
            """;
        string handler = Form switch
        {
            PerSubject => $"""
                seen = 0
                @on("{Form}", per="subject")
                def handle(event):
                    global seen
                    seen += 1
                    {post}
                """,
            Sleeping => $"""
                @on("{Form}")
                async def handle(event):
                    {post}
                    await asyncio.sleep(1)
                """,
            Hosted => $"""
                import shop
                @on("{Form}")
                def handle(event):
                    shop.notify(event.data.number, "{Tenant}", event.data.item)
                """,
            _ => $"""
                @on("{Form}")
                def handle(event):
                    {post}
                """,
        };
        return $"import asyncio\nfrom iridium import http, on\n{handler}\n";
    }
}
