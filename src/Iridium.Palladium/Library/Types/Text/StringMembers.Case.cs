using System.Buffers;
using System.Text;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <remarks>Case conversion and character tests.</remarks>
internal static partial class StringMembers
{
    private delegate OperationStatus MapAscii(ReadOnlySpan<char> from, Span<char> to, out int written);

    private delegate void AppendCharacter(ref TextBuffer buffer, ReadOnlySpan<char> text, int offset);

    private static Value Upper(ref NativeCall call) =>
        IsAllAscii(ref call)
            ? Map(ref call, Ascii.ToUpper)
            : Convert(ref call, static (ref buffer, text, offset) =>
                Casing.AppendUpper(ref buffer, Characters.CodeAt(text, offset))
            );

    private static Value Lower(ref NativeCall call) =>
        IsAllAscii(ref call) ? Map(ref call, Ascii.ToLower) : Convert(ref call, Casing.AppendLower);

    private static Value Fold(ref NativeCall call) =>
        IsAllAscii(ref call)
            ? Map(ref call, Ascii.ToLower)
            : Convert(ref call, static (ref buffer, text, offset) =>
                Casing.AppendFolded(ref buffer, Characters.CodeAt(text, offset))
            );

    private static Value SwapCase(ref NativeCall call) => Convert(ref call, static (ref buffer, text, offset) =>
        {
            int code = Characters.CodeAt(text, offset);
            if (Characters.IsUpper(code))
                Casing.AppendLower(ref buffer, text, offset);
            else if (Characters.IsLower(code))
                Casing.AppendUpper(ref buffer, code);
            else
                buffer.AppendCode(code);
        });

    private static Value Capitalize(ref NativeCall call) =>
        IsAllAscii(ref call)
            ? RaiseInitials(ref call, ofWords: false)
            : Convert(ref call, static (ref buffer, text, offset) =>
            {
                if (offset == 0)
                    Casing.AppendTitle(ref buffer, Characters.CodeAt(text, 0));
                else
                    Casing.AppendLower(ref buffer, text, offset);
            });

    private static Value Title(ref NativeCall call) =>
        IsAllAscii(ref call)
            ? RaiseInitials(ref call, ofWords: true)
            : Convert(ref call, static (ref buffer, text, offset) =>
            {
                if (offset > 0 && Characters.IsCased(Characters.CodeBefore(text, offset)))
                    Casing.AppendLower(ref buffer, text, offset);
                else
                    Casing.AppendTitle(ref buffer, Characters.CodeAt(text, offset));
            });

    private static bool IsAllAscii(ref NativeCall call)
    {
        string text = call.String(0);
        call.Work(text.Length / 128);
        return Ascii.IsValid(text);
    }

    /// <summary>Makes ASCII text lowercase, except for its first character or the first letter of each word.</summary>
    private static Value RaiseInitials(ref NativeCall call, bool ofWords)
    {
        string text = call.String(0);
        call.Meter.Loop(text.Length);
        return call.Meter.NewString(text.Length, (text, ofWords), static (room, state) =>
        {
            bool isInitial = true;
            for (int index = 0; index < room.Length; index++)
            {
                char unit = state.text[index];
                bool isLetter = char.IsAsciiLetter(unit);
                room[index] = !isLetter ? unit : (char)(isInitial ? unit & ~0x20 : unit | 0x20);
                isInitial = state.ofWords && !isLetter;
            }
        });
    }

    /// <summary>Creates a mapped string of the same length.</summary>
    private static Value Map(ref NativeCall call, MapAscii map) =>
        call.Meter.NewString(call.String(0).Length, (text: call.String(0), map), static (room, state) =>
            state.map(state.text, room, out _)
        );

    private static Value Convert(ref NativeCall call, AppendCharacter append)
    {
        string text = call.String(0);
        call.Work(text.Length);
        var buffer = new TextBuffer(call.Heap);
        for (int offset = 0; offset < text.Length; offset += CodePoints.IsPair(text, offset) ? 2 : 1)
            append(ref buffer, text, offset);
        return buffer.Finish();
    }

    private static Value IsAlphanumeric(ref NativeCall call) =>
        All(ref call, static code => Characters.IsLetter(code) || Characters.IsNumeric(code));

    private static Value IsSpace(ref NativeCall call) =>
        All(ref call, static code => code < 0x10000 && Characters.IsSpace((char)code));

    private static Value IsPrintable(ref NativeCall call) =>
        call.String(0).Length == 0 || All(ref call, Literals.IsPrintable).Bits != 0;

    private static Value IsIdentifier(ref NativeCall call) =>
        All(ref call, Characters.ContinuesIdentifier).Bits != 0
        && Characters.StartsIdentifier(Characters.CodeAt(call.String(0), 0));

    /// <summary>True if uppercase characters start each word and occur nowhere else.</summary>
    private static Value IsTitle(ref NativeCall call)
    {
        string text = call.String(0);
        bool found = false;
        bool isWithinWord = false;
        for (int offset = 0; offset < text.Length; offset += CodePoints.IsPair(text, offset) ? 2 : 1)
        {
            int code = Characters.CodeAt(text, offset);
            call.Work(CaseWork(code));
            bool isHigh = Characters.IsUpper(code) || Characters.IsTitle(code);
            bool isLow = !isHigh && Characters.IsLower(code);
            if (isWithinWord ? isHigh : isLow)
                return false;
            isWithinWord = isHigh || isLow;
            found |= isWithinWord;
        }
        return found;
    }

    /// <summary>Outside ASCII each character is looked up in several tables.</summary>
    private static long CaseWork(int code) => code < 0x80 ? 1 : 4;

    /// <summary>Whether there is a cased character, and all cased characters have the wanted case.</summary>
    private static Value HasCase(ref NativeCall call, Func<int, bool> wanted)
    {
        string text = call.String(0);
        bool found = false;
        for (int offset = 0; offset < text.Length; offset += CodePoints.IsPair(text, offset) ? 2 : 1)
        {
            int code = Characters.CodeAt(text, offset);
            call.Work(CaseWork(code));
            if (wanted(code))
                found = true;
            else if (Characters.IsCased(code))
                return false;
        }
        return found;
    }

    /// <summary>Whether the string is nonempty and every character satisfies a predicate.</summary>
    private static Value All(ref NativeCall call, Func<int, bool> kind)
    {
        string text = call.String(0);
        if (text.Length == 1)
            return kind(text[0]);
        for (int offset = 0, paid = 0; offset < text.Length; offset += CodePoints.IsPair(text, offset) ? 2 : 1)
        {
            // In blocks, because the first characters often decide.
            if (offset >= paid)
                call.Work((paid = Math.Min(text.Length, offset + 64)) - offset);
            if (!kind(Characters.CodeAt(text, offset)))
                return false;
        }
        return text.Length > 0;
    }
}
