using System.Numerics;
using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>
/// One call of native code: its arguments, bound to the parameters that the function names, and every way it can end. What
/// nobody gave and has no default is unbound.
/// </summary>
public ref struct NativeCall
{
    private readonly ref Value _arguments;

    /// <param name="machine">Runs it.</param>
    /// <param name="arguments">The first of them.</param>
    /// <param name="count">How many parameters there are.</param>
    /// <param name="function">Null for the step of an iterator.</param>
    internal NativeCall(ValueMachine machine, ref Value arguments, int count, NativeFunction? function = null)
    {
        Machine = machine;
        _arguments = ref arguments;
        Count = count;
        Function = function;
    }

    /// <summary>The run that calls, for what is more than plain data: types, modules, frames.</summary>
    public ValueMachine Machine { get; }

    /// <summary>What is being called, so that it can be called again; null for the step of an iterator.</summary>
    public NativeFunction? Function { get; }

    /// <summary>Pays for memory and work.</summary>
    public readonly Meter Meter => Machine.Meter;

    /// <summary>How many parameters the function has.</summary>
    public int Count { get; }

    public readonly Value this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count);
            return Unsafe.Add(ref _arguments, index);
        }
    }

    /// <summary>Whether the argument was given, or has a default.</summary>
    public readonly bool Has(int index) => this[index].IsBound;

    /// <summary>The text of a <c>str</c>, also of an instance of a class that derives from it.</summary>
    /// <exception cref="ProgramError">It is something else: a TypeError.</exception>
    public readonly string String(int index) => PlainData.Unwrap(this[index]).Ref as string ?? throw Invalid(index, "str");

    /// <summary>A text that will be looked up: its hash is paid here.</summary>
    internal readonly string Name(int index)
    {
        Work(String(index).Length / 64);
        return String(index);
    }

    /// <summary>An <c>int</c> that fits in 64 bits.</summary>
    /// <exception cref="ProgramError">It is something else, or larger.</exception>
    public readonly long Integer(int index)
    {
        Value value = PlainData.Unwrap(this[index]);
        if (value.IsIntegral) return value.Bits;
        throw value.Ref is BigIntegerObject
            ? new ProgramError(ErrorKind.OverflowError, "Python int too large to convert to C ssize_t")
            : new ProgramError(ErrorKind.TypeError,
                $"'{Classes.Of(this[index]).FullName}' object cannot be interpreted as an integer")
                { Conversion = Machine.FindMember(value, "__index__").IsBound ? (index, Classes.Int) : null };
    }

    /// <summary>Any <c>int</c>, <c>bool</c> or <c>float</c> as a float.</summary>
    public readonly double Float(int index)
    {
        Value value = PlainData.Unwrap(this[index]);
        if (value.IsFloat) return value.Float;
        if (value.IsIntegral) return value.Bits;
        if (value.Ref is not BigIntegerObject big)
            throw new ProgramError(ErrorKind.TypeError, $"must be real number, not {Classes.Of(this[index]).FullName}")
            {
                Conversion = Machine.FindMember(value, "__float__").IsBound ? (index, Classes.Float) : null,
            };
        return PlainData.ToFloat(big.Number);
    }

    /// <summary>Whether an option counts as true. Ask before anything is changed: if a method has to tell, the call is repeated.</summary>
    public readonly bool Truth(int index) => ValueMachine.TryTruth(this[index], out bool truth) ? truth
        : !Machine.HasPrelude("call_converted") ? true
        : throw new ProgramError(ErrorKind.TypeError, "a bool is required") { Conversion = (index, Classes.Bool) };

    /// <summary>An argument of a class of the machine or the library.</summary>
    /// <exception cref="ProgramError">It is something else: a TypeError.</exception>
    public readonly T Object<T>(int index)
        where T : HeapObject =>
        this[index].Ref as T ?? throw Invalid(index, typeof(T).Name.Replace("Object", "").ToLowerInvariant());

    /// <summary>Ends the call with an exception: <c>return call.Raise(ErrorKind.ValueError, "…");</c></summary>
    public readonly Value Raise(ErrorKind kind, string message) => Raise(new ExceptionObject(Classes.Of(kind), message));

    public readonly Value Raise(ExceptionObject exception) => Machine.Raise(exception);

    /// <summary>Of an operation that asks for far too much; nothing has been allocated.</summary>
    public readonly Value MemoryError() => Raise(new ExceptionObject(Classes.Of(ErrorKind.MemoryError)));

    /// <summary>
    /// Ends the call by calling a function of the prelude instead; its result, or its exception, is that of the call.
    /// </summary>
    /// <param name="prelude">Its name.</param>
    /// <param name="arguments">By position; unbound ones arrive as None.</param>
    public readonly Value Defer(string prelude, params ReadOnlySpan<Value> arguments) =>
        Machine.Defer(prelude, arguments);

    /// <summary>Ends the call by calling a value instead: a function, a class, whatever can be called.</summary>
    public readonly Value Call(Value callee, params ReadOnlySpan<Value> arguments) => Machine.Call(callee, arguments);

    /// <summary>
    /// Ends the call with a question to the host: a line of input, an argument, the time, chance. The reply is the result: a
    /// <c>str</c> or None, milliseconds as a <c>float</c>, an <c>int</c> of 32 bits.
    /// </summary>
    public readonly Value RequestFromHost(HostRequestKind kind, int index = 0) =>
        Machine.Ask(new HostRequest(kind, index, int.MaxValue));

    /// <summary>Ends the call with what a function of the host gives; if it fails, with its exception.</summary>
    /// <param name="function">Its name and its arguments.</param>
    public readonly Value RequestFromHost(TupleObject function) =>
        Machine.Ask(new HostRequest(HostRequestKind.Function, 0, int.MaxValue) { Call = function });

    /// <summary>Writes to the program's output; no newline is added.</summary>
    public readonly void Print(string text) => Machine.Print(text);

    /// <summary>Asks for memory in bulk, before allocating. If it says no: <c>return call.MemoryError();</c></summary>
    /// <remarks>To fill much memory is work as well, and so no function can forget to pay for that.</remarks>
    public readonly bool Memory(long bytes)
    {
        if (!Meter.TryTake(bytes)) return false;
        Work(bytes / 8192 * 64);
        return true;
    }

    /// <summary>Pays fuel for a loop, before it runs; 1 is about the cost of an instruction.</summary>
    public readonly void Work(long units) => Meter.Work(units);

    /// <summary>A text of your own making. Its memory is paid here; ask <see cref="Memory"/> before if it may be large.</summary>
    public readonly Value NewString(string text)
    {
        Meter.Take(32 + 2L * text.Length);
        return text;
    }

    /// <summary>An integer of any size, in its smallest form, with its memory taken.</summary>
    public readonly Value NewInteger(BigInteger number)
    {
        Meter.TakeDigitsOf(number);
        return Value.Of(number);
    }

    private readonly ProgramError Invalid(int index, string wanted)
    {
        // Of a method's arguments the first one is the object itself. An only one has no number, and some have names.
        int self = Function?.Parameters.Names is ["self" or "cls", ..] ? 1 : 0;
        if (index < self)
            return new ProgramError(ErrorKind.TypeError,
                $"descriptor '{Function!.Name}' for '{Function.Owner}' objects " +
                $"doesn't apply to a '{Classes.Of(this[index]).FullName}' object");
        string which = Function is { Parameters: var parameters } && index >= parameters.PositionalOnly ? $" '{parameters.Names[index]}'"
            : Count - self == 1 ? "" : $" {index + 1 - self}";
        string given = this[index].IsNone ? "None" : Classes.Of(this[index]).FullName;
        return new ProgramError(ErrorKind.TypeError, $"{Function?.Name}() argument{which} must be {wanted}, not {given}");
    }
}
