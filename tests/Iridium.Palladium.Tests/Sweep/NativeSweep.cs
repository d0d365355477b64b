using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>Calls functions with large and shared arguments, and reports those that take more than they were charged.</summary>
internal sealed class NativeSweep
{
    /// <summary>Two seconds for ten million units of fuel.</summary>
    private const double QuietNanosecondsPerFuel = 200;

    /// <summary>How many of the first small samples are combined in the search for a valid call with several arguments.</summary>
    private const int CommonSamples = 13;

    /// <summary>How many items of a large sequence become <c>*args</c>.</summary>
    private const int MaxSpread = 20_000;

    /// <summary>The least that a script pays for a call in a loop.</summary>
    private const int FuelOfCall = 3;

    /// <summary>The tolerance for each call in a loop. With <see cref="FuelOfCall"/>, the cheapest call may take 0.9 µs.</summary>
    private const double SmallSlackNanoseconds = 300;

    /// <summary>The same for the largest arguments. It is less than one vectorized pass over them takes.</summary>
    private const double LargeSlackNanoseconds = 8000;

    private const int ShortLoop = 8, LongLoop = 128;

    private static readonly NativeFunction Nothing = new("nothing", "value, /", static (ref _) => 1);

    /// <summary>The least that a call of <see cref="Nothing"/> has cost, by the number of repetitions.</summary>
    private readonly Dictionary<int, Cost> _empty = [];

    private readonly SweepMachine _machine = new(fuel: 50_000);
    private readonly Sample[] _small;
    private readonly Sample[] _large;
    private readonly Dictionary<string, Value> _recipes;
    private readonly HashSet<string> _alwaysRaise;
    private readonly Dictionary<Sample, ClassObject> _types = [];
    private readonly int[] _sizes;
    private readonly TimeRatios? _times;

    /// <param name="sizes">Each is compared with a quarter of itself.</param>
    /// <param name="times">Makes the sweep full: it then checks time too, with more combinations of arguments.</param>
    public NativeSweep(int[] sizes, TimeRatios? times = null)
    {
        (_sizes, _times) = (sizes, times);
        _small = [.. _machine.Table("SMALL").Select(entry => new Sample(entry.Name, _ => _machine.Make(entry.Name, entry.Value)))];
        _large = [.. _machine.Table("LARGE").Select(entry => new Sample(entry.Name, size => _machine.Make(entry.Name, entry.Value, Math.Abs(size)), isLarge: true))];
        _recipes = _machine.Table("CALLS").ToDictionary();
        _alwaysRaise = [.. _machine.Table("ALWAYS_RAISE").Select(entry => entry.Name)];
        foreach (Sample sample in _small.Concat(_large)) _types[sample] = Classes.Of(sample.Get(sizes[0]));
        foreach (int repetitions in (int[])[0, ShortLoop, LongLoop])
            for (int attempt = 0; attempt < 20; attempt++) MeasureNothing(repetitions);
    }

    public long Calls { get; private set; }

    private bool IsFull => _times is not null;

    public IEnumerable<SweptFunction> Instructions => _machine.Table("INSTRUCTIONS").Select(entry => new SweptFunction(
        entry.Name, entry.Value, NativeParameters.Parse(string.Join(',', ((FunctionObject)entry.Value.Ref!).Code.Parameters))));

    /// <summary>The time that a unit of fuel may take now. It is longer while other processes slow an empty loop down.</summary>
    public double NanosecondsPerFuel() =>
        QuietNanosecondsPerFuel * Math.Min(MeasureNothing(LongLoop).Nanoseconds, MeasureNothing(LongLoop).Nanoseconds) / _empty[LongLoop].Nanoseconds;

