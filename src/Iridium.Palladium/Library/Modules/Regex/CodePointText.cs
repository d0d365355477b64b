using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Converts between strings and sequences of code points.</summary>
internal static class CodePointText
{
    public static int[] ToCodes(string text) => ToCodes(Heap.Unlimited(), text);

    public static int[] ToCodes(Heap heap, string text)
    {
        heap.Meter.Loop(text.Length);
        int[] codes = heap.Meter.Scratch<int>(heap.CodePoints.Length(text));
        int count = 0;
        for (int index = 0; index < text.Length; index += CodePoints.IsPair(text, index) ? 2 : 1)
            codes[count++] = Library.Characters.CodeAt(text, index);
        return codes;
    }

    public static string ToText(ReadOnlySpan<int> codes)
    {
        var text = new Formatting.TextBuffer(Heap.Unlimited());
        foreach (int code in codes)
            text.AppendCode(code);
        return text.Finish();
    }

    /// <summary>Returns a string, or bytes as Latin-1 characters.</summary>
    public static string Read(Meter meter, Value source) =>
        PlainData.Unwrap(source) switch
        {
            { Ref: string text } => text,
            { Ref: BytesObject or ByteArrayObject } bytes => meter.ScratchLatin1(PlainData.Bytes(bytes)),
            _ => throw ProgramErrors.Type($"decoding to str: need a bytes-like object, {source.TypeName} found"),
        };
}
