using Iridium.Vm.Values;
using static Iridium.Palladium.Tests.Sweep.SweepCalls;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Calls functions with each sample and by each route, and reports those whose results or side effects outgrow their
/// charges.
/// </summary>
internal sealed class RetentionSweep
{
    /// <summary>The size of the large samples. They only have to consist of many small parts.</summary>
    private const int Size = 1024;

    /// <summary>So many additions outgrow the spare capacity of any small container.</summary>
    private const int CallsToGrow = 10;

    private readonly SweepCalls _calls;
    private readonly Sample[] _operands;
    private readonly Sample[] _samples;
    private readonly Sample[] _hooked;
    private readonly Dictionary<SweptFunction, Sample[]> _valid = [];
    private readonly Dictionary<SweptFunction, Sample[][]> _variations = [];
    private readonly bool _isFull;

    /// <param name="isFull">Whether to use all samples, and not only those of <c>retention.py</c>.</param>
    public RetentionSweep(bool isFull)
    {
        _isFull = isFull;
        _calls = new SweepCalls(Retention.Machine, Size);
        _operands = _calls.SamplesOf("OPERANDS");
        _hooked = _calls.LargeSamplesOf("HOOKED");
        _samples = [.. _operands, .. isFull ? _calls.Small.Concat(_calls.Large) : []];
    }

    public RetentionMachine Retention { get; } = new();

    /// <returns>What is wrong with the function, or null.</returns>
    public string? Check(SweptFunction function) =>
        Excesses(function)
            .Concat(_isFull || function.Function.Ref is FunctionObject ? ExcessesInCallbacks(function) : [])
            .FirstOrDefault();

    private IEnumerable<string> Excesses(SweptFunction function) =>
        from call in _variations.TryGetValue(function, out Sample[][]? known)
            ? known
            : _variations[function] = [.. Variations(function)]
        from route in Routes(function, call)
        let excess = Retention.Check(route.Workload)
        where excess is not null
        select $"{Describe(function, call, Size)}, {route.Name}: {excess}";

    /// <summary>
    /// Finds the arguments that make the function call back, and combines each with large ones in the other positions.
    /// </summary>
    private IEnumerable<string> ExcessesInCallbacks(SweptFunction function)
    {
        Workload Once(Sample[] call) =>
            new("keep_calls", count => Inputs(function, call, count, 0, sharesFirst: false));
        return from single in Substitutions(function, ValidCall(function), _hooked)
            where Retention.CallsBack(Once(single))
            from call in Substitutions(function, single, _hooked)
                .Where(call => call.Count(_hooked.Contains) == 2)
                .Prepend(single)
            let excess = Retention.CheckCallbacks(Once(call))
            where excess is not null
            select $"{Describe(function, call, Size)}: {excess}";
    }

    private Sample[] ValidCall(SweptFunction function) =>
        _valid.TryGetValue(function, out Sample[]? known)
            ? known
            : _valid[function] = _calls.FindValid(function).Concat(_calls.Candidates(function)).First();

    private IEnumerable<Sample[]> Substitutions(SweptFunction function, Sample[] call, Sample[] samples) =>
        from place in Enumerable.Range(0, Math.Max(function.Parameters.Count, call.Length))
        from sample in samples
        where _calls.Fits(function, place, sample)
        select With(call, place, sample);

    /// <summary>
    /// Puts each sample in each position of a valid call, and in all at once. One call stands for all that raise a
    /// TypeError.
    /// </summary>
    private IEnumerable<Sample[]> Variations(SweptFunction function)
    {
        Sample[] valid = ValidCall(function);
        IEnumerable<Sample[]> alike =
            from sample in function.Function.Ref is FunctionObject ? _samples
            : _isFull ? _operands
            : []
            where valid.Length > 1
            select valid.Select((given, place) => _calls.Fits(function, place, sample) ? sample : given).ToArray();
        return Substitutions(function, valid, _samples)
            .Concat(alike)
            .Prepend(valid)
            .DistinctBy(call => OutcomeOf(function, call));
    }

    /// <summary>
    /// Calls that allocate and pay the same have taken the same path, except that the JIT has a path for each kind of
    /// operand.
    /// </summary>
    private object OutcomeOf(SweptFunction function, Sample[] call)
    {
        Cost cost = _calls.Measure(function, call, Size);
        if (cost.IsTypeError)
            return ErrorKind.TypeError;
        if (function.Function.Ref is FunctionObject && cost.Result.IsBound && call.Any(_operands.Contains))
            return call;
        return (cost.Allocated, cost.Kept, cost.Fuel, cost.Result.IsBound ? Classes.Of(cost.Result) : null);
    }

