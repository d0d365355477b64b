using Iridium.Palladium.Analysis;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Warns where retained code no longer fits the new definitions.</summary>
/// <param name="machine">The merged machine.</param>
/// <param name="heaps">The definitions of both versions.</param>
/// <param name="report">Receives the findings.</param>
internal sealed class OldCodeReview(ValueMachine machine, HeapMerge heaps, ReportBuilder report)
{
    /// <summary>What a register was loaded with, and what the same name meant before the upgrade.</summary>
    /// <param name="Self">1 for a method, which gets one more argument.</param>
    /// <param name="Owner">For a method, the name of its class.</param>
    private readonly record struct Operand(string Name, Value Value, Value Before, int Self = 0, string? Owner = null)
    {
        public string FullName => Owner is null ? Name : $"{Owner}.{Name}";
    }

    private UpgradeRunner Runner => heaps.Structure.Runner;

    /// <summary>The type of an object in old code is not known, so a method is judged by its name.</summary>
    private ILookup<string, Operand> Methods =>
        field ??= (
            from pair in heaps.Definitions.Classes
            where !heaps.Live.Program.HasLibraryModule(pair.From.Module)
            from member in Runner.Named(pair.From.Attributes)
            where member.Value.Ref is FunctionObject && member.Name.Length <= StateShape.MaxNameLength
            select new Operand(member.Name, pair.To.FindUserMember(member.Name), member.Value, Self: 1, pair.From.Name)
        ).ToLookup(method => method.Name);

    /// <summary>The classes that have lost each field, or attribute that their <c>__init__</c> set.</summary>
    private ILookup<string, string> LostAttributes =>
        field ??= (
            from pair in heaps.Definitions.Classes
            where !heaps.Link.HasSameCode && !heaps.Live.Program.HasLibraryModule(pair.From.Module)
            from name in AttributesOf(pair.From, heaps.Link.Old).Except(AttributesOf(pair.To, heaps.Link.New))
            where !ClassChanges.Provides(pair.To, name)
            select (Attribute: name, Class: pair.From.Name)
        ).ToLookup(lost => lost.Attribute, lost => lost.Class);

    private ILookup<string, FunctionBody> NewFunctions =>
        field ??= machine
            .Program.Functions.Where(one => one.Code.Retained is null)
            .ToLookup(one => one.Code.QualifiedName);

    public void Run(Retention retention)
    {
        IEnumerable<FunctionBody> own = retention.Runnable.Where(one => !one.Code.Retained!.Lines.IsLibrary);
        foreach (FunctionBody function in own.OrderBy(one => one.Number))
        {
            foreach ((int index, string problem) in FindProblems(function).Concat(FindLostAttributes(function)))
                report.Warnings.Add(
                    $"old code in {function.Code.QualifiedName}() at line {function.PositionOf(index).Line} of "
                        + $"version {function.Code.Retained!.Version} {problem}"
                );
        }
    }

    private IEnumerable<string> AttributesOf(ClassObject type, VersionFacts facts) =>
        ObjectRepair
            .FieldsOf(type, Runner)
            .Select(one => one.Name)
            .Union(InitializerAnalysis.AttributesSetBy(type, facts, Runner));

    private static bool? IsAsync(Value callee) =>
        callee.Ref is FunctionObject function
            ? CallSignature.Unwrap(function).Code.Kind.HasFlag(FunctionKind.Coroutine)
            : null;

    private static string? FindProblem(Operand callee, int positional, string[] keywords)
    {
        // If the old method does not fit either, the call is to another object's.
        if (callee.Self > 0 && CallSignature.FindMismatch(callee.Before, positional + 1, keywords) is not null)
            return null;
        return callee is { Self: > 0, Value.IsBound: false } ? $"calls {callee.FullName}(), which no longer exists"
            : CallSignature.FindMismatch(callee.Value, positional + callee.Self, keywords) is { } mismatch
                ? $"calls {callee.FullName}() with arguments that no longer fit: {mismatch}"
            : (IsAsync(callee.Before), IsAsync(callee.Value)) switch
            {
                (false, true) => $"calls {callee.FullName}(), which is now async, and does not await it",
                (true, false) => $"awaits {callee.FullName}(), which is no longer async",
                _ => null,
            };
    }

