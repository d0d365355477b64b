using System.Runtime.CompilerServices;
using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// A running version 2 image: its position, fuel and globals, and the parts that hold the rest of its state. Between
/// instructions, no state is held anywhere else. <see cref="ValueInterpreter"/> executes common instructions inline,
/// and calls <see cref="Dispatcher"/> for the rest.
/// </summary>
internal sealed unsafe class ValueMachine
{
    /// <summary>Sizes of objects that do not report their own, calibrated against the garbage collector.</summary>
    internal const long IteratorBytes = 72,
        FunctionBytes = 120;

    /// <summary>The maximum length of a string in UTF-16 code units.</summary>
    internal const int MaxStringLength = (1 << 30) - 64;

    /// <summary>
    /// A call from native code to native code uses as much stack as several levels of a nested structure.
    /// </summary>
    internal const int LevelsOfCall = 5;

    /// <summary>
    /// The one of the <see cref="Singletons"/> that is dropped whenever memory is counted. Unlike other caches it is
    /// part of the program's state, so a price may depend on it.
    /// </summary>
    internal const string CacheName = "<cache>";

    /// <summary>
    /// The parameter of compiled top-level code that holds its global namespace. Every function of the unit captures it
    /// as its first cell.
    /// </summary>
    internal const string GlobalsVariable = ".globals";

    /// <summary>The second parameter of compiled top-level code, which holds its local namespace.</summary>
    internal const string LocalsVariable = ".locals";

    internal const int LocalsRegister = 1;

    /// <summary>The current instruction.</summary>
    internal Op* Next;

    /// <summary>The address at which the slice's fuel would run out, if no instruction jumped.</summary>
    internal long Budget;

    /// <summary>
    /// The iterator of a loop that has ended, for the next loop. Iterators are among the most frequent allocations.
    /// </summary>
    internal IteratorObject? SpareIterator;

    internal Value[] Globals;
    internal Value[] Constants;
    internal Value[] BuiltIns;
    internal InlineCache[][] Caches;

    // The shapes of plain built-in objects. Instances of subclasses can behave differently.
    internal readonly Shape StringShape = Classes.Str.EmptyShape;
    internal readonly Shape ListShape = Classes.List.EmptyShape;
    internal readonly Shape TupleShape = Classes.Tuple.EmptyShape;
    internal readonly Shape DictShape = Classes.Dict.EmptyShape;
    internal readonly Shape RecordShape = Classes.Record.EmptyShape;

    // The parts that have state and rules of their own.
    internal CallStack Stack;
    internal Continuation Continuation = new();
    internal DeadRegisters DeadRegisters;
    internal readonly MemberLookup Members;
    internal readonly AttributeAccess Attributes;
    internal readonly InlineCacheFiller CacheFiller;
    internal readonly ModuleTable Modules;
    internal readonly Introspector Introspection;
    internal readonly CodeLoader Loader;
    internal readonly Unwinder Exceptions;
    internal readonly PreludeFunctions Prelude;
    internal readonly HeapMarks Marks;

    private readonly Limits _limits;
    internal readonly LibraryIndex LibraryIndex;

    /// <summary>The part of the backstop that looks for memory which is kept without a charge.</summary>
    internal RetentionAudit Audit;

    /// <summary>The library's per-program objects by name, or null if there are none.</summary>
    internal DictObject? Singletons;

    /// <summary>The function that compiled code has most recently had to interpret, or null.</summary>
    internal Op* Missed;

    /// <summary>
    /// The fuel of calls that have ended since <see cref="HotBodies"/> took a sample. Only the choice of engine depends
    /// on it.
    /// </summary>
    internal long UnsampledFuel;

    /// <summary>
    /// Whether an engine is running its own code. It then enters and leaves functions without updating
    /// <see cref="Next"/>, so an exception could not be matched with a handler, or with the registers of the current
    /// frame. No fast path may throw.
    /// </summary>
    internal bool IsInFastPath;

    /// <summary>The calls of native functions so far. It is not part of a snapshot.</summary>
    internal uint NativeCallCount;

