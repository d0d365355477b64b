using System.Collections.Immutable;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Interactive;
using Limits = Iridium.Vm.Isa.Limits;

namespace Iridium.Runtime.Prompt;

/// <summary>
/// The two machines behind a prompt, one for assembly and one for Python, with their compilers. This class prepares and
/// inspects them but never runs them, and must not be used while they execute.
/// </summary>
internal sealed class PromptMachines(Limits limits, Guid id)
{
    /// <summary>The file name of assembly that was typed, which can include no file.</summary>
    private const string TypedLine = "line";

    private readonly InteractiveProgram _assembly = new(limits, id: id);
    private InteractivePython? _python;
    private Machine? _current;

    // Created on demand, because many sessions use only assembly.
    private InteractivePython Python => _python ??= new InteractivePython(limits, id);

    /// <summary>Returns the undefined names whose members the source uses. They may be names of programs.</summary>
    public ImmutableArray<string> UnknownNames(PromptSource source) =>
        source is PromptSource.Typed typed && !IsAssembly(typed.Text) && IsComplete(typed)
            ? Python.UnknownNames(typed.Text)
            : [];

    /// <summary>
    /// Compiles the source and returns the machine to run, or <see langword="null"/> if there is nothing to run.
    /// </summary>
    /// <param name="programs">The names from <see cref="UnknownNames"/> that are programs.</param>
    /// <param name="outcome">The evaluation's final event if there is nothing to run.</param>
    public Machine? Prepare(PromptSource source, IEnumerable<string> programs, out PromptOutcome? outcome)
    {
        outcome = source switch
        {
            PromptSource.AssemblyFile file => AppendAssembly(file),
            _ when IsAssembly(source.Text) => AppendAssembly(
                new PromptSource.AssemblyFile(source.Text, TypedLine, [], [])
            ),
            _ => AppendPython((PromptSource.Typed)source, programs),
        };
        return outcome is null ? _current : null;
    }

    /// <summary>Returns the final event of the evaluation that has just stopped.</summary>
    /// <param name="crash">The runtime's crash report, if it made one.</param>
    public PromptOutcome.Ended Finish(CrashReport? crash)
    {
        Machine machine = _current!;
        RunResult result = machine.State;
        if (machine is AssemblyMachine)
            return new(result, result.Stop == Stop.Crashed ? (crash ?? CrashReport.Of(machine, [])).ToText() : null);
        // Reaching the end of Python source is not worth a message.
        if (result is { Stop: Stop.Halted, Code: 0 })
            result = result with { Stop = Stop.RanOff };
        return new(result, LimitTexts.Traceback(machine));
    }

    public VmView View(VmPart part)
    {
        AssemblyMachine machine = _assembly.Machine;
        return part switch
        {
            VmPart.Registers => new VmView.Registers(
                [.. machine.Registers],
                [.. machine.FloatRegisters],
                machine.ProgramCounter,
                machine.EqualFlag,
                machine.Remainder,
                machine.LoopCounter,
                machine.Stack.Length,
                machine.HeapBytes
            ),
            VmPart.Program => new VmView.Program(_assembly.Listing()),
            VmPart.Symbols => new VmView.Symbols(_assembly.Symbols.Symbols),
            VmPart.Variables => new VmView.Variables(_python?.Variables() ?? []),
            _ => throw new ArgumentOutOfRangeException(nameof(part), part, null),
        };
    }

    public void Clear(VmPart part)
    {
        switch (part)
        {
            case VmPart.Registers:
                _assembly.ClearRegisters();
                break;
            case VmPart.Program:
                _assembly.Clear();
                break;
            default:
                _assembly.Reset();
                _python = null;
                break;
        }
    }

    public ImmutableArray<string> Complete(string typed) => Python.Complete(typed);

    private static bool IsComplete(PromptSource.Typed typed) =>
        typed.IsComplete || InteractivePython.IsCompleteInput(typed.Text);

    private bool IsAssembly(string source) =>
        TypedLanguage.IsAssembly(source, word =>
            InteractivePython.IsPythonName(word) || _python?.HasVariable(word) == true
        );

    private PromptOutcome? AppendAssembly(PromptSource.AssemblyFile file)
    {
        SourceResolver resolve = (path, includedBy) =>
            file.Includes.FirstOrDefault(one => one.Path == path && one.IncludedBy == includedBy)?.Source;
        AppendResult appended = _assembly.Append(file.Text, file.Name, file.Name == TypedLine ? null : resolve);
        if (!appended.Succeeded)
            return new PromptOutcome.Rejected([.. appended.Diagnostics.Select(error => error.ToText())]);
        if (!appended.IsReady)
            return new PromptOutcome.Ended(new RunResult(Stop.RanOff, Fault.None, 0, 0), null);
        _current = _assembly.Machine;
        return null;
    }

    private PromptOutcome? AppendPython(PromptSource.Typed typed, IEnumerable<string> programs)
    {
        if (!IsComplete(typed))
            return new PromptOutcome.Incomplete();
        ImmutableArray<SourceError> errors = Python.Append(typed.Text);
        if (!errors.IsEmpty)
            return new PromptOutcome.Rejected([.. errors.Select(error => error.ToText())]);
        foreach (string program in programs)
            Python.AddProgram(program);
        _current = Python.Machine;
        return null;
    }
}
