using System.Runtime.CompilerServices;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Iridium.Vm.Execution;

namespace Iridium.Node.Programs;

/// <summary>What a program without a node sees of the world: it prints to a stream and reads lines from one.</summary>
/// <param name="isTerminal">A person's terminal obeys control characters, so a program's are made visible
/// there.</param>
internal sealed class ConsoleHost(
    LineReader input, TextWriter output, TextWriter errors, TimeProvider time, Random random, bool isTerminal)
{
    /// <summary>JSON often comes as one line. This is half of the memory that a program has by default.</summary>
    private const int MostLineCharacters = 16 << 20;

    /// <summary>Whoever reads along sees what was printed at most so long ago.</summary>
    private static readonly TimeSpan FlushInterval = TimeSpan.FromMilliseconds(50);

    private long _firstUnseen;

    /// <summary>What the program can ask for; a Python program's first is its own name.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <inheritdoc cref="RunCommand.Environment"/>
    public IReadOnlyList<string> Environment { get; init; } = [];

    /// <summary>Whether what was printed so far ends its line.</summary>
    public bool EndsLine { get; private set; } = true;

    /// <summary>Shows what a slice printed. Programs that it has started do so from their own threads.</summary>
    [MethodImpl(MethodImplOptions.Synchronized)]
    public void Perform(List<VmEffect> effects)
    {
        foreach (VmEffect effect in effects)
            if (effect is VmEffect.Print print) Print(print.Text, print.IsError);
        effects.Clear();
        if (_firstUnseen != 0 && time.GetElapsedTime(_firstUnseen) > FlushInterval) Flush();
    }

    [MethodImpl(MethodImplOptions.Synchronized)]
    public void Flush()
    {
        output.Flush();
        _firstUnseen = 0;
    }

    /// <summary>Ends the line that a program has left open.</summary>
    public void FreshLine()
    {
        if (!EndsLine) output.WriteLine();
        EndsLine = true;
    }

    /// <exception cref="OperationCanceledException">Interrupted while it waited for a line.</exception>
    public HostReply AnswerTo(HostRequest request, CancellationToken interrupted)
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
                return new HostReply.Milliseconds((time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds);
            case HostRequestKind.Random:
                return new HostReply.Number((int)random.NextInt64(int.MinValue, 1L + int.MaxValue));
            default:
                return new HostReply.End();
        }
    }

    /// <returns><see langword="null"/> at the end of input.</returns>
    /// <exception cref="OperationCanceledException">The wait was interrupted.</exception>
    public string? ReadLine(CancellationToken interrupted)
    {
        Flush();
        LineRead line = input.Read(MostLineCharacters, interrupted);
        if (line.IsTooLong) errors.WriteLine($"iridium: an input line was truncated after {MostLineCharacters} characters");
        EndsLine = true;
        return line.IsEnd ? null : line.Text;
    }

    private void Print(string text, bool isError)
    {
        if (text.Length == 0) return;
        if (isTerminal) text = string.Join('\n', text.Split('\n').Select(line => TextSanitizer.Of(line.TrimEnd('\r'))));
        if (isError)
        {
            // In the order in which the program said them.
            Flush();
            errors.Write(text);
            return;
        }
        output.Write(text);
        EndsLine = text[^1] == '\n';
        if (_firstUnseen == 0) _firstUnseen = time.GetTimestamp();
    }
}
