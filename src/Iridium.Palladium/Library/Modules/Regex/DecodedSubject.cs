using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>
/// The code points of a string with surrogate pairs, as the matcher needs them. A program keeps a few recent long ones,
/// so that matching a string at many positions pays for decoding it only once.
/// </summary>
/// <remarks>
/// The cache is a list that holds each subject followed by its credit. Using a subject renews its credit, and decoding
/// another string spends it. So many short strings do not displace a long one that is in use, and one that is no longer
/// used does not stay.
/// </remarks>
internal sealed class DecodedSubject(string text) : LibraryObject(Type)
{
    /// <summary>A shorter string is cheap to decode again, and is not worth a place in the cache.</summary>
    private const int MinKeptLength = 256;

    /// <summary>The cache is searched linearly, and its subjects count as the program's memory.</summary>
    private const int MaxKept = 8;

    /// <summary>Credit grows with length, so a subject that costs more to decode stays longer.</summary>
    private const long CreditPerUnit = 4;

    private string? _text = text;
    private int[]? _codes;

    public static ClassObject Type { get; } =
        new("_DecodedSubject", "re", Classes.Object, static () => new DecodedSubject(""));

    public override long Bytes => 96 + 4L * _text!.Length;

    [Bounded("The cache holds at most MaxKept subjects.")]
    public static int[] CodesOf(ValueMachine machine, string text)
    {
        if (text.Length < MinKeptLength)
            return CodePointText.ToCodes(machine.Heap, text);
        Span<Value> cache = CacheOf(machine);
        for (int index = 0; index < cache.Length; index += 2)
        {
            if (cache[index].Ref is not DecodedSubject kept || !ReferenceEquals(kept._text, text))
                continue;
            cache[index + 1] = CreditPerUnit * text.Length;
            // A restored program has paid already.
            return kept._codes ??= CodePointText.ToCodes(text);
        }
        var subject = new DecodedSubject(text);
        // This can drop the cache, so it comes before the subject is stored.
        machine.Meter.Reserve(subject.Bytes);
        Keep(machine, subject);
        return subject._codes = CodePointText.ToCodes(machine.Heap, text);
    }

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _text);

    private static Span<Value> CacheOf(ValueMachine machine) =>
        machine.Singletons?.Get(ValueMachine.CacheName).Ref is ListObject list ? list.Items : [];

    /// <summary>Stores a subject in the place that has the least credit.</summary>
    private static void Keep(ValueMachine machine, DecodedSubject subject)
    {
        if (CacheOf(machine).IsEmpty)
        {
            Value[] places = machine.Meter.NewArray<Value>(2 * MaxKept);
            places.AsSpan().Fill(0L);
            machine.AddSingleton(ValueMachine.CacheName, ListObject.FromChargedArray(machine.Meter, places));
        }
        Span<Value> cache = CacheOf(machine);
        int length = subject._text!.Length,
            least = 0;
        for (int index = 0; index < cache.Length; index += 2)
        {
            long credit = cache[index + 1].Bits - length;
            cache[index + 1] = credit;
            if (credit < 0)
                cache[index] = Value.None;
            if (credit < cache[least + 1].Bits)
                least = index;
        }
        if (!cache.IsEmpty)
        {
            cache[least] = subject;
            cache[least + 1] = CreditPerUnit * length;
        }
    }
}
