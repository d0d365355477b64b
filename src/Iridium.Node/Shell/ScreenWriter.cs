using System.Collections.Immutable;
using System.Text;
using Iridium.Node.Text;

namespace Iridium.Node.Shell;

/// <summary>Runs one of the <see cref="CommandTable.ToolCommands"/>. It writes its own errors.</summary>
/// <returns>Whether it has succeeded.</returns>
internal delegate Task<bool> ToolRunner(
    ImmutableArray<string> words,
    TextWriter output,
    TextWriter errors,
    CancellationToken cancellationToken
);

/// <summary>Passes each line that a command of the tool writes to a session.</summary>
/// <param name="show">Blocks until the line is shown, so that a long list cannot fill the session's mailbox.</param>
internal sealed class ScreenWriter(TextStyle style, Action<ScreenLine> show) : TextWriter
{
    private readonly OutputLines _lines = new();

    public override Encoding Encoding => Encoding.Unicode;

    public override void Write(char value) => Write($"{value}");

    public override void Write(string? value)
    {
        foreach ((string line, _) in _lines.Add(value ?? ""))
            show(ScreenLine.Of(line, style));
    }

    protected override void Dispose(bool disposing)
    {
        if (_lines.Flush() is { } rest)
            show(ScreenLine.Of(rest, style));
        base.Dispose(disposing);
    }
}
