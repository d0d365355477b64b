using System.Diagnostics;

namespace Iridium.Benchmarks.Start;

/// <summary>The start times of the <c>iridium</c> tool, after <c>scripts/iridium --precompile</c>.</summary>
internal sealed class StartBenchmark : IBenchmark
{
    private const string Welcome = "Welcome to Iridium!";

    private const string TenLines = """
        PRICES = {"tea": 3.5, "milk": 1.2}

        def total(lines):
            result = 0
            for item, count in lines:
                if item in PRICES:
                    result += PRICES[item] * count
            return result

        print(f"{total([('tea', 2), ('cake', 1)]):.2f}")
        """;

    public string Verb => "start";

    public string Summary => "from a command to its first output: a script, the prompt, a cluster of three";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        string iridium = PrecompileTool();
        string[] node = ["--server-bind-port=0", "--http-port=0", "--bind-port=0"];
        string script = Path.Combine(Path.GetTempPath(), $"iridium-{Guid.NewGuid():N}.py");
        try
        {
            File.WriteAllText(script, TenLines);
            foreach (
                Figure figure in Duel.Run(
                    "a script's first result",
                    "s",
                    options.Rounds,
                    () => SecondsUntil(iridium, ["run", script], "7.00"),
                    "0.25",
                    ("python3", () => SecondsUntil("python3", [script], "7.00"))
                )
            )
            {
                yield return figure;
            }
        }
        finally
        {
            File.Delete(script);
        }
        if (!options.Wants("a node's prompt"))
            yield break;
        foreach (
            Figure figure in Duel.Run(
                "the prompt",
                "s",
                options.Rounds,
                () => SecondsUntil(iridium, node, Welcome),
                "0.6"
            )
        )
            yield return figure;
        if (!options.Wants("nodes"))
            yield break;
        foreach (
            Figure figure in Duel.Run(
                "dev --nodes 3, all three up",
                "s",
                options.Rounds,
                () => SecondsUntil(iridium, ["dev", "--nodes=3"], "node1 joined", "node2 joined", "node3 joined"),
                "3"
            )
        )
        {
            yield return figure;
        }
    }

    /// <summary>
    /// Returns the path of <c>scripts/iridium</c>, after making sure that it runs a ReadyToRun build.
    /// </summary>
    public static string PrecompileTool()
    {
        string iridium = Path.Combine(Root(), "scripts", "iridium");
        using Process process = Process.Start(iridium, ["--precompile"]);
        process.WaitForExit();
        if (process.ExitCode != 0)
            throw new InvalidOperationException("`scripts/iridium --precompile` failed; its output says why.");
        return iridium;
    }

    /// <summary>Measures until each string has appeared in the output. Closing the input ends the process.</summary>
    private static double SecondsUntil(string program, string[] words, params string[] texts)
    {
        long began = Stopwatch.GetTimestamp();
        using Process process = Process.Start(
            new ProcessStartInfo(program, words) { RedirectStandardInput = true, RedirectStandardOutput = true }
        )!;
        List<string> open = [.. texts];
        double seconds = 0;
        while (process.StandardOutput.ReadLine() is { } line)
        {
            if (open.Count == 0 || open.RemoveAll(line.Contains) == 0 || open.Count > 0)
                continue;
            seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
            process.StandardInput.Close();
        }
        process.WaitForExit();
        return open.Count == 0
            ? seconds
            : throw new InvalidOperationException(
                $"`{program} {string.Join(' ', words)}` did not say: {string.Join(", ", open)}"
            );
    }

    /// <summary>Finds the repository. The build from the packages lies outside it, and starts inside it.</summary>
    public static string Root() =>
        RootAbove(AppContext.BaseDirectory)
        ?? RootAbove(Environment.CurrentDirectory)
        ?? throw new InvalidOperationException("Run it from the repository, whose files it needs.");

    private static string? RootAbove(string? folder) =>
        folder is null || File.Exists(Path.Combine(folder, "Iridium.Actors.sln"))
            ? folder
            : RootAbove(Path.GetDirectoryName(folder));
}
