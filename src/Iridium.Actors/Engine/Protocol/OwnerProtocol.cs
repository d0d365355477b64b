using System.Collections.Immutable;

namespace Iridium.Actors.Engine.Protocol;

/// <summary>A long poll for what a subscriber has not seen. The reply is <see cref="Updates"/>.</summary>
/// <param name="Subscriber">Identifies the subscription; 0 for a single read, which gets its reply at once.</param>
/// <param name="Exits">The run of the latest exit that was seen.</param>
/// <param name="Run">The latest run that was seen to start.</param>
/// <param name="InputRequest">The latest <see cref="Updates.InputRequest"/> that was seen.</param>
/// <param name="Node">The id of the node that replied last.</param>
internal sealed record ReadUpdates(long Subscriber, long Offset, int Exits, int Run, long InputRequest, long Node)
    : IRequest;

internal sealed record Unsubscribe(long Subscriber) : IRequest;

/// <summary>
/// The reply is <see cref="Done"/> when the program runs on that node, which the catalog already names as preferred.
/// </summary>
internal sealed record MoveTo(string Node) : IRequest;

/// <param name="Start">
/// The oldest offset in the node's memory. Older output of a durable program is in the store.
/// </param>
/// <param name="Exit">The next exit, if <paramref name="Output"/> reaches it.</param>
/// <param name="Run">The run that the output belongs to.</param>
/// <param name="InputRequest">Not 0 if the script waits for a line; different for each wait.</param>
internal sealed record Updates(
    long Start,
    ImmutableArray<OutputChunk> Output,
    ProgramExit? Exit,
    int Run,
    long InputRequest,
    long Node,
    ProgramAttached Owner
) : IResponse
{
    /// <summary>The instance whose older output can be read from the store; 0 if it is not durable.</summary>
    public long StoredAs { get; init; }

    /// <summary>The offset after all output so far.</summary>
    public long End { get; init; }

    /// <summary>The fuel used so far.</summary>
    public long Fuel { get; init; }

    /// <summary>Whether a new run is a restart, rather than a prompt's next evaluation.</summary>
    public bool Restarts { get; init; }

    /// <summary>Whether the program ends with <see cref="Exit"/>.</summary>
    public bool IsFinal { get; init; }
}

internal sealed record Inspected(ProgramInspection Inspection) : IResponse;

/// <summary>Stands in for a body that does not fit into a frame. The recipient fetches it in pieces.</summary>
/// <param name="Source">The address of the node that offers it.</param>
internal sealed record LargeBody(string Source, Guid Id, int Length) : IRequest, IResponse;

internal sealed record FetchPiece(Guid Id, int Offset) : IIridiumMessage;

/// <param name="Bytes">Empty if the body is no longer offered.</param>
internal sealed record Piece(byte[] Bytes) : IIridiumMessage;
