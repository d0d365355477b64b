using System.Buffers;
using System.Collections.Immutable;
using System.IO.Pipelines;
using System.Text;
using System.Threading.Channels;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Text;

namespace Iridium.Node.Endpoints;

/// <summary>
/// A session's screen over TCP. The client (nc or telnet) echoes and edits. This side reads lines, and shows events on
/// a new line followed by the prompt.
/// </summary>
internal sealed class ConnectionScreen(IDuplexPipe connection, RemoteShellLimits limits) : IScreen
{
    private readonly Channel<string> _output = Channel.CreateUnbounded<string>(
        new UnboundedChannelOptions { SingleReader = true }
    );

    private readonly CancellationTokenSource _written = new();
    private readonly Lock _lock = new();
    private TaskCompletionSource _prompted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string? _prompt;
    private int _waitingBytes;

    public bool IsInteractive => true;

    /// <summary>Whether the client has sent nothing yet.</summary>
    public bool IsSilent { get; private set; } = true;

    public void Write(ImmutableArray<ScreenLine> lines)
    {
        string text = string.Concat(lines.Select(line => line.Text + "\r\n"));
        lock (_lock)
            Put(_prompt is null ? text : "\r\n" + text + _prompt);
    }

    public void Prompt(string text)
    {
        lock (_lock)
        {
            if (text == _prompt)
                return;
            Put(_prompt is null ? text : "\r\n" + text);
            _prompt = text;
            _prompted.TrySetResult();
        }
    }

    public void Close(int exitCode) => _output.Writer.TryComplete();

    /// <summary>Before a session starts, waits a limited time for any input without consuming it.</summary>
    public async Task AskForInput(string question)
    {
        using var timeout = new CancellationTokenSource(limits.FirstInputTimeout);
        try
        {
            await connection.Output.WriteAsync(Encoding.UTF8.GetBytes(question + "\r\n"), timeout.Token);
            ReadResult read = await connection.Input.ReadAsync(timeout.Token);
            IsSilent = read.Buffer.IsEmpty;
            connection.Input.AdvanceTo(read.Buffer.Start);
        }
        catch (Exception silent) when (silent is IOException or OperationCanceledException)
        {
            // The client stays marked as silent.
        }
    }

    public void HangUp(string reason)
    {
        Put(reason + "\r\n");
        Close(0);
    }

    /// <summary>Sends the reason why there is no session, and closes the connection.</summary>
    public Task Reject(string reason)
    {
        HangUp(reason);
        return WriteOutput();
    }

    /// <summary>Serves the connection until it closes. Client behavior never causes an exception.</summary>
    public async Task Run(Action<ScreenEvent> perform)
    {
        Task reading = ReadLines(perform);
        await WriteOutput();
        await _written.CancelAsync();
        await reading;
        _written.Dispose();
    }

    private void Put(string text)
    {
        int waiting = Interlocked.Add(ref _waitingBytes, text.Length);
        if (waiting > limits.WaitingBytes)
            _output.Writer.TryComplete();
        else
            _output.Writer.TryWrite(text);
    }

    private async Task WriteOutput()
    {
        try
        {
            await foreach (string text in _output.Reader.ReadAllAsync())
            {
                // A client that reads nothing for this long is treated as disconnected.
                using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
                await connection.Output.WriteAsync(Encoding.UTF8.GetBytes(text), timeout.Token);
                Interlocked.Add(ref _waitingBytes, -text.Length);
            }
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or InvalidOperationException)
        {
            _output.Writer.TryComplete();
        }
    }

    private async Task ReadLines(Action<ScreenEvent> perform)
    {
        string farewell = "";
        try
        {
            farewell = await ReadUntilEnd(perform);
            if (farewell.Length > 0)
                Put(farewell + "\r\n");
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // One side has closed the connection.
        }
        perform(new ScreenEvent.InputEnded());
        if (farewell.Length > 0)
            Close(0);
    }

    /// <returns>The message to send before closing; empty for none.</returns>
    private async Task<string> ReadUntilEnd(Action<ScreenEvent> perform)
    {
        var lines = new LineDecoder(limits.LineBytes);
        while (true)
        {
            using var idle = CancellationTokenSource.CreateLinkedTokenSource(_written.Token);
            // CancelAfter accepts at most int.MaxValue milliseconds.
            idle.CancelAfter((int)Math.Min(limits.IdleTimeout.TotalMilliseconds, int.MaxValue));
            ReadResult read;
            try
            {
                read = await connection.Input.ReadAsync(idle.Token);
            }
            catch (OperationCanceledException) when (!_written.IsCancellationRequested)
            {
                return $"There was no input for {limits.IdleTimeout.TotalMinutes:0} minutes. Farewell!";
            }
            IsSilent = false;
            byte[] bytes = read.Buffer.ToArray();
            connection.Input.AdvanceTo(read.Buffer.End);
            foreach (byte next in bytes)
            {
                switch (lines.Take(next, out string line))
                {
                    case LineDecoder.Result.Line:
                        // A web page can make a browser send requests to this port. They must not be executed.
                        if (LooksLikeHttp(line))
                            return "This is not a web server. Farewell!";
                        await Prompted();
                        perform(new ScreenEvent.LineTyped(line));
                        break;
                    case LineDecoder.Result.Interrupt:
                        perform(new ScreenEvent.Interrupted());
                        break;
                    case LineDecoder.Result.EndOfInput:
                        return "";
                    case LineDecoder.Result.TooLong:
                        return $"A line has at most {limits.LineBytes} bytes. Farewell!";
                }
            }
            if (read.IsCompleted)
                return "";
        }
    }

    private static bool LooksLikeHttp(string line) =>
        line.EndsWith(" HTTP/1.1", StringComparison.Ordinal) || line.EndsWith(" HTTP/1.0", StringComparison.Ordinal);

    /// <summary>Waits for the next prompt, so that piped input is not read faster than it is executed.</summary>
    private async Task Prompted()
    {
        Task prompted;
        lock (_lock)
            prompted = _prompted.Task;
        await prompted.WaitAsync(_written.Token);
        lock (_lock)
        {
            _prompt = null;
            _prompted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
