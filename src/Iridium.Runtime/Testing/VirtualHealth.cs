using Iridium.Runtime.Execution;
using Iridium.Runtime.Failures;

namespace Iridium.Runtime.Testing;

/// <summary>Decides the health events of one test, in which only dismissing and disabling close failures.</summary>
internal sealed class VirtualHealth
{
    private readonly HashSet<(string Deployment, string Type, SourceLocation Place)> _groups = [];

    /// <summary>The events to publish, which have no id and no time yet.</summary>
    public Queue<StoredEvent> Events { get; } = [];

    public void Open(string program, ReportedFailure reported)
    {
        string deployment = program.Split('/')[0];
        string type = reported.Failure.Type;
        var place = SourceLocation.OfTraceback(reported.Failure.Traceback);
        if (_groups.Add((deployment, type, place)))
            Events.Enqueue(HealthEvents.Failing(deployment, $"{_groups.Count:x12}", type, place, reported.Depth));
    }

    /// <param name="deployment">Null for all.</param>
    public void Close(string? deployment)
    {
        var closed = _groups.Where(group => deployment is null || group.Deployment == deployment).ToList();
        foreach (string recovered in closed.Select(group => group.Deployment).Distinct())
            Events.Enqueue(HealthEvents.Recovered(recovered, depth: 0));
        _groups.ExceptWith(closed);
    }
}
