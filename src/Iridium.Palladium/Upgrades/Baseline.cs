using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// The values that the old source gives its variables. Comparing a program's values with them shows which it has
/// changed.
/// </summary>
internal sealed class Baseline
{
    /// <summary>
    /// Shifts of the clock in milliseconds, which change the year, month, weekday and time of day in both directions.
    /// </summary>
    private static readonly double[] ClockOffsets =
    [
        -1.1e12 - 1,
        3.3e12 + 7,
        -4.7e10 - 13,
        1.31e10 + 29,
        -2.9e8 - 101,
        1.33e8 + 331,
        4.1e7 + 503,
    ];

    private readonly Dictionary<HeapObject, int> _owners = [];
    private readonly Structure _structure;
    private readonly ValueMachine _live;
    private readonly HashSet<int> _volatile = [];
    private readonly HashSet<int> _traced;

    public Baseline(UpgradeRequest request, UpgradeLink link, UpgradeRunner runner, Structure structure)
    {
        _structure = structure;
        _live = request.Machine.Values;
        var trace = new EntropyTrace(link.Old, runner);
        bool hasReadEntropy = false;
        runner.EntropyObserver = machine =>
        {
            hasReadEntropy = true;
            trace.Note(machine);
        };
        Machine = Initialize(request, runner);
        _traced = trace.FindSlots(Values);
        runner.EntropyObserver = null;
        if (hasReadEntropy)
            _volatile = link.VolatileSlots.GetOrAdd(request.Module, _ => FindVolatileSlots(request, link, runner));
        Definitions = MapDefinitions(_live, Values, link);
        foreach (int slot in link.Old.BindingOrder)
            if (Values.Globals[slot].Ref is HeapObject item)
                _owners.TryAdd(item, slot);
    }

    public PythonMachine Machine { get; }

    public ValueMachine Values => Machine.Values;

    /// <summary>From the program's definitions to the baseline's.</summary>
    public DefinitionMap Definitions { get; }

    public static IReadOnlyList<HeapObject> ObjectsOf(ValueMachine machine)
    {
        var walker = new HeapWalker(machine);
        MachineFields.Visit(machine, walker);
        walker.Walk();
        return walker.Objects;
    }

    /// <summary>Whether a variable has another initial value in each run.</summary>
    public bool IsVolatile(int slot) => _volatile.Contains(slot);

    /// <summary>
    /// Whether a variable still has the value that the old source gives it, regardless of the clock and randomness.
    /// </summary>
    public bool IsUnchanged(int slot) =>
        Values.Globals[slot].IsBound
        && !_volatile.Contains(slot)
        && !_traced.Contains(slot)
        && IsUnchanged(_live.Globals[slot], Values.Globals[slot], slot);

    /// <summary>
    /// The objects of other variables are compared by name, so a table that refers to state does not change with that
    /// state.
    /// </summary>
    public bool IsUnchanged(Value live, Value initial, int slot = -1) =>
        _structure.AreEqual(live, initial, (left, right) =>
            Definitions.Decide(left, right)
            ?? DecideByOwner(_owners, _live, slot, left, right)
            ?? (Structure.IsOfAsyncio(left) ? false : null)
        );

    /// <summary>
    /// Whether what a definition carries, such as a cache or a decorator's counter, is as it was defined.
    /// </summary>
    public bool CarriesNoState(Value live, Value initial) =>
        _structure.AreEqual(live, initial, (left, right) =>
            left == live.Ref
                ? null
                : Definitions.Decide(left, right) ?? DecideByOwner(_owners, _live, slot: -1, left, right)
        );

    private DefinitionMap MapDefinitions(ValueMachine from, ValueMachine to, UpgradeLink link) =>
        new(from, link.Old, slot => to.Globals[slot], ObjectsOf(to), _structure.Runner);

    /// <summary>Takes two objects for equal if each is the value of one variable, other than a given one.</summary>
    /// <param name="owners">The first slot that each object of the right machine is bound to.</param>
    private static bool? DecideByOwner(
        Dictionary<HeapObject, int> owners,
        ValueMachine ofLeft,
        int slot,
        HeapObject left,
        HeapObject right
    ) => owners.TryGetValue(right, out int owner) && owner != slot && ofLeft.Globals[owner].Ref == left ? true : null;

    /// <summary>
    /// If the code cannot run to its end, the names that it has not bound by then stay unbound, and so are state.
    /// </summary>
    private static PythonMachine Initialize(UpgradeRequest request, UpgradeRunner runner)
    {
        PythonMachine machine = runner.Create(request.Machine.Image);
        try
        {
            runner.Initialize(machine, UpgradeStep.OldTopLevel);
        }
        catch (UpgradeRejectedException)
        {
            ExecutionTransfer.Drop(machine.Values);
        }
        runner.BeginStep();
        return machine;
    }

    /// <summary>
    /// Runs the old source at other times and with other random numbers, because one run can agree with the program by
    /// chance.
    /// </summary>
    private HashSet<int> FindVolatileSlots(UpgradeRequest request, UpgradeLink link, UpgradeRunner runner)
    {
        var found = new HashSet<int>();
        foreach (double offset in ClockOffsets)
        {
            runner.ClockOffset = offset;
            ValueMachine other = Initialize(request, runner).Values;
            runner.ClockOffset = 0;
            DefinitionMap definitions = MapDefinitions(Values, other, link);
            var owners = new Dictionary<HeapObject, int>();
            foreach (int slot in link.Old.BindingOrder)
            {
                if (other.Globals[slot].Ref is HeapObject item)
                    owners.TryAdd(item, slot);
                if (!other.Globals[slot].IsBound)
                    continue;
                bool isReproduced = _structure.AreEqual(Values.Globals[slot], other.Globals[slot], (left, right) =>
                    definitions.Decide(left, right) ?? DecideByOwner(owners, Values, slot, left, right)
                );
                if (!isReproduced)
                    found.Add(slot);
            }
        }
        return found;
    }
}
