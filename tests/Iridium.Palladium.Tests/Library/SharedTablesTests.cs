using Iridium.Palladium.Library;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Library;

/// <summary>All programs of a process share these tables, so a change by one would be visible to the others.</summary>
public sealed class SharedTablesTests
{
    [Fact]
    public void No_mutable_object_is_reachable_from_the_shared_tables()
    {
        StandardLibrary library = StandardLibrary.Instance;
        var members = library
            .Modules.Values.Concat(library.Members.Values)
            .Append(library.BuiltIns)
            .SelectMany(table => table);

        Assert.Empty(members.Where(member => !IsFixed(member.Value)).Select(member => $"{member.Key}: {member.Value}"));
    }

    /// <summary>A type counts as mutable unless it is listed here.</summary>
    private static bool IsFixed(Value value) =>
        value.Ref switch
        {
            not HeapObject => true,
            HeapObject { Attributes: not null } or HeapObject { Class.IsBuiltIn: false } => false,
            ClassObject type => type.IsBuiltIn,
            TupleObject tuple => tuple.Items.ToArray().All(IsFixed),
            SetObject set => set.IsFrozen && Enumerable.Range(0, set.End).All(index => IsFixed(set.KeyAt(index))),
            MethodWrapper wrapper => IsFixed(wrapper.Function),
            PropertyObject property => IsFixed(property.Getter) && IsFixed(property.Setter),
            var other => other
                is NativeFunction
                    or SingletonObject
                    or BytesObject
                    or TupleField
                    or DayObject
                    or TimeObject
                    or TimeDeltaObject
                    or FixedZone,
        };
}