    [Bounded("The image decides the lengths of the arrays.")]
    internal ValueMachine(ProgramCode program, Limits limits, int seed = 0)
    {
        Members = new MemberLookup(this);
        Attributes = new AttributeAccess(this);
        CacheFiller = new InlineCacheFiller(this);
        Modules = new ModuleTable(this);
        Introspection = new Introspector(this);
        Loader = new CodeLoader(this);
        Exceptions = new Unwinder(this);
        Prelude = new PreludeFunctions(this);
        Marks = new HeapMarks(this);
        Program = program;
        _limits = limits;
        Meter = new Meter(limits.HeapBytes, limits.InstructionFuel);
        Heap = new Heap(Meter, seed);
        Stack = new CallStack(limits.HeapBytes);
        Globals = new Value[program.Globals.Length];
        Constants = program.Constants;
        BuiltIns = program.BuiltIns;
        Caches = new InlineCache[(program.Caches >> InlineCache.PageBits) + 1][];
        Array.Fill(Caches, InlineCache.EmptyPage);
        Modules.All = new ModuleObject?[program.Modules.Length];
        LibraryIndex = LibraryIndex.Of(program.Library);
        Meter.Recount = Recount;
        Next = program.End;
        Modules.NameModule(0);
        HostControl.BeginTopLevelCode(this);
    }

    internal ILibrary Library => Program.Library;

    /// <summary>The meter that tracks the program's memory.</summary>
    public Meter Meter { get; internal set; }

    /// <summary>What the program's objects share. Its meter is <see cref="Meter"/>.</summary>
    internal Heap Heap { get; set; }

    internal ProgramCode Program { get; set; }

    /// <inheritdoc cref="Continuation.Outcome"/>
    internal NativeOutcome Outcome => Continuation.Outcome;

    /// <inheritdoc cref="Continuation.Request"/>
    internal HostRequest Request => Continuation.Request;

    /// <inheritdoc cref="CallStack.Register"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref Value Register(ushort distance) => ref Stack.Register(distance);

    /// <inheritdoc cref="CallStack.Registers"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Span<Value> Registers(ushort distance, int count) => Stack.Registers(distance, count);

    internal Value AddSingleton(string name, Value item)
    {
        (Singletons ??= new DictObject(Heap)).Set(Heap, name, item);
        return item;
    }

    /// <summary>
    /// The reason that the machine stopped, or <see cref="Execution.Stop.OutOfFuel"/> while it can run.
    /// </summary>
    internal Execution.Stop Stopped { get; set; }

    /// <summary>Which limit ended the program.</summary>
    internal Fault Fault { get; set; }

    internal void End(Fault fault)
    {
        Fault = fault;
        Stopped = Execution.Stop.Crashed;
        // The limit might have aborted a native function that had already set its outcome.
        Continuation.Outcome = NativeOutcome.Nothing;
    }

    /// <summary>The effects of the current slice.</summary>
    internal List<VmEffect> Effects { get; set; } = [];

    /// <summary>UTF-8 bytes printed so far.</summary>
    internal long Output;

    /// <summary>The result of the last call from the host.</summary>
    internal Value Result;

    /// <summary>The current function.</summary>
    internal FunctionBody Function => Program.FunctionAt(Next);

    /// <summary>
    /// Starts a call from the host: first the top-level code, later any callable. Run the machine afterwards.
    /// </summary>
    internal void Begin(Value callee, ReadOnlySpan<Value> arguments = default, DictObject? keywords = null)
    {
        LeaveFrames();
        Exceptions.Uncaught = null;
        Exceptions.Report = default;
        Exceptions.ExitCode = 0;
        Stopped = Execution.Stop.OutOfFuel;
        Calls.Invoke(this, ReturnKind.End, callee, arguments, keywords);
    }

    /// <summary>Returns the count with which the meter replaces its charges.</summary>
    private long Recount()
    {
        Heap.Caches.Drop();
        long live = CountLiveBytes();
        Audit.Reset();
        return live;
    }