    private IEnumerable<(string Name, Workload Workload)> Routes(SweptFunction function, Sample[] call)
    {
        Workload Calls(string driver, int skipped, bool sharesFirst = false) =>
            new(driver, count => Inputs(function, call, count, skipped, sharesFirst));
        (Value[] positional, DictObject keywords) = Arrange(function.Parameters, call, ArgumentsOf(call, Size));
        var native = function.Function.Ref as NativeFunction;
        // Calling a type, or a callable object, can bypass the native function.
        bool hasOwnCallee = native?.Name is "__new__" or "__call__" && positional.Length > 0;
        int skipped = hasOwnCallee ? 1 : 0;

        Workload plain = Calls("keep_calls", 0);
        yield return ("called", plain);
        if (
            call is [{ IsLarge: false }, ..]
            && positional is [{ Ref: HeapObject }, ..]
            && (call.Length == 1 || call.Any(_operands.Contains))
        )
            yield return (
                "called on one object",
                Calls("keep_calls", 0, sharesFirst: true) with
                {
                    Repetitions = CallsToGrow,
                }
            );
        if (Retention.ResultsOf(plain, 1)[0].Ref is NativeIterator or IteratorObject or GeneratorObject)
        {
            yield return (
                "advanced by a loop",
                new Workload("keep_steps", count => [Retention.ResultsOf(plain, count)])
            );
            if (native is not null)
                yield return (
                    "advanced by a compiled loop",
                    new Workload("compiled_keep_steps", count => [Retention.ResultsOf(plain, count)])
                );
        }
        if (native is null || keywords.Count > 0)
            yield break;
        if (hasOwnCallee)
            yield return ("called through its first argument", Calls("keep_calls", skipped));
        if (_isFull && !call.Any(sample => sample is { IsLarge: true }))
            yield return ("called by compiled code", Calls("compiled_keep_calls", skipped));
        if (positional.Length - skipped != 1 && !(positional.Length == 2 && native.IsMethod))
            yield break;
        yield return ("mapped", new Workload("keep_steps", count => Mapped(function, call, count, hasOwnCallee)));
        yield return (
            "as a sort key",
            new Workload("keep_keys", count => Applied(function, call, count, hasOwnCallee))
        );
    }

    /// <summary>The callees, positional arguments and keyword arguments of some calls.</summary>
    /// <param name="skipped">1 if the first argument is the callee; otherwise 0.</param>
    /// <param name="sharesFirst">Whether all calls get the same first argument, in which state can accumulate.</param>
    private static Value[] Inputs(SweptFunction function, Sample[] call, int count, int skipped, bool sharesFirst)
    {
        (Value[] callees, Value[] rows, Value[] names) = (new Value[count], new Value[count], new Value[count]);
        Value first = default;
        for (int index = 0; index < count; index++)
        {
            Value[] arguments =
            [
                .. call.Select(sample =>
                    sample is null ? default
                    : sample.IsLarge ? sample.Get(Size)
                    : sample.Fresh(Size)
                ),
            ];
            if (sharesFirst)
                arguments[0] = index == 0 ? first = arguments[0] : first;
            (Value[] positional, DictObject keywords) = Arrange(function.Parameters, call, arguments);
            (callees[index], rows[index], names[index]) = (
                skipped == 0 ? function.Function : positional[0],
                new TupleObject(positional[skipped..]),
                keywords
            );
        }
        return [new TupleObject(callees), new TupleObject(rows), new TupleObject(names)];
    }

    /// <summary>A function of one argument, and a list of items for it.</summary>
    private static Value[] Applied(SweptFunction function, Sample[] call, int count, bool hasOwnCallee)
    {
        TupleObject[] rows =
        [
            .. ((TupleObject)Inputs(function, call, count, 0, sharesFirst: false)[1].Ref!)
                .Items.ToArray()
                .Select(row => (TupleObject)row.Ref!),
        ];
        Value applied =
            hasOwnCallee ? rows[0][0]
            : rows[0].Count == 2 ? new BoundMethod(function.Function, rows[0][0])
            : function.Function;
        return [applied, new ListObject([.. rows.Select(row => row[row.Count - 1])])];
    }

    /// <summary>One <c>map</c> object, repeated so that each of its items is taken.</summary>
    private Value[] Mapped(SweptFunction function, Sample[] call, int count, bool hasOwnCallee)
    {
        Value map = Retention.Machine.Make(
            "map",
            Retention.Machine.Values.BuiltIn("map"),
            Applied(function, call, count, hasOwnCallee)
        );
        return [new TupleObject([.. Enumerable.Repeat(map, count)])];
    }
}
