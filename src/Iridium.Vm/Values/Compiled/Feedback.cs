using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// The kinds of operands that an instruction has been executed with. The JIT emits inline code only for these.
/// </summary>
[Flags]
internal enum Seen
{
    Executed = 1 << 0,

    /// <summary>Operands for which there is no inline code.</summary>
    Other = 1 << 1,
    Integers = 1 << 2,
    Floats = 1 << 3,

    /// <summary>A float and an integer.</summary>
    Mixed = 1 << 4,
    Boolean = 1 << 5,
    String = 1 << 6,
    List = 1 << 7,
    Tuple = 1 << 8,
    Dict = 1 << 9,
    Range = 1 << 10,

    /// <summary>An iterator over other built-in data.</summary>
    Iterator = 1 << 11,

    /// <summary>A generator, or a callee that creates one.</summary>
    Generator = 1 << 12,

    /// <summary>An instance of a user-defined class; for GETATTR, one that has the attribute in a slot.</summary>
    Instance = 1 << 13,
    Property = 1 << 14,
    Function = 1 << 15,
    BoundMethod = 1 << 16,
    Constructor = 1 << 17,
    Native = 1 << 18,
    BuiltInClass = 1 << 19,

    /// <summary>METHOD has found a method of its receiver, or a call follows such a METHOD.</summary>
    Receiver = 1 << 20,
    NoReceiver = 1 << 21,

    /// <summary>The left operand is the <see cref="RunningTotal"/> of a sum.</summary>
    Total = 1 << 22,

    /// <summary>A member has been found in another inline cache than the instruction's first.</summary>
    Polymorphic = 1 << 23,
    None = 1 << 24,

    Everything = (1 << 25) - 1,
}

/// <summary>
/// The type feedback of one instruction. It is only a hint, so machines on several threads update it without a lock.
/// </summary>
internal unsafe struct Feedback
{
    public Seen Seen;

    /// <summary>The built-in that a call has most recently invoked, if it has an inline implementation.</summary>
    public FastPath BuiltIn;

    /// <summary>How many more executions the interpreter records.</summary>
    public byte Remaining;

    /// <summary>
    /// Records the operands of an instruction that is about to be executed in the machine's current frame.
    /// </summary>
    public void Record(ValueMachine machine, Op* op)
    {
        Seen |=
            Seen.Executed
            | op->Plain switch
            {
                Opcode.Addiv => OfNumbers(machine.Register(op->B), 0),
                >= Opcode.Addv and <= Opcode.Xorv or >= Opcode.Eqv and <= Opcode.Ge => OfNumbers(
                    machine.Register(op->B),
                    machine.Register(op->C)
                ),
                Opcode.Jumpf or Opcode.Jumpt or Opcode.Setitem => Of(machine.Register(op->A)),
                Opcode.Notv or Opcode.Is or Opcode.Isnot or Opcode.Getitem or Opcode.Neg => Of(machine.Register(op->B)),
                Opcode.In or Opcode.Notin => OfSpecialMethods(machine.Register(op->C)),
                Opcode.Next or Opcode.Delegate => OfIterator(machine.Register(op->B)),
                Opcode.Getattr or Opcode.Method or Opcode.Special => OfMember(machine, op),
                Opcode.Callv => OfCall(machine, op),
                _ => 0,
            };
    }

    private static Seen OfNumbers(Value left, Value right) =>
        left.IsInteger
            ? right.IsInteger
                ? Seen.Integers
                : right.IsFloat
                    ? Seen.Mixed
                    : Seen.Other
            : left.IsFloat
                ? right.IsFloat
                    ? Seen.Floats
                    : right.IsInteger
                        ? Seen.Mixed
                        : Seen.Other
                : left.Ref is RunningTotal
                    ? Seen.Total
                    : Seen.Other | OfSpecialMethods(left);

    /// <summary>
    /// An instance of an enum or of a built-in type's subclass rarely has methods that compiled code can call directly.
    /// </summary>
    private static Seen OfSpecialMethods(Value value) =>
        value.Ref is InstanceObject { Payload.IsBound: false } item && !item.Class.Has(ClassTraits.HashByName)
            ? Seen.Instance
            : 0;

    private static Seen Of(Value value) =>
        value.Ref switch
        {
            ListObject => Seen.List,
            DictObject => Seen.Dict,
            TupleObject => Seen.Tuple,
            InstanceObject => Seen.Instance,
            _ => value.IsBoolean ? Seen.Boolean
            : value.IsInteger ? Seen.Integers
            : value.IsNone ? Seen.None
            : Seen.Other,
        };

    private static Seen OfIterator(Value value) =>
        value.Ref switch
        {
            IteratorObject { Kind: IteratorKind.List } => Seen.List,
            IteratorObject { Kind: IteratorKind.Range } => Seen.Range,
            IteratorObject => Seen.Iterator,
            GeneratorObject { Body.Code.IsCoroutine: false } => Seen.Generator,
            _ => Seen.Other,
        };

    private static Seen OfMember(ValueMachine machine, Op* op)
    {
        Value target = machine.Register(op->B);
        if (FastPaths.ShapeOf(machine, target) is not { } shape)
            return Seen.Other;
        // The first execution creates the cache.
        InlineCache first = FastPaths.CacheOf(machine, op->E);
        if (first.For(shape) is not { } cache)
            return 0;
        return (cache == first ? 0 : Seen.Polymorphic)
            | (
                op->Plain == Opcode.Getattr
                    ? cache.Place == MemberPlace.Slot
                        ? Seen.Instance
                        : cache.Getter is null
                            ? Seen.Other
                            : Seen.Property
                    : cache.MethodShape is null
                        ? Seen.Other
                        : target.Ref is string
                            ? Seen.String
                            : Seen.Receiver
            );
    }

    private Seen OfCall(ValueMachine machine, Op* op)
    {
        object? callee = machine.Register(op->A).Ref;
        bool hasNames = op->D >= 0;
        if (callee is NativeFunction native)
            BuiltIn = native.FastPath;
        return (op->C != 0 && machine.Register((ushort)(op->A + Op.Bytes)).IsBound ? Seen.Receiver : Seen.NoReceiver)
            | callee switch
            {
                FunctionObject { Body.MakesGenerator: true } => hasNames ? Seen.Other : Seen.Generator,
                FunctionObject function when IsDirect(function) => Seen.Function,
                NativeFunction when !hasNames => Seen.Native,
                BoundMethod { Function.Ref: FunctionObject function } when IsDirect(function) => Seen.BoundMethod,
                ClassObject { IsBuiltIn: true } when !hasNames => Seen.BuiltInClass,
                ClassObject { DirectInitializer: { } function } when IsDirect(function) => Seen.Constructor,
                _ => Seen.Other,
            };

        bool IsDirect(FunctionObject function) =>
            function.Body.AllowsDirectCalls
            && (function.Body.BindsFreely || CallShortcuts.ShortcutOf(machine, function) is null);
    }
}
