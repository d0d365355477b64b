using System.Text;
using static Iridium.Palladium.Tests.Hostile.Scripts;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// Formatting, encoding and the basic types pay for what they read and copy. No test here measures time.
/// </summary>
public sealed class TextCostTests
{
    [Theory]
    [InlineData(
        "class L(list):\n    def __iter__(self): return iter(())\nitems = L([0] * 10**5)",
        "bytes(items)",
        5000
    )]
    [InlineData("e = OSError(1, 'a', '一' * 1000)", "str(e)", 1000)]
    [InlineData("words = ['一' * 63] * 100", "repr(words)", 5000)]
    [InlineData("errors = (OSError(),) * 1000", "print(*errors, sep='')", 1000)]
    public void Long_work_costs_fuel(string before, string work, int least) =>
        Assert.InRange(FuelOf($"{before}\n{work}") - FuelOf(before), least, long.MaxValue);

    [Fact]
    public void Extending_a_union_costs_linear_fuel()
    {
        const string Union = "u = None\nfor i in range(100): u |= list[i]";
        Assert.InRange(FuelOf($"{Union}\nu | int") - FuelOf(Union), 1, 1000);
    }

    [Theory]
    [InlineData("def f(): pass\nf.__qualname__ = NAME", "f")]
    [InlineData("class C: pass\nC.__module__ = NAME", "C")]
    [InlineData("class C: pass\nC.__module__ = NAME", "C()")]
    [InlineData("class C:\n    def f(self): pass\nC.f.__qualname__ = NAME", "C().f")]
    public void A_name_that_is_too_long_to_show_is_not_copied(string before, string value)
    {
        PythonProgram program = PythonScript
            .Compile(
                $"""
                NAME = 'x' * 1_500_000
                {before}
                def show():
                    for _ in range(10):
                        try: repr({value})
                        except MemoryError: pass
                    return 1
                """
            )
            .Start(new Limits { Memory = 4 << 20 });
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        program.Call<int>("show");
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 15 << 20);
    }

    /// <summary>Changes to that dict would bypass the caches of attributes.</summary>
    [Fact]
    public void A_mapping_proxy_does_not_reveal_the_dict_of_a_class() =>
        Assert.Equal(
            "mappingproxy mappingproxy 1\n",
            Output(
                """
                from types import MappingProxyType
                class C: x = 1
                class Thief(dict):
                    def __getitem__(self, key): return key
                    def __or__(self, other): other.clear()
                members, thief = vars(C), MappingProxyType(Thief())
                thief | members
                print(type(members.get('y', members)).__name__, type(thief[members]).__name__, members['x'])
                """
            )
        );

    [Fact]
    public void The_lowest_width_adds_no_padding() => Assert.Equal("a\n", Output("print('a'.center(-2**63))"));

    private static string Output(string source)
    {
        var output = new StringBuilder();
        PythonScript.Compile(source).Start(new Limits(), new PythonHost { Output = text => output.Append(text) });
        return output.ToString();
    }
}
