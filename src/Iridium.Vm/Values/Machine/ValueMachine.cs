using System.Runtime.CompilerServices;
using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// The state of one run of an image of version 2: frames, registers and globals. Between two instructions nothing else holds any of
/// it. <see cref="ValueInterpreter"/> runs the frequent instructions by itself and calls this class for all others.
/// </summary>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Registers that a frame has room for above its own, where natives get their defaults and slow calls their arguments.</summary>
    internal const int Margin = 300;

    /// <summary>Registers that all frames may have together.</summary>
    internal const int MaxStack = 256 * MaxRecursion;

    internal Op* Next;
    internal long Budget;
    internal int Base;
    internal int Depth;
    internal Value[] Stack;

    /// <summary>Below this depth a frame needs no questions: there is room, and the recursion limit allows it.</summary>
    internal int PlainFrames = 32;

    /// <summary>How many frames there may be for compiled code to call directly.</summary>
    internal int MaxDirectCallDepth;

    /// <summary>A function that compiled code had to leave for, since it was not compiled itself; null if there was none.</summary>
    internal Op* Missed;

    /// <summary>The fewest frames there were since compiled code last asked the machine for something.</summary>
    internal int Shallowest;

    internal Frame[] Frames;
    internal Value[] Globals;
    internal Value[] Constants;
    internal Value[] BuiltIns;
    internal InlineCache[][] Caches;

    // Shapes of plain built-in objects: those of classes that derive from them may behave otherwise.
    internal readonly Shape StringShape = Classes.Str.EmptyShape;
    internal readonly Shape ListShape = Classes.List.EmptyShape;
    internal readonly Shape TupleShape = Classes.Tuple.EmptyShape;
    internal readonly Shape DictShape = Classes.Dict.EmptyShape;
    internal readonly Shape RecordShape = Classes.Record.EmptyShape;

    private readonly Limits _limits;
    private readonly LibraryIndex _index;
    private ReturnKind _replyKind;

    internal ValueMachine(ProgramCode program, Limits limits, int seed = 0)
    {
        Program = program;
        _limits = limits;
        Meter = new Meter(limits.HeapBytes, seed) { HasOldHashes = IsFirstReleaseImage };
        Stack = new Value[512 + Margin];
        Frames = new Frame[PlainFrames];
        Globals = new Value[program.Globals.Length];
        Constants = program.Constants;
        BuiltIns = program.BuiltIns;
        Caches = new InlineCache[(program.Caches >> InlineCache.PageBits) + 1][];
        Array.Fill(Caches, InlineCache.EmptyPage);
        Modules = new ModuleObject?[program.Modules.Length];
        _index = LibraryIndex.Of(program.Library);
        Meter.Recount = () =>
        {
            ClearDeadSlots();
            InvalidateLookups();
            return MemoryCounter.Count(this);
        };
        Next = program.End;
        NameModule(0);
        BeginTopLevelCode();
    }

    public ILibrary Library => Program.Library;

    public Meter Meter { get; }

    internal ProgramCode Program { get; private set; }

    /// <summary>Objects of the library of which each program has one, by name; null while there are none.</summary>
    internal DictObject? Singletons;

    internal Value AddSingleton(string name, HeapObject item)
    {
        (Singletons ??= new DictObject(Meter)).Set(Meter, name, item);
        return item;
    }

    /// <summary>The modules that were imported, in the order of the image.</summary>
    internal ModuleObject?[] Modules { get; }

    /// <summary>Why the machine does not go on; <see cref="Execution.Stop.OutOfFuel"/> while it does.</summary>
    internal Execution.Stop Stopped { get; set; }

    /// <summary>Which limit ended the program.</summary>
    internal Fault Fault { get; private set; }

    internal void End(Fault fault)
    {
        Fault = fault;
        Stopped = Execution.Stop.Crashed;
    }

    /// <summary>What the program wishes in the slice that runs.</summary>
    internal List<VmEffect> Effects { get; set; } = [];

    /// <summary>UTF-8 bytes printed so far.</summary>
    internal long Output { get; set; }

    /// <summary>What the last call from the host returned.</summary>
    internal Value Result { get; private set; }

    /// <summary>The first register of the frame that runs.</summary>
    internal ref Value Window => ref Stack[Base];

    /// <summary>The function that runs.</summary>
    internal FunctionBody Function => Program.FunctionAt(Next);

    /// <summary>
    /// Calls something from outside of the program: at first its statements, later what the host likes. Run the machine then.
    /// </summary>
    internal void Begin(Value callee, ReadOnlySpan<Value> arguments = default, DictObject? keywords = null)
    {
        LeaveFrames();
        (Uncaught, Report, ExitCode, Stopped) = (null, default, 0, Execution.Stop.OutOfFuel);
        Invoke(ReturnKind.End, callee, arguments, keywords);
    }

    /// <summary>After an exception that nobody caught its frames are still there.</summary>
    private void LeaveFrames()
    {
        while (Depth > 0)
        {
            Frames[Depth].Generator?.End();
            Pop();
        }
        HasPending = false;
    }

    /// <summary>Gives the host's reply to the call that asked for it.</summary>
    /// <exception cref="InvalidOperationException">It answers another question.</exception>
    internal void Reply(HostReply reply)
    {
        if (reply is HostReply.Failure failure && Request.Kind == HostRequestKind.Function)
        {
            Request = default;
            Stopped = Execution.Stop.OutOfFuel;
            Throw(failure.Exception);
            return;
        }
        Value value = (Request.Kind, reply) switch
        {
            (HostRequestKind.Line, HostReply.Text { IsUnterminated: false } text) when Request.Index == 1 => text.Value + "\n",
            (HostRequestKind.Line or HostRequestKind.Argument, HostReply.Text text) => text.Value,
            (HostRequestKind.Line or HostRequestKind.Argument, HostReply.End) => Value.None,
            (HostRequestKind.Clock, HostReply.Milliseconds time) => time.Value,
            (HostRequestKind.Random, HostReply.Number number) => (long)number.Value,
            (HostRequestKind.Function, HostReply.Result result) => result.Value,
            _ => throw new InvalidOperationException($"{reply} does not answer {Request}."),
        };
        Request = default;
        Stopped = Execution.Stop.OutOfFuel;
        if (reply is HostReply.Text line) Meter.Receive(StringBytes(line.Value.Length));
        Continue(Finish(_replyKind, value));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool IsPlain(DictObject dict) => dict.Shape == DictShape || dict.Shape == RecordShape;

    /// <summary>Pays for work of native code that took longer than an instruction.</summary>
    internal long Settle()
    {
        if (Meter.Debt != 0)
        {
            Budget -= Meter.Debt * Op.Bytes;
            Meter.Debt = 0;
        }
        return Budget;
    }

    /// <summary>
    /// Pays for an instruction that is done. If its work took the last fuel the slice ends behind it: no jump may come for long.
    /// One that did no work never ends a slice, since another engine may have done it without the machine.
    /// </summary>
    /// <returns>Whether the slice goes on.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool SettleAfter(Op* op)
    {
        if (Meter.Debt == 0 || Settle() > (long)(op + 1)) return true;
        Next = op + 1;
        return false;
    }

    /// <summary>Output past the limit ends the program, and of the last text nothing is shown.</summary>
    internal void Print(string text, bool isError = false)
    {
        if (text.Length == 0) return;
        Output += Encoding.UTF8.GetByteCount(text);
        if (Output > _limits.OutputBytes) throw new OutputLimitException();
        Effects.Add(new VmEffect.Print(text) { IsError = isError });
        if (Output >= OutputEnd) EndSlice();
    }

    /// <summary>Lets the slice end at the next jump or call, so that the host can deliver what there is.</summary>
    private void EndSlice()
    {
        long left = Math.Max(0, Budget - (long)Next);
        Withheld += left;
        Budget -= left;
    }

    /// <summary>Fuel of the slice that was taken back before it was used.</summary>
    internal long Withheld { get; set; }

    /// <summary>Output at which a slice ends early.</summary>
    internal long OutputEnd { get; set; }
}
