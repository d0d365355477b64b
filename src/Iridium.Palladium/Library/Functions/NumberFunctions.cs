using System.Numerics;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Built-in functions for numbers and characters.</summary>
internal static class NumberFunctions
{
    public static MemberTable Table { get; } =
        new()
        {
            { "abs", "x, /", Absolute },
            { "bin", "number, /", (ref call) => ToBase(ref call, "0b", 1) },
            { "chr", "i, /", Character },
            { "divmod", "x, y, /", Divide },
            { "hex", "number, /", (ref call) => ToBase(ref call, "0x", 4) },
            { "oct", "number, /", (ref call) => ToBase(ref call, "0o", 3) },
            { "ord", "c, /", Order },
            { "pow", "base, exp, mod=None", Power },
            { "round", "number, ndigits=", Round },
        };

    private static Value Absolute(ref NativeCall call)
    {
        Value value = call[0];
        if (value.IsInteger && value.Bits != long.MinValue)
            return Math.Abs(value.Bits);
        if (value.IsFloat)
            return Math.Abs(value.Float);
        return call.Machine.Members.FindMember(value, "__abs__") is { IsBound: true } method
            ? call.Call(method, value)
            : call.TypeError($"bad operand type for abs(): '{value.TypeName}'");
    }

    private static Value Round(ref NativeCall call)
    {
        Value value = call[0];
        if (value.IsFloat && Math.Abs(value.Float) < 9e18)
        {
            if (!call.Has(1))
                return (long)Math.Round(value.Float);
            if (call[1].IsInteger && FloatMembers.TryRoundFast(value.Float, call[1].Bits, out double rounded))
                return rounded;
        }
        if (call.Machine.Members.FindMember(value, "__round__") is not { IsBound: true } method)
            return call.TypeError($"type {value.TypeName} doesn't define __round__ method");
        return call.Has(1) && !call[1].IsNone ? call.Call(method, value, call[1]) : call.Call(method, value);
    }

    private static Value Divide(ref NativeCall call) =>
        call[0].IsIntegral && call[1].IsIntegral
            ? IntegerMembers.Divide(ref call, call[0], call[1])
            : call.Defer("divide_with_rest", call[0], call[1]);

    private static Value Power(ref NativeCall call)
    {
        if (call[2].IsNone)
            return call.Defer("power", call[0], call[1]);
        bool arePlain =
            IntegerMembers.IsInteger(call[0]) && IntegerMembers.IsInteger(call[1]) && IntegerMembers.IsInteger(call[2]);
        if (!arePlain || call.Machine.Members.FindUserMember(Classes.Of(call[0]), "__pow__").IsBound)
            return call[0].Ref is InstanceObject
                ? call.Defer("power_modulo", call[0], call[1], call[2])
                : call.TypeError("pow() 3rd argument not allowed unless all arguments are integers");
        return IntegerMembers.Power(ref call, call[0], call[1]);
    }

    private static Value ToBase(ref NativeCall call, string prefix, int bits)
    {
        if (!IntegerMembers.IsInteger(call[0]))
            return call.Machine.Members.FindMember(call[0], "__index__").IsBound
                ? call.Defer("write_index", call.Function!, call[0])
                : call.TypeError($"'{call[0].TypeName}' object cannot be interpreted as an integer");
        BigInteger number = IntegerMembers.Read(call[0]);
        string digits = NumberText.ToPowerOfTwo(BigInteger.Abs(number), bits, call.Meter);
        return call.Meter.Interpolate($"{(number.Sign < 0 ? "-" : "")}{prefix}{digits}");
    }

    private static Value Order(ref NativeCall call)
    {
        if (call[0].Ref is string { Length: 1 } character)
            return (long)character[0];
        Value value = PlainData.Unwrap(call[0]);
        int length;
        if (value.Ref is string text)
        {
            length = call.Heap.CodePoints.Length(text);
            if (length == 1)
                return Characters.CodeAt(text, 0);
        }
        else if (BytesLike.Is(value))
        {
            length = PlainData.Bytes(value).Length;
            if (length == 1)
                return (long)PlainData.Bytes(value)[0];
        }
        else
            return call.TypeError($"ord() expected string of length 1, but {value.TypeName} found");
        return call.TypeError($"ord() expected a character, but string of length {length} found");
    }

    private static Value Character(ref NativeCall call)
    {
        if (RetriedCalls.NeedsIndex(call.Machine, call[0]))
            return RetriedCalls.After(ref call, "with_index", 0);
        long code = call[0].Ref is BigIntegerObject ? -1 : call.Integer(0);
        if (code is < 0 or > 0x10FFFF)
            return call.ValueError("chr() arg not in range(0x110000)");
        return code < 0x10000 ? CodePoints.Of((char)code) : char.ConvertFromUtf32((int)code);
    }
}
