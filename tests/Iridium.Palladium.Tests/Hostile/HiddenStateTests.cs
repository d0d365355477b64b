using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>Scripts that probe for state that no snapshot holds, such as caches and array capacities.</summary>
public sealed class HiddenStateTests
{
    private const string Depth = """
        import sys
        def depth(n):
            try: return depth(n + 1)
            except RecursionError: return n
        def through_library(n):
            if n: sorted([n - 1], key=through_library)

        """;

    [Theory]
    [InlineData(Depth + "sys.setrecursionlimit(10); print(depth(0))", "7")]
    [InlineData(Depth + "sys.setrecursionlimit(40); through_library(30); print(depth(0))", "37")]
    [InlineData("import re\nfor match in re.finditer('.{50}', '😀' * 100): print(len(match[0]))", "50\n50")]
    [InlineData(
        """
            shrunk = dict.fromkeys(range(9))
            while shrunk: shrunk.popitem()
            class Key(int):
                def __hash__(self): return 0
                def __eq__(self, other): print(self, end="")
            for i in range(3): shrunk[Key(i)] = i
            """,
        "010"
    )]
    [InlineData(
        """
            class Plain: pass
            class Descriptor: __get__ = __set__ = lambda *arguments: 2
            class Owner: x = Plain()
            owner = Owner(); owner.x = 1
            for i in range(2):
                print(owner.x, end="")
                vars(Owner)["x"].__class__ = Descriptor
            """,
        "12"
    )]
    [InlineData(
        """
            class Asker: __call__ = lambda self, name: lambda: 2
            class Owner: __getattribute__, method = Asker(), lambda self: 1
            print(Owner().method())
            """,
        "2"
    )]
    [InlineData(
        """
            from collections import OrderedDict
            class Key(int):
                def __hash__(self): return 0
                def __eq__(self, other): print(int(self), end="")
            table = OrderedDict.fromkeys("abcdefghi")
            for i in range(3):
                table[key := Key(i)] = i
                table.move_to_end(key, last=False)
            """,
        "000101"
    )]
    [InlineData(
        """
            text, items, buffer = "a" * 3000, frozenset(range(99)), bytearray(1)
            for _ in range(70): hash(text), hash(items), text.isascii(), memoryview(buffer)[0], buffer.append(1)
            print(len(buffer))
            """,
        "71"
    )]
    public void A_script_cannot_tell_that_it_was_restored(string source, string expected)
    {
        VerifiedImage image = Verifier
            .Verify(PythonScript.Compile(source).Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance)
            .Image!;
        (string Output, long Fuel) straight = Run(image, machine => machine);
        Assert.Equal(expected, straight.Output);
        Assert.Equal(
            straight,
            Run(image, machine => (PythonMachine)Snapshot.Restore(Snapshot.Take(machine), image).Machine!)
        );
    }

    private static (string Output, long Fuel) Run(VerifiedImage image, Func<PythonMachine, PythonMachine> betweenSlices)
    {
        var machine = new PythonMachine(image);
        List<VmEffect> effects = [];
        while (!Interpreter.Instance.Run(machine, 1, effects).Ended)
            machine = betweenSlices(machine);
        return (string.Concat(effects.OfType<VmEffect.Print>().Select(print => print.Text)).Trim(), machine.FuelUsed);
    }
}
