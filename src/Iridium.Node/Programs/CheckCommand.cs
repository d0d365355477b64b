using System.Collections.Immutable;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Contracts;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Text;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Programs;

/// <summary>One error or warning in the JSON output of <c>iridium check</c>.</summary>
/// <param name="Line">The line number, from 1; 0 for the whole file.</param>
/// <param name="Hint">A suggested correction, if there is one.</param>
public sealed record ProgramError(string File, int Line, int Column, string Kind, string Message, string? Hint);

/// <summary>Reports all errors in programs without running them: <c>iridium check rules</c>.</summary>
/// <param name="json">Whether to write one JSON object per line instead of text.</param>
/// <param name="allWarnings">Whether the text has each warning in an imported package, as JSON always does.</param>
internal sealed class CheckCommand(TextWriter output, TextWriter errors, bool json, bool allWarnings = false)
{
    /// <summary>The full paths of the modules that were checked as part of a program.</summary>
    private readonly HashSet<string> _imported = [];

    private bool _hasUncheckedConnections;

    /// <summary>The packages and data files that the options name.</summary>
    public PythonDependencies Dependencies { get; init; } = PythonDependencies.None;

    /// <param name="paths">Files, or folders to search for programs.</param>
    public ExitCode Run(ImmutableArray<string> paths)
    {
        (string File, string Named)[] files = [.. from path in paths from file in FilesAt(path) select (file, path)];
        var reported = new HashSet<ProgramError>();
        var packages = new PackageWarnings();
        HashSet<string> namedFiles = [.. files.Select(one => Path.GetFullPath(one.File))];
        int warnings = 0;
        foreach ((string file, string named) in files)
        {
            // Checked alone, a module could report imports that resolve within its program.
            if (file != named && _imported.Contains(Path.GetFullPath(file)))
                continue;
            foreach ((ProgramError error, string text, bool canRun) in Check(file, named))
            {
                if (!reported.Add(File.Exists(error.File) ? error with { File = Path.GetFullPath(error.File) } : error))
                    continue;
                bool isWarning = canRun && !IsMistakeOfUser(error, namedFiles);
                if (isWarning)
                    warnings++;
                if (json)
                    output.WriteJsonLine(error);
                else if (allWarnings || !isWarning || !packages.TryCount(error.File, named))
                    output.WriteSanitized(text);
            }
        }
        IEnumerable<string> options = Dependencies.Packages.Select(path => $"--packages {path}");
        foreach (string line in packages.Summarize([.. options, .. paths]))
            output.WriteSanitized(line);
        output.Flush();
        int found = reported.Count - warnings;
        string programs = files.Length == 1 ? "1 program" : $"{files.Length} programs";
        string summary =
            found == 0 ? "no errors"
            : found == 1 ? "1 error"
            : $"{found} errors";
        errors.WriteLine(
            $"{programs}, {summary}{(warnings == 0 ? "" : warnings == 1 ? ", 1 warning" : $", {warnings} warnings")}."
        );
        if (reported.Any(error => error.Kind == nameof(SourceErrorKind.ModuleNotFoundError)))
            errors.WriteLine(
                "If a missing module is a host module of your application, run `iridium stubs` in the program's folder."
            );
        if (_hasUncheckedConnections)
            errors.WriteLine("To check secrets and hosts too, run `iridium stubs` in the program's folder.");
        return found == 0 ? ExitCode.Ok : ExitCode.NotAProgram;
    }

    /// <summary>
    /// Of the findings that let a program run, only an undefined name rejects a deploy. So only that fails the check,
    /// and only in a file that the command names.
    /// </summary>
    private static bool IsMistakeOfUser(ProgramError finding, HashSet<string> namedFiles) =>
        finding.Kind == nameof(SourceErrorKind.NameError) && namedFiles.Contains(Path.GetFullPath(finding.File));

