using Iridium.Vm.Assembly;

namespace Iridium.Node.Programs;

/// <summary>
/// Resolves the includes of an assembly file, relative to the including file. Each file is read once.
/// </summary>
internal sealed class IncludedFiles
{
    private readonly int _maxBytes;
    private readonly Dictionary<string, string> _paths = [];
    private readonly Dictionary<string, IncludedSource?> _sources = [];

    /// <param name="path">The path of the main source file.</param>
    /// <param name="name">The name that errors show for that file.</param>
    public IncludedFiles(string path, string name, int maxBytes)
    {
        _maxBytes = maxBytes;
        _paths[name] = Path.GetFullPath(SourceFiles.Expand(path));
    }

    /// <summary>Resolves an include, and reads the file unless it is cached.</summary>
    public IncludedSource? Read(string path, string includedBy)
    {
        if (path.Length == 0 || path.Contains('\0') || !_paths.TryGetValue(includedBy, out string? from))
            return null;
        string name = Path.Combine(Path.GetDirectoryName(includedBy) ?? "", path);
        string file = Path.GetFullPath(path, Path.GetDirectoryName(from)!);
        _paths.TryAdd(name, file);
        if (!_sources.ContainsKey(file))
            _sources[file] = SourceFiles.TryReadBytes(file, _maxBytes) is { } found
                ? IncludedSource.Decode(name, found.Bytes.Span)
                : null;
        return _sources[file] is { } source ? source with { Name = name } : null;
    }
}
