using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>The run-time data that the interpreter needs to call a function.</summary>
internal sealed unsafe class FunctionBody(int number, FunctionCode code)
{
    /// <summary>
    /// The argument count of a call that needs no binding: all positional, with nothing to collect. -1 if
    /// there is no such call or the function is not decoded yet.
    /// </summary>
    public int PlainArguments = -1;

    public readonly int Registers = code.Registers;

    /// <summary>The first register that holds no variable. A call does not clear the registers from here on.</summary>
    public readonly int Variables = Liveness.Variables(code).End;

    /// <summary>The first instruction. For a function of the prelude, it is null until the code is decoded.</summary>
    public Op* Start;

    /// <summary>The number of instructions.</summary>
    public readonly int Length = code.Length;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Contains(Op* op) => (nuint)op - (nuint)Start < (nuint)Length * Op.Bytes;

    /// <summary>The type of the object that a call creates, if this is a generator or coroutine.</summary>
    public ClassObject GeneratorType = null!;

    /// <summary>
    /// The number of instructions with which a class body binds a name. It is known once the code is decoded.
    /// </summary>
    public int NameAssignments { get; private set; }

    /// <summary>Null until the function is warm.</summary>
    public Tiering? Tiering;

    /// <summary>The JIT-compiled code, once the function is hot.</summary>
    public CompiledBody? Compiled;

    /// <summary>
    /// The compiled code if other compiled code can call it, or resume its generators, directly; otherwise null.
    /// </summary>
    public BodyCode? CallCode,
        ResumeCode;

    /// <summary>Whether compiled code can bind the arguments and push a frame.</summary>
    public bool AllowsDirectCalls => !MakesGenerator;

    /// <summary>Whether this is a generator that compiled code can resume.</summary>
    public bool AllowsDirectResumption => Code.IsGenerator && !Code.IsCoroutine;

    /// <summary>The approximate fuel used by this function and its callees.</summary>
    public long Heat;

    /// <summary>For tests: compiles every function on its first call, unless it is too long.</summary>
    internal static bool CompilesAll { get; set; }

    private volatile bool _isReady;

    /// <summary>The pinned instructions of a function of the prelude.</summary>
    private Op[]? _ops;

    private readonly int _positionalOnly = code.PositionalOnly;
    private readonly bool _takesRest = code.TakesRest;
    private readonly bool _takesKeywords = code.TakesKeywords;
    private Value[]? _names;
    private RegisterSet[]? _live;
    private byte[]? _kept;

    public int Number { get; } = number;

    public FunctionCode Code { get; } = code;

    public ProgramCode Program { get; private set; } = null!;

    /// <summary>The register of the first captured cell.</summary>
    public readonly int FirstCell = code.Parameters.Length;

    /// <summary>The number of parameters that can be passed by position.</summary>
    public readonly int Positional = code.Positional;

    /// <summary>Whether binding arguments is free and allocates nothing, because no stars collect them.</summary>
    public readonly bool BindsFreely = !code.TakesRest && !code.TakesKeywords;

