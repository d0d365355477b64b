using System.Globalization;
using System.Text;
using Iridium.Palladium;
using Xunit.Abstractions;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>
/// Generated asyncio programs behave alike whether their callees are local tasks or other programs: they have the same
/// outcome, and every function does the same at the same time.
/// </summary>
/// <remarks>
/// The documented difference is a cancellation that reaches a callee after it has finished. That takes two events at
/// one instant, so the delays of a program are distinct powers of two, whose sums never coincide.
/// </remarks>
public sealed class CallDifferenceTests(ITestOutputHelper output)
{
    private const string Prelude = """
        import asyncio, time
        from iridium import call, instance, send
        class Declined(Exception):
            def __init__(self, code):
                super().__init__(f"declined with {code}")
                self.code = code
        events = []
        def add(event): events.append(event)
        def read(): return events
        def note(run, text): send(instance("work", f"{run}-log").add, (time.time(), text))
        def show(error):
            if isinstance(error, BaseExceptionGroup): return f"{type(error).__name__}{sorted(map(show, error.exceptions))}"
            return f"{type(error).__name__}({error}, {getattr(error, 'code', None)}, {type(error.__cause__).__name__})"
        async def start(run, function):
            if run.startswith("local"): return await asyncio.create_task(function(run))
            return await call(getattr(instance("work", f"{run}-{function.__name__}"), function.__name__), run)
        async def observe(run):
            began = time.time()
            try: outcome = repr(await f0(run))
            except BaseException as error: outcome = show(error)
            ended = round(time.time() - began, 3)
            await asyncio.sleep(100)
            return outcome, ended, sorted((round(at - began, 3), text) for at, text in instance("work", f"{run}-log").read())

        """;

    private const string Test = """
        import work
        from iridium import call, instance
        async def test_same():
            local = await call(instance("work", "local").observe, "local")
            remote = await call(instance("work", "remote").observe, "remote")
            print(local)
            assert local == remote
        """;

    [Fact]
    public void A_few_programs_agree() => Compare(0, 12);

    [Fact, Trait("Category", "Long")]
    public void Many_programs_agree() => Compare(12, 150);

    private void Compare(int firstSeed, int count)
    {
        var transcript = new StringBuilder();
        foreach (int seed in Enumerable.Range(firstSeed, count))
        {
            string source = Prelude + new Generator(new Random(seed)).Write();
            PythonTests tests = PythonTests.Compile(Test, find: name =>
                name == "work" ? new PythonModule(source, "work.py") : null
            );
            Assert.Empty(tests.Errors);
            TestOutcome outcome = Assert.Single(tests.Run(host: PythonHost.Default.WithVirtualTime()));
            Assert.True(
                outcome.HasPassed,
                $"seed {seed}: {outcome.Traceback ?? outcome.Message}\n{outcome.Output}\n{source[Prelude.Length..]}"
            );
            transcript.Append(outcome.Output);
        }
        output.WriteLine($"{transcript}");
        Assert.All(["CancelledError", "TimeoutError", "Declined"], kind => Assert.Contains(kind, $"{transcript}"));
    }

    private sealed class Generator(Random random)
    {
        private readonly Stack<int> _delays = new(
            Enumerable.Range(1, 13).Select(power => 1 << power).OrderBy(_ => random.Next())
        );
        private readonly StringBuilder _text = new();
        private int _functions;

        public string Write()
        {
            WriteFunction(depth: 0);
            return $"{_text}";
        }

        private string Delay() => (_delays.Pop() / 1000.0).ToString(CultureInfo.InvariantCulture);

        /// <returns>The expression that starts it.</returns>
        private string WriteFunction(int depth)
        {
            string name = $"f{_functions++}";
            string first = Delay();
            string cancelled = (_delays.Count > 4 ? random.Next(6) : 5) switch
            {
                0 => $"await asyncio.sleep({Delay()}); return 'refunded'",
                1 => $"await asyncio.sleep({Delay()}); raise Declined('{name} cleanup')",
                2 => $"await asyncio.sleep({Delay()}); raise",
                _ => "raise",
            };
            string body =
                depth == 3 || _delays.Count < 4 || (depth > 0 && random.Next(3) == 0) ? "result = 0" : Body(depth + 1);
            string after = _delays.Count > 6 && random.Next(2) == 0 ? $"await asyncio.sleep({Delay()})" : "pass";
            string end =
                depth > 0 && random.Next(3) == 0
                    ? $"raise Declined('{name}') from KeyError()"
                    : $"return ['{name}', result]";
            _text.Append(
                CultureInfo.InvariantCulture,
                $"""
                async def {name}(run):
                    try:
                        await asyncio.sleep({first})
                        {body.Replace("\n", "\n        ", StringComparison.Ordinal)}
                        {after}
                        {end}
                    except asyncio.CancelledError:
                        note(run, "{name} CancelledError")
                        {cancelled}
                    except Exception as error:
                        note(run, "{name} " + show(error))
                        {(random.Next(3) == 0 ? "return 'handled'" : "raise")}
                    finally:
                        note(run, "{name} ends")

                """
            );
            return $"start(run, {name})";
        }

        private string Body(int depth)
        {
            int kind = random.Next(8);
            string delay = kind is >= 1 and <= 4 ? Delay() : "";
            string one = WriteFunction(depth);
            string Other() => _delays.Count > 0 ? WriteFunction(depth) : "asyncio.sleep(0.0)";
            return kind switch
            {
                0 => $"result = await {one}",
                1 => $"result = await asyncio.wait_for({one}, {delay})",
                2 => $"async with asyncio.timeout({delay}): result = await asyncio.shield({one})",
                3 =>
                    $"task = asyncio.create_task({one})\nawait asyncio.sleep({delay})\ntask.cancel()\nresult = await task",
                4 => $"async with asyncio.timeout({delay}): result = await asyncio.gather({one}, {Other()})",
                5 =>
                    $"result = [show(x) if isinstance(x, BaseException) else x for x in await asyncio.gather({one}, {Other()}, return_exceptions=True)]",
                _ =>
                    $"async with asyncio.TaskGroup() as group: tasks = [group.create_task({one}), group.create_task({Other()})]\nresult = [task.result() for task in tasks]",
            };
        }
    }
}
