using System.Collections.Immutable;
using System.Threading.Channels;
using Iridium.Node.Shell;
using Iridium.Node.Text;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Terminal;

/// <summary>
/// The screen of a process without a terminal: standard input and output, without colors. A prompt is written together
/// with its line, so that the output reads like a session and events never split a line.
/// </summary>
/// <param name="input">Null for a daemon, which only prints events.</param>
/// <param name="echo">
/// Whether to write the input lines. If not, the terminal echoes them, and the prompt is written first.
/// </param>
public sealed class PlainScreen(TextReader? input, TextWriter output, bool echo) : ILocalScreen
{
    private readonly Channel<string> _prompts = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource<int> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _writing = new();

    public bool IsInteractive => !echo;

    public bool HasInput => input is not null;

    public Task<int> Closed => _closed.Task;

    public void Start(Action<ScreenEvent> perform)
    {
        if (input is not null)
            new Thread(() => ReadLines(new(input), perform)) { IsBackground = true, Name = "standard input" }.Start();
    }

    public void Write(ImmutableArray<ScreenLine> lines) =>
        Put(string.Concat(lines.Select(line => line.Text + Environment.NewLine)));

    public void Prompt(string text)
    {
        if (HasInput && !echo)
            Put(text);
        _prompts.Writer.TryWrite(text);
    }

    public void Close(int exitCode)
    {
        _prompts.Writer.TryComplete();
        _closed.TrySetResult(exitCode);
    }

    private void ReadLines(LineReader lines, Action<ScreenEvent> perform)
    {
        while (_prompts.Reader.WaitToReadAsync().AsTask().GetAwaiter().GetResult())
        {
            string prompt = "";
            // A prompt replaces the one before it.
            while (_prompts.Reader.TryRead(out string? asked))
                prompt = asked;
            if (ReadLine(lines, prompt) is { } line)
            {
                perform(new ScreenEvent.LineTyped(line));
                continue;
            }
            if (!echo)
                Put(Environment.NewLine);
            perform(new ScreenEvent.InputEnded());
            return;
        }
    }

    private string? ReadLine(LineReader lines, string prompt)
    {
        while (true)
        {
            LineRead read = lines.Read(LineEditor.LineCharacters);
            if (read.IsEnd)
                return null;
            // Windows editors start a file with a byte order mark.
            read = read with { Text = read.Text.StartsWith('\uFEFF') ? read.Text[1..] : read.Text };
            // A truncated command is never executed.
            string shown = read.IsTooLong ? Excerpt.Of(read.Text, 40) : read.Text;
            if (echo)
                Put(prompt + TextSanitizer.Of(shown) + Environment.NewLine);
            if (!read.IsTooLong)
                return read.Text;
            Put($"Not run: a line has at most {LineEditor.LineCharacters} characters.{Environment.NewLine}");
            if (!echo)
                Put(prompt);
        }
    }

    /// <summary>Writes text. If the reader has closed the pipe (<c>iridium … | head</c>), the session ends.</summary>
    private void Put(string text)
    {
        lock (_writing)
        {
            try
            {
                output.Write(text);
                output.Flush();
            }
            catch (IOException) when (!HasInput)
            {
                // A daemon keeps running without its output.
            }
            catch (OutputLostException lost)
            {
                if (!_closed.Task.IsCompleted)
                    _closed.TrySetResult((int)lost.Report());
            }
        }
    }
}
