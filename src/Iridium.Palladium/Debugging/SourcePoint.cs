using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>The place of one active call in user code. It is cheap enough to read before every instruction.</summary>
/// <param name="Depth">The frame's depth on the machine's stack, library frames included.</param>
/// <param name="IsFunctionStart">Whether the function is about to run its first line.</param>
/// <param name="Coroutine">The coroutine that the frame runs; null for a plain function or a generator.</param>
internal readonly record struct SourcePoint(
    ModuleCode Module,
    string Function,
    int Line,
    int Depth,
    bool IsFunctionStart,
    HeapObject? Coroutine
)
{
    /// <summary>Whether the frame runs a module's top-level code, whose variables are the globals.</summary>
    public bool IsTopLevel { get; private init; }

    /// <summary>Whether it is at the <c>return None</c> that the compiler adds to a function's last line.</summary>
    public bool IsImplicitReturn { get; private init; }

    public bool HasCoroutineEnded => Coroutine is GeneratorObject { IsCompleted: true };

    /// <summary>Returns the place of the next instruction; null in library code.</summary>
    /// <remarks>
    /// It is also null at a jump, because the jump at the end of a loop has the line of a statement that might not have
    /// run.
    /// </remarks>
    public static SourcePoint? OfNext(ValueMachine machine) =>
        machine.Stack.Depth == 0 || machine.Introspection.IsAtJump ? null : At(machine, machine.Stack.Depth);

    /// <summary>Returns the active calls in user code, innermost first.</summary>
    public static IEnumerable<SourcePoint> OfStack(ValueMachine machine)
    {
        for (int depth = machine.Stack.Depth; depth > 0; depth--)
        {
            if (At(machine, depth) is { } point)
                yield return point;
        }
    }

    /// <summary>
    /// Returns the class of the exception that the machine has raised since the previous call of this method; null if
    /// there is none.
    /// </summary>
    public static string? TakeRaised(ValueMachine machine)
    {
        string? raised = machine.Exceptions.LastRaised;
        machine.Exceptions.LastRaised = null;
        return raised;
    }

    public static SourcePoint? At(ValueMachine machine, int depth)
    {
        (FunctionBody body, int instruction, GeneratorObject? generator) = machine.FrameAt(depth);
        ModuleCode module = machine.Program.SourceOf(body.Code);
        if (module.IsLibrary || body.PositionOf(instruction) is not { Line: > 0 } position)
            return null;
        bool isStart = instruction == 0 || body.PositionOf(instruction - 1).Line == 0;
        HeapObject? coroutine = generator is { IsCoroutine: true } ? generator : null;
        return new SourcePoint(module, body.Code.QualifiedName, position.Line, depth, isStart, coroutine)
        {
            IsTopLevel = (body.Code.Kind & FunctionKind.Module) != 0,
            IsImplicitReturn =
                instruction == body.Length - 2 && !isStart && body.PositionOf(instruction - 1) == position,
        };
    }

    public string File => Module.File;

    /// <summary>The source of its line.</summary>
    public string Text => Module.LineOf(Line).TrimEnd();

    /// <summary>
    /// The module's source, in the version that this frame runs. Old code has only its own lines, at their original
    /// numbers.
    /// </summary>
    public string Source => new string('\n', Module.FirstLine - 1) + Module.Source;
}
