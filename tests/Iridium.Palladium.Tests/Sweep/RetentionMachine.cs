using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// What a driver of <c>retention.py</c> is to do. Its objects are made beforehand, so that their charges hide nothing.
/// </summary>
/// <param name="Driver">The name of the driver.</param>
/// <param name="Inputs">
/// Returns the driver's arguments after the list of results, given the number of repetitions.
/// </param>
/// <param name="Repetitions">The repetitions of the first round.</param>
internal readonly record struct Workload(string Driver, Func<int, Value[]> Inputs, int Repetitions = 3);

/// <summary>
/// Repeats an operation, keeps all that it produces, and compares the growth of the live count with that of
/// <see cref="Meter.Used"/>.
/// </summary>
internal sealed class RetentionMachine
{
    /// <summary>
    /// How many times its charge an operation may keep. A 64 MB limit is then recounted before 96 MB are live. Those
    /// are at most 158 MB of real memory (see <see cref="HeapSweepTests"/>), which with 32 MB of registers stays below
    /// 200 MB.
    /// </summary>
    public const double Factor = 1.5;

    /// <summary>
    /// The multiples of a workload's repetitions. An excess must grow from round to round, which excuses what happens
    /// only once, such as an import, without any slack per item.
    /// </summary>
    private static readonly int[] Rounds = [1, 4, 16];

    /// <summary>
    /// The bytes that one call may hold without a charge while it runs a callback. Such calls nest at most
    /// <see cref="CallStack.MaxRecursion"/> deep, which makes 26 MB.
    /// </summary>
    private const int CallbackSlack = 256;

    /// <summary>How many callbacks of one call are measured.</summary>
    private const int MaxCheckpoints = 3;

    /// <summary>The bytes that .NET allocates to start a driver.</summary>
    private readonly long _overhead;

    /// <summary>What <c>checkpoint()</c> does while a driver runs.</summary>
    private Action? _checkpoint;

    public RetentionMachine()
    {
        Machine.Values.SetVariable("checkpoint", new NativeFunction("checkpoint", "", (ref _) =>
            {
                _checkpoint?.Invoke();
                return Value.None;
            }));
        foreach (string driver in (string[])["keep_calls", "keep_steps"])
            BodyOf($"compiled_{driver}").Compile();
        _overhead = Enumerable
            .Range(0, 8)
            .Min(_ => Run(new Workload("keep_steps", _ => [TupleObject.Empty]), 0, Counting.None).Allocated);
    }

    public SweepMachine Machine { get; } = new(fuel: 50_000, RetentionScript.Instance);

    /// <summary>
    /// If set, the drivers run one instruction at a time, without fused operations or the interpreter's inline code.
    /// </summary>
    public InstructionTrace? Trace { get; set; }

    /// <summary>The number of workloads that have been checked.</summary>
    public long Checked { get; private set; }

    public FunctionBody BodyOf(string function) => ((FunctionObject)Machine.Values.FindVariable(function).Ref!).Body;

    /// <returns>How much more the workload keeps than it is charged, or null if the charge suffices.</returns>
    public string? Check(Workload workload)
    {
        Checked++;
        // Counting takes far longer than the calls, and no more can be kept than was allocated.
        Growth growth = Run(workload, workload.Repetitions, Counting.None);
        if (growth.Allocated - _overhead <= growth.Charged)
            return null;
        return FindGrowingExcess(workload, Counting.Quick) is null ? null : FindGrowingExcess(workload, Counting.Exact);
    }

    private string? FindGrowingExcess(Workload workload, Counting counting)
    {
        Growth growth = default;
        double excess = 0;
        foreach (int round in Rounds)
        {
            growth = Run(workload, round * workload.Repetitions, counting);
            if (growth.Live - Factor * growth.Charged <= excess)
                return null;
            excess = growth.Live - Factor * growth.Charged;
        }
        return $"keeps {growth.Live / growth.Results.Count} bytes each time, but is charged {growth.Charged / growth.Results.Count}";
    }

    /// <summary>Whether one repetition of a workload calls a special method of a <c>Hook</c>.</summary>
    public bool CallsBack(Workload workload)
    {
        bool isCalled = false;
        Run(workload, 1, Counting.None, _ => isCalled = true);
        return isCalled;
    }

    /// <summary>
    /// Checks what a call holds while it runs the program's code, which can make the same call again.
    /// </summary>
    /// <returns>How much more the call holds than it is charged, or null if the charge suffices.</returns>
    public string? CheckCallbacks(Workload workload)
    {
        Checked++;
        return FindExcessInCallback(workload, Counting.Quick) is null
            ? null
            : FindExcessInCallback(workload, Counting.Exact);
    }

    private string? FindExcessInCallback(Workload workload, Counting counting)
    {
        (string? excess, int checkpoints) = (null, 0);
        Run(workload, 1, counting, before =>
        {
            if (++checkpoints > MaxCheckpoints)
                return;
            long live = counting == Counting.Exact ? MemoryCounter.Measure(Machine.Values) : Machine.CountFrames();
            long held = live - before;
            long charged = Machine.Values.Meter.Used;
            if (held > Factor * charged + CallbackSlack)
                excess ??= $"holds {held} bytes during a callback, but is charged {charged}";
        });
        return excess;
    }

    /// <summary>Runs a workload without measuring it, and returns its results.</summary>
    public TupleObject ResultsOf(Workload workload, int repetitions) =>
        new(Run(workload, repetitions, Counting.None).Results.Items);

    /// <param name="checkpoint">Runs in each callback, and gets the live count from before the driver began.</param>
    private Growth Run(Workload workload, int repetitions, Counting counting, Action<long>? checkpoint = null)
    {
        ValueMachine values = Machine.Values;
        var results = new ListObject([.. Enumerable.Repeat(Value.None, repetitions)]);
        Value[] arguments = [results, .. workload.Inputs(repetitions)];
        Value driver = values.FindVariable(workload.Driver);
        if (counting == Counting.Exact)
            Machine.Recount(arguments);
        long live = Count(arguments, counting);
        _checkpoint = checkpoint is null ? null : () => checkpoint(live);
        // A recount would replace the sum of the charges.
        values.Meter.SetUsed(0);
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        bool isComplete = Machine.TryRun(driver, arguments, Machine.Fuel * (repetitions + 1), Trace);
        (allocated, long charged) = (GC.GetAllocatedBytesForCurrentThread() - allocated, values.Meter.Used);
        _checkpoint = null;
        return isComplete
            ? new Growth(results, charged, allocated, Count(arguments, counting) - live)
            : new Growth(results, 0, 0, 0);
    }

    private long Count(Value[] arguments, Counting counting) =>
        counting switch
        {
            Counting.Quick => Machine.CountWithoutGlobals(arguments),
            Counting.Exact => Machine.Count(arguments),
            _ => 0,
        };

    private enum Counting
    {
        None,

        /// <summary>
        /// Leaves out module variables, so a library class seems new when its first instance is made.
        /// </summary>
        Quick,

        /// <summary>
        /// Begins with a real recount, and includes the whole heap. It confirms what a quick count finds.
        /// </summary>
        Exact,
    }

    private readonly record struct Growth(ListObject Results, long Charged, long Allocated, long Live);
}
