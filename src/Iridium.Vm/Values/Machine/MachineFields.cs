using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>Enumerates a program's entire state, for snapshots and memory counting.</summary>
internal static unsafe class MachineFields
{
    /// <summary>
    /// Visits every part of the state in a fixed order. When reading, the values are not yet validated.
    /// </summary>
    public static void Visit(ValueMachine machine, ObjectVisitor fields)
    {
        machine.Loader.VisitLoadedCode(fields);
        Visit(machine, fields, ref machine.Next);
        fields.Visit(ref machine.Stack.Depth);
        fields.Visit(ref machine.Stack.Base);
        fields.Visit(ref machine.Exceptions.HandlingFrames);
        if (fields.IsReading)
        {
            machine.Stack.Frames = new Frame[
                Math.Max(32, fields.ValidateLength(machine.Stack.Depth + 1, machine.Stack.Depth))
            ];
            if ((uint)machine.Stack.Base > CallStack.MaxRegisters)
                throw Corrupt("A frame begins beyond the stack.");
        }
        for (int depth = 1; depth <= machine.Stack.Depth; depth++)
            Visit(machine, fields, ref machine.Stack.Frames[depth]);
        if (fields.IsReading)
        {
            if ((uint)machine.Stack.Current.Top > CallStack.MaxRegisters)
                throw Corrupt("A frame ends beyond the stack.");
            if (machine.Exceptions.HandlingFrames != machine.Stack.Frames.Count(frame => frame.Handled is not null))
                throw Corrupt("The count of handled exceptions does not match the frames.");
            machine.Stack.Values = new Value[
                Math.Max(CallStack.InitialRegisters, machine.Stack.Current.Top) + CallStack.Margin
            ];
        }
        VisitRegisters(machine, fields);
        // Most slots belong to modules that were not imported.
        int globals = machine.Numbering.Globals.Length;
        int modules = machine.Numbering.Modules.Length;
        Func<int, bool> isBound = at => machine.Globals[at].IsBound,
            isImported = at => machine.Modules.All[at] is not null;
        for (int slot = NextGlobal(0); slot < globals; slot = NextGlobal(slot + 1))
            fields.Visit(ref machine.Globals[slot]);
        for (int number = NextModule(0); number < modules; number = NextModule(number + 1))
            fields.Visit(ref machine.Modules.All[number]);
        machine.Loader.VisitLoadedModules(fields);
        machine.Modules.VisitLibraryModules(fields);
        VisitPending(machine, fields);

        int NextGlobal(int from) => NextBound(fields, from, globals, isBound);
        int NextModule(int from) => NextBound(fields, from, modules, isImported);
    }

    /// <summary>
    /// Whether each generator's frame runs that generator's code. This can be checked only after all objects are read.
    /// </summary>
    public static bool GeneratorsFitFrames(ValueMachine machine)
    {
        for (int depth = 1; depth <= machine.Stack.Depth; depth++)
        {
            if (machine.Stack.Frames[depth].Generator is not { } generator)
                continue;
            bool isActive = machine.Exceptions.IsEnding(depth) || generator is { IsRunning: true, IsCompleted: false };
            if (!machine.Stack.Frames[depth].IsSpecial || !isActive || generator.Body != machine.FrameAt(depth).Body)
                return false;
        }
        return true;
    }

    /// <summary>
    /// Visits the index of the next bound slot, or the length. It is encoded as a distance, which usually takes one
    /// byte.
    /// </summary>
    private static int NextBound(ObjectVisitor fields, int from, int length, Func<int, bool> isBound)
    {
        int distance = 0;
        while (!fields.IsReading && from + distance < length && !isBound(from + distance))
            distance++;
        fields.Visit(ref distance);
        return distance >= 0 && from + distance <= length
            ? from + distance
            : throw Corrupt("The slot index is out of range.");
    }