    /// <summary>Drops what keeps uncounted objects alive, marks the live ones, and returns their bytes.</summary>
    internal long CountLiveBytes()
    {
        Meter.Work(2L * Stack.Depth);
        DeadRegisters.Clear(this);
        Continuation.Release();
        Members.InvalidateLookups();
        // The caches hold shapes and methods, and through them classes that the count does not reach.
        CacheFiller.DropInlineCaches();
        // No count includes these functions, so whatever a program may have attached to one must not outlive its
        // own references.
        Prelude.Clear();
        if (Singletons?.Find(CacheName) is >= 0 and var cache)
            Singletons.RemoveAt(Meter, cache);
        return MemoryCounter.Count(this);
    }

    /// <summary>Pops the frames that an uncaught exception left in place.</summary>
    internal void LeaveFrames()
    {
        while (Stack.Depth > 0)
        {
            Stack.Current.Generator?.End();
            // An aborted import must run again, because its module is incomplete.
            if (Function.Code.Module > 1 && Program.Functions[Program.Modules[Function.Code.Module].Main] == Function)
                Modules.All[Function.Code.Module] = null;
            Calls.Pop(this);
        }
        Continuation.HasPending = false;
    }

    /// <summary>Deducts the extra fuel that native code charged.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal long Settle()
    {
        if (Meter.Debt != 0)
            Budget -= Meter.TakeDebt() * Op.Bytes;
        return Budget;
    }

    /// <summary>
    /// Deducts the fuel for a completed instruction. If its extra work exhausted the fuel, the slice ends here, because
    /// the next jump might be far away. An instruction without extra work never ends a slice, because another engine
    /// might execute it without the machine.
    /// </summary>
    /// <returns>Whether the slice continues.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool SettleAfter(Op* op)
    {
        // An engine must never continue one function on the frame of another.
        if (Next != op)
            CallStack.ThrowFrameChanged();
        IsInFastPath = true;
        if (Meter.Debt == 0 || Settle() > (long)(op + 1))
            return true;
        Next = op + 1;
        return false;
    }

    /// <summary>Exceeding the output limit aborts the program, and none of the last string is written.</summary>
    internal void Print(string text, bool isError = false)
    {
        if (text.Length == 0)
            return;
        // .NET encodes a lone surrogate through a slow fallback.
        if (CodePoints.HasSurrogates(text))
            Meter.Work(text.Length / 2);
        Output += Encoding.UTF8.GetByteCount(text);
        if (Output > _limits.OutputBytes)
            throw new OutputLimitException();
        AddEffect(new VmEffect.Print(text) { IsError = isError });
        if (Output >= OutputEnd)
            EndSlice();
    }

    internal void Log(VmEffect.Log record) => AddEffect(record);

    [Bounded("Each effect has cost a call, and the host takes them after every slice.")]
    private void AddEffect(VmEffect effect) => Effects.Add(effect);

    /// <summary>Ends the slice at the next jump or call, so that the host can deliver the pending output.</summary>
    private void EndSlice()
    {
        long left = Math.Max(0, Budget - (long)Next);
        Withheld += left;
        Budget -= left;
    }

    /// <summary>Unused fuel that was withdrawn to end the slice early.</summary>
    internal long Withheld { get; set; }

    /// <summary>The output count at which the slice ends early.</summary>
    internal long OutputEnd { get; set; }

    /// <summary>The fuel that the current slice has been given so far.</summary>
    internal long Granted { get; set; }

    /// <summary>The fuel that the current slice has used.</summary>
    internal long SliceFuelUsed => Granted - (Budget + Withheld - (long)Next) / Op.Bytes + Meter.Debt;

    internal Value Raise(ErrorKind kind, ErrorText message) => Raise(NewError(kind, message.ToString()));

    /// <summary>A message may quote the program's data, so making it is charged here, for every caller.</summary>
    private ExceptionObject NewError(ErrorKind kind, string message)
    {
        Meter.Debt += 2 + message.Length / 8;
        return new ExceptionObject(Classes.Of(kind), message);
    }

    /// <summary>Ends a native function with an exception.</summary>
    internal Value Raise(ExceptionObject exception) => Continuation.Raise(exception);

