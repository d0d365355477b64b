using System.Globalization;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// The message of an exception that native code raises. Each interpolated value is truncated, so a message is short
/// whatever the program supplies, and needs no charge before it is built.
/// </summary>
[InterpolatedStringHandler]
[Bounded("Each part has at most MaxPartLength characters, and the source decides the number of parts.")]
internal struct ErrorText
{
    /// <summary>Keeps a message short enough to build without a charge, whatever the program supplies.</summary>
    private const int MaxPartLength = 2000;

    private string _text;

    public ErrorText(int literalLength, int formattedCount) => _text = "";

    public static implicit operator ErrorText(string text) => new() { _text = text };

    public void AppendLiteral(string text) => _text += text;

    public void AppendFormatted(string? text)
    {
        if (text?.Length > MaxPartLength)
            AppendFormatted(text.AsSpan());
        else
            _text += text;
    }

    public void AppendFormatted(ReadOnlySpan<char> text) =>
        _text =
            text.Length <= MaxPartLength
                ? string.Concat(_text, text)
                : string.Concat(
                    _text,
                    text[..(char.IsHighSurrogate(text[MaxPartLength - 1]) ? MaxPartLength - 1 : MaxPartLength)],
                    "..."
                );

    public void AppendFormatted(ErrorText text) => _text += text._text;

    public void AppendFormatted<T>(T number, string? format = null)
        where T : unmanaged, IFormattable => _text += number.ToString(format, CultureInfo.InvariantCulture);

    public override readonly string ToString() => _text;
}
