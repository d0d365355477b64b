using System.Buffers;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <remarks>The methods that often read only a few bytes at either end, and are charged only for those.</remarks>
internal static partial class BytesMembers
{
    private static ReadOnlySpan<byte> Spaces => " \t\n\v\f\r"u8;

    private static void AddScans(MemberTable table)
    {
        AddTest(table, "isalnum", char.IsAsciiLetterOrDigit);
        AddTest(table, "isalpha", char.IsAsciiLetter);
        AddTest(table, "isascii", char.IsAscii);
        AddTest(table, "isdigit", char.IsAsciiDigit);
        AddTest(table, "isspace", static code => Spaces.Contains((byte)code));
        table.Add("islower", "self, /", (ref call) => HasCase(ref call, startsUpper: false, continuesUpper: false));
        table.Add("istitle", "self, /", (ref call) => HasCase(ref call, startsUpper: true, continuesUpper: false));
        table.Add("isupper", "self, /", (ref call) => HasCase(ref call, startsUpper: true, continuesUpper: true));
        table.Add("lstrip", "self, bytes=None, /", (ref call) => Strip(ref call, atStart: true, atEnd: false));
        table.Add("rstrip", "self, bytes=None, /", (ref call) => Strip(ref call, atStart: false, atEnd: true));
        table.Add("strip", "self, bytes=None, /", (ref call) => Strip(ref call, atStart: true, atEnd: true));
        table.Add("removeprefix", "self, prefix, /", (ref call) => RemoveEnd(ref call, atEnd: false));
        table.Add("removesuffix", "self, suffix, /", (ref call) => RemoveEnd(ref call, atEnd: true));
    }

    [Bounded("It builds a static table.")]
    private static void AddTest(MemberTable table, string name, Func<char, bool> isWanted)
    {
        var wanted = SearchValues.Create([
            .. Enumerable.Range(0, 0x80).Where(code => isWanted((char)code)).Select(code => (byte)code),
        ]);
        table.Add(name, "self, /", (ref call) =>
        {
            ReadOnlySpan<byte> bytes = Self(ref call);
            int other = bytes.IndexOfAnyExcept(wanted);
            call.Meter.Scan<byte>(other < 0 ? bytes.Length : other);
            return other < 0 && (!bytes.IsEmpty || name == "isascii");
        });
    }

    /// <summary>
    /// Whether there is a letter, and the first and the further letters of each word have the given cases.
    /// </summary>
    private static Value HasCase(ref NativeCall call, bool startsUpper, bool continuesUpper)
    {
        ReadOnlySpan<byte> bytes = Self(ref call);
        int count = 0;
        bool hasLetter = false;
        for (bool isWithinWord = false; count < bytes.Length; count++)
        {
            bool isLetter = char.IsAsciiLetter((char)bytes[count]);
            bool hasWrongCase =
                isLetter
                && char.IsAsciiLetterUpper((char)bytes[count]) != (isWithinWord ? continuesUpper : startsUpper);
            if (hasWrongCase)
                break;
            isWithinWord = isLetter;
            hasLetter |= isLetter;
        }
        call.Meter.Loop(count);
        return hasLetter && count == bytes.Length;
    }

    private static Value Strip(ref NativeCall call, bool atStart, bool atEnd)
    {
        if (!call[1].IsNone && !BytesLike.CanRead(call[1]))
            return RaiseNotBytes(ref call, 1);
        ReadOnlySpan<byte> bytes = Self(ref call),
            given = call[1].IsNone ? Spaces : BytesLike.Read(call[1]);
        call.Meter.Loop(given.Length);
        Span<bool> isStripped = stackalloc bool[256];
        isStripped.Clear();
        foreach (byte one in given)
            isStripped[one] = true;
        int start = 0;
        int end = bytes.Length;
        while (atStart && start < end && isStripped[bytes[start]])
            start++;
        while (atEnd && end > start && isStripped[bytes[end - 1]])
            end--;
        call.Meter.Loop(start + bytes.Length - end);
        return Keep(ref call, start..end);
    }

    private static Value RemoveEnd(ref NativeCall call, bool atEnd)
    {
        if (!BytesLike.CanRead(call[1]))
            return RaiseNotBytes(ref call, 1);
        ReadOnlySpan<byte> bytes = Self(ref call),
            part = BytesLike.Read(call[1]);
        call.Meter.Scan<byte>(Math.Min(bytes.Length, part.Length));
        if (atEnd ? !bytes.EndsWith(part) : !bytes.StartsWith(part))
            return Keep(ref call, ..);
        return Keep(ref call, atEnd ? ..^part.Length : part.Length..);
    }

    /// <summary>Returns a part of the receiver. As in CPython, bytes that are kept whole are not copied.</summary>
    private static Value Keep(ref NativeCall call, Range range)
    {
        ReadOnlySpan<byte> part = Self(ref call)[range];
        if (call[0].Ref is BytesObject whole && whole.Count == part.Length)
            return whole;
        byte[] bytes = ChargeForBytes(ref call, part.Length);
        part.CopyTo(bytes);
        return Make(ref call, bytes);
    }

    private static Value RaiseNotBytes(ref NativeCall call, int index) =>
        call.TypeError($"a bytes-like object is required, not '{call[index].TypeName}'");
}
