using System.Collections.Immutable;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Shell;
using Iridium.Palladium;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Node.Client;

/// <summary>A main module with the modules, packages and data files that it needs, as a deploy uploads them.</summary>
internal sealed class SourceBundle(string file, PythonDependencies dependencies, int maxBytes)
{
    /// <summary>The files and folders that the program depends on.</summary>
    private readonly Dictionary<string, (DateTime, long)> _stamps = [];

    private string _source = "";
    private ImmutableArray<string> _paths = [];

    public string File => file;

    /// <summary>
    /// Returns whether a file that was read has been written since, or the program has gained a file.
    /// </summary>
    public bool HasChanged()
    {
        string[] changed = [.. _stamps.Keys.Where(path => StampOf(path) != _stamps[path])];
        if (changed.Length == 0)
            return false;
        if (!changed.All(Directory.Exists))
            return true;
        // A folder also changes with files that the program does not use, such as an editor's backups.
        foreach (string folder in changed)
            _stamps[folder] = StampOf(folder);
        try
        {
            return !Collect(_source).Paths.SequenceEqual(_paths);
        }
        catch (UserErrorException)
        {
            return true;
        }
    }

    /// <summary>Returns the body of a deploy request.</summary>
    public DeployRequest Read()
    {
        // Files stay on the list, because a main module that is being edited may import nothing.
        string main = Path.GetFullPath(SourceFiles.Expand(file));
        foreach (string known in (string[])[.. _stamps.Keys, main, Path.GetDirectoryName(main) ?? main])
            _stamps[known] = StampOf(known);
        _source = ReadMain();
        ProgramFiles files = Collect(_source);
        _paths = files.Paths;
        Dictionary<string, byte[]> contents = [];
        Dictionary<string, string> modules = [];
        foreach (string path in files.Paths)
        {
            files.TryGetValue(path, out ReadOnlyMemory<byte> content);
            contents[path] = content.ToArray();
            // As in `iridium run`, the compiler then reports an error in this module if it is imported.
            if (IsOwnModule(path) && !SourceEncoding.TryDecode(content.Span, path, out _, out _))
                modules[path] = "\0";
        }
        return new DeployRequest(_source, Path.GetFileName(file), modules, contents);

        bool IsOwnModule(string path) =>
            path.EndsWith(".py", StringComparison.Ordinal)
            && path.Count('.') == 1
            && Path.Exists(Path.Combine(Path.GetDirectoryName(main)!, path));
    }

    private static (DateTime, long) StampOf(string path) =>
        new FileInfo(path) is { Exists: true } found ? (found.LastWriteTimeUtc, found.Length)
        : Directory.Exists(path) ? (Directory.GetLastWriteTimeUtc(path), 0)
        : default;

    private ProgramFiles Collect(string source) =>
        new PythonFiles(file, maxBytes) { Dependencies = dependencies }.Collect([source], onRead: path =>
            _stamps.TryAdd(path, StampOf(path))
        );

    private string ReadMain()
    {
        try
        {
            if (SourceFiles.ReadBytes(file, maxBytes).Text is { } text && Path.GetExtension(file) == ".py")
                return text;
        }
        catch (UnreadableFileException failure)
        {
            throw new UserErrorException(failure.Message, file, "give the path of the main module", ExitCode.Stopped);
        }
        throw new UserErrorException(
            "only Python source can be deployed",
            file,
            "give a .py file in UTF-8",
            ExitCode.Stopped
        );
    }
}