    /// <summary>
    /// Lists the files that probably import the others first. A folder without programs is returned itself, to be
    /// reported.
    /// </summary>
    private static IEnumerable<string> FilesAt(string path) =>
        !Directory.Exists(path)
            ? [path]
            : ProjectFile
                .AllIn(path)
                .Where(file => Path.GetExtension(file) is ".py" or ".iasm")
                .OrderBy(file => !PythonTests.IsTestFile(file))
                .ThenBy(file => file.AsSpan().Count(Path.DirectorySeparatorChar))
                .DefaultIfEmpty(path);

    private IEnumerable<Finding> Check(string path, string named)
    {
        try
        {
            if (Directory.Exists(path))
                throw new UnreadableFileException($"There is no file *.py or *.iasm in {path}.");
            if (Path.GetExtension(path) == ".py" && SourceFiles.ReadBytes(path).Text is { } text)
                return CheckPython(path, named, text);
            SourceFile source = SourceFiles.ReadProgram(path, Dependencies);
            return source.Python is { } script
                ? Of(script.Errors, script.Warnings)
                : source.Assembled?.Diagnostics.Select(Of) ?? [];
        }
        catch (UnreadableFileException failure)
        {
            return [new Finding(new ProgramError(path, 0, 0, "Unreadable", failure.Message, null), failure.Message)];
        }
    }

    private IEnumerable<Finding> CheckPython(string path, string named, string text)
    {
        if (PythonTests.IsTestFile(path) || Path.GetFileNameWithoutExtension(path) == PythonTests.ConftestModule)
        {
            PythonTests tests = new ProjectFile(path, named, _imported, Dependencies).CompileTests(text);
            return Of(tests.Errors, tests.Warnings);
        }
        var files = new PythonFiles(path) { Imported = _imported, Dependencies = Dependencies };
        TenantConnections? tenant = ReadConnections(Path.Combine(files.Folders[0], TenantConnections.StubFile));
        var grants = new GrantCheck(tenant?.Tenant ?? "", tenant?.Grants ?? new Grants(), new Grants());
        var host = new HostFunctions { MissingGrants = grants.ListMissing([]) };
        string events = Path.Combine(files.Folders[0], HostFunctions.EventStubFile);
        if (File.Exists(events))
            host.EventStub = new PythonModule(SourceFiles.ReadBytes(events).Text ?? "", events);
        PythonScript script = ProjectFile.IsInPackage(path)
            ? new ProjectFile(path, named, _imported, Dependencies).CompileModule(text)
            : files.Compile(text, path, host);
        _hasUncheckedConnections |= tenant is null && !script.Connections.IsEmpty;
        return Of(
            script.Errors,
            tenant?.AddWarnings(script.Warnings, script.Connections, new Grants()) ?? script.Warnings
        );
    }

    private static TenantConnections? ReadConnections(string stub)
    {
        try
        {
            return File.Exists(stub) ? TenantConnections.FromStub(SourceFiles.ReadBytes(stub).Text ?? "") : null;
        }
        catch (Exception damage) when (damage is JsonException or ArgumentException)
        {
            throw new UnreadableFileException($"{stub} is damaged. Run `iridium stubs` again.");
        }
    }

    private static IEnumerable<Finding> Of(IEnumerable<SourceError> errors, IEnumerable<SourceError> warnings) =>
        errors.Select(Of).Concat(warnings.Select(warning => Of(warning) with { CanRun = true }));

    private static Finding Of(SourceError error) =>
        new(
            new ProgramError(error.File, error.Line, error.Column, error.Kind.ToString(), error.Message, error.Hint),
            error.ToText()
        );

    private static Finding Of(Diagnostic error) =>
        new(
            new ProgramError(error.File, error.Line, error.Column, error.Kind.ToString(), error.Message, error.Hint),
            error.ToText()
        );

    /// <param name="CanRun">Whether the program can be run in spite of it.</param>
    private sealed record Finding(ProgramError Error, string Text, bool CanRun = false);
}
