namespace Iridium.Actors;

/// <summary>What the actor that stands for a durable program and the node that runs it say to one another. They may be
/// on different nodes: a program can be moved.</summary>
internal static class LifeMessages
{
    /// <summary>Let this program live. Answered with <see cref="Begun"/>, by the life itself, or with
    /// <see cref="NotBegun"/>.</summary>
    /// <param name="Former">The number of the life that the asker knew before; 0 for none.</param>
    /// <param name="RespectsHome">Whether a home is respected that may still be there.</param>
    /// <param name="IsPlaced">Whether the program's place was asked for already: live here, or nowhere.</param>
    public sealed record Begin(string Program, long Former, bool RespectsHome, bool IsPlaced) : IIridiumMessage;

    /// <summary>To who asks again: it is being taken up, which may take its time.</summary>
    public sealed record Beginning : IIridiumMessage;

    public sealed record Begun(string Program, long Life) : IIridiumMessage;

    /// <param name="Exists">Whether there is such a program.</param>
    /// <param name="IsWorthAnotherTry">False: it lives elsewhere.</param>
    public sealed record NotBegun(string Program, bool Exists, bool IsWorthAnotherTry) : IIridiumMessage;

    /// <summary>End here, in order: the program moves, or sleeps. Answered with <see cref="Ended"/>.</summary>
    public sealed record End : IIridiumMessage
    {
        public static End Instance { get; } = new();
    }

    /// <summary>A life has ended in order, and all is stored.</summary>
    /// <param name="IsDue">Whether the program has something to do.</param>
    /// <param name="Exists">False if somebody ended it for good.</param>
    public sealed record Ended(string Program, bool IsDue, bool Exists = true) : IIridiumMessage;

    /// <summary>The same for the node of that life, first: the next one may begin there.</summary>
    public sealed record Closed;

    /// <summary>A life has ended because the store was not there, refused it, or gave what cannot be read.</summary>
    public sealed record Failed(string Program) : IIridiumMessage;
}
