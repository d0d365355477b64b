using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Text;
using Iridium.Palladium;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Programs;

/// <summary>One test's result in the JSON output of <c>iridium test</c>.</summary>
/// <param name="Test">The test's name; <see langword="null"/> if the file itself could not be run.</param>
/// <param name="Message">Why the test failed.</param>
/// <param name="Traceback">Where the test failed.</param>
/// <param name="Output">The test's output.</param>
/// <param name="Skipped">Why the test was skipped, in which case it neither passed nor failed.</param>
public sealed record TestReport(
    string File,
    string? Test,
    bool Passed,
    string? Message,
    string? Traceback,
    string Output,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Skipped = null
);

/// <summary>Runs Python tests, each in its own machine: <c>iridium test rules</c>.</summary>
/// <param name="output">Receives the failures or, with <paramref name="json"/>, one object per test.</param>
/// <param name="errors">Receives the summary.</param>
/// <param name="json">Whether to write JSON.</param>
/// <param name="limits">The limits of each test.</param>
internal sealed class TestCommand(TextWriter output, TextWriter errors, bool json, Limits limits)
{
    private int _passed;
    private int _failed;
    private int _skipped;
    private int _deselected;
    private int _notRun;

    /// <summary>The packages and data files that the options name.</summary>
    public PythonDependencies Dependencies { get; init; } = PythonDependencies.None;

    /// <summary>Selects tests by name; see <see cref="TestFilter"/>.</summary>
    public string Filter { get; init; } = "";

    /// <param name="paths">Files, <c>file::test</c>, or folders to search for test files.</param>
    /// <param name="interrupted">Stops the running test.</param>
    public ExitCode Run(ImmutableArray<string> paths, CancellationToken interrupted)
    {
        try
        {
            foreach (string path in paths)
            {
                if (Directory.Exists(path))
                    foreach (string file in ProjectFile.AllIn(path).Where(PythonTests.IsTestFile))
                        Run(file, path, null, interrupted);
                else if (path.Split("::", 2) is [var file, var test])
                    Run(file, file, test, interrupted);
                else
                    Run(path, path, null, interrupted);
            }
        }
        catch (OperationCanceledException)
        {
            errors.WriteLine("Interrupted.");
            return ExitCode.Interrupted;
        }
        output.Flush();
        if (_passed + _failed + _skipped + _notRun == 0)
        {
            errors.WriteLine(
                _deselected > 0
                    ? $"No test matches -k {Filter}."
                    : $"No tests in {string.Join(", ", paths)}: "
                        + "a test is a function whose name begins with test_, in a file test_*.py."
            );
            return ExitCode.NotAProgram;
        }
        errors.WriteLine(
            $"{_passed} passed, {_failed} failed{Also(_skipped, "skipped")}{Also(_deselected, "deselected")}"
                + $"{Also(_notRun, _notRun == 1 ? "file not run" : "files not run")}."
        );
        return _notRun > 0 ? ExitCode.NotAProgram
            : _failed > 0 ? ExitCode.Stopped
            : ExitCode.Ok;

        static string Also(int count, string what) => count > 0 ? $", {count} {what}" : "";
    }

    private void Run(string path, string named, string? test, CancellationToken interrupted)
    {
        if (TryRun(path, named, test, interrupted) is not { } why)
            return;
        _notRun++;
        if (json)
            output.WriteJsonLine(new TestReport(path, null, false, why, null, ""));
        else
            output.WriteSanitized(why);
    }

    /// <returns>Why the file could not be run; otherwise <see langword="null"/>.</returns>
    private string? TryRun(string path, string named, string? test, CancellationToken interrupted)
    {
        int before = Found();
        try
        {
            if (
                !SourceEncoding.TryDecode(SourceFiles.ReadBytes(path).Bytes.Span, path, out string? text, out var error)
            )
                return error.ToText();
            PythonTests tests = new ProjectFile(path, named, [], Dependencies).CompileTests(text);
            if (!tests.Errors.IsEmpty)
                return string.Join('\n', tests.Errors);
            PythonHost host = PythonHost.Default.WithVirtualTime();
            foreach (TestOutcome outcome in tests.Run(limits, host, IsChosen, interrupted))
                Report(path, outcome);
        }
        catch (UnreadableFileException unreadable)
        {
            return unreadable.Message;
        }
        catch (PythonException failed)
        {
            return (failed as UncaughtException)?.Traceback ?? $"{path}: {failed.Message}";
        }
        if (Found() > before)
            return null;
        if (test is not null)
            return $"{path} has no test {test}.";
        errors.WriteLine($"{path} has no tests.");
        return null;

        int Found() => _passed + _failed + _skipped + _deselected;

        bool IsChosen(string name)
        {
            if (test is not null && !IsWithin(name, test))
                return false;
            if (TestFilter.Matches(Filter, $"{Path.GetFileName(path)}::{name}") == true)
                return true;
            _deselected++;
            return false;
        }
    }

    /// <summary>A class name selects its methods, and a function name its parametrized cases.</summary>
    private static bool IsWithin(string name, string test) =>
        name.StartsWith(test, StringComparison.Ordinal) && name[test.Length..] is [] or [':' or '[', ..];

    private void Report(string path, TestOutcome outcome)
    {
        if (outcome.HasPassed)
            _passed++;
        else if (outcome.HasFailed)
            _failed++;
        else
            _skipped++;
        if (json)
        {
            output.WriteJsonLine(
                new TestReport(
                    path,
                    outcome.Name,
                    outcome.HasPassed,
                    outcome.Message,
                    outcome.Traceback,
                    outcome.Output,
                    outcome.Skipped
                )
            );
            return;
        }
        if (outcome.Skipped is { } reason)
            output.WriteSanitized($"SKIPPED {path}::{outcome.Name} {reason}");
        if (!outcome.HasFailed)
            return;
        output.WriteSanitized($"FAILED {path}::{outcome.Name}");
        // Name the limits as the tool's options and keys do.
        string? message = outcome
            .Message?.Replace("Limits.Fuel", "--fuel")
            .Replace("Limits.Memory", "iridium.vm.max-heap-bytes");
        output.WriteSanitized((outcome.Traceback ?? message!).TrimEnd('\n'));
        if (outcome.Output.Length > 0)
            output.WriteSanitized($"Output:\n{outcome.Output.TrimEnd('\n')}");
        output.WriteLine();
    }
}
