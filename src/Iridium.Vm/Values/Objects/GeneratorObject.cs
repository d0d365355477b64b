namespace Iridium.Vm.Values;

/// <summary>A generator, coroutine or asynchronous generator: a call that stands still between two of its instructions.</summary>
public sealed class GeneratorObject : HeapObject
{
    /// <summary>The identity of one that went straight into a loop: no program can name it, or ask for that.</summary>
    internal const int Anonymous = -1;

    internal FunctionBody Body;

    /// <summary>What its frame held when it last yielded; what is not needed any more may be anything.</summary>
    internal Value[] Registers;

    /// <summary>The instruction to go on with, counted in the function.</summary>
    internal int Instruction;

    /// <summary>Whether it has begun: what is sent to it before has no place to go.</summary>
    internal bool HasStarted;

    internal GeneratorObject(FunctionBody body, Value[] registers)
        : base(ClassFor(body.Code))
    {
        Body = body;
        Registers = registers;
    }

    public bool IsRunning { get; internal set; }

    public bool IsCompleted { get; internal set; }

    /// <summary>What an <c>except</c> of it was dealing with when it yielded.</summary>
    internal ExceptionObject? Handled { get; set; }

    internal bool IsCoroutine => Class == Classes.Coroutine;

    /// <summary>Whether it yields items and awaits others as well.</summary>
    internal bool IsAsynchronous => Class == Classes.AsyncGenerator;

    /// <summary>What errors call it.</summary>
    internal string Noun => IsCoroutine ? "coroutine" : IsAsynchronous ? "async generator" : "generator";

    internal override long Size => 136 + 16 * Registers.Length;

    /// <summary>It has returned or raised: it holds nothing any more.</summary>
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
        (bool isRunning, bool hasEnded, ExceptionObject? handled) = (IsRunning, IsCompleted, Handled);
        fields.Visit(ref isRunning);
        fields.Visit(ref hasEnded);
        fields.Visit(ref handled);
        (IsRunning, IsCompleted, Handled) = (isRunning, hasEnded, handled);
        fields.Visit(ref HasStarted);
        fields.Visit(ref Instruction);
        // While it runs its registers are those of a frame.
        if (!fields.IsReading)
            Registers = IsCompleted || IsRunning && !((ObjectVisitor)fields).Machine.IsResumable(this)
                ? new Value[Registers.Length] : Body.KeepLive(Registers, Instruction);
        fields.Visit(ref Registers!);
        if (fields.IsReading && (Registers is null || !IsCompleted
            && (Registers.Length != Body.Registers || (uint)Instruction >= (uint)Body.Code.Length)))
            throw new InvalidCastException("A generator has another frame than its function.");
    }

    private static ClassObject ClassFor(FunctionCode code) =>
        !code.IsCoroutine ? Classes.Generator : code.IsGenerator ? Classes.AsyncGenerator : Classes.Coroutine;
}
