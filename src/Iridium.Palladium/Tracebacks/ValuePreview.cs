using System.Text;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Formatting;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tracebacks;

/// <summary>
/// Formats a value to fit on part of a line. The result is like <c>repr</c>, but abbreviated and computed without
/// running user code. The program cannot observe it, so it shows no addresses.
/// </summary>
internal sealed class ValuePreview(ValueMachine machine, Func<InstanceObject, (string Name, Value Value)[]?>? stateOf)
{
    /// <summary>A preview must fit on part of a line.</summary>
    private const int MaxCharacters = 100;

    /// <summary>Limits the scratch heap of a preview, which is not charged to the program.</summary>
    private const int MaxBytes = 64 << 10;

    /// <summary>No fuel pays for a preview, so its work is capped. The minimum shows a small value.</summary>
    private const int MinWork = 200,
        MaxWork = 20_000;

    /// <summary>The work that stands for a .NET exception.</summary>
    private const int FailurePrice = 300;

    /// <summary>No fuel pays for a preview, so all of its parts share this allowance.</summary>
    private long _workLeft = MaxWork;

    public static string Of(ValueMachine machine, Value value) =>
        new ValuePreview(machine, stateOf: null).Format(value);

    /// <summary>Formats one of many values.</summary>
    /// <param name="allowance">The work that all of them share. Once it is used up, previews are short.</param>
    /// <param name="stateOf">Returns what to show in place of an instance's attributes, or null.</param>
    public static string Of(
        ValueMachine machine,
        Value value,
        ref long allowance,
        Func<InstanceObject, (string Name, Value Value)[]?> stateOf
    )
    {
        long share = Math.Clamp(allowance, MinWork, MaxWork);
        var preview = new ValuePreview(machine, stateOf) { _workLeft = share };
        string text = preview.Format(value);
        allowance -= share - preview._workLeft;
        return text;
    }

    private static ReadOnlySpan<char> Clipped(string name) => name.AsSpan(0, Math.Min(name.Length, 2 * MaxCharacters));

    private static (Value Key, Value Item) EntryOf(HashTable table, int index) =>
        !table.IsAt(index) ? default
        : table is DictObject dict ? (dict.KeyAt(index), dict.ItemAt(index))
        : (default, table.KeyAt(index));

    private static Value AttributeOf(HeapObject item, string name) =>
        item is InstanceObject instance
            ? instance.GetAttribute(name)
            : (item as LibraryObject)?.Attributes?.Get(name) ?? default;

    /// <summary>
    /// Returns what the <c>repr</c> of a library value that is written in Python shows in parentheses; null for other
    /// instances.
    /// </summary>
    private static Value[]? LibraryArguments(InstanceObject instance) =>
        PublicForm.NameOf(instance.Class) switch
        {
            "Fraction"
                when (Value[])[instance.GetAttribute("_numerator"), instance.GetAttribute("_denominator")] is var parts
                    && Array.TrueForAll(parts, part => part.IsInteger || part.Ref is BigIntegerObject) => parts,
            "UUID" when PublicForm.UuidText(instance.GetAttribute("int")) is { } text => [text],
            _ => null,
        };

    /// <summary>
    /// Returns the built-in value of an object whose own <c>__repr__</c> must not run; otherwise an unbound value.
    /// </summary>
    private Value BaseValueOf(HeapObject item) =>
        item switch
        {
            InstanceObject { Payload.IsBound: true } instance when HasOwnRepr(item) => instance.Payload,
            LibraryObject library when HasOwnRepr(item) && DataTypes.NameOf(item.Class.Layout) is not null =>
                library.CopyAs(item.Class.Layout),
            _ => default(Value),
        };

    /// <remarks>The machine's own lookup would charge the program for a deep class.</remarks>
    private bool HasOwnRepr(HeapObject item)
    {
        _workLeft -= item.Class.Mro.Length / 8;
        return item.Class.FindUserMember("__repr__").IsBound;
    }

    private void AppendInZone(StringBuilder text, LibraryObject naive, ClassObject type, ProgramZone zone)
    {
        string fields = Write(naive);
        text.Append(Clipped(type.IsBuiltIn ? type.FullName : type.Name))
            .Append(fields.AsSpan(Math.Max(0, fields.IndexOf('(', StringComparison.Ordinal))..^1));
        text.Append(", tzinfo=<").Append(Clipped(Classes.Of(zone.Visible).Name));
        if (zone.KnownDuration(0) is { } offset)
            text.Append(' ').Append(IsoText.Offset(offset));
        text.Append(">)");
    }

    private string Format(Value value)
    {
        // Omit deeply nested parts before truncating leading items.
        foreach (int depth in (ReadOnlySpan<int>)[4, 2, 1])
        {
            var text = new StringBuilder();
            Append(text, value, depth);
            if (text.Length <= MaxCharacters)
                return text.ToString();
            if (depth == 1)
                return $"{text.ToString(0, MaxCharacters - 4)}...{text[^1]}";
        }
        return "...";
    }

