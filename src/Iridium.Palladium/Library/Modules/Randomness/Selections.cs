using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Randomness;

/// <summary>Random choices from sequences.</summary>
internal static class Selections
{
    public static Value Choice(ref NativeCall call)
    {
        Value sequence = call[1];
        long count = CountOf(ref call, sequence);
        if (count < 0)
            return call.Defer("random_choice", call[0], sequence);
        return count > 0
            ? ItemOf(ref call, sequence, RandomModule.Self(ref call).Twister.NextBelow(count))
            : call.Raise(ErrorKind.IndexError, "Cannot choose from an empty sequence");
    }

    public static Value Shuffle(ref NativeCall call)
    {
        if (call[1].Ref is not ListObject { Class.IsBuiltIn: true } list)
            return call.Defer("random_shuffle", call[0], call[1]);
        call.Work(2 * list.Count);
        MersenneTwister twister = RandomModule.Self(ref call).Twister;
        Span<Value> items = list.Items;
        for (int index = items.Length - 1; index > 0; index--)
        {
            int other = (int)twister.NextBelow(index + 1);
            (items[index], items[other]) = (items[other], items[index]);
        }
        return Value.None;
    }

    public static Value Sample(ref NativeCall call)
    {
        if (!call[3].IsNone)
            return call.Defer("random_sample_counted", call[0], call[1], call[2], call[3]);
        Value population = call[1];
        long all = CountOf(ref call, population);
        if (all < 0)
            return call.Defer("random_sample", call[0], population, call[2]);
        long count = call.Integer(2);
        if (count < 0 || count > all)
            return call.ValueError("Sample larger than population or is negative");
        call.Work(4 * count);
        MersenneTwister twister = RandomModule.Self(ref call).Twister;
        Value[] result = call.Meter.NewArray<Value>(count);
        // CPython either draws from a shrinking pool or retries duplicates, whichever takes less memory.
        long max = 21;
        if (count > 5)
        {
            long size = 1;
            while (size < 3 * count)
                size *= 4;
            max += size;
        }
        if (all <= max)
        {
            call.Work(all);
            Value[] pool = call.Meter.Scratch<Value>(all);
            for (int index = 0; index < pool.Length; index++)
                pool[index] = ItemOf(ref call, population, index);
            for (int index = 0; index < result.Length; index++)
            {
                int drawn = (int)twister.NextBelow(all - index);
                result[index] = pool[drawn];
                pool[drawn] = pool[all - index - 1];
            }
        }
        else
        {
            call.Meter.TakeScratch(24 * count);
            var chosen = new HashSet<long>((int)count);
            for (int index = 0; index < result.Length; index++)
            {
                long drawn = twister.NextBelow(all);
                // A generator whose state was set to zeros draws the same number for ever.
                for (; !chosen.Add(drawn); call.Work(1))
                    drawn = twister.NextBelow(all);
                result[index] = ItemOf(ref call, population, drawn);
            }
        }
        return ListObject.FromChargedArray(call.Meter, result);
    }

    public static Value Choices(ref NativeCall call)
    {
        Value population = call[1];
        long all = CountOf(ref call, population);
        if (all < 0)
            return call.Defer("random_choices", call[0], population, call[2], call[3], call[4]);
        long count = Math.Max(0, call.Integer(4));
        bool choosesFew = call[2].IsNone && count < all / 64;
        if (choosesFew && call[3].Ref is ListObject { Count: > 64 } cumulative && cumulative.Count == all)
            return ChooseFew(ref call, cumulative, count);
        double[]? sums = Accumulate(ref call, (int)Math.Min(all, int.MaxValue));
        if (sums is null && call.Machine.Outcome != NativeOutcome.Nothing)
            return default;
        if (all == 0 && count > 0)
            return call.Raise(ErrorKind.IndexError, "list index out of range");
        var result = ListObject.FromChargedArray(call.Meter, call.Meter.NewArray<Value>(count));
        call.Work(count * (sums is null ? 2 : 2 + BitOperations.Log2((uint)sums.Length) / 4));
        MersenneTwister twister = RandomModule.Self(ref call).Twister;
        for (long index = 0; index < count; index++)
        {
            double drawn = twister.NextFloat();
            long chosen = sums is null
                ? (long)Math.Floor(drawn * all)
                : Find(sums, sums.Length, static (sums, index) => sums[index], drawn * sums[^1]);
            result[(int)index] = ItemOf(ref call, population, chosen);
        }
        return result;
    }

