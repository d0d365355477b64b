using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Interactive;

/// <summary>
/// The program behind an assembly REPL. Each line is appended to the earlier ones and runs on the same machine. Code
/// starts at address 0, sections are optional, earlier labels and constants are visible, and names can be redeclared.
/// After adding a line, run <see cref="Machine"/> in slices until it stops. A line normally ends by running past the
/// last instruction. The cost of adding a line does not depend on the program's length.
/// </summary>
/// <remarks>
/// Registers, stack and heap carry over between lines. A crash empties the stack, and also the heap if it was full. A
/// complete program, which has both sections, starts on a reset machine as if it ran alone.
/// </remarks>
internal sealed class InteractiveProgram
{
    private readonly AssemblerOptions _options;
    private ArrayBufferWriter<byte> _code = new();
    private ArrayBufferWriter<byte> _data = new();
    private Scope _names = NoNames();
    private SymbolTable? _symbols;
    private DecodedProgram _decoded = NoCode();

    /// <summary>Creates an empty program.</summary>
    /// <param name="include">Resolves <c>.include</c>. If null, that directive is an error.</param>
    /// <param name="id">The machine's identifier in events.</param>
    public InteractiveProgram(Limits? limits = null, SourceResolver? include = null, Guid id = default)
    {
        _options = new AssemblerOptions { Limits = limits ?? Limits.Default, Include = include };
        Machine = new AssemblyMachine(_decoded, TakeImage, _options.Limits) { Id = id };
    }

    /// <summary>
    /// The machine that runs every line. Adding a line while another is running abandons the running one.
    /// </summary>
    public AssemblyMachine Machine { get; }

    /// <summary>The labels and constants declared so far.</summary>
    public SymbolTable Symbols => _symbols ??= _names.ToTable();

    /// <summary>The code assembled so far.</summary>
    public ReadOnlyMemory<byte> Code => _code.WrittenMemory;

    /// <summary>
    /// Adds a line, or a complete source with sections, and moves the machine to its first instruction.
    /// </summary>
    /// <param name="include">Resolves includes for this source instead of the default resolver.</param>
    public AppendResult Append(string source, string fileName = "line", SourceResolver? include = null)
    {
        int address = _code.WrittenCount;
        AssemblerOptions options = _options with { Include = include ?? _options.Include };
        var start = new AssemblyStart(_names, _data.WrittenCount, address);
        AssemblyRun run = Assembler.Continue(source, fileName, options, start);
        ImmutableArray<Diagnostic> diagnostics = run.SortedDiagnostics();
        if (!diagnostics.IsEmpty)
            return new AppendResult(diagnostics, 0);
        _names.Adopt(run.Names);
        _symbols = null;
        _code.Write(run.Code);
        _data.Write(run.Data);
        MemoryMarshal.TryGetArray(_data.WrittenMemory, out ArraySegment<byte> data);
        _decoded.SetData(data);
        Decoder.Append(_decoded, run.Code, InstructionSet.NewestVersion);
        if (run.HasBothSections && run.Code.Length > 0)
            Machine.Reset();
        else
            RecoverFromCrash();
        Machine.Start(_decoded, address);
        return new AppendResult([], run.Code.Length);
    }

    /// <summary>Clears the code, data, symbols, stack and heap. Registers keep their values.</summary>
    public void Clear()
    {
        _code = new();
        _data = new();
        _names = NoNames();
        _symbols = null;
        _decoded = NoCode();
        Machine.ClearMemory();
        Machine.Start(_decoded, 0);
    }

    /// <summary>Clears the machine's registers and keeps the program.</summary>
    public void ClearRegisters() => Machine.ClearRegisters();

    /// <summary>Clears the program and resets the machine.</summary>
    public void Reset()
    {
        Clear();
        Machine.Reset();
    }

    /// <summary>Returns a listing with one instruction and its address per line.</summary>
    public string Listing() => Disassembler.Listing(Machine.Image, Symbols, marked: null);

    private static Scope NoNames() => new(new DiagnosticList()) { CodeStart = 0 };

    private static DecodedProgram NoCode()
    {
        var program = new DecodedProgram(codeStart: 0, data: []) { Grows = true };
        program.Grow(0);
        return program;
    }

    private VerifiedImage TakeImage() =>
        VerifiedImage.FromCode(_code.WrittenSpan, _data.WrittenSpan, InstructionSet.NewestVersion);

    /// <summary>Frees what a crashed line filled up, so that the next line does not crash too.</summary>
    private void RecoverFromCrash()
    {
        if (Machine.State.Fault == Fault.HeapLimit)
            Machine.ClearMemory();
        else if (Machine.State.Stop == Stop.Crashed)
            Machine.ClearStack();
    }
}
