using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
using Iridium.Vm.Isa;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Rejects an upgrade that would change what a host call in unfinished code means. If such code finds a new stub,
/// <c>transfer(a, b)</c> would be reversed if the host had swapped the two parameters between the versions.
/// </summary>
/// <remarks>The stubs that it has imported or that the state holds are safe; see <see cref="StubChanges"/>.</remarks>
/// <param name="machine">The merged machine.</param>
/// <param name="before">The image that the program is leaving.</param>
internal sealed class HostCallReview(ValueMachine machine, ProgramCode before, UpgradeRunner runner)
{
    private readonly Change[] _changes =
    [
        .. from old in HostSignatures.Of(before)
        let current = HostSignatures.Of(machine.Program).GetValueOrDefault(old.Key, old.Value)
        where current != old.Value
        let change = new Change(old.Key, NamesIn(old.Value), NamesIn(current), FunctionContract.Parse(current))
        where !change.After.AsSpan().StartsWith(change.Before)
        select change,
    ];

    /// <param name="Name">As in <see cref="HostSignatures.Of"/>.</param>
    private sealed record Change(string Name, string[] Before, string[] After, FunctionContract? New)
    {
        /// <summary>The number of leading positions that have kept their meaning, also under another name.</summary>
        public int Unmoved { get; } =
            Before
                .Zip(After, (old, now) =>
                    old == now || New?.Parameters.GetValueOrDefault(now).FormerNames?.Contains(old) == true
                )
                .TakeWhile(isSame => isSame)
                .Count();

        public override string ToString() =>
            $"the parameters of {Name.Replace(':', '.')}() have changed from ({string.Join(", ", Before)}) to "
            + $"({string.Join(", ", After)})";
    }

    /// <param name="unfinished">The functions that wait, and the old ones that can still be called.</param>
    /// <exception cref="UpgradeRejectedException">
    /// One of them may pass an argument that would reach another parameter.
    /// </exception>
    public void Run(IEnumerable<FunctionBody> unfinished, ReportBuilder report)
    {
        foreach (Change change in _changes)
        {
            if (change.Unmoved < change.Before.Length)
                report.Warnings.Add($"{change}; check the calls that pass them by position");
            var finder = new StubFinder(machine, change.Name, runner);
            foreach (FunctionBody function in unfinished.Where(one => !machine.Program.SourceOf(one.Code).IsLibrary))
            {
                runner.Charge(4 + function.Code.Length / 4);
                if (FindUnsafeUse(function, change, finder) is { } index)
                    throw new UpgradeRejectedException(
                        $"{change}, and {function.Code.QualifiedName}(), which has not finished, relies on the old "
                            + $"ones at line {function.PositionOf(index).Line}; let it finish, or cancel it in a "
                            + "@migration"
                    );
            }
        }
    }

    public static string[] NamesIn(string signature) =>
        Array.ConvertAll(DeclaredParameter.Parse(signature), one => one.IsRest ? $"*{one.Name}" : one.Name);

    /// <summary>
    /// A use is safe only if it is a call, also through <c>call(f, …)</c>, whose arguments keep their meaning. Where
    /// the function is stored or gets unpacked arguments, nobody can tell.
    /// </summary>
    /// <returns>The index of an instruction that loads the function; null if all uses are safe.</returns>
    private int? FindUnsafeUse(FunctionBody function, Change change, StubFinder finder)
    {
        var loaded = new Value[byte.MaxValue + 2];
        Dictionary<int, int> open = [];
        foreach ((int index, EncodedInstruction instruction) in EncodedInstruction.AllOf(function).Index())
        {
            int target = instruction.A;
            if (instruction.Opcode == Opcode.Callv)
            {
                string[] keywords = machine.Program.KeywordsOf(instruction);
                int positional = instruction.B - keywords.Length;
                bool hasKnownNames = keywords.All(name => change.After.Contains(name) || !change.Before.Contains(name));
                if (hasKnownNames && positional <= change.Unmoved)
                    open.Remove(target);
                if (hasKnownNames && positional - 1 <= change.Unmoved && IsAwaitedCall(loaded[target]))
                    open.Remove(target + 1 + instruction.C);
            }
            // A script's own `from host import move` only fills a variable, whose loads are checked.
            if (
                instruction.Opcode == Opcode.Setglobal
                && machine.Globals[instruction.D].Ref is FunctionObject held
                && HostSignatures.OfStub(held.Body) is not null
            )
                open.Remove(target);
            string? attribute = instruction.Opcode is Opcode.Getattr or Opcode.Method or Opcode.Importfrom
                ? machine.Program.Constants[instruction.D].String
                : null;
            loaded[target] =
                instruction.Opcode == Opcode.Getglobal ? machine.Globals[instruction.D]
                : attribute is not null && loaded[instruction.B].Ref is ModuleObject module
                    ? machine.Modules.GetVariable(module, attribute)
                : default;
            if (finder.IsHeldBy(loaded[target]))
                return index;
            bool isUse =
                finder.IsStub(loaded[target])
                || loaded[target].Ref is not FunctionObject && attribute is not null && finder.HasName(attribute);
            if (isUse && !open.TryAdd(target, index))
                break;
        }
        return open.Count == 0 ? null : open.Values.Min();
    }

    private static bool IsAwaitedCall(Value callee) =>
        callee.Ref is NativeFunction { Name: "call" } or FunctionObject { Code.Name: "to_thread" };

    /// <summary>Recognizes the ways to the new version's stub of one function, or to one method.</summary>
    private sealed class StubFinder(ValueMachine machine, string name, UpgradeRunner runner)
    {
        private readonly HeapWalker _walker = new(machine) { StopsAt = item => item is ModuleObject };

        /// <summary>A module can export the stub under another name.</summary>
        private HashSet<string> Names =>
            field ??= [
                name[(name.LastIndexOfAny(['.', ':']) + 1)..],
                .. from global in machine.Program.Globals.Index()
                where IsStub(machine.Globals[global.Index])
                select global.Item.Name,
            ];

        public bool IsStub(Value value) =>
            value.Ref is FunctionObject { Code: { Retained: null } code }
            && HostImports.IsHostFunction(machine.Program, code)
            && HostImports.NameOf(machine.Program, code) == name;

        /// <summary>The object or module in a local variable is not known, so an attribute is judged by name.</summary>
        public bool HasName(string attribute) => Names.Contains(attribute);

        /// <summary>
        /// Whether the stub is inside a value, as in <c>ACTIONS = {"move": move}</c>. Each object is visited once, so
        /// the answer is valid only until it has been true.
        /// </summary>
        public bool IsHeldBy(Value value)
        {
            if (IsStub(value))
                return false;
            int seen = _walker.Objects.Count;
            _walker.Add(value);
            _walker.Walk();
            runner.Charge((_walker.Objects.Count - seen) / 4);
            return _walker.Objects.Skip(seen).Any(item => IsStub(item));
        }
    }
}
