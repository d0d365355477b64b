using System.Numerics;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// A running sum. For floats it uses compensated summation, as CPython has since 3.12, so ten times 0.1 is 1.0.
/// </summary>
internal sealed class RunningTotal(Value start) : LibraryObject(Type)
{
    private Value _total = start;

    /// <summary>
    /// The accumulated rounding error. NaN after an integer beyond 64 bits, where CPython stops compensating.
    /// </summary>
    private double _compensation;

    public static ClassObject Type { get; } =
        new("running_total", "builtins", Classes.Object, static () => new RunningTotal(0));

    /// <summary>
    /// Lets the prelude add with <c>+</c>. The sum becomes an ordinary value at the first item that is not a number.
    /// </summary>
    public static MemberTable Members { get; } = new() { { "__add__", "self, value, /", Add } };

    public Value Result =>
        _total.IsFloat && _compensation != 0 && double.IsFinite(_compensation) ? _total.Float + _compensation : _total;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _total);
        fields.Visit(ref _compensation);
    }

    /// <summary>
    /// Charges for the result and returns it. Called once per native call, because intermediate sums are discarded.
    /// </summary>
    public Value ChargeResult(Meter meter)
    {
        if (_total.Ref is BigIntegerObject big)
            meter.TakeInteger(big.Number);
        return Result;
    }

    /// <summary>Adds an item if that is free. Otherwise returns false with no change.</summary>
    public bool TryAddInline(Value item)
    {
        if (_total.IsInteger && item.IsIntegral)
        {
            long sum = unchecked(_total.Bits + item.Bits);
            if (HasOverflowed(_total.Bits, item.Bits, sum))
                return false;
            _total = sum;
        }
        else if (_total.IsFloat && item.IsFloat)
            _total = Add(_total.Float, item.Float, ref _compensation);
        else if (_total.IsFloat && item.IsIntegral)
            _total = _total.Float + item.Bits;
        else if (_total.IsIntegral && item.IsFloat)
            _total = _total.Bits + item.Float;
        else
            return false;
        return true;
    }

    /// <returns>False if an operand is not a number, so that the general operator is needed.</returns>
    public bool TryAdd(Meter meter, Value item) => TryAddInline(item) || TryAddLarge(meter, item);

    /// <summary>
    /// Adds 64-bit integers and floats to a new total. Returns false, with no change, for other items or on overflow.
    /// </summary>
    public bool TryAddAll(Meter meter, ReadOnlySpan<Value> items)
    {
        if (!_total.IsInteger && !_total.IsFloat)
            return false;
        meter.Loop(items.Length);
        int index = 0;
        long whole = _total.Bits;
        for (; _total.IsInteger && index < items.Length && items[index].IsIntegral; index++)
        {
            long sum = unchecked(whole + items[index].Bits);
            if (HasOverflowed(whole, items[index].Bits, sum))
                return false;
            whole = sum;
        }
        if (_total.IsInteger && index == items.Length)
        {
            _total = whole;
            return true;
        }
        if (_total.IsInteger && !items[index].IsFloat)
            return false;
        double total = _total.IsFloat ? _total.Float : whole + items[index].Float;
        if (_total.IsInteger)
            index++;
        double compensation = 0;
        foreach (Value item in items[index..])
        {
            if (item.IsFloat)
                total = Add(total, item.Float, ref compensation);
            else if (item.IsIntegral)
                total += item.Bits;
            else
                return false;
        }
        _total = total;
        _compensation = compensation;
        return true;
    }

    /// <summary>A sum has wrapped around if its sign differs from that of both operands.</summary>
    private static bool HasOverflowed(long left, long right, long sum) => ((left ^ sum) & (right ^ sum)) < 0;

    private static Value Add(ref NativeCall call)
    {
        var total = call.Object<RunningTotal>(0);
        bool isAdded = total.TryAdd(call.Meter, call[1]);
        Value result = total.ChargeResult(call.Meter);
        return isAdded ? total : call.Defer("sum_items", result, call[1], TupleObject.Empty);
    }

    private bool TryAddLarge(Meter meter, Value item)
    {
        bool isTotalInteger = _total.IsIntegral || _total.Ref is BigIntegerObject;
        bool isInteger = item.IsIntegral || item.Ref is BigIntegerObject;
        if (isTotalInteger && isInteger)
        {
            (BigInteger total, BigInteger added) = (PlainData.Integer(_total), PlainData.Integer(item));
            meter.Work((total.GetBitLength() + added.GetBitLength()) / 512);
            _total = Value.Of(total + added);
        }
        else if (_total.IsFloat && isInteger)
            _total = Result.Float + PlainData.ToFloat(PlainData.Integer(item));
        else if (isTotalInteger && item.IsFloat)
            _total = PlainData.ToFloat(PlainData.Integer(_total)) + item.Float;
        else
            return false;
        _compensation = double.NaN;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static double Add(double total, double number, ref double compensation)
    {
        double sum = total + number;
        compensation += Math.Abs(total) >= Math.Abs(number) ? total - sum + number : number - sum + total;
        return sum;
    }
}
