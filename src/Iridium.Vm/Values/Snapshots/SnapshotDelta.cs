using System.Numerics;
using System.Runtime.InteropServices;
using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// Encodes snapshots as their differences from one base. Like VCDIFF (RFC 3284), a delta alternates between literal
/// bytes and copies from the base. A copy is a range of the base's <see cref="SnapshotOutline"/>, whose numbers both
/// sides predict in the same way, and it lists the numbers for which that is wrong. It is thread-safe.
/// </summary>
/// <remarks>
/// <code>
/// delta       = { literal, copy }, literal
/// literal     = length, bytes
/// copy        = signed distance from the end of the previous copy, length, { correction }, 0
/// correction  = uses since the previous correction or the start of the copy, signed error of the prediction
/// </code>
/// It works on bytes alone, so no machine has to remember which of its objects came from the base, and a poor match
/// only makes the delta longer.
/// </remarks>
[Bounded("Only the host calls it, with snapshots whose length BaseSnapshot limits.")]
internal sealed class SnapshotDelta
{
    /// <summary>A match is found by a hash of this many symbols. Shorter runs recur in many objects.</summary>
    private const int Window = 16;

    /// <summary>Only every fourth window of the base is indexed. A match is then extended backward.</summary>
    private const int Stride = 4;

    /// <summary>A shorter copy takes more bytes than it saves.</summary>
    private const int MinCopy = 6;

    /// <summary>Bounds the time for a state that repeats itself.</summary>
    private const int MaxCandidates = 32;

    private readonly SnapshotOutline _base;

    /// <summary>For each use in the base, the first use of the same thing.</summary>
    private readonly int[] _firstUses;

    /// <summary>Hash chains of windows. An entry is the window's position divided by the stride, plus one.</summary>
    private readonly int[] _buckets;
    private readonly int[] _next;

    public SnapshotDelta(SnapshotOutline @base)
    {
        _base = @base;
        Dictionary<(Numbered, long), int> firsts = [];
        _firstUses = new int[@base.Uses.Length];
        for (int use = 0; use < _firstUses.Length; use++)
        {
            (Numbered, long) key = (@base.Uses[use].Kind, @base.Numbers[use]);
            _firstUses[use] = firsts.TryAdd(key, use) ? use : firsts[key];
        }
        ReadOnlySpan<char> symbols = @base.Symbols.Span;
        _next = new int[Math.Max(0, symbols.Length - Window) / Stride];
        _buckets = new int[BitOperations.RoundUpToPowerOf2((uint)_next.Length + 1)];
        for (int entry = _next.Length; entry > 0; entry--)
        {
            ref int bucket = ref BucketOf(symbols[((entry - 1) * Stride)..]);
            _next[entry - 1] = bucket;
            bucket = entry;
        }
    }

    public void Encode(SnapshotOutline state, ByteWriter to)
    {
        ReadOnlySpan<char> old = _base.Symbols.Span;
        ReadOnlySpan<char> symbols = state.Symbols.Span;
        var numbers = new Prediction(this);
        int written = 0;
        int copiedEnd = 0;
        for (int at = 0; at < symbols.Length; at++)
        {
            (int start, int length) = FindMatch(symbols[at..], expected: copiedEnd + at - written);
            if (length < MinCopy)
                continue;
            for (; at > written && start > 0 && symbols[at - 1] == old[start - 1]; length++)
                (at, start) = (at - 1, start - 1);
            to.Bytes(state.BytesOf(written, at));
            to.Signed(start - copiedEnd);
            to.Number(length);
            copiedEnd = start + length;
            written = at + length;
            int corrected = _base.FirstUseFrom(start) - 1;
            for (int use = corrected + 1, own = state.FirstUseFrom(at); _base.PlaceOf(use) < copiedEnd; use++, own++)
            {
                long error = state.Numbers[own] - numbers.Predict(use);
                numbers.Learn(use, state.Numbers[own]);
                if (error == 0)
                    continue;
                to.Number(use - corrected);
                to.Signed(error);
                corrected = use;
            }
            to.Number(0);
            at = written - 1;
        }
        to.Bytes(state.BytesOf(written, symbols.Length));
    }

