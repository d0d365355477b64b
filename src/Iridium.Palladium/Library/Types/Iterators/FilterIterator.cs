using Iridium.Palladium.Library.Modules.Operators;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The result of <c>filter</c> for plain data, if the test is None or a native function. A generator is faster for a
/// Python function, because compiled code calls that directly.
/// </summary>
internal sealed class FilterIterator(Value function, Value source) : NativeIterator(Type)
{
    /// <summary>The prelude skips more items than this, because it can be interrupted.</summary>
    private const int MaxSkipped = 1000;

    private Value _function = function;
    private Value _source = source;

    public static ClassObject Type { get; } =
        new("filter", "builtins", Classes.Object, static () => new FilterIterator(default, default));

    public static MemberTable Table { get; } = new() { { "__new__", "cls, function, iterable, /", New } };

    public override bool RarelyDefers => true;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _function);
        fields.Visit(ref _source);
    }

    public override Value Next(ref NativeCall call)
    {
        for (int skipped = 0; Iteration.TryNext(call.Machine, _source, out Value item); skipped++)
        {
            call.Work(1);
            if (skipped == MaxSkipped)
                return call.Defer("next_that_passes", _function, item, _source);
            Value verdict = _function.IsNone ? item : DirectCalls.TryApply(ref call, _function, item);
            if (call.Machine.Outcome != NativeOutcome.Nothing)
                return default;
            // The functions that can be applied directly have no effects, so the prelude may apply them again.
            if (!verdict.IsBound || !Conditions.TryTruth(verdict, out bool passes))
                return call.Defer("next_that_passes", _function, item, _source);
            if (passes)
                return item;
        }
        return default;
    }

    private static Value New(ref NativeCall call)
    {
        if (!Iterables.IsIterable(call.Machine, call[2]))
            return Iterables.RaiseNotIterable(ref call, call[2]);
        if (Iteration.TryIterate(call.Machine, call[2]) is not { IsBound: true } source)
            return LazyTypes.Generate(ref call, "filter_items", call[1], call[2]);
        bool isNative = call[1].IsNone || call[1].Ref is NativeFunction or IPlainGetter;
        return isNative && source.Ref is IteratorObject
            ? new FilterIterator(call[1], source)
            : LazyTypes.GenerateFromOpened(ref call, "filter_items", call[1], source);
    }
}
