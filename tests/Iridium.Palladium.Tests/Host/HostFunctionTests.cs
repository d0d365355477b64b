using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;

namespace Iridium.Palladium.Tests.Host;

/// <summary>Host functions, as the application and the script see them.</summary>
public sealed class HostFunctionTests
{
    private readonly List<string> _done = [];
    private readonly HashSet<IdempotencyKey> _keys = [];
    private readonly HostFunctions _shop;

    public HostFunctionTests() =>
        _shop = new HostFunctions { Failed = (call, failure) => _done.Add($"{call.Function}: {failure.Message}") }
            .Add("reserve", (string item, int count = 1) => $"{count} {item}")
            .Add("charge", async (string customer, long cents, IdempotencyKey key) =>
            {
                await Task.Yield();
                if (cents > 10_000)
                    throw new HostException("no credit");
                _keys.Add(key);
                _done.Add($"{customer} pays {cents}, key {_keys.Count}");
                return new Payment("p-1", cents);
            })
            .Add("mail", void (string to, params string[] lines) =>
                _done.Add($"mail to {to}: {string.Join('/', lines)}")
            )
            .Add("crm.orders.find", (string id) => id == "7" ? new Order(id, [new Line("pen", 3)]) : null)
            .Add("crm.ping", () => true)
            .Add("broken", string () => throw new InvalidDataException("password=secret"));

    private sealed record Payment(string Id, long Cents);

    private sealed record Order(string Id, Line[] Lines);

    private sealed record Line(string Article, int Count);

    [Fact]
    public async Task Functions_are_called_by_their_signature()
    {
        PythonProgram program = Start(
            """
            import crm, host
            from crm.orders import find as look
            from host import charge, mail

            def buy(who):
                payment = charge(who, cents=4500)
                mail(who, "thank you", payment.id)
                return [host.reserve("lamp"), host.reserve(count=2, item="pen"), payment["cents"], crm.ping(),
                        crm.orders.find("7").lines[0].article, look("8")]
            """
        );
        Assert.Equal<object?>(
            ["1 lamp", "2 pen", 4500L, true, "pen", null],
            Assert.IsType<List<object?>>(program.Call("buy", "ada"))
        );
        Assert.IsType<List<object?>>(await program.CallAsync<object?>("buy", "joe"));
        Assert.Equal(
            [
                "ada pays 4500, key 1",
                "mail to ada: thank you/p-1",
                "joe pays 4500, key 2",
                "mail to joe: thank you/p-1",
            ],
            _done
        );
    }

    [Theory]
    [InlineData("charge('ada', 20000)", "HostError no credit")]
    [InlineData("charge('ada', 'much')", "TypeError charge() argument 'cents' must be int, not str")]
    [InlineData("charge(None, 1)", "TypeError charge() argument 'customer' must be str, not None")]
    [InlineData("broken()", "HostFailure broken() failed")]
    public void A_host_failure_raises_an_exception_in_the_program(string call, string seen)
    {
        PythonProgram program = Start(
            $"""
            from host import broken, charge
            from iridium import HostError

            def run():
                try:
                    return {call}
                except (HostError, TypeError) as error:
                    return type(error).__name__ + " " + str(error)
            """
        );
        Assert.Equal(seen, program.Call<string>("run"));
        Assert.Equal(call == "broken()" ? ["host.broken: password=secret"] : [], _done);
    }

    [Fact]
    public void An_uncaught_host_failure_includes_its_cause()
    {
        PythonProgram program = Start("from host import broken\ndef run(): broken()");
        var failed = Assert.Throws<UncaughtException>(() => program.Call("run"));
        Assert.Equal("HostFailure", failed.Type);
        Assert.IsType<InvalidDataException>(failed.InnerException);
        Assert.DoesNotContain("secret", failed.Message + failed.Traceback);
    }

    [Theory]
    [InlineData("from host import refund\nrefund()", "1:18 cannot import name 'refund' from 'host'")]
    [InlineData(
        "import host\nhost.chrge('a', 1)",
        "2:1 module 'host' has no attribute 'chrge' (did you mean 'charge'?)"
    )]
    [InlineData(
        "from host import charge\ncharge('ada')",
        "2:1 charge() missing 1 required positional argument: 'cents'"
    )]
    [InlineData(
        "import host as h\nh.charge()",
        "2:1 charge() missing 2 required positional arguments: 'customer' and 'cents'"
    )]
    [InlineData(
        "from host import charge\ncharge('ada', cent=1)",
        "2:1 charge() got an unexpected keyword argument 'cent'. Did you mean 'cents'?"
    )]
    [InlineData("import crm\ncrm.orders.find(1, 2)", "2:1 find() takes 1 positional argument but 2 were given")]
    [InlineData(
        "from host import charge\ncharge('ada', 5, customer='joe')",
        "2:1 charge() got multiple values for argument 'customer'"
    )]
    [InlineData("import shop\nshop.x()", "1:8 No module named 'shop'")]
    public void Wrong_calls_are_errors_before_the_run(string source, string error)
    {
        SourceError found = Assert.Single(PythonScript.Compile(source, host: _shop).Errors);
        Assert.StartsWith(
            error,
            $"{found.Line}:{found.Column} {found.Message}{(found.Hint is null ? "" : $" ({found.Hint})")}"
        );
    }

