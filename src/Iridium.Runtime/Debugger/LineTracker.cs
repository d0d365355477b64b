using Iridium.Palladium.Debugging;
using Iridium.Runtime.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Debugger;

/// <summary>A place where a debugger that steps by line stops.</summary>
/// <param name="IsNewCall">Whether it is the first since a call started.</param>
/// <param name="IsMidLine">
/// Whether the line had already begun, and continues after a function returned or an <c>await</c> completed.
/// </param>
internal readonly record struct LineStop(
    long Position,
    SourcePoint Point,
    int Generation,
    bool IsNewCall,
    bool IsMidLine
)
{
    /// <summary>
    /// Whether both are in the same coroutine. Across a snapshot its identity is unknown, and its function stands in
    /// for it.
    /// </summary>
    public bool IsSameCoroutine(LineStop other) =>
        Point.Function == other.Point.Function
        && (Generation != other.Generation || Point.Coroutine == other.Point.Coroutine);
}

/// <summary>Recognizes the <see cref="LineStop"/>s while a cursor scans forward from its current position.</summary>
internal sealed class LineTracker
{
    private readonly HistoryCursor _cursor;
    private int _calls;

    /// <param name="includesCurrent">
    /// Whether the first instruction counts as a stop even if it is in the middle of a line.
    /// </param>
    public LineTracker(HistoryCursor cursor, bool includesCurrent = false)
    {
        _cursor = cursor;
        _calls = cursor.CallsStarted;
        if (includesCurrent || cursor.Machine is not PythonMachine { Values: var values })
            return;
        foreach (SourcePoint point in SourcePoint.OfStack(values).Take(1))
            Last = new LineStop(cursor.Position, point, cursor.Generation, false, false);
    }

    /// <summary>The latest stop, or at first the line that the cursor is in; null if there is neither.</summary>
    public LineStop? Last { get; private set; }

    /// <summary>Must be called before every instruction.</summary>
    /// <returns>Whether this is a new stop, which <see cref="Last"/> then is.</returns>
    public bool Advance()
    {
        if (SourcePoint.OfNext(_cursor.Python.Values) is not { } point)
            return false;
        bool isNewCall = _calls != _cursor.CallsStarted;
        bool isSameFrame =
            !isNewCall
            && Last is { Point: var last } previous
            && last.Depth == point.Depth
            && last.Function == point.Function
            && (previous.Generation != _cursor.Generation || last.Coroutine == point.Coroutine);
        // A false `if` at the end of a function jumps to its return, and has not taken the last line of its block.
        if (isSameFrame && (Last!.Value.Point.Line == point.Line || point.IsImplicitReturn))
            return false;
        bool isMidLine = !isSameFrame && !point.IsFunctionStart;
        Last = new LineStop(_cursor.Position, point, _cursor.Generation, isNewCall, isMidLine);
        _calls = _cursor.CallsStarted;
        return true;
    }
}
