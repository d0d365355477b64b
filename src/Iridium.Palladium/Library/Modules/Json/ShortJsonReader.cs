using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>
/// Reads the usual event or message: a short, valid document without escapes, exponents or long numbers. It never
/// pauses, so its state is on the stack (benchmark <c>palladium --filter embedded</c>). Any other document is left to
/// <see cref="JsonReader"/>.
/// </summary>
/// <remarks>
/// The methods are optimized from their first call, because a host passes thousands of documents before .NET would
/// optimize them.
/// </remarks>
[Bounded("It makes one pass over at most MaxLength characters, for which TryRead charges.")]
internal ref struct ShortJsonReader(Meter meter, ReadOnlySpan<char> text)
{
    private const int MaxLength = 16 << 10;
    private const int MaxDepth = 32;

    private ReadOnlySpan<char> _rest = text;

    /// <returns>An unbound value if the document is not of that kind.</returns>
    public static Value TryRead(Meter meter, string text)
    {
        if (text.Length > MaxLength)
            return default;
        meter.Scan<char>(text.Length);
        if (text.Contains('\\'))
            return default;
        meter.Loop(text.Length);
        var reader = new ShortJsonReader(meter, text);
        Value value = reader.Read(model: null, depth: 0);
        reader.Peek();
        return reader._rest.IsEmpty ? value : default;
    }

    /// <param name="model">An earlier value that probably has the same structure.</param>
    /// <param name="depth">The number of enclosing containers.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Value Read(object? model, int depth) =>
        Peek() switch
        {
            '"' => ReadString() is { } text ? text : default(Value),
            '{' when depth < MaxDepth => ReadObject(model as DictObject, depth + 1),
            '[' when depth < MaxDepth => ReadArray(model as ListObject, depth + 1),
            _ => ReadScalar(),
        };

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private Value ReadObject(DictObject? model, int depth)
    {
        var dict = new DictObject(meter);
        if (Open('}'))
            return dict;
        dict.Reserve(meter, Math.Clamp(model?.Count ?? 0, 4, TableKeys.MaxReserved));
        object? previous = null;
        do
        {
            if (Peek() != '"')
                return default;
            // While the keys are those of the model, they are distinct and their hashes are known.
            int place = dict.Count;
            if (model is not null && !(place < model.Count && TrySkipKey(model.KeyAt(place).String!)))
                model = null;
            string? key = model is null ? ReadString() : null;
            if (
                model is null && key is null
                || !TrySkip(':')
                || Read(model is null ? previous : model.ItemAt(place).Ref, depth) is not { IsBound: true } item
            )
                return default;
            if (model is not null)
                dict.AddFrom(meter, model, place, item);
            else
                dict.Set(meter, key!, item);
            previous = item.Ref;
        } while (TrySkip(','));
        if (model is not null)
            dict.ShareRecentKeys(meter);
        return TrySkip('}') ? dict : default(Value);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private Value ReadArray(ListObject? model, int depth)
    {
        var list = new ListObject(meter);
        if (Open(']'))
            return list;
        object? previous = model is { Count: > 0 } ? model[0].Ref : null;
        do
        {
            if (Read(previous, depth) is not { IsBound: true } item)
                return default;
            list.Add(meter, item);
            previous = item.Ref;
        } while (TrySkip(','));
        return TrySkip(']') ? list : default(Value);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private string? ReadString()
    {
        ReadOnlySpan<ushort> units = MemoryMarshal.Cast<char, ushort>(_rest);
        int end = 1;
        for (; end + Vector128<ushort>.Count <= units.Length; end += Vector128<ushort>.Count)
        {
            var block = Vector128.Create(units[end..]);
            uint ends = (
                Vector128.Equals(block, Vector128.Create((ushort)'"'))
                | Vector128.LessThan(block, Vector128.Create((ushort)' '))
            ).ExtractMostSignificantBits();
            if (ends == 0)
                continue;
            end += (int)uint.TrailingZeroCount(ends);
            break;
        }
        while (end < units.Length && units[end] is >= ' ' and not '"')
            end++;
        if (end == units.Length || units[end] != '"')
            return null;
        meter.Take(ValueMachine.StringBytes(end - 1));
        string text = new(_rest[1..end]);
        _rest = _rest[(end + 1)..];
        return text;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private Value ReadScalar()
    {
        if (TrySkip("true"))
            return true;
        if (TrySkip("false"))
            return false;
        if (TrySkip("null"))
            return Value.None;
        int length = 0;
        while (length < _rest.Length && _rest[length] is >= '0' and <= '9' or '-' or '.')
            length++;
        ReadOnlySpan<char> number = _rest[..length];
        _rest = _rest[length..];
        if (
            SmallDecimals.Parse(number, out bool isNegative, out int places) is not (>= 0 and var digits)
            || number[(isNegative ? 1 : 0)..] is ['.', ..] or [.., '.'] or ['0', not '.', ..]
        )
            return default;
        if (places == 0)
            return isNegative ? -digits : digits;
        // Both are exact floats, so their quotient is correctly rounded.
        return digits < 1L << 53 ? (isNegative ? -1.0 : 1.0) * digits / SmallDecimals.Powers[places] : default(Value);
    }

    /// <summary>Skips the bracket that opens a container, and returns whether the container is empty.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Open(char closing)
    {
        _rest = _rest[1..];
        return TrySkip(closing);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TrySkipKey(string key)
    {
        if (
            key.Length + 2 > _rest.Length
            || _rest[key.Length + 1] != '"'
            || !_rest.Slice(1, key.Length).SequenceEqual(key)
        )
            return false;
        _rest = _rest[(key.Length + 2)..];
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TrySkip(string word)
    {
        if (!_rest.StartsWith(word))
            return false;
        _rest = _rest[word.Length..];
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TrySkip(char mark)
    {
        if (Peek() != mark)
            return false;
        _rest = _rest[1..];
        return true;
    }

    /// <summary>Skips white space and returns the next character, or 0 at the end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private char Peek()
    {
        while (_rest is [<= ' ' and (' ' or '\n' or '\r' or '\t'), ..])
            _rest = _rest[1..];
        return _rest.IsEmpty ? '\0' : _rest[0];
    }
}
