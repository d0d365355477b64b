using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Schedules;

/// <summary>
/// Applies <c>overlap=</c> to the occurrences of schedules that a program has accepted. The recipient does that,
/// because only it knows when a call ends. So it works alike for the program's own schedules and for those of others.
/// </summary>
internal sealed class Occurrences
{
    /// <summary>The most occurrences of one schedule that wait. Further ones are skipped.</summary>
    public const int MaxWaiting = 100;

    private readonly Dictionary<(long Sender, long Schedule), (int Waiting, int Tasks)> _counts = [];
    private readonly List<Call> _parked = [];

    /// <summary>
    /// The occurrences that have had their turn in the queue, and wait for their predecessors' tasks.
    /// </summary>
    public IReadOnlyList<Call> Parked => _parked;

    /// <summary>Whether <see cref="Release"/> has something to return.</summary>
    public bool CanRelease { get; private set; }

    /// <summary>
    /// Whether a new occurrence is dropped. The answer depends on timing, so the journal must record it.
    /// </summary>
    public bool MustSkip(Call call)
    {
        (int waiting, int tasks) = CountsOf(call);
        return (Overlap)call.Overlap == Overlap.Skip ? waiting + tasks > 0 : waiting >= MaxWaiting;
    }

    /// <summary>Whether an occurrence of one of the program's own schedules is queued or parked.</summary>
    public bool HasWaiting(long schedule) => _counts.GetValueOrDefault((0, schedule)).Waiting > 0;

    public bool MustWait(Call call) => (Overlap)call.Overlap == Overlap.Queue && CountsOf(call).Tasks > 0;

    /// <summary>Notes that a call has joined (1) or left (-1) those that are queued or parked, or the tasks.</summary>
    public void Count(Call call, int waiting = 0, int tasks = 0)
    {
        if (call.Schedule == 0)
            return;
        (int Waiting, int Tasks) before = CountsOf(call);
        (int, int) after = (before.Waiting + waiting, before.Tasks + tasks);
        if (after == (0, 0))
            _counts.Remove((call.Sender, call.Schedule));
        else
            _counts[(call.Sender, call.Schedule)] = after;
        if (tasks < 0)
            CanRelease = _parked.Exists(IsFree);
    }

    public void Park(Call call)
    {
        _parked.Add(call);
        CanRelease |= IsFree(call);
    }

    /// <summary>Removes and returns the parked calls that wait for no task any more.</summary>
    public Call[] Release() => Unpark(IsFree);

    public Call[] Unpark(Predicate<Call> isChosen)
    {
        Call[] chosen = [.. _parked.FindAll(isChosen)];
        _parked.RemoveAll(isChosen);
        CanRelease = _parked.Exists(IsFree);
        return chosen;
    }

    private bool IsFree(Call call) => !MustWait(call);

    private (int Waiting, int Tasks) CountsOf(Call call) => _counts.GetValueOrDefault((call.Sender, call.Schedule));
}
