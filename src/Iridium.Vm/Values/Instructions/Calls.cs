using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Calls and returns. Arguments are on the stack starting at <c>window</c>, positional ones first. The callee's frame
/// begins there too, so a simple call copies nothing.
/// </summary>
internal static unsafe class Calls
{
    /// <summary>CALLV: the callee is in register a, with its arguments above it.</summary>
    public static bool CallRegisters(ValueMachine machine, Op* op)
    {
        Value callee = machine.Register(op->A);
        if (
            callee.Ref is ClassObject { IsBuiltIn: false } type
            && CallShortcuts.TryCreateRecord(machine, op, type) is { } isDone
        )
            return isDone;
        if (machine.Stack.Current.UsesStack)
            return CallOnStack(machine, op, callee);
        machine.Stack.MoveArguments(ref machine.Stack.Current, op);
        if (!CallOnStack(machine, op, callee))
            return false;
        machine.Stack.Current.FirstMoved = 0;
        return true;
    }

    private static bool CallOnStack(ValueMachine machine, Op* op, Value callee)
    {
        int window = machine.Stack.Base + op->A / Op.Bytes + 1;
        int count = op->B;
        // After METHOD, the first slot holds the receiver or is unbound.
        if (op->C != 0)
        {
            if (machine.Stack.Values[window].IsBound)
                count++;
            else
                window++;
        }
        ReadOnlySpan<Value> names = op->D < 0 ? default : ((TupleObject)machine.Constants[op->D].Ref!).Items;
        return callee.Ref switch
        {
            FunctionObject function => Enter(machine, ReturnKind.Store, function, window, count, names),
            NativeFunction native when op->D < 0 => NativeCalls.CallNative(machine, native, window, count),
            ClassObject type when op->D < 0 => Constructors.CallClass(machine, type, window, count),
            _ => Invoke(machine, ReturnKind.Store, callee, window, count, names),
        };
    }

    /// <summary>
    /// CALLX: positional arguments are in a list or tuple, and keyword arguments in a dict. Neither is kept or changed.
    /// </summary>
    public static bool CallSpread(ValueMachine machine, Op* op)
    {
        ReadOnlySpan<Value> operands = machine.Registers(op->A, 3);
        ReadOnlySpan<Value> positional = operands[1].Ref switch
        {
            ListObject list => list.Items,
            TupleObject tuple => tuple.Items,
            _ => default,
        };
        return Invoke(machine, ReturnKind.Store, operands[0], positional, operands[2].Ref as DictObject);
    }

    /// <summary>Calls with arguments that are not on the stack yet.</summary>
    public static bool Invoke(ValueMachine machine, ReturnKind kind, Value callee, ReadOnlySpan<Value> arguments)
    {
        int window = machine.Stack.Current.Top;
        int count = arguments.Length;
        if (
            callee.Ref is NativeFunction { TakesClass: false } small
            && small.NeedsOnlyDefaults(count, NativeCalls.FewArguments.Count)
        )
            return NativeCalls.RunWithFewArguments(machine, kind, small, arguments);
        machine.Meter.Work(count / 8);
        machine.Stack.EnsureRoom(window + count);
        machine.Stack.PlaceArguments(arguments, window);
        return callee.Ref is FunctionObject function
            ? Enter(machine, kind, function, window, count, [])
            : Invoke(machine, kind, callee, window, count, []);
    }

    public static bool Invoke(
        ValueMachine machine,
        ReturnKind kind,
        Value callee,
        ReadOnlySpan<Value> arguments,
        DictObject? keywords
    ) =>
        keywords is { Count: > 0 }
            ? InvokeWithKeywords(machine, kind, callee, arguments, keywords)
            : Invoke(machine, kind, callee, arguments);

