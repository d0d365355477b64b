using System.CommandLine;
using Iridium.Simulator;
using Iridium.Simulator.Scenarios;
using Iridium.Simulator.Workloads;

var seed = new Option<int?>("--seed") { Description = "The first seed. The default is a random one." };
var count = new Option<int?>("--count") { Description = "Stops after this many seeds. With --seed alone, it is 1." };
var seconds = new Option<double?>("--seconds") { Description = "Begins no seed after this time. The default is 60." };
var trace = new Option<bool>("--trace") { Description = "Prints everything that happens." };
var digests = new Option<bool>("--digests") { Description = "Prints a hash of each run." };
var keepGoing = new Option<bool>("--keep-going") { Description = "Continues after a failure, and prints it briefly." };
var workloads = new Option<string[]>("--workload") { Description = "Runs only this workload. It can be repeated." };
var faults = new Option<Fault[]>("--fault") { Description = "Causes only this kind of fault. It can be repeated." };
workloads.AcceptOnlyFromAmong(Workload.Names);
faults.AcceptOnlyFromAmong(Enum.GetNames<Fault>());
var command = new RootCommand("Runs Iridium's cluster protocol under simulated faults. A seed repeats exactly.")
{
    seed,
    count,
    seconds,
    trace,
    digests,
    keepGoing,
    workloads,
    faults,
};
var scenarios = new ScenarioOptions(command);
command.SetAction(parsed =>
{
    if (scenarios.CreateRunner(parsed, parsed.GetValue(seed), parsed.GetValue(trace)) is { } runner)
        return Task.Run(runner.RunAsync).GetAwaiter().GetResult() ? 0 : 1;
    bool isOneSeed = parsed.GetValue(seed) is not null && parsed.GetValue(seconds) is null;
    int? seeds = parsed.GetValue(count) ?? (isOneSeed ? 1 : null);
    var campaign = new Campaign
    {
        FirstSeed = parsed.GetValue(seed) ?? Random.Shared.Next(1, 1_000_000_000),
        MaxSeeds = seeds ?? int.MaxValue,
        MaxTime = TimeSpan.FromSeconds(parsed.GetValue(seconds) ?? (seeds is null ? 60 : int.MaxValue)),
        Focus = new Focus(parsed.GetValue(workloads) ?? [], parsed.GetValue(faults) ?? []),
        PrintsTrace = parsed.GetValue(trace),
        PrintsDigests = parsed.GetValue(digests),
        KeepsGoing = parsed.GetValue(keepGoing),
    };
    return Task.Run(campaign.RunAsync).GetAwaiter().GetResult() ? 0 : 1;
});
return command.Parse(args).Invoke();
