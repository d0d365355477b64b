namespace Iridium.MultiNode.Processes;

/// <summary>Python services that several stories deploy.</summary>
internal static class Services
{
    public const string Counter = """
        total = 0

        def add(number):
            global total
            total += number
            return total
        """;

    /// <summary>Holds 50 MB, which is within its own limit.</summary>
    public const string Ballast = """
        held = []

        def grow():
            while len(held) < 500: held.append(str(len(held)) + "x" * 50_000)
            return sum(text.startswith(f"{index}x") for index, text in enumerate(held))
        """;
}
