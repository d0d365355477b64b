using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

/// <summary>
/// IL that pushes one value. Building an expression emits nothing. As in IL, no operand is converted implicitly, so a
/// constant beside a 64-bit value must be a <see cref="long"/>.
/// </summary>
/// <remarks><c>System.Linq.Expressions</c> cannot do this job, because it has no arithmetic on references.</remarks>
internal class IlExpression(Action<ILGenerator> emit)
{
    private const BindingFlags Any =
        BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ConcurrentDictionary<(Type, string), MemberInfo> Members = [];

    public static implicit operator IlExpression(int value) => new(il => il.Emit(OpCodes.Ldc_I4, value));

    public static implicit operator IlExpression(long value) => new(il => il.Emit(OpCodes.Ldc_I8, value));

    public static implicit operator IlExpression(double value) => new(il => il.Emit(OpCodes.Ldc_R8, value));

    public static unsafe implicit operator IlExpression(void* pointer) =>
        ((IlExpression)(long)pointer).Apply(OpCodes.Conv_U);

    public static implicit operator IlExpression(Type type) =>
        Call(typeof(Type), nameof(Type.GetTypeFromHandle), new IlExpression(il => il.Emit(OpCodes.Ldtoken, type)));

    public static IlExpression operator +(IlExpression left, IlExpression right) => left.Apply(OpCodes.Add, right);

    public static IlExpression operator -(IlExpression left, IlExpression right) => left.Apply(OpCodes.Sub, right);

    public static IlExpression operator *(IlExpression left, IlExpression right) => left.Apply(OpCodes.Mul, right);

    public static IlExpression operator &(IlExpression left, IlExpression right) => left.Apply(OpCodes.And, right);

    public static IlExpression operator <<(IlExpression value, IlExpression bits) => value.Apply(OpCodes.Shl, bits);

    public static IlExpression operator >>(IlExpression value, IlExpression bits) => value.Apply(OpCodes.Shr, bits);

    public static IlExpression operator >>>(IlExpression value, IlExpression bits) => value.Apply(OpCodes.Shr_Un, bits);

    /// <summary>Calls a method that has no overloads. If it returns nothing, the call is a statement.</summary>
    /// <param name="arguments">For an instance method, the first one is the instance.</param>
    public static IlExpression Call(Type type, string method, params IlExpression[] arguments) =>
        Invoke(OpCodes.Call, type, method, arguments);

    /// <inheritdoc cref="Call"/>
    public static IlExpression Invoke(OpCode call, Type type, string method, params IlExpression[] arguments) =>
        new(il =>
        {
            foreach (IlExpression argument in arguments)
                argument.Emit(il);
            il.Emit(call, (MethodInfo)Member(type, method));
        });

    public void Emit(ILGenerator il) => emit(il);

    public IlVariable Field<T>(string name)
    {
        var field = (FieldInfo)Member(typeof(T), name);
        return new(emit, il => il.Emit(OpCodes.Ldfld, field), il => il.Emit(OpCodes.Stfld, field));
    }

    public IlExpression AddressOf<T>(string field) =>
        Then(il => il.Emit(OpCodes.Ldflda, (FieldInfo)Member(typeof(T), field)));

    public IlExpression Apply(OpCode unary) => Then(il => il.Emit(unary));

    public IlExpression Apply(OpCode binary, IlExpression right) => Then(right.Emit).Apply(binary);

    /// <summary>Passes the value to a static method.</summary>
    public IlExpression Apply(MethodInfo method) => Then(il => il.Emit(OpCodes.Call, method));

    public IlExpression ToInt32() => Apply(OpCodes.Conv_I4);

    public IlExpression ToInt64() => Apply(OpCodes.Conv_I8);

    public IlExpression ToUInt64() => Apply(OpCodes.Conv_U8);

    /// <summary>Adds a constant that is often 0 to a 32-bit integer or a reference.</summary>
    public IlExpression Offset(int constant) => constant == 0 ? this : this + constant;

    /// <summary>Appends instructions.</summary>
    public IlExpression Then(Action<ILGenerator> next) => new(emit + next);

    private static MemberInfo Member(Type type, string name) =>
        Members.GetOrAdd((type, name), static key => key.Item1.GetMember(key.Item2, Any).Single());
}
