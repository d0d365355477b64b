using Iridium.Simulator.Model;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>Makes the versions of a <see cref="Customer"/>, and their source.</summary>
internal static class CustomerScript
{
    public const int TimeoutSeconds = 7;

    private static readonly string Common = $$"""
        import asyncio, host, random
        from iridium import end, http, me, on, send, until, upgrading
        count = 0
        paid = False
        def effect(id, what):
            host.effect(id, what, random.random())
        def remind(id, handler):
            effect(id, f"{handler} is paid" if paid else f"{handler} reminds")
        async def handle(event, handler):
            global count, paid
            count += 1
            effect(event.id, f"starts {handler} as number {count}")
            if event.data == "Chase":
                paid = False
                try:
                    async with asyncio.timeout({{TimeoutSeconds}}):
                        await until(lambda: paid)
                except TimeoutError:
                    remind(event.id, handler)
            elif event.data == "Remind":
                paid = False
                send(remind, event.id, handler, after={{TimeoutSeconds}})
            elif event.data == "Pay":
                paid = True
            elif event.data == "End":
                end(me())
            elif event.data in ("Fetch", "Stray"):
                response = http.get("https://{{Billing.Address}}/", headers={"Event": event.id})
                if event.data == "Stray" and not response.ok:
                    task = asyncio.create_task(asyncio.sleep(9))
                    task.cancel()
                    await task
                response.raise_for_status()
                effect(event.id, "fetched")
        """;

    public static string TypeOf(Event logged) => $"for.{logged.Purposes}";

    public static ProgramSource SourceOf(Release release)
    {
        string[] parts =
        [
            Common,
            .. release.Handlers.Select(SourceOf),
            release.IsRejected ? "assert not upgrading()" : "",
        ];
        return new ProgramSource(string.Join('\n', parts), "rules.py");
    }

    public static Release First(Random random) =>
        new(1, [.. random.Pick("a", "ab", "ab").Select(purpose => NewHandler(purpose, random))]);

    /// <summary>Adds, removes or renames a handler, or changes its form, or does both of the last two.</summary>
    public static Release Next(Release latest, Random random, bool isRejected)
    {
        char purpose = random.Pick('a', 'a', 'b');
        Seq<Handler> others = latest.Handlers.Without(one => one.Purpose == purpose);
        Seq<Handler> handlers = random.Chance(0.15)
            ? others
            : [.. others.Append(NewHandler(purpose, random)).OrderBy(one => one.Purpose)];
        return handlers.Equals(latest.Handlers)
            ? Next(latest, random, isRejected)
            : new Release(latest.Version + 1, handlers, isRejected);
    }

    private static Handler NewHandler(char purpose, Random random) =>
        new(
            $"{purpose}{random.Pick(1, 2)}",
            random.Pick(Form.Plain, Form.PerSubject, Form.PerSubject, Form.Serial, Form.Serial)
        );

    private static string SourceOf(Handler handler)
    {
        string form = handler.Form switch
        {
            Form.Plain => "",
            Form.PerSubject => ", per='subject'",
            _ => ", per='subject', serial=True",
        };
        return $"""
            @on("for.{(handler.Purpose == 'a' ? "*" : "ab")}"{form})
            async def {handler.Name}(event):
                await handle(event, "{handler}")
            """;
    }
}
