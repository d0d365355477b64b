using Iridium.Palladium.Debugging;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Debugger;

/// <summary>Finds the line that last changed a variable, by comparing its fingerprint from line to line.</summary>
/// <param name="steps">The variable's parsed path.</param>
/// <param name="frame">A local variable's frame; null for a variable of the main module.</param>
internal sealed class ChangeSearch(HistoryCursor cursor, HistoryStepper stepper, string[] steps, SourcePoint? frame)
{
    /// <summary>
    /// Into how many parts an interval that contains the change is divided, when the value is too large to compare at
    /// every line.
    /// </summary>
    private const int Parts = 16;

    /// <summary>How many values can be compared in the time of one instruction.</summary>
    private const int ValuesPerInstruction = 4;

    /// <summary>A value with fewer parts is compared at every line, so that no change is missed.</summary>
    private const int FreeCost = 200;

    /// <param name="Fingerprint">Null if the variable's frame does not exist.</param>
    /// <param name="Lines">The number of stops before it in its scan.</param>
    private readonly record struct Sample(long Position, int? Fingerprint, int Replacements, long Lines);

    /// <summary>Moves the cursor to the change, or leaves it where it is.</summary>
    public VariableChange? Run()
    {
        long here = cursor.Position;
        (Sample Before, Sample After)? found = null;
        bool isFound = stepper.SearchBack(isAll =>
        {
            found = Scan(here, isAll, stride: null);
            return found is not null;
        });
        if (!isFound)
        {
            cursor.GoTo(here);
            return null;
        }
        (Sample before, Sample after) = found!.Value;
        while (after.Lines - before.Lines > 1)
        {
            cursor.GoTo(before.Position);
            if (Scan(after.Position, includesFirst: true, (after.Lines - before.Lines) / Parts) is not { } closer)
                break;
            if (closer.After.Lines - closer.Before.Lines >= after.Lines - before.Lines)
                break;
            (before, after) = closer;
        }
        cursor.GoTo(after.Position);
        // Going back restores another machine, so this tree keeps showing the later state.
        VariableTree? later = Tree();
        string? newValue = later?.Preview(steps);
        bool isByLine = before.Fingerprint is not null;
        long old = before.Position;
        if (isByLine && before.Replacements != after.Replacements)
        {
            // The last line before an upgrade has no stop after it, so its effect is visible only at its last
            // instruction.
            long last = LastInstructionOf(before, after.Position);
            cursor.GoTo(last);
            isByLine = Tree()?.Fingerprint(steps, out _) == after.Fingerprint;
            if (!isByLine)
                old = last;
        }
        cursor.GoTo(old);
        var change = new VariableChange(before.Fingerprint is null ? null : Tree()?.Preview(steps), newValue, isByLine);
        // A preview is short, and need not reach what has changed.
        bool looksUnchanged = change.Before == change.After;
        if (later is not null && looksUnchanged && Tree()?.FindChangedPart(steps, later) is { Steps.Length: > 0 } part)
            change = new VariableChange(part.Before, part.After, isByLine) { Part = string.Concat(steps) + part.Steps };
        if (!change.IsByLine)
            cursor.GoTo(after.Position);
        return change;
    }

    private long LastInstructionOf(Sample line, long end)
    {
        long last = line.Position;
        cursor.GoTo(last);
        stepper.ScanTo(end, () => last = cursor.Replacements == line.Replacements ? cursor.Position : last);
        return last;
    }

    /// <summary>Returns the last two consecutive samples that differ.</summary>
    /// <param name="stride">
    /// The lines between samples; null to space them so that comparing takes about as long as running.
    /// </param>
    private (Sample Before, Sample After)? Scan(long end, bool includesFirst, long? stride)
    {
        var lines = new LineTracker(cursor, includesFirst);
        Sample? previous = null;
        (Sample, Sample)? change = null;
        long count = 0;
        long due = 0;
        stepper.ScanTo(end, () =>
        {
            if (!lines.Advance())
                return;
            if ((stride is null ? cursor.Position : count) >= due)
                Take(isEnd: false);
            count++;
        });
        Take(isEnd: true);
        return change;

        void Take(bool isEnd)
        {
            long cost = 0;
            int? fingerprint = Tree()?.Fingerprint(steps, out cost);
            // A coroutine keeps its variables while other code runs.
            if (fingerprint is null && frame is { Coroutine: not null })
                return;
            bool isNewFrame =
                frame is { } local
                && lines.Last is { IsMidLine: false, Point.IsFunctionStart: true } stop
                && stop.Position == cursor.Position
                && stop.Point.Function == local.Function
                && (stop.IsNewCall || local.Coroutine is not null);
            var sample = new Sample(cursor.Position, fingerprint, cursor.Replacements, count);
            if (isNewFrame && !isEnd && fingerprint != 0)
                change = (sample with { Fingerprint = null }, sample);
            else if (previous is { } earlier && earlier.Fingerprint != fingerprint && fingerprint is not null)
                change = (earlier, sample);
            previous = sample;
            due =
                stride is { } every ? count + every
                : cost < FreeCost ? 0
                : cursor.Position + cost / ValuesPerInstruction;
        }
    }

    /// <returns>Null while the variable's frame does not exist.</returns>
    private VariableTree? Tree()
    {
        Vm.Values.ValueMachine machine = cursor.Python.Values;
        if (frame is not { } wanted)
            return new VariableTree(machine, 0);
        foreach (SourcePoint point in SourcePoint.OfStack(machine))
        {
            if (point.Function == wanted.Function && (wanted.Coroutine is not null || point.Depth == wanted.Depth))
                return new VariableTree(machine, point.Depth);
        }
        return null;
    }
}
