using Iridium.Palladium.Debugging;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Debugger;

/// <summary>
/// Moves a cursor by lines and instructions. A program runs only forward, so going back means replaying the stretch
/// before the cursor.
/// </summary>
internal sealed class HistoryStepper(HistoryCursor cursor, CancellationToken cancellationToken)
{
    /// <summary>The instructions that one search may run singly: a few seconds.</summary>
    private const long MaxScanned = 40_000_000;

    /// <summary>Most steps back go only a few lines, and scan no more than this.</summary>
    private const int FirstWindow = 20_000;

    /// <summary>Each window includes the previous one, so a large factor wastes little of the scan.</summary>
    private const int WindowGrowth = 8;

    /// <summary>How many stops in other tasks a step back over an <c>await</c> can pass.</summary>
    private const int MaxInterleavedStops = 10_000;

    private long _scanned;

    /// <summary>Scans ever longer stretches that end at the current position, until one is enough.</summary>
    /// <param name="search">
    /// Scans from the cursor's position, and is told whether that is the start of the history.
    /// </param>
    /// <returns>False if none was enough. The cursor is then at the start of the longest.</returns>
    public bool SearchBack(Func<bool, bool> search)
    {
        long here = cursor.Position;
        for (long distance = FirstWindow; ; distance *= WindowGrowth)
        {
            long before = _scanned;
            bool isAll = here - distance <= cursor.Start;
            cursor.GoTo(here - distance);
            if (search(isAll))
                return true;
            if (!isAll && (_scanned - before) * WindowGrowth <= MaxScanned)
                continue;
            cursor.GoTo(here - distance);
            return false;
        }
    }

    /// <summary>Runs to a position, calling an action before each instruction on the way.</summary>
    public void ScanTo(long end, Action visit) =>
        cursor.Scan(
            () =>
            {
                if (cursor.Position >= end)
                    return true;
                _scanned++;
                visit();
                return false;
            },
            cancellationToken
        );

    public bool StepInstructions(int count)
    {
        long here = cursor.Position;
        if (count > 0)
            return cursor.Scan(() => count-- == 0, cancellationToken) || count == 0;
        return SearchBack(_ =>
        {
            var positions = new Queue<long>();
            ScanTo(here, () => Keep(positions, cursor.Position, -count));
            if (positions.Count == -count)
                cursor.GoTo(positions.Peek());
            return positions.Count == -count;
        });
    }

    public bool StepForward(StepKind kind)
    {
        if (kind == StepKind.Into || new LineTracker(cursor).Last is not { } origin)
            return Forward(_ => true);
        if (origin.Point.Coroutine is null)
            return Forward(stop =>
                stop.IsNewCall
                || stop.Point.Depth < origin.Point.Depth
                || (kind == StepKind.Over && stop.Point.Depth == origin.Point.Depth && !IsRestOfLine(stop))
            );
        return Forward(stop =>
        {
            if (!stop.IsSameCoroutine(origin) || (stop.Point.IsFunctionStart && stop.Generation != origin.Generation))
                return origin.Point.HasCoroutineEnded;
            origin = stop with { Point = stop.Point with { Line = origin.Point.Line } };
            return kind == StepKind.Over && !IsRestOfLine(stop);
        });

        bool IsRestOfLine(LineStop stop) => stop.IsMidLine && stop.Point.Line == origin.Point.Line;
    }

    public bool StepBack(StepKind kind, int count)
    {
        if (kind == StepKind.Into || new LineTracker(cursor).Last is not { Point: var origin })
            return Back(_ => true, count);
        if (kind == StepKind.Out)
            return Back(stop => stop.Point.Depth < origin.Depth || stop.IsNewCall, count);
        if (origin.Coroutine is null)
            return Back(stop => stop.Point.Depth <= origin.Depth && !stop.IsMidLine, count);
        if (origin.IsFunctionStart)
            return Back(_ => true, count);
        return Back(stop => stop.Point.Function == origin.Function && !stop.IsMidLine, count, isWithinCoroutine: true);
    }

    /// <summary>Moves to the next stop that matches.</summary>
    public bool Forward(Func<LineStop, bool> matches)
    {
        var lines = new LineTracker(cursor);
        bool hasStopped = cursor.Scan(StopsHere, cancellationToken);
        return hasStopped && _scanned <= MaxScanned;

        bool StopsHere()
        {
            _scanned++;
            if (_scanned > MaxScanned)
                return true;
            bool isNewLine = lines.Advance();
            return isNewLine && matches(lines.Last!.Value);
        }
    }

    /// <summary>Moves back by a number of stops that match.</summary>
    public bool Back(Func<LineStop, bool> matches, int count = 1, bool isWithinCoroutine = false)
    {
        long here = cursor.Position;
        return SearchBack(isAll =>
        {
            var lines = new LineTracker(cursor, isAll);
            var stops = new Queue<LineStop>();
            ScanTo(here, () =>
            {
                if (lines.Advance() && matches(lines.Last!.Value))
                    Keep(stops, lines.Last.Value, isWithinCoroutine ? MaxInterleavedStops : count);
            });
            LineStop? origin = isWithinCoroutine ? new LineTracker(cursor).Last : null;
            LineStop[] found = [.. stops.Where(stop => origin?.IsSameCoroutine(stop) ?? true).TakeLast(count)];
            if (found.Length == count)
                cursor.GoTo(found[0].Position);
            return found.Length == count;
        });
    }

    /// <summary>
    /// Moves from the end of a failed call to the line that raised its exception, or else to its last line.
    /// </summary>
    /// <param name="start">Where the call started.</param>
    /// <param name="type">The exception's class.</param>
    public void BackToRaise(long start, long end, string type)
    {
        long? raised = null;
        long? last = null;
        cursor.GoTo(end);
        SearchBack(isAll =>
        {
            var lines = new LineTracker(cursor, includesCurrent: true);
            long from = cursor.Position;
            SourcePoint.TakeRaised(cursor.Python.Values);
            // The runtime may replace the machine before the cursor's next turn.
            Vm.Values.ValueMachine running = cursor.Python.Values;
            ScanTo(end, () =>
            {
                Check();
                running = cursor.Python.Values;
                if (lines.Advance())
                    last = cursor.Position;
            });
            Check();
            // A limit is not an exception, so a longer search would find nothing.
            return from <= start || raised > from || (type is "Fuel" or "Memory" or "Output" && last > from);

            void Check()
            {
                if (SourcePoint.TakeRaised(running) == type && last >= start)
                    raised = last;
            }
        });
        cursor.GoTo(raised ?? last ?? start);
    }

    private static void Keep<T>(Queue<T> latest, T item, int count)
    {
        latest.Enqueue(item);
        if (latest.Count > count)
            latest.Dequeue();
    }
}
