namespace Iridium.Tests;

/// <summary>Programs that several tests use.</summary>
internal static class Sources
{
    public const string Counter = """
        total = 0

        def add(number):
            global total
            total += number
            return total

        def echo(value): return value

        def fail(): raise KeyError("country")

        def _own(): return 1
        """;

    public const string Till = """
        total = 0
        while line := input():
            total += int(line)
            print(total)
        print("done")
        """;
}