    private static bool InvokeWithKeywords(
        ValueMachine machine,
        ReturnKind kind,
        Value callee,
        ReadOnlySpan<Value> arguments,
        DictObject keywords
    )
    {
        int window = machine.Stack.Current.Top;
        int count = arguments.Length + keywords.Count;
        // Binding moves the keyword arguments above all others.
        machine.Stack.EnsureRoom(window + count + keywords.Count);
        machine.Meter.Work(arguments.Length / 8 + HashTable.LookupFuel * keywords.Count);
        NativeCalls.FewArguments few = default;
        Span<Value> names =
            keywords.Count <= NativeCalls.FewArguments.Count
                ? few[..keywords.Count]
                : machine.Meter.Scratch<Value>(keywords.Count);
        keywords.ChargeForDeletedEntries(machine.Meter);
        int at = 0;
        foreach (int index in keywords.Indexes)
        {
            if (PlainData.Unwrap(keywords.KeyAt(index)).String is not { } name)
                return machine.Throw(ErrorKind.TypeError, "keywords must be strings");
            machine.Meter.Debt += name.Length / 64;
            names[at] = name;
            FastPaths.Put(ref machine.Stack.Values[window + arguments.Length + at++], keywords.ItemAt(index));
        }
        machine.Stack.PlaceArguments(arguments, window);
        return Invoke(machine, kind, callee, window, count, names);
    }

    /// <param name="kind">How the instruction at <see cref="ValueMachine.Next"/> consumes the result.</param>
    /// <param name="callee">Any value.</param>
    /// <param name="window">The location of the arguments.</param>
    /// <param name="names">The names of the trailing keyword arguments.</param>
    public static bool Invoke(
        ValueMachine machine,
        ReturnKind kind,
        Value callee,
        int window,
        int count,
        ReadOnlySpan<Value> names
    )
    {
        for (int step = 0; ; step++)
        {
            if (step > Meter.MaxNesting)
                return machine.Throw(ErrorKind.RecursionError, "maximum recursion depth exceeded");
            // A method or a callable object takes two steps. Only a chain of them moves the arguments again and again.
            if (step > 2)
                machine.Meter.Work(1 + count / 8);
            switch (callee.Ref)
            {
                case FunctionObject function:
                    return Enter(machine, kind, function, window, count, names);
                case NativeFunction native:
                    return NativeCalls.Run(machine, kind, native, window, count, names);
                case BoundMethod method:
                    machine.Stack.PutFirst(method.Self, window, count++);
                    callee = method.Function;
                    continue;
                case ClassObject type:
                    return Constructors.Construct(machine, kind, type, window, count, names);
                case MethodWrapper { BindsClass: false } wrapper:
                    callee = wrapper.Function;
                    continue;
            }
            Value member = machine.Members.FindMember(callee, "__call__");
            if (!member.IsBound)
                return ThrowNotCallable(machine, callee);
            if (member.Ref is MethodWrapper)
                member = machine.Attributes.BindBuiltIn(member, callee, Classes.Of(callee));
            else
                machine.Stack.PutFirst(callee, window, count++);
            callee = member;
        }
    }

    private static bool ThrowNotCallable(ValueMachine machine, Value callee) =>
        machine.Throw(ErrorKind.TypeError, $"'{callee.TypeName}' object is not callable{SuggestCall(machine, callee)}");

    /// <summary>
    /// Returns a hint for code that has <c>import datetime</c> but needs <c>from datetime import datetime</c>.
    /// </summary>
    [Bounded("A module's name is short; see ModuleMembers.Describe.")]
    private static string SuggestCall(ValueMachine machine, Value callee) =>
        callee.Ref is ModuleObject module
        && machine.Modules.GetVariable(module, module.Name).Ref is FunctionObject or NativeFunction or ClassObject
            ? $". Did you mean: '{module.Name}.{module.Name}(...)'?"
            : "";

