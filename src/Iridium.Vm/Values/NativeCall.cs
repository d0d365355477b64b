using System.Numerics;
using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>
/// One call of a native function: its arguments, bound to the declared parameters, and the ways to complete the call.
/// An omitted argument that has no default is unbound.
/// </summary>
internal ref struct NativeCall
{
    /// <param name="arguments">One value for each parameter.</param>
    /// <param name="function">Null when advancing an iterator.</param>
    internal NativeCall(ValueMachine machine, Span<Value> arguments, NativeFunction? function = null)
    {
        Machine = machine;
        Arguments = arguments;
        Function = function;
    }

    /// <summary>The calling machine, for access to types, modules and frames.</summary>
    public ValueMachine Machine { get; }

    /// <summary>The function being called, so that the call can be retried. Null when advancing an iterator.</summary>
    public NativeFunction? Function { get; }

    /// <summary>The meter to charge for memory and fuel.</summary>
    public readonly Meter Meter => Machine.Meter;

    /// <summary>The heap of the calling program.</summary>
    public readonly Heap Heap => Machine.Heap;

    /// <summary>The number of parameters.</summary>
    public readonly int Count => Arguments.Length;

    /// <summary>The arguments, in the order of the parameters.</summary>
    public Span<Value> Arguments { get; }

    public readonly Value this[int index] => Arguments[index];

    /// <summary>Whether the argument was passed or has a default.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly bool Has(int index) => this[index].IsBound;

    /// <summary>Returns an argument that is a <c>str</c> or an instance of a <c>str</c> subclass.</summary>
    /// <exception cref="ProgramError">TypeError: the argument has another type.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly string String(int index) =>
        PlainData.Unwrap(this[index]).Ref as string ?? throw Invalid(index, "str");

    /// <summary>Returns a string argument that will be used as a key, and charges for hashing it.</summary>
    internal readonly string Name(int index)
    {
        Work(String(index).Length / 64);
        return String(index);
    }

    /// <summary>Returns an <c>int</c> argument that fits in 64 bits.</summary>
    /// <exception cref="ProgramError">The argument has another type or is too large.</exception>
    public readonly long Integer(int index)
    {
        Value value = PlainData.Unwrap(this[index]);
        if (value.IsIntegral)
            return value.Bits;
        throw value.Ref is BigIntegerObject
            ? new ProgramError(ErrorKind.OverflowError, "Python int too large to convert to C ssize_t")
            : new ProgramError(
                ErrorKind.TypeError,
                $"'{this[index].TypeName}' object cannot be interpreted as an integer"
            )
            {
                Conversion = Machine.Members.FindMember(value, "__index__").IsBound ? (index, Classes.Int) : null,
            };
    }

    /// <summary>Like <see cref="Integer(int)"/>, for an argument that can be omitted.</summary>
    public readonly long Integer(int index, long otherwise) => Has(index) ? Integer(index) : otherwise;

    /// <summary>Returns an <c>int</c>, <c>bool</c> or <c>float</c> argument as a float.</summary>
    public readonly double Float(int index)
    {
        Value value = PlainData.Unwrap(this[index]);
        if (value.IsFloat)
            return value.Float;
        if (value.IsIntegral)
            return value.Bits;
        if (value.Ref is not BigIntegerObject big)
            throw new ProgramError(ErrorKind.TypeError, $"must be real number, not {this[index].TypeName}")
            {
                Conversion = Machine.Members.FindMember(value, "__float__").IsBound ? (index, Classes.Float) : null,
            };
        return PlainData.ToFloat(big.Number);
    }

    /// <summary>
    /// Returns the truth value of an argument. Call this before any side effect: if user code must decide, the whole
    /// call is retried.
    /// </summary>
    public readonly bool Truth(int index) =>
        Conditions.TryTruth(this[index], out bool truth) ? truth
        : !Machine.Prelude.Has("call_converted") ? true
        : throw new ProgramError(ErrorKind.TypeError, "a bool is required") { Conversion = (index, Classes.Bool) };

    /// <summary>Returns an argument of a VM or library type.</summary>
    /// <exception cref="ProgramError">TypeError: the argument has another type.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly T Object<T>(int index)
        where T : HeapObject => this[index].Ref as T ?? throw Invalid(index, typeof(T));

    [Bounded("It is the name of a C# type.")]
    private readonly ProgramError Invalid(int index, Type wanted) =>
        Invalid(index, wanted.Name.Replace("Object", "").ToLowerInvariant());

    /// <summary>Completes the call with an exception: <c>return call.Raise(ErrorKind.ValueError, "…");</c></summary>
    public readonly Value Raise(ErrorKind kind, ErrorText message) => Machine.Raise(kind, message);

    public readonly Value TypeError(ErrorText message) => Raise(ErrorKind.TypeError, message);

    public readonly Value ValueError(ErrorText message) => Raise(ErrorKind.ValueError, message);

    public readonly Value Raise(ExceptionObject exception) => Machine.Raise(exception);

    /// <summary>Completes the call with a MemoryError, after a failed reservation.</summary>
    public readonly Value MemoryError() => Raise(ExceptionObject.OutOfMemory());

    /// <summary>
    /// Completes the call by delegating to a prelude function, whose result or exception becomes that of the call.
    /// </summary>
    /// <param name="prelude">The name of the prelude function.</param>
    /// <param name="arguments">Positional arguments. Unbound values are passed as None.</param>
    public readonly Value Defer(string prelude, params ReadOnlySpan<Value> arguments) =>
        Machine.Defer(prelude, arguments);

    /// <summary>Like <see cref="Defer"/>, after a native attempt that might have completed the call already.</summary>
    public readonly Value DeferIfNeeded(string prelude, params ReadOnlySpan<Value> arguments) =>
        Machine.Outcome == NativeOutcome.Nothing ? Machine.Defer(prelude, arguments) : default;

    /// <summary>Completes the call by delegating to any callable value.</summary>
    public readonly Value Call(Value callee, params ReadOnlySpan<Value> arguments) => Machine.Call(callee, arguments);

    /// <summary>
    /// Completes the call with a host request for an input line, an argument, the time or randomness. The reply becomes
    /// the result: a <c>str</c> or None, milliseconds as a <c>float</c>, or a 32-bit <c>int</c>.
    /// </summary>
    public readonly Value RequestFromHost(HostRequestKind kind, int index = 0) =>
        Machine.Ask(new HostRequest(kind, index, int.MaxValue));

    /// <summary>Completes the call with the result or exception of a host function.</summary>
    /// <param name="function">The function's name and arguments.</param>
    /// <remarks>The host copies the arguments outside the engine, so that is charged here.</remarks>
    public readonly Value RequestFromHost(TupleObject function)
    {
        HostCopyPrice.Charge(Machine, function);
        return Machine.Ask(new HostRequest(HostRequestKind.Function, 0, int.MaxValue) { Payload = function });
    }

    /// <summary>Writes to the program's output without adding a newline.</summary>
    public readonly void Print(string text) => Machine.Print(text);

    /// <summary>
    /// Reserves memory before a large allocation. If this returns false, use <c>return call.MemoryError();</c>
    /// </summary>
    public readonly bool Memory(long bytes) => Meter.TryTake(bytes);

    /// <summary>Charges fuel for a loop before it runs. One unit is about the cost of an instruction.</summary>
    public readonly void Work(long units) => Meter.Work(units);

    /// <summary>
    /// Charges for a newly created string and returns it. If it can be large, call <see cref="Memory"/> before creating
    /// it.
    /// </summary>
    public readonly Value NewString(string text)
    {
        Meter.Take(32 + 2L * text.Length);
        return text;
    }

    /// <summary>Charges for an integer of any size and returns its most compact representation.</summary>
    public readonly Value NewInteger(BigInteger number)
    {
        Meter.TakeInteger(number);
        return Value.Of(number);
    }

    /// <summary>How an error message names the type of an argument.</summary>
    [Bounded("It is the name of a class.")]
    internal readonly string TypeNameAt(int index) => this[index].IsNone ? "None" : this[index].TypeName;

    [Bounded("It quotes names that the library chooses, and that of a class.")]
    private readonly ProgramError Invalid(int index, string wanted)
    {
        // A method's first argument is the receiver. The message omits the position of a sole argument, and uses a name
        // where there is one.
        int self = Function?.Parameters.Names is ["self" or "cls", ..] ? 1 : 0;
        if (index < self)
            return new ProgramError(
                ErrorKind.TypeError,
                $"descriptor '{Function!.Name}' for '{Function.Owner}' objects "
                    + $"doesn't apply to a '{this[index].TypeName}' object"
            );
        string which =
            Function is { Parameters: var parameters } && index >= parameters.PositionalOnly
                ? $" '{parameters.Names[index]}'"
            : Count - self == 1 ? ""
            : $" {index + 1 - self}";
        return new ProgramError(
            ErrorKind.TypeError,
            $"{Function?.Name}() argument{which} must be {wanted}, not {TypeNameAt(index)}"
        );
    }
}