    private void Append(StringBuilder text, Value value, int depth)
    {
        switch (value.Ref)
        {
            case null:
                text.Append("(unbound)");
                break;
            case string { Length: > MaxCharacters } words:
                text.Append(Write(words[..(MaxCharacters / 2)])[..^1]).Append("...'");
                break;
            case GrowingString growing:
                Append(text, growing.Head, depth);
                break;
            case ListObject list:
                AppendItems(text, "[]", depth, list.Count, index => (default, list[index]));
                break;
            case TupleObject tuple:
                AppendItems(text, "()", depth, tuple.Count, index => (default, tuple[index]));
                if (tuple.Count == 1)
                    text.Insert(text.Length - 1, ',');
                break;
            case HashTable { Count: 0 } table:
                text.Append(table is DictObject ? "{}" : "set()");
                break;
            case HashTable table:
                AppendItems(text, "{}", depth, table.End - table.Start, index => EntryOf(table, table.Start + index));
                break;
            case HeapObject member
                when AttributeOf(member, "__objclass__").Ref == member.Class
                    && AttributeOf(member, "_name_").String is { } name:
                text.Append($"{Clipped(member.Class.Name)}.{Clipped(name)}");
                break;
            case DateTimeObject { Zone: ProgramZone zone } moment:
                AppendInZone(text, new DateTimeObject(moment.Microseconds, null, moment.IsSecond), moment.Class, zone);
                break;
            case TimeObject { Zone: ProgramZone zone } clock:
                AppendInZone(text, new TimeObject(clock.Microseconds, null, clock.IsSecond), clock.Class, zone);
                break;
            case HeapObject item when BaseValueOf(item) is { IsBound: true } content:
                text.Append(Clipped(item.Class.Name)).Append('(');
                Append(text, content, depth);
                text.Append(')');
                break;
            case InstanceObject instance when LibraryArguments(instance) is { } arguments:
                text.Append(Clipped(instance.Class.Name));
                AppendItems(text, "()", Math.Max(depth, 1), arguments.Length, index => (default, arguments[index]));
                break;
            case InstanceObject { Payload.IsBound: false } instance when stateOf?.Invoke(instance) is { } state:
                text.Append(Clipped(instance.Class.Name));
                AppendItems(text, "()", depth, state.Length, index =>
                    (new Value(new Name(state[index].Name), 0), state[index].Value)
                );
                break;
            case InstanceObject { Payload.IsBound: false, Shape: { IsOpen: false } shape } instance
                when instance.Class.Module != "builtins":
                text.Append(Clipped(instance.Class.Name));
                string[] names = shape.Names;
                AppendItems(text, "()", depth, names.Length, index =>
                    (new Value(new Name(names[index]), 0), instance.SlotAt(index))
                );
                break;
            case FunctionObject function:
                text.Append($"<function {Clipped(function.QualifiedName)}>");
                break;
            default:
                text.Append(Write(value));
                break;
        }
    }

    private void AppendItems(
        StringBuilder text,
        string brackets,
        int depth,
        int count,
        Func<int, (Value Key, Value Item)> at
    )
    {
        text.Append(brackets[0]);
        int first = text.Length;
        if (depth == 0 && count > 0)
            text.Append("...");
        for (int index = 0; index < count && depth > 0; index++)
        {
            (Value key, Value item) = at(index);
            _workLeft--;
            if (_workLeft > 0 && !item.IsBound)
                continue;
            if (text.Length > first)
                text.Append(", ");
            if (_workLeft <= 0 || text.Length > 4 * MaxCharacters)
            {
                text.Append("...");
                break;
            }
            if (key.Ref is Name name)
                text.Append(Clipped(name.Text)).Append('=');
            else if (key.IsBound)
            {
                Append(text, key, 0);
                text.Append(": ");
            }
            Append(text, item, depth - 1);
        }
        text.Append(brackets[1]);
    }

    /// <summary>Formats a value that the library can format without user code.</summary>
    private string Write(Value value)
    {
        var heap = new Heap(new Meter(MaxBytes, maxWork: Math.Max(MaxCharacters * 4, _workLeft)));
        var buffer = new TextBuffer(heap);
        bool isWhole;
        try
        {
            using (machine.Inspect(heap))
                isWhole = Representation.TryAppend(ref buffer, machine, value);
        }
        catch (Exception fault)
            when (fault is ProgramError or MemoryLimitException or WorkLimitException
                || ValueInterpreter.IsNativeFault(fault)
            )
        {
            // For example, an integer with too many digits. That must not replace the original error.
            isWhole = false;
        }
        string text = isWhole
            ? buffer.Written.ToString()
            : $"<{Clipped(Classes.Of(value).IsBuiltIn ? value.TypeName : Classes.Of(value).Name)}>";
        if (value.String is null)
            text = text.Replace(" at 0x0>", ">", StringComparison.Ordinal);
        // Releasing the buffer is charged too, and must not fail.
        heap.Meter.MaxWork = Vm.Isa.Limits.DefaultInstructionFuel;
        buffer.Release();
        _workLeft -= heap.Meter.Debt + (isWhole ? 0 : FailurePrice);
        return text;
    }

    /// <summary>The name of an attribute, which is written without quotes.</summary>
    private sealed record Name(string Text);
}
