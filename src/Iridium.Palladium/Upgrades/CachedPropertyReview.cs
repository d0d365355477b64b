using Iridium.Palladium.Errors;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Warns about objects that hold the value of a <c>cached_property</c> whose computation has changed. The value is
/// kept, because it can be state, such as a generated id or a list that has grown.
/// </summary>
/// <param name="machine">The merged machine.</param>
/// <param name="changedConstants">Their slots.</param>
internal sealed class CachedPropertyReview(ValueMachine machine, HashSet<int> changedConstants, UpgradeContext upgrade)
{
    public void Run(IEnumerable<HeapObject> objects)
    {
        if (upgrade.Link.HasSameCode || !machine.Program.ModulesByName.ContainsKey("functools"))
            return;
        foreach (IGrouping<ClassObject, HeapObject> same in objects.Where(IsOwnObject).GroupBy(item => item.Class))
        {
            ClassObject type = same.Key;
            foreach ((string name, Value member) in type.Mro.SelectMany(one => upgrade.Runner.Named(one.Attributes)))
            {
                if (GetterOf(member) is { } getter && IsHeld(same, name) && HasChanged(getter, type))
                {
                    upgrade.Report.Warnings.Add(
                        $"the cached_property {type.Name}.{Excerpt.Of(name)} changed, but objects that have "
                            + "computed it keep the old value, even where the replay shows a new one; to compute it "
                            + "again, `del` it in a @migration"
                    );
                }
            }
        }
    }

    private static FunctionObject? GetterOf(Value member) =>
        member.Ref is InstanceObject { Class: { Name: "cached_property", Module: "functools" } } property
            ? property.GetAttribute("func").Ref as FunctionObject
            : null;

    private bool IsOwnObject(HeapObject item) =>
        item is not ClassObject && !item.Class.IsBuiltIn && !machine.Program.HasLibraryModule(item.Class.Module);

    private bool IsHeld(IEnumerable<HeapObject> objects, string name)
    {
        foreach (HeapObject item in objects)
        {
            upgrade.Runner.Charge(1 + name.Length / 16);
            if (ObjectRepair.GetAttribute(item, name).IsBound)
                return true;
        }
        return false;
    }

    /// <summary>Follows the module's functions and the class's members that the getter mentions.</summary>
    private bool HasChanged(FunctionObject getter, ClassObject type)
    {
        HashSet<FunctionBody> seen = [getter.Body];
        var pending = new Queue<FunctionBody>(seen);
        while (pending.TryDequeue(out FunctionBody? function))
        {
            if (function.Program != machine.Program.Base || machine.Program.Modules[function.Code.Module].IsLibrary)
                continue;
            if (upgrade.Link.IsNewCode(function))
                return true;
            upgrade.Runner.Charge(function.Code.Length);
            foreach (EncodedInstruction instruction in EncodedInstruction.AllOf(function))
            {
                if (instruction.Opcode == Opcode.Getglobal && changedConstants.Contains(instruction.D))
                    return true;
                Value mentioned = MentionedBy(instruction, type);
                if ((GetterOf(mentioned) ?? DefinitionMap.FunctionOf(mentioned)) is { } next && seen.Add(next.Body))
                    pending.Enqueue(next.Body);
            }
        }
        return false;
    }

    private Value MentionedBy(EncodedInstruction instruction, ClassObject type)
    {
        if (instruction.Opcode == Opcode.Getglobal)
            return machine.Globals[instruction.D];
        string? name =
            instruction.KindOfD == OperandKind.Constant ? machine.Program.Constants[instruction.D].String : null;
        return name is { Length: <= StateShape.MaxNameLength } ? type.FindUserMember(name) : default;
    }
}
