using Iridium.Palladium.Errors;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>A suspended task: its innermost line in the program's own code, and what that line waits for.</summary>
/// <param name="Id">Its name, and its number among the waiting tasks of that name.</param>
/// <param name="Call">The number of the async call whose task it is; 0 for a task that the program has created.</param>
/// <param name="Deadline">When its sleep or timeout ends, in microseconds on the monotonic clock.</param>
internal sealed record WaitingTask(
    string Id,
    string Name,
    long Call,
    string Function,
    string File,
    int Line,
    string Source,
    string WaitsFor,
    long? Deadline
);

/// <summary>One wait of a task.</summary>
/// <param name="Future">What it waits for, which tells one wait of the task from the next.</param>
/// <param name="Call">The number of the async call that the task belongs to; 0 if there is none.</param>
/// <param name="Describe">
/// Returns its line in the program's own code, or null if the task has none or waits for a host call or another task.
/// </param>
internal sealed record TaskWait(object Future, string TaskName, long Call, Func<string?> Describe);

/// <summary>Describes the suspended tasks of a program without running or changing it.</summary>
internal sealed class WaitingTasks(PythonMachine machine, ProgramLoop loop)
{
    /// <summary>Bounds the walk along a chain of awaits, whose length the program controls.</summary>
    private const int MaxDepth = 100;

    private ValueMachine Values => machine.Values;

    /// <summary>Returns the oldest tasks that wait for something.</summary>
    public List<WaitingTask> Read(int maxCount) => [.. List().Take(maxCount).Select(Describe)];

    /// <summary>Returns the waits of the oldest tasks. They can be described until the program continues.</summary>
    public List<TaskWait> ReadWaits(int maxCount) => [.. List().Take(maxCount).Select(ToWait)];

    /// <summary>
    /// Returns the local variables of a task's calls in the program's own code, innermost first. A task that no longer
    /// waits has none.
    /// </summary>
    /// <returns>The level is 0 for the innermost call. A value can be a growing string.</returns>
    public IEnumerable<(int Level, string Function, string Name, Value Value)> LocalsOf(string id) =>
        from task in List().Where(one => one.Id == id).Take(1)
        from frame in FramesOf(task.Coroutine).Where(IsOwn).Reverse().Index()
        from variable in frame.Item.Body.Code.Variables
        let value = Local(frame.Item, variable.Register)
        where value.IsBound && !variable.Name.StartsWith("__", StringComparison.Ordinal)
        select (frame.Index, Excerpt.Of(frame.Item.Body.Code.Name), variable.Name, value);

    private TaskWait ToWait(Suspension one) =>
        new(one.Future, NameOf(one.Task), ProgramLoop.CallOf(one.Task), () =>
            !WaitsForWork(one.Coroutine, one.Future) && Describe(one) is { Line: > 0 } task ? task.Source : null
        );

    private static string NameOf(InstanceObject task) => Excerpt.Of(task.GetAttribute("_name").String ?? "");

    private static Value Local(GeneratorObject frame, string name)
    {
        foreach ((string variable, byte register) in frame.Body.Code.Variables)
            if (variable == name)
                return Local(frame, register);
        return default;
    }

    private static Value Local(GeneratorObject frame, byte register) =>
        frame.Registers[register] is { Ref: CellObject cell } ? cell.Content : frame.Registers[register];

    /// <summary>Returns a coroutine and those that it awaits, outermost first.</summary>
    private static IEnumerable<GeneratorObject> FramesOf(GeneratorObject coroutine)
    {
        GeneratorObject? frame = coroutine;
        for (int depth = 0; frame is { IsCompleted: false, IsRunning: false } && depth < MaxDepth; depth++)
        {
            yield return frame;
            frame = frame.Awaited.Ref as GeneratorObject;
        }
    }

    private bool IsOwn(GeneratorObject frame) => !Values.Program.Modules[frame.Body.Code.Module].IsLibrary;

    private bool WaitsForWork(GeneratorObject coroutine, InstanceObject future) =>
        future.GetAttribute("_children").IsBound
        || future.GetAttribute("_coro").IsBound
        || FramesOf(coroutine).Any(frame => !IsOwn(frame) && frame.Body.Code.Name is "call_host" or "to_thread");

    private sealed record Suspension(string Id, InstanceObject Task, GeneratorObject Coroutine, InstanceObject Future);