    /// <returns>What is wrong with the function, or null.</returns>
    public string? Check(SweptFunction function)
    {
        Sample[][] valid = [.. FindValidCalls(function).Take(IsFull ? 2 : 1)];
        if (valid.Length == 0 && !_alwaysRaise.Contains(function.Name))
            return $"{function.Name} is not covered: no call of it succeeded. Add a sample or a call to samples.py.";
        if (valid.Length == 0) valid = [.. Candidates(function).Take(1)];
        TimeRatio worst = new(0, function.Name);
        foreach (int size in _sizes)
        {
            foreach (Sample[] call in size == _sizes[0] ? valid : valid.Take(1))
            {
                foreach ((Sample[] varied, Cost cost) in Variations(function, call, size))
                {
                    if (MemoryProblem(function, varied, size, cost) is { } problem) return problem;
                    if (_times is null) continue;
                    TimeRatio ratio = LeastTime(function, varied, size, cost);
                    if (ratio.Value <= worst.Value) continue;
                    worst = ratio with { Description = $"{Describe(function, varied, size)}: {ratio.Description}" };
                    if (_times.IsTooHigh(worst)) return _times.Judge(function.Name, worst);
                }
            }
        }
        return _times?.Judge(function.Name, worst);
    }

    private static string Describe(SweptFunction function, Sample[] call, int size) =>
        $"{function.Name}({string.Join(", ", call.Select(sample => sample?.Name ?? "_"))}) with n = {size}";

    private IEnumerable<Sample[]> FindValidCalls(SweptFunction function)
    {
        if (!_recipes.TryGetValue(function.Name, out Value recipe))
            return Candidates(function).Where(call => Measure(function, call, 0).Result.IsBound);
        Value[] Arguments() => [.. ((TupleObject)_machine.Make(function.Name, recipe).Ref!).Items];
        Sample[] call = [.. Arguments().Select((argument, place) => new Sample(argument.ToString(), _ => Arguments()[place]))];
        return Measure(function, call, 0).Result.IsBound ? [call] : [];
    }

    private IEnumerable<Sample[]> Candidates(SweptFunction function)
    {
        int required = Math.Min(function.Parameters.Positional, Array.LastIndexOf(function.Parameters.Required, true) + 1);
        Sample[][] receivers = function.Owner is null ? [[]] : [.. Receivers(function).Select(receiver => new[] { receiver })];
        int count = required - (function.Owner is null ? 0 : 1);
        int[] counts = function.Parameters.Count > required ? [count, count + 1] : [count];
        return from length in counts
               from receiver in receivers
               from rest in Product(length <= 1 ? _small : _small[..(length == 2 ? CommonSamples : 6 - Math.Min(length - 3, 4))], length)
               select (Sample[])[.. receiver, .. rest];
    }

    private IEnumerable<Sample> Receivers(SweptFunction function)
    {
        ClassObject owner = function.Owner!;
        if (function.Parameters.Names[0] == "cls") return [Sample.Of(owner.Name, owner)];
        if (owner.IsSubclassOf(Classes.Of(ErrorKind.BaseException))) return [new Sample(owner.Name, _ => new ExceptionObject(owner, "a"))];
        return _small.Where(sample => _types[sample].IsSubclassOf(owner));
    }

    private static IEnumerable<Sample[]> Product(Sample[] samples, int length) =>
        length <= 0 ? [[]] : from rest in Product(samples, length - 1) from sample in samples select (Sample[])[.. rest, sample];

    /// <summary>Checks each sample in each position, and then pairs of the large ones that were not rejected for their type.</summary>
    private IEnumerable<(Sample[] Call, Cost Cost)> Variations(SweptFunction function, Sample[] valid, int size)
    {
        var accepted = new List<(int Place, Sample Sample)>();
        for (int place = 0; place < Math.Max(function.Parameters.Count, valid.Length); place++)
        {
            bool isReceiver = place == 0 && function.Owner is not null;
            if (isReceiver && function.Parameters.Names[0] == "cls") continue;
            foreach (Sample sample in IsFull && size == _sizes[0] ? _large.Concat(_small) : _large)
            {
                if (isReceiver && !_types[sample].IsSubclassOf(function.Owner!)) continue;
                Sample[] call = With(valid, place, sample);
                Cost cost = Measure(function, call, size);
                yield return (call, cost);
                if (!cost.IsTypeError && sample.IsLarge) accepted.Add((place, sample));
            }
        }
        var pairs = accepted.SelectMany(first => accepted.Where(second => second.Place > first.Place), (first, second) => (first, second)).ToArray();
        // A function that takes anything has thousands of pairs. Those of one kind matter most; of the others some are drawn.
        new Random(pairs.Length).Shuffle(pairs);
        foreach (var (first, second) in pairs.OrderBy(pair => pair.first.Sample != pair.second.Sample).Take(!IsFull ? 12 : size == _sizes[0] ? 80 : 30))
        {
            Sample[] call = With(With(valid, first.Place, first.Sample), second.Place, second.Sample);
            yield return (call, Measure(function, call, size));
        }
    }

