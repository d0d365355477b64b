using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>
/// The code points of a string with surrogate pairs, as the matcher needs them. A program keeps the latest long one, so that
/// matching one string at many positions pays for decoding it only once.
/// </summary>
internal sealed class DecodedSubject(string text) : LibraryObject(Type)
{
    private const int MinKeptLength = 256;

    private string? _text = text;
    private int[]? _codes;

    public static ClassObject Type { get; } = new("_DecodedSubject", "re", Classes.Object, static () => new DecodedSubject(""));

    public override long Bytes => 96 + 4L * _text!.Length;

    public static int[] CodesOf(ValueMachine machine, string text)
    {
        var kept = machine.Singletons?.Get(ValueMachine.CacheName).Ref as DecodedSubject;
        // A restored program has paid already.
        if (ReferenceEquals(kept?._text, text)) return kept._codes ??= CodePointText.ToCodes(text);
        // A piece of the kept string does not displace it.
        if (text.Length < Math.Max(MinKeptLength, (kept?._text!.Length ?? 0) / 8)) return CodePointText.ToCodes(machine.Meter, text);
        kept = new DecodedSubject(text);
        machine.Meter.Reserve(kept.Bytes);
        machine.AddSingleton(ValueMachine.CacheName, kept);
        return kept._codes = CodePointText.ToCodes(machine.Meter, text);
    }

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _text);
}
