using Iridium.Benchmarks;
using Iridium.Benchmarks.Instances;
using Iridium.Benchmarks.Palladium;

// dotnet run -c Release --project tests/tools/Iridium.Benchmarks -- VERB [--rounds N] [--scale X] [--output ndjson]
//
// Every performance claim is a line that this program printed. Iridium and its baseline run in turn, because machines
// are noisy and only ratios within one run are reliable. Each verb is a class that implements IBenchmark.

if (args is [CounterServer.Verb, var settings])
    return await CounterServer.RunAsync(settings);
if (args is [RuleBenchmark.FirstCallsVerb, var engine, var form, var clock])
    return RuleBenchmark.PrintFirstCalls(engine, form, clock);

IBenchmark[] benchmarks = typeof(IBenchmark)
    .Assembly.GetTypes()
    .Where(type => type is { IsAbstract: false } && type.IsAssignableTo(typeof(IBenchmark)))
    .Select(type => (IBenchmark)Activator.CreateInstance(type)!)
    .OrderBy(benchmark => benchmark.Verb, StringComparer.Ordinal)
    .ToArray();

BenchmarkOptions? options = BenchmarkOptions.Parse(args, out string? complaint);
IBenchmark? chosen = options is null ? null : benchmarks.FirstOrDefault(benchmark => benchmark.Verb == options.Verb);
if (options is null || chosen is null)
{
    complaint ??= $"There is no benchmark '{options!.Verb}'.";
    Console.Error.WriteLine($"error: {complaint}");
    Console.Error.WriteLine(
        "usage: Iridium.Benchmarks VERB [--rounds N] [--scale X] [--output table|ndjson] [--filter TEXT[,TEXT]]"
    );
    Console.Error.WriteLine("       for palladium: [--cpu-time] [--python PATH] [--tool PATH] [--operations FILE]");
    Console.Error.WriteLine("       for workers --filter start: [--baseline PATH]");
    Console.Error.WriteLine("       for automations: [--minutes N] [--tool PATH] [--baseline PATH]");
    foreach (IBenchmark benchmark in benchmarks)
        Console.Error.WriteLine($"  {benchmark.Verb, -13} {benchmark.Summary}");
    return 2;
}

var report = new FigureReport(Console.Out, options.NdJson);
foreach (Figure figure in chosen.Run(options))
    report.Add(figure);
return 0;
