using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Collections;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// A step of the event loop that a host can begin between calls. Each is a function of <c>_iridium_steps.py</c>.
/// </summary>
/// <remarks>The numbers are stored.</remarks>
internal enum LoopStep
{
    /// <summary>Top-level code or a plain call.</summary>
    None = 0,

    /// <summary>
    /// Runs the coroutine that a call has returned to its first suspension. The argument is the host's number for the
    /// call.
    /// </summary>
    Adopt = 1,

    /// <summary>Runs the first ready task to its next suspension, or the first ready callback.</summary>
    Run = 2,

    /// <summary>Makes the earliest timers ready. The argument is the monotonic clock in microseconds.</summary>
    Fire = 3,

    /// <summary>Takes the result of a host call. The argument is its number.</summary>
    Deliver = 4,

    /// <summary>Cancels the task of an async call. The argument is the call's number.</summary>
    Cancel = 5,

    /// <summary>Cancels or drops the first ready task, after its step exceeded a limit and was undone.</summary>
    Abort = 6,

    /// <summary>Makes the tasks ready whose conditions of <c>until()</c> hold.</summary>
    Check = 7,

    /// <summary>Makes all tasks ready that wait in <c>until()</c>.</summary>
    WakeAll = 8,

    /// <summary>Cancels all tasks, because the program ends.</summary>
    CancelAll = 9,

    /// <summary>Closes the tasks of an async call that has a result already. The argument is its number.</summary>
    Drop = 10,
}

/// <summary>
/// A host's view of a program's event loop, which is written in Python and lives in the program's heap. Reading costs
/// no fuel and changes nothing. The program can reach the loop's attributes, so no shape is taken for granted.
/// </summary>
internal sealed class ProgramLoop
{
    /// <summary>The call of the tasks that plain calls have left behind. No async call has this number.</summary>
    public const long EndedCall = -1;

    /// <summary>
    /// A timer beyond this time on the monotonic clock, in seconds, never fires. The year 5000 is still a valid date.
    /// </summary>
    private const double Never = 1e11;

    /// <summary>Bounds the depth and width of a search through futures that the program controls.</summary>
    private const int MaxWaiters = 100;

    private readonly PythonMachine _machine;
    private readonly int _programSlot;

    public ProgramLoop(PythonMachine machine)
    {
        _machine = machine;
        _programSlot =
            SlotOf(TasksModule.LoopModule, "program") is var slot && slot < Values.Program.Base.Globals.Length
                ? slot
                : -1;
    }

    /// <summary>Whether the program has a loop that its host runs.</summary>
    public bool Exists => Instance is not null;

    /// <summary>Whether <see cref="LoopStep.Run"/> has something to do.</summary>
    public bool HasReady => Ready is { Count: > 0 };

    /// <summary>
    /// Whether tasks wait in <c>until()</c>, and other code has run since their conditions were checked.
    /// </summary>
    public bool NeedsCheck =>
        PendingWork("_conditions") is DictObject { Count: > 0 }
        && Instance!.GetAttribute("_is_checked") is { IsBoolean: true, Bits: 0 };

    /// <summary>Whether the loop has something to do that needs no input.</summary>
    public bool IsBusy => HasReady || NeedsCheck;

    /// <summary>The tasks that have not finished.</summary>
    public int TaskCount => Tasks?.Count ?? 0;

    /// <summary>The coroutine of each of those tasks, and whether the task has been asked to cancel.</summary>
    public Dictionary<GeneratorObject, bool> ListCoroutines()
    {
        Dictionary<GeneratorObject, bool> found = [];
        foreach (InstanceObject task in UnfinishedTasks)
            if (task.GetAttribute("_coro").Ref is GeneratorObject coroutine)
                found[coroutine] = task.GetAttribute("_cancelling").Bits > 0;
        return found;
    }

    /// <summary>Returns the name of the coroutine of each of those tasks.</summary>
    public string[] ListFunctions() => [.. ListCoroutines().Keys.Select(coroutine => coroutine.Body.Code.Name)];

    /// <summary>Sets the loop's clock back, so that all its timers are due this many microseconds later.</summary>
    public void Postpone(long microseconds)
    {
        if (Instance is { } loop)
            Replace(loop, "_skipped", Seconds(loop.GetAttribute("_skipped")) - microseconds / 1e6);
    }

