using Iridium.Vm.Values;
using static Iridium.Palladium.Tests.Sweep.SweepCalls;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Calls functions with large and shared arguments, and reports those that take more than they were charged.
/// </summary>
internal sealed class NativeSweep
{
    /// <summary>Two seconds for ten million units of fuel.</summary>
    private const double QuietNanosecondsPerFuel = 200;

    /// <summary>The least that a script pays for a call in a loop.</summary>
    private const int FuelOfCall = 3;

    /// <summary>
    /// The tolerance for each call in a loop. With <see cref="FuelOfCall"/>, the cheapest call may take 0.9 µs.
    /// </summary>
    private const double SmallSlackNanoseconds = 300;

    /// <summary>The same for the largest arguments. It is less than one vectorized pass over them takes.</summary>
    private const double LargeSlackNanoseconds = 8000;

    private const int ShortLoop = 8,
        LongLoop = 128;

    private static readonly NativeFunction Nothing = new("nothing", "value, /", static (ref _) => 1);

    /// <summary>The least that a call of <see cref="Nothing"/> has cost, by the number of repetitions.</summary>
    private readonly Dictionary<int, Cost> _empty = [];

    private readonly SweepMachine _machine = new(fuel: 50_000);
    private readonly SweepCalls _calls;
    private readonly HashSet<string> _alwaysRaise;
    private readonly int[] _sizes;
    private readonly TimeRatios? _times;

    /// <param name="sizes">Each is compared with a quarter of itself.</param>
    /// <param name="times">Makes the sweep full: it then checks time too, with more combinations of arguments.</param>
    public NativeSweep(int[] sizes, TimeRatios? times = null)
    {
        (_sizes, _times) = (sizes, times);
        _calls = new SweepCalls(_machine, sizes[0]);
        _alwaysRaise = [.. _machine.Table("ALWAYS_RAISE").Select(entry => entry.Name)];
        foreach (int repetitions in (int[])[0, ShortLoop, LongLoop])
            for (int attempt = 0; attempt < 20; attempt++)
                MeasureNothing(repetitions);
    }

    public long Calls => _calls.Count;

    private bool IsFull => _times is not null;

    public IEnumerable<SweptFunction> Instructions =>
        _machine.Table("INSTRUCTIONS").Select(entry => SweptFunction.OfPython(entry.Name, entry.Value));

    /// <summary>
    /// The time that a unit of fuel may take now. It is longer while other processes slow an empty loop down.
    /// </summary>
    public double NanosecondsPerFuel() =>
        QuietNanosecondsPerFuel
        * Math.Min(MeasureNothing(LongLoop).Nanoseconds, MeasureNothing(LongLoop).Nanoseconds)
        / _empty[LongLoop].Nanoseconds;

    /// <returns>What is wrong with the function, or null.</returns>
    public string? Check(SweptFunction function)
    {
        Sample[][] valid = [.. _calls.FindValid(function).Take(IsFull ? 2 : 1)];
        if (valid.Length == 0 && !_alwaysRaise.Contains(function.Name))
            return $"{function.Name} is not covered: no call of it succeeded. Add a sample or a call to samples.py.";
        if (valid.Length == 0)
            valid = [.. _calls.Candidates(function).Take(1)];
        TimeRatio worst = new(0, function.Name);
        foreach (int size in _sizes)
        {
            foreach (Sample[] call in size == _sizes[0] ? valid : valid.Take(1))
            {
                foreach ((Sample[] varied, Cost cost) in Variations(function, call, size))
                {
                    if (cost.Fault is { } fault)
                        return $"{Describe(function, varied, size)}: fails with {fault.GetType().Name}";
                    if (MemoryProblem(function, varied, size, cost) is { } problem)
                        return problem;
                    if (_times is null)
                        continue;
                    TimeRatio ratio = LeastTime(function, varied, size, cost);
                    if (ratio.Value <= worst.Value)
                        continue;
                    worst = ratio with { Description = $"{Describe(function, varied, size)}: {ratio.Description}" };
                    if (_times.IsTooHigh(worst))
                        return _times.Judge(function.Name, worst);
                }
            }
        }
        return _times?.Judge(function.Name, worst);
    }