    /// <summary>
    /// Searches long cumulative weights in place: scripts supply them so that a choice takes logarithmic time.
    /// </summary>
    private static Value ChooseFew(ref NativeCall call, ListObject sums, long count)
    {
        double total = CheckTotal(WeightOf(sums[sums.Count - 1]));
        call.Work(count * BitOperations.Log2((uint)sums.Count));
        Value[] result = call.Meter.NewArray<Value>(count);
        foreach (ref Value item in result.AsSpan())
        {
            double drawn = RandomModule.Self(ref call).Twister.NextFloat() * total;
            int chosen = Find(sums, sums.Count, static (sums, index) => WeightOf(sums[index]), drawn);
            item = ItemOf(ref call, call[1], chosen);
        }
        return ListObject.FromChargedArray(call.Meter, result);
    }

    /// <summary>Returns the cumulative weights, or null if the choice is uniform or an exception was raised.</summary>
    private static double[]? Accumulate(ref NativeCall call, int count)
    {
        int place = call[3].IsNone ? 2 : 3;
        if (call[place].IsNone)
            return null;
        if (place == 3 && !call[2].IsNone)
            throw ProgramErrors.Type("Cannot specify both weights and cumulative weights");
        if (PlainData.Unwrap(call[2]).IsIntegral)
            throw ProgramErrors.Type($"The number of choices must be a keyword argument: k={call[2].Bits}");
        if (!Iterables.TryGet(ref call, call[place], out ReadOnlySpan<Value> weights))
        {
            Iterables.Leave(ref call, place);
            return null;
        }
        if (weights.Length != count)
            throw ProgramErrors.Value("The number of weights does not match the population");
        call.Work(count);
        double[] sums = call.Meter.Scratch<double>(count);
        double sum = 0;
        for (int index = 0; index < count; index++)
        {
            double number = WeightOf(weights[index]);
            sum = place == 2 ? sum + number : number;
            sums[index] = sum;
        }
        if (count > 0)
            CheckTotal(sum);
        return sums;
    }

    private static double WeightOf(Value weight) =>
        FloatMembers.TryFloat(weight, out double number)
            ? number
            : throw ProgramErrors.Type($"weights must be int or float in Iridium, not {weight.TypeName}");

    private static double CheckTotal(double total) =>
        !(total > 0) ? throw ProgramErrors.Value("Total of weights must be greater than zero")
        : double.IsFinite(total) ? total
        : throw ProgramErrors.Value("Total of weights must be finite");

    /// <summary>Returns the first item whose cumulative weight is greater, or the last item.</summary>
    private static int Find<T>(T sums, int count, Func<T, int, double> sumAt, double wanted) =>
        Bisection.CountLeading(count - 1, (sums, sumAt, wanted), static (at, index) =>
            !(at.wanted < at.sumAt(at.sums, index))
        );

    /// <summary>Returns the length of a built-in sequence, or -1 for any other value.</summary>
    private static long CountOf(ref NativeCall call, Value sequence) =>
        sequence.Ref switch
        {
            string text => call.Heap.CodePoints.Length(text),
            HeapObject { Class.IsBuiltIn: false } => -1,
            ListObject list => list.Count,
            TupleObject tuple => tuple.Count,
            RangeObject range => range.Count,
            _ => -1,
        };

    private static Value ItemOf(ref NativeCall call, Value sequence, long index) =>
        sequence.Ref switch
        {
            ListObject list => list[(int)index],
            TupleObject tuple => tuple[(int)index],
            RangeObject range => range[index],
            _ => call.Meter.CopyString(
                CodePoints.At(sequence.String!, call.Heap.CodePoints.OffsetOf(sequence.String!, (int)index))
            ),
        };
}
