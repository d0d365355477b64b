using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Converts between strings and sequences of code points.</summary>
internal static class CodePointText
{
    public static int[] ToCodes(string text) => ToCodes(Meter.Unlimited(), text);

    public static int[] ToCodes(Meter meter, string text)
    {
        meter.Loop(text.Length);
        int[] codes = meter.Scratch<int>(meter.CodePoints.Length(text));
        int count = 0;
        for (int index = 0; index < text.Length; index++)
        {
            char character = text[index];
            codes[count++] =
                char.IsHighSurrogate(character) && index + 1 < text.Length && char.IsLowSurrogate(text[index + 1])
                    ? char.ConvertToUtf32(character, text[++index])
                    : character;
        }
        return codes;
    }

    public static string ToText(ReadOnlySpan<int> codes)
    {
        var text = new Formatting.TextBuffer(Meter.Unlimited());
        foreach (int code in codes)
            text.AppendCode(code);
        return text.Finish();
    }
}
