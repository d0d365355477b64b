using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Arithmetic;

/// <summary>
/// Sums floats without intermediate rounding. The total is kept as non-overlapping partial sums, which stay few however
/// many numbers are added.
/// </summary>
[Bounded("The parts do not overlap, so the range of floats limits their number; it is about 40 for the widest sums.")]
internal sealed class ExactSum
{
    private readonly List<double> _parts = [];

    /// <summary>The sum of the infinities and NaNs, or 0 if there were none.</summary>
    private double _special;

    public void Add(double number)
    {
        if (!double.IsFinite(number))
        {
            if (double.IsInfinity(number) && _special == -number)
                throw ProgramErrors.Value("-inf + inf in fsum");
            _special += number;
            return;
        }
        int kept = 0;
        for (int index = 0; index < _parts.Count; index++)
        {
            DoubleDouble sum = DoubleDouble.Sum(number, _parts[index]);
            if (sum.Low != 0)
                _parts[kept++] = sum.Low;
            number = sum.High;
        }
        if (double.IsInfinity(number))
            throw ProgramErrors.Overflow("intermediate overflow in fsum");
        _parts.RemoveRange(kept, _parts.Count - kept);
        _parts.Add(number);
    }

    /// <summary>The float nearest to the sum.</summary>
    public double Round()
    {
        if (_special != 0)
            return _special;
        int index = _parts.Count - 1;
        if (index < 0)
            return 0;
        double high = _parts[index];
        double low = 0;
        while (index > 0 && low == 0)
        {
            DoubleDouble sum = DoubleDouble.Sum(high, _parts[--index]);
            high = sum.High;
            low = sum.Low;
        }
        // If the remainder is exactly half an ulp, the next partial sum breaks the tie.
        bool breaksTie = index > 0 && (low < 0 && _parts[index - 1] < 0 || low > 0 && _parts[index - 1] > 0);
        if (breaksTie)
        {
            double twice = low * 2;
            double next = high + twice;
            if (twice == next - high)
                high = next;
        }
        return high;
    }
}
