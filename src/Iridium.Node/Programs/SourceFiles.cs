using Iridium.Node.Terminal;
using Iridium.Palladium;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Node.Programs;

/// <summary>The files a session may load programs from. The session reads none itself.</summary>
public interface ISourceFiles
{
    /// <summary>Reads a program, source text or image. Never throws and never fails the task: a file that cannot be
    /// read is a <see cref="SourceFile.Unreadable"/>.</summary>
    /// <param name="path">As it was typed; relative paths are relative to where the node was started.</param>
    /// <param name="maxBytes">A longer file is unreadable, and is not read to its end to find out.</param>
    Task<SourceFile> Read(string path, int maxBytes);
}

/// <summary>What became of reading a file.</summary>
public abstract record SourceFile
{
    private SourceFile() { }

    /// <param name="Name">The name to show, without folders.</param>
    /// <param name="Bytes">The whole content.</param>
    public sealed record Found(string Name, ReadOnlyMemory<byte> Bytes) : SourceFile
    {
        /// <summary>Finds what the source includes, which was read with it: it reads nothing itself.</summary>
        public SourceResolver? Include { get; private init; }

        /// <summary>What the assembler makes of the source; null where it is none of assembly.</summary>
        public AssemblyResult? Assembled { get; private init; }

        /// <summary>What the compiler makes of the source; null where it is none of Python.</summary>
        public PythonScript? Python { get; private init; }

        /// <summary>The same with its source translated, by whoever has the time.</summary>
        /// <param name="read">Reads what a source of assembly includes.</param>
        /// <param name="known">Finds it again without reading.</param>
        /// <param name="modules">Gives the modules that a source of Python imports, by their names.</param>
        public Found Translate(
            SourceResolver? read = null, SourceResolver? known = null, Func<string, PythonModule?>? modules = null,
            HostFunctions? host = null)
        {
            if (Bytes.Span.StartsWith(ImageFormat.Magic)) return this;
            if (PythonFiles.IsPython(Name, Bytes.Span) && SourceEncoding.TryDecode(Bytes.Span, Name, out string? text, out _))
                return this with { Python = PythonScript.Compile(text, Name, modules, host) };
            AssemblerOptions options = AssemblerOptions.Default with { Include = read };
            return this with { Include = known, Assembled = Assembler.Assemble(Bytes.Span, Name, options) };
        }
    }

    /// <param name="Reason">One sentence for a person: what, where, what next.</param>
    public sealed record Unreadable(string Reason) : SourceFile;
}

/// <summary>Programs from this machine's files.</summary>
public sealed class SourceFiles(HostFunctions? host = null) : ISourceFiles
{
    /// <summary>What a command line calls standard input.</summary>
    private const string StandardInput = "-";

    internal const int LongestProgram = 16 << 20;

    public Task<SourceFile> Read(string path, int maxBytes) => Task.Run(() =>
    {
        SourceFile file = ReadNow(path, maxBytes);
        return file is SourceFile.Found found ? Translate(found, path, maxBytes, host) : file;
    });

    /// <summary>The program that a command line names, by the whole of its path: there, errors lead to it.</summary>
    public static SourceFile ReadProgram(string path)
    {
        SourceFile file = path == StandardInput ? ReadInput() : ReadNow(path, LongestProgram);
        if (file is not SourceFile.Found found) return file;
        return Translate(path == StandardInput ? found : found with { Name = path }, path, LongestProgram);
    }

    private static SourceFile.Found Translate(SourceFile.Found file, string path, int maxBytes, HostFunctions? host = null)
    {
        var included = new IncludedFiles(path, file.Name, maxBytes);
        return file.Translate(included.Read, included.Known, new PythonFiles(path, maxBytes).Find, host);
    }

    private static SourceFile ReadInput()
    {
        try
        {
            using Stream input = StandardStreams.OpenInput();
            return Found("<stdin>", input, LongestProgram);
        }
        catch (IOException failed)
        {
            return new SourceFile.Unreadable($"Standard input cannot be read: {failed.Message}");
        }
    }

    // A device may claim to be empty and never end, so the limit counts what is read, not what is promised.
    private static SourceFile Found(string name, Stream content, int maxBytes)
    {
        var bytes = new MemoryStream();
        byte[] chunk = new byte[1 << 16];
        while (content.Read(chunk) is > 0 and int length)
        {
            bytes.Write(chunk, 0, length);
            if (bytes.Length > maxBytes)
                return new SourceFile.Unreadable($"{name} is longer than {maxBytes} bytes (iridium.shell.max-file-bytes).");
        }
        return new SourceFile.Found(name, bytes.GetBuffer().AsMemory(0, (int)bytes.Length));
    }

    /// <summary>A shell of the system's knows what ~ is; here it is typed to us.</summary>
    internal static string Expand(string path) => path.StartsWith("~/", StringComparison.Ordinal)
        ? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), path[2..])
        : path;

    /// <summary>The same, on the caller's thread.</summary>
    public static SourceFile ReadNow(string path, int maxBytes)
    {
        if (path.Length == 0 || path.Contains('\0')) return new SourceFile.Unreadable("No file is named.");
        path = Expand(path);
        try
        {
            if (Directory.Exists(path)) return new SourceFile.Unreadable($"{path} is a folder; name a file in it.");
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 1);
            return Found(Path.GetFileName(path), file, maxBytes);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return new SourceFile.Unreadable(
                $"There is no file {path}; relative paths start at {Environment.CurrentDirectory}.");
        }
        catch (UnauthorizedAccessException)
        {
            return new SourceFile.Unreadable($"{path} may not be read by this user.");
        }
        catch (Exception failed) when (failed is IOException or ArgumentException or NotSupportedException)
        {
            return new SourceFile.Unreadable($"{path} cannot be read: {failed.Message}");
        }
    }
}
