using System.Text.Json;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Mcp.Server;

/// <summary>A transport on two streams that still writes after its input has ended. It is thread-safe.</summary>
/// <remarks>
/// The SDK finishes the requests that it has read, but drops their replies, so <c>cat requests | iridium mcp</c> would
/// print nothing. It would also wait forever for the answer to an elicitation.
/// </remarks>
internal sealed class StreamTransport : ITransport
{
    private readonly StreamServerTransport _reader;
    private readonly Stream _output;
    private readonly Channel<JsonRpcMessage> _received = Channel.CreateUnbounded<JsonRpcMessage>();
    private readonly SemaphoreSlim _writing = new(1);

    /// <summary>The elicitations that the client has yet to answer. The server sends no other requests.</summary>
    private readonly HashSet<RequestId> _questions = [];
    private volatile bool _hasInputEnded;

    public StreamTransport(Stream input, Stream output, string name, ILoggerFactory loggers)
    {
        _reader = new StreamServerTransport(input, output, name, loggers);
        _output = output;
        _ = ForwardAsync().ContinueWith(ended => End(ended.Exception?.InnerException), TaskScheduler.Default);
    }

    public string? SessionId => _reader.SessionId;

    public ChannelReader<JsonRpcMessage> MessageReader => _received.Reader;

    public async Task SendMessageAsync(JsonRpcMessage message, CancellationToken cancellationToken = default)
    {
        if (message is JsonRpcRequest question)
            ExpectAnswer(question.Id);
        byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(message, McpJsonUtilities.DefaultOptions), (byte)'\n'];
        using var permit = await SemaphorePermit.TakeAsync(_writing, cancellationToken).ConfigureAwait(false);
        try
        {
            await _output.WriteAsync(line, cancellationToken).ConfigureAwait(false);
            await _output.FlushAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception closed) when (_hasInputEnded && closed is IOException or ObjectDisposedException)
        {
            // The client has closed both streams, and so wants no reply.
        }
    }

    public ValueTask DisposeAsync() => _reader.DisposeAsync();

    private void ExpectAnswer(RequestId question)
    {
        lock (_questions)
        {
            if (_hasInputEnded)
                throw new McpException("The call waits for an approval, but the client's input has ended.");
            _questions.Add(question);
        }
    }

    private async Task ForwardAsync()
    {
        await foreach (JsonRpcMessage message in _reader.MessageReader.ReadAllAsync().ConfigureAwait(false))
        {
            if (message is JsonRpcMessageWithId answer and not JsonRpcRequest)
            {
                lock (_questions)
                    _questions.Remove(answer.Id);
            }
            _received.Writer.TryWrite(message);
        }
    }

    /// <summary>Dismisses the open questions, which leaves their approvals pending.</summary>
    private void End(Exception? failure)
    {
        lock (_questions)
        {
            _hasInputEnded = true;
            foreach (RequestId question in _questions)
            {
                var dismissal = new JsonObject { ["action"] = "cancel" };
                _received.Writer.TryWrite(new JsonRpcResponse { Id = question, Result = dismissal });
            }
        }
        _received.Writer.Complete(failure);
    }
}
