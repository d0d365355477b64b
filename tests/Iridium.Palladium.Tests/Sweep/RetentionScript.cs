using System.Text;
using System.Text.RegularExpressions;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// The program of the retention sweep: the samples, the drivers, and two functions for each case of
/// <c>instructions.txt</c>.
/// </summary>
internal static partial class RetentionScript
{
    private static readonly Lazy<PythonScript> Script = new(() => PythonScript.Compile(Source()));

    public static PythonScript Instance => Script.Value;

    /// <summary>
    /// Each case as a function that returns its value, and as a generator that is suspended while the value is a
    /// temporary.
    /// </summary>
    public static IEnumerable<(string Name, string Function, string Body)> Cases =>
        Bodies()
            .SelectMany(
                (body, number) =>
                {
                    string name = $"`{Indentation().Replace(body, "; ")}`";
                    return new[]
                    {
                        (name, $"returning_{number}", body),
                        ($"suspended {name}", $"suspended_{number}", Return().Replace(body, "return ($1), (yield)")),
                    };
                }
            );

    private static IEnumerable<string> Bodies() =>
        from paragraph in Comment()
            .Replace(SweepMachine.Read("instructions.txt"), "")
            .Split("\n\n", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        from body in Return().IsMatch(paragraph)
            ? [paragraph]
            : paragraph.Split('\n').Select(expression => $"return {expression}")
        select body;

    private static string Source()
    {
        string drivers = SweepMachine.Read("retention.py");
        var source = new StringBuilder(SweepMachine.Read("samples.py")).Append(drivers);
        // Compiled code belongs to a function, so each engine needs its own copy of a driver.
        foreach (Match driver in Driver().Matches(drivers))
            source.Append($"def compiled_{driver.Groups[1]}");
        foreach ((_, string function, string body) in Cases)
            source.Append(
                $"def {function}({(UsesB().IsMatch(body) ? "a, b" : "a")}):\n    {body.Replace("\n", "\n    ")}\n"
            );
        return source.ToString();
    }

    [GeneratedRegex(@"^#.*\n", RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex(@"\breturn (.*)")]
    private static partial Regex Return();

    [GeneratedRegex(@"\n *")]
    private static partial Regex Indentation();

    [GeneratedRegex(@"\bb\b")]
    private static partial Regex UsesB();

    [GeneratedRegex(@"^def (keep_.*\n( .*\n)+)", RegexOptions.Multiline)]
    private static partial Regex Driver();
}
