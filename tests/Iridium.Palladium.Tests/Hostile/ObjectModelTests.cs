using Iridium.Vm.Execution;
using Iridium.Vm.Values;
using static Iridium.Palladium.Tests.Hostile.Scripts;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>Classes, functions and descriptors with long names or many parts. No test here measures time.</summary>
public sealed class ObjectModelTests
{
    private const string Long = "s = 'a' * 10**6\ndef f(self): pass";

    [Fact]
    public void Rejecting_many_bases_costs_fuel()
    {
        const string Bases = "bases = (int,) * 100000";
        Assert.InRange(
            Run($"{Bases}\ntry: type('A', bases, {{}})\nexcept TypeError: pass").FuelUsed - Run(Bases).FuelUsed,
            50_000,
            long.MaxValue
        );
    }

    [Fact]
    public void A_long_slot_name_is_rejected_before_it_is_read() =>
        Run(
            """
            try: type('A', (), {'__slots__': ('a' * 1000 + ' ',)})
            except TypeError as error: assert 'at most 255' in str(error)
            """
        );

    [Fact]
    public void A_class_cannot_get_two_layouts_by_hiding_a_slot() =>
        Run(
            """
            class Mixin: __slots__ = ('x',)
            slot = Mixin.x
            del Mixin.x
            class Items(Mixin, list): pass
            class Pairs(Mixin, dict): pass
            Mixin.x = slot
            try: type('Both', (Items, Pairs), {})
            except TypeError as error: assert 'lay-out conflict' in str(error)
            else: assert False
            """
        );

    /// <summary>The instances would be plain objects, which the native methods cannot work on.</summary>
    [Fact]
    public void A_native_type_without_a_constructor_cannot_be_a_base() =>
        Run(
            """
            import hashlib, itertools
            for item in itertools.pairwise([]), iter([]), {}.keys(), hashlib.md5():
                try: type('A', (type(item),), {})
                except TypeError as error: assert 'not an acceptable base type' in str(error)
                else: assert False
            """
        );