    /// <summary>The callbacks that wait for a time, each with its arguments.</summary>
    public IEnumerable<(Value Callback, TupleObject Arguments)> TimedCallbacks =>
        from timer in Timers?.Items.ToArray() ?? []
        let handle = (timer.Ref is TupleObject { Count: 3 } entry ? entry[2].Ref : null) as InstanceObject
        where handle?.GetAttribute("_args").Ref is TupleObject
        select (handle.GetAttribute("_callback"), (TupleObject)handle.GetAttribute("_args").Ref!);

    /// <summary>When the earliest timer is due, in microseconds on the monotonic clock.</summary>
    public long? NextTimer =>
        Timers is { Count: > 0 } timers && timers[0].Ref is TupleObject { Count: 3 } first
            ? DeadlineOf(first[0])
            : null;

    /// <summary>Whether a callback is executing, or plain code is blocked in <c>asyncio.run</c>.</summary>
    public bool IsExecuting => _programSlot >= 0 && Variable(TasksModule.LoopModule, "_running").Ref is InstanceObject;

    /// <summary>The async call that the executing task belongs to; 0 if there is none.</summary>
    public long CurrentCall => CallOf(CurrentTask);

    /// <summary>
    /// Whether the executing task is that of <see cref="CurrentCall"/> itself, and not one that it has created.
    /// </summary>
    public bool IsInTaskOfCall => CurrentTask is { } task && IsTaskOfCall(task);

    /// <summary>Whether a timer has fired that the executing task or its call had set for an hour or more.</summary>
    public bool HasSlept => CurrentTask?.GetAttribute("_has_slept") is { IsBoolean: true, Bits: not 0 };

    /// <summary>Sets <see cref="HasSlept"/>, for a sleep that blocks.</summary>
    /// <returns>False if no task is executing.</returns>
    public bool TryNoteSleep()
    {
        if (CurrentTask is not { } task)
            return false;
        task.SetAttribute(Heap.Unlimited(), "_has_slept", true);
        return true;
    }

    /// <summary>
    /// Finds who waits for the executing task, directly or through other tasks, <c>gather</c> and the like.
    /// </summary>
    /// <returns>The number of that async call, or 0; and whether it is a blocked <c>asyncio.run</c> instead.</returns>
    public (long Call, bool IsMain) FindWaiter()
    {
        int visits = MaxWaiters * MaxWaiters;
        return FindWaiter(CurrentTask, ref visits);
    }

    /// <summary>Like <see cref="FindWaiter()"/>, for the host call in flight that has this number.</summary>
    /// <param name="visits">The futures and callbacks that may still be visited.</param>
    public (long Call, bool IsMain) FindWaiterOf(long hostCall, ref int visits)
    {
        visits--;
        if (!Exists || Variable(TasksModule.LoopModule, "operations").Ref is not DictObject operations)
            return (0, false);
        bool isInFlight = operations.TryFind(Heap.Unlimited(), hostCall, out int index) && index >= 0;
        return isInFlight ? FindWaiter(operations.ItemAt(index).Ref as InstanceObject, ref visits) : (0, false);
    }

    /// <summary>Returns the coroutine that awaits the <c>gather()</c> of the executing task, if any.</summary>
    public GeneratorObject? FindGatherer()
    {
        if (
            CurrentTask?.GetAttribute("_waiter").Ref is not InstanceObject outer
            || !outer.GetAttribute("_children").IsBound
        )
            return null;
        int visits = MaxWaiters;
        var frame = TaskThatAwaits(outer, ref visits)?.GetAttribute("_coro").Ref as GeneratorObject;
        while (frame?.Awaited.Ref is GeneratorObject { IsCoroutine: true } inner)
            frame = inner;
        return frame;
    }

    /// <summary>Gives a call the tasks that have been created since this was last called, and belong to none.</summary>
    /// <param name="call"><see cref="EndedCall"/>, or 0 to leave them to the top-level code.</param>
    /// <returns>Whether there were any.</returns>
    public bool ClaimNewTasks(long call)
    {
        if (Tasks is not { } tasks)
            return false;
        bool hasFound = false;
        // The loop has no use for the values of this table, so they mark the tasks that have been seen.
        for (int index = tasks.End - 1; index >= tasks.Start; index--)
        {
            if (!tasks.IsAt(index))
                continue;
            if (tasks.ItemAt(index).IsBoolean)
                break;
            tasks.ItemAt(index) = hasFound = true;
            if (tasks.KeyAt(index).Ref is InstanceObject task && CallOf(task) == 0)
                Replace(task, "_call", call);
        }
        return hasFound;
    }

