using System.Collections.Immutable;
using System.Text;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using TestCase = (string Name, string[] Path, int Number, string? Problem);

namespace Iridium.Palladium;

/// <summary>
/// A compiled file of pytest or unittest tests. Each test runs in its own machine, after the file's top-level code, and
/// passes if it raises no exception. A failed <c>assert</c> shows both operands and where they differ.
/// </summary>
/// <remarks>
/// The compiled program is a short driver that imports the file. The library's <c>_testing.py</c> does the rest.
/// </remarks>
internal sealed class PythonTests(PythonScript script, PythonModule source)
{
    /// <summary>The module that holds the fixtures shared by a folder.</summary>
    internal const string ConftestModule = "conftest";

    /// <summary>The test name reported for a file that skips itself.</summary>
    private const string AllTests = "*";

    /// <summary>All compile errors. If there are any, no test can run.</summary>
    public ImmutableArray<SourceError> Errors => script.Errors;

    /// <inheritdoc cref="PythonScript.Compile(string, string, Func{string, PythonModule}, HostFunctions, ProgramShape,
    /// Iridium.Vm.Image.ProgramFiles, CancellationToken)"/>
    public static PythonTests Compile(
        string text,
        string file = "test.py",
        Func<string, PythonModule?>? find = null,
        HostFunctions? host = null,
        Vm.Image.ProgramFiles? files = null
    )
    {
        (string, PythonModule) tests = (NameOf(Path.GetFileNameWithoutExtension(file)), new PythonModule(text, file));
        PythonModule? shared = find?.Invoke(ConftestModule);
        return Compile(shared is null ? [tests] : [(ConftestModule, shared), tests], find, host, files);
    }

    /// <param name="modules">The modules with shared fixtures, outermost first, followed by the test module.</param>
    internal static PythonTests Compile(
        (string Name, PythonModule Source)[] modules,
        Func<string, PythonModule?>? find,
        HostFunctions? host = null,
        Vm.Image.ProgramFiles? files = null
    )
    {
        string[] names = [.. modules.Select(module => module.Name)];
        string text = $"""
            import _testing
            from _fakes import serve
            from _testing import advance, click, collect, failures, forward, report_nearly_full, run
            from _testing import set_settings, set_state
            def load(): return _testing.load(import_all)
            def import_all():
                {string.Join("; ", names.Select(name => $"import {name} as module; yield module"))}
            """;
        PythonModule? Find(string name) => Array.Find(modules, one => one.Name == name).Source ?? find?.Invoke(name);
        return new(PythonScript.Compile(text, "<tests>", Find, host, shape: null, names, files), modules[^1].Source);
    }

    /// <summary>Whether a file's name says that it has tests.</summary>
    internal static bool IsTestFile(string path) =>
        Path.GetFileName(path) is var name
        && name.EndsWith(".py", StringComparison.Ordinal)
        && (
            name.StartsWith("test_", StringComparison.Ordinal)
            || name.EndsWith("_test.py", StringComparison.Ordinal)
            || name == "tests.py"
        );

    /// <summary>Returns a valid import name for any file or folder name.</summary>
    internal static string NameOf(string file)
    {
        string name = string.Concat(file.Select(letter => char.IsLetterOrDigit(letter) ? letter : '_'));
        return name.Length == 0 || char.IsDigit(name[0]) || Words.Keyword(name) is not null ? "_" + name : name;
    }

    internal ImmutableArray<SourceError> Warnings => script.Warnings;