    private IEnumerable<(int Index, string Problem)> FindProblems(FunctionBody function)
    {
        var loaded = new Operand[256];
        foreach ((int index, EncodedInstruction instruction) in EncodedInstruction.AllOf(function).Index())
        {
            Operand result = default;
            string? problem = null;
            if (instruction.Opcode == Opcode.Getglobal)
            {
                Value before = heaps
                    .Link.OldSlots[instruction.D]
                    .Select(slot => heaps.Live.Globals[slot])
                    .FirstOrDefault(value => value.IsBound);
                result = new Operand(heaps.Link.NameOf(instruction.D), machine.Globals[instruction.D], before);
            }
            else if (
                instruction.Opcode is Opcode.Getattr or Opcode.Method
                && machine.Program.Constants[instruction.D].String is { } name
            )
            {
                Operand owner = loaded[instruction.B];
                result = Load(owner, name);
                problem = IsMissingFromEnum(owner, name) ? $"uses {owner.Name}.{name}, which no longer exists" : null;
            }
            else if (instruction.Opcode == Opcode.Callv)
            {
                string[] keywords = machine.Program.KeywordsOf(instruction);
                Operand callee = loaded[instruction.A];
                int positional = instruction.B - keywords.Length;
                bool isTimerCall = callee.Value.Ref is NativeFunction && callee.Name is "send" or "schedule";
                if (isTimerCall && positional > 0 && instruction.A < 255)
                {
                    callee = loaded[instruction.A + 1] with { Before = default };
                    positional = positional - 1;
                    keywords = [.. keywords.Except(["after", "at", "cron", "tz"])];
                }
                problem = FindProblem(callee, positional, keywords);
            }
            loaded[instruction.A] = result;
            if (problem is not null)
                yield return (index, problem);
        }
    }

    /// <summary>
    /// An attribute is judged by its name. If the new version of the function still uses that name, it is taken for
    /// another object's.
    /// </summary>
    private IEnumerable<(int Index, string Problem)> FindLostAttributes(FunctionBody function) =>
        from use in AttributeUses(function).DistinctBy(use => (use.Name, use.IsAssigned))
        where
            LostAttributes.Contains(use.Name)
            && !NewFunctions[function.Code.QualifiedName].SelectMany(AttributeUses).Any(other => other.Name == use.Name)
        select (
            use.Index,
            $"{(use.IsAssigned ? "assigns" : "reads")} the attribute `{use.Name}`, which "
                + $"{LostAttributes[use.Name].Min(StringComparer.Ordinal)} no longer has"
                + "; if it was renamed, add a property with the old name"
        );

    private IEnumerable<(int Index, string Name, bool IsAssigned)> AttributeUses(FunctionBody function)
    {
        Runner.Charge(4 + function.Code.Length / 4);
        return from one in EncodedInstruction.AllOf(function).Index()
            where one.Item.Opcode is Opcode.Getattr or Opcode.Setattr or Opcode.Method
            select (one.Index, machine.Program.Constants[one.Item.D].String ?? "", one.Item.Opcode == Opcode.Setattr);
    }

    private bool IsMethodOf(ClassObject type, Operand method)
    {
        Runner.Charge(1 + type.Mro.Length * (1 + method.Owner!.Length / 64) / 8);
        return Array.Exists(type.Mro, ancestor => ancestor.Name == method.Owner);
    }

    private bool IsMissingFromEnum(Operand owner, string name) =>
        owner.Value.Ref is ClassObject type
        && DefinitionMap.MembersOf(type) is not null
        && !name.StartsWith('_')
        && !machine.Members.FindMember(type, name).IsBound
        && !machine.Members.FindMember(type.Class, name).IsBound;

    private Operand Load(Operand owner, string name)
    {
        if (owner.Value.Ref is InstanceObject instance)
            return Methods[name].FirstOrDefault(method => IsMethodOf(instance.Class, method));
        if (owner.Value.Ref is not ModuleObject { IsLibrary: false } module)
            return !owner.Value.IsBound && Methods[name].Take(2).ToArray() is [var only] ? only : default;
        int oldSlot = owner.Before.Ref is ModuleObject old ? heaps.Live.Program.SlotOf(old.Number, name) : -1;
        Value before = heaps.Live.Globals.ElementAtOrDefault(oldSlot);
        return new Operand($"{owner.Name}.{name}", machine.Modules.GetVariable(module, name), before);
    }
}