    /// <summary>Notes that the program's own code runs, which can change the conditions of <c>until()</c>.</summary>
    public void NoteChange()
    {
        if (PendingWork("_conditions") is DictObject { Count: > 0 })
            Replace(Instance!, "_is_checked", false);
    }

    /// <summary>
    /// The call that the first ready task belongs to, or 0, and the name of its coroutine or of the first ready
    /// callback.
    /// </summary>
    public (long Call, string Function) FirstReady =>
        (Ready is { Count: > 0 } ready ? (ready[0].Ref as InstanceObject)?.GetAttribute("_callback").Ref : null) switch
        {
            BoundMethod { Self.Ref: InstanceObject task }
                when task.GetAttribute("_coro").Ref is GeneratorObject coroutine => (
                CallOf(task),
                coroutine.Body.Code.Name
            ),
            FunctionObject function => (0, Excerpt.Of(function.Name)),
            _ => (0, "callback"),
        };

    internal InstanceObject? CurrentTask => Instance?.GetAttribute("_current").Ref as InstanceObject;

    internal InstanceObject? Instance => ProgramSlot < 0 ? null : Values.Globals[ProgramSlot].Ref as InstanceObject;

    /// <summary>If the image lacks the loop's module, the program can still load it at run time.</summary>
    private int ProgramSlot =>
        _programSlot >= 0 || Values.Program.Loaded is null ? _programSlot : SlotOf(TasksModule.LoopModule, "program");

    private ValueMachine Values => _machine.Values;

    private DequeObject? Ready => PendingWork("_ready") as DequeObject;

    private DictObject? Tasks => PendingWork("_tasks") as DictObject;

    internal IEnumerable<InstanceObject> UnfinishedTasks =>
        Tasks is { } tasks ? tasks.Indexes.Select(index => tasks.KeyAt(index).Ref).OfType<InstanceObject>() : [];

    private ListObject? Timers => PendingWork("_timers") as ListObject;

    /// <summary>Starts a step. Run the machine afterwards.</summary>
    public void Begin(LoopStep step, long argument)
    {
        if (step == LoopStep.Run)
            NoteChange();
        (string Function, Value[] Arguments) entry = step switch
        {
            LoopStep.Adopt => ("adopt", [argument, Values.Result]),
            LoopStep.Run => ("step", []),
            LoopStep.Fire => ("fire", [argument / 1e6]),
            LoopStep.Deliver => ("deliver", [argument]),
            LoopStep.Cancel => ("cancel", [argument]),
            LoopStep.Drop => ("drop", [argument]),
            LoopStep.Check or LoopStep.WakeAll => ("check", [step == LoopStep.WakeAll]),
            LoopStep.CancelAll => ("cancel_all", []),
            _ => ("abort", []),
        };
        if (Variable(TasksModule.StepsModule, entry.Function) is { IsBound: true } imported)
            _machine.Begin(imported, entry.Arguments);
        else
            _machine.Begin(Values.Prelude.Get(TasksModule.Entry), [entry.Function, .. entry.Arguments]);
    }

    /// <summary>
    /// Leaves the loop usable after the frames that were running it were dropped. The tasks that they were running are
    /// dropped too.
    /// </summary>
    public void Unwind()
    {
        if (!IsExecuting)
            return;
        var loop = (InstanceObject)Variable(TasksModule.LoopModule, "_running").Ref!;
        foreach (string name in (string[])["_main", "_current"])
        {
            if (loop.GetAttribute(name).Ref is not InstanceObject task)
                continue;
            MarkCancelled(task, new ExceptionObject(TasksModule.CancelledError));
            Replace(loop, name, Value.None);
        }
        Assign(TasksModule.LoopModule, "_running", Value.None);
        Assign("_current", "task", Value.None);
    }

    /// <summary>
    /// Drops all tasks and timers without running them, for an upgrade or when not even the loop's own bookkeeping can
    /// run.
    /// </summary>
    public void DropAll()
    {
        Unwind();
        Ready?.Clear();
        Timers?.Clear();
        if (Instance is not { } loop)
            return;
        // Code that still holds a task must not wait for it for ever.
        var error = new ExceptionObject(TasksModule.CancelledError);
        foreach (InstanceObject task in UnfinishedTasks)
            MarkCancelled(task, error);
        Replace(loop, "_dead_timers", 0);
        foreach (string name in (string[])["_tasks", "_calls", "_unretrieved", "_conditions"])
            Replace(loop, name, new DictObject(Heap.Unlimited()));
        Assign(TasksModule.LoopModule, "operations", new DictObject(Heap.Unlimited()));
    }

