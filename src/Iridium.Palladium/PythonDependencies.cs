using Iridium.Palladium.Packages;
using Iridium.Vm.Image;

namespace Iridium.Palladium;

/// <summary>Where a program's packages and data files are on this machine.</summary>
/// <remarks>
/// <see cref="Collect(string)"/> copies what a program needs. The program itself never reaches the disk: it finds the
/// copies, read-only, under <c>/app</c>.
/// </remarks>
public sealed record PythonDependencies
{
    /// <summary>No packages or data but those that a program imports from its own folder.</summary>
    public static PythonDependencies None { get; } = new();

    /// <summary>
    /// Wheels, folders made by <c>pip install --target</c>, or folders of wheels. They are searched in this order,
    /// after the program's own folder and the standard library.
    /// </summary>
    public IReadOnlyList<string> Packages { get; init; } = [];

    /// <summary>
    /// Files, or folders without their hidden files. One inside the program's folder keeps its relative path, and any
    /// other gets its own name.
    /// </summary>
    public IReadOnlyList<string> Data { get; init; } = [];

    /// <summary>
    /// Reads the <see cref="Data"/>, the <see cref="Packages"/>, and the modules that a program imports from its own
    /// folder. A package is read with its data files, but without native code and hidden files.
    /// </summary>
    /// <param name="mainFile">The path of the program's main module.</param>
    /// <returns>The files to compile or deploy the program with.</returns>
    /// <exception cref="IOException">A file is missing or cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read a file.</exception>
    /// <exception cref="InvalidDataException">
    /// A wheel is corrupt, two wheels conflict, or the files have more than <see cref="ProgramFiles.MaxBytes"/>.
    /// </exception>
    public ProgramFiles Collect(string mainFile)
    {
        ArgumentException.ThrowIfNullOrEmpty(mainFile);
        return Collect([File.ReadAllText(mainFile)], [Path.GetDirectoryName(Path.GetFullPath(mainFile))!]);
    }

    /// <param name="sources">The modules from which the imports are followed.</param>
    /// <param name="folders">The program's own folders, in the order in which they are searched.</param>
    /// <param name="onRead">Receives the path of each file and folder that the result depends on.</param>
    internal ProgramFiles Collect(IEnumerable<string> sources, string[] folders, Action<string>? onRead = null)
    {
        using var collector = new FileCollector(folders, onRead ?? (static _ => { }));
        foreach (string path in Packages)
            collector.AddPackages(path);
        foreach (string path in Data)
            collector.AddData(path);
        return collector.Collect(sources);
    }
}