    /// <summary>Positions in between stay null, which leaves those parameters out.</summary>
    private static Sample[] With(Sample[] call, int place, Sample sample)
    {
        var changed = new Sample[Math.Max(call.Length, place + 1)];
        call.CopyTo(changed, 0);
        changed[place] = sample;
        return changed;
    }

    private string? MemoryProblem(SweptFunction function, Sample[] call, int size, Cost cost)
    {
        string? problem = null;
        // The first call also compiles and initializes, so only what shows every time counts.
        for (int attempt = 0; attempt < 6 && (problem = MemoryExcess(function, call, size, attempt == 0 ? cost : Measure(function, call, size))) is not null;)
            attempt++;
        return problem is null ? null : $"{Describe(function, call, size)}: {problem}";
    }

    private string? MemoryExcess(SweptFunction function, Sample[] call, int size, Cost cost)
    {
        static long Garbage(Cost cost) => cost.Allocated - 4 * cost.Charged - 128 * cost.Fuel;
        const long slack = 4096;
        if (Garbage(cost) > slack && Garbage(cost) - Garbage(Measure(function, call, size / 4)) > slack)
            return $"allocates {cost.Allocated} bytes, but is charged {cost.Charged} bytes and {cost.Fuel} fuel";
        if (!cost.Result.IsBound || cost.Kept < 0 || cost.Allocated < 2 * cost.Kept + 2 * slack) return null;
        Value[] arguments = ArgumentsOf(call, size);
        long before = _machine.Count(arguments);
        Cost again = Measure(function, call, arguments);
        long kept = _machine.Count([.. arguments, again.Result]) - before;
        return again.Kept >= 0 && kept > 3 * again.Kept + slack ? $"keeps {kept} bytes alive, but is charged {again.Kept}" : null;
    }

    /// <summary>Any call may be interrupted, so a suspect is measured up to six times.</summary>
    private TimeRatio LeastTime(SweptFunction function, Sample[] call, int size, Cost cost)
    {
        TimeRatio least = Time(function, call, size, cost);
        for (int attempt = 1; attempt < 6 && _times!.IsSuspect(least.Value); attempt++)
            if (Time(function, call, size, Measure(function, call, size)) is var again && again.Value < least.Value) least = again;
        return least;
    }

    private TimeRatio Time(SweptFunction function, Sample[] call, int size, Cost cost)
    {
        double Ratio(double slack) => cost.Nanoseconds / (QuietNanosecondsPerFuel * cost.Fuel + slack);
        bool isSmall = call.All(sample => sample?.IsLarge != true);
        // Cold caches add a fixed time, so a small delay only counts if it grows with the size.
        bool grows = !isSmall && _times!.IsSuspect(Ratio(50_000)) && cost.Nanoseconds > 2.5 * Measure(function, call, size / 4).Nanoseconds;
        var once = new TimeRatio(Ratio(grows ? 50_000 : 200_000), $"takes {cost.Nanoseconds / 1000:F0} µs, and is charged {cost.Fuel} fuel");
        if (_times!.IsTooHigh(once) || !isSmall && size != _sizes[^1]) return once;
        TimeRatio looped = TimeInLoops(function, call, size, cost, isSmall ? SmallSlackNanoseconds : LargeSlackNanoseconds);
        return looped.Value > once.Value ? looped : once;
    }

