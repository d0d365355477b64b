using Iridium.Palladium;
using Iridium.Palladium.Library.Modules.Files;

namespace Iridium.Actors;

// The files in a program's own file system.
// Reading is a query, and changing is a call that only a service accepts. They throw as those do, and a file may have
// up to LimitOptions.MaxPayloadBytes.
public partial interface IProgramAdmin
{
    /// <summary>Returns a copy of a file, as the program's committed state has it.</summary>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The content, or <see langword="null"/> if there is no such file.</returns>
    Task<byte[]?> ReadFileAsync(string path, CancellationToken cancellationToken = default)
    {
        string encoded = Convert.ToHexString(ProgramFile.Encode(path));
        return QueryAsync<byte[]?>($"{HostFilesModule.ReadFunction}(b''.fromhex('{encoded}'))", cancellationToken);
    }

    /// <summary>Lists the files that have been written, by path. The deployment's own files are not listed.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    async Task<IReadOnlyList<ProgramFile>> ListFilesAsync(CancellationToken cancellationToken = default)
    {
        return ProgramFile.ListOf(
            await QueryAsync<(string, long, double)[]>($"{HostFilesModule.ListFunction}()", cancellationToken)
                .ConfigureAwait(false)
        );
    }

    /// <summary>
    /// Creates or replaces a file and any directories above it, and returns when that is committed. It creates the
    /// instance if necessary.
    /// </summary>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <param name="content">The bytes, which are copied and count as the program's memory.</param>
    /// <param name="cancellationToken">Cancels the wait, never the change.</param>
    /// <exception cref="UncaughtException">
    /// An <c>OSError</c>: the path is that of a directory or a read-only file, or there is no room.
    /// </exception>
    Task WriteFileAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellationToken = default);

    /// <summary>Removes a file, and returns when that is committed. It creates the instance if necessary.</summary>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <param name="cancellationToken">Cancels the wait, never the change.</param>
    /// <returns>Whether the file existed.</returns>
    /// <exception cref="UncaughtException">The path is that of a directory or a read-only file.</exception>
    Task<bool> DeleteFileAsync(string path, CancellationToken cancellationToken = default);
}