    /// <summary>Enters a Python function, or creates its generator.</summary>
    public static bool Enter(
        ValueMachine machine,
        ReturnKind kind,
        FunctionObject function,
        int window,
        int count,
        ReadOnlySpan<Value> names
    )
    {
        FunctionBody body = function.Body;
        body.Prepare();
        machine.Stack.EnsureRoom(window + Math.Max(body.Registers, count));
        if (count != body.FirstCell || count != body.Positional || names.Length != 0)
        {
            if (
                !body.BindsFreely
                && CallShortcuts.ShortcutOf(machine, function) is { } shortcut
                && CallShortcuts.TryShortcut(machine, shortcut, kind, window, count, names) is { } isDone
            )
                return isDone;
            if (!Bind(machine, function, window, count, names))
                return false;
        }
        FastPaths.FillFrame(machine.Stack.Values.AsSpan(window), function);
        return body.MakesGenerator
            ? Generators.MakeGenerator(machine, kind, body, window)
            : Push(machine, kind, window, body.Registers) && Begin(machine, body);
    }

    /// <returns>False if the arguments do not match, after raising a TypeError.</returns>
    /// <remarks>It is not inlined, because every call would then have to clear its many locals.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool Bind(
        ValueMachine machine,
        FunctionObject function,
        int window,
        int count,
        ReadOnlySpan<Value> names
    )
    {
        ParameterList parameters = function.Body.Parameters;
        int outcome = parameters.BindOnStack(machine, window, count, names);
        Span<Value> bound = machine.Stack.Values.AsSpan(window);
        int given = count - names.Length;
        if (
            outcome == ParameterList.Fits
            && FastPaths.FillDefaults(bound, function, Math.Min(given, function.Body.Positional))
        )
            return true;
        int optional = function.Defaults.Count;
        return machine.Throw(
            ErrorKind.TypeError,
            parameters.Explain(machine, function.QualifiedName, outcome, given, names, bound, optional)
        );
    }

    /// <summary>Pushes a frame whose registers begin at <paramref name="window"/>.</summary>
    /// <returns>False if there are too many frames, after raising a RecursionError.</returns>
    public static bool Push(ValueMachine machine, ReturnKind kind, int window, int registers)
    {
        if (machine.Stack.Depth + 1 >= machine.Stack.PlainFrames && !Recursion.TryMakeRoomForFrame(machine))
            return machine.Throw(ErrorKind.RecursionError, "maximum recursion depth exceeded");
        ref Frame frame = ref machine.Stack.Frames[++machine.Stack.Depth];
        frame.Call = machine.Next;
        frame.CallerBase = machine.Stack.Base;
        frame.Top = window + registers;
        frame.Kind = kind;
        machine.Stack.Base = window;
        return true;
    }

    private static bool Begin(ValueMachine machine, FunctionBody body)
    {
        machine.GoTo(body.Start);
        return false;
    }

    /// <summary>Pops the current frame and moves to the calling instruction.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReturnKind Pop(ValueMachine machine)
    {
        ref Frame frame = ref machine.Stack.Frames[machine.Stack.Depth--];
        machine.Stack.Base = frame.CallerBase;
        machine.Budget += (byte*)frame.Call - (byte*)machine.Next;
        machine.Next = frame.Call;
        ReturnKind kind = frame.Kind;
        if (frame.Handled is not null)
            machine.Exceptions.HandlingFrames--;
        frame = default;
        return kind;
    }

    /// <summary>RETURN, for results that need more than a store.</summary>
    public static bool Return(ValueMachine machine, Value result)
    {
        GeneratorObject? generator = machine.Stack.Current.Generator;
        ReturnKind kind = Pop(machine);
        if (generator is not null)
        {
            bool isAsynchronous = generator.IsAsynchronous;
            generator.End();
            if (isAsynchronous)
                return Generators.ThrowEnd(machine);
            return machine.Continue(Generators.FinishGenerator(machine, kind, result));
        }
        return machine.Continue(Results.Finish(machine, kind, result));
    }
}
