using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Iterators;

/// <summary>
/// <c>itertools.count</c>. It is not plain, because native code that consumed it could not be interrupted.
/// </summary>
internal sealed class CountIterator(Value next, Value step) : NativeIterator(Type), ICompound
{
    private Value _next = next;
    private Value _step = step;

    public static ClassObject Type { get; } =
        new("count", "itertools", Classes.Object, static () => new CountIterator(0, 1));

    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, start=0, step=1", New },
            {
                "_replace_next",
                "self, number, /",
                (ref call) =>
                {
                    var self = call.Object<CountIterator>(0);
                    Value current = self._next;
                    self._next = call[1];
                    return current;
                }
            },
        };

    public override long Bytes => 96;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _next);
        fields.Visit(ref _step);
    }

    public override Value Next(ref NativeCall call)
    {
        Value current = _next;
        long sum = current.Bits + _step.Bits;
        if (!current.IsInteger || !_step.IsInteger || sum < current.Bits != _step.Bits < 0)
            return call.Defer("advance_count", this, current, _step);
        _next = sum;
        return current;
    }

    public void AddParts(Parts parts)
    {
        parts.Add(Class.Name).Add("(").Add(_next);
        if (PlainData.Unwrap(_step) is not { IsIntegral: true, Bits: 1 })
            parts.Add(", ").Add(_step);
        parts.Add(")");
    }

    private static Value New(ref NativeCall call)
    {
        for (int index = 1; index <= 2; index++)
        {
            bool isNumber = PlainData.IsNumber(call[index]) || call[index].Ref is ComplexObject;
            if (!isNumber && !call.Machine.Members.FindMember(call[index], "__float__").IsBound)
                return call.TypeError("a number is required");
        }
        return new CountIterator(call[1].IsBoolean ? call[1].Bits : call[1], call[2]);
    }
}

/// <summary><c>itertools.repeat</c>.</summary>
/// <param name="left">The number of repetitions, or -1 for no end.</param>
internal sealed class RepeatIterator(Value item, long left) : NativeIterator(Type), ICompound
{
    private Value _item = item;
    private long _left = left;

    public static ClassObject Type { get; } =
        new("repeat", "itertools", Classes.Object, static () => new RepeatIterator(default, 0));

    public static MemberTable Table { get; } =
        new()
        {
            {
                "__new__",
                "cls, object, times=",
                (ref call) => new RepeatIterator(call[1], call.Has(2) ? Math.Max(0, call.Integer(2)) : -1)
            },
            {
                "__length_hint__",
                "self, /",
                (ref call) =>
                    call.Object<RepeatIterator>(0)._left is >= 0 and var left
                        ? left
                        : call.TypeError("len() of unsized object")
            },
        };

    public override long Bytes => 96;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _item);
        fields.Visit(ref _left);
    }

    public override Value Next(ref NativeCall call)
    {
        if (_left == 0)
            return default;
        if (_left > 0)
            _left--;
        return _item;
    }

    public void AddParts(Parts parts)
    {
        parts.Add(Class.Name).Add("(").Add(_item);
        if (_left >= 0)
            parts.Add(", ").Add((Value)_left);
        parts.Add(")");
    }
}
