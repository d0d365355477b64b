namespace Iridium.Runtime.Protocol;

/// <summary>
/// Marks the messages that travel between nodes. They and their members form the serializer's allow-list.
/// </summary>
internal interface IIridiumMessage;

/// <summary>A message that passes only between a node and its own workers. No other node accepts it.</summary>
internal interface ILocalMessage;
