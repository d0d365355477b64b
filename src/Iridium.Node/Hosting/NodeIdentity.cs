using System.Text;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary>
/// The id of a node without an alias, saved in <c>.node_id</c> so that it is stable across restarts. The file is locked
/// while the node runs. Another node in the same directory takes the next file, <c>.node_id-2</c>, so ids are never
/// shared.
/// </summary>
public sealed class NodeIdentity : IDisposable
{
    /// <summary>The number of nodes without an alias that can share a data directory.</summary>
    public const int MaxNodes = 64;

    /// <summary>The file holds only an id, so a damaged or unrelated file is not read in full.</summary>
    private const int MaxFileBytes = 1024;

    private readonly FileStream _file;

    private NodeIdentity(FileStream file, string id)
    {
        _file = file;
        Id = id;
    }

    public string Id { get; }

    /// <param name="newId">Generates the id for a new file.</param>
    /// <exception cref="UserErrorException">The directory cannot be used, or the file is corrupt.</exception>
    public static NodeIdentity Claim(string directory, Func<string> newId)
    {
        for (int slot = 1; slot <= MaxNodes; slot++)
        {
            string name = slot == 1 ? ".node_id" : $".node_id-{slot}";
            string path = Path.Combine(directory, name);
            FileStream file;
            try
            {
                // Unbuffered, because a write that failed on a full disk would otherwise fail again when the file is
                // closed.
                file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
            }
            catch (IOException) when (File.Exists(path))
            {
                // Another node has locked this file.
                continue;
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw Unusable(path, error);
            }
            return Read(file, path, newId);
        }
        throw new UserErrorException(
            $"{MaxNodes} nodes without an alias already share the data directory",
            directory,
            "set --node-alias, or a separate --data-root-dir",
            ExitCode.NotStarted
        );
    }

    public void Dispose() => _file.Dispose();

    private static NodeIdentity Read(FileStream file, string path, Func<string> newId)
    {
        try
        {
            byte[] bytes = new byte[MaxFileBytes];
            int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            string id = Encoding.UTF8.GetString(bytes, 0, length).Trim();
            if (id.Length == 0)
            {
                id = newId();
                file.Write(Encoding.UTF8.GetBytes(id + "\n"));
                file.Flush(flushToDisk: true);
            }
            if (NodeAlias.IsValid(id))
                return new NodeIdentity(file, id);
        }
        catch (IOException failed)
        {
            file.Dispose();
            throw Unusable(path, failed);
        }
        file.Dispose();
        throw new UserErrorException(
            "the saved node id is invalid",
            path,
            "delete the file to get a new id, or set --node-alias",
            ExitCode.NotStarted
        );
    }

    private static UserErrorException Unusable(string path, Exception cause) =>
        new(
            $"the node's id cannot be saved: {cause.Message}",
            path,
            "set --data-root-dir to a writable directory, or set --node-alias",
            ExitCode.NotStarted
        );
}
