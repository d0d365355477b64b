using Iridium.Palladium.Library.Modules.Records;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The structural tests of <c>match</c> patterns, for built-in containers and ordinary classes. Each returns the
/// value's parts, or None if it does not match, and leaves all other cases to the prelude function of the same name.
/// </summary>
internal static class PatternFunctions
{
    public static MemberTable Table { get; } =
        new()
        {
            { "_match_sequence", "value, count, more, /", MatchSequence },
            { "_match_mapping", "value, keys, rest, /", MatchMapping },
            { "_match_class", "value, type, count, names, /", MatchClass },
        };

    private static Value MatchSequence(ref NativeCall call)
    {
        int length = call[0].Ref switch
        {
            ListObject { Class.IsBuiltIn: true } list => list.Count,
            TupleObject { Class.IsBuiltIn: true } tuple => tuple.Count,
            _ => -1,
        };
        if (length < 0)
            return IsPlain(call[0]) ? Value.None : call.Defer("match_sequence", call[0], call[1], call[2]);
        return length == call.Integer(1) || length > call.Integer(1) && call[2].Bits != 0 ? call[0] : Value.None;
    }

    private static Value MatchMapping(ref NativeCall call)
    {
        if (!IsPlain(call[0]))
            return MatchMappingInPrelude(ref call);
        if (call[0].Ref is not DictObject dict)
            return Value.None;
        ReadOnlySpan<Value> keys = call.Object<TupleObject>(1).Items;
        if (call[2].Bits != 0 || keys.Length > FieldSlots.MaxFields)
            return MatchMappingInPrelude(ref call);
        FieldValues found = default;
        call.Work(keys.Length);
        for (int place = 0; place < keys.Length; place++)
        {
            Value key = keys[place];
            int index = dict.FindFast(ref key);
            if (index < -1 && !dict.TryFind(call.Heap, key, out index))
                return MatchMappingInPrelude(ref call);
            if (index < 0)
                return Value.None;
            found[place] = dict.ItemAt(index);
        }
        return Parts(call.Meter, found[..keys.Length]);
    }

    private static Value MatchMappingInPrelude(ref NativeCall call) =>
        call.Defer("match_mapping", call[0], call[1], call[2]);

    private static Value MatchClass(ref NativeCall call)
    {
        ClassObject actual = Classes.Of(call[0]);
        call.Meter.Loop(actual.Mro.Length);
        if (call[1].Ref is not ClassObject type || actual.OverridesClass || actual == Classes.Method)
            return MatchClassInPrelude(ref call);
        bool? decision = type == actual ? true : InstanceChecks.TryDecide(call.Machine, call[0], type);
        if (decision is not { } isInstance)
            return MatchClassInPrelude(ref call);
        if (!isInstance)
            return Value.None;
        long count = call.Integer(2);
        ReadOnlySpan<Value> keywords = call.Object<TupleObject>(3).Items;
        ReadOnlySpan<Value> positional = [];
        if (count > 0)
        {
            bool hasOnePattern = count == 1 && keywords.IsEmpty;
            bool isExactBuiltIn = type.IsBuiltIn && type == actual;
            bool matchesItself = hasOnePattern && isExactBuiltIn && IsPlain(call[0]) && !call[0].IsNone;
            if (matchesItself)
                return Parts(call.Meter, [call[0]]);
            if (
                call.Machine.Members.FindMember(type, "__match_args__").Ref is not TupleObject order
                || order.Count < count
            )
                return MatchClassInPrelude(ref call);
            positional = order.Items[..(int)count];
        }
        int total = positional.Length + keywords.Length;
        if (total > FieldSlots.MaxFields)
            return MatchClassInPrelude(ref call);
        FieldValues parts = default;
        positional.CopyTo(parts);
        keywords.CopyTo(parts[positional.Length..]);
        // Backwards, so that the names before each one are still there to be checked for duplicates.
        for (int place = total - 1; place >= 0; place--)
        {
            call.Work(2);
            if (
                parts[place].String is not { Length: < 64 } name
                || new ParameterList(parts[..place], place).PlaceOf(name) >= 0
            )
                return MatchClassInPrelude(ref call);
            parts[place] = PlainAttributes.Find(call.Machine, call[0], name);
            if (!parts[place].IsBound)
                return MatchClassInPrelude(ref call);
        }
        return Parts(call.Meter, parts[..total]);
    }

    private static Value MatchClassInPrelude(ref NativeCall call) =>
        call.Defer("match_class", call[0], call[1], call[2], call[3]);

    /// <summary>
    /// Whether the value is JSON-like, so that its type alone says whether it is a sequence, a mapping or neither.
    /// </summary>
    private static bool IsPlain(Value value) =>
        value.Object is not { } item || item is ListObject or TupleObject or DictObject && item.Class.IsBuiltIn;

    private static TupleObject Parts(Meter meter, scoped ReadOnlySpan<Value> parts)
    {
        if (parts.IsEmpty)
            return TupleObject.Empty;
        meter.Take(TupleObject.BytesFor(parts.Length));
        return new TupleObject(parts);
    }
}