    /// <summary>Ends a native function with a call, whose result becomes the function's own.</summary>
    internal Value Call(Value callee, params ReadOnlySpan<Value> arguments) =>
        Continuation.CallWith(callee, null, arguments);

    /// <summary>Like <see cref="Call"/>, for a function of the prelude. Unbound arguments become None.</summary>
    internal Value Defer(string prelude, params ReadOnlySpan<Value> arguments) =>
        Continuation.CallPrelude(Prelude.Get(prelude), arguments);

    /// <summary>Lets a function of the prelude complete the current instruction.</summary>
    internal bool CallPrelude(ReturnKind kind, string function, params ReadOnlySpan<Value> arguments) =>
        Calls.Invoke(this, kind, Prelude.Get(function), arguments);

    /// <summary>
    /// Routes a deferred call through a prelude function, so that the function can catch the call's exceptions.
    /// </summary>
    internal Value TryDeferred(string prelude, params ReadOnlySpan<Value> more) =>
        Continuation.WrapCall(Prelude.Get(prelude), more);

    /// <summary>Ends a native function with a request to the host, whose reply becomes the result.</summary>
    internal Value Ask(HostRequest request)
    {
        // The slice ends, and the host has to start another.
        Meter.Work(16);
        return Continuation.Ask(request);
    }

    /// <summary>
    /// The last unexpected .NET exception from native code, for diagnostics. The program sees a SystemError.
    /// </summary>
    internal Exception? NativeFault { get; set; }

    internal bool Throw(ErrorKind kind, ErrorText message) => Exceptions.Throw(NewError(kind, message.ToString()));

    /// <summary>Throws an exception whose field <c>name</c> says what was not found.</summary>
    internal bool ThrowForName(ErrorKind kind, string message, string name) =>
        Exceptions.Throw(With(new ExceptionObject(Classes.Of(kind), message), "name", name));

    internal bool ThrowMemory() => Exceptions.Throw(ExceptionObject.OutOfMemory());

    /// <summary>Whether the program has ended with a MemoryError that came from its memory limit.</summary>
    public bool IsOutOfMemory => Exceptions.Uncaught is { IsMemoryLimit: true };

    /// <summary>Whether an uncaught KeyboardInterrupt ended the program.</summary>
    public bool WasInterrupted => Exceptions.Uncaught?.Class == Classes.Of(ErrorKind.KeyboardInterrupt);

    /// <summary>
    /// Whether the program's own <c>sys.excepthook</c> has already reported the exception that ended it.
    /// </summary>
    public bool WasReportedByExceptHook =>
        Exceptions.Report.IsBound
        && Modules.Find("sys") is { } sys
        && Modules.GetVariable(sys, "excepthook") is { IsBound: true, IsNone: false } hook
        && !(hook.Ref is FunctionObject function && Program.Modules[function.Code.Module].IsLibrary);

    internal void Interrupt()
    {
        Continuation.Request = default;
        Continuation.HasPending = false;
        Stopped = Execution.Stop.OutOfFuel;
        Exceptions.Throw(new ExceptionObject(Classes.Of(ErrorKind.KeyboardInterrupt)));
    }

    /// <summary>
    /// Returns the function that an active frame runs, the index in it of its current instruction, and its generator if
    /// it has one.
    /// </summary>
    internal (FunctionBody Body, int Instruction, GeneratorObject? Generator) FrameAt(int depth)
    {
        Op* at = depth == Stack.Depth ? Next : Stack.Frames[depth + 1].Call;
        FunctionBody body = Program.FunctionAt(at);
        return (body, (int)(at - body.Start), Stack.Frames[depth].Generator);
    }

    /// <summary>The index in the image of the next instruction. Code that was loaded later counts as its end.</summary>
    internal int Instruction => Function.Code.Unit is null ? Program.IndexOf(Next) : Program.Length;

    internal static long StringBytes(long length) => 32 + 2 * length;

    internal Value BuiltIn(string name) =>
        LibraryIndex.FindBuiltIn(name) is { IsBound: true } value ? value : throw NoBuiltIn(name);

    private static ProgramError NoBuiltIn(string name) =>
        new(ErrorKind.SystemError, $"the library has no built-in '{name}'");

