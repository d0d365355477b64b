using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;

namespace Iridium.Vm.Values;

/// <remarks>The IL for single steps. A register is a byte offset into the locals, as in <see cref="Op"/>.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    private const BindingFlags Any =
        BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Must match the layout of <c>Value</c>, whose bits follow an 8-byte reference.</summary>
    private const int BitsOffset = 8;

    private static readonly ConcurrentDictionary<(Type, string), MemberInfo> Members = [];
    private static readonly FieldInfo Budget = Field<ValueMachine>(nameof(ValueMachine.Budget));
    private static readonly FieldInfo ValueRef = Field<Value>(nameof(Value.Ref)),
        ValueBits = Field<Value>(nameof(Value.Bits));
    private static readonly FieldInfo ShapeOfObject = Field<HeapObject>(nameof(HeapObject.Shape));
    private static readonly ConstructorInfo NewValue = typeof(Value).GetConstructor(
        Any,
        [typeof(object), typeof(long)]
    )!;

    /// <summary>The tags of <see cref="Value"/>.</summary>
    private static readonly Type Integer = (Type)Value.IntegerTag,
        Float = (Type)Value.FloatTag,
        Boolean = (Type)Value.BooleanTag,
        None = (Type)Value.NoneTag;

    private static MemberInfo Member(Type type, string name) =>
        Members.GetOrAdd((type, name), static key => key.Item1.GetMember(key.Item2, Any).Single());

    private static FieldInfo Field<T>(string name) => (FieldInfo)Member(typeof(T), name);

    private Label NewLabel() => _il.DefineLabel();

    private void Mark(Label label) => _il.MarkLabel(label);

    private void Go(Label label) => _il.Emit(OpCodes.Br, label);

    private void Emit(OpCode code) => _il.Emit(code);

    private void Emit(OpCode branch, Label label) => _il.Emit(branch, label);

    private void Call(Type type, string method) => _il.Emit(OpCodes.Call, (MethodInfo)Member(type, method));

    private void CallStep(string method) => Call(typeof(CompiledSteps), method);

    private void CallFastPath(string method) => Call(typeof(FastPaths), method);

    private void Load(int number) => _il.Emit(OpCodes.Ldc_I4, number);

    private void Load(long number) => _il.Emit(OpCodes.Ldc_I8, number);

    private void Load(Op* op)
    {
        Load((long)op);
        Emit(OpCodes.Conv_U);
    }

    private void Load(Type tag)
    {
        _il.Emit(OpCodes.Ldtoken, tag);
        Call(typeof(Type), nameof(Type.GetTypeFromHandle));
    }

    private void Load(Argument argument) => _il.Emit(OpCodes.Ldarg_S, (byte)argument);

    private void Load(LocalBuilder local) => _il.Emit(OpCodes.Ldloc, local);

    private void Load(FieldInfo field) => _il.Emit(OpCodes.Ldfld, field);

    private void Load(Argument argument, FieldInfo field)
    {
        Load(argument);
        Load(field);
    }

    private void Load(LocalBuilder local, FieldInfo field)
    {
        Load(local);
        Load(field);
    }

    private void Store(LocalBuilder local) => _il.Emit(OpCodes.Stloc, local);

    /// <summary>Stores the object on the IL stack, and jumps if it is null.</summary>
    private void Store(LocalBuilder local, Label ifNull)
    {
        Store(local);
        Load(local);
        Emit(OpCodes.Brfalse, ifNull);
    }

    private void AddOffset(int bytes)
    {
        if (bytes == 0)
            return;
        Load(bytes);
        Emit(OpCodes.Add);
    }

    private void Address(int register)
    {
        _il.Emit(OpCodes.Ldloca, _locals);
        AddOffset(register);
    }

    private void Pointer(int register)
    {
        Address(register);
        Emit(OpCodes.Conv_U);
    }

    private void LoadRef(int register)
    {
        Address(register);
        Emit(OpCodes.Ldind_Ref);
    }

    private void LoadBits(int register)
    {
        Address(register + BitsOffset);
        Emit(OpCodes.Ldind_I8);
    }

    private void LoadValue(int register)
    {
        Address(register);
        _il.Emit(OpCodes.Ldobj, typeof(Value));
    }

    /// <remarks>
    /// The halves are always stored and loaded separately, because a processor cannot forward two stores to one wider
    /// load.
    /// </remarks>
    private void SetRegister(int register, Action loadRef, Action loadBits, OpCode? storeBits = null)
    {
        Address(register + BitsOffset);
        loadBits();
        Emit(storeBits ?? OpCodes.Stind_I8);
        Address(register);
        loadRef();
        Emit(OpCodes.Stind_Ref);
    }

    private void Move(int to, int from) => SetRegister(to, () => LoadRef(from), () => LoadBits(from));

    private void SetNumber(int register, Type tag, Action loadBits) =>
        SetRegister(register, () => Load(tag), loadBits, tag == Float ? OpCodes.Stind_R8 : null);

    private void SetObject(int register, Action load) => SetRegister(register, load, () => Load(0L));

    private void SetFromValue(int register) =>
        SetRegister(register, () => Load(_value, ValueRef), () => Load(_value, ValueBits));

    /// <summary>Copies the value at an offset from <see cref="_place"/> to a register.</summary>
    private void SetFromPlace(int register, int offset = 0)
    {
        SetRegister(register, () => Part(offset, OpCodes.Ldind_Ref), () => Part(offset + BitsOffset, OpCodes.Ldind_I8));

        void Part(int bytes, OpCode load)
        {
            Load(_place);
            AddOffset(bytes);
            Emit(load);
        }
    }

    /// <summary>
    /// Copies a register to an offset from <see cref="_place"/>, as <see cref="FastPaths.Copy"/> does.
    /// </summary>
    private void CopyToPlace(int register, int offset = 0)
    {
        Label isSame = NewLabel();
        Target(BitsOffset);
        LoadBits(register);
        Emit(OpCodes.Stind_I8);
        Target(0);
        Emit(OpCodes.Ldind_Ref);
        LoadRef(register);
        Emit(OpCodes.Beq, isSame);
        Target(0);
        LoadRef(register);
        Emit(OpCodes.Stind_Ref);
        Mark(isSame);

        void Target(int part)
        {
            Load(_place);
            AddOffset(offset + part);
        }
    }

    /// <summary>Stores the result of a fast path in a register, and jumps if it is unbound.</summary>
    private void SetResult(int register, Label ifUnbound)
    {
        Store(_value);
        Load(_value, ValueRef);
        Emit(OpCodes.Brfalse, ifUnbound);
        SetFromValue(register);
    }

    /// <summary>Points <see cref="_place"/> at an element of the array on the IL stack.</summary>
    private void Locate(Action loadIndex)
    {
        loadIndex();
        Emit(OpCodes.Conv_I4);
        _il.Emit(OpCodes.Ldelema, typeof(Value));
        Store(_place);
    }

    private void Locate(string arrayOfMachine, int index)
    {
        Load(Argument.Machine, Field<ValueMachine>(arrayOfMachine));
        Locate(() => Load(index));
    }

    private void JumpIfPlaceIsUnbound(Label label)
    {
        Load(_place, ValueRef);
        Emit(OpCodes.Brfalse, label);
    }

    private void RequireTag(int register, Type tag, Label otherwise)
    {
        LoadRef(register);
        Load(tag);
        Emit(OpCodes.Bne_Un, otherwise);
    }

    /// <summary>Jumps unless the object in a local has exactly the given type. The object must not be null.</summary>
    private void RequireType(LocalBuilder local, Type type, Label otherwise, bool isWanted = true)
    {
        Load(local);
        Call(typeof(object), nameof(GetType));
        Load(type);
        Call(typeof(Type), "op_Equality");
        Emit(isWanted ? OpCodes.Brfalse : OpCodes.Brtrue, otherwise);
    }

    /// <summary>Loads a register into <see cref="_object"/>, and jumps unless it has exactly the given type.</summary>
    private void Require<T>(int register, Label otherwise)
    {
        LoadRef(register);
        Store(_object, otherwise);
        RequireType(_object, typeof(T), otherwise);
    }

    /// <summary>Jumps unless <see cref="_object"/> has the shape that is in a field of the machine.</summary>
    private void RequireShape(string shape, Label otherwise)
    {
        Load(_object, ShapeOfObject);
        Load(Argument.Machine, Field<ValueMachine>(shape));
        Emit(OpCodes.Bne_Un, otherwise);
    }

    /// <summary>Loads the first inline cache of an instruction.</summary>
    private void LoadCache(Op* op)
    {
        Load(Argument.Machine, Field<ValueMachine>(nameof(ValueMachine.Caches)));
        Element(op->E >> InlineCache.PageBits);
        Element(op->E & ((1 << InlineCache.PageBits) - 1));

        void Element(int index)
        {
            Load(index);
            Emit(OpCodes.Ldelem_Ref);
        }
    }

    private void ReturnUnbound(long bits)
    {
        Emit(OpCodes.Ldnull);
        Load(bits);
        _il.Emit(OpCodes.Newobj, NewValue);
        Emit(OpCodes.Ret);
    }
}
