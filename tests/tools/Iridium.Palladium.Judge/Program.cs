using System.CommandLine;
using System.Diagnostics;
using Iridium.Palladium.Tests.Generated;

// Runs generated programs or files on Iridium and on CPython, and shows where their output differs.
var seed = new Option<int>("--seed") { Description = "The first random program.", DefaultValueFactory = _ => 1 };
var count = new Option<int>("--count") { Description = "How many random programs.", DefaultValueFactory = _ => 1000 };
var python = new Option<string>("--python") { Description = "CPython 3.13.", DefaultValueFactory = _ => "python3" };
var files = new Argument<string[]>("files")
{
    Description = "Programs to run instead of random ones.",
    Arity = ArgumentArity.ZeroOrMore,
};
var command = new RootCommand("Compares this Python with CPython.") { seed, count, python, files };
command.SetAction(options =>
{
    string[] arguments = options.GetValue(files) is { Length: > 0 } named
        ? named
        : ["--seed", $"{options.GetValue(seed)}", "--count", $"{options.GetValue(count)}"];
    string script = Path.Combine(AppContext.BaseDirectory, "programs.py");
    using Process cpython = Process.Start(
        new ProcessStartInfo(options.GetValue(python)!, [script, .. arguments]) { RedirectStandardOutput = true }
    )!;
    int programs = 0,
        different = 0;
    while (cpython.StandardOutput.ReadLine() is { } line)
    {
        programs++;
        string? difference;
        var comparison = Comparison.Read(line);
        try
        {
            difference = comparison.Difference();
        }
        catch (Exception fault)
        {
            difference = $"{comparison.Name}\n  {fault.Message}\n";
        }
        if (difference is null)
            continue;
        different++;
        Console.Write(difference);
    }
    cpython.WaitForExit();
    Console.WriteLine($"{programs} programs, {different} of them different");
    return different > 0 || cpython.ExitCode != 0 ? 1 : 0;
});
return command.Parse(args).Invoke();