    private IEnumerable<Suspension> List()
    {
        Dictionary<string, int> namesakes = [];
        foreach (InstanceObject task in loop.UnfinishedTasks)
        {
            if (task.GetAttribute("_waits_for").Ref is not InstanceObject future)
                continue;
            if (
                task.GetAttribute("_coro").Ref is not GeneratorObject { IsCompleted: false, IsRunning: false } coroutine
            )
                continue;
            string name = NameOf(task);
            int count = namesakes[name] = namesakes.GetValueOrDefault(name) + 1;
            yield return new Suspension($"{name}#{count}", task, coroutine, future);
        }
    }

    private WaitingTask Describe(Suspension suspension)
    {
        (string id, InstanceObject task, GeneratorObject coroutine, InstanceObject future) = suspension;
        GeneratorObject? own = null;
        string? waitsFor = null;
        long? deadline = null;
        foreach (GeneratorObject frame in FramesOf(coroutine))
        {
            bool isOwn = IsOwn(frame);
            if (isOwn)
            {
                own = frame;
                waitsFor = null;
            }
            else
                waitsFor ??= WaitOf(frame);
            if ((isOwn ? TimeoutOf(frame, task) : DeadlineOf(frame)) is { } due && !(deadline < due))
                deadline = due;
        }
        waitsFor ??=
            future.GetAttribute("_children").Ref is ListObject children ? $"gather() of {children.Count:N0} awaitables"
            : future.GetAttribute("_coro").IsBound ? $"task {NameOf(future)}"
            : Named("future", future);
        ModuleCode? module = own is null ? null : Values.Program.SourceOf(own.Body.Code);
        int line = own?.Body.PositionOf(own.Instruction).Line ?? 0;
        return new WaitingTask(
            id,
            NameOf(task),
            loop.IsTaskOfCall(task) ? ProgramLoop.CallOf(task) : 0,
            Excerpt.Of((own ?? coroutine).Body.Code.Name),
            module?.File ?? "",
            line,
            Excerpt.Of(module?.LineOf(line).Trim() ?? ""),
            Excerpt.Of(waitsFor),
            deadline
        );
    }

    private string? WaitOf(GeneratorObject frame) =>
        (Local(frame, "self").Ref as InstanceObject, frame.Body.Code.Name) switch
        {
            (null, "sleep") => "sleep",
            (null, "until") => "until()",
            (null, "wait") => "asyncio.wait()",
            (null, "call_host") => $"host function {Excerpt.Of(Local(frame, "name").String ?? "")}()",
            (null, "to_thread") => Local(frame, "func").Ref switch
            {
                FunctionObject function =>
                    $"host function {Values.Program.Modules[function.Code.Module].Name}.{function.Code.Name}()",
                Library.Modules.Programs.ProgramFunction other =>
                    $"{Excerpt.Of(other.Name)}() of program {Excerpt.Of(other.Program)}",
                _ => null,
            },
            ({ } queue, "get" or "put" or "join") => $"{Named(queue.Class.Name, queue)} ({frame.Body.Code.Name})",
            ({ } primitive, _) when !primitive.GetAttribute("_callbacks").IsBound => Named(
                primitive.Class.Name,
                primitive
            ),
            _ => null,
        };

    private long? DeadlineOf(GeneratorObject frame) =>
        frame.Body.Code.Name switch
        {
            "sleep" or "wait" => Local(frame, "timer").Ref as InstanceObject,
            "wait_for" => Local(frame, "deadline").Ref as InstanceObject,
            _ => null,
        }
            is { } timer
            ? loop.DeadlineOf(timer.GetAttribute("_when"))
            : null;

    /// <summary>
    /// The earliest deadline of the frame's <c>async with asyncio.timeout()</c> blocks, each of which keeps its context
    /// manager in a register.
    /// </summary>
    private long? TimeoutOf(GeneratorObject frame, InstanceObject task) =>
        frame.Registers.Min(register =>
            register.Ref is InstanceObject { Class.Name: "Timeout" } timeout
            && timeout.GetAttribute("_task").Ref == task
            && timeout.GetAttribute("_state").String == "active"
                ? loop.DeadlineOf(timeout.GetAttribute("_when"))
                : null
        );

    /// <summary>Adds the name of the main module's variable that holds the object, if there is one.</summary>
    private string Named(string kind, InstanceObject item)
    {
        foreach ((string name, int slot) in Values.Program.Modules[Values.Modules.MainNumber].Globals)
            if (Values.Globals[slot].Ref == item)
                return $"{kind} {name}";
        return kind;
    }
}
