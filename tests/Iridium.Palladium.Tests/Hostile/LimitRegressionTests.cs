using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>Costs that must stay proportional to what a program does.</summary>
public sealed class LimitRegressionTests
{
    private static readonly Limits Small = new() { Fuel = 10_000_000 };

    [Theory]
    [InlineData("text += 'abcde'")]
    [InlineData("text = text + 'abcde'")]
    [InlineData("text += 'abcde' if text else 'vwxyz'")]
    public void Appending_to_a_string_takes_linear_fuel(string statement)
    {
        PythonProgram program = PythonScript
            .Compile(
                $"""
                def build():
                    text = ''
                    for _ in range(300_000):
                        {statement}
                    return len(text)
                text = ''
                for _ in range(300_000):
                    {statement}
                """
            )
            .Start(limits: Small);
        Assert.Equal(1_500_000, program.Call<int>("build"));
        Assert.Equal(1_500_000, program.Get<string>("text").Length);
    }

    [Theory]
    [InlineData("kept = [(0 LOOPS) for _ in range(5_000)]\n    for items in kept: next(items)")]
    [InlineData("def descend(depth): return depth and [descend(depth - 1) LOOPS]\n    descend(5_000)")]
    public void The_iterators_of_open_loops_count_against_the_memory_limit(string statements)
    {
        string loops = string.Concat(Enumerable.Repeat(" for _ in ONE", 18));
        PythonProgram program = PythonScript
            .Compile(
                $"""
                import sys
                sys.setrecursionlimit(20_000)
                ONE = (1,)
                def run():
                    {statements.Replace("LOOPS", loops)}
                """
            )
            .Start(limits: Small with { Memory = 5 << 20 });
        Assert.Equal("Memory", Assert.Throws<LimitException>(() => program.Call("run")).Limit);
    }

    [Theory]
    [InlineData("list(map(math.floor, numbers))")]
    [InlineData("list(map(int, numbers))")]
    [InlineData("[math.floor(number) for number in numbers]")]
    [InlineData("[number.as_integer_ratio() for number in numbers]")]
    public void Integers_made_from_floats_count_against_the_memory_limit(string expression)
    {
        PythonProgram program = PythonScript
            .Compile(
                $"""
                import math
                def run():
                    numbers = [1e308] * 250
                    return len([{expression} for _ in range(160)])
                """
            )
            .Start(limits: Small with { Memory = 6 << 20 });
        Assert.Equal("Memory", Assert.Throws<LimitException>(() => program.Call("run")).Limit);
    }

    [Fact]
    public void A_traceback_stays_small_however_large_the_message_and_the_values_are()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                def fail():
                    odd = type("N" * 1_000_000, (), {})()
                    rows = [[1 << 100_000] * 100] * 100
                    raise ValueError("m" * 5_000_000, ) if odd and rows else None
                """
            )
            .Start(limits: Small);
        Assert.InRange(Assert.Throws<UncaughtException>(() => program.Call("fail")).ToString().Length, 100, 10_000);
    }

    [Fact]
    public void Subclasses_that_are_garbage_are_released()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                class Base:
                    pass
                def run():
                    for _ in range(200):
                        type("Child", (Base,), {"data": bytes(100_000)})
                    return len(Base.__subclasses__())
                """
            )
            .Start(limits: Small with { Memory = 4 << 20 });
        Assert.InRange(program.Call<int>("run"), 0, 42);
    }

    [Fact]
    public void The_names_of_library_types_are_restored_as_the_same_objects()
    {
        string name = Classes.Of(ErrorKind.TypeError).Name;
        LibraryStrings strings = LibraryStrings.Of(StandardLibrary.Instance);
        string literal = "No such file or directory";
        Assert.True(strings.Contains(name));
        Assert.False(strings.Contains(new string(name)));
        Assert.True(strings.Contains(literal));
        Assert.False(strings.Contains(new string(literal)));
        Assert.Same(name, LibraryStrings.Share(new string(name)));
    }
}
