using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>What the interpreter looks at when a function is called.</summary>
internal sealed unsafe class FunctionBody(int number, FunctionCode code)
{
    /// <summary>
    /// How many arguments a call needs that can begin at once: given by position, nothing to collect, nothing to capture. -1 if
    /// there is no such call, and before the first.
    /// </summary>
    public int PlainArguments = -1;

    public readonly int Registers = code.Registers;

    /// <summary>Registers from here on hold no variable: a call leaves in them what was there.</summary>
    public readonly int Variables = CountVariables(code);

    public Op* Start;

    /// <summary>Machine code, once it was worth it.</summary>
    public CompiledBody? Compiled;

    /// <summary>How much fuel was used here and in what it calls, roughly.</summary>
    public long Heat;

    /// <summary>Compiles each function when it is called first, as long as it is not too long: for tests.</summary>
    internal static bool CompilesAll { get; set; }

    private volatile bool _isReady;
    private RegisterSet[]? _live;
    private byte[]? _kept;

    public int Number { get; } = number;

    public FunctionCode Code { get; } = code;

    public ProgramCode Program { get; private set; } = null!;

    /// <summary>The register of the first captured cell.</summary>
    public int FirstCell => Code.Parameters.Length;

    public bool MakesGenerator => Code.IsGenerator || Code.IsCoroutine;

    /// <summary>Number of the first cache of its instructions.</summary>
    public int FirstCache { get; set; }

    public void Place(ProgramCode program)
    {
        Program = program;
        Start = program.Ops + Code.Start;
    }

    /// <summary>Decodes the code, if nobody has called the function yet.</summary>
    public void Prepare()
    {
        if (_isReady) return;
        lock (this)
        {
            if (_isReady) return;
            var ops = new Span<Op>(Start, Code.Length);
            CodeDecoder.Decode(Program.BytesOf(Code), ops, FirstCache);
            _live = Liveness.Of(this);
            if (MakesGenerator && _live is not null) _kept = CountKept(_live);
            Specializer.Specialize(ops, Program.Constants, _live);
            _isReady = true;
            bool isPlain = Code.Parameters.Length == Code.Positional && Code.Captures.Length == 0 && !MakesGenerator;
            // Only now may a call take the short way.
            Volatile.Write(ref PlainArguments, isPlain ? Code.Positional : -1);
            if (CompilesAll && Code.Length <= BodyCompiler.MaxInstructions) Compile();
        }
    }

    /// <summary>Compiles the function. From then on the interpreter goes on in that code wherever it may come in.</summary>
    public void Compile()
    {
        lock (this)
        {
            if (Compiled is not null || !_isReady) return;
            CompiledBody compiled = BodyCompiler.Compile(this);
            Program.Install(this, compiled);
            Volatile.Write(ref Compiled, compiled);
            // Other threads run the function meanwhile: whoever sees the marks below has to see the code as well.
            Interlocked.MemoryBarrierProcessWide();
            for (int index = 0; index < Code.Length; index++)
            {
                Op* op = Start + index;
                if (op->Plain is Opcode.Jump or Opcode.Jumpf or Opcode.Jumpt && op->D < 0) (op + (op->D / Op.Bytes))->Code = Special.Compiled;
                if (op->Plain is Opcode.Callv or Opcode.Callx or Opcode.Yield && index + 1 < Code.Length) op[1].Code = Special.Compiled;
            }
            foreach (HandlerRange range in Code.Handlers) Start[range.Handler].Code = Special.Compiled;
            Start->Code = Special.Compiled;
        }
    }

    /// <summary>Whether a register that is no variable holds something that is still needed at an instruction.</summary>
    public bool IsNeeded(int instruction, int register) => _live is null || _live[instruction].Contains(register);

    /// <summary>The same while the instruction waits for what it has called.</summary>
    public bool IsNeeded(int instruction, int register, ReturnKind waits)
    {
        Op* op = Start + instruction;
        if (op->A != register * Op.Bytes) return IsNeeded(instruction, register);
        // Where __init__ was called is the new object. Otherwise what was called is not needed any more.
        return waits == ReturnKind.Construct || op->Plain != Opcode.Callv && IsNeeded(instruction, register);
    }

    /// <summary>How many registers, from the first on, a generator has to keep that stands at an instruction.</summary>
    public int KeptAt(int instruction) => _kept is null ? Registers : _kept[instruction];

    /// <summary>A copy of registers in which what is not needed is unbound.</summary>
    public Value[] KeepLive(Value[] registers, int instruction)
    {
        Value[] kept = [.. registers];
        for (int register = Variables; register < kept.Length; register++)
            if (!IsNeeded(instruction, register)) kept[register] = default;
        return kept;
    }

    /// <summary>Where an instruction was written.</summary>
    public CodePosition PositionOf(int instruction)
    {
        (int low, int high) = (0, Code.Positions.Length);
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (Code.Positions[middle].Instruction > instruction) high = middle;
            else low = middle + 1;
        }
        return low == 0 ? default : Code.Positions[low - 1];
    }

    private byte[] CountKept(RegisterSet[] live)
    {
        byte[] kept = new byte[Code.Length];
        for (int instruction = 0; instruction < kept.Length; instruction++)
        {
            int count = Registers;
            while (count > Variables && !IsNeeded(instruction, count - 1)) count--;
            kept[instruction] = (byte)count;
        }
        return kept;
    }

    private static int CountVariables(FunctionCode code)
    {
        int count = code.Parameters.Length + code.Captures.Length;
        foreach ((_, byte register) in code.Variables) count = Math.Max(count, register + 1);
        return Math.Max(count, (code.Kind & FunctionKind.ClassBody) != 0 ? 1 : 0);
    }
}