    /// <summary>Runs the tests in file order.</summary>
    /// <param name="limits">The resource limits for each test.</param>
    /// <param name="host">The environment of the tests. Output is captured in each outcome.</param>
    /// <param name="isChosen">Selects tests by name; null for all.</param>
    /// <param name="cancellationToken">Aborts the current test and skips the rest.</param>
    /// <exception cref="PythonException">
    /// The file's top-level code failed, or a test cannot run, for example because a fixture is missing.
    /// </exception>
    public IEnumerable<TestOutcome> Run(
        Limits? limits = null,
        PythonHost? host = null,
        Func<string, bool>? isChosen = null,
        CancellationToken cancellationToken = default
    )
    {
        limits ??= Limits.Default;
        host ??= PythonHost.Default;
        // The fuel limit applies to one test, not to discovering all of them.
        Limits forDiscovery = limits with { Fuel = Math.Max(limits.Fuel, Limits.Default.Fuel) };
        PythonProgram all = Start(forDiscovery, host, out _, cancellationToken);
        if (all.Call<string?>("load", cancellationToken) is { } reason)
        {
            yield return new TestOutcome(AllTests, null, null, "") { Skipped = reason };
            yield break;
        }
        List<TestCase> tests = ReadTests(all.Call<object?>("collect", cancellationToken, FindDeclaredTests()));
        tests.RemoveAll(test => isChosen?.Invoke(test.Name) == false);
        string problems = string.Join('\n', from test in tests where test.Problem is not null select test.Problem);
        if (problems.Length > 0)
            throw new UncaughtException("Failed", problems, problems);
        foreach (TestCase test in tests)
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return Run(test, limits, host, cancellationToken);
        }
    }

    /// <summary>
    /// Returns the definitions that look like tests in the source. A condition or decorator can prevent one from being
    /// collected.
    /// </summary>
    private List<string> FindDeclaredTests() =>
        [
            .. SourceModule
                .Read("", new SourceText(source.Text, source.File))
                .Names.Scopes.Where(scope =>
                    scope.Parent?.Kind == ScopeKind.Module
                    && scope.Name.StartsWith(scope.Kind == ScopeKind.Class ? "Test" : "test", StringComparison.Ordinal)
                )
                .Select(scope => scope.Name)
                .Distinct(),
        ];

    private PythonProgram Start(
        Limits limits,
        PythonHost host,
        out VirtualEnvironment? environment,
        CancellationToken cancellationToken
    )
    {
        environment = null;
        if (host.Simulation is not { } simulate || !Errors.IsEmpty || !(host.IsAlwaysSimulated || UsesPrograms))
            return script.Start(limits, host, cancellationToken);
        environment = simulate(script.Verified, limits, text => host.Output?.Invoke(text), cancellationToken);
        // The time limit would count virtual time. Fuel still bounds the test.
        PythonProgram program = script.Start(
            limits with
            {
                Time = TimeSpan.MaxValue,
            },
            host with
            {
                Time = environment,
            },
            cancellationToken
        );
        environment.Share(program.ShareFakes(cancellationToken));
        return program;
    }

    private bool UsesPrograms =>
        PythonListing.Imports(script.Verified, "iridium")
        || PythonListing.Imports(script.Verified, Library.Modules.Programs.TestingModule.Name);

    private TestOutcome Run(TestCase test, Limits limits, PythonHost host, CancellationToken cancellationToken)
    {
        var output = new StringBuilder();
        try
        {
            PythonHost capturing = host with { Output = text => output.Append(text), Errors = null };
            PythonProgram program = Start(limits, capturing, out VirtualEnvironment? environment, cancellationToken);
            string? reason = program.Call<string?>("load", cancellationToken)
                ?? program.Call<string?>("run", cancellationToken, test.Path, test.Number, environment is not null);
            return new TestOutcome(test.Name, null, null, output.ToString()) { Skipped = reason };
        }
        catch (UncaughtException failed)
        {
            return new TestOutcome(test.Name, failed.Message, failed.Traceback, output.ToString());
        }
        catch (PythonException ended)
        {
            return new TestOutcome(test.Name, ended.Message, null, output.ToString());
        }
    }

    /// <remarks>The serializer would convert a tuple by reflection, for which a native worker has no code.</remarks>
    private static List<TestCase> ReadTests(object? rows)
    {
        return rows is List<object?> list ? list.ConvertAll(Read) : throw Invalid();

        static TestCase Read(object? row) =>
            row is List<object?> and [string name, List<object?> path, long number, var problem]
                ? (name, [.. path.Cast<string>()], (int)number, (string?)problem)
                : throw Invalid();

        static InvalidCastException Invalid() => new("The tests have changed the module that collects them.");
    }
}
