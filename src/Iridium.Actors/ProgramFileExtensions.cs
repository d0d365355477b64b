using Iridium.Palladium;
using Iridium.Palladium.Library.Modules.Files;

namespace Iridium.Actors;

/// <summary>Reads and changes the files in a program's own file system.</summary>
/// <remarks>
/// Reading is a query, and changing is a call that only a service accepts. They throw as
/// <see cref="IProgramHandle.QueryAsync{T}"/> and <see cref="IProgramHandle.CallAsync{T}"/> do, and a file may have up
/// to <see cref="LimitOptions.MaxPayloadBytes"/>. A relative path starts at <c>/app</c>.
/// </remarks>
public static class ProgramFileExtensions
{
    /// <summary>Returns a copy of a file, as the program's committed state has it.</summary>
    /// <param name="program">The program.</param>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The content, or <see langword="null"/> if there is no such file.</returns>
    public static Task<byte[]?> ReadFileAsync(
        this IProgramAdmin program,
        string path,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(program);
        string encoded = Convert.ToHexString(ProgramFile.Encode(path));
        return program.QueryAsync<byte[]?>(
            $"{HostFilesModule.ReadFunction}(b''.fromhex('{encoded}'))",
            cancellationToken
        );
    }

    /// <summary>Lists the files that have been written, by path. The deployment's own files are not listed.</summary>
    /// <param name="program">The program.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task<IReadOnlyList<ProgramFile>> ListFilesAsync(
        this IProgramAdmin program,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(program);
        return ProgramFile.ListOf(
            await program
                .QueryAsync<(string, long, double)[]>($"{HostFilesModule.ListFunction}()", cancellationToken)
                .ConfigureAwait(false)
        );
    }

    /// <summary>
    /// Creates or replaces a file and any directories above it, and returns when that is committed. It creates the
    /// instance if necessary.
    /// </summary>
    /// <param name="program">The program.</param>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <param name="content">The bytes, which are copied and count as the program's memory.</param>
    /// <param name="cancellationToken">Cancels the wait, never the change.</param>
    /// <exception cref="UncaughtException">
    /// An <c>OSError</c>: the path is that of a directory or a read-only file, or there is no room.
    /// </exception>
    public static Task WriteFileAsync(
        this IProgramAdmin program,
        string path,
        ReadOnlyMemory<byte> content,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(program);
        object?[] arguments = [ProgramFile.Encode(path), content.ToArray()];
        return program.CallAsync<object?>(HostFilesModule.WriteFunction, arguments, null, cancellationToken);
    }

    /// <summary>Removes a file, and returns when that is committed. It creates the instance if necessary.</summary>
    /// <param name="program">The program.</param>
    /// <param name="path">The path as the program sees it. A relative one starts at <c>/app</c>.</param>
    /// <param name="cancellationToken">Cancels the wait, never the change.</param>
    /// <returns>Whether the file existed.</returns>
    /// <exception cref="UncaughtException">The path is that of a directory or a read-only file.</exception>
    public static Task<bool> DeleteFileAsync(
        this IProgramAdmin program,
        string path,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(program);
        object?[] arguments = [ProgramFile.Encode(path)];
        return program.CallAsync<bool>(HostFilesModule.DeleteFunction, arguments, null, cancellationToken);
    }
}
