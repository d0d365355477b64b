using Iridium.Actors.Engine.Activations;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// The activations of one node, at most one for each name, and those who wait for some of them to end.
/// </summary>
/// <param name="maxRetired">How many unnamed scripts stay after they have ended.</param>
internal sealed class ActivationTable(int maxRetired)
{
    private readonly Dictionary<ProgramId, ActiveProgram> _programs = [];
    private readonly Dictionary<(long Sender, long Number), ProgramId> _spawned = [];
    private readonly List<ActiveProgram> _retired = [];
    private readonly List<(HashSet<object> Addresses, Acknowledgement Done)> _awaited = [];

    public IEnumerable<ActiveProgram> All => _programs.Values;

    public IEnumerable<ActiveProgram> Named => All.Where(program => program.IsNamed);

    /// <summary>The number of activations that the node has started.</summary>
    public long Started { get; private set; }

    public ActiveProgram? Find(ProgramId id) => _programs.GetValueOrDefault(id);

    public IEnumerable<ActiveProgram> InstancesOf(string tenant, string deployment) =>
        Named.Where(program => program.Id.Tenant == tenant && program.Activation.Template.Deployment == deployment);

    /// <summary>Returns a tenant's unnamed scripts, in the order of their numbers.</summary>
    public IEnumerable<ActiveProgram> ScriptsOf(string tenant) =>
        from program in All
        where !program.IsNamed && program.Id.Tenant == tenant
        where program.Activation.Template.ProgramKind == ProgramKind.OneShot
        orderby program.Activation.Number
        select program;

    /// <summary>Returns the script that a request has spawned; null if it is not a repetition.</summary>
    public ProgramId? FindSpawned((long Sender, long Number) request) => _spawned.GetValueOrDefault(request);

    /// <summary>Returns whether an activation has not ended yet.</summary>
    public bool IsActive(ActiveProgram program) =>
        ReferenceEquals(Find(program.Id), program) && !_retired.Exists(one => ReferenceEquals(one, program));

    public long NextNumber() => ++Started;

    public void Add(ActiveProgram program)
    {
        Invariant.Require(!_programs.ContainsKey(program.Id), "A node has at most one activation of a program.");
        _programs.Add(program.Id, program);
        if (program.SpawnedBy is { } request)
            _spawned.Add(request, program.Id);
    }

    public void Remove(ActiveProgram program)
    {
        _programs.Remove(program.Id);
        if (program.SpawnedBy is { } request)
            _spawned.Remove(request);
    }

    /// <summary>Keeps a script that has ended.</summary>
    /// <returns>The script that was removed to make room, if any.</returns>
    public ActiveProgram? Retire(ActiveProgram script)
    {
        _retired.Add(script);
        if (_retired.Count <= maxRetired)
            return null;
        // The tenant with the most ended scripts makes room, so that it cannot push out the results of others.
        string largest = _retired.CountBy(one => one.Id.Tenant).MaxBy(count => count.Value).Key;
        int index = _retired.FindIndex(one => one.Id.Tenant == largest);
        ActiveProgram oldest = _retired[index];
        _retired.RemoveAt(index);
        Remove(oldest);
        return oldest;
    }

    /// <summary>Keeps an acknowledgement until some activations have ended.</summary>
    public void Await(IEnumerable<ActiveProgram> programs, Acknowledgement done) =>
        _awaited.Add(([.. programs.Select(program => program.Address)], done));

    /// <summary>Returns the acknowledgements for which an activation was the last to end.</summary>
    public List<Acknowledgement> TakeAcknowledgements(ActiveProgram ended)
    {
        foreach ((HashSet<object> addresses, _) in _awaited)
            addresses.Remove(ended.Address);
        List<Acknowledgement> due = [.. _awaited.Where(one => one.Addresses.Count == 0).Select(one => one.Done)];
        _awaited.RemoveAll(one => one.Addresses.Count == 0);
        return due;
    }
}
