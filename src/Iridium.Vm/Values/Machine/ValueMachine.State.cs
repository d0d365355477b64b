using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <remarks>Enumerates a program's entire state, for snapshots and memory counting.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>The stack range that holds the arguments of the running native function.</summary>
    private (int First, int End) _native;

    /// <summary>The instruction that has set <see cref="_native"/>. At any other one, that range is stale.</summary>
    private Op* _nativeCaller;

    /// <summary>
    /// Looks for references to a deleted generator. Its allowance covers every search of a heap of several thousand
    /// objects.
    /// </summary>
    internal ReferenceSearch GeneratorSearch { get; } = new(allowance: 20_000);

    /// <summary>
    /// Looks for views of a buffer that is resized. Only a faulty program has one, so its allowance is small.
    /// </summary>
    internal ReferenceSearch ViewSearch { get; } = new(allowance: 50);

    private bool IsLive(FunctionBody body, int depth, int instruction, int register) =>
        depth == Depth
            ? body.IsLive(instruction, register)
            : body.IsLive(instruction, register, Frames[depth + 1].Kind);

    private bool IsArgument(int place) => place >= _native.First && place < _native.End;

    /// <summary>Keeps a recount from clearing registers that hold the arguments of a call in progress.</summary>
    internal void HoldArguments(int window, int count)
    {
        _native = (window, window + count);
        _nativeCaller = Next;
    }

    /// <summary>The image that a snapshot was taken from, if this image extends it, as a query's image does.</summary>
    internal ProgramCode? Continues { get; set; }

    /// <summary>
    /// Visits every part of the state in a fixed order. When reading, the values are not yet validated.
    /// </summary>
    [Amortized("A recount or a search charges for it, and the memory limit bounds a snapshot.")]
    internal void Visit(ObjectVisitor fields)
    {
        Loader.VisitLoadedCode(fields);
        Visit(fields, ref Next);
        fields.Visit(ref Depth);
        fields.Visit(ref Base);
        fields.Visit(ref Exceptions.HandlingFrames);
        if (fields.IsReading)
        {
            Frames = new Frame[Math.Max(32, fields.ValidateLength(Depth + 1, Depth))];
            if ((uint)Base > MaxStack)
                throw Corrupt("A frame begins beyond the stack.");
        }
        for (int depth = 1; depth <= Depth; depth++)
            Visit(fields, ref Frames[depth]);
        if (fields.IsReading)
        {
            if ((uint)Frames[Depth].Top > MaxStack)
                throw Corrupt("A frame ends beyond the stack.");
            if (Exceptions.HandlingFrames != Frames.Count(frame => frame.Handled is not null))
                throw Corrupt("The count of handled exceptions does not match the frames.");
            Stack = new Value[Math.Max(InitialStack, Frames[Depth].Top) + Margin];
        }
        VisitRegisters(fields);
        // Most slots belong to modules that were not imported.
        int globals = Numbering.Globals.Length;
        int modules = Numbering.Modules.Length;
        Func<int, bool> isBound = at => Globals[at].IsBound,
            isImported = at => Modules.All[at] is not null;
        for (int slot = NextGlobal(0); slot < globals; slot = NextGlobal(slot + 1))
            fields.Visit(ref Globals[slot]);
        for (int number = NextModule(0); number < modules; number = NextModule(number + 1))
            fields.Visit(ref Modules.All[number]);
        Loader.VisitLoadedModules(fields);
        Modules.VisitLibraryModules(fields);
        VisitPending(fields);

        int NextGlobal(int from) => NextBound(fields, from, globals, isBound);
        int NextModule(int from) => NextBound(fields, from, modules, isImported);
    }

    /// <summary>
    /// Whether each generator's frame runs that generator's code. This can be checked only after all objects are read.
    /// </summary>
    [Bounded("It checks a snapshot once, whose frames have been read.")]
    internal bool GeneratorsFitFrames()
    {
        for (int depth = 1; depth <= Depth; depth++)
        {
            if (Frames[depth].Generator is not { } generator)
                continue;
            bool isActive = Exceptions.IsEnding(depth) || generator is { IsRunning: true, IsCompleted: false };
            if (!Frames[depth].IsSpecial || !isActive || generator.Body != FrameAt(depth).Body)
                return false;
        }
        return true;
    }

    /// <summary>
    /// Visits the index of the next bound slot, or the length. It is encoded as a distance, which usually takes one
    /// byte.
    /// </summary>
    [Amortized("A recount or a search charges for it, and the memory limit bounds a snapshot.")]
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

    private void Visit(ObjectVisitor fields, ref Op* place)
    {
        const int InUnit = -2;
        FunctionBody body = place is null || Program.Loaded is null ? Program.Functions[0] : Program.FunctionAt(place);
        int number =
            place is null ? -1
            : body.Code.Unit is not null ? InUnit
            : Program.IndexOf(place);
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
        if (number < -1 || number > Program.Length)
            throw Corrupt("There is no such instruction.");
        if (number == Continues?.Length)
            number = Program.Length;
        place = number < 0 ? null : Program.InstructionAt(number);
    }

    internal static InvalidCastException Corrupt(string what) => new(what);

    private void Visit(ObjectVisitor fields, ref Frame frame)
    {
        Visit(fields, ref frame.Call);
        fields.Visit(ref frame.CallerBase);
        fields.Visit(ref frame.Top);
        int kind = (int)frame.Kind;
        fields.Visit(ref kind);
        frame.Kind = (ReturnKind)kind;
        if (fields.IsReading && !frame.Kind.MayFollow(frame.Call))
            throw Corrupt("The return kind does not match the calling instruction.");
        fields.Visit(ref frame.IsSpecial);
        fields.Visit(ref frame.Handled);
        fields.Visit(ref frame.Generator);
    }

    /// <summary>Visits the live registers of each frame, up to the start of the next frame.</summary>
    [Amortized("A recount or a search charges for it, and the memory limit bounds a snapshot.")]
    private void VisitRegisters(ObjectVisitor fields)
    {
        for (int depth = 1; depth <= Depth; depth++)
        {
            bool isLast = depth == Depth;
            int first = isLast ? Base : Frames[depth + 1].CallerBase;
            Op* at = isLast ? Next : Frames[depth + 1].Call;
            int end = Frames[depth].Top;
            if (!isLast)
                end = Math.Min(end, depth + 1 == Depth ? Base : Frames[depth + 2].CallerBase);
            bool isInCode = at is not null && at != Program.End;
            if (fields.IsReading && (first < 0 || !isInCode))
                throw Corrupt("The frames are inconsistent.");
            FunctionBody body = Program.FunctionAt(at);
            if (fields.IsReading && Frames[depth].Top != first + body.Registers)
                throw Corrupt("A frame's size does not match its function.");
            int instruction = (int)(at - body.Start);
            for (int register = 0; first + register < end && register < body.Registers; register++)
                if (register < body.Variables || IsLive(body, depth, instruction, register))
                    fields.Visit(ref RegisterOf(depth, register));
        }
    }

    private void VisitPending(ObjectVisitor fields)
    {
        Value result = Result;
        ExceptionObject? uncaught = Exceptions.Uncaught;
        bool hasPending = HasPending;
        fields.Visit(ref result);
        fields.Visit(ref uncaught);
        fields.Visit(ref hasPending);
        Result = result;
        Exceptions.Uncaught = uncaught;
        HasPending = hasPending;
        Value report = Exceptions.Report;
        int exitCode = Exceptions.ExitCode;
        fields.Visit(ref report);
        fields.Visit(ref exitCode);
        Exceptions.Report = report;
        Exceptions.ExitCode = exitCode;
        if (hasPending)
        {
            Value[]? arguments = _arguments;
            fields.Visit(ref _callee);
            fields.Visit(ref arguments);
            fields.Visit(ref _keywords);
            _arguments = arguments!;
        }
        int pending = (int)_pendingKind;
        int reply = (int)_replyKind;
        int stopped = (int)Stopped;
        int fault = (int)Fault;
        fields.Visit(ref pending);
        fields.Visit(ref reply);
        fields.Visit(ref stopped);
        fields.Visit(ref fault);
        _pendingKind = (ReturnKind)pending;
        _replyKind = (ReturnKind)reply;
        Stopped = (Stop)stopped;
        Fault = (Fault)fault;
        int asked = (int)Request.Kind;
        int index = Request.Index;
        int limit = RecursionLimit;
        long output = Output;
        fields.Visit(ref asked);
        fields.Visit(ref index);
        fields.Visit(ref limit);
        fields.Visit(ref output);
        TupleObject? call = Request.Call;
        if ((HostRequestKind)asked == HostRequestKind.Function)
            fields.Visit(ref call);
        Request = new HostRequest((HostRequestKind)asked, index, int.MaxValue) { Payload = call };
        Output = output;
        if (fields.IsReading)
            LimitRecursion(limit);
        fields.Visit(ref Meter.Heap.ArithmeticContext);
        fields.Visit(ref Singletons);
        if (fields.IsReading && !(Enum.IsDefined(Stopped) && Enum.IsDefined(Fault)))
            throw Corrupt("The stop reason is invalid.");
        Meter.Visit(fields, isInInstruction: HasPending || Stopped == Stop.Waiting);
        GeneratorSearch.Visit(fields);
        ViewSearch.Visit(fields);
    }

    /// <summary>
    /// The parameter of compiled top-level code that holds its global namespace. Every function of the unit captures it
    /// as its first cell.
    /// </summary>
    internal const string GlobalsVariable = ".globals";

    /// <summary>The second parameter of compiled top-level code, which holds its local namespace.</summary>
    internal const string LocalsVariable = ".locals";

    /// <summary>The image by whose numbers a snapshot refers to functions, instructions and variables.</summary>
    internal ProgramCode Numbering => (Continues ?? Program).Base;
}