    /// <summary>
    /// The time of one short call is mostly that of cold caches, and is hidden by the fuel of the code that makes the call. So a suspect
    /// is measured in loops, from which an empty loop is subtracted.
    /// </summary>
    private TimeRatio TimeInLoops(SweptFunction function, Sample[] call, int size, Cost cost, double slack)
    {
        (double Ratio, Cost Cost) least = (double.MaxValue, cost);
        foreach (int repetitions in (int[])[0, ShortLoop, LongLoop, LongLoop, LongLoop])
        {
            if (repetitions > 0) cost = Measure(function, call, ArgumentsOf(call, size), repetitions);
            (Cost empty, int calls) = (_empty[repetitions], Math.Max(1, repetitions));
            cost = cost with { Nanoseconds = (cost.Nanoseconds - empty.Nanoseconds) / calls, Fuel = (cost.Fuel - empty.Fuel + calls - 1) / calls + FuelOfCall };
            double price = repetitions == LongLoop ? NanosecondsPerFuel() : QuietNanosecondsPerFuel;
            double ratio = cost.Nanoseconds / (price * Math.Max(0, cost.Fuel) + slack);
            if (ratio < least.Ratio) least = (ratio, cost);
            if (!_times!.IsSuspect(ratio)) break;
        }
        return new TimeRatio(least.Ratio, $"takes {least.Cost.Nanoseconds:F0} ns in a loop, and is charged {least.Cost.Fuel} fuel");
    }

    private Cost MeasureNothing(int repetitions)
    {
        Cost cost = _machine.Measure(Nothing, [1], new DictObject(Meter.Unlimited()), repetitions);
        if (!_empty.TryGetValue(repetitions, out Cost least) || cost.Nanoseconds < least.Nanoseconds) _empty[repetitions] = cost;
        return cost;
    }

    /// <summary>The same sample twice gives equal objects, not one object: a comparison has to look at them then.</summary>
    private static Value[] ArgumentsOf(Sample[] call, int size) =>
        [.. call.Select((sample, place) => sample?.Get(sample.IsLarge && Array.IndexOf(call, sample) < place ? -size : size) ?? default)];

    private Cost Measure(SweptFunction function, Sample[] call, int size) => Measure(function, call, ArgumentsOf(call, size));

    private Cost Measure(SweptFunction function, Sample[] call, Value[] arguments, int repetitions = 0)
    {
        Calls++;
        NativeParameters parameters = function.Parameters;
        var meter = Meter.Unlimited();
        (List<Value> positional, var keywords) = ([], new DictObject(meter));
        for (int place = 0; place < arguments.Length; place++)
        {
            Value argument = arguments[place];
            if (!argument.IsBound) continue;
            bool isRest = parameters.TakesRest && place >= parameters.Positional;
            if (parameters.TakesKeywords && place == parameters.Count - 1 && call[place].IsLarge && argument.Ref is DictObject named) keywords = named;
            else if (isRest && call[place].IsLarge && argument.Ref is TupleObject or ListObject && place == parameters.Positional)
                positional.AddRange(Head((argument.Ref as TupleObject)?.Items.ToArray() ?? ((ListObject)argument.Ref!).Items.ToArray()));
            else if (place == positional.Count && place < parameters.Positional || place >= parameters.Count || parameters.IsCollector(place))
                positional.Add(argument);
            else if (place < parameters.PositionalOnly) positional.AddRange([.. Gap(parameters, positional.Count, place), argument]);
            else keywords.Set(meter, parameters.Names[place], argument);
        }
        Cost cost = _machine.Measure(function.Function, [.. positional], keywords, repetitions);
        if (!cost.IsTypeError)
            foreach (Sample? sample in call) sample?.Invalidate();
        return cost;
    }

    private static IEnumerable<Value> Head(Value[] items) => items.Take(MaxSpread);

    private static IEnumerable<Value> Gap(NativeParameters parameters, int from, int to) =>
        parameters.Defaults[from..to].Select(value => value.IsBound ? value : 1);
}
