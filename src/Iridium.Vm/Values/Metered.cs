using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Iridium.Vm.Values;

/// <summary>
/// The primitives through which native functions allocate and scan. Each charges before it acts, and none can overflow.
/// A request that does not fit throws a MemoryError. The metering analyzer rejects the unmetered equivalents.
/// </summary>
/// <remarks>
/// <c>New…</c> and <c>Copy…</c> are for memory that the program may keep. <c>Scratch…</c> is for memory that is dropped
/// before the native function returns; it has an allowance of its own, so that a program near its limit can still sort
/// a list.
/// </remarks>
internal static class Metered
{
    /// <summary>Bytes that a vectorized search, comparison or copy covers for one unit of fuel.</summary>
    private const int BytesPerFuel = 64;

    /// <summary>
    /// Below this size, exceeding the limit ends the program as any small allocation does, and is not a MemoryError.
    /// </summary>
    private const int BulkBytes = 256;

    extension(Meter meter)
    {
        /// <summary>Charges for memory that is about to be allocated.</summary>
        /// <exception cref="ProgramError">There is not enough: a MemoryError.</exception>
        public void Reserve(long bytes)
        {
            if (bytes is >= 0 and < BulkBytes)
                meter.Take(bytes);
            else if (!meter.TryTake(bytes))
                throw ProgramErrors.Memory();
        }

        /// <summary>
        /// Charges for one vectorized pass over that many elements, such as <c>IndexOf</c> or <c>CopyTo</c>.
        /// </summary>
        public void Scan<T>(long length) => meter.Work(SizeOf<T>(length) / BytesPerFuel);

        /// <summary>Charges for a loop that does a few machine instructions for each of that many elements.</summary>
        public void Loop(long length) => meter.Work(length >> 2);

        public T[] NewArray<T>(long length)
        {
            meter.Reserve(SizeOf<T>(length));
            return length == 0 ? [] : new T[length];
        }

        public T[] Copy<T>(ReadOnlySpan<T> items)
        {
            meter.Reserve(SizeOf<T>(items.Length));
            return items.ToArray();
        }

        public T[] Concat<T>(ReadOnlySpan<T> first, ReadOnlySpan<T> second)
        {
            T[] both = meter.NewArray<T>((long)first.Length + second.Length);
            first.CopyTo(both);
            second.CopyTo(both.AsSpan(first.Length));
            return both;
        }

        /// <summary>
        /// Enlarges an array. Only the growth counts against the limit, since the old array becomes garbage.
        /// </summary>
        public void Grow<T>(ref T[] array, long length)
        {
            meter.Reserve(SizeOf<T>(length) - SizeOf<T>(array.Length));
            Array.Resize(ref array, (int)length);
        }

        public T[] Scratch<T>(long length)
        {
            meter.TakeScratch(SizeOf<T>(length));
            return length == 0 ? [] : new T[length];
        }

        public T[] ScratchCopy<T>(ReadOnlySpan<T> items)
        {
            meter.TakeScratch(SizeOf<T>(items.Length));
            return items.ToArray();
        }

        public string CopyString(ReadOnlySpan<char> text)
        {
            if (text.Length <= 1)
                return text.IsEmpty ? "" : meter.TakeCharacter(CodePoints.Of(text[0]));
            meter.Reserve(ValueMachine.StringBytes(text.Length));
            return text.ToString();
        }

        /// <summary>Charges for a string of one code point, unless it is shared.</summary>
        public string TakeCharacter(string character)
        {
            if (!CodePoints.IsShared(character))
                meter.TakeWithoutFuel(ValueMachine.StringBytes(character.Length));
            return character;
        }

        /// <summary>Creates a string of a known length in place, as <see cref="string.Create{TState}"/> does.</summary>
        public string NewString<TState>(long length, TState state, SpanAction<char, TState> fill)
            where TState : allows ref struct
        {
            meter.Reserve(
                (ulong)length > ValueMachine.MaxStringLength ? long.MaxValue : ValueMachine.StringBytes(length)
            );
            return string.Create((int)length, state, fill);
        }

        /// <summary>Creates an interpolated string.</summary>
        public string Interpolate(MeteredText text) =>
            meter.NewString(text.Length, text, static (target, text) => text.CopyTo(target));

        /// <summary>A temporary copy of a part of a string.</summary>
        public string ScratchString(ReadOnlySpan<char> text)
        {
            meter.TakeScratch(SizeOf<char>(text.Length));
            return text.ToString();
        }

        /// <summary>
        /// A temporary string with one character for each byte, for code that serves both <c>str</c> and <c>bytes</c>.
        /// </summary>
        public string ScratchLatin1(ReadOnlySpan<byte> bytes)
        {
            meter.TakeScratch(SizeOf<char>(bytes.Length));
            return Encoding.Latin1.GetString(bytes);
        }

        /// <summary>The reverse of <see cref="ScratchLatin1"/>, for a result.</summary>
        public byte[] CopyLatin1(ReadOnlySpan<char> text)
        {
            byte[] bytes = meter.NewArray<byte>(text.Length);
            Encoding.Latin1.GetBytes(text, bytes);
            return bytes;
        }
    }

    private static long SizeOf<T>(long length) =>
        (ulong)length > (ulong)Array.MaxLength ? long.MaxValue / 2 : length * Unsafe.SizeOf<T>();
}
