using Iridium.Vm.Execution;
using Iridium.Vm.Values;
using static Iridium.Palladium.Tests.Hostile.Scripts;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// The machine's own instructions, calls and errors do no work and keep no memory beyond their price. No test here
/// measures time.
/// </summary>
public sealed class InstructionWorkTests
{
    private const string Long = "s = 'x' * 10**6\ndef f(a=0, /): pass\nclass A: pass";

    /// <summary>Runs <c>work</c> below 5,000 frames that hold no objects.</summary>
    private const string Deep = """
        import sys
        sys.setrecursionlimit(10000)
        def descend(n, work): return descend(n - 1, work) if n else work()
        def guarded():
            try: yield
            finally: pass
        def drop():
            g = kept = guarded(); next(g)
            del g
        def refuse():
            try: bytes((16 << 20) - 1000)
            except MemoryError: pass
        def search(): int.__subclasses__()
        ballast = bytes(200_000)
        """;

    [Theory]
    [InlineData("A = object\nfor i in range(100): A = type('A', (A,), dict.fromkeys(map(str, range(50))))", "dir(A)")]
    [InlineData(
        "class A: pass\nd = dict.fromkeys(range(50000))\nfor i in range(1, 49999): del d[i]\n"
            + "A.__abstractmethods__ = d.keys()",
        "try: A()\nexcept TypeError: pass"
    )]
    [InlineData("import builtins\ns = 'x' * 10**6", "setattr(builtins, s, 1)", 80_000)]
    public void Long_work_costs_fuel(string before, string work, int least = 3000) =>
        Assert.InRange(FuelOf($"{before}\n{work}") - FuelOf(before), least, long.MaxValue);

    [Fact]
    public void Listing_globals_charges_for_those_that_are_not_bound()
    {
        string before = $"def f(): {string.Join("; ", Enumerable.Range(0, 8000).Select(number => $"a{number}"))}";
        Assert.InRange(FuelOf($"{before}\nglobals()") - FuelOf(before), 500, long.MaxValue);
    }

    [Theory]
    [InlineData("refuse")]
    [InlineData("drop")]
    [InlineData("search")]
    public void A_walk_of_the_heap_charges_for_a_deep_stack(string work)
    {
        Assert.InRange(PriceAt(5000) - PriceAt(0), 10_000, long.MaxValue);

        long PriceAt(int depth) =>
            FuelOf($"{Deep}\ndescend({depth}, {work})") - FuelOf($"{Deep}\ndescend({depth}, int)");
    }

    [Theory]
    [InlineData("f.__qualname__ = s", "f(*1)")]
    [InlineData("f.__qualname__ = s", "f(**1)")]
    [InlineData("A.__module__ = s", "A(*1)")]
    [InlineData("A.__abstractmethods__ = [s]", "A()")]
    [InlineData("d = {s: 1}", "abs(1, **d)")]
    [InlineData("d = {s: 1}", "sorted([], **d)")]
    [InlineData("", "getattr(f, s)")]
    [InlineData("", "setattr(1, s, 1)")]
    public void An_error_does_not_copy_a_long_string(string before, string work)
    {
        string source = $"{Long}\n{before}\ntry: {work}\nexcept (TypeError, AttributeError): pass";
        Run(source);
        PythonMachine machine = Start(source);
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
        // The string itself takes 2 MB.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 3_000_000);
    }

    /// <summary>If each item walked the chain of awaits, this would take five billion steps.</summary>
    [Fact]
    public void An_asynchronous_generator_yields_without_regard_to_the_depth_of_awaits() =>
        Run(
            """
            import sys
            sys.setrecursionlimit(60000)
            async def items():
                for i in range(100_000): yield i
            async def descend(n):
                if n: return await descend(n - 1)
                async for item in items(): pass
            try: descend(50000).send(None)
            except StopIteration: pass
            """
        );

    [Fact]
    public void Abstract_methods_that_can_change_are_not_cached() =>
        Run(
            """
            class A: pass
            A.__abstractmethods__ = names = []
            A()
            names.append('f')
            try: A()
            except TypeError: pass
            else: assert False
            """
        );

    [Fact]
    public void An_import_that_fails_without_a_traceback_can_be_retried()
    {
        const string Failing = "try: 1 / 0\nexcept Exception as error:\n    error.__traceback__ = None\n    raise";
        const string Main =
            "for i in range(2):\n    try: import failing\n    except ZeroDivisionError: pass\n    else: assert False";
        PythonScript
            .Compile(Main, "main.py", name => name == "failing" ? new PythonModule(Failing, "failing.py") : null)
            .Start();
    }

    [Fact]
    public void The_number_of_inline_caches_is_bounded()
    {
        const int Lines = 200,
            PerLine = 50;
        string body = string.Concat(
            Enumerable.Repeat($"    x{string.Concat(Enumerable.Repeat(".a", PerLine))}\n", Lines)
        );
        PythonMachine machine = Run(
            $"def f(x):\n{body}objects = [type('A', (), {{}})() for i in range(8)]\nfor x in objects: x.a = x; f(x)"
        );
        int successors = machine.Values.Caches.SelectMany(page => page).Sum(cache => cache.Successors);
        Assert.InRange(successors, Lines * PerLine, InlineCache.MaxSuccessors);
    }
}
