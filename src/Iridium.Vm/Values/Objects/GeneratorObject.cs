namespace Iridium.Vm.Values;

/// <summary>A generator, coroutine or asynchronous generator: a call suspended between two instructions.</summary>
internal sealed class GeneratorObject : HeapObject
{
    /// <summary>
    /// The identity of a generator that was passed directly to a loop, so the program has no reference to it.
    /// </summary>
    internal const int Anonymous = -1;

    internal FunctionBody Body;

    /// <summary>The frame's registers. Dead ones can hold anything, and so can all while the generator runs.</summary>
    internal Value[] Registers;

    /// <summary>The instruction to resume at, relative to the function.</summary>
    internal int Instruction;

    /// <summary>Whether the generator has started. Before that, it cannot receive a sent value.</summary>
    internal bool HasStarted;

    internal GeneratorObject(FunctionBody body, Value[] registers)
        : base(body.GeneratorType)
    {
        Body = body;
        Registers = registers;
    }

    /// <summary>The instruction to resume at.</summary>
    internal unsafe Op* Position =>
        (uint)Instruction < (uint)Body.Length ? Body.Start + Instruction : ThrowOutsideBody();

    /// <summary>
    /// The type of the library's generators that implement a native iterator of CPython, unless they are given a more
    /// specific one.
    /// </summary>
    internal static ClassObject IteratorType { get; } = new("iterator", "itertools", Classes.Object);

    public bool IsRunning;

    public bool IsCompleted;

    /// <summary>The exception that the generator was handling when it yielded.</summary>
    internal ExceptionObject? Handled;

    /// <summary>What a suspended generator awaits or delegates to; otherwise None.</summary>
    internal unsafe Value Awaited =>
        HasStarted && !IsCompleted && !IsRunning && *Position is { Plain: Isa.Opcode.Delegate, B: var inner }
            ? Registers[inner / Op.Bytes]
            : Value.None;

    internal bool IsCoroutine => Class == Classes.Coroutine;

    /// <summary>Whether this is an asynchronous generator, which both yields and awaits.</summary>
    internal bool IsAsynchronous => Class == Classes.AsyncGenerator;

    /// <summary>
    /// Whether this implements a built-in iterator such as <c>map</c>, which has no <c>send</c> or <c>throw</c>.
    /// </summary>
    internal bool ActsAsIterator =>
        Class != Classes.Coroutine && Class != Classes.Generator && Class != Classes.AsyncGenerator;

    /// <summary>The term for this object in error messages.</summary>
    [Bounded("It is one of three literals.")]
    internal string Noun =>
        IsCoroutine ? "coroutine"
        : IsAsynchronous ? "async generator"
        : "generator";

    internal override long Size => 136 + 16 * Registers.Length;

    /// <summary>Releases the generator's state after it returns or raises.</summary>
    internal void End()
    {
        IsCompleted = true;
        IsRunning = false;
        Registers = [];
        Handled = null;
    }

    internal override void Visit(IFieldVisitor fields)
    {
        ((ObjectVisitor)fields).Visit(ref Body);
        fields.Visit(ref IsRunning);
        fields.Visit(ref IsCompleted);
        fields.Visit(ref Handled);
        fields.Visit(ref HasStarted);
        fields.Visit(ref Instruction);
        // While the generator runs, its registers are in a frame.
        if (!fields.IsReading && !IsCompleted)
        {
            if (IsRunning && !Generators.IsResumable(((ObjectVisitor)fields).Machine, this))
                Registers = new Value[Registers.Length];
            else
                Body.ClearDead(Registers, Instruction);
        }
        fields.Visit(ref Registers!);
        if (!fields.IsReading)
            return;
        bool fitsBody =
            Registers is not null
            && (IsCompleted || Registers.Length == Body.Registers && (uint)Instruction < (uint)Body.Code.Length);
        if (!fitsBody)
            throw new InvalidCastException("A generator's frame does not match its function.");
    }

    private static unsafe Op* ThrowOutsideBody() =>
        throw new Execution.HostFailureException(
            "A generator is suspended outside its function. This is a bug in Iridium; please report it."
        );

    /// <remarks>Module 1 is the prelude.</remarks>
    internal static ClassObject TypeFor(FunctionCode code, ModuleCode module) =>
        code.IsCoroutine
            ? code.IsGenerator
                ? Classes.AsyncGenerator
                : Classes.Coroutine
            : module.IsLibrary && (code.Module == 1 || module.Name == "itertools")
                ? IteratorType
                : Classes.Generator;
}
