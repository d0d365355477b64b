using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>A copy of a durable program that moves backward and forward through its retained history. It is not thread-safe.</summary>
/// <remarks>Positions are amounts of fuel used since the program was created. The methods compute, and can take about a second.</remarks>
public interface IProgramHistory
{
    /// <summary>The oldest retained position.</summary>
    long Start { get; }

    /// <summary>The latest known position.</summary>
    long End { get; }

    /// <summary>The current position.</summary>
    long Position { get; }

    /// <summary>The machine at the current position, for reading only. Moving may replace it.</summary>
    Machine Machine { get; }

    /// <summary>The end of what the program had printed at the current position. It starts at the snapshot that the position was replayed from.</summary>
    string Output { get; }

    /// <summary>Moves to a position, or just past it if one instruction spans it.</summary>
    /// <param name="position">The position; it is clamped to <see cref="Start"/>.</param>
    void GoTo(long position);

    /// <summary>Moves forward.</summary>
    /// <param name="count">The number of instructions or lines.</param>
    /// <param name="byLine">Whether to count Python source lines.</param>
    /// <returns><see langword="false"/> if the program waited or ended first, or the distance was too great.</returns>
    bool Forward(int count, bool byLine);

    /// <summary>Moves backward.</summary>
    /// <param name="count">The number of instructions or lines.</param>
    /// <param name="byLine">Whether to count Python source lines.</param>
    /// <returns><see langword="false"/> if the retained history began first, or the distance was too great.</returns>
    bool Back(int count, bool byLine);
}
