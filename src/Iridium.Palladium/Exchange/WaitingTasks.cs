using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>A suspended task: its innermost line in the program's own code, and what that line waits for.</summary>
/// <param name="Call">The number of the async call whose task it is; 0 for a task that the program has created.</param>
/// <param name="Deadline">When its sleep or timeout ends, in microseconds on the monotonic clock.</param>
internal sealed record WaitingTask(string Name, long Call, string Function, string File, int Line, string Source, string WaitsFor, long? Deadline);

/// <summary>Describes the suspended tasks of a program without running or changing it.</summary>
internal sealed class WaitingTasks(Machine machine, ProgramLoop loop)
{
    private const int MaxDepth = 100;

    private const int MaxText = 160;

    private ValueMachine Values => machine.Values!;

    /// <summary>Returns the oldest tasks that wait for something.</summary>
    public List<WaitingTask> Read(int maxCount)
    {
        List<WaitingTask> found = [];
        if (loop.Instance?.GetAttribute("_tasks").Ref is not DictObject tasks) return found;
        for (int index = tasks.Start; index < tasks.End && found.Count < maxCount; index++)
        {
            if (tasks.IsAt(index) && tasks.KeyAt(index).Ref is InstanceObject task && task.GetAttribute("_waits_for").Ref is InstanceObject future
                && task.GetAttribute("_coro").Ref is GeneratorObject { IsCompleted: false, IsRunning: false } coroutine)
                found.Add(Describe(task, coroutine, future));
        }
        return found;
    }

    public static string Shorten(string text) => text.Length <= MaxText ? text : $"{text.AsSpan(0, MaxText)}…";

    private static string NameOf(InstanceObject task) => Shorten(task.GetAttribute("_name").String ?? "");

    private static Value Local(GeneratorObject frame, string name)
    {
        foreach ((string variable, byte register) in frame.Body.Code.Variables)
            if (variable == name) return frame.Registers[register] is { Ref: CellObject cell } ? cell.Content : frame.Registers[register];
        return default;
    }

    private WaitingTask Describe(InstanceObject task, GeneratorObject coroutine, InstanceObject future)
    {
        (GeneratorObject? own, string? waitsFor, long? deadline) = (null, null, null);
        GeneratorObject? frame = coroutine;
        for (int depth = 0; frame is { IsCompleted: false, IsRunning: false } && depth < MaxDepth; depth++, frame = frame.Awaited.Ref as GeneratorObject)
        {
            bool isOwn = !Values.Program.Modules[frame.Body.Code.Module].IsLibrary;
            if (isOwn) (own, waitsFor) = (frame, null);
            else waitsFor ??= WaitOf(frame);
            if ((isOwn ? TimeoutOf(frame, task) : DeadlineOf(frame)) is { } due && !(deadline < due)) deadline = due;
        }
        waitsFor ??= future.GetAttribute("_children").Ref is ListObject children ? $"gather() of {children.Count:N0} awaitables"
            : future.GetAttribute("_coro").IsBound ? $"task {NameOf(future)}" : Named("future", future);
        ModuleCode? module = own is null ? null : Values.Program.SourceOf(own.Body.Code);
        int line = own?.Body.PositionOf(own.Instruction).Line ?? 0;
        return new WaitingTask(
            NameOf(task), loop.IsTaskOfCall(task) ? ProgramLoop.CallOf(task) : 0, Shorten((own ?? coroutine).Body.Code.Name), module?.File ?? "", line,
            Shorten(module?.LineOf(line).Trim() ?? ""), Shorten(waitsFor), deadline);
    }

    private string? WaitOf(GeneratorObject frame) => (Local(frame, "self").Ref as InstanceObject, frame.Body.Code.Name) switch
    {
        (null, "sleep") => "sleep",
        (null, "wait") => "asyncio.wait()",
        (null, "call_host") => $"host function {Shorten(Local(frame, "name").String ?? "")}()",
        (null, "to_thread") => Local(frame, "func").Ref switch
        {
            FunctionObject function => $"host function {Values.Program.Modules[function.Code.Module].Name}.{function.Code.Name}()",
            Library.Modules.Programs.ProgramFunction other => $"{Shorten(other.Name)}() of program {Shorten(other.Program)}",
            _ => null,
        },
        ({ } queue, "get" or "put" or "join") => $"{Named(queue.Class.Name, queue)} ({frame.Body.Code.Name})",
        ({ } primitive, _) when !primitive.GetAttribute("_callbacks").IsBound => Named(primitive.Class.Name, primitive),
        _ => null,
    };

    private long? DeadlineOf(GeneratorObject frame) => frame.Body.Code.Name switch
    {
        "sleep" or "wait" => Local(frame, "timer").Ref as InstanceObject,
        "wait_for" => Local(frame, "deadline").Ref as InstanceObject,
        _ => null,
    } is { } timer ? loop.DeadlineOf(timer.GetAttribute("_when")) : null;

    /// <summary>The earliest deadline of the frame's <c>async with asyncio.timeout()</c> blocks, each of which keeps its context manager in a register.</summary>
    private long? TimeoutOf(GeneratorObject frame, InstanceObject task) => frame.Registers.Min(register =>
        register.Ref is InstanceObject { Class.Name: "Timeout" } timeout && timeout.GetAttribute("_task").Ref == task && timeout.GetAttribute("_state").String == "active"
            ? loop.DeadlineOf(timeout.GetAttribute("_when")) : null);

    /// <summary>Adds the name of the main module's variable that holds the object, if there is one.</summary>
    private string Named(string kind, InstanceObject item)
    {
        foreach ((string name, int slot) in Values.Program.Modules[Values.MainModuleNumber].Globals)
            if (Values.Globals[slot].Ref == item) return $"{kind} {name}";
        return kind;
    }
}
