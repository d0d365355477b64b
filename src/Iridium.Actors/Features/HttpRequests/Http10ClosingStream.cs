namespace Iridium.Actors.Features.HttpRequests;

/// <summary>Adds <c>Connection: close</c> to the first response on a connection, if that is in HTTP/1.0.</summary>
/// <remarks>
/// Such a server closes the connection after its response (RFC 9112, section 9.3), but .NET reuses every connection
/// without that header. A POST that was waiting for it would then fail, and could not safely be repeated.
/// </remarks>
internal sealed class Http10ClosingStream(Stream connection) : Stream
{
    private const string Version = "HTTP/1.0";
    private static readonly byte[] Header = [.. "Connection: close\r\n"u8];

    private ReadOnlyMemory<byte> _unread;
    private int _matched;
    private bool _isDecided;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Removes the added header, so that a program sees what the server has sent.</summary>
    public static void Restore(HttpResponseMessage response)
    {
        if (response.Version.Minor != 0 || !response.Headers.NonValidated.TryGetValues("Connection", out var values))
            return;
        string[] sent = [.. values.Skip(1)];
        response.Headers.Remove("Connection");
        response.Headers.TryAddWithoutValidation("Connection", sent);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_unread.IsEmpty)
        {
            int length = Math.Min(buffer.Length, _unread.Length);
            _unread[..length].CopyTo(buffer);
            _unread = _unread[length..];
            return length;
        }
        if (_isDecided || buffer.IsEmpty)
            return await connection.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        // The header belongs directly after the status line, so nothing beyond that may be read yet.
        int count = await connection.ReadAsync(buffer[..1], cancellationToken).ConfigureAwait(false);
        if (count > 0)
            Inspect(buffer.Span[0]);
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        connection.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => connection.FlushAsync(cancellationToken);

    public override void Flush() => connection.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => connection.Write(buffer, offset, count);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            connection.Dispose();
        base.Dispose(disposing);
    }

    private void Inspect(byte next)
    {
        if (_matched < Version.Length)
        {
            _isDecided = next != Version[_matched];
            _matched++;
        }
        else if (next == '\n')
        {
            _isDecided = true;
            _unread = Header;
        }
    }
}
