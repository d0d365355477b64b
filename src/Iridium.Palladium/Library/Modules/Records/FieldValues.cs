using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary>Room on the stack for the fields of one record.</summary>
[InlineArray(FieldSlots.MaxFields)]
[Bounded("Callers pass at most FieldSlots.MaxFields fields, and limit or charge for the lengths of their names.")]
internal struct FieldValues
{
    private Value _first;

    /// <summary>Puts each argument in the place of its field. Places without an argument stay unbound.</summary>
    /// <param name="fields">The names of the fields.</param>
    /// <param name="positional">How many of the first fields can be passed by position.</param>
    /// <param name="arguments">The positional arguments, followed by the keyword arguments.</param>
    /// <param name="keywords">The names of the keyword arguments.</param>
    /// <param name="values">One unbound value for each field.</param>
    /// <returns>False if an argument has no place.</returns>
    public static bool TryBind(
        ReadOnlySpan<Value> fields,
        int positional,
        ReadOnlySpan<Value> arguments,
        ReadOnlySpan<Value> keywords,
        Span<Value> values
    )
    {
        int given = arguments.Length - keywords.Length;
        if (given > positional || arguments.Length > fields.Length)
            return false;
        for (int index = 0; index < given; index++)
            values[index] = arguments[index];
        for (int index = 0, place = given; index < keywords.Length; index++, place++)
        {
            // Keywords usually come in the order of the fields.
            if (place >= fields.Length || fields[place].String != keywords[index].String)
                place = IndexOf(fields, keywords[index]);
            if (place < 0 || values[place].IsBound)
                return false;
            values[place] = arguments[given + index];
        }
        return true;
    }

    public static int IndexOf(ReadOnlySpan<Value> fields, Value name)
    {
        for (int place = 0; place < fields.Length; place++)
            if (fields[place].String == name.String)
                return place;
        return -1;
    }
}
