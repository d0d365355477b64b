using System.Globalization;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// The argument of <c>meter.Interpolate($"…")</c>. It collects the parts, so that their total is charged before
/// anything is copied.
/// </summary>
[InterpolatedStringHandler]
[Bounded("The source decides the number of parts, and only references to them are kept.")]
internal struct MeteredText
{
    private readonly string?[] _parts;
    private int _count;

    public MeteredText(int literalLength, int formattedCount) => _parts = new string?[2 * formattedCount + 2];

    /// <summary>The number of characters.</summary>
    public long Length { get; private set; }

    public void AppendLiteral(string text)
    {
        // Adjacent literals come from concatenated interpolated strings, and have no slots of their own.
        if (_count % 2 == 0)
            _count++;
        _parts[_count - 1] += text;
        Length += text.Length;
    }

    public void AppendFormatted(string? text)
    {
        if (_count % 2 == 0)
            _count++;
        _parts[_count++] = text;
        Length += text?.Length ?? 0;
    }

    public void AppendFormatted<T>(T number, string? format = null)
        where T : unmanaged, IFormattable => AppendFormatted(number.ToString(format, CultureInfo.InvariantCulture));

    /// <param name="target">Has room for <see cref="Length"/> characters, which have been charged for.</param>
    public readonly void CopyTo(Span<char> target)
    {
        foreach (string? part in _parts)
        {
            part.AsSpan().CopyTo(target);
            target = target[(part?.Length ?? 0)..];
        }
    }
}
