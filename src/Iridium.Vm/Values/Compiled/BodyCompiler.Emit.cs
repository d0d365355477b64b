using System.Reflection;
using System.Reflection.Emit;
using Iridium.Vm.Jit;

namespace Iridium.Vm.Values;

/// <remarks>The IL for single steps. A register is a byte offset into the locals, as in <see cref="Op"/>.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    /// <summary>Must match the layout of <c>Value</c>, whose bits follow an 8-byte reference.</summary>
    private const int BitsOffset = 8;

    // The arguments of the method: the CompiledBody, and then those of BodyCode.
    private static readonly IlExpression Owner = IlVariable.Argument(0);
    private static readonly IlExpression Machine = IlVariable.Argument(1);
    private static readonly IlExpression Callee = IlVariable.Argument(2);
    private static readonly IlExpression Arguments = IlVariable.Argument(3);
    private static readonly IlExpression CallSite = IlVariable.Argument(4);
    private static readonly IlExpression EntryCode = IlVariable.Argument(5);

    private static readonly IlVariable Budget = OfMachine(nameof(ValueMachine.Budget));
    private static readonly IlExpression Null = new(il => il.Emit(OpCodes.Ldnull));
    private static readonly ConstructorInfo NewValue = typeof(Value).GetConstructor(
        BindingFlags.Instance | BindingFlags.NonPublic,
        [typeof(object), typeof(long)]
    )!;

    /// <summary>The tags of <see cref="Value"/>.</summary>
    private static readonly Type Integer = (Type)Value.IntegerTag,
        Float = (Type)Value.FloatTag,
        Boolean = (Type)Value.BooleanTag,
        None = (Type)Value.NoneTag;

    private IlExpression ValueRef => _value.Field<Value>(nameof(Value.Ref));

    private IlExpression ValueBits => _value.Field<Value>(nameof(Value.Bits));

    private IlExpression PlaceRef => _place.Field<Value>(nameof(Value.Ref));

    private IlExpression ShapeOfObject => _object.Field<HeapObject>(nameof(HeapObject.Shape));

    private static IlVariable OfMachine(string field) => Machine.Field<ValueMachine>(field);

    private static IlExpression Step(string method, params IlExpression[] arguments) =>
        IlExpression.Call(typeof(CompiledSteps), method, arguments);

    private static IlExpression Fast(string method, params IlExpression[] arguments) =>
        IlExpression.Call(typeof(FastPaths), method, arguments);

    /// <summary>Assigns an object, and jumps if it is null.</summary>
    private void Assign(IlVariable local, IlExpression value, Label ifNull)
    {
        Assign(local, value);
        Require(local, ifNull);
    }

    private IlExpression Address(int register) => _locals.Offset(register);

    private IlExpression Pointer(int register) => Address(register).Apply(OpCodes.Conv_U);

    private IlVariable Ref(int register) => RefAt(_locals, register);

    private IlVariable Bits(int register) => BitsAt(_locals, register);

    private IlVariable FloatBits(int register) => IlVariable.At(Address(register + BitsOffset), sizeof(double));

    private IlExpression ValueIn(int register) => Address(register).Then(il => il.Emit(OpCodes.Ldobj, typeof(Value)));

    private static IlVariable RefAt(IlExpression values, int offset) =>
        IlVariable.At(values.Offset(offset), OpCodes.Ldind_Ref, OpCodes.Stind_Ref);

    private static IlVariable BitsAt(IlExpression values, int offset) =>
        IlVariable.At(values.Offset(offset + BitsOffset), OpCodes.Ldind_I8, OpCodes.Stind_I8);

    /// <remarks>
    /// The halves are always stored and loaded separately, because a processor cannot forward two stores to one wider
    /// load.
    /// </remarks>
    private void SetRegister(int register, IlExpression reference, IlExpression bits, bool isFloat = false)
    {
        Assign(isFloat ? FloatBits(register) : Bits(register), bits);
        Assign(Ref(register), reference);
    }

    private void Move(int to, int from) => SetRegister(to, Ref(from), Bits(from));

    private void SetObject(int register, IlExpression item) => SetRegister(register, item, 0L);

    private void SetFromValue(int register) => SetRegister(register, ValueRef, ValueBits);

    /// <summary>Copies the value at an offset from <see cref="_place"/> to a register.</summary>
    private void SetFromPlace(int register, int offset = 0) =>
        SetRegister(register, RefAt(_place, offset), BitsAt(_place, offset));

    /// <summary>
    /// Copies a register to an offset from <see cref="_place"/>, as <see cref="FastPaths.Copy"/> does.
    /// </summary>
    private void CopyToPlace(int register, int offset = 0)
    {
        Label isSame = NewLabel();
        Assign(BitsAt(_place, offset), Bits(register));
        Branch(RefAt(_place, offset), OpCodes.Beq, Ref(register), isSame);
        Assign(RefAt(_place, offset), Ref(register));
        Mark(isSame);
    }

    /// <summary>Stores the result of a fast path in a register, and jumps if it is unbound.</summary>
    private void SetResult(int register, IlExpression result, Label ifUnbound)
    {
        Assign(_value, result);
        Require(ValueRef, ifUnbound);
        SetFromValue(register);
    }

    /// <summary>Points <see cref="_place"/> at an element of an array.</summary>
    private void Locate(IlExpression array, IlExpression index) =>
        Assign(_place, array.Then(index.ToInt32().Emit).Then(il => il.Emit(OpCodes.Ldelema, typeof(Value))));

    /// <summary>Jumps if a value is false, zero or null.</summary>
    private void Require(IlExpression value, Label otherwise) => Branch(value, OpCodes.Brfalse, otherwise);

    private void RequireEqual(IlExpression left, IlExpression right, Label otherwise) =>
        Branch(left, OpCodes.Bne_Un, right, otherwise);

    private void RequireTag(int register, Type tag, Label otherwise) => RequireEqual(Ref(register), tag, otherwise);

    /// <summary>Whether an object has exactly the given type. It must not be null.</summary>
    private static IlExpression HasType(IlExpression item, Type type) =>
        IlExpression.Call(typeof(Type), "op_Equality", IlExpression.Call(typeof(object), nameof(GetType), item), type);

    /// <summary>Loads a register into <see cref="_object"/>, and jumps unless it has exactly the given type.</summary>
    private void Require<T>(int register, Label otherwise)
    {
        Assign(_object, Ref(register), otherwise);
        Require(HasType(_object, typeof(T)), otherwise);
    }

    /// <summary>Like <see cref="Require{T}"/>, for a list that is not an instance of a subclass.</summary>
    private void RequirePlainList(int register, Label otherwise)
    {
        Require<ListObject>(register, otherwise);
        RequireEqual(ShapeOfObject, OfMachine(nameof(ValueMachine.ListShape)), otherwise);
    }

    /// <summary>Returns the first inline cache of an instruction.</summary>
    private static IlExpression CacheOf(Op* op) =>
        OfMachine(nameof(ValueMachine.Caches))
            .Apply(OpCodes.Ldelem_Ref, op->E >> InlineCache.PageBits)
            .Apply(OpCodes.Ldelem_Ref, op->E & ((1 << InlineCache.PageBits) - 1));

    private void ReturnUnbound(IlExpression bits) =>
        Return(Null.Then(bits.Emit).Then(il => il.Emit(OpCodes.Newobj, NewValue)));
}
