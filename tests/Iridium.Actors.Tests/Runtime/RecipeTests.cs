using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>Runs the recipes of docs/write-scripts/workflows.md as they are printed there, in virtual time.</summary>
public sealed class RecipeTests
{
    private const string Tests = """
        import asyncio, time, pytest
        import flaky, mutex, pool, retry, shipment
        from iridium import call, instance
        async def test_mutex():
            inside = []
            async def work(name, seconds, timeout):
                async with mutex.held("account", timeout):
                    inside.append(name)
                    await asyncio.sleep(seconds)
                    inside.append(name)
            outcomes = await asyncio.gather(work("a", 5, 1), work("b", 0, 1), work("c", 1, 60), return_exceptions=True)
            assert isinstance(outcomes[1], TimeoutError)
            await work("d", 0, 1)
            assert inside == ["a", "a", "c", "c", "d", "d"]
        async def test_pool():
            gpus, began = instance("pool"), time.time()
            assert [await call(gpus.acquire, holder, 100) for holder in "ab"] == ["gpu-1", "gpu-2"]
            with pytest.raises(TimeoutError): await asyncio.wait_for(call(gpus.acquire, "impatient"), 10)
            gpus.release("b")
            assert await call(gpus.acquire, "c") == "gpu-2"
            assert await call(gpus.acquire, "d") == "gpu-1"
            assert round(time.time() - began) == 100
        async def test_retry():
            began = time.time()
            assert await retry.with_backoff(instance("flaky").fetch, 4) == 4
            assert 7 <= time.time() - began <= 10.5
            with pytest.raises(ConnectionError): await retry.with_backoff(instance("flaky", "down").fetch, 6)
        def test_child():
            assert instance("shipment", "late").order(1) == "released"
            assert instance("shipment", "in time").order(49) == "shipped"
        """;

    private const string Flaky = """
        attempts = 0
        def fetch(needed):
            global attempts
            attempts += 1
            if attempts < needed: raise ConnectionResetError
            return attempts
        """;

    [Fact]
    public void The_recipes_work()
    {
        PythonTests tests = PythonTests.Compile(Tests, find: name =>
            (name == "flaky" ? Flaky : Recipe(name)) is { } source ? new PythonModule(source, $"{name}.py") : null
        );
        Assert.Empty(tests.Errors);

        TestOutcome[] outcomes = [.. tests.Run(host: PythonHost.Default.WithVirtualTime())];

        Assert.All(outcomes, outcome => Assert.True(outcome.HasPassed, outcome.Traceback ?? outcome.Message));
        Assert.Equal(4, outcomes.Length);
    }

    private static string? Recipe(string module, [CallerFilePath] string here = "")
    {
        string page = File.ReadAllText(
            Path.Combine(Path.GetDirectoryName(here)!, "../../../docs/write-scripts/workflows.md")
        );
        Match block = Regex.Match(page, $@"```python\n(# {Regex.Escape(module)}\.py\n.*?)```", RegexOptions.Singleline);
        return block.Success ? block.Groups[1].Value : null;
    }
}
