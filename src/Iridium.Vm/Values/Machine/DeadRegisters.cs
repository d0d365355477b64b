namespace Iridium.Vm.Values;

/// <summary>
/// Clears the registers that no instruction will read, so that a count of live objects does not reach their contents.
/// It remembers where the arguments of the running native function are, because those must stay.
/// </summary>
internal unsafe struct DeadRegisters
{
    /// <summary>The end of the arguments of the native function that compiled code has most recently called.</summary>
    private Value* _argumentsEnd;

    /// <summary>The stack range that holds the arguments of the running native function.</summary>
    private (int First, int End) _native;

    /// <summary>The instruction that has set <see cref="_native"/>. At any other one, that range is stale.</summary>
    private Op* _nativeCaller;

    /// <summary>Clears stale registers so that they keep no objects alive.</summary>
    public void Clear(ValueMachine machine)
    {
        if (_nativeCaller != machine.Next)
            _native = default;
        for (int depth = 1; depth <= machine.Stack.Depth; depth++)
        {
            ref Frame frame = ref machine.Stack.Frames[depth];
            (FunctionBody body, int instruction, _) = machine.FrameAt(depth);
            int first = machine.Stack.BaseOf(depth);
            int count = machine.Stack.CountRegisters(depth);
            // The current instruction might have written its result before completing.
            int result = depth == machine.Stack.Depth ? machine.Next->A / Op.Bytes : -1;
            bool isCalling =
                depth == machine.Stack.Depth && machine.Next->Plain == Isa.Opcode.Callv && frame.FirstMoved == 0;
            for (int register = 0; register < frame.Top - first + Locals.Spare; register++)
            {
                bool isDead =
                    register >= count
                    || register >= body.Variables
                        && register != result
                        && !machine.IsLive(body, depth, instruction, register);
                bool isUnusedOnStack = register < count && (isDead || frame.IsOffStack(register));
                if (isUnusedOnStack && !IsArgument(first + register))
                    machine.Stack.Values[first + register] = default;
                if (!isDead && frame.IsOffStack(register))
                    continue;
                if (register < frame.InPlace?.Length)
                    frame.InPlace[register] = default;
                bool isPassedOn = isCalling && register > result && frame.Locals + register < _argumentsEnd;
                if (frame.Locals is not null && !isPassedOn)
                    frame.Locals[register] = default;
            }
        }
        int top = machine.Stack.Current.Top;
        // The arguments can be those of an earlier execution, far above frames that have ended since.
        if (_native.First > top)
            machine.Stack.Values.AsSpan(top.._native.First).Clear();
        machine.Stack.Values.AsSpan(Math.Min(machine.Stack.Values.Length, Math.Max(top, _native.End))).Clear();
    }

    private bool IsArgument(int place) => place >= _native.First && place < _native.End;

    /// <summary>Keeps a recount from clearing registers that hold the arguments of a call in progress.</summary>
    public void HoldArguments(ValueMachine machine, int window, int count)
    {
        _native = (window, window + count);
        _nativeCaller = machine.Next;
    }

    /// <summary>Like <see cref="HoldArguments"/>, for arguments in the locals of compiled code.</summary>
    public void HoldLocalsUpTo(Value* end) => _argumentsEnd = end;

    /// <summary>Call it when no native function is running.</summary>
    public void ForgetArguments() => _native = default;
}
