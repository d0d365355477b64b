using System.Collections.Immutable;
using System.Globalization;
using Iridium.Node.Options;
using Iridium.Palladium;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Node.Programs;

/// <summary>
/// The instruction-level debugger: <c>iridium debug fib.iasm</c>. It reads one command per line from standard input,
/// until its end.
/// </summary>
internal sealed class DebugCommand(DebugConsole console, PythonDependencies? dependencies = null)
{
    /// <summary>Enough to show a few iterations of a loop.</summary>
    private const int TraceLength = 64;

    private static readonly ImmutableArray<(string Name, string Use, string Meaning)> _commands =
    [
        ("step", "step [N]", "run one instruction, or N"),
        ("continue", "continue", "run to a breakpoint or the end; Ctrl+C stops it"),
        ("break", "break [WHERE]", "stop at a label, a function, FILE:LINE or an address; without one, list them"),
        ("delete", "delete WHERE", "delete a breakpoint"),
        ("list", "list", "list the code; > marks the next instruction and * a breakpoint"),
        ("registers", "registers", "show the non-zero registers, or the variables for Python"),
        ("trace", "trace", $"show the last {TraceLength} instructions and their effects"),
        ("report", "report", "show the whole state, as in a crash report"),
        ("restart", "restart", "restart the program, keeping the breakpoints"),
        ("help", "help", "list these commands; a unique prefix of a command is enough"),
        ("quit", "quit", "leave the debugger"),
    ];

    private readonly Debugger _debugger = new(TraceLength);
    private readonly List<VmEffect> _effects = [];
    private readonly ConsoleHost _host = console.Host;
    private readonly TextWriter _output = console.Host.Output;
    private LoadedProgram _file = null!;
    private Machine _machine = null!;

    public ExitCode Run(string path, ImmutableArray<string> arguments)
    {
        if (LoadedProgram.Load(path, console.Host.Errors, dependencies: dependencies) is not { } file)
            return ExitCode.NotAProgram;
        _file = file with { Lines = [.. file.Lines, .. PythonListing.Lines(file.Image)] };
        _host.Arguments = IsPython ? [path, .. arguments] : arguments;
        Restart();
        while (console.ReadCommand() is { } line)
        {
            string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            if (words.Length == 0 || Named(words[0]) is not { } name)
                continue;
            if (name == "quit")
                break;
            Perform(name, words.AsSpan(1));
        }
        return ExitCode.Ok;
    }

    private bool IsPython => _file.Image.Version == Vm.Isa.InstructionSet.ValueVersion;

    private void Restart()
    {
        _machine = Machine.Create(_file.Image);
        Print(Next());
    }

    /// <summary>Returns the command that a word uniquely abbreviates, or reports an error.</summary>
    private string? Named(string word)
    {
        string[] matches = [.. _commands.Select(c => c.Name).Where(n => n.StartsWith(word, StringComparison.Ordinal))];
        // `r` means registers, which is used more often than report or restart.
        if (matches.Length == 1 || word is "r" or "re")
            return matches[0];
        string? near = Spelling.Nearest(word, _commands.Select(command => command.Name));
        PrintError(
            matches.Length > 1
                ? $"`{word}` may be {string.Join(" or ", matches)}"
                : $"`{word}` is not a command; " + (near is null ? "`help` lists them" : $"did you mean {near}?")
        );
        return null;
    }

    private void Perform(string name, ReadOnlySpan<string> words)
    {
        switch (name)
        {
            case "step":
                Step(words);
                break;
            case "continue":
                Continue();
                break;
            case "break" when words.IsEmpty:
                Print(Breakpoints());
                break;
            case "break":
                Break(words[0]);
                break;
            case "delete":
                Delete(words);
                break;
            case "list":
                _output.Write(
                    PythonListing.Of(_file.Image, _machine.ProgramCounter, _debugger.Breakpoints)
                        ?? _debugger.Listing(_machine, _file.Symbols)
                );
                break;
            case "report" when IsPython:
                Print(PythonTraceback.Of(_machine)?.TrimEnd() ?? Next());
                PrintVariables();
                break;
            case "registers" when IsPython:
                PrintVariables();
                break;
            case "registers" when _machine is AssemblyMachine assembly:
                _output.Write(CrashReport.RegisterText(assembly.Registers, assembly.FloatRegisters));
                break;
            case "trace":
                foreach (TraceEntry entry in _debugger.Trace)
                    Print(entry.ToText());
                break;
            case "report":
                _output.Write(CrashReport.Of(_machine, [], _file.Lines).ToText());
                break;
            case "restart":
                Restart();
                break;
            case "help":
                foreach ((_, string use, string meaning) in _commands)
                    Print($"  {use, -14} {meaning}");
                break;
        }
    }

