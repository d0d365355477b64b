using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>
/// A failure of the host is never a program's result, and the backstop turns uncharged work into one.
/// </summary>
public sealed class HostFailureTests
{
    private const string Script = """
        count = 0
        def add():
            global count
            count += 1
            return count
        """;

    private const int Memory = 16 << 20;

    public static TheoryData<Exception> Failures =>
        [new OutOfMemoryException(), new InsufficientExecutionStackException(), new NotSupportedException()];

    [Theory]
    [MemberData(nameof(Failures), DisableDiscoveryEnumeration = true)]
    public void A_program_cannot_catch_a_failure_of_its_host(Exception failure) =>
        Assert.Same(
            failure,
            Assert.Throws<HostFailureException>(() => Run("native()", (ref _) => throw failure, null)).InnerException
        );

    [Fact]
    public void A_call_that_the_backstop_stops_is_undone()
    {
        PythonProgram program = PythonScript.Compile(Script).Start();
        Assert.Equal(1, program.Call<int>("add"));
        program.Backstop = new AlwaysTrips();
        Assert.Throws<HostFailureException>(() => program.Call("add"));
        program.Backstop = null;
        Assert.Equal(2, program.Call<int>("add"));
    }

    [Fact]
    public void Uncharged_memory_trips_the_backstop_within_a_few_native_calls()
    {
        int calls = 0;
        Value Greedy(ref NativeCall call) => new BytesObject(new byte[(3 << 20) + ++calls]);
        var backstop = new ThreadBackstop { MemoryMargin = 8 << 20 };
        Assert.Contains(
            "more memory",
            Assert.Throws<HostFailureException>(() => Run("while True: native()", Greedy, backstop)).Message
        );
        Assert.InRange(calls, 3, 16);
    }

    /// <summary>
    /// Each call stays within what its fuel allows, so only a measurement of the live objects finds the leak.
    /// </summary>
    [Fact]
    public void A_slow_leak_is_stopped_when_it_is_far_beyond_the_limit()
    {
        long leaked = 0;
        Value Leak(ref NativeCall call)
        {
            call.Work(100);
            leaked += 20_000;
            return new BytesObject(new byte[20_000]);
        }
        HostFailureException failure = Assert.Throws<HostFailureException>(() =>
            Run("kept = [native() for _ in range(20_000)]", Leak, new ThreadBackstop())
        );
        Assert.Contains("bytes alive", failure.Message);
        Assert.InRange(leaked, 1.5 * Memory, 1.5 * Memory + (70 << 20));
        Assert.Equal(Stop.Halted, Run("for _ in range(8000): native()", Leak, new ThreadBackstop()));
    }

    [Fact]
    public void Uncharged_time_adds_up_over_slices()
    {
        var backstop = new ThreadBackstop { TimeMargin = TimeSpan.FromMilliseconds(50) };
        Assert.Contains(
            "CPU time",
            Assert.Throws<HostFailureException>(() => Run("while True: native()", Spin, backstop, slice: 1)).Message
        );

        static Value Spin(ref NativeCall call)
        {
            for (
                TimeSpan end = ThreadBackstop.ThreadTime + TimeSpan.FromMilliseconds(10);
                ThreadBackstop.ThreadTime < end;

            )
                Thread.SpinWait(100);
            return Value.None;
        }
    }

    [Fact]
    public void Charged_memory_does_not_trip_the_backstop() =>
        Assert.Equal(
            Stop.Halted,
            Run(
                "for _ in range(20): native()",
                (ref call) => call.Meter.NewArray<byte>(3 << 20).Length,
                new ThreadBackstop { MemoryMargin = 8 << 20 }
            )
        );

    private static Stop Run(string source, Native native, IBackstop? backstop, long slice = 20_000)
    {
        byte[] image = PythonScript.Compile($"try:\n    {source}\nexcept BaseException: pass").Image!;
        VerifiedImage verified = Verifier.Verify(image, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;
        var machine = new PythonMachine(verified, new Vm.Isa.Limits { HeapBytes = Memory }) { Backstop = backstop };
        machine.Values.SetVariable("native", new NativeFunction("native", "", native));
        for (int count = 0; count < 200 && !machine.State.Ended; count++)
            Interpreter.Instance.Run(machine, slice, []);
        return machine.State.Stop;
    }

    private sealed class AlwaysTrips : IBackstop
    {
        public long AllocatedBytes => 0;

        public void BeginSlice() { }

        public void Check(long fuel, long bytes) => throw new HostFailureException("Tripped.");
    }
}
