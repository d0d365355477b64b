using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Finds out whether a program will look at the answer to the request that it is making.</summary>
internal static class AnswerUse
{
    /// <summary>Code that mentions one of these can read a variable without an instruction that names it.</summary>
    private static readonly string[] Reflection = ["locals", "vars(", "eval(", "exec("];

    /// <summary>Code that mentions one of these can hold a task, and ask it for its result later.</summary>
    private static readonly string[] TaskMakers =
    [
        "create_task",
        "ensure_future",
        "current_task",
        "all_tasks",
        "Task(",
    ];

    /// <summary>
    /// Follows the answer up the stack for as long as each function only returns it. When in doubt, the answer is used:
    /// <c>ids.extend(map(charge, orders))</c> is a statement, but keeps each answer.
    /// </summary>
    /// <param name="hasCaller">Whether anyone receives the result of the running call.</param>
    public static bool IsDiscarded(ValueMachine machine, ProgramLoop loop, bool hasCaller)
    {
        // The innermost frame belongs to the program itself if that calls start() or another program.
        for (int depth = machine.Stack.Depth; depth > 0; depth--)
        {
            (FunctionBody body, int instruction, GeneratorObject? generator) = machine.FrameAt(depth);
            ModuleCode module = machine.Program.SourceOf(body.Code);
            if (module is { IsLibrary: true, Name: TasksModule.LoopModule })
                return loop.IsInTaskOfCall ? !hasCaller : IsGatheredInVain(machine, loop);
            if (module.IsLibrary && PassesOn(module.Name, body.Code.Name))
                continue;
            (bool isRead, bool isReturned) = Follow(module, body, instruction);
            if (isRead || !isReturned)
                return !isRead;
            // An operator's method and a generator hand their results to the machine, which looks at them.
            if (
                generator is null
                    ? depth > 1 && machine.Stack.Frames[depth].Kind != ReturnKind.Store
                    : !generator.IsCoroutine
            )
                return false;
        }
        return !hasCaller;
    }

    private static bool MayMention(ModuleCode module, string[] words) =>
        module.Source is not { } source || words.Any(source.Contains);

    private static (bool IsRead, bool IsReturned) Follow(ModuleCode module, FunctionBody body, int instruction) =>
        Liveness.FollowResult(body, instruction, seesVariables: !module.IsLibrary && MayMention(module, Reflection));

    /// <summary>Whether the running task belongs to an <c>await gather(…)</c> whose results nothing reads.</summary>
    private static bool IsGatheredInVain(ValueMachine machine, ProgramLoop loop)
    {
        if (
            loop.FindGatherer() is not { } frame
            || machine.Program.Modules.Any(one => !one.IsLibrary && MayMention(one, TaskMakers))
        )
            return false;
        // A gather() that the script has kept in a variable can be asked again, so it must be awaited where it is made.
        // ITER and the load of None separate that call from the await.
        bool isDirect =
            frame.Instruction >= 3
            && EncodedInstruction.At(frame.Body, frame.Instruction - 3).Opcode is Opcode.Callv or Opcode.Callx;
        return isDirect
            && Follow(machine.Program.SourceOf(frame.Body.Code), frame.Body, frame.Instruction) is (false, false);
    }

    /// <summary>Whether a function of the library makes a request, and returns None if that is the answer.</summary>
    private static bool PassesOn(string module, string function) =>
        (module, function)
            is
                (TasksModule.StepsModule, "call" or "call_host" or "to_thread")
                or
                ("iridium.http", "__call__" or "_call_in_task");
}