    /// <summary>Converts a time of the loop's clock to microseconds on the monotonic clock.</summary>
    /// <returns>Null if it is too far away.</returns>
    /// <remarks>
    /// It is the first microsecond at which <c>time.monotonic()</c> has reached that time. An earlier one would let a
    /// loop that sleeps until a deadline spin. A later one, such as the product rounded up, would keep a program asleep
    /// when a test's clock has advanced by exactly the length of its sleep.
    /// </remarks>
    internal long? DeadlineOf(Value when)
    {
        double seconds = Math.Max(0, Seconds(when) - Seconds(Instance!.GetAttribute("_skipped")));
        if (seconds is not < Never)
            return null;
        long nearest = (long)Math.Round(seconds * 1e6);
        double clockThen = nearest / 1000.0 / 1000;
        return clockThen < seconds ? nearest + 1 : nearest;
    }

    internal bool IsTaskOfCall(InstanceObject task) =>
        Instance?.GetAttribute("_calls").Ref is DictObject calls
        && calls.TryFind(Heap.Unlimited(), CallOf(task), out int index)
        && index >= 0
        && calls.ItemAt(index).Ref == task;

    /// <summary>Lists the handles of the ready callbacks, with null for anything else in their queue.</summary>
    internal IEnumerable<InstanceObject?> ListReady(bool isBackward)
    {
        DequeObject? ready = Ready;
        for (int index = 0; ready is not null && index < ready.Count; index++)
            yield return ready[isBackward ? ready.Count - 1 - index : index].Ref as InstanceObject;
    }

    /// <summary>Returns the task that a handle continues; null for another callback.</summary>
    internal static InstanceObject? TaskOf(InstanceObject handle) =>
        handle.GetAttribute("_callback").Ref is BoundMethod { Self.Ref: InstanceObject task }
        && task.GetAttribute("_coro").IsBound
            ? task
            : null;

    internal static string? NameOf(InstanceObject task) => task.GetAttribute("_name").String;

    internal static long CallOf(InstanceObject? task) =>
        task?.GetAttribute("_call") is { IsInteger: true } number ? number.Bits : 0;

    private static InstanceObject? TaskThatAwaits(InstanceObject future, ref int visits)
    {
        ReadOnlySpan<Value> callbacks = future.GetAttribute("_callbacks").Ref is ListObject list ? list.Items : [];
        foreach (Value callback in callbacks[..Math.Min(callbacks.Length, MaxWaiters)])
        {
            visits--;
            if (
                callback.Ref is BoundMethod { Self.Ref: InstanceObject task }
                && task.GetAttribute("_waits_for").Ref == future
            )
                return task;
        }
        return null;
    }

    private static double Seconds(Value time) =>
        time.IsFloat ? time.Float
        : time.IsIntegral ? time.Bits
        : double.NaN;

    private static void MarkCancelled(InstanceObject task, ExceptionObject error)
    {
        Replace(task, "_state", "cancelled");
        Replace(task, "_error", error);
    }

    private static void Replace(InstanceObject owner, string name, Value value)
    {
        if (owner.GetAttribute(name).IsBound)
            owner.SetAttribute(Heap.Unlimited(), name, value);
    }

    private (long Call, bool IsMain) FindWaiter(InstanceObject? future, ref int visits)
    {
        for (int depth = 0; depth < MaxWaiters && future?.GetAttribute("_state").String == "pending"; depth++)
        {
            visits--;
            if (visits < 0)
                break;
            if (Instance!.GetAttribute("_main").Ref == future)
                return (0, true);
            if (IsTaskOfCall(future))
                return (CallOf(future), false);
            future = TaskThatAwaits(future, ref visits) ?? future.GetAttribute("_waiter").Ref as InstanceObject;
        }
        return (0, false);
    }

    private object? PendingWork(string attribute) => Instance?.GetAttribute(attribute).Ref;

    private int SlotOf(string module, string name) => Values.Program.SlotInLibrary(module, name);

    private Value Variable(string module, string name) =>
        SlotOf(module, name) is >= 0 and var slot ? Values.Globals[slot] : default;

    private void Assign(string module, string name, Value value)
    {
        if (SlotOf(module, name) is >= 0 and var slot)
            Values.Globals[slot] = value;
    }
}
