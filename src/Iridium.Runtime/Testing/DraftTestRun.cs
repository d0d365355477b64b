using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Workers;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Testing;

/// <summary>Runs the tests among a program's files, as <c>iridium test</c> does, within one budget of fuel.</summary>
internal sealed class DraftTestRun
{
    /// <summary>The tests hold up their tenant's other tools, and their author waits for them.</summary>
    private const long MaxFuel = 1_000_000_000;

    /// <summary>A test's output is kept in memory until it ends.</summary>
    private const int MaxOutputBytes = 1 << 20;

    /// <summary>About a screen for each text of an outcome, because there can be a thousand tests.</summary>
    private const int MaxText = 4000;

    /// <summary>Compiling a file uses no fuel. This price also bounds the number of files.</summary>
    private const int FuelPerFile = 10_000_000;

    /// <summary>Neither does creating a test's machine. This price also bounds the size of the answer.</summary>
    private const int FuelPerTest = 1_000_000;

    private readonly RunTests _request;
    private readonly ProgramFiles _files;
    private readonly Dictionary<string, PythonModule> _modules;
    private readonly List<TestOutcome> _outcomes = [];

    public DraftTestRun(RunTests request)
    {
        _request = request;
        SourceData source = request.Source;
        _files = new ProgramFiles(source.Bundles.Select(bundle => FileBundle.FromBytes(bundle.Bytes)));
        _modules = source.Modules.ToDictionary();
        _modules[Path.GetFileNameWithoutExtension(source.Main.File)] = source.Main;
    }

    public TestsRun Run(CopyRunner copies)
    {
        copies.Limit(MaxFuel, () => new OperationCanceledException());
        IEnumerable<string> paths = _modules.Values.Select(module => module.File).Union(_files.Paths);
        foreach (string path in paths.Where(IsOwnTestFile).Order(StringComparer.Ordinal))
        {
            try
            {
                Run(path, copies);
            }
            catch (PythonException failed)
            {
                Add(new TestOutcome(path, failed.Message, (failed as UncaughtException)?.Traceback, ""));
            }
            catch (OperationCanceledException)
            {
                string message = $"The tests were stopped here, because together they may use {MaxFuel:N0} fuel.";
                Add(new TestOutcome(path, message, null, ""));
                break;
            }
        }
        return new TestsRun([.. _outcomes]);
    }

    /// <summary>The tests that come with a package are not the program's.</summary>
    private static bool IsOwnTestFile(string path) =>
        path.Split('/') is [_] or ["tests", ..] && PythonTests.IsTestFile(path);

    private static string? Shorten(string? text) => text is null ? null : Excerpt.Of(text, MaxText);

    private void Run(string path, CopyRunner copies)
    {
        PythonModule? module = _modules.Values.FirstOrDefault(one => one.File == path)
            ?? Find(path[..^".py".Length].Replace('/', '.'));
        if (module is null)
            return;
        copies.Spend(FuelPerFile);
        var tests = PythonTests.Compile(module.Text, path, Find, _request.Host.WithoutFunctions(), _files);
        if (!tests.Errors.IsEmpty)
        {
            Add(new TestOutcome(path, "The file does not compile.", string.Join('\n', tests.Errors), ""));
            return;
        }
        var limits = new Limits
        {
            Fuel = _request.Limits.CallFuel,
            Memory = _request.Limits.HeapBytes,
            Output = MaxOutputBytes,
        };
        // A test that slept in real time would hold up the tenant's other tools.
        PythonHost host = new PythonHost { Engine = copies, IsAlwaysSimulated = true }.WithVirtualTime();
        foreach (TestOutcome outcome in tests.Run(limits, host, isChosen: null, copies.Cancellation))
        {
            Add(outcome with { Name = $"{path}::{outcome.Name}" });
            copies.Spend(FuelPerTest);
        }
    }

    private PythonModule? Find(string name) =>
        _request.Host.Find(name) ?? _modules.GetValueOrDefault(name) ?? ModuleFiles.Find(_files, name);

    private void Add(TestOutcome outcome) =>
        _outcomes.Add(
            new TestOutcome(
                Shorten(outcome.Name)!,
                Shorten(outcome.Message),
                Shorten(outcome.Traceback),
                Shorten(outcome.Output)!
            )
            {
                Skipped = Shorten(outcome.Skipped),
            }
        );
}
