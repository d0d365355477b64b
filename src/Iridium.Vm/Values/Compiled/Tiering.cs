using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Moves a warm function between the interpreter and compiled code. The interpreter records the operands of each
/// instruction's next few executions, and the JIT compiles for those. Code that often meets other operands is
/// discarded, and the cycle repeats.
/// </summary>
/// <remarks>
/// Transitions replace <see cref="Op.Code"/> while other threads run the function. Every code has the same effect and
/// price, so it does not matter which one a thread sees.
/// </remarks>
internal sealed unsafe class Tiering
{
    private const byte ObservedExecutions = 24;

    /// <summary>The last compilation is for all kinds of operands, and is never discarded.</summary>
    private const int MaxCompilations = 8;

    private readonly FunctionBody _body;
    private readonly byte[] _codes;
    private readonly Feedback[] _feedback;
    private int _compilations;
    private int _isCompiling;

    public Tiering(FunctionBody body)
    {
        _body = body;
        _feedback = new Feedback[body.Code.Length];
        _codes = new byte[body.Code.Length];
        for (int index = 0; index < _codes.Length; index++)
            _codes[index] = body.Start[index].Code;
    }

    /// <summary>The number of instructions that have been recorded at least once.</summary>
    public int Observed { get; private set; }

    /// <summary>
    /// False while the function is being compiled or has compiled code, and once it has proved too large.
    /// </summary>
    public bool IsObserving => _isCompiling == 0;

    /// <summary>The operation that the decoder chose for an instruction.</summary>
    public byte CodeAt(int index) => _codes[index];

    /// <summary>Has the interpreter record the next executions of every instruction.</summary>
    public void Observe()
    {
        for (int index = 0; index < _codes.Length; index++)
        {
            _feedback[index].Remaining = ObservedExecutions;
            _body.Start[index].Code = Special.Observed;
        }
    }

    /// <summary>Records the operands of an instruction.</summary>
    /// <returns>All that the instruction has seen so far.</returns>
    public Seen Record(ValueMachine machine, Op* op)
    {
        int index = (int)(op - _body.Start);
        ref Feedback feedback = ref _feedback[index];
        if (feedback.Seen == 0)
            Observed++;
        feedback.Record(machine, op);
        if (op->Code == Special.Observed)
        {
            bool isLast = feedback.Remaining <= 1;
            feedback.Remaining--;
            if (isLast)
                op->Code = _codes[index];
        }
        return feedback.Seen;
    }

    /// <summary>Whether the caller must now schedule <see cref="Compile()"/>.</summary>
    public bool TryBeginCompiling()
    {
        if (Interlocked.Exchange(ref _isCompiling, 1) != 0)
            return false;
        if (Observed <= BodyCompiler.MaxInstructions && _body.Program.MayCompile(Observed))
            return true;
        RestoreCodes();
        return false;
    }

    /// <summary>
    /// Compiles the function. The interpreter then transfers to the compiled code at every entry point.
    /// </summary>
    public void Compile() => Compile(isFinal: ++_compilations == MaxCompilations);

    /// <param name="isFinal">Whether to compile for operands that have not been seen, too.</param>
    /// <param name="isWhole">
    /// Whether that includes instructions that have never run, which no fuel has paid for.
    /// </param>
    public void Compile(bool isFinal, bool isWhole = false)
    {
        _isCompiling = 1;
        Feedback[] feedback = [.. _feedback];
        foreach (ref Feedback one in feedback.AsSpan())
            if (isFinal && (isWhole || one.Seen != 0))
                one.Seen = Seen.Everything;
        _body.Install(new CompiledBody(_body, this, feedback, mayBeDiscarded: !isFinal));
        RestoreCodes();
        for (int index = 0; index < _codes.Length; index++)
        {
            Op* op = _body.Start + index;
            if (op->Plain is Opcode.Jump or Opcode.Jumpf or Opcode.Jumpt && op->D < 0)
                (op + (op->D / Op.Bytes))->Code = Special.Compiled;
            if (op->Plain is Opcode.Callv or Opcode.Callx or Opcode.Yield && index + 1 < _codes.Length)
                op[1].Code = Special.Compiled;
            if (op->Plain == Opcode.Delegate)
                op->Code = Special.Compiled;
        }
        foreach (HandlerRange range in _body.Code.Handlers)
            _body.Start[range.Handler].Code = Special.Compiled;
        _body.Start->Code = Special.Compiled;
    }

    /// <summary>
    /// Returns the function to the interpreter. Calls that are running compiled code continue with it until their slice
    /// ends.
    /// </summary>
    public void Discard()
    {
        _body.Install(null);
        _body.Heat = 0;
        Observe();
        Volatile.Write(ref _isCompiling, 0);
    }

    private void RestoreCodes()
    {
        for (int index = 0; index < _codes.Length; index++)
            _body.Start[index].Code = _codes[index];
    }
}
