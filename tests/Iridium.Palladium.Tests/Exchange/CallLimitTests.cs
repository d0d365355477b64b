using System.Text.Json;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>The state of a program after a call exceeds a limit.</summary>
public sealed class CallLimitTests
{
    private const string Source = """
        import decimal, random, time
        from host import ticket

        decimal.getcontext().prec = 3
        seen = []

        def note(event):
            seen.append((event, ticket(), time.time(), random.random()))
            if len(seen) % 3 == 0: raise ValueError

        def grow():
            seen.clear()
            while True: seen.append("x" * 1000 + str(len(seen)))

        def show(): return repr((seen, decimal.Decimal(1) / 3))

        def nap(seconds):
            began = time.monotonic()
            time.sleep(seconds)
            return time.monotonic() - began

        def talk(length): print("x" * length)

        def shared():
            items = ["x" * 10000]
            for _ in range(50): items = [items, items]
            return items
        """;

    private readonly PythonProgram _program;
    private int _tickets;

    public CallLimitTests() =>
        _program = PythonScript
            .Compile(Source, host: new HostFunctions().Add("ticket", () => ++_tickets))
            .Start(new Limits { Memory = 2 << 20, Output = 100 });

    [Theory, InlineData(0), InlineData(7), InlineData(300)]
    public void After_too_much_memory_the_variables_are_as_before_the_call(int calls)
    {
        for (int call = 0; call < calls; call++)
        {
            using JsonDocument json = JsonDocument.Parse($"{{\"call\": {call}}}");
            List<int> list = [call];
            Exception? raised = Record.Exception(() => _program.Call("note", call % 2 == 0 ? json.RootElement : list));
            Assert.Equal(call % 3 == 2, raised is UncaughtException);
            list.Clear();
        }
        string before = _program.Call<string>("show");
        for (int again = 0; again < 2; again++)
            Assert.Equal("Memory", Assert.Throws<LimitException>(() => _program.Call("grow")).Limit);
        Assert.Equal((before, calls), (_program.Call<string>("show"), _tickets));
    }

    [Fact]
    public void A_sleep_takes_its_time_unless_the_call_does_not_have_it()
    {
        PythonProgram program = PythonScript
            .Compile(Source, host: new HostFunctions().Add("ticket", () => 0))
            .Start(new Limits(), new PythonHost { Time = new SkippingTime() });

        Assert.Equal("Time", Assert.Throws<LimitException>(() => program.Call("nap", 1e9)).Limit);
        Assert.Equal(0.5, program.Call<double>("nap", 0.5), precision: 6);
    }

    [Fact]
    public void Output_is_counted_for_each_call()
    {
        Assert.Equal("Output", Assert.Throws<LimitException>(() => _program.Call("talk", 200)).Limit);
        for (int call = 0; call < 3; call++)
            _program.Call("talk", 80);
    }

    [Fact]
    public void A_result_that_expands_when_it_is_copied_is_rejected()
    {
        Assert.Contains(
            "would be larger",
            Assert.Throws<InvalidResultException>(() => _program.Call("shared")).Message
        );
        Assert.Throws<InvalidResultException>(() => _program.Call<JsonElement>("shared"));
    }

    [Fact]
    public void A_call_that_runs_out_of_fuel_leaves_no_local_decimal_context_behind()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                from decimal import Decimal, getcontext, localcontext
                getcontext().prec = 5
                def spin():
                    with localcontext(prec=3):
                        while True: pass
                def outer():
                    with localcontext(prec=2), localcontext(prec=1): spin()
                def third(): return str(Decimal(1) / 3)
                """
            )
            .Start(new Limits { Fuel = 100_000 });
        Assert.Throws<LimitException>(() => program.Call<object>("outer"));
        Assert.Equal("0.33333", program.Call<string>("third"));
    }

    /// <summary>A clock that stands still, except that it skips to each timer as soon as that is set.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Read(ref _ticks);

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddTicks(GetTimestamp());

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Add(ref _ticks, dueTime.Ticks);
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
