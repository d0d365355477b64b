using Iridium.Palladium.Exchange;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Rejects an upgrade if the state holds something that the new version cannot use.</summary>
internal sealed class StateCheck(ValueMachine machine, HeapWalker walker, ClassChanges classes, ObjectRepair repair)
{
    private int _checked;

    /// <summary>
    /// Checks the objects that the walker reaches from the roots that were added since the last check.
    /// </summary>
    /// <param name="nameOfRoot">Returns the name of such a root.</param>
    /// <param name="allowsRetained">
    /// Whether objects of classes that an earlier upgrade kept for old code are allowed.
    /// </param>
    public void CheckObjects(Func<HeapObject, string> nameOfRoot, bool allowsRetained)
    {
        walker.Walk();
        for (; _checked < walker.Objects.Count; _checked++)
        {
            HeapObject item = walker.Objects[_checked];
            var problem = classes.FindProblem(item, allowsRetained)
                ?? (item is HashTable ? repair.InvalidTables.GetValueOrDefault(item) : null);
            if (problem is null)
                continue;
            List<HeapObject> path = walker.PathTo(item);
            throw new UpgradeRejectedException(
                $"{StatePath.Of(machine, nameOfRoot(path[0]), path)} {problem}. "
                    + $"Add a @migration that converts or removes it."
            );
        }
    }

    /// <summary>
    /// Checks a timer of the event loop, which holds its function itself. A function that is gone is kept for it.
    /// </summary>
    public static void CheckCallback(Value callback, int arguments)
    {
        if (callback.Ref is BoundMethod method)
        {
            callback = method.Function;
            arguments = arguments + 1;
        }
        if (
            callback.Ref is FunctionObject function
            && CallSignature.FindMismatch(callback, arguments, []) is { } mismatch
        )
            throw new UpgradeRejectedException(
                $"The program has a timer for {function.QualifiedName}(), which does not accept its arguments: "
                    + $"{mismatch}. Give new parameters defaults, and keep the old ones."
            );
    }

    /// <summary>
    /// A call that the old version would not have accepted either fails when it is made, and does not stop the upgrade.
    /// </summary>
    /// <param name="call">A timer, schedule, watch or queued call.</param>
    /// <param name="old">The function that it would have called.</param>
    /// <param name="current">The function that it will call.</param>
    public static void CheckCall(HeldCall call, Value old, Value current)
    {
        if (!old.IsBound)
            return;
        string subject = $"The program has {call.Kind} for {call.Function}()";
        if (!current.IsBound)
            throw new UpgradeRejectedException(
                $"{subject}, which the new version does not have. "
                    + $"Keep the function until it has been called, or cancel the call in a @migration."
            );
        Value arguments = DataReader.ToHostValue(call.Arguments);
        if (arguments.Ref is not TupleObject { Items: [{ Ref: TupleObject positional }, var named] })
            return;
        string[] keywords = [.. DictObject.NamedIn(named.Ref as DictObject).Select(one => one.Name)];
        string? mismatch = CallSignature.FindMismatch(current, positional.Count, keywords);
        if (mismatch is not null && CallSignature.FindMismatch(old, positional.Count, keywords) is null)
            throw new UpgradeRejectedException(
                $"{subject}, which no longer accepts its arguments: {mismatch}. "
                    + $"Give new parameters defaults, and keep the old ones."
            );
    }
}
