using System.Globalization;
using System.Text;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// Numbers a node's unnamed scripts, and never repeats a number: someone who types that of an old script must not end
/// another.
/// </summary>
/// <remarks>
/// A file in the data folder holds the first free number, and is advanced by a block before any number of the block is
/// used. Without a writable folder, the numbers start at the milliseconds since 2025, which no earlier process has
/// reached.
/// </remarks>
internal sealed class ScriptNumbers(string? folder, string alias, TimeProvider clock)
{
    /// <summary>Many scripts share one flush to disk, at the cost of skipped numbers after a restart.</summary>
    private const int Block = 100;

    private static readonly DateTimeOffset Epoch = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private long _next = 1;
    private long _end = 1;

    private long Now => (long)(clock.GetUtcNow() - Epoch).TotalMilliseconds;

    public long Next()
    {
        if (_next == _end)
        {
            _next = Math.Max(_next, ReserveInFile() ?? Now);
            _end = _next + Block;
        }
        return _next++;
    }

    private long? ReserveInFile()
    {
        if (folder is null)
            return null;
        try
        {
            PrivateFiles.CreateFolder(folder);
            using var file = new FileStream(
                Path.Combine(folder, $"{alias}.programs"),
                FileMode.OpenOrCreate,
                FileAccess.ReadWrite,
                FileShare.None
            );
            Span<byte> text = stackalloc byte[20];
            int length = file.ReadAtLeast(text, text.Length, throwOnEndOfStream: false);
            if (!long.TryParse(text[..length], NumberStyles.None, CultureInfo.InvariantCulture, out long free))
                free = length == 0 ? 1 : Now;
            long first = Math.Max(_next, free);
            // With a fixed length, an interrupted write cannot leave a smaller number behind.
            file.Position = 0;
            file.Write(Encoding.ASCII.GetBytes((first + Block).ToString("D19", CultureInfo.InvariantCulture)));
            file.Flush(flushToDisk: true);
            return first;
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
