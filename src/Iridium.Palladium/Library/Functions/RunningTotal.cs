using System.Numerics;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// A running sum. For floats it uses compensated summation, as CPython has since 3.12, so ten times 0.1 is 1.0.
/// </summary>
internal sealed class RunningTotal(Value start) : LibraryObject(Type)
{
    private Value _total = start;

    /// <summary>The accumulated rounding error.</summary>
    private double _compensation;

    public static ClassObject Type { get; } =
        new("running_total", "builtins", Classes.Object, static () => new RunningTotal(0));

    public Value Result => _total.IsFloat && _compensation != 0 && double.IsFinite(_compensation) ? _total.Float + _compensation : _total;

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
        if (_total.Ref is BigIntegerObject big) meter.TakeDigitsOf(big.Number);
        return Result;
    }

    /// <returns>False if an operand is not a number, so that the general operator is needed.</returns>
    public bool TryAdd(Meter meter, Value item)
    {
        if (_total.IsInteger && item.IsIntegral)
        {
            long sum = unchecked(_total.Bits + item.Bits);
            bool hasOverflown = ((_total.Bits ^ sum) & (item.Bits ^ sum)) < 0;
            _total = hasOverflown ? Value.Of((BigInteger)_total.Bits + item.Bits) : sum;
            return true;
        }
        bool isTotalInteger = _total.IsIntegral || _total.Ref is BigIntegerObject;
        bool isInteger = item.IsIntegral || item.Ref is BigIntegerObject;
        if (isTotalInteger && isInteger)
        {
            (BigInteger total, BigInteger added) = (PlainData.Integer(_total), PlainData.Integer(item));
            meter.Work((total.GetBitLength() + added.GetBitLength()) / 512);
            _total = Value.Of(total + added);
        }
        else if (_total.IsFloat && item.IsFloat) AddFloat(item.Float);
        else if (_total.IsFloat && isInteger) _total = _total.Float + PlainData.ToFloat(PlainData.Integer(item));
        else if (isTotalInteger && item.IsFloat) _total = PlainData.ToFloat(PlainData.Integer(_total)) + item.Float;
        else return false;
        return true;
    }

    private void AddFloat(double number)
    {
        double total = _total.Float;
        double sum = total + number;
        _compensation += Math.Abs(total) >= Math.Abs(number) ? total - sum + number : number - sum + total;
        _total = sum;
    }
}
