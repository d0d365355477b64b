using Google.Protobuf;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Reads which code and limits a part of a history ran with. A program's state and records are skipped, not decoded.
/// </summary>
internal static class HistoryHeaders
{
    private static readonly MessageParser<SnapshotHeader> Parser = SnapshotHeader.Parser.WithDiscardUnknownFields(true);

    /// <exception cref="InvalidProtocolBufferException">The data is not a snapshot.</exception>
    public static Identity? OfSnapshot(ReadOnlyMemory<byte> snapshot) => Parser.ParseFrom(snapshot.Span).Identity;

    /// <exception cref="InvalidProtocolBufferException">The data is not a journal entry.</exception>
    public static Identity? OfFirstEntry(ReadOnlyMemory<byte> entry)
    {
        using var input = new CodedInputStream(entry.ToArray());
        uint recordTag = WireFormat.MakeTag(JournalEntry.RecordsFieldNumber, WireFormat.WireType.LengthDelimited);
        // The record of a creation has the identity in the same field as a snapshot does.
        return input.ReadTag() == recordTag ? Parser.ParseFrom(input.ReadBytes()).Identity : null;
    }
}