    [Fact]
    public void A_host_without_functions_is_reported()
    {
        SourceError found = Assert.Single(PythonScript.Compile("from host import charge\ncharge()").Errors);
        Assert.Equal("this host provides no host functions", found.Hint);
    }

    [Fact]
    public async Task A_function_that_does_not_return_times_out()
    {
        var given = new TaskCompletionSource<CancellationToken>();
        var slow = new HostFunctions { Timeout = TimeSpan.FromMilliseconds(20) }.Add(
            "wait",
            async (CancellationToken cancelled) =>
            {
                given.SetResult(cancelled);
                await Task.Delay(Timeout.Infinite, cancelled);
            }
        );
        PythonProgram program = PythonScript.Compile("import host\ndef run(): host.wait()", host: slow).Start();
        Assert.Contains(
            "wait() timed out after 0.02 s",
            Assert.Throws<UncaughtException>(() => program.Call("run")).Message
        );
        Assert.True((await given.Task).IsCancellationRequested);
    }

    [Fact]
    public async Task A_caller_can_cancel_and_the_program_continues()
    {
        var entered = new TaskCompletionSource();
        HostFunctions slow = new HostFunctions().Add("wait", async (bool really) =>
        {
            entered.TrySetResult();
            await Task.Delay(really ? Timeout.Infinite : 0);
            return 5;
        });
        PythonProgram program = PythonScript
            .Compile("import host\ndef run(really): return host.wait(really)", host: slow)
            .Start();
        using var cancelled = new CancellationTokenSource();
        Task<int> call = program.CallAsync<int>("run", cancelled.Token, true);
        await entered.Task;
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal(5, await program.CallAsync<int>("run", false));
    }

    [Fact]
    public async Task Calls_in_flight_are_limited()
    {
        int now = 0,
            most = 0;
        HostFunctions few = new HostFunctions { MaxConcurrentCalls = 2 }.Add("work", async () =>
        {
            most = Math.Max(most, Interlocked.Increment(ref now));
            await Task.Delay(1);
            Interlocked.Decrement(ref now);
        });
        PythonScript script = PythonScript.Compile("import host\ndef run(): host.work()", host: few);
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => script.Start().CallAsync<object?>("run")));
        Assert.Equal(2, most);
    }

    [Fact]
    public void A_program_is_not_called_from_its_own_host_function()
    {
        PythonProgram? program = null;
        HostFunctions host = new HostFunctions().Add("again", async () =>
        {
            await Task.Yield();
            return program!.Call<int>("run");
        });
        program = PythonScript.Compile("import host\ndef run(): return host.again()", host: host).Start();
        var failed = Assert.Throws<UncaughtException>(() => program.Call("run"));
        Assert.IsType<InvalidOperationException>(failed.InnerException);
    }

    [Fact]
    public void Stubs_serve_editors_and_the_compiler()
    {
        string folder = Directory.CreateTempSubdirectory("stubs").FullName;
        try
        {
            _shop.WriteStubs(folder);
            Assert.Equal(
                """
                from datetime import date, datetime, time, timedelta
                from decimal import Decimal
                from typing import Any, Literal

                class Payment(dict[str, Any]):
                    id: str
                    cents: int

                def broken() -> str: ...
                def charge(customer: str, cents: int) -> Payment: ...
                def mail(to: str, *lines: str) -> None: ...
                def reserve(item: str, count: int = 1) -> str: ...

                # contract: broken {"parameters":{},"result":"str"}
                """,
                File.ReadAllText(Path.Combine(folder, "host.pyi")).Split("\n# contract: charge")[0],
                ignoreLineEndingDifferences: true
            );
            Assert.True(File.Exists(Path.Combine(folder, "crm", "orders.pyi")));
            string programs = File.ReadAllText(Path.Combine(folder, "iridium", "__init__.pyi"));
            Assert.All(StandardLibrary.Instance.Modules["iridium"].Keys.Except(["_handler"]), name =>
                Assert.Matches($@"(def|class|as) {name}\b|\n{name} = ", programs)
            );
            PythonScript script = PythonScript.Compile("import host\nhost.charge(1)", find: name =>
                name == "host" ? new PythonModule(File.ReadAllText(Path.Combine(folder, "host.pyi")), "host.pyi") : null
            );
            Assert.Equal(
                "charge() missing 1 required positional argument: 'cents'",
                Assert.Single(script.Errors).Message
            );
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Theory]
    [InlineData("json.load")]
    [InlineData("a b")]
    [InlineData("class")]
    [InlineData("reserve")]
    public void Invalid_function_names_are_rejected(string name) =>
        Assert.Throws<ArgumentException>(() => _shop.Add(name, () => 1));

    private PythonProgram Start(string source)
    {
        PythonScript script = PythonScript.Compile(source, "shop.py", host: _shop);
        Assert.Empty(script.Errors);
        return script.Start();
    }
}
