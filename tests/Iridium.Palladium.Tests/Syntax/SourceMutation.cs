namespace Iridium.Palladium.Tests.Syntax;

/// <summary>Mutations of valid sources.</summary>
internal static class SourceMutation
{
    private static readonly string[] Pieces =
    [
        "(",
        ")",
        "[",
        "]",
        "{",
        "}",
        "'",
        "\"",
        "'''",
        "f'",
        "f\"{",
        "\\",
        "\n",
        "\n    ",
        "\t",
        ":",
        "=",
        ":=",
        ",",
        ".",
        "*",
        "**",
        "/",
        "#",
        ";",
        "!",
        "@",
        "->",
        "_",
        "None",
        "if ",
        "else",
        "for x in ",
        "lambda ",
        "yield ",
        "await ",
        "async ",
        "def f(",
        "class ",
        "match x:\n",
        "case ",
        "with ",
        "global x",
        "nonlocal y",
        "not ",
        "is ",
        "except",
        "import ",
        "from ",
        "0x",
        "1_",
        "1e",
        "b'",
        "rb'",
        "\\N{",
        "\\x",
        "é",
        "€",
        "\u00a0",
        "\ud800",
        "\0",
        "\r",
    ];

    /// <summary>Returns some lines of a sample, with a few tokens deleted, duplicated, moved or inserted.</summary>
    public static string Of(string[] samples, Random random)
    {
        string[] lines = samples[random.Next(samples.Length)].Split('\n');
        int first = random.Next(lines.Length);
        string source = string.Join('\n', lines[first..Math.Min(lines.Length, first + random.Next(1, 40))]);
        for (int changes = random.Next(1, 5); changes > 0; changes--)
        {
            int at = random.Next(source.Length + 1);
            int end = Math.Min(source.Length, at + random.Next(1, 12));
            source = random.Next(4) switch
            {
                0 => source.Remove(at, end - at),
                1 => source.Insert(random.Next(source.Length + 1), source[at..end]),
                _ => source.Insert(at, Pieces[random.Next(Pieces.Length)]),
            };
        }
        return source;
    }
}
