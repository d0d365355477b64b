using Iridium.Palladium.Linkage;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Rejects an upgrade that would change what a host call in unfinished code means. Such code calls the new version's
/// stubs, so <c>transfer(a, b)</c> would be reversed if the host had swapped the two parameters between the versions.
/// </summary>
/// <param name="machine">The merged machine.</param>
/// <param name="before">The image that the program is leaving.</param>
internal sealed class HostCallReview(ValueMachine machine, ProgramCode before, UpgradeRunner runner)
{
    private readonly Change[] _changes =
    [
        .. from old in HostSignatures.Of(before)
        let current = HostSignatures.Of(machine.Program).GetValueOrDefault(old.Key, old.Value)
        where current != old.Value
        let change = new Change(old.Key, NamesIn(old.Value), NamesIn(current))
        where change.Unmoved < change.Before.Length
        select change,
    ];

    /// <param name="Name">As in <see cref="HostSignatures.Of"/>.</param>
    private sealed record Change(string Name, string[] Before, string[] After)
    {
        /// <summary>The number of leading positions that have kept their meaning.</summary>
        public int Unmoved { get; } = Before.AsSpan().CommonPrefixLength(After);

        public override string ToString() =>
            $"the parameters of {Name.Replace(':', '.')}() have changed from ({string.Join(", ", Before)}) to "
            + $"({string.Join(", ", After)})";
    }

    /// <param name="unfinished">The functions that wait, and the old ones that can still be called.</param>
    /// <exception cref="UpgradeRejection">
    /// One of them may pass an argument that would reach another parameter.
    /// </exception>
    public void Run(IEnumerable<FunctionBody> unfinished, ReportBuilder report)
    {
        foreach (Change change in _changes)
        {
            report.Warnings.Add($"{change}; check the calls that pass them by position");
            foreach (FunctionBody function in unfinished.Where(one => !machine.Program.SourceOf(one.Code).IsLibrary))
            {
                runner.Charge(4 + function.Code.Length / 4);
                if (FindUnsafeUse(function, change) is { } index)
                    throw new UpgradeRejection(
                        $"{change}, and {function.Code.QualifiedName}(), which has not finished, relies on the old "
                            + $"ones at line {function.PositionOf(index).Line}; let it finish, or cancel it in a "
                            + "@migration"
                    );
            }
        }
    }

    private static string[] NamesIn(string signature) =>
        Array.ConvertAll(DeclaredParameter.Parse(signature), one => one.IsRest ? $"*{one.Name}" : one.Name);

    /// <summary>
    /// A use is safe only if it is a call, also through <c>call(f, …)</c>, whose arguments keep their meaning. Where
    /// the function is stored or gets unpacked arguments, nobody can tell.
    /// </summary>
    /// <returns>The index of an instruction that loads the function; null if all uses are safe.</returns>
    private int? FindUnsafeUse(FunctionBody function, Change change)
    {
        var loaded = new Value[byte.MaxValue + 2];
        Dictionary<int, int> open = [];
        foreach ((int index, EncodedInstruction instruction) in EncodedInstruction.AllOf(function).Index())
        {
            int target = instruction.A;
            if (instruction.Opcode == Opcode.Callv)
            {
                ReadOnlySpan<Value> keywords =
                    instruction.D < 0 ? [] : ((TupleObject)ConstantOf(instruction).Ref!).Items;
                int positional = instruction.B - keywords.Length;
                bool hasKnownNames = keywords
                    .ToArray()
                    .All(one => change.After.Contains(one.String) || !change.Before.Contains(one.String));
                if (hasKnownNames && positional <= change.Unmoved)
                    open.Remove(target);
                if (hasKnownNames && positional - 1 <= change.Unmoved && IsAwaitedCall(loaded[target]))
                    open.Remove(target + 1 + instruction.C);
            }
            string? attribute = instruction.Opcode is Opcode.Getattr or Opcode.Method
                ? ConstantOf(instruction).String
                : null;
            loaded[target] =
                instruction.Opcode == Opcode.Getglobal ? machine.Globals[instruction.D]
                : attribute is not null && loaded[instruction.B].Ref is ModuleObject module
                    ? machine.Modules.GetVariable(module, attribute)
                : default;
            if (IsUse(change, loaded[target], attribute) && !open.TryAdd(target, index))
                break;
        }
        return open.Count == 0 ? null : open.Values.Min();
    }

    private Value ConstantOf(EncodedInstruction instruction) => machine.Program.Constants[instruction.D];

    private static bool IsAwaitedCall(Value callee) =>
        callee.Ref is NativeFunction { Name: "call" } or FunctionObject { Code.Name: "to_thread" };

    /// <summary>The class of an object in old code is not known, so a method is judged by its name.</summary>
    private bool IsUse(Change change, Value value, string? attribute) =>
        value.Ref is FunctionObject { Code: var code }
            ? HostImports.IsHostFunction(machine.Program, code)
                && HostImports.NameOf(machine.Program, code) == change.Name
            : attribute is not null
                && change.Name.EndsWith(HostSignatures.NameOfMethod("", attribute), StringComparison.Ordinal);
}
