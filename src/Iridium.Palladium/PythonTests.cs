using System.Collections.Immutable;
using System.Text;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium;

/// <summary>
/// A file of tests, written as for pytest or unittest. Each is run in a machine of its own, after the statements of the file, and
/// passes if it raises nothing; a failed <c>assert</c> tells both sides and where they differ.
/// </summary>
/// <remarks>The program is a few lines that import the file; <c>_testing.py</c> of the library does the rest.</remarks>
public sealed class PythonTests
{
    /// <summary>The module with the fixtures that the files of a folder share.</summary>
    internal const string Shared = "conftest";

    /// <summary>What a file that skips itself is told as.</summary>
    private const string AllTests = "*";

    private readonly PythonScript _script;
    private readonly PythonModule _source;

    private PythonTests(PythonScript script, PythonModule source) => (_script, _source) = (script, source);

    /// <summary>Everything that is wrong with the source; then nothing can be run.</summary>
    public ImmutableArray<SourceError> Errors => _script.Errors;

    /// <inheritdoc cref="PythonScript.Compile(string, string, Func{string, PythonModule}, HostFunctions, ProgramShape)"/>
    public static PythonTests Compile(
        string text, string file = "test.py", Func<string, PythonModule?>? find = null, HostFunctions? host = null)
    {
        (string, PythonModule) tests = (NameOf(Path.GetFileNameWithoutExtension(file)), new PythonModule(text, file));
        return Compile(find?.Invoke(Shared) is { } shared ? [(Shared, shared), tests] : [tests], find, host);
    }

    /// <param name="modules">Those with shared fixtures, the outermost first, then the one with the tests.</param>
    internal static PythonTests Compile(
        (string Name, PythonModule Source)[] modules, Func<string, PythonModule?>? find, HostFunctions? host = null)
    {
        string[] names = [.. modules.Select(module => module.Name)];
        string text = $"""
            import _testing
            from _testing import collect, run
            def load(): return _testing.load(import_all)
            def import_all():
                {string.Join("; ", names.Select(name => $"import {name} as module; yield module"))}
            """;
        return new(PythonScript.Compile(text, "<tests>",
            name => Array.Find(modules, module => module.Name == name).Source ?? find?.Invoke(name), host, shape: null, names),
            modules[^1].Source);
    }

    /// <summary>A name by which a file or folder can be imported, whatever it is called.</summary>
    internal static string NameOf(string file)
    {
        string name = string.Concat(file.Select(letter => char.IsLetterOrDigit(letter) ? letter : '_'));
        return name.Length == 0 || char.IsDigit(name[0]) || Words.Keyword(name) is not null ? "_" + name : name;
    }

    internal ImmutableArray<SourceError> Warnings => _script.Warnings;

    /// <summary>Runs the tests, in the order of the file.</summary>
    /// <param name="limits">What each may take.</param>
    /// <param name="host">What they meet. Output is kept for the outcome.</param>
    /// <param name="cancellationToken">Ends the one that runs, and leaves out the others.</param>
    /// <exception cref="PythonException">
    /// The statements of the file did not come to their end, or a test cannot be run, as for want of a fixture.
    /// </exception>
    public IEnumerable<TestOutcome> Run(Limits? limits = null, PythonHost? host = null, CancellationToken cancellationToken = default) =>
        Run(_ => true, limits ?? Limits.Default, host ?? PythonHost.Default, cancellationToken);

    /// <param name="isChosen">Is asked with the name of each test.</param>
    internal IEnumerable<TestOutcome> Run(
        Func<string, bool> isChosen, Limits limits, PythonHost host, CancellationToken cancellationToken)
    {
        // The fuel is meant for one test, not for finding them all.
        PythonProgram all = _script.Start(limits with { Fuel = Math.Max(limits.Fuel, Limits.Default.Fuel) }, host, cancellationToken);
        if (all.Call<string?>("load", cancellationToken) is { } reason)
        {
            yield return new TestOutcome(AllTests, null, null, "") { Skipped = reason };
            yield break;
        }
        var tests = all.Call<List<(string Name, string[] Path, int Case, string? Problem)>>("collect", cancellationToken, Written())
            .FindAll(test => isChosen(test.Name));
        string problems = string.Join('\n', from test in tests where test.Problem is not null select test.Problem);
        if (problems.Length > 0) throw new UncaughtException("Failed", problems, problems);
        foreach ((string name, string[] path, int number, _) in tests)
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return Run(name, path, number, limits, host, cancellationToken);
        }
    }

    /// <summary>What looks like a test in the source: a condition or a decorator may keep it from being one.</summary>
    private List<string> Written() =>
    [
        .. SourceModule.Read("", new SourceText(_source.Text, _source.File)).Names.Scopes
            .Where(scope => scope.Parent?.Kind == ScopeKind.Module
                && scope.Name.StartsWith(scope.Kind == ScopeKind.Class ? "Test" : "test", StringComparison.Ordinal))
            .Select(scope => scope.Name).Distinct(),
    ];

    private TestOutcome Run(string name, string[] path, int number, Limits limits, PythonHost host, CancellationToken cancellationToken)
    {
        var output = new StringBuilder();
        try
        {
            PythonProgram program = _script.Start(limits, host with { Output = text => output.Append(text), Errors = null }, cancellationToken);
            string? reason = program.Call<string?>("load", cancellationToken) ?? program.Call<string?>("run", cancellationToken, path, number);
            return new TestOutcome(name, null, null, output.ToString()) { Skipped = reason };
        }
        catch (UncaughtException failed)
        {
            return new TestOutcome(name, failed.Message, failed.Traceback, output.ToString());
        }
        catch (PythonException ended)
        {
            return new TestOutcome(name, ended.Message, null, output.ToString());
        }
    }
}
