using System.Diagnostics;
using System.Runtime.CompilerServices;
using Iridium.Node.Terminal;
using Iridium.Node.Text;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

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
    private (Machine Machine, PythonCalls Calls)? _python;

    public LineReader Input => input;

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

    /// <summary>
    /// Completes a machine's pending request, if it has one. A script can sleep; any other host call raises an error.
    /// </summary>
    /// <exception cref="OperationCanceledException">The wait was interrupted.</exception>
    public void Serve(Machine machine, CancellationToken interrupted)
    {
        if (machine.PendingRequest is { Kind: HostRequestKind.Function })
            CallHost((PythonMachine)machine, interrupted);
        else if (machine.PendingRequest is { } request)
            machine.Reply(ReplyTo(request, interrupted));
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

    private void CallHost(PythonMachine machine, CancellationToken interrupted)
    {
        Flush();
        // The debugger restarts a program in a new machine.
        if (_python?.Machine != machine)
            _python = (machine, new PythonCalls(machine, Palladium.Limits.Default, Naming.Default, host: null));
        PythonCalls calls = _python!.Value.Calls;
        Task<object?> call = calls.Host.Begin(
            machine.PendingRequest!.Value,
            TimeProvider.System,
            CancellationToken.None
        );
        Task.WaitAny([call], interrupted);
        calls.CompleteHostCall(call);
    }

    private HostReply ReplyTo(HostRequest request, CancellationToken interrupted) =>
        request.Kind switch
        {
            HostRequestKind.Line when ReadLine(interrupted) is { } line => new HostReply.Text(line)
            {
                IsUnterminated = input.HasMetEnd,
            },
            HostRequestKind.Argument when ArgumentAt(request.Index) is { } text => new HostReply.Text(text),
            HostRequestKind.Clock => new HostReply.Milliseconds(
                (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).TotalMilliseconds
            ),
            HostRequestKind.Random => new HostReply.Number((int)Random.Shared.NextInt64(int.MinValue, 1L << 31)),
            _ => new HostReply.End(),
        };

    /// <summary>A negative index asks for an environment variable.</summary>
    private string? ArgumentAt(int index) =>
        index >= 0 ? Arguments.ElementAtOrDefault(index) : Environment.ElementAtOrDefault(~index);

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
