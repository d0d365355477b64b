namespace Iridium.Benchmarks;

/// <summary>One verb of the benchmark program. Implementations are found by reflection.</summary>
internal interface IBenchmark
{
    /// <summary>The command-line verb.</summary>
    string Verb { get; }

    /// <summary>One line for the usage text.</summary>
    string Summary { get; }

    /// <summary>Measures and yields figures as they become known.</summary>
    IEnumerable<Figure> Run(BenchmarkOptions options);
}

/// <param name="Rounds">How often each contender runs, in turn with the others.</param>
/// <param name="Filter">
/// Only figures whose name contains one of these comma-separated texts are measured; null for all.
/// </param>
internal sealed record BenchmarkOptions(string Verb, int Rounds, bool NdJson, string? Filter)
{
    /// <summary>
    /// A factor for the number of instances and the length of rounds, or for the size of a Python program's workload.
    /// </summary>
    public double Scale { get; init; } = 1;

    /// <summary>
    /// Whether Python is timed in CPU time instead of elapsed time, which is less noisy on a busy machine.
    /// </summary>
    public bool CpuTime { get; init; }

    /// <summary>The CPython to compare with; null to search the path.</summary>
    public string? Python { get; init; }

    /// <summary>The <c>iridium</c> executable; null for the benchmark's default.</summary>
    public string? Tool { get; init; }

    /// <summary>The <c>iridium</c> executable of another build, which runs in turns with ours.</summary>
    public string? Baseline { get; init; }

    /// <summary>
    /// A file of single operations to time instead of <c>Palladium/operations.py</c>, in the same format.
    /// </summary>
    public string? Operations { get; init; }

    /// <summary>The module whose instances <c>creation</c> times.</summary>
    public string? Script { get; init; }

    /// <summary>How long a soak runs, and each load of tenants in <c>automations</c>; null for the default.</summary>
    public int? Minutes { get; init; }

    public int SoakMinutes => Minutes ?? 120;

    public int Scaled(int count) => Math.Max(1, (int)(count * Scale));

    public bool Wants(string name) =>
        Filter is null || Filter.Split(',').Any(part => name.Contains(part, StringComparison.OrdinalIgnoreCase));

    public static BenchmarkOptions? Parse(string[] args, out string? complaint)
    {
        complaint = null;
        var options = new BenchmarkOptions("", 5, false, null);
        for (int index = 0; index < args.Length; index++)
        {
            string? value = index + 1 < args.Length ? args[index + 1] : null;
            switch (args[index])
            {
                case "--rounds" when int.TryParse(value, out int rounds) && rounds > 0:
                    options = options with { Rounds = rounds };
                    index++;
                    break;
                case "--scale" when double.TryParse(value, out double scale) && scale is > 0 and <= 1000:
                    options = options with { Scale = scale };
                    index++;
                    break;
                case "--minutes" when int.TryParse(value, out int minutes) && minutes > 0:
                    options = options with { Minutes = minutes };
                    index++;
                    break;
                case "--output" when value is "ndjson" or "table":
                    options = options with { NdJson = value == "ndjson" };
                    index++;
                    break;
                case "--filter" when value is not null:
                    options = options with { Filter = value };
                    index++;
                    break;
                case "--cpu-time":
                    options = options with { CpuTime = true };
                    break;
                case "--python" when value is not null:
                    options = options with { Python = args[++index] };
                    break;
                case "--tool" when value is not null:
                    options = options with { Tool = args[++index] };
                    break;
                case "--baseline" when value is not null:
                    options = options with { Baseline = args[++index] };
                    break;
                case "--operations" when value is not null:
                    options = options with { Operations = args[++index] };
                    break;
                case "--script" when value is not null:
                    options = options with { Script = args[++index] };
                    break;
                case var verb when options.Verb == "" && !verb.StartsWith('-'):
                    options = options with { Verb = verb };
                    break;
                default:
                    complaint = $"'{args[index]}' is not understood here.";
                    return null;
            }
        }
        if (options.Verb == "")
            complaint = "Say which benchmark to run.";
        return options.Verb == "" ? null : options;
    }
}
