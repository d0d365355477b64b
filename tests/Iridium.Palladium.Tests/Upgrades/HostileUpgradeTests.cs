using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Upgrades;

/// <summary>Versions that are written to make an upgrade break what the engines rely on.</summary>
public sealed class HostileUpgradeTests
{
    [Theory]
    [InlineData("list", "dict")]
    [InlineData("object", "Exception")]
    [InlineData("str", "int")]
    public void A_class_that_poses_as_an_enum_cannot_change_the_layout_of_its_objects(string before, string after) =>
        AssertLayoutIsKept($"class A({before}): _member_map_ = {{}}", "A()", $"class A({after}): _member_map_ = {{}}");

    [Theory]
    [InlineData("T = collections.namedtuple('T', ['a', *NEW], defaults=[0] * len(NEW))")]
    [InlineData("T = dataclasses.make_dataclass('T', ['a', *[(name, int, 0) for name in NEW]])")]
    public void New_fields_of_many_objects_are_charged_before_they_are_allocated(string definition)
    {
        string source =
            $"import collections, dataclasses\nNEW = [f'f{{i}}' for i in range(COUNT)]\n{definition}\n"
            + $"held = []\ndef use(): held.extend([T(1) for _ in range(30_000)])";
        var program = new UpgradedProgram(source.Replace("COUNT", "0", StringComparison.Ordinal));
        program.Call("use");
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.StartsWith(
            "Merging the state",
            program.Reject(source.Replace("COUNT", "200", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 90 << 20);
    }

    [Theory]
    [InlineData("_member_map_")]
    [InlineData("__dataclass_fields__")]
    public void A_long_name_that_many_classes_share_is_charged_for_each(string attribute)
    {
        string classes = string.Concat(
            Enumerable.Range(0, 200).Select(number => $"class C{number}: {attribute} = shared\n")
        );
        var program = new UpgradedProgram($"shared = {{'x' * 1_000_000: 1}}\n{classes}");
        Assert.Contains(
            "fuel",
            program.Reject($"shared = {{'x' * 1_000_000: 1}}\n{classes}added = 1"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_upgrade_runs_a_limited_number_of_migrations()
    {
        string migrations = string.Concat(
            Enumerable.Range(0, 101).Select(number => $"\n@migration\ndef m{number}(old): pass")
        );
        Assert.Contains(
            "at most 100",
            new UpgradedProgram("x = 1").Reject($"from iridium import migration{migrations}"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_metaclass_cannot_change_its_layout() =>
        AssertLayoutIsKept("class A(type): _member_map_ = {}", "A('B', (), {})", "class A(list): _member_map_ = {}");

    [Fact]
    public void A_named_tuple_is_not_converted_to_another_layout() =>
        AssertLayoutIsKept(
            "class A(tuple): _member_map_, _fields = {}, ('a', 'b')",
            "A((1, 2))",
            "class A(dict): _member_map_, _fields = {}, ('b', 'a')"
        );

    [Fact]
    public void An_enum_can_change_its_layout()
    {
        const string Source =
            "import enum\nclass E(enum.Enum): A = 'a'\nheld = []\ndef use(): held.append(E.A)\n"
            + "def show(): return held[0] + 'b'";
        var program = new UpgradedProgram(Source);
        program.Call("use");
        program.Upgrade(Source.Replace("enum.Enum", "enum.StrEnum", StringComparison.Ordinal));
        Assert.Equal("'ab'", program.Call("show"));
    }

    /// <summary>Snapshots are written and read by recursion along the metaclasses.</summary>
    [Fact]
    public void Upgrades_cannot_lengthen_a_chain_of_metaclasses_without_bound()
    {
        const string Source = """
            def stack(meta):
                for _ in range(60): meta = meta('M', (type,), {})
                return meta
            class Base(type, metaclass=type): pass
            held = []
            def use(): held.append(stack(Base))
            """;
        var program = new UpgradedProgram(Source);
        Assert.Equal("None", program.Call("use"));
        Assert.Contains(
            "metaclasses",
            program.Reject(Source.Replace("metaclass=type", "metaclass=stack(type)", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("a + b", "a - b", false)]
    [InlineData("a()", "-a", false)]
    [InlineData("1", "2", true)]
    public void A_fingerprint_omits_only_the_line_number_of_a_class(string first, string second, bool areEqual)
    {
        Assert.Equal(areEqual, PrintsOf(first).SequenceEqual(PrintsOf(second)));

        static UInt128[] PrintsOf(string value)
        {
            ProgramCode program = UpgradedProgram.Compile($"a = b = 1\nclass A: __firstlineno__ = {value}").Values!;
            return new Fingerprints(program, slot => program.Globals[slot].Name).ComputeAll();
        }
    }

    [Theory]
    [InlineData("importlib.reload(held[0])")]
    [InlineData("del sys.modules[held[0].__name__]; importlib.import_module(held[0].__name__)")]
    public void Importing_a_retained_module_again_runs_no_other_code(string import)
    {
        string source = $"import importlib, sys\nheld = []\ndef show():\n {import}\n return len(held)\ndef use():\n";
        var program = new UpgradedProgram($"{source} import graphlib\n held.append(graphlib)");
        Assert.Equal("None", program.Call("use"));
        program.Upgrade($"{source} pass");
        Assert.Equal("1", program.Call("show"));
    }

    [Fact]
    public void A_script_that_is_upgraded_in_its_excepthook_still_ends_with_its_exception()
    {
        const string Source =
            "import sys\ndef hook(*arguments): print(input())\nsys.excepthook = hook\nif __name__ == '__main__': 1 / 0";
        var program = new UpgradedProgram(Source, isScript: true);
        program.Upgrade($"{Source}\nV = 2");
        Assert.Equal("done\n", program.Enter("done"));
        Assert.Equal("ZeroDivisionError", program.Machine.Values.Exceptions.Uncaught?.Class.Name);
    }

    [Fact]
    public void The_attributes_of_an_object_are_not_replaced_by_a_definition_of_another_type()
    {
        const string Source = """
            class C: pass
            def expose(function):
                made = C()
                made.x = 1
                held.append(made)
                return made.__dict__
            held = []
            @expose
            def definition(): pass
            def use(): held.append(held[0])
            def show(): return held[1].x
            """;
        var program = new UpgradedProgram(Source);
        program.Call("use");
        program.Upgrade(Source.Replace("made.__dict__", "[1]", StringComparison.Ordinal));
        Assert.Equal("1", program.Call("show"));
    }

    private static void AssertLayoutIsKept(string before, string creation, string after)
    {
        string rest = $"\nheld = []\ndef use(): held.append({creation})";
        var program = new UpgradedProgram(before + rest);
        Assert.Equal("None", program.Call("use"));
        Assert.Contains("an object of the class A, whose built-in base type has changed", program.Reject(after + rest));
    }
}