    /// <summary>The parameters. They are known once the code is decoded.</summary>
    public ParameterList Parameters
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(_names, Positional, _positionalOnly, _takesRest, _takesKeywords);
    }

    public readonly bool MakesGenerator = code.IsGenerator || code.IsCoroutine;

    /// <summary>Whether the function has a name with the <see cref="Generators.ResumablePrefix"/>.</summary>
    public readonly bool MayRewind = code.Name.StartsWith(Generators.ResumablePrefix, StringComparison.Ordinal);

    /// <summary>The index of the function's first inline cache.</summary>
    public int FirstCache { get; set; }

    public void Place(ProgramCode program, Op* start)
    {
        Program = program;
        Start = start;
        GeneratorType = GeneratorObject.TypeFor(Code, program.Modules[Code.Module]);
    }

    /// <summary>Decodes the code if this is the first call.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Prepare()
    {
        if (!_isReady)
            Decode();
    }

    private void Decode()
    {
        lock (this)
        {
            if (_isReady)
                return;
            // A thread that ran out of memory here may have left the function without its entry in the program.
            if (Start is null || _ops is not null)
            {
                _ops ??= GC.AllocateArray<Op>(Length, pinned: true);
                Start = (Op*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_ops));
                Program.AddCalled(this);
            }
            var ops = new Span<Op>(Start, Code.Length);
            CodeDecoder.Decode(Program.BytesOf(Code), ops, FirstCache);
            foreach (ref Op op in ops)
                NameAssignments += op.Plain == Opcode.Setname ? 1 : 0;
            _names = [.. Code.Parameters.Select(name => (Value)name)];
            _live = Liveness.Of(this);
            if (MakesGenerator && _live is not null)
                _kept = CountKept(_live);
            Specializer.Specialize(ops, Program.Constants, _live, MayRewind);
            _isReady = true;
            bool isPlain = Code.Parameters.Length == Code.Positional && !MakesGenerator;
            // Only now can a call take the fast path.
            Volatile.Write(ref PlainArguments, isPlain ? Code.Positional : -1);
            if (CompilesAll)
                Compile();
        }
    }

    /// <summary>For tests: compiles the function now and for all kinds of operands, unless it is too long.</summary>
    internal void Compile()
    {
        Prepare();
        if (Code.Length <= BodyCompiler.MaxInstructions)
            (Tiering ??= new Tiering(this)).Compile(isFinal: true, isWhole: true);
    }

    /// <summary>Begins to collect type feedback, unless the function cannot be compiled.</summary>
    public void StartTiering()
    {
        if (!_isReady || Code.Length > BodyCompiler.MaxLength)
            return;
        lock (this)
        {
            if (Tiering is not null)
                return;
            var tiering = new Tiering(this);
            Tiering = tiering;
            // Other threads might be running the function. One that sees a changed instruction must also see this.
            Interlocked.MemoryBarrier();
            tiering.Observe();
        }
    }

    /// <summary>Sets or removes the compiled code.</summary>
    public void Install(CompiledBody? compiled)
    {
        Volatile.Write(ref Compiled, compiled);
        CallCode = AllowsDirectCalls ? compiled?.Code : null;
        ResumeCode = AllowsDirectResumption ? compiled?.Code : null;
    }

    /// <summary>Whether a temporary register is live at an instruction.</summary>
    public bool IsLive(int instruction, int register) => _live is null || _live[instruction].Contains(register);

    /// <summary>Whether a temporary register is live while an instruction waits for its callee.</summary>
    public bool IsLive(int instruction, int register, ReturnKind waits)
    {
        Op* op = Start + instruction;
        // After an uncaught exception has been described, the instruction that raised it is the current one again.
        if (op->A != register * Op.Bytes || waits is ReturnKind.Report or ReturnKind.Exit)
            return IsLive(instruction, register);
        // During __init__, the callee's register holds the new object. Otherwise the callee is dead.
        return waits == ReturnKind.Construct || op->Plain != Opcode.Callv && IsLive(instruction, register);
    }

    /// <summary>
    /// Whether a generator that is suspended at an instruction needs a register. The item that it has yielded is
    /// usually dead.
    /// </summary>
    public bool IsKept(int instruction, int register) =>
        register < Variables
        || IsLive(instruction, register)
            && (
                Start[instruction].Plain != Opcode.Yield
                || Code.Handlers.Length > 0
                || IsLive(instruction + 1, register) && Start[instruction].A != register * Op.Bytes
            );

    /// <summary>
    /// Returns the number of leading registers that a generator suspended at an instruction must keep.
    /// </summary>
    public int KeptAt(int instruction) => _kept is null ? Registers : _kept[instruction];

    /// <summary>Unbinds the registers that a generator does not keep at an instruction.</summary>
    public void ClearDead(Value[] registers, int instruction)
    {
        for (int register = Variables; register < registers.Length; register++)
            if (!IsKept(instruction, register))
                registers[register] = default;
    }

    /// <summary>Returns the source position of an instruction.</summary>
    public CodePosition PositionOf(int instruction)
    {
        int count = Bisection.CountLeading(Code.Positions.Length, (Code.Positions, instruction), static (at, index) =>
            at.Positions[index].Instruction <= at.instruction
        );
        return count == 0 ? default : Code.Positions[count - 1];
    }

    private byte[] CountKept(RegisterSet[] live)
    {
        byte[] kept = new byte[Code.Length];
        for (int instruction = 0; instruction < kept.Length; instruction++)
        {
            int count = Math.Clamp(live[instruction].End, Variables, Registers);
            while (count > Variables && !IsKept(instruction, count - 1))
                count--;
            kept[instruction] = (byte)count;
        }
        return kept;
    }
}
