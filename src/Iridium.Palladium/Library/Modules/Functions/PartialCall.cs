using Iridium.Palladium.Library.Modules.Records;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Functions;

/// <summary>The shortcut of <c>partial.__call__</c>, for calls with a few arguments.</summary>
internal sealed class PartialCall() : CallShortcut(Type)
{
    public static ClassObject Type { get; } =
        new("partial_call", "_partial", Classes.Object, static () => new PartialCall());

    public static NativeModule Module { get; } =
        new("_partial", new MemberTable { { Type.Name, Type } })
        {
            Types = { [Type] = new() { { "__new__", "cls, /", (ref call) => new PartialCall() } } },
        };

    public override void VisitFields(IFieldVisitor fields) { }

    public override Value TryCall(ValueMachine machine, ReadOnlySpan<Value> arguments, ReadOnlySpan<Value> keywords)
    {
        // A subclass might compute these attributes.
        if (
            arguments[..^keywords.Length] is not [{ Ref: InstanceObject { Class.Mro.Length: 2 } partial }, .. var given]
        )
            return default;
        if (partial.GetAttribute("func") is not { IsBound: true } function)
            return default;
        if (partial.GetAttribute("args").Ref is not TupleObject stored)
            return default;
        if (partial.GetAttribute("keywords").Ref is not DictObject named)
            return default;
        bool mergesKeywords = !keywords.IsEmpty && named.Count > 0;
        if (mergesKeywords || stored.Count + arguments.Length > FieldSlots.MaxFields)
            return default;
        machine.Meter.Work(2);
        if (!keywords.IsEmpty)
        {
            machine.Meter.Work(keywords.Length);
            named = new DictObject(machine.Heap);
            for (int index = 0; index < keywords.Length; index++)
                named.Set(machine.Heap, keywords[index].String!, arguments[^(keywords.Length - index)]);
        }
        FieldValues all = default;
        stored.Items.CopyTo(all);
        given.CopyTo(all[stored.Count..]);
        return machine.Continuation.CallWith(function, named, all[..(stored.Count + given.Length)]);
    }
}