    /// <summary>
    /// Checks each sample in each position, and then pairs of the large ones that were not rejected for their type.
    /// </summary>
    private IEnumerable<(Sample[] Call, Cost Cost)> Variations(SweptFunction function, Sample[] valid, int size)
    {
        var accepted = new List<(int Place, Sample Sample)>();
        for (int place = 0; place < Math.Max(function.Parameters.Count, valid.Length); place++)
        {
            foreach (Sample sample in IsFull && size == _sizes[0] ? _calls.Large.Concat(_calls.Small) : _calls.Large)
            {
                if (!_calls.Fits(function, place, sample))
                    continue;
                Sample[] call = With(valid, place, sample);
                Cost cost = Measure(function, call, size);
                yield return (call, cost);
                if (!cost.IsTypeError && sample.IsLarge)
                    accepted.Add((place, sample));
            }
        }
        // A function can need two arguments of one type, as compare_digest does, and reject each of them alone.
        foreach (
            Sample sample in IsFull && valid.Length == 2 ? _calls.Large.Except(accepted.Select(one => one.Sample)) : []
        )
            if (_calls.Fits(function, 0, sample))
                yield return ([sample, sample], Measure(function, [sample, sample], size));
        var pairs = accepted
            .SelectMany(
                first => accepted.Where(second => second.Place > first.Place),
                (first, second) => (first, second)
            )
            .ToArray();
        // A function that takes anything has thousands of pairs. Those of one kind matter most; of the others some are
        // drawn.
        new Random(pairs.Length).Shuffle(pairs);
        foreach (
            var (first, second) in pairs
                .OrderBy(pair => pair.first.Sample != pair.second.Sample)
                .Take(
                    !IsFull ? 12
                    : size == _sizes[0] ? 80
                    : 30
                )
        )
        {
            Sample[] call = With(With(valid, first.Place, first.Sample), second.Place, second.Sample);
            yield return (call, Measure(function, call, size));
        }
    }

    private string? MemoryProblem(SweptFunction function, Sample[] call, int size, Cost cost)
    {
        string? problem = null;
        // The first call also compiles and initializes, so only what shows every time counts.
        for (
            int attempt = 0;
            attempt < 6
                && (problem = MemoryExcess(function, call, size, attempt == 0 ? cost : Measure(function, call, size)))
                    is not null;

        )
            attempt++;
        return problem is null ? null : $"{Describe(function, call, size)}: {problem}";
    }

    private string? MemoryExcess(SweptFunction function, Sample[] call, int size, Cost cost)
    {
        static long Garbage(Cost cost) => cost.Allocated - 4 * cost.Charged - 128 * cost.Fuel;
        const long slack = 4096;
        if (Garbage(cost) > slack && Garbage(cost) - Garbage(Measure(function, call, size / 4)) > slack)
            return $"allocates {cost.Allocated} bytes, but is charged {cost.Charged} bytes and {cost.Fuel} fuel";
        if (!cost.Result.IsBound || cost.Kept < 0 || cost.Allocated < 2 * cost.Kept + 2 * slack)
            return null;
        Value[] arguments = ArgumentsOf(call, size);
        long before = _machine.Count(arguments);
        Cost again = _calls.Measure(function, call, arguments);
        long kept = _machine.Count([.. arguments, again.Result]) - before;
        return again.Kept >= 0 && kept > 3 * again.Kept + slack
            ? $"keeps {kept} bytes alive, but is charged {again.Kept}"
            : null;
    }

