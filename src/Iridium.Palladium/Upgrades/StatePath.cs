using System.Text;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Writes the way from a variable to an object as Python would: <c>orders['a7'].status</c>.</summary>
internal static class StatePath
{
    /// <summary>Keeps a message readable, because a path through linked objects can have any length.</summary>
    private const int MaxLength = 300;

    /// <param name="machine">The machine that owns the objects.</param>
    /// <param name="root">The variable's name.</param>
    /// <param name="path">The variable's value, and each object that follows.</param>
    public static string Of(ValueMachine machine, string root, List<HeapObject> path)
    {
        var text = new StringBuilder(root);
        for (int step = 1; step < path.Count && text.Length < MaxLength; step++)
        {
            HeapObject parent = path[step - 1];
            HeapObject child = path[step];
            if (parent.Attributes == child && step + 1 < path.Count)
                child = path[++step];
            if (parent is GeneratorObject generator && !machine.Program.Modules[generator.Body.Code.Module].IsLibrary)
            {
                // The way through the event loop means nothing to the author.
                string? local = generator
                    .Body.Code.Variables.FirstOrDefault(one =>
                        one.Register < generator.Registers.Length && generator.Registers[one.Register].Ref == child
                    )
                    .Name;
                text.Clear().Append($"<suspended {generator.Body.Code.QualifiedName}()>.{local ?? "<temporary>"}");
            }
            else if (parent is ClassObject type && LabelOfAttribute(parent, child) is { } member)
                text.Clear().Append(type.QualifiedName).Append(member);
            else if (parent is HashTable table && IndexOf(table.End, table.KeyAt, child) >= 0)
                text.Insert(0, table is DictObject ? "<a key of " : "<an item of ").Append('>');
            else
                text.Append(LabelOfAttribute(parent, child) ?? LabelOfItem(machine, parent, child));
        }
        return text.Length < MaxLength ? text.ToString() : $"{text.ToString(0, MaxLength)}...";
    }

    private static string? LabelOfAttribute(HeapObject parent, HeapObject child) =>
        Structure.AttributesOf(parent).FirstOrDefault(one => one.Value.Ref == child).Name is { } name
            ? $".{name}"
            : null;

    private static string LabelOfItem(ValueMachine machine, HeapObject parent, HeapObject child) =>
        parent switch
        {
            DictObject dict when IndexOf(dict.End, index => dict.ItemAt(index), child) is >= 0 and var index =>
                $"[{Structure.DescribeKey(machine, dict.KeyAt(index))}]",
            ListObject list => $"[{IndexOf(list.Count, index => list[index], child)}]",
            TupleObject tuple when IndexOf(tuple.Count, index => tuple[index], child) is >= 0 and var index =>
                LabelOfField(tuple, index),
            FunctionObject function when Array.IndexOf(function.Cells, child) is >= 0 and var index => ".<captured "
                + function.Code.Variables.FirstOrDefault(one => one.Register == function.Body.FirstCell + index).Name
                + ">",
            BoundMethod => ".__self__",
            CellObject => "",
            _ => "[...]",
        };

    private static string LabelOfField(TupleObject tuple, int index) =>
        tuple.Class.FindUserMember("_fields").Ref is TupleObject fields && index < fields.Count
            ? $".{fields[index].String}"
            : $"[{index}]";

    private static int IndexOf(int count, Func<int, Value> itemAt, HeapObject child) =>
        Enumerable.Range(0, count).FirstOrDefault(index => itemAt(index).Ref == child, -1);
}
