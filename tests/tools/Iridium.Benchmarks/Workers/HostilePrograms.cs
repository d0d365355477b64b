namespace Iridium.Benchmarks.Workers;

/// <summary>Services that take all they can, from the moment that their function <c>begin</c> is called.</summary>
internal static class HostilePrograms
{
    /// <summary>Spends its time in the runtime's own functions instead of in instructions.</summary>
    public static string Chain { get; } =
        Repeating(
            """
            numbers = iter([1])
            for _ in range(200_000): numbers = map(int, numbers)
            return next(numbers)
            """
        );

    public static string Loop { get; } = Repeating("while True: pass");

    /// <summary>Each of its operations takes hundreds of milliseconds, and cannot be interrupted.</summary>
    public static string Natives { get; } =
        Repeating(
            """
            number = (1 << 1_500_000) // 7
            while True:
                number * (number + 1)
                (b"ab cd" * 2_000_000).title()
            """
        );

    /// <summary>One tenant for each way to take a resource: its name, its source and its number of programs.</summary>
    public static (string Name, string Source, int Count)[] Tenants { get; } =
    [
        ("chain", Chain, 1),
        ("loops", Loop, 100),
        ("natives", Natives, 8),
        ("garbage", Repeating("while True: kept = [(number, str(number)) for number in range(200_000)]"), 4),
        ("memory", Repeating("kept = []\nwhile True: kept.append(bytearray(100_000))"), 4),
        ("output", Repeating("while True: print('x' * 1000)"), 20),
        ("commits", Repeating("pass"), 20),
        ("state", Repeating("global kept\nkept = [str(number) for number in range(100_000)]"), 4),
    ];

    private static string Repeating(string work) =>
        $"""
            from iridium import send

            def begin():
                for _ in range(100): send(work)

            def work():
                send(work)
                {work.ReplaceLineEndings("\n    ")}
            """;
}