    /// <summary>Continues after the calling instruction rather than after the RETURN.</summary>
    internal bool Continue(bool done)
    {
        if (!done)
            return false;
        if (Stack.Depth == 0)
            CallStack.ThrowFrameChanged();
        Stack.Current.FirstMoved = 0;
        Next++;
        return false;
    }

    internal string NameOf(Op* op) => (string)Constants[op->D].Ref!;

    /// <summary>Jumps from <see cref="Next"/> to another instruction, charging only for the current one.</summary>
    internal void GoTo(Op* target)
    {
        Budget += (byte*)target - (byte*)Next - Op.Bytes;
        Next = target;
    }

    /// <summary>Returns a variable of the main module, or an unbound value.</summary>
    internal Value FindVariable(string name) => Modules.GetVariable(Modules.Main, name);

    internal void SetVariable(string name, Value value) => Modules.SetVariable(Modules.Main, name, value);

    /// <summary>
    /// Until the result is disposed, native code is charged to another heap, its outcome is dropped, and every
    /// identity reads as 0.
    /// </summary>
    internal Inspection Inspect(Heap payer) => new(this, payer);

    /// <summary>Attaches a detail field to an exception for its handler.</summary>
    internal ExceptionObject With(ExceptionObject exception, string name, Value detail)
    {
        (exception.Details ??= new DictObject(Heap)).Set(Heap, name, detail);
        return exception;
    }

    /// <summary>Whether the current function is user code.</summary>
    internal bool IsInUserCode => Stack.Depth > 0 && !Program.Modules[Function.Code.Module].IsLibrary;

    internal bool JumpFrom(Op* op)
    {
        GoTo((Op*)((byte*)op + op->D));
        return false;
    }

    /// <summary>
    /// Whether a value is the library's Python function of that qualified name, so that native code can do its work.
    /// </summary>
    internal bool IsLibraryFunction(Value value, string name) =>
        value.Ref is FunctionObject { Code: var code }
        && code.QualifiedName == name
        && Program.Modules[code.Module].IsLibrary;

    /// <summary>
    /// Looks for references to a deleted generator. Its allowance covers every search of a heap of several thousand
    /// objects.
    /// </summary>
    internal ReferenceSearch GeneratorSearch { get; } = new(allowance: 20_000);

    /// <summary>
    /// Looks for views of a buffer that is resized. Only a faulty program has one, so its allowance is small.
    /// </summary>
    internal ReferenceSearch ViewSearch { get; } = new(allowance: 50);

    internal bool IsLive(FunctionBody body, int depth, int instruction, int register) =>
        depth == Stack.Depth
            ? body.IsLive(instruction, register)
            : body.IsLive(instruction, register, Stack.Frames[depth + 1].Kind);

    /// <summary>The image that a snapshot was taken from, if this image extends it, as a query's image does.</summary>
    internal ProgramCode? Continues { get; set; }

    /// <summary>The image by whose numbers a snapshot refers to functions, instructions and variables.</summary>
    internal ProgramCode Numbering => (Continues ?? Program).Base;

    /// <summary>
    /// Whether the machine runs top-level code or a migration for an upgrade. It is not part of a snapshot.
    /// </summary>
    internal bool IsUpgrading { get; set; }

    /// <summary>
    /// Lets an upgrade see where code draws from a random generator, which needs no request to the host once it is
    /// seeded.
    /// </summary>
    internal Action<ValueMachine>? DrawingRandom { get; set; }

    /// <summary>Whether a call or top-level code has started and not ended.</summary>
    internal bool IsSuspended => Stack.Depth > 0 && Stopped is Execution.Stop.Waiting or Execution.Stop.OutOfFuel;

    /// <summary>
    /// Like <see cref="FindVariable"/>, but does not create the main module's object, which would change the next
    /// snapshot.
    /// </summary>
    internal Value PeekVariable(string name) =>
        Modules.GetVariable(
            Modules.All[Modules.MainNumber]
                ?? new ModuleObject(Program.Modules[Modules.MainNumber].Name, Modules.MainNumber),
            name
        );
}