    private void Step(ReadOnlySpan<string> words)
    {
        int count = 1;
        if (!words.IsEmpty && (!int.TryParse(words[0], CultureInfo.InvariantCulture, out count) || count < 1))
        {
            PrintError($"`{words[0]}` is not a number of instructions; use `step 10`");
            return;
        }
        Drive(interrupted =>
        {
            for (; count > 0 && !_machine.State.Ended; count--)
            {
                Serve(interrupted);
                _debugger.Step(_machine, _effects);
            }
            Serve(interrupted);
        });
    }

    private void Continue() =>
        Drive(interrupted =>
        {
            RunResult result;
            do
            {
                Serve(interrupted);
                result = _debugger.Run(_machine, _machine.Limits.SliceFuel, _effects);
            } while (!result.Ended && result.Stop != Stop.Breakpoint);
        });

    /// <summary>Shows the program's output, and completes its pending request, if it has one.</summary>
    private void Serve(CancellationToken interrupted)
    {
        interrupted.ThrowIfCancellationRequested();
        _host.Perform(_effects);
        _host.Serve(_machine, interrupted);
    }

    private void Drive(Action<CancellationToken> run)
    {
        if (_machine.State.Ended)
        {
            PrintError($"the program {_machine.State.ToText()}; `restart` runs it again");
            return;
        }
        try
        {
            run(console.BeginWork());
        }
        catch (OperationCanceledException)
        {
            // The program stays where Ctrl+C has stopped it.
        }
        _host.Perform(_effects);
        _host.FreshLine();
        if (PythonTraceback.Of(_machine) is { } traceback)
            _output.Write(traceback);
        else if (_machine.State.Stop == Stop.Crashed)
            _output.Write(CrashReport.Of(_machine, [], _file.Lines).ToText());
        else
            Print(_machine.State.Ended ? $"The program {_machine.State.ToText()}." : Next());
    }

    private void Break(string where)
    {
        if (AddressOf(where) is not { } address)
            return;
        if (_debugger.AddBreakpoint(_machine, address))
            Print($"Stops before {At(address)}.");
        else if (_debugger.Breakpoints.Contains(address))
            PrintError($"there is a breakpoint at {address} already");
        else
            PrintError($"no instruction starts at {address}; `list` shows the addresses");
    }

    private void Delete(ReadOnlySpan<string> words)
    {
        if (words.IsEmpty)
            PrintError("specify a breakpoint; `break` lists them");
        else if (AddressOf(words[0]) is { } address && !_debugger.RemoveBreakpoint(address))
            PrintError($"there is no breakpoint at {address}; `break` lists them");
    }

    private int? AddressOf(string where)
    {
        if (int.TryParse(where, NumberStyles.None, CultureInfo.InvariantCulture, out int address))
            return address;
        (string Name, int Address)[] labels =
        [
            .. _file.Symbols.Symbols.Where(s => s.Kind == SymbolKind.Code).Select(s => (s.Name, (int)s.Value)),
            .. PythonListing.Labels(_file.Image),
            .. _file.Lines.Select(line => ($"{Path.GetFileName(line.File)}:{line.Line}", line.Address)),
        ];
        string name = where.TrimStart('@');
        if (Array.FindIndex(labels, label => label.Name == name) is >= 0 and var found)
            return labels[found].Address;
        string? near = Spelling.Nearest(name, labels.Select(label => label.Name));
        PrintError($"`{where}` is neither an address nor a label" + (near is null ? "" : $"; did you mean {near}?"));
        return null;
    }

    private string Breakpoints() =>
        _debugger.Breakpoints.Count == 0 ? "No breakpoints." : string.Join('\n', _debugger.Breakpoints.Select(At));

    private string Next() => At(_machine.ProgramCounter);

    private string At(int address)
    {
        SourceLine? line = _file.Lines.Where(l => l.Address == address).Select(l => (SourceLine?)l).FirstOrDefault();
        string position = line is { } known ? $"  ({known.File}:{known.Line})" : "";
        return $"{address}: {Disassembler.ToText(_machine.Image, address)}{position}";
    }

    private void PrintVariables()
    {
        foreach ((string name, string value) in PythonLocation.Variables((PythonMachine)_machine))
            Print($"  {name} = {value}");
    }

    private void Print(string text) => _output.WriteLine(text);

    private void PrintError(string text)
    {
        _output.Flush();
        _host.Errors.WriteLine(text);
    }
}
