using System.Text.Json;
using System.Threading.Channels;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Mcp.Server;

/// <summary>A transport on two streams that still writes after its input has ended. It is thread-safe.</summary>
/// <remarks>
/// The SDK finishes the requests that it has read, but drops their replies, so <c>cat requests | iridium mcp</c> would
/// print nothing.
/// </remarks>
internal sealed class StreamTransport(Stream input, Stream output, string name) : ITransport
{
    private readonly StreamServerTransport _reader = new(input, output, name);
    private readonly SemaphoreSlim _writing = new(1);

    public string? SessionId => _reader.SessionId;

    public ChannelReader<JsonRpcMessage> MessageReader => _reader.MessageReader;

    public async Task SendMessageAsync(JsonRpcMessage message, CancellationToken cancellationToken = default)
    {
        byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(message, McpJsonUtilities.DefaultOptions), (byte)'\n'];
        using var permit = await SemaphorePermit.TakeAsync(_writing, cancellationToken).ConfigureAwait(false);
        await output.WriteAsync(line, cancellationToken).ConfigureAwait(false);
        await output.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => _reader.DisposeAsync();
}
