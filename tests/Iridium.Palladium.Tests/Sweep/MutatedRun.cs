using System.Diagnostics;
using System.Numerics;
using System.Runtime.InteropServices;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>One run of a program with hostile values at some of its sites.</summary>
/// <param name="Entry">See <see cref="MutableProgram.Entries"/>.</param>
/// <param name="Size">The size of large values.</param>
/// <param name="Seeds">The seed of each varied site's random choices.</param>
internal sealed record Mutation(int Entry, int Size, IReadOnlyDictionary<int, int> Seeds);

/// <summary>Something that took more than it was charged.</summary>
/// <param name="Step">
/// The number of the instruction, from the first varied site on; -1 for the state of the heap at the end.
/// </param>
/// <param name="Subject">What went wrong in which function, without figures.</param>
/// <param name="Details">The figures.</param>
internal readonly record struct Finding(int Step, string Subject, string Details);

/// <summary>
/// Runs a mutation on a new machine, and compares each instruction's time and memory with its charge.
/// </summary>
internal sealed class MutatedRun
{
    private const long FuelBeforeVariation = 150_000,
        FuelAfterVariation = 1_500_000;
    private const int MaxSteps = 6000;

    /// <summary>An instruction's tolerances. Both are less than one pass over the largest values takes.</summary>
    private const long SlackBytes = 64 << 10,
        SlackNanoseconds = 120_000;

    /// <summary>
    /// The tolerance for a whole heap. It covers the machine's own tables, and what importing the library leaves
    /// uncharged.
    /// </summary>
    private const long HeapSlackBytes = 400 << 10;

    private static readonly Vm.Isa.Limits Limits = new()
    {
        HeapBytes = 64 << 20,
        InstructionFuel = FuelAfterVariation,
        OutputBytes = long.MaxValue / 2,
    };

    private readonly MutableProgram _program;
    private readonly Mutation _mutation;
    private readonly PythonMachine _machine;
    private readonly List<VmEffect> _effects = [];
    private readonly HashSet<int> _reached = [];
    private readonly Queue<Value> _recent = [];
    private readonly Stack<int> _varying = [];
    private Random _random = new(0);
    private bool _hasVaried;

    public MutatedRun(MutableProgram program, Mutation mutation, params ReadOnlySpan<NativeFunction> natives)
    {
        (_program, _mutation, _machine) = (program, mutation, new PythonMachine(program.Image, Limits));
        Values.SetVariable("vary_entry", mutation.Entry);
        NativeFunction[] own =
        [
            new("vary", "site, value", Vary),
            new("vary_pick", "count", (ref call) => _random.Next((int)Math.Clamp(call.Integer(0), 1, int.MaxValue))),
            new("vary_recent", "", (ref call) => new ListObject(call.Meter, [.. _recent])),
            new("vary_note", "value", Note),
        ];
        foreach (NativeFunction native in (NativeFunction[])[.. own, .. natives])
            Values.SetVariable(native.Name, native);
    }

    /// <summary>The sites in the order in which they were first reached.</summary>
    public List<int> Sites { get; } = [];

    /// <summary>A description of each value that was put in.</summary>
    public List<string> Notes { get; } = [];

    private ValueMachine Values => _machine.Values;

    /// <param name="nanosecondsPerFuel">The time that a unit of fuel may take.</param>
    /// <param name="suspects">The steps to measure with more care.</param>
    public List<Finding> Run(double nanosecondsPerFuel, params int[] suspects)
    {
        List<Finding> findings = [];
        try
        {
            while (!_hasVaried && !_machine.State.Ended && _machine.FuelUsed < FuelBeforeVariation)
                Step();
            long end = _machine.FuelUsed + FuelAfterVariation,
                allocated = GC.GetAllocatedBytesForCurrentThread();
            for (
                int step = 0;
                _hasVaried && step < MaxSteps && !_machine.State.Ended && _machine.FuelUsed < end;
                step++
            )
            {
                if (Measure(nanosecondsPerFuel, suspects.Contains(step)) is var (subject, details))
                    findings.Add(new Finding(step, subject, details));
            }
            if (GC.GetAllocatedBytesForCurrentThread() - allocated > HeapSlackBytes && CheckHeap() is { } finding)
                findings.Add(finding);
        }
        catch (HostFailureException failure)
        {
            findings.Add(new Finding(-1, $"{_program.Name} makes its host fail", $"{failure.InnerException}"));
        }
        return findings;
    }

