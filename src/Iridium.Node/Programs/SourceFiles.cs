using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Iridium.Palladium;

namespace Iridium.Node.Programs;

/// <summary>Reads programs from the file system, and compiles them against the node's host functions.</summary>
public sealed class SourceFiles(HostFunctions? host = null) : ISourceFiles
{
    /// <summary>The path that means standard input.</summary>
    private const string StandardInput = "-";

    /// <summary>Keeps a wrong file or an endless standard input from exhausting memory.</summary>
    internal const int MaxProgramBytes = 16 << 20;

    public SourceFile Read(string path, int maxBytes) =>
        Translate(ReadBytes(path, maxBytes), path, maxBytes, PythonDependencies.None);

    /// <summary>Reads a program that is named on the command line. Errors show its path as it was given.</summary>
    public static SourceFile ReadProgram(string path, PythonDependencies? dependencies = null)
    {
        SourceFile file = path == StandardInput ? ReadInput() : ReadBytes(path) with { Name = path };
        return new SourceFiles().Translate(file, path, MaxProgramBytes, dependencies ?? PythonDependencies.None);
    }

    private SourceFile Translate(SourceFile file, string path, int maxBytes, PythonDependencies dependencies)
    {
        var included = new IncludedFiles(path, file.Name, maxBytes);
        var modules = new PythonFiles(path, maxBytes) { Dependencies = dependencies };
        try
        {
            return file.Translate(included.Read, (text, name) => modules.Compile(text, name, host));
        }
        catch (UserErrorException unreadable)
        {
            throw new UnreadableFileException(unreadable.Errors[0].ToText().TrimEnd());
        }
    }

    private static SourceFile ReadInput()
    {
        try
        {
            using Stream input = StandardStreams.OpenInput();
            return ReadToEnd("<stdin>", input, MaxProgramBytes);
        }
        catch (IOException failed)
        {
            throw new UnreadableFileException($"Standard input cannot be read: {failed.Message}");
        }
    }

    // A device can report a length of zero and never end, so the limit applies to the bytes actually read.
    private static SourceFile ReadToEnd(string name, Stream content, int maxBytes)
    {
        var bytes = new MemoryStream();
        byte[] chunk = new byte[1 << 16];
        while (content.Read(chunk) is > 0 and int length)
        {
            bytes.Write(chunk, 0, length);
            if (bytes.Length > maxBytes)
                throw new UnreadableFileException(
                    $"{name} is longer than {maxBytes} bytes (iridium.shell.max-file-bytes)."
                );
        }
        return new SourceFile(name, bytes.GetBuffer().AsMemory(0, (int)bytes.Length));
    }

    /// <summary>Expands <c>~/</c>, because no system shell has processed a path that is typed at the prompt.</summary>
    internal static string Expand(string path) =>
        path.StartsWith("~/", StringComparison.Ordinal)
            ? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), path[2..])
            : path;

    /// <summary>Reads a file without compiling it.</summary>
    public static SourceFile ReadBytes(string path, int maxBytes = MaxProgramBytes)
    {
        if (path.Length == 0 || path.Contains('\0'))
            throw new UnreadableFileException("No file is specified.");
        path = Expand(path);
        try
        {
            if (Directory.Exists(path))
                throw new UnreadableFileException($"{path} is a folder; specify a file in it.");
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 1);
            return ReadToEnd(Path.GetFileName(path), file, maxBytes);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UnreadableFileException(
                $"There is no file {path}; relative paths start at {Environment.CurrentDirectory}."
            );
        }
        catch (UnauthorizedAccessException)
        {
            throw new UnreadableFileException($"{path} cannot be read by this user.");
        }
        catch (Exception failed) when (failed is IOException or ArgumentException or NotSupportedException)
        {
            throw new UnreadableFileException($"{path} cannot be read: {failed.Message}");
        }
    }

    /// <returns>Null if the file cannot be read.</returns>
    public static SourceFile? TryReadBytes(string path, int maxBytes)
    {
        try
        {
            return ReadBytes(path, maxBytes);
        }
        catch (UnreadableFileException)
        {
            return null;
        }
    }
}
