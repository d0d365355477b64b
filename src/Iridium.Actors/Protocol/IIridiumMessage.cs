namespace Iridium.Actors.Protocol;

/// <summary>
/// Marks the messages that travel between nodes. They and their members form the serializer's allow-list.
/// </summary>
internal interface IIridiumMessage;
