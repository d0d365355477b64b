namespace Iridium.Runtime.Programs;

/// <summary>
/// Collects the host calls that the store has rows for, such as approvals, and that the program no longer waits for.
/// The next commit closes those rows, so they change together with the program.
/// </summary>
internal sealed class Settlements(Journal log, OutputGate gate)
{
    private List<long>? _numbers;
    private List<long>? _answered;

    /// <remarks>A replay adds nothing, because the commit that it replays has closed the rows.</remarks>
    public void Add(long number)
    {
        if (!log.IsLive)
            return;
        (_numbers ??= []).Add(number);
        gate.RequireCommit();
    }

    /// <summary>Adds a host call whose outcome the same commit journals.</summary>
    public void AddAnswered(long number)
    {
        Add(number);
        (_answered ??= []).Add(number);
    }

    public long[] TakeAnswered()
    {
        long[] taken = _answered is null ? [] : [.. _answered];
        _answered = null;
        return taken;
    }

    public long[] Take()
    {
        long[] taken = _numbers is null ? [] : [.. _numbers.Distinct()];
        _numbers = null;
        return taken;
    }
}
