using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Iterators;

/// <summary><c>_itertools</c>: native support for the Python module <c>itertools</c>.</summary>
internal static class IteratorsModule
{
    public static NativeModule Module { get; } = MakeModule();

    [Bounded("It builds a static table.")]
    private static NativeModule MakeModule()
    {
        var members = new MemberTable
        {
            { "chain_containers", "containers, /", ChainIterator.Create },
            { "flatten_containers", "containers, resume, /", FlatteningIterator.Create },
            { "slice_container", "container, start, stop, /", SliceIterator.Create },
            { "pair_container", "container, /", PairwiseIterator.Create },
            { "count", CountIterator.Type },
            { "repeat", RepeatIterator.Type },
        };
        var types = new Dictionary<ClassObject, MemberTable>
        {
            [CountIterator.Type] = CountIterator.Table,
            [RepeatIterator.Type] = RepeatIterator.Table,
        };
        foreach (Choice choice in Enum.GetValues<Choice>())
        {
            ClassObject type = ChoiceIterator.Types[(int)choice];
            members.Add(type.Name, type);
            types[type] = ChoiceIterator.TableOf(choice);
        }
        return new NativeModule("_itertools", members) { Types = types };
    }
}