    /// <summary>Any call may be interrupted, so a suspect is measured up to six times.</summary>
    private TimeRatio LeastTime(SweptFunction function, Sample[] call, int size, Cost cost)
    {
        TimeRatio least = Time(function, call, size, cost);
        for (int attempt = 1; attempt < 6 && _times!.IsSuspect(least.Value); attempt++)
            if (Time(function, call, size, Measure(function, call, size)) is var again && again.Value < least.Value)
                least = again;
        return least;
    }

    private TimeRatio Time(SweptFunction function, Sample[] call, int size, Cost cost)
    {
        double Ratio(double slack) => cost.Nanoseconds / (QuietNanosecondsPerFuel * cost.Fuel + slack);
        bool isSmall = call.All(sample => sample?.IsLarge != true);
        // Cold caches add a fixed time, so a small delay only counts if it grows with the size.
        bool grows =
            !isSmall
            && _times!.IsSuspect(Ratio(50_000))
            && cost.Nanoseconds > 2.5 * Measure(function, call, size / 4).Nanoseconds;
        var once = new TimeRatio(
            Ratio(grows ? 50_000 : 200_000),
            $"takes {cost.Nanoseconds / 1000:F0} µs, and is charged {cost.Fuel} fuel"
        );
        if (_times!.IsTooHigh(once) || !isSmall && size != _sizes[^1])
            return once;
        TimeRatio looped = TimeInLoops(
            function,
            call,
            size,
            cost,
            isSmall ? SmallSlackNanoseconds : LargeSlackNanoseconds
        );
        return looped.Value > once.Value ? looped : once;
    }

    /// <summary>
    /// The time of one short call is mostly that of cold caches, and is hidden by the fuel of the code that makes the
    /// call. So a suspect is measured in loops, from which an empty loop is subtracted.
    /// </summary>
    private TimeRatio TimeInLoops(SweptFunction function, Sample[] call, int size, Cost cost, double slack)
    {
        (double Ratio, Cost Cost) least = (double.MaxValue, cost);
        foreach (int repetitions in (int[])[0, ShortLoop, LongLoop, LongLoop, LongLoop])
        {
            if (repetitions > 0)
                cost = _calls.Measure(function, call, ArgumentsOf(call, size), repetitions);
            (Cost empty, int calls) = (_empty[repetitions], Math.Max(1, repetitions));
            cost = cost with
            {
                Nanoseconds = (cost.Nanoseconds - empty.Nanoseconds) / calls,
                Fuel = (cost.Fuel - empty.Fuel + calls - 1) / calls + FuelOfCall,
            };
            double price = repetitions == LongLoop ? NanosecondsPerFuel() : QuietNanosecondsPerFuel;
            double ratio = cost.Nanoseconds / (price * Math.Max(0, cost.Fuel) + slack);
            if (ratio < least.Ratio)
                least = (ratio, cost);
            if (!_times!.IsSuspect(ratio))
                break;
        }
        return new TimeRatio(
            least.Ratio,
            $"takes {least.Cost.Nanoseconds:F0} ns in a loop, and is charged {least.Cost.Fuel} fuel"
        );
    }

    /// <remarks>
    /// The least time calibrates the rest of the sweep, so it must never be too low. A time from which a pause of the
    /// garbage collector was subtracted can even be negative, because the pause may lie outside the timed interval.
    /// </remarks>
    private Cost MeasureNothing(int repetitions)
    {
        Cost cost;
        TimeSpan paused;
        do
        {
            paused = GC.GetTotalPauseDuration();
            cost = _machine.Measure(Nothing, [1], new DictObject(Heap.Unlimited()), repetitions);
        } while (GC.GetTotalPauseDuration() != paused);
        if (!_empty.TryGetValue(repetitions, out Cost least) || cost.Nanoseconds < least.Nanoseconds)
            _empty[repetitions] = cost;
        return cost;
    }

    private Cost Measure(SweptFunction function, Sample[] call, int size) => _calls.Measure(function, call, size);
}
