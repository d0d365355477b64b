using System.Text;
using System.Text.RegularExpressions;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>Repairs the head of a response that a browser would read, and .NET would reject or misjudge.</summary>
/// <remarks>
/// A line that is no header is dropped, and the connection is then closed: the line may have been meant to frame the
/// body, and the next response can be another tenant's. A connection in HTTP/1.0 is closed too. Its server does that
/// (RFC 9112, section 9.3), but .NET would reuse it, and a POST that fails on it cannot safely be repeated.
/// </remarks>
internal sealed partial class LenientStream(Stream connection) : ForwardStream
{
    /// <summary>.NET rejects a longer head.</summary>
    private const int MaxHeadBytes = 64 << 10;

    /// <summary>Tells <see cref="Restore"/> that the first <c>Connection</c> header is not the server's.</summary>
    private const string Marker = "Iridium-Closes";

    private ReadOnlyMemory<byte> _unread;

    /// <summary>Whether a request has been written since the last read has returned.</summary>
    private bool _awaitsHead;

    public override bool CanRead => true;

    [GeneratedRegex(
        """
            (?<=\n)(?![\ \t]|[-!\#$%&'*+.^_`|~0-9a-z]+\ *:).+\n([\ \t].*\n)*  # no header, with what continues it
            | (?<=\A.*\n)([\ \t].*\n)+                                       # a continuation of the status line
            | (?<=\AHTTP/1\..\ )\ +                                          # more spaces before the status
            | x-(?<=\ncontent-encoding:\ ?x-)(?=gzip)                        # the former name of gzip
            """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant
    )]
    private static partial Regex Noise { get; }

    /// <summary>Removes the added headers, so that a program sees what the server has sent.</summary>
    public static void Restore(HttpResponseMessage response)
    {
        if (!response.Headers.Remove(Marker) || !response.Headers.NonValidated.TryGetValues("Connection", out var all))
            return;
        string[] sent = [.. all.Skip(1)];
        response.Headers.Remove("Connection");
        response.Headers.TryAddWithoutValidation("Connection", sent);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty)
        {
            // .NET begins to read an idle connection before it writes, so the flag counts only afterward.
            int count = await connection.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (count == 0 || !Interlocked.Exchange(ref _awaitsHead, false))
                return count;
            _unread = await ReadHeadAsync(buffer, count, cancellationToken).ConfigureAwait(false);
        }
        int length = Math.Min(buffer.Length, _unread.Length);
        _unread[..length].CopyTo(buffer);
        _unread = length < _unread.Length ? _unread[length..] : default;
        return length;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _awaitsHead = true;
        return connection.WriteAsync(buffer, cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => connection.FlushAsync(cancellationToken);

    public override void Flush() => connection.Flush();

    public override void Write(byte[] buffer, int offset, int count) => connection.Write(buffer, offset, count);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            connection.Dispose();
        base.Dispose(disposing);
    }

    /// <param name="lines">A status line and header lines, each with its line break.</param>
    private static byte[] Repair(List<byte> lines)
    {
        string head = Encoding.Latin1.GetString([.. lines]);
        string kept = Noise.Replace(head, "");
        if (kept.Length < head.Length || head.StartsWith("HTTP/1.0", StringComparison.Ordinal))
            kept = kept.Insert(kept.IndexOf('\n') + 1, $"Connection: close\r\n{Marker}: 1\r\n");
        return Encoding.Latin1.GetBytes(kept);
    }

    /// <summary>Reads on until the final head is complete. What is no head, or is too long, stays as it is.</summary>
    /// <param name="count">The bytes that <paramref name="buffer"/> already has.</param>
    private async Task<byte[]> ReadHeadAsync(Memory<byte> buffer, int count, CancellationToken cancellationToken)
    {
        List<byte> read = [];
        for ((int start, int index) = (0, 0); count > 0; )
        {
            read.AddRange(buffer.Span[..count]);
            for (; index < read.Count; index++)
            {
                if (index > MaxHeadBytes || (index - start < 5 && read[index] != "HTTP/"[index - start]))
                    return [.. read];
                int end = read[index] == '\n' && read[index - 1] == '\r' ? index - 1 : index;
                if (read[index] != '\n' || read[end - 1] != '\n')
                    continue;
                if (read.ElementAtOrDefault(start + "HTTP/1.1 ".Length) != '1')
                    return [.. read[..start], .. Repair(read[start..end]), .. read[end..]];
                start = index + 1;
            }
            count = await connection.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        return [.. read];
    }
}