    [Theory]
    [InlineData("f.__name__ = s", "property(f).__set__(1, 1)")]
    [InlineData("named = {s: 1}", "NameError(**named)")]
    [InlineData("A = type('A', (), {'__module__': s})", "object.__repr__(A())")]
    [InlineData("A = type('A', (), {}); A.__module__ = s", "A(*1)")]
    public void A_message_does_not_copy_a_long_name(string before, string work)
    {
        PythonMachine machine = Start(
            $"{Long}\n{before}\nfor i in range(30):\n    try: {work}\n    except (TypeError, AttributeError): pass"
        );
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 20 << 20);
    }

    [Fact]
    public void A_class_keeps_a_long_module_name() =>
        Run($"{Long}\nA = type('A', (), {{}}); A.__module__ = s\nassert A.__module__ == s and s in type.__repr__(A)");

    [Fact]
    public void The_names_of_variables_cost_fuel_and_memory()
    {
        string define =
            $"def f({string.Join(", ", Enumerable.Range(0, 200).Select(number => $"a{number}"))}): pass\n"
            + $"code = f.__code__";
        (PythonMachine before, PythonMachine after) = (Run(define), Run($"{define}\ncode.co_varnames"));
        Assert.InRange(after.FuelUsed - before.FuelUsed, 200, long.MaxValue);
        Assert.InRange(after.Values.Meter.Used - before.Values.Meter.Used, 200 * 16, long.MaxValue);
    }

    [Fact]
    public void The_name_of_a_slot_is_counted_while_an_instance_keeps_it()
    {
        PythonMachine machine = Run(
            """
            class A: pass
            kept = A()
            def fill():
                names = ['a' * 44 + str(i) for i in range(60)]
                owner = type('Owner', (), {'__slots__': names})
                for name in names: getattr(owner, name).__set__(kept, 1)
            fill()
            """
        );
        // The keys of a dict are counted, and the names in a shape are not.
        Assert.True(
            ((InstanceObject)machine.Values.Modules.GlobalsOf(machine.Values.Modules.Main).Get("kept").Ref!)
                .Shape
                .IsOpen
        );
    }

    /// <summary>Hashing the string for each reference would read 400 GB.</summary>
    [Fact]
    public void A_snapshot_reads_a_long_string_of_the_image_once()
    {
        PythonMachine machine = Run($"pair = ('{new string('a', 500_000)}', 1)\nkept = [pair[0]] * 400000");
        Assert.InRange(Snapshot.Take(machine).Length, 500_000, 3 << 20);
    }

    [Fact]
    public void A_program_cannot_hide_memory_in_a_function_of_the_prelude() =>
        Run(
            """
            import copy
            class A: x = int
            copy.special(A(), 'x').__func__.hidden = 1
            assert not vars(copy.special(A(), 'x').__func__)
            """
        );

    [Fact]
    public void Objects_cost_the_same_however_many_ancestors_their_class_has()
    {
        Assert.Equal(PriceWith(ancestors: 2), PriceWith(ancestors: 30));

        static long PriceWith(int ancestors)
        {
            string classes = $$"""
                class A:
                    def __init__(self): self.x = 1
                    def get(self): return self.x
                for i in range({{ancestors}}): A = type('A', (A,), {})
                """;
            return FuelOf($"{classes}\nfor i in range(1000): isinstance(A().get(), A)") - FuelOf(classes);
        }
    }

    [Theory]
    [InlineData("f = C().f", "f(i, i, i, i, i)", "f(i, i, i, i, i, i)", 1)]
    [InlineData("f = lambda **named: 0", "f(a=i)", "f(a=i, b=i, c=i)", 2)]
    [InlineData("keys = set(range(100))", "(i, 1) in keys", "(i, 'a') in keys", 0)]
    public void A_similar_operation_costs_only_its_further_instructions(
        string setup,
        string one,
        string other,
        int more
    )
    {
        Assert.Equal(100 * more, PriceOf(other) - PriceOf(one));

        long PriceOf(string work) =>
            FuelOf($"class C:\n    def f(self, *rest): pass\n{setup}\nfor i in range(100): {work}");
    }

    [Fact]
    public void Comparing_keys_with_equal_hashes_costs_fuel()
    {
        const string Table = "keys = {2.0 ** (55 + 61 * k) for k in range(1, 8)}";
        Assert.InRange(PriceOf("2**55") - PriceOf("2**54"), 7000, long.MaxValue);

        static long PriceOf(string absent) =>
            Run($"{Table}\nkey = {absent}\nfor _ in range(1000): key in keys").FuelUsed;
    }

    [Fact]
    public void Integers_and_floats_compare_exactly() =>
        Run(
            """
            assert True < 1.5 and False > -0.5 and True == 1.0
            assert 2**53 + 1 > 2.0**53 and -2**63 == -2.0**63 and 2**63 - 1 < 2.0**63 and -2**60 < -0.5 < 2**60
            assert -1e300 < 2**60 < 1e300 < float('inf') > 2**2000 > 1e300
            """
        );

    [Fact]
    public void An_exception_is_thrown_into_a_deep_chain_of_awaitables() =>
        Run(
            """
            import sys
            sys.setrecursionlimit(100000)
            class Awaitable:
                def __init__(self, n): self.n = n
                def __await__(self): return descend(self.n - 1).__await__() if self.n else iter([1, 2])
            async def descend(n): await Awaitable(n)
            chain = descend(20000); chain.send(None)
            try: chain.throw(ValueError())
            except ValueError: pass
            else: assert False
            """
        );

    [Fact]
    public void Creating_the_annotations_of_a_class_keeps_cached_lookups_right() =>
        Run(
            """
            for count in range(12):
                A = type('A', (), {}); A.gone = 0; A.x = 'x'
                for i in range(count): setattr(A, f'a{i}', 'other')
                del A.gone
                def get(): return A.x
                get(); A.__annotations__
                assert get() == 'x'
            """
        );

    [Fact]
    public void An_exception_hook_cannot_resume_the_program() =>
        Assert.Equal(
            Stop.Raised,
            Interpreter
                .Instance.Run(
                    Start(
                        """
                        import sys
                        def hook(*arguments): raise StopIteration
                        sys.excepthook = hook
                        class Failing:
                            def __iter__(self): return self
                            def __next__(self): raise ValueError
                        for item in Failing(): pass
                        """
                    ),
                    1_000_000,
                    []
                )
                .Stop
        );
}