    /// <param name="maxCopied">Bounds the symbols of all copies, because a short delta can repeat a long one.</param>
    /// <exception cref="ImageException">The delta is corrupt.</exception>
    public byte[] Decode(ByteReader from, int maxCopied)
    {
        var to = new ByteWriter(_base.Bytes.Length + 2 * from.Left);
        var numbers = new Prediction(this);
        long at = 0;
        for (to.Raw(from.Bytes()); !from.IsAtEnd; to.Raw(from.Bytes()))
        {
            at += from.Signed();
            if (at < 0 || at > _base.Symbols.Length)
                throw from.Invalid("a copy from outside its base");
            int length = from.Number(Math.Min(maxCopied, _base.Symbols.Length - (int)at), "a copy of length");
            maxCopied -= length;
            int end = (int)at + length;
            int use = _base.FirstUseFrom((int)at);
            // The 0 that ends the corrections leads to a use that has been passed.
            for (long wrong = use - 1 + from.Number(); ; use++)
            {
                int place = _base.PlaceOf(use);
                to.Raw(_base.Bytes.AsSpan(_base.OffsetOf((int)at, use), Math.Min(place, end) - (int)at));
                if (place >= end)
                    break;
                long number = numbers.Predict(use);
                if (use == wrong)
                {
                    number += from.Signed();
                    wrong += from.Number();
                }
                numbers.Learn(use, number);
                if (_base.Uses[use].Defined < 0)
                    to.Number(number);
                at = place + 1;
            }
            at = end;
        }
        return to.ToBytes();
    }

    /// <param name="expected">Where the base continues if only a value has changed since the previous copy.</param>
    private (int Start, int Length) FindMatch(ReadOnlySpan<char> symbols, int expected)
    {
        ReadOnlySpan<char> old = _base.Symbols.Span;
        (int Start, int Length) best = (
            expected,
            expected < old.Length ? symbols.CommonPrefixLength(old[expected..]) : 0
        );
        int entry = symbols.Length < Window ? 0 : BucketOf(symbols);
        for (int tried = 0; entry > 0 && tried < MaxCandidates; tried++, entry = _next[entry - 1])
        {
            int start = (entry - 1) * Stride;
            int length = symbols.CommonPrefixLength(old[start..]);
            if (length >= Window && length > best.Length)
                best = (start, length);
        }
        return best;
    }

    private ref int BucketOf(ReadOnlySpan<char> symbols)
    {
        uint hash = 0;
        foreach (ulong part in MemoryMarshal.Cast<char, ulong>(symbols[..Window]))
            hash = BitOperations.Crc32C(hash, part);
        return ref _buckets[hash & (_buckets.Length - 1)];
    }

    /// <summary>
    /// Predicts that a thing gets the number after the previous one of its kind, and that a reference to it has the
    /// number which it had when it was last copied. Stored deltas depend on these rules, so they must never change.
    /// </summary>
    private sealed class Prediction(SnapshotDelta delta)
    {
        private readonly long[] _shifts = new long[delta._firstUses.Length];
        private readonly long[] _latest = new long[SnapshotOutline.Kinds];
        private readonly SnapshotOutline _base = delta._base;

        /// <remarks>Keys are numbered by negative integers, whose varints are two apart.</remarks>
        public long Predict(int use) =>
            _base.Uses[use] is { Defined: >= 0, Kind: var kind }
                ? _latest[(int)kind] + (kind == Numbered.Keys ? 2 : 1)
                : _base.Numbers[use] + _shifts[delta._firstUses[use]];

        public void Learn(int use, long number)
        {
            _shifts[delta._firstUses[use]] = number - _base.Numbers[use];
            if (_base.Uses[use] is { Defined: >= 0, Kind: var kind })
                _latest[(int)kind] = number;
        }
    }
}
