using System.Net;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary>Streams a file as the body of a request, and shows how many KiB have been sent.</summary>
internal sealed class UploadContent : HttpContent
{
    private readonly Stream _file;
    private readonly ProgressBar _bar;

    public UploadContent(Stream file, ProgressBar bar)
    {
        _file = file;
        _bar = bar;
        Headers.ContentType = new("application/octet-stream");
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    )
    {
        TryComputeLength(out long length);
        byte[] buffer = new byte[64 << 10];
        long sent = 0;
        while (await _file.ReadAsync(buffer, cancellationToken) is > 0 and var read)
        {
            await stream.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
            sent += read;
            _bar.Report(sent >> 10, length >> 10);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = _file.CanSeek ? _file.Length : 0;
        return _file.CanSeek;
    }
}
