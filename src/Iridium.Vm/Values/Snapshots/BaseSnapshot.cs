using System.Runtime.CompilerServices;
using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// The snapshot that an image carries of its own top-level code, from before that has had any effect. A machine can
/// start from it, and the image's other snapshots hold only what differs from it. It is thread-safe.
/// </summary>
/// <remarks>
/// It is stored as the build, the memory limit, the snapshot, and then for each <see cref="NumberUse"/> its distance
/// from the previous one, its kind, and the number that it gives plus one.
/// </remarks>
[Bounded("Only the host calls it, and MaxBytes limits it.")]
internal sealed class BaseSnapshot
{
    /// <summary>Comparing takes memory in proportion to a state, and saves at most the base's size.</summary>
    private const int MaxGrowthBytes = 2 << 20;

    /// <summary>For a state that is this many times as large as the base, the saving is not worth the time.</summary>
    private const int MaxGrowthFactor = 8;

    /// <summary>An upgrade links many images that have the same files.</summary>
    private static readonly ConditionalWeakTable<ProgramFiles, BaseSnapshot> Known = [];

    private readonly SnapshotOutline _outline;
    private long _liveBytes;

    private BaseSnapshot(ByteReader from)
    {
        Build = (uint)from.Number();
        HeapBytes = from.Number(int.MaxValue, "a memory limit");
        Bytes = from.Bytes().ToArray();
        List<NumberUse> uses = [];
        for (int at = 0; !from.IsAtEnd; )
        {
            at += from.Number(Bytes.Length - at, "a distance");
            var kind = (Numbered)from.Number(SnapshotOutline.Kinds - 1, "a kind");
            uses.Add(new NumberUse(at, kind, from.Number(int.MaxValue, "a number") - 1));
        }
        _outline = new SnapshotOutline(Bytes, uses);
    }

    /// <summary>The build of the VM that has run the code.</summary>
    public uint Build { get; }

    /// <summary>The memory limit under which the code has run.</summary>
    public int HeapBytes { get; }

    /// <summary>The snapshot itself.</summary>
    public byte[] Bytes { get; }

    private SnapshotDelta Delta => field ??= new SnapshotDelta(_outline);

    /// <summary>The size of a restored machine's objects, which is measured once.</summary>
    public long LiveBytesOf(PythonMachine copy) =>
        _liveBytes > 0 ? _liveBytes : _liveBytes = MemoryCounter.Measure(copy.Values);

    /// <summary>The length of the longest snapshot that is stored as a delta.</summary>
    public int MaxStateBytes => Math.Min(MaxGrowthFactor * Bytes.Length, Bytes.Length + MaxGrowthBytes);

    /// <returns>Null if an image with these files has no base.</returns>
    /// <exception cref="ImageException">The base is corrupt.</exception>
    public static BaseSnapshot? Of(ProgramFiles files) =>
        files.Base.IsEmpty ? null : Known.GetValue(files, static files => new BaseSnapshot(new ByteReader(files.Base)));

    /// <summary>Returns the stored form of a machine's state as a base; empty if that is too large.</summary>
    public static byte[] Take(PythonMachine machine, uint build)
    {
        List<NumberUse> uses = [];
        byte[] snapshot = ValueSnapshot.TakeWhole(machine, uses, ImageFormat.MaxBaseBytes);
        if (snapshot.Length > ImageFormat.MaxBaseBytes)
            return [];
        var to = new ByteWriter();
        to.Number(build);
        to.Number(machine.Limits.HeapBytes);
        to.Bytes(snapshot);
        int previous = 0;
        foreach ((int at, Numbered kind, int defined) in uses)
        {
            to.Number(at - previous);
            to.Number((int)kind);
            to.Number(defined + 1);
            previous = at;
        }
        return to.Length > ImageFormat.MaxBaseBytes ? [] : to.ToBytes();
    }

    /// <param name="snapshot">At most <see cref="MaxStateBytes"/>.</param>
    public void WriteDelta(byte[] snapshot, List<NumberUse> uses, ByteWriter to) =>
        Delta.Encode(new SnapshotOutline(snapshot, uses), to);

    /// <remarks>A snapshot has fewer definitions than bytes, so an outline is at most twice as long.</remarks>
    /// <exception cref="ImageException">The delta is corrupt.</exception>
    public byte[] ReadDelta(ByteReader from) => Delta.Decode(from, maxCopied: 2 * (Bytes.Length + MaxGrowthBytes));
}
