using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Programs;

/// <summary>One thing that is wrong with a program, for scripts and editors.</summary>
/// <param name="Line">From 1; 0 if the whole file is meant.</param>
/// <param name="Hint">What to write instead, if it can be said.</param>
public sealed record ProgramError(string File, int Line, int Column, string Kind, string Message, string? Hint);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ProgramError))]
internal sealed partial class CheckJson : JsonSerializerContext;

/// <summary>Tells all errors of programs without running them: <c>iridium check rules</c>.</summary>
/// <param name="json">An object a line instead of text.</param>
internal sealed class CheckCommand(TextWriter output, TextWriter errors, bool json)
{
    // Quotes are most of these texts, and nobody puts them into a page.
    private static readonly CheckJson _json = new(new JsonSerializerOptions(CheckJson.Default.Options)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });

    /// <summary>The whole paths of the modules that were checked as parts of a program.</summary>
    private readonly HashSet<string> _imported = [];

    /// <param name="paths">Files, or folders with all their programs.</param>
    public ExitCode Run(ImmutableArray<string> paths)
    {
        (string File, string Named)[] files = [.. from path in paths from file in FilesAt(path) select (file, path)];
        var told = new HashSet<ProgramError>();
        foreach ((string file, string named) in files)
        {
            // By itself a module may not find what it finds within its program.
            if (file != named && _imported.Contains(Path.GetFullPath(file))) continue;
            foreach ((ProgramError error, string text) in Check(file, named))
            {
                if (!told.Add(File.Exists(error.File) ? error with { File = Path.GetFullPath(error.File) } : error)) continue;
                if (json) output.WriteLine(JsonSerializer.Serialize(error, _json.ProgramError));
                else foreach (ScreenLine line in ScreenLine.Lines(text)) output.WriteLine(line.Text);
            }
        }
        output.Flush();
        // Guarded lines and imported libraries are expected to have unsupported code, which may never run.
        int warnings = told.Count(error => error.Kind == nameof(SourceErrorKind.UnsupportedWarning));
        int found = told.Count - warnings;
        string programs = files.Length == 1 ? "1 program" : $"{files.Length} programs";
        string summary = found == 0 ? "no errors" : found == 1 ? "1 error" : $"{found} errors";
        errors.WriteLine($"{programs}, {summary}{(warnings == 0 ? "" : warnings == 1 ? ", 1 warning" : $", {warnings} warnings")}.");
        return found == 0 ? ExitCode.Ok : ExitCode.NotAProgram;
    }

    /// <summary>Those come first that are likely to import the others. A folder without any stands for itself.</summary>
    private static IEnumerable<string> FilesAt(string path) => !Directory.Exists(path) ? [path] :
        ProjectFile.AllIn(path).Where(file => Path.GetExtension(file) is ".py" or ".iasm")
            .OrderBy(file => !ProjectFile.HasTests(file)).ThenBy(file => file.AsSpan().Count(Path.DirectorySeparatorChar))
            .DefaultIfEmpty(path);

    private IEnumerable<(ProgramError Error, string Text)> Check(string path, string named)
    {
        if (Path.GetExtension(path) == ".py" && SourceFiles.ReadNow(path, SourceFiles.LongestProgram) is SourceFile.Found python
            && SourceEncoding.TryDecode(python.Bytes.Span, path, out string? text, out _))
            return CheckPython(path, named, text).Select(Of);
        SourceFile file = Directory.Exists(path)
            ? new SourceFile.Unreadable($"There is no file *.py or *.iasm in {path}.") : SourceFiles.ReadProgram(path);
        if (file is SourceFile.Unreadable { Reason: var reason })
            return [(new ProgramError(path, 0, 0, "Unreadable", reason, null), reason)];
        var source = (SourceFile.Found)file;
        return source.Python is { } script ? script.Errors.Concat(script.Warnings).Select(Of) : source.Assembled?.Diagnostics.Select(Of) ?? [];
    }

    private IEnumerable<SourceError> CheckPython(string path, string named, string text)
    {
        if (ProjectFile.HasTests(path) || Path.GetFileNameWithoutExtension(path) == PythonTests.ConftestModule)
        {
            PythonTests tests = new ProjectFile(path, named, _imported).CompileTests(text);
            return tests.Errors.Concat(tests.Warnings);
        }
        PythonScript script = ProjectFile.IsInPackage(path)
            ? new ProjectFile(path, named, _imported).CompileModule(text)
            : PythonScript.Compile(text, path, new PythonFiles(path, SourceFiles.LongestProgram) { Imported = _imported }.Find);
        return script.Errors.Concat(script.Warnings);
    }

    private static (ProgramError, string) Of(SourceError error) => (
        new ProgramError(error.File, error.Line, error.Column, error.Kind.ToString(), error.Message, error.Hint), error.ToText());

    private static (ProgramError, string) Of(Diagnostic error) => (
        new ProgramError(error.File, error.Line, error.Column, error.Kind.ToString(), error.Message, error.Hint), error.ToText());
}
