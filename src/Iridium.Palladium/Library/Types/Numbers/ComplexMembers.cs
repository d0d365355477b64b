using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The methods of <c>complex</c>.</summary>
internal static class ComplexMembers
{
    private delegate Complex Operation(Complex left, Complex right);

    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, real=, imag=", New },
            { "__neg__", "self, /", (ref call) => new ComplexObject(-Self(ref call)) },
            { "__pos__", "self, /", (ref call) => PlainData.Unwrap(call[0]) },
            { "__abs__", "self, /", (ref call) => ComplexArithmetic.Abs(Self(ref call)) },
            { "__bool__", "self, /", (ref call) => Self(ref call) != Complex.Zero },
            { "__complex__", "self, /", (ref call) => PlainData.Unwrap(call[0]) },
            { "real", (ref call) => Self(ref call).Real },
            { "imag", (ref call) => Self(ref call).Imaginary },
            { "conjugate", "self, /", (ref call) => new ComplexObject(Complex.Conjugate(Self(ref call))) },
        };
        table.AddOperator("add", Of((left, right) => left + right));
        table.AddOperator("sub", Of((left, right) => left - right));
        table.AddOperator("mul", Of(ComplexArithmetic.Multiply));
        table.AddOperator("truediv", Of(ComplexArithmetic.Divide));
        table.AddOperator("pow", Of(ComplexArithmetic.Power, Modules.Mathematics.FloatFunctions.SlowFuel));
        Comparisons.AddTo(table, static value => TryComplex(value, out _), isOrdered: false);
        Comparisons.AddHash(table);
        return table;
    }

    private static BinaryOperator Of(Operation operation, int fuel = 0) =>
        (ref call, left, right) =>
        {
            if (!TryComplex(left, out Complex first) || !TryComplex(right, out Complex second))
                return SingletonObject.NotImplemented;
            call.Work(fuel);
            return new ComplexObject(operation(first, second));
        };

    private static Complex Self(ref NativeCall call) =>
        TryComplex(call[0], out Complex number)
            ? number
            : throw ProgramErrors.Type($"descriptor requires a 'complex' object but received a '{call[0].TypeName}'");

    private static bool TryComplex(Value value, out Complex number)
    {
        var complex = PlainData.Unwrap(value).Ref as ComplexObject;
        bool isReal = FloatMembers.TryFloat(value, out double real);
        number = complex?.Number ?? real;
        return isReal || complex is not null;
    }

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        if (call.Has(1) && PlainData.Unwrap(call[1]).Ref is string text)
        {
            if (call.Has(2))
                return call.TypeError("complex() can't take second arg if first is a string");
            call.Work(text.Length / 16);
            return TryParse(call.Meter, text, out Complex parsed)
                ? Payloads.Give(ref call, type, new ComplexObject(parsed))
                : call.ValueError("complex() arg is a malformed string");
        }
        Complex number = Complex.Zero;
        if (call.Has(1) && !TryComplex(call[1], out number))
        {
            foreach (string method in new[] { "__complex__", "__float__", "__index__" })
                if (call.Machine.Members.FindMember(call[1], method).IsBound)
                    return Payloads.Give(ref call, type, call.Defer("complex_by_method", call[1], method, call[2]));
            return call.TypeError($"complex() first argument must be a string or a number, not '{call[1].TypeName}'");
        }
        if (call.Has(2) && !call[2].IsNone)
        {
            if (
                !TryComplex(call[2], out Complex second)
                && call.Machine.Members.FindMember(call[2], "__float__").IsBound
            )
                second = call.Float(2);
            else if (RetriedCalls.NeedsIndex(call.Machine, call[2]))
                second = call.Integer(2);
            else if (!TryComplex(call[2], out second))
                return call.TypeError(
                    PlainData.Unwrap(call[2]).Ref is string
                        ? "complex() second arg can't be a string"
                        : $"complex() second argument must be a number, not '{call[2].TypeName}'"
                );
            // The second argument is multiplied by 1j even if it is complex. Adding zeros would change their signs.
            double real = PlainData.Unwrap(call[2]).Ref is ComplexObject ? number.Real - second.Imaginary : number.Real;
            bool isComplex = call.Has(1) && PlainData.Unwrap(call[1]).Ref is ComplexObject;
            number = new Complex(real, isComplex ? number.Imaginary + second.Real : second.Real);
        }
        return Payloads.Give(ref call, type, new ComplexObject(number));
    }

    /// <summary>Reads <c>1+2j</c>, perhaps in parentheses.</summary>
    private static bool TryParse(Meter meter, string text, out Complex number)
    {
        meter.Loop(text.Length);
        ReadOnlySpan<char> rest = text.AsSpan().Trim();
        if (rest.Length > 1 && rest[0] == '(' && rest[^1] == ')')
            rest = rest[1..^1].Trim();
        number = default;
        if (rest.IsEmpty || rest.ContainsAny(" \t\n"))
            return false;
        double real = 0;
        if (rest[^1] is not ('j' or 'J'))
        {
            if (!FloatMembers.TryParse(meter, rest, out real))
                return false;
            number = real;
            return true;
        }
        rest = rest[..^1];
        // The second part begins at its sign, unless that belongs to an exponent.
        int split = rest.Length - 1;
        while (split > 0 && !(rest[split] is '+' or '-' && rest[split - 1] is not ('e' or 'E')))
            split--;
        ReadOnlySpan<char> second = rest[Math.Max(split, 0)..];
        if (split > 0 && !FloatMembers.TryParse(meter, rest[..split], out real))
            return false;
        double imaginary = 1;
        if (second is "-")
            imaginary = -1;
        else if (second is not ("" or "+") && !FloatMembers.TryParse(meter, second, out imaginary))
            return false;
        number = new Complex(real, imaginary);
        return true;
    }
}
