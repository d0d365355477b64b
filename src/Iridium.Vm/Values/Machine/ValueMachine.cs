using System.Runtime.CompilerServices;
using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// The state of a running version 2 image: frames, registers and globals. Between instructions, no state is held
/// anywhere else. <see cref="ValueInterpreter"/> executes common instructions inline and calls this class for the rest.
/// </summary>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// Spare registers above each frame, for the defaults of native functions and the arguments of slow-path calls.
    /// </summary>
    internal const int Margin = 300;

    /// <summary>
    /// The registers of a new machine. Most programs are small and many are in memory at once (benchmark `million`).
    /// </summary>
    private const int InitialStack = 32;

    /// <summary>The maximum number of registers across all frames.</summary>
    internal const int MaxStack = 256 * MaxRecursion;

    internal Op* Next;
    internal long Budget;
    internal int Base;
    internal int Depth;
    internal Value[] Stack;

    /// <summary>
    /// Below this depth, pushing a frame needs no checks: there is room and the recursion limit allows it.
    /// </summary>
    internal int PlainFrames = 32;

    /// <summary>
    /// The iterator of a loop that has ended, for the next loop. Iterators are among the most frequent allocations.
    /// </summary>
    internal IteratorObject? SpareIterator;

    internal Frame[] Frames;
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
    internal readonly MemberLookup Members;
    internal readonly AttributeAccess Attributes;
    internal readonly FunctionBinder Binder;
    internal readonly InlineCacheFiller CacheFiller;
    internal readonly ModuleTable Modules;
    internal readonly Introspector Introspection;
    internal readonly CodeLoader Loader;
    internal readonly Unwinder Exceptions;
    internal readonly PreludeFunctions Prelude;
    internal readonly HeapMarks Marks;

    private readonly Limits _limits;
    internal readonly LibraryIndex LibraryIndex;
    private ReturnKind _replyKind;

    [Bounded("The image decides the lengths of the arrays.")]
    internal ValueMachine(ProgramCode program, Limits limits, int seed = 0)
    {
        Members = new MemberLookup(this);
        Attributes = new AttributeAccess(this);
        Binder = new FunctionBinder(this);
        CacheFiller = new InlineCacheFiller(this);
        Modules = new ModuleTable(this);
        Introspection = new Introspector(this);
        Loader = new CodeLoader(this);
        Exceptions = new Unwinder(this);
        Prelude = new PreludeFunctions(this);
        Marks = new HeapMarks(this);
        Program = program;
        _limits = limits;
        Meter = new Meter(limits.HeapBytes, seed, limits.InstructionFuel);
        Stack = new Value[InitialStack + Margin];
        Frames = new Frame[PlainFrames];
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
        BeginTopLevelCode();
    }

    internal ILibrary Library => Program.Library;

    /// <summary>The meter that tracks the program's memory.</summary>
    public Meter Meter { get; private set; }

    internal ProgramCode Program { get; set; }

    /// <summary>The library's per-program objects by name, or null if there are none.</summary>
    internal DictObject? Singletons;

    /// <summary>
    /// The one of the <see cref="Singletons"/> that is dropped whenever memory is counted. Unlike other caches it is
    /// part of the program's state, so a price may depend on it.
    /// </summary>
    internal const string CacheName = "<cache>";

    internal Value AddSingleton(string name, Value item)
    {
        (Singletons ??= new DictObject(Meter)).Set(Meter, name, item);
        return item;
    }

    /// <summary>
    /// The reason that the machine stopped, or <see cref="Execution.Stop.OutOfFuel"/> while it can run.
    /// </summary>
    internal Execution.Stop Stopped { get; set; }

    /// <summary>Which limit ended the program.</summary>
    internal Fault Fault { get; private set; }

    internal void End(Fault fault)
    {
        Fault = fault;
        Stopped = Execution.Stop.Crashed;
        // The limit might have aborted a native function that had already set its outcome.
        Outcome = NativeOutcome.Nothing;
        Binder.ReleaseArguments();
    }

    /// <summary>The effects of the current slice.</summary>
    internal List<VmEffect> Effects { get; set; } = [];

    /// <summary>UTF-8 bytes printed so far.</summary>
    internal long Output { get; set; }

    /// <summary>The result of the last call from the host.</summary>
    internal Value Result { get; set; }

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
        Invoke(ReturnKind.End, callee, arguments, keywords);
    }

    /// <summary>Drops what keeps uncounted objects alive, and returns the bytes of the live ones.</summary>
    private long Recount()
    {
        ChargeForFrames();
        ClearDeadSlots();
        ReleaseOutcome();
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
    [Amortized("Pushing each frame has cost a call.")]
    private void LeaveFrames()
    {
        while (Depth > 0)
        {
            Frames[Depth].Generator?.End();
            // An aborted import must run again, because its module is incomplete.
            if (Function.Code.Module > 1 && Program.Functions[Program.Modules[Function.Code.Module].Main] == Function)
                Modules.All[Function.Code.Module] = null;
            Pop();
        }
        HasPending = false;
    }

    /// <exception cref="InvalidOperationException">The reply does not match the pending request.</exception>
    internal void CheckReply(HostReply reply)
    {
        if (!(reply is FunctionReply.Failure && Request.Kind == HostRequestKind.Function))
            ValueOf(reply);
    }

    /// <summary>Delivers the host's reply to the waiting call.</summary>
    internal void Reply(HostReply reply)
    {
        Value value = reply is FunctionReply.Failure ? default : ValueOf(reply);
        Request = default;
        Stopped = Execution.Stop.OutOfFuel;
        if (reply is HostReply.Text line)
            Meter.Receive(StringBytes(line.Value.Length));
        if (reply is FunctionReply.Failure failure)
            Exceptions.Throw(failure.Exception);
        else
            Continue(Finish(_replyKind, value));
    }

    [Bounded("The host supplies the reply, and Reply counts its text.")]
    private Value ValueOf(HostReply reply) =>
        (Request.Kind, reply) switch
        {
            (HostRequestKind.Line, HostReply.Text { IsUnterminated: false } text) when Request.Index == 1 => text.Value
                + "\n",
            (HostRequestKind.Line or HostRequestKind.Argument, HostReply.Text text) => text.Value,
            (HostRequestKind.Line or HostRequestKind.Argument, HostReply.End) => Value.None,
            (HostRequestKind.Clock, HostReply.Milliseconds time) => time.Value,
            (HostRequestKind.Random, HostReply.Number number) => (long)number.Value,
            (HostRequestKind.Function, FunctionReply.Result result) => result.Value,
            _ => throw new InvalidOperationException($"{reply} is not a valid reply to {Request}."),
        };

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
            ThrowFrameChanged();
        IsInFastPath = true;
        if (Meter.Debt == 0 || Settle() > (long)(op + 1))
            return true;
        Next = op + 1;
        return false;
    }

    private static void ThrowFrameChanged() =>
        throw new Execution.HostFailureException(
            "An instruction does not match the current frame. This is a bug in Iridium; please report it."
        );

    /// <summary>Exceeding the output limit aborts the program, and none of the last string is written.</summary>
    [Amortized("The text was charged for when it was built, and the output limit bounds its repetition.")]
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

    [Amortized("Each effect has cost a call, and the host takes them after every slice.")]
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
}
