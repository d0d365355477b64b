using System.Collections.Immutable;
using System.Text;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>
/// The nodes that this user runs on this machine, so that a client which cannot reach one can name the others. Each
/// node keeps a file open in the user's state directory. A file that nobody has open was left by a killed node.
/// </summary>
/// <remarks>The list is only advice, so a directory that cannot be used is not an error.</remarks>
internal static class RunningNodes
{
    /// <summary>Lists this process until the result is disposed, or the process ends.</summary>
    /// <param name="url">The address of the node's HTTP endpoint.</param>
    public static IDisposable? Register(string alias, string url)
    {
        if (FindFolder() is not { } folder)
            return null;
        try
        {
            PrivateFiles.CreateFolder(folder);
            // Listing deletes the files of killed nodes, which would otherwise accumulate.
            List();
            var file = new FileStream(
                Path.Combine(folder, $"{Environment.ProcessId}"),
                FileMode.Create,
                FileAccess.Write,
                FileShare.Read,
                bufferSize: 0,
                FileOptions.DeleteOnClose
            );
            file.Write(Encoding.UTF8.GetBytes($"{alias} at {url}"));
            return file;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Describes each running node, as in <c>node2 at http://127.0.0.1:41027</c>.</summary>
    public static ImmutableArray<string> List()
    {
        try
        {
            string[] files = FindFolder() is { } folder ? Directory.GetFiles(folder) : [];
            return [.. files.Select(Read).Where(text => text.Length > 0).Order(StringComparer.Ordinal)];
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <returns>An empty string if the file's node has ended.</returns>
    private static string Read(string path)
    {
        if (TryDeleteUnused(path))
            return "";
        try
        {
            const FileShare Everything = FileShare.ReadWrite | FileShare.Delete;
            using var reader = new StreamReader(File.Open(path, FileMode.Open, FileAccess.Read, Everything));
            return reader.ReadToEnd();
        }
        catch (IOException)
        {
            // The node has just ended.
            return "";
        }
    }

    private static bool TryDeleteUnused(string path)
    {
        try
        {
            File.OpenHandle(path, share: FileShare.None, options: FileOptions.DeleteOnClose).Dispose();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static string? FindFolder() =>
        StateDirectory.FindAll(Environment.GetEnvironmentVariable).FirstOrDefault() is { } state
            ? Path.Combine(state, "nodes")
            : null;
}
