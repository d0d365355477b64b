using System.Text.Json.Nodes;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Palladium;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Client;

/// <summary>A main module and the modules beside it that it imports, as a deploy uploads them.</summary>
internal sealed class SourceBundle(string file)
{
    private readonly Dictionary<string, (DateTime, long)> _files = [];

    public string File => file;

    /// <summary>Whether a file that was read, or a module that was not found, has been written since.</summary>
    public bool HasChanged => _files.Any(known => StampOf(known.Key) != known.Value);

    /// <summary>Returns the body of a deploy request.</summary>
    public JsonObject Read()
    {
        // Files stay on the list, because a main module with a syntax error imports nothing.
        foreach (string known in _files.Keys.Append(Path.GetFullPath(SourceFiles.Expand(file))).ToArray())
            _files[known] = StampOf(known);
        string source = ReadMain();
        return new JsonObject
        {
            ["source"] = source,
            ["file"] = Path.GetFileName(file),
            ["modules"] = FindImports(source),
        };
    }

    private static (DateTime, long) StampOf(string path) =>
        new FileInfo(path) is { Exists: true } found ? (found.LastWriteTimeUtc, found.Length) : default;

    private string ReadMain()
    {
        SourceFile read = SourceFiles.ReadNow(file, SourceFiles.MaxProgramBytes);
        if (read is SourceFile.Unreadable unreadable)
            throw new UserErrorException(
                new(unreadable.Reason, file, "give the path of the main module", ExitCode.Stopped)
            );
        return
            file.EndsWith(".py", StringComparison.Ordinal)
            && SourceEncoding.TryDecode(((SourceFile.Found)read).Bytes.Span, file, out string? text, out _)
            ? text
            : throw new UserErrorException(
                new("only Python source can be deployed", file, "give a .py file in UTF-8", ExitCode.Stopped)
            );
    }

    /// <summary>
    /// Compiles the program only to find what it imports. The server, which knows the host functions, reports the
    /// errors.
    /// </summary>
    private JsonObject FindImports(string source)
    {
        var files = new PythonFiles(file, SourceFiles.MaxProgramBytes);
        var modules = new JsonObject();
        PythonScript.Compile(source, Path.GetFileName(file), name =>
        {
            string place = Path.Combine(files.Folders[0], name.Replace('.', Path.DirectorySeparatorChar));
            foreach (string path in (string[])[$"{place}.py", Path.Combine(place, PythonFiles.PackageFile)])
                _files.TryAdd(path, StampOf(path));
            PythonModule? module = files.Find(name);
            if (module is not null && !module.File.EndsWith(".pyi", StringComparison.Ordinal))
                modules[name.Replace('.', '/') + (module.IsPackage ? $"/{PythonFiles.PackageFile}" : ".py")] =
                    module.Text;
            return module;
        });
        return modules;
    }
}
