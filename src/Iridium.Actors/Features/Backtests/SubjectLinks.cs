using Iridium.Runtime.Backtests;

namespace Iridium.Actors.Features.Backtests;

/// <summary>
/// Finds the subjects that must share a virtual cluster, because one causes events of another. For example, each
/// invoice may publish an event to its customer, who counts them. It is pure.
/// </summary>
internal sealed class SubjectLinks
{
    private readonly Dictionary<string, List<string>> _groups = [];
    private readonly HashSet<List<string>> _grown = [];

    /// <summary>The first subject that has made a host call, or has an event that the call has caused.</summary>
    private readonly Dictionary<Guid, string> _calls = [];

    public void Add(SubjectHistory subject)
    {
        IEnumerable<Guid> causes = subject.Events.Select(past => past.Cause).OfType<Guid>();
        foreach (Guid call in causes.Concat(subject.Answers.Select(answer => answer.Call)))
        {
            if (!_calls.TryAdd(call, subject.Name))
                Join(_calls[call], subject.Name);
        }
    }

    public void Join(string one, string other)
    {
        (List<string> larger, List<string> smaller) = (GroupOf(one), GroupOf(other));
        if (larger == smaller)
            return;
        if (larger.Count < smaller.Count)
            (larger, smaller) = (smaller, larger);
        larger.AddRange(smaller);
        foreach (string subject in smaller)
            _groups[subject] = larger;
        _grown.Remove(smaller);
        _grown.Add(larger);
    }

    /// <summary>Returns the subject and all that are linked to it.</summary>
    public List<string> GroupOf(string subject)
    {
        _groups.TryAdd(subject, [subject]);
        return _groups[subject];
    }

    /// <summary>Returns the groups that have gained subjects since the previous call.</summary>
    public string[][] TakeGrown()
    {
        string[][] grown = [.. _grown.Select(group => group.ToArray())];
        _grown.Clear();
        return grown;
    }
}
