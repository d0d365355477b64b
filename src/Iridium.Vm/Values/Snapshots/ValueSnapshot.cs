using System.Buffers.Binary;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Snapshots of version 2 programs:
/// <code>
///    0  magic "ESNP"          4  format version, 8         5  program hash, 32      37  id, 16
///   53  the state, as <see cref="SnapshotWriter"/> writes it; CRC-32C of all preceding bytes, 4
/// </code>
/// If the image has a <see cref="BaseSnapshot"/>, a snapshot can also be the magic, the format version 9, and the
/// <see cref="SnapshotDelta"/> that gives these bytes.
/// </summary>
internal static class ValueSnapshot
{
    private const byte FormatVersion = 8;

    private const byte DeltaVersion = 9;

    private const int HeaderBytes = 53;

    /// <summary>
    /// A larger snapshot is measured first and then written in place, because a growing buffer would take thrice its
    /// size.
    /// </summary>
    private const int MaxBuffered = 2 << 20;

    public static byte[] Take(PythonMachine machine)
    {
        if (((PythonImage)machine.Image).Base is not { } @base)
            return TakeWhole(machine, uses: null, maxBytes: 0);
        List<NumberUse> uses = [];
        byte[] whole = TakeWhole(machine, uses, @base.MaxStateBytes);
        if (whole.Length > @base.MaxStateBytes)
            return whole;
        var delta = new ByteWriter();
        delta.Raw(Snapshot.Magic);
        delta.Byte(DeltaVersion);
        @base.WriteDelta(whole, uses, delta);
        return delta.Length < whole.Length ? delta.ToBytes() : whole;
    }

    /// <summary>Takes a snapshot that needs no base.</summary>
    /// <param name="uses">Receives those in the first <paramref name="maxBytes"/> bytes.</param>
    public static byte[] TakeWhole(PythonMachine machine, List<NumberUse>? uses, int maxBytes)
    {
        var to = new ByteWriter(maxBuffered: MaxBuffered);
        Write(machine, to, (uses, maxBytes));
        if (!to.HasDropped)
            return to.ToBytes();
        Write(machine, to = new ByteWriter(checked((int)to.TotalLength)), default);
        return to.ToBytes();
    }

    private static void Write(PythonMachine machine, ByteWriter to, (List<NumberUse>?, int) outline)
    {
        to.Raw(Snapshot.Magic);
        to.Byte(FormatVersion);
        to.Raw(((PythonImage)machine.Image).Tag);
        to.Raw(machine.Id.ToByteArray());
        to.Signed(machine.Fuel);
        SnapshotWriter.Write(machine.Values, to, outline: outline);
        Span<byte> checksum = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, Snapshot.Checksum(to.Written));
        to.Raw(checksum);
    }

    /// <param name="id">Replaces the identifier in the snapshot.</param>
    public static RestoreResult Restore(
        ReadOnlyMemory<byte> snapshot,
        PythonImage image,
        Limits? limits,
        Guid? id = null
    )
    {
        if (snapshot.Span is [_, _, _, _, DeltaVersion, ..] && snapshot.Span.StartsWith(Snapshot.Magic))
        {
            if (image.Base is null)
                return new RestoreResult(null, SnapshotError.Program);
            try
            {
                snapshot = image.Base.ReadDelta(new ByteReader(snapshot[(Snapshot.Magic.Length + 1)..]));
            }
            catch (ImageException)
            {
                return new RestoreResult(null, SnapshotError.Checksum);
            }
        }
        ReadOnlySpan<byte> bytes = snapshot.Span;
        SnapshotError reject = Snapshot.CheckEnvelope(bytes, FormatVersion, HeaderBytes);
        if (reject == SnapshotError.None && !image.Tag.AsSpan().SequenceEqual(bytes.Slice(5, 32)))
            reject = SnapshotError.Program;
        if (reject != SnapshotError.None)
            return new RestoreResult(null, reject);
        var machine = new PythonMachine(image, limits) { Id = id ?? new Guid(bytes.Slice(37, 16)) };
        var from = new ByteReader(snapshot[HeaderBytes..^sizeof(uint)]);
        try
        {
            machine.Fuel = from.Signed();
            SnapshotReader.Fill(machine.Values, from);
        }
        catch (Exception wrong) when (wrong is ImageException || ValueInterpreter.IsNativeFault(wrong))
        {
            return new RestoreResult(null, SnapshotError.State);
        }
        ValueInterpreter.Report(machine, 0);
        return !machine.Values.Meter.IsWithinLimit
            ? new RestoreResult(null, SnapshotError.Limits)
            : new RestoreResult(machine, SnapshotError.None);
    }
}
