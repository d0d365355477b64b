namespace Iridium.Palladium.Tests.Exchange;

/// <summary>The event loop of a program that runs without actors.</summary>
public class TaskTests
{
    [Theory]
    [InlineData("call(meet, n)", false)]
    [InlineData("asyncio.to_thread(meet, n)", false)]
    [InlineData("meet(n)", true)]
    public async Task Host_calls_under_gather_run_concurrently(string call, bool isAsync)
    {
        var everyone = new TaskCompletionSource();
        int arrived = 0;
        HostFunctions host = new HostFunctions().Add(
            "meet",
            async (int number) =>
            {
                if (Interlocked.Increment(ref arrived) == 20)
                    everyone.SetResult();
                await everyone.Task;
                return number;
            },
            new HostFunctionOptions { IsAsync = isAsync }
        );
        PythonProgram program = PythonScript
            .Compile(
                $"""
                import asyncio
                from host import meet
                from iridium import call
                async def main(): return sum(await asyncio.gather(*({call} for n in range(20))))
                """,
                host: host
            )
            .Start();

        Assert.Equal(190, await program.CallAsync<int>("main"));
    }

    [Fact]
    public async Task A_plain_call_releases_an_async_call_that_waits()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                import asyncio
                approved = asyncio.Event()
                async def place(): return await approved.wait()
                def approve(): approved.set()
                """
            )
            .Start();

        Task<bool> placed = program.CallAsync<bool>("place");
        Assert.False(placed.IsCompleted);
        await program.CallAsync<object>("approve");

        Assert.True(await placed);
    }

    [Fact]
    public async Task Retries_keep_their_key_and_host_errors_can_be_told_apart()
    {
        List<IdempotencyKey> keys = [];
        HostFunctions host = new HostFunctions().Add(
            "charge",
            int (bool rejects, IdempotencyKey key) =>
            {
                keys.Add(key);
                throw rejects ? new HostException("declined") : new IOException("reset");
            },
            new HostFunctionOptions { Retry = new RetryPolicy { InitialDelay = TimeSpan.Zero } }
        );
        PythonProgram program = PythonScript
            .Compile(
                """
                from host import charge
                from iridium import HostError, call
                async def main(rejects):
                    try: await call(charge, rejects)
                    except HostError as error: return type(error).__name__
                """,
                host: host
            )
            .Start();

        Assert.Equal("HostFailure", await program.CallAsync<string>("main", false));
        Assert.Equal([keys[0], keys[0], keys[0]], keys);
        Assert.Equal("HostError", await program.CallAsync<string>("main", true));
        Assert.Equal(4, keys.Count);
    }
}
