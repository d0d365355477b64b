using System.Diagnostics;
using System.Runtime.CompilerServices;
using Iridium.Node.Terminal;
using Iridium.Node.Text;
using Iridium.Vm.Execution;

namespace Iridium.Node.Programs;

/// <summary>Connects a program that runs without a node to the console's streams, clock and arguments.</summary>
/// <param name="isTerminal">
/// Whether the output is a terminal, on which the program's control characters are escaped.
/// </param>
internal sealed class ConsoleHost(LineReader input, TextWriter output, TextWriter errors, bool isTerminal)
{
    /// <summary>JSON input is often a single line. This is half of a program's default memory.</summary>
    private const int MaxLineCharacters = 16 << 20;

    /// <summary>The longest time that output stays buffered.</summary>
    private static readonly TimeSpan FlushInterval = TimeSpan.FromMilliseconds(50);

    private long _firstUnseen;

    public TextWriter Output => output;

    public TextWriter Errors => errors;

    /// <summary>The program's arguments. For Python, the first is the program's name.</summary>
    public IReadOnlyList<string> Arguments { get; set; } = [];

    /// <inheritdoc cref="RunCommand.Environment"/>
    public IReadOnlyList<string> Environment { get; init; } = [];

    /// <summary>Whether the output so far ends with a line break.</summary>
    public bool EndsLine { get; private set; } = true;

    /// <summary>Writes a slice's output. Hosted programs call this from several threads.</summary>
    [MethodImpl(MethodImplOptions.Synchronized)]
    public void Perform(List<VmEffect> effects)
    {
        foreach (VmEffect effect in effects)
            if (effect is VmEffect.Print print)
                Print(print.Text, print.IsError);
        effects.Clear();
        if (_firstUnseen != 0 && Stopwatch.GetElapsedTime(_firstUnseen) > FlushInterval)
            Flush();
    }

    [MethodImpl(MethodImplOptions.Synchronized)]
    public void Flush()
    {
        output.Flush();
        _firstUnseen = 0;
    }

    /// <summary>Ends the program's last line if it is unfinished.</summary>
    public void FreshLine()
    {
        if (!EndsLine)
            output.WriteLine();
        EndsLine = true;
    }

    /// <exception cref="OperationCanceledException">The wait for input was interrupted.</exception>
    public HostReply ReplyTo(HostRequest request, CancellationToken interrupted)
    {
        switch (request.Kind)
        {
            case HostRequestKind.Line:
                return ReadLine(interrupted) is { } line
                    ? new HostReply.Text(line) { IsUnterminated = input.HasMetEnd }
                    : new HostReply.End();
            case HostRequestKind.Argument when (uint)request.Index < (uint)Arguments.Count:
                return new HostReply.Text(Arguments[request.Index]);
            case HostRequestKind.Argument when Environment.ElementAtOrDefault(~request.Index) is { } variable:
                return new HostReply.Text(variable);
            case HostRequestKind.Clock:
                return new HostReply.Milliseconds((DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).TotalMilliseconds);
            case HostRequestKind.Random:
                return new HostReply.Number((int)Random.Shared.NextInt64(int.MinValue, 1L + int.MaxValue));
            default:
                return new HostReply.End();
        }
    }

    /// <returns><see langword="null"/> at the end of input.</returns>
    /// <exception cref="OperationCanceledException">The wait was interrupted.</exception>
    public string? ReadLine(CancellationToken interrupted)
    {
        Flush();
        LineRead line = input.Read(MaxLineCharacters, interrupted);
        if (line.IsTooLong)
            errors.WriteLine($"iridium: an input line was truncated after {MaxLineCharacters} characters");
        EndsLine = true;
        return line.IsEnd ? null : line.Text;
    }

    private void Print(string text, bool isError)
    {
        if (text.Length == 0)
            return;
        if (isTerminal)
            text = string.Join('\n', text.Split('\n').Select(line => TextSanitizer.Of(line.TrimEnd('\r'))));
        if (isError)
        {
            // Keep standard output and standard error in the order in which they were written.
            Flush();
            errors.Write(text);
            return;
        }
        output.Write(text);
        EndsLine = text[^1] == '\n';
        if (_firstUnseen == 0)
            _firstUnseen = Stopwatch.GetTimestamp();
    }
}