    private static void Visit(ValueMachine machine, ObjectVisitor fields, ref Op* place)
    {
        const int InUnit = -2;
        FunctionBody body =
            place is null || machine.Program.Loaded is null
                ? machine.Program.Functions[0]
                : machine.Program.FunctionAt(place);
        int number =
            place is null ? -1
            : body.Code.Unit is not null ? InUnit
            : machine.Program.IndexOf(place);
        fields.Visit(ref number);
        if (number == InUnit)
        {
            int instruction = (int)(place - body.Start);
            fields.Visit(ref body);
            fields.Visit(ref instruction);
            place =
                (uint)instruction < body.Length
                    ? body.Start + instruction
                    : throw Corrupt("There is no such instruction.");
            return;
        }
        if (!fields.IsReading)
            return;
        if (number < -1 || number > machine.Program.Length)
            throw Corrupt("There is no such instruction.");
        if (number == machine.Continues?.Length)
            number = machine.Program.Length;
        place = number < 0 ? null : machine.Program.InstructionAt(number);
    }

    public static InvalidCastException Corrupt(string what) => new(what);

    private static void Visit(ValueMachine machine, ObjectVisitor fields, ref Frame frame)
    {
        Visit(machine, fields, ref frame.Call);
        fields.Visit(ref frame.CallerBase);
        fields.Visit(ref frame.Top);
        frame.Kind = (ReturnKind)fields.Visit((int)frame.Kind);
        if (fields.IsReading && !frame.Kind.MayFollow(frame.Call))
            throw Corrupt("The return kind does not match the calling instruction.");
        fields.Visit(ref frame.IsSpecial);
        fields.Visit(ref frame.Handled);
        fields.Visit(ref frame.Generator);
    }

    /// <summary>Visits the live registers of each frame, up to the start of the next frame.</summary>
    private static void VisitRegisters(ValueMachine machine, ObjectVisitor fields)
    {
        for (int depth = 1; depth <= machine.Stack.Depth; depth++)
        {
            bool isLast = depth == machine.Stack.Depth;
            int first = isLast ? machine.Stack.Base : machine.Stack.Frames[depth + 1].CallerBase;
            Op* at = isLast ? machine.Next : machine.Stack.Frames[depth + 1].Call;
            int end = machine.Stack.Frames[depth].Top;
            if (!isLast)
                end = Math.Min(
                    end,
                    depth + 1 == machine.Stack.Depth ? machine.Stack.Base : machine.Stack.Frames[depth + 2].CallerBase
                );
            bool isInCode = at is not null && at != machine.Program.End;
            if (fields.IsReading && (first < 0 || !isInCode))
                throw Corrupt("The frames are inconsistent.");
            FunctionBody body = machine.Program.FunctionAt(at);
            if (fields.IsReading && machine.Stack.Frames[depth].Top != first + body.Registers)
                throw Corrupt("A frame's size does not match its function.");
            int instruction = (int)(at - body.Start);
            for (int register = 0; first + register < end && register < body.Registers; register++)
                if (register < body.Variables || machine.IsLive(body, depth, instruction, register))
                    fields.Visit(ref machine.Stack.RegisterOf(depth, register));
        }
    }

    private static void VisitPending(ValueMachine machine, ObjectVisitor fields)
    {
        fields.Visit(ref machine.Result);
        fields.Visit(ref machine.Exceptions.Uncaught);
        fields.Visit(ref machine.Continuation.HasPending);
        fields.Visit(ref machine.Exceptions.Report);
        fields.Visit(ref machine.Exceptions.ExitCode);
        machine.Continuation.VisitCall(fields);
        machine.Stopped = (Stop)fields.Visit((int)machine.Stopped);
        machine.Fault = (Fault)fields.Visit((int)machine.Fault);

        var asked = (HostRequestKind)fields.Visit((int)machine.Request.Kind);
        int index = fields.Visit(machine.Request.Index);
        int limit = fields.Visit(machine.Stack.RecursionLimit);
        fields.Visit(ref machine.Output);
        TupleObject? call = machine.Request.Call;
        if (asked == HostRequestKind.Function)
            fields.Visit(ref call);
        machine.Continuation.Request = new HostRequest(asked, index, int.MaxValue) { Payload = call };
        if (fields.IsReading)
            Recursion.SetLimit(machine, limit);
        fields.Visit(ref machine.Heap.ArithmeticContext);
        fields.Visit(ref machine.Singletons);
        if (fields.IsReading && !(Enum.IsDefined(machine.Stopped) && Enum.IsDefined(machine.Fault)))
            throw Corrupt("The stop reason is invalid.");
        machine.Heap.Visit(fields, isInInstruction: machine.Continuation.HasPending || machine.Stopped == Stop.Waiting);
        machine.GeneratorSearch.Visit(fields);
        machine.ViewSearch.Visit(fields);
    }
}
