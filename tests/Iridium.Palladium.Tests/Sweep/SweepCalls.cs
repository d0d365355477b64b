using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>Finds valid calls of a function among the samples, and makes them.</summary>
internal sealed class SweepCalls
{
    /// <summary>
    /// How many of the first small samples are combined in the search for a valid call with several arguments.
    /// </summary>
    private const int CommonSamples = 13;

    /// <summary>How many items of a large sequence become <c>*args</c>.</summary>
    private const int MaxSpread = 20_000;

    private readonly SweepMachine _machine;
    private readonly Dictionary<string, Value> _recipes;
    private readonly Dictionary<Sample, ClassObject> _types = [];
    private readonly int _size;

    /// <param name="machine">Makes the samples and the calls.</param>
    /// <param name="size">The size at which a large sample is made to find its type.</param>
    public SweepCalls(SweepMachine machine, int size)
    {
        (_machine, _size) = (machine, size);
        Small = SamplesOf("SMALL");
        Large = LargeSamplesOf("LARGE");
        _recipes = machine.Table("CALLS").ToDictionary();
    }

    public Sample[] Small { get; }

    public Sample[] Large { get; }

    /// <summary>The number of calls so far.</summary>
    public long Count { get; private set; }

    /// <summary>The samples in a dict of factories that take no size.</summary>
    public Sample[] SamplesOf(string table) =>
        [.. _machine.Table(table).Select(entry => new Sample(entry.Name, _ => _machine.Make(entry.Name, entry.Value)))];

    /// <summary>The samples in a dict of factories that take a size.</summary>
    public Sample[] LargeSamplesOf(string table) =>
        [
            .. _machine
                .Table(table)
                .Select(entry => new Sample(
                    entry.Name,
                    size => _machine.Make(entry.Name, entry.Value, Math.Abs(size)),
                    isLarge: true
                )),
        ];

    /// <summary>Whether a sample can be the argument at a position. A receiver must have the method's type.</summary>
    public bool Fits(SweptFunction function, int place, Sample sample) =>
        place > 0
        || function.Owner is null
        || function.Parameters.Names[0] != "cls" && TypeOf(sample).IsSubclassOf(function.Owner);

    private ClassObject TypeOf(Sample sample) =>
        _types.TryGetValue(sample, out ClassObject? type) ? type : _types[sample] = Classes.Of(sample.Get(_size));

    public static string Describe(SweptFunction function, Sample[] call, int size) =>
        $"{function.Name}({string.Join(", ", call.Select(sample => sample?.Name ?? "_"))}) with n = {size}";

    public IEnumerable<Sample[]> FindValid(SweptFunction function)
    {
        if (!_recipes.TryGetValue(function.Name, out Value recipe))
            return Candidates(function).Where(call => Measure(function, call, 0).Result.IsBound);
        Value[] Arguments() => [.. ((TupleObject)_machine.Make(function.Name, recipe).Ref!).Items];
        Sample[] call =
        [
            .. Arguments().Select((argument, place) => new Sample(argument.ToString(), _ => Arguments()[place])),
        ];
        return Measure(function, call, 0).Result.IsBound ? [call] : [];
    }

    public IEnumerable<Sample[]> Candidates(SweptFunction function)
    {
        int required = Math.Min(
            function.Parameters.Positional,
            Array.LastIndexOf(function.Parameters.Required, true) + 1
        );
        Sample[][] receivers = function.Owner is null
            ?
            [
                [],
            ]
            : [.. Receivers(function).Select(receiver => new[] { receiver })];
        int count = required - (function.Owner is null ? 0 : 1);
        int[] counts = function.Parameters.Count > required ? [count, count + 1] : [count];
        return from length in counts
            from receiver in receivers
            from rest in Product(
                length <= 1 ? Small : Small[..(length == 2 ? CommonSamples : 6 - Math.Min(length - 3, 4))],
                length
            )
            select (Sample[])[.. receiver, .. rest];
    }

    private IEnumerable<Sample> Receivers(SweptFunction function)
    {
        ClassObject owner = function.Owner!;
        if (function.Parameters.Names[0] == "cls")
            return [Sample.Of(owner.Name, owner)];
        if (owner.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
            return [new Sample(owner.Name, _ => new ExceptionObject(owner, "a"))];
        return Small.Where(sample => TypeOf(sample).IsSubclassOf(owner));
    }

    private static IEnumerable<Sample[]> Product(Sample[] samples, int length) =>
        length <= 0
            ?
            [
                [],
            ]
            : from rest in Product(samples, length - 1)
            from sample in samples
            select (Sample[])[.. rest, sample];

    /// <summary>Positions in between stay null, which leaves those parameters out.</summary>
    public static Sample[] With(Sample[] call, int place, Sample sample)
    {
        var changed = new Sample[Math.Max(call.Length, place + 1)];
        call.CopyTo(changed, 0);
        changed[place] = sample;
        return changed;
    }

    /// <summary>
    /// The same sample twice gives equal objects, not one object: a comparison has to look at them then.
    /// </summary>
    public static Value[] ArgumentsOf(Sample[] call, int size) =>
        [
            .. call.Select(
                (sample, place) =>
                    sample?.Get(sample.IsLarge && Array.IndexOf(call, sample) < place ? -size : size) ?? default
            ),
        ];

    public Cost Measure(SweptFunction function, Sample[] call, int size) =>
        Measure(function, call, ArgumentsOf(call, size));

    public Cost Measure(SweptFunction function, Sample[] call, Value[] arguments, int repetitions = 0)
    {
        Count++;
        (Value[] positional, DictObject keywords) = Arrange(function.Parameters, call, arguments);
        Cost cost = _machine.Measure(function.Function, positional, keywords, repetitions);
        if (!cost.IsTypeError)
            foreach (Sample? sample in call)
                sample?.Invalidate();
        return cost;
    }

    /// <summary>
    /// Passes each argument by position if it can, and spreads a large one that stands for <c>*args</c> or
    /// <c>**kwargs</c>.
    /// </summary>
    public static (Value[] Positional, DictObject Keywords) Arrange(
        NativeParameters parameters,
        Sample[] call,
        Value[] arguments
    )
    {
        var heap = Heap.Unlimited();
        (List<Value> positional, var keywords) = ([], new DictObject(heap));
        for (int place = 0; place < arguments.Length; place++)
        {
            Value argument = arguments[place];
            if (!argument.IsBound)
                continue;
            bool isRest = parameters.TakesRest && place >= parameters.Positional;
            if (
                parameters.TakesKeywords
                && place == parameters.Count - 1
                && call[place].IsLarge
                && argument.Ref is DictObject named
            )
                keywords = named;
            else if (
                isRest
                && call[place].IsLarge
                && argument.Ref is TupleObject or ListObject
                && place == parameters.Positional
            )
                positional.AddRange(
                    Head((argument.Ref as TupleObject)?.Items.ToArray() ?? ((ListObject)argument.Ref!).Items.ToArray())
                );
            else if (
                place == positional.Count && place < parameters.Positional
                || place >= parameters.Count
                || parameters.IsCollector(place)
            )
                positional.Add(argument);
            else if (place < parameters.PositionalOnly)
                positional.AddRange([.. Gap(parameters, positional.Count, place), argument]);
            else
                keywords.Set(heap, parameters.Names[place], argument);
        }
        return ([.. positional], keywords);
    }

    private static IEnumerable<Value> Head(Value[] items) => items.Take(MaxSpread);

    private static IEnumerable<Value> Gap(NativeParameters parameters, int from, int to) =>
        parameters.Defaults[from..to].Select(value => value.IsBound ? value : 1);
}
