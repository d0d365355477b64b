using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Palladium;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Programs;

/// <summary>One test that was run, for scripts.</summary>
/// <param name="Test">The name of the function; null if the file itself could not be run.</param>
/// <param name="Message">Why it failed.</param>
/// <param name="Traceback">Where that was.</param>
/// <param name="Output">What it printed.</param>
/// <param name="Skipped">Why it was left out; then it has neither passed nor failed.</param>
public sealed record TestReport(
    string File, string? Test, bool Passed, string? Message, string? Traceback, string Output,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Skipped = null);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(TestReport))]
internal sealed partial class TestJson : JsonSerializerContext;

/// <summary>Runs the tests of Python files, each in a machine of its own: <c>iridium test rules</c>.</summary>
/// <param name="output">Gets what came of them: an object a test, or the failures.</param>
/// <param name="errors">Gets the last line.</param>
/// <param name="json">Whether scripts read it.</param>
/// <param name="limits">What each test may take.</param>
internal sealed class TestCommand(TextWriter output, TextWriter errors, bool json, Limits limits)
{
    private static readonly TestJson _json = new(new JsonSerializerOptions(TestJson.Default.Options)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });

    private int _passed;
    private int _failed;
    private int _skipped;
    private int _deselected;
    private int _refused;

    /// <summary>Which tests are meant: see <see cref="TestFilter"/>.</summary>
    public string Filter { get; init; } = "";

    /// <param name="paths">Files, <c>file::test</c>, or folders whose files of tests are meant.</param>
    /// <param name="interrupted">Ends the test that runs.</param>
    public ExitCode Run(ImmutableArray<string> paths, CancellationToken interrupted)
    {
        try
        {
            foreach (string path in paths)
            {
                if (Directory.Exists(path))
                    foreach (string file in ProjectFile.AllIn(path).Where(ProjectFile.HasTests))
                        Run(file, path, null, interrupted);
                else if (path.Split("::", 2) is [var file, var test]) Run(file, file, test, interrupted);
                else Run(path, path, null, interrupted);
            }
        }
        catch (OperationCanceledException)
        {
            errors.WriteLine("Interrupted.");
            return ExitCode.Interrupted;
        }
        output.Flush();
        if (_passed + _failed + _skipped + _refused == 0)
        {
            errors.WriteLine(_deselected > 0 ? $"No test matches -k {Filter}." :
                $"No tests in {string.Join(", ", paths)}: " +
                "a test is a function whose name begins with test_, in a file test_*.py.");
            return ExitCode.NotAProgram;
        }
        errors.WriteLine($"{_passed} passed, {_failed} failed{Also(_skipped, "skipped")}{Also(_deselected, "deselected")}" +
            $"{Also(_refused, _refused == 1 ? "file not run" : "files not run")}.");
        return _refused > 0 ? ExitCode.NotAProgram : _failed > 0 ? ExitCode.Stopped : ExitCode.Ok;

        static string Also(int count, string what) => count > 0 ? $", {count} {what}" : "";
    }

    private void Run(string path, string named, string? test, CancellationToken interrupted)
    {
        if (TryRun(path, named, test, interrupted) is not { } why) return;
        _refused++;
        if (json) Write(new TestReport(path, null, false, why, null, ""));
        else Print(why);
    }

    /// <returns>Why the file was refused, if it was.</returns>
    private string? TryRun(string path, string named, string? test, CancellationToken interrupted)
    {
        SourceFile read = SourceFiles.ReadNow(path, SourceFiles.LongestProgram);
        if (read is SourceFile.Unreadable { Reason: var reason }) return reason;
        var file = (SourceFile.Found)read;
        if (!SourceEncoding.TryDecode(file.Bytes.Span, path, out string? text, out Diagnostic? error)) return error.ToText();
        PythonTests tests = new ProjectFile(path, named, []).CompileTests(text);
        if (!tests.Errors.IsEmpty) return string.Join('\n', tests.Errors);
        int before = Found();
        try
        {
            foreach (TestOutcome outcome in tests.Run(IsChosen, limits, PythonHost.Default, interrupted)) Tell(path, outcome);
        }
        catch (PythonException failed)
        {
            return (failed as UncaughtException)?.Traceback ?? $"{path}: {failed.Message}";
        }
        if (Found() > before) return null;
        if (test is not null) return $"{path} has no test {test}.";
        errors.WriteLine($"{path} has no tests.");
        return null;

        int Found() => _passed + _failed + _skipped + _deselected;

        bool IsChosen(string name)
        {
            if (test is not null && !IsWithin(name, test)) return false;
            if (TestFilter.Matches(Filter, $"{file.Name}::{name}") == true) return true;
            _deselected++;
            return false;
        }
    }

    /// <summary>A class stands for its methods, a function for its cases.</summary>
    private static bool IsWithin(string name, string test) =>
        name.StartsWith(test, StringComparison.Ordinal) && name[test.Length..] is [] or [':' or '[', ..];

    private void Tell(string path, TestOutcome outcome)
    {
        if (outcome.HasPassed) _passed++;
        else if (outcome.HasFailed) _failed++;
        else _skipped++;
        if (json)
        {
            Write(new TestReport(
                path, outcome.Name, outcome.HasPassed, outcome.Message, outcome.Traceback, outcome.Output, outcome.Skipped));
            return;
        }
        if (outcome.Skipped is { } reason) Print($"SKIPPED {path}::{outcome.Name} {reason}");
        if (!outcome.HasFailed) return;
        Print($"FAILED {path}::{outcome.Name}");
        // A limit is named as people set it here.
        Print((outcome.Traceback ?? outcome.Message!.Replace("Limits.Fuel", "--fuel").Replace("Limits.Memory", "iridium.vm.max-heap-bytes"))
            .TrimEnd('\n'));
        if (outcome.Output.Length > 0) Print($"It printed:\n{outcome.Output.TrimEnd('\n')}");
        output.WriteLine();
    }

    private void Write(TestReport report) => output.WriteLine(JsonSerializer.Serialize(report, _json.TestReport));

    private void Print(string text)
    {
        foreach (ScreenLine line in ScreenLine.Lines(text)) output.WriteLine(line.Text);
    }
}
