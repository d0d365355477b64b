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
    /// <summary>More than anyone types ahead. Beyond it, piped input is not read faster than it is executed.</summary>
    private const int MaxWaitingLines = 64;

    /// <summary>The lines that have been read, and wait for a prompt. Only the reading loop uses it.</summary>
    private readonly Queue<string> _waitingLines = [];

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

    private Task Prompted
    {
        get
        {
            lock (_lock)
                return _prompted.Task;
        }
    }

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
            while (_waitingLines.Count > 0)
                await SubmitLine(perform);
        }
        catch (TimeoutException)
        {
            farewell = $"There was no input for {limits.IdleTimeout.TotalMinutes:0} minutes. Farewell!";
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // One side has closed the connection.
        }
        if (farewell.Length > 0)
            Put(farewell + "\r\n");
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
            ReadResult read = await ReadWhileSubmitting(perform);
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
                        _waitingLines.Enqueue(line);
                        if (Prompted.IsCompleted || _waitingLines.Count > MaxWaitingLines)
                            await SubmitLine(perform);
                        break;
                    case LineDecoder.Result.Interrupt:
                        _waitingLines.Clear();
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

    /// <summary>
    /// Reads on while lines wait for a prompt. Otherwise, Enter during <c>!logs -f</c> would hide a later Ctrl+C.
    /// </summary>
    private async Task<ReadResult> ReadWhileSubmitting(Action<ScreenEvent> perform)
    {
        Task<ReadResult> reading = connection.Input.ReadAsync(_written.Token).AsTask();
        while (_waitingLines.Count > 0 && !reading.IsCompleted)
        {
            await UnlessIdle(Task.WhenAny(Prompted, reading));
            if (Prompted.IsCompleted)
                await SubmitLine(perform);
        }
        await UnlessIdle(reading);
        return await reading;
    }

    /// <summary>Waits for a prompt, and answers it with the oldest line.</summary>
    private async Task SubmitLine(Action<ScreenEvent> perform)
    {
        await UnlessIdle(Prompted);
        lock (_lock)
        {
            _prompt = null;
            _prompted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        perform(new ScreenEvent.LineTyped(_waitingLines.Dequeue()));
    }

    /// <summary>Bounds a wait, so that a client that has left does not keep its place while a command runs.</summary>
    /// <exception cref="TimeoutException">The connection is idle.</exception>
    private Task UnlessIdle(Task wait)
    {
        // A timer rejects the longest durations that the setting allows.
        double milliseconds = Math.Min(limits.IdleTimeout.TotalMilliseconds, int.MaxValue);
        return wait.WaitAsync(TimeSpan.FromMilliseconds(milliseconds), _written.Token);
    }
}
