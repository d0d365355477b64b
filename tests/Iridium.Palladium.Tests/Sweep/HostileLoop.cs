using System.Text.RegularExpressions;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>A script of <c>loops.txt</c>, whose function <c>entry</c> runs until its fuel is used up.</summary>
internal sealed partial record HostileLoop(string Name, string Source)
{
    private static readonly Limits Limits = new() { Fuel = 2_000_000 };

    public static IEnumerable<HostileLoop> All =>
        from section in SweepMachine.Read("loops.txt").Split("\n### ").Skip(1)
        let parts = section.Split('\n', 2)
        select new HostileLoop(parts[0], Expand(parts[1]));

    /// <param name="nanosecondsPerFuel">Returns the time that a unit of fuel may take.</param>
    /// <param name="times">Judges the time.</param>
    /// <returns>What is wrong, or null.</returns>
    public string? Check(Func<double> nanosecondsPerFuel, TimeRatios times)
    {
        PythonProgram program = PythonScript.Compile(Source).Start(Limits, new PythonHost { Output = _ => { } });
        TimeSpan began = WorkingTime;
        Exception? ended = Record.Exception(() => program.Call("entry"));
        double taken = (WorkingTime - began).TotalNanoseconds / Limits.Fuel;
        if (ended is not LimitException)
            return $"{Name}: no limit ended it, but {ended?.ToString() ?? "a return"}";
        return times.Judge(
            Name,
            new TimeRatio(taken / nanosecondsPerFuel(), $"{Name}: takes {taken:F0} ns for each unit of fuel")
        );
    }

    /// <summary>A clock that other processes and the garbage collector do not advance.</summary>
    private static TimeSpan WorkingTime => ThreadBackstop.ThreadTime - GC.GetTotalPauseDuration();

    private static string Expand(string text)
    {
        text = Repetition()
            .Replace(text.Replace("LONG", new string('x', 240)), found =>
                string.Concat(
                    Enumerable
                        .Range(0, int.Parse(found.Groups[1].Value))
                        .Select(number => found.Groups[2].Value.Replace("@", $"{number}"))
                )
            );
        return text.Split("---\n") is [var setup, var body]
            ? $"{setup}def entry():\n    while True:\n        try: {body.Trim()}\n        except Exception: pass\n"
            : text;
    }

    [GeneratedRegex(@"<<(\d+) (.*?)>>")]
    private static partial Regex Repetition();
}