    private unsafe (string Subject, string Details)? Measure(double nanosecondsPerFuel, bool isSuspect)
    {
        if (isSuspect)
            FillCaches();
        FunctionBody? function = Values.Stack.Depth > 0 ? Values.Function : null;
        Opcode? opcode = Values.Continuation.HasPending || function is null ? null : Values.Next->Plain;
        Value operand = opcode is Opcode.Callv or Opcode.Callx ? Values.Register(Values.Next->A) : default;
        (long fuel, long charged, long registers) = (_machine.FuelUsed, Values.Meter.TotalBytes, RegisterBytes);
        // The thread's clock is slow to read, but stands still while other processes run.
        TimeSpan threadTime = isSuspect ? ThreadBackstop.ThreadTime : default;
        (long allocated, TimeSpan paused, long started) = (
            GC.GetAllocatedBytesForCurrentThread(),
            GC.GetTotalPauseDuration(),
            Stopwatch.GetTimestamp()
        );
        Step();
        double time = (Stopwatch.GetElapsedTime(started) - (GC.GetTotalPauseDuration() - paused)).TotalNanoseconds;
        if (threadTime != default)
            time = Math.Min(time, (ThreadBackstop.ThreadTime - threadTime).TotalNanoseconds);
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        (fuel, charged) = (_machine.FuelUsed - fuel, Values.Meter.TotalBytes - charged);
        (Exception? fault, Values.NativeFault) = (Values.NativeFault, null);
        // The stack of registers has a limit of its own, and never shrinks.
        bool hasGrownStack = RegisterBytes != registers;
        if (fault is not null)
            return (
                $"{Subject()} fails with {fault.GetType().Name}",
                $"{fault.StackTrace?.Split('\n').FirstOrDefault(line => line.Contains("Iridium"))}"
            );
        if (allocated > 4 * charged + 128 * fuel + SlackBytes && !hasGrownStack)
            return (
                $"{Subject()} allocates too much",
                $"{allocated} bytes for {charged} charged bytes and {fuel} fuel"
            );
        return time > nanosecondsPerFuel * fuel + SlackNanoseconds && !hasGrownStack
            ? ($"{Subject()} is too slow", $"{time / 1000:F0} µs for {fuel} fuel")
            : null;

        string Subject() =>
            (operand.Ref is BoundMethod method ? method.Function : operand).Ref switch
            {
                NativeFunction native => $"{native.Owner}.{native.Name}",
                ClassObject type => $"{type.Name}()",
                _ => $"{opcode?.ToString() ?? "A continued call"} in {function?.Code.QualifiedName}",
            };
    }

    /// <summary>
    /// The first hash or length of a large value reads all of it. That happens once, and creating the value has paid
    /// for it.
    /// </summary>
    private void FillCaches()
    {
        var heap = new RealHeap(skipsShared: true);
        heap.Add(Values);
        long debt = Values.Meter.Debt;
        foreach (object item in heap.Objects)
        {
            Values.Meter.TakeDebt();
            if (item is BytesObject bytes)
                ContentCache.Hash(Values.Heap, bytes, bytes.Bytes, Values.Heap.Seed);
            if (item is not string text)
                continue;
            ContentCache.Hash(Values.Heap, text, MemoryMarshal.AsBytes(text.AsSpan()), Values.Heap.Seed);
            ContentCache.IsAscii(Values.Heap, text);
            Values.Heap.CodePoints.IsSimple(text);
        }
        Values.Meter.Debt = debt;
    }

    private long RegisterBytes => 16L * Values.Stack.Values.Length + 64L * Values.Stack.Frames.Length;

    /// <summary>
    /// The charges must cover what a recount finds, and a recount must find what the machine's fields keep alive.
    /// </summary>
    private unsafe Finding? CheckHeap()
    {
        (long used, long counted) = (Values.Meter.Used, MemoryCounter.Measure(Values));
        if (counted > RetentionMachine.Factor * used + HeapSlackBytes)
            return new Finding(-1, $"{_program.Name} keeps more than it is charged", $"{counted} bytes for {used}");
        Values.Meter.MaxWork = int.MaxValue;
        // The current instruction holds its arguments and its target register until it completes.
        Values.DeadRegisters.HoldArguments(Values, 0, 0);
        if (Values.Stack.Depth > 0 && Values.Next->A / Op.Bytes < Values.Function.Registers)
            Values.Register(Values.Next->A) = default;
        Values.Meter.Recount!();
        var heap = new RealHeap(skipsShared: true);
        long real = heap.Add(Values) - RegisterBytes;
        return real > RealHeap.MaxRatio * counted + HeapSlackBytes
            ? new Finding(
                -1,
                $"{_program.Name} keeps more than is counted",
                $"{real} bytes count as {counted}; the largest object is in {heap.PathToLargest}"
            )
            : null;
    }

    private void Step()
    {
        Interpreter.Step(_machine, 1, _effects);
        _effects.Clear();
        if (_machine.PendingRequest is { } request)
            _machine.Reply(Library.ScriptRunner.ReplyTo(request, 1));
    }

    private Value Vary(ref NativeCall call)
    {
        int site = (int)call.Integer(0);
        _recent.Enqueue(call[1]);
        if (_recent.Count > 4)
            _recent.Dequeue();
        if (!_reached.Add(site))
            return call[1];
        Sites.Add(site);
        if (!_mutation.Seeds.TryGetValue(site, out int seed))
            return call[1];
        (_hasVaried, _random) = (true, new Random(seed));
        _varying.Push(site);
        return call.Call(Values.FindVariable("vary_value"), call[1], _mutation.Size);
    }

    private Value Note(ref NativeCall call)
    {
        string value = call[0].Ref switch
        {
            string { Length: > 30 } text => $"{Escaped(text[..12])}…{Escaped(text[^12..])} of {text.Length}",
            string text => Escaped(text),
            HeapObject item => $"{item.Class.Name} of {item.Size} bytes",
            _ => $"{call[0]}",
        };
        Notes.Add($"{_program.Describe(_varying.Pop())} with {value}");
        return call[0];

        static string Escaped(string text) =>
            string.Concat(
                text.Select(character => character is < ' ' or > '~' ? $"\\u{(int)character:x4}" : $"{character}")
            );
    }
}
