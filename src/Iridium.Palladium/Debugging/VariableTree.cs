using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Collections;
using Iridium.Palladium.Library.Modules.Files;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>A variable, or a part of one.</summary>
/// <param name="Path">The value's path from its scope, such as <c>orders['a7'].lines[0]</c>.</param>
/// <param name="Count">The number of its children.</param>
internal sealed record VariableNode(string Name, string Path, string Type, string Preview, int Count);

/// <summary>
/// Shows the variables of one scope of a paused machine as a tree. It runs no user code, and the program cannot observe
/// it.
/// </summary>
/// <remarks>
/// In a path, <c>{n}</c> is the entry at that position of a set or dict, or the nth piece of a long string.
/// </remarks>
/// <param name="depth">The depth of the frame whose variables are the roots; 0 for the main module's.</param>
internal sealed partial class VariableTree(ValueMachine machine, int depth)
{
    /// <summary>A preview truncates a longer string, so its text is also offered as children.</summary>
    private const int MaxInlineString = 100;

    /// <summary>A string is shown in pieces, so that viewing a long one does not copy all of it.</summary>
    private const int StringPiece = 2000;

    /// <summary>Keeps paths short. An entry with a longer key is addressed by its position.</summary>
    private const int MaxKeyInPath = 100;

    /// <summary>About how many values are visited in search of the part that has changed: under a second.</summary>
    private const int MaxComparisonCost = 5_000_000;

    /// <summary>Makes even an empty child count against <c>MaxComparisonCost</c>.</summary>
    private const int ChildCost = 20;

    /// <summary>More than fit into a preview.</summary>
    private const int MaxPreviewedAttributes = 100;

    /// <summary>
    /// The prelude's <c>datetime_query_zone</c> puts this on a user's <c>tzinfo</c> while it calls its methods. It is
    /// not the program's data.
    /// </summary>
    private const string ZoneMarker = "_is_asked";

    /// <summary>
    /// No fuel pays for a page, and many of its values can refer to one large object, so all share this allowance.
    /// </summary>
    private long _workLeft = 5_000_000;

    /// <param name="Step">What it adds to its parent's path.</param>
    public readonly record struct Child(string Name, string Step, Value Value);

    /// <summary>The roots in place of a frame's variables; see <see cref="WaitingTasks.LocalsOf"/>.</summary>
    public IEnumerable<(int Level, string Function, string Name, Value Value)>? TaskLocals { get; init; }

    /// <summary>Splits a path into its steps; null if it is not a path.</summary>
    public static string[]? Parse(string path)
    {
        string[] steps = [.. Steps().Matches(path).Select(match => match.Value)];
        return steps.Sum(step => step.Length) == path.Length ? steps : null;
    }

    /// <summary>Returns a range of a value's children, and how many it has; null if there is no such value.</summary>
    /// <param name="path">Empty for the scope's own variables.</param>
    public (List<VariableNode> Nodes, int Total)? List(string path, int offset, int count)
    {
        if (Parse(path) is not { } steps)
            return null;
        Value parent = steps.Length == 0 ? default : Find(steps, out _);
        if (steps.Length > 0 && !parent.IsBound)
            return null;
        IEnumerable<Child> children = steps.Length == 0 ? Roots().Skip(offset) : ChildrenOf(parent, offset);
        bool isText = parent.Ref is string or FileNode { Entries: null };
        IEnumerable<VariableNode> nodes =
            from child in children.Take(count)
            let preview = isText ? child.Value.String! : Preview(child.Value)
            let parts = isText ? 0 : EstimateCount(child.Value)
            select new VariableNode(child.Name, path + child.Step, TypeOf(child.Value), preview, parts);
        return ([.. nodes], steps.Length == 0 ? Roots().Count() : CountOf(parent));
    }

    /// <summary>Formats the value at a path; null if there is none.</summary>
    public string? Preview(string[] steps) => Find(steps, out _) is { IsBound: true } value ? Preview(value) : null;

    /// <summary>
    /// Hashes the contents of the value at a path. The hash is the same in a copy of the machine, and 0 if there is no
    /// value.
    /// </summary>
    /// <param name="cost">About how many values were visited.</param>
    public int Fingerprint(string[] steps, out long cost)
    {
        if (Find(steps, out cost) is not { IsBound: true } value)
            return 0;
        var contents = new WatchedContents(machine);
        long digest = contents.Digest(value);
        cost += contents.Cost;
        return digest.GetHashCode() | 1;
    }

    /// <summary>Hashes and previews the variables and the classes' attributes in all of the user's modules.</summary>
    /// <param name="cost">About how many values were visited.</param>
    public Dictionary<string, (long Digest, string Preview)> FingerprintAll(out long cost)
    {
        var contents = new WatchedContents(machine);
        Dictionary<string, (long, string)> all = [];
        foreach ((int number, ModuleCode module) in machine.Program.Modules.Index().Where(one => !one.Item.IsLibrary))
        {
            string prefix = number == machine.Modules.MainNumber ? "" : $"{module.Name}.";
            foreach (var global in module.Globals)
                Add(prefix + global.Name, GrowingString.Peek(machine.Globals[global.Slot], HostHeap.Create().Meter));
        }
        Add("(files)", FileView.RootOf(machine));
        cost = contents.Cost;
        return all;

        void Add(string name, Value value)
        {
            if (value.IsBound)
                all[name] = (
                    contents.Digest(value.Ref is ClassObject { Attributes: { } members } ? members : value),
                    Preview(value)
                );
        }
    }

    /// <summary>
    /// Finds the nearest part of the value at a path that is different in a later copy of the machine.
    /// </summary>
    /// <returns>
    /// The steps from the value to the part, and its previews, which are null where it does not exist; null if none was
    /// found.
    /// </returns>
    public (string Steps, string? Before, string? After)? FindChangedPart(string[] steps, VariableTree later)
    {
        Queue<(string Steps, Value Was, Value Now)> pending = new([
            ("", Find(steps, out long cost), later.Find(steps, out _)),
        ]);
        HashSet<(object?, object?)> seen = new(
            EqualityComparer<(object?, object?)>.Create(
                (one, other) => ReferenceEquals(one.Item1, other.Item1) && ReferenceEquals(one.Item2, other.Item2),
                pair => RuntimeHelpers.GetHashCode(pair.Item1)
            )
        );
        while (cost < MaxComparisonCost && pending.TryDequeue(out (string Steps, Value Was, Value Now) part))
        {
            (string path, Value was, Value now) = part;
            if (was.Ref is HeapObject && !seen.Add((was.Ref, now.Ref)))
                continue;
            if (!was.IsBound || !now.IsBound)
                return (path, was.IsBound ? Preview(was) : null, now.IsBound ? later.Preview(now) : null);
            int count =
                was.Ref is string or ModuleObject || Classes.Of(was).Name != Classes.Of(now).Name
                    ? 0
                    : Math.Max(CountOf(was), later.CountOf(now));
            if (count == 0)
            {
                var contents = new WatchedContents(machine);
                if (contents.Digest(was) != contents.Digest(now))
                    return (path, Preview(was), later.Preview(now));
                cost += ChildCost + contents.Cost;
            }
            cost += count * (long)(ChildCost + path.Length);
            if (count != 0 && cost < MaxComparisonCost)
            {
                OrderedDictionary<string, (Value Was, Value Now)> children = [];
                foreach ((_, string step, Value value) in ChildrenOf(was))
                    children[step] = (value, default);
                foreach ((_, string step, Value value) in later.ChildrenOf(now))
                    children[step] = (children.GetValueOrDefault(step).Was, value);
                foreach ((string step, (Value Was, Value Now) child) in children)
                    pending.Enqueue((path + step, child.Was, child.Now));
            }
        }
        return null;
    }

    /// <remarks>
    /// After <c>vars()</c> or <c>del</c>, an instance keeps its attributes in a dict, which a preview would not show by
    /// itself.
    /// </remarks>
    private string Preview(Value value) =>
        value.Ref is FileNode node ? FileView.Preview(node) : ValuePreview.Of(machine, value, ref _workLeft, StateOf);

    private (string Name, Value Value)[]? StateOf(InstanceObject instance)
    {
        if (!CanScan(instance))
            return null;
        bool hasDict = instance.Shape.IsOpen && instance.Class.Module != "builtins";
        return LibraryState.Of(machine, instance)
            ?? (hasDict ? [.. AttributesOf(instance).Take(MaxPreviewedAttributes)] : null);
    }

    private static string TypeOf(Value value) =>
        value.Ref switch
        {
            GrowingString => "str",
            FileNode node => FileView.TypeOf(node),
            _ => Classes.Of(value).Name,
        };

    private bool CanScan(InstanceObject instance) =>
        (
            _workLeft -=
                (instance.Attributes?.End ?? 0) + (instance.Class.Attributes?.End ?? 0) + instance.Class.Mro.Length
        ) > 0;

    /// <summary>Like <see cref="CountOf"/>, but it also counts hidden members once the allowance is used up.</summary>
    private int EstimateCount(Value value)
    {
        if (value.Ref is InstanceObject instance && !CanScan(instance))
            return instance.Attributes?.Count ?? instance.Shape.Count;
        if (value.Ref is not ModuleObject { IsLibrary: false, Number: >= 0 } module)
            return CountOf(value);
        int count = machine.Program.Modules[module.Number].Globals.Length;
        _workLeft -= count;
        return _workLeft < 0 ? count : CountOf(value);
    }

    private Value Find(string[] steps, out long cost)
    {
        cost = steps.Length;
        Value value =
            TaskLocals is not null ? TaskLocals.FirstOrDefault(one => StepOf(one.Level, one.Name) == steps[0]).Value
            : depth == 0 && steps[0] == HostFilesModule.Name ? FileView.RootOf(machine)
            : depth == 0 ? GlobalOf(machine.Modules.MainNumber, steps[0])
            : machine.Introspection.LocalsOf(depth, HostHeap.Create()).Get(steps[0]);
        foreach (string step in steps.AsSpan(1))
            value = ChildOf(value, step, ref cost);
        return GrowingString.Peek(value, HostHeap.Create().Meter);
    }

    private Value GlobalOf(int module, string name) =>
        machine.Program.SlotOf(module, name) is >= 0 and var slot ? machine.Globals[slot] : default;

    private Value ChildOf(Value parent, string step, ref long cost)
    {
        if (parent.Ref is FileNode { Entries: { } entries })
            parent = entries;
        if (step[0] == '.')
        {
            return parent.Ref switch
            {
                InstanceObject instance when LibraryState.Of(machine, instance) is { } state => Array
                    .Find(state, one => one.Name == step[1..])
                    .Value,
                InstanceObject instance => instance.GetAttribute(step[1..]),
                ModuleObject { IsLibrary: false } module => GlobalOf(module.Number, step[1..]),
                _ => default,
            };
        }
        if (step[1] is '\'' or '"')
            return parent.Ref is DictObject named ? named.Get(Escaped().Replace(step[2..^2], "$1")) : default;
        ReadOnlySpan<char> digits = step.AsSpan(1..^1);
        if (!long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long index))
            return default;
        if (step[0] == '[' && parent.Ref is DictObject numbered)
            return numbered.TryFind(Heap.Unlimited(), index, out int found) && found >= 0
                ? numbered.ItemAt(found)
                : default;
        if (index < 0 || index >= CountOf(parent))
            return default;
        if (parent.Ref is ListObject list)
            return list[(int)index];
        cost += index;
        return ChildrenOf(parent, (int)index).First().Value;
    }

    /// <summary>The variable of an outer call starts with its level, which no name can.</summary>
    private static string StepOf(int level, string name) => level == 0 ? name : $"{level}_{name}";

    private IEnumerable<Child> Roots()
    {
        if (TaskLocals is not null)
            return from local in TaskLocals
                let name = local.Level == 0 ? local.Name : $"{local.Name} in {local.Function}()"
                select new Child(name, StepOf(local.Level, local.Name), local.Value);
        IEnumerable<(string Name, Value Value)> variables =
            depth == 0
                ? DataOf(machine.Modules.MainNumber)
                : Named(machine.Introspection.LocalsOf(depth, HostHeap.Create()));
        IEnumerable<Child> roots = variables.Select(one => new Child(one.Name, one.Name, one.Value));
        return depth == 0 && FileView.RootOf(machine) is { IsBound: true } files
            ? roots.Append(new Child("(files)", HostFilesModule.Name, files))
            : roots;
    }

    /// <summary>
    /// A module's variables, followed by the user's modules that it imports, and without its other definitions.
    /// </summary>
    private IEnumerable<(string Name, Value Value)> DataOf(int module) =>
        from global in machine.Program.Modules[module].Globals
        let value = machine.Globals[global.Slot]
        where value.IsBound && !global.Name.StartsWith("__", StringComparison.Ordinal)
        where value.Ref is not (FunctionObject or NativeFunction or ClassObject or ModuleObject { IsLibrary: true })
        where value.Ref is not ModuleObject imported || !machine.Program.Modules[imported.Number].IsLibrary
        orderby value.Ref is ModuleObject
        select (global.Name, value);

    private int CountOf(Value value) =>
        value.Ref switch
        {
            string text => text.Length > MaxInlineString ? (text.Length + StringPiece - 1) / StringPiece : 0,
            GrowingString growing => (growing.Units + StringPiece - 1) / StringPiece,
            ListObject list => list.Count,
            TupleObject tuple => tuple.Count,
            HashTable table => table.Count,
            DequeObject deque => deque.Count,
            FileNode node => FileView.CountOf(node),
            LibraryObject library => library.CopiedItems(Meter.Unlimited()).ToArray().Length,
            _ => MembersOf(value).Count(),
        };

    /// <param name="first">The children before it are not formatted.</param>
    private IEnumerable<Child> ChildrenOf(Value value, int first = 0)
    {
        return value.Ref switch
        {
            string text => Places().Select(place => PieceOf(text, place)),
            ListObject list => Items(place => list[place]),
            TupleObject tuple => Items(place => tuple[place]),
            HashTable table => table.Indexes.Skip(first).Select((entry, index) => EntryOf(table, entry, first + index)),
            FileNode { Entries: { } entries } => ChildrenOf(entries, first),
            FileNode file => Places().Select(place => FileView.PieceOf(file, place)),
            LibraryObject library => Items(library.CopiedItems(Meter.Unlimited()).ToArray().ElementAt),
            _ => MembersOf(value).Skip(first).Select((one, index) => AttributeOf(one.Name, one.Value, first + index)),
        };

        IEnumerable<int> Places() => Enumerable.Range(0, CountOf(value)).Skip(first);
        IEnumerable<Child> Items(Func<int, Value> at) =>
            Places().Select(place => new Child($"{place}", $"[{place}]", at(place)));
    }

    private IEnumerable<(string Name, Value Value)> MembersOf(Value value) =>
        value.Ref is InstanceObject instance ? LibraryState.Of(machine, instance) ?? AttributesOf(instance)
        : value.Ref is ModuleObject { IsLibrary: false } module ? DataOf(module.Number)
        : [];

    private static Child PieceOf(string text, int place)
    {
        int start = place * StringPiece;
        return new Child($"[{start}:]", $"{{{place}}}", text[start..Math.Min(start + StringPiece, text.Length)]);
    }

    private Child EntryOf(HashTable table, int entry, int place)
    {
        Value key = table.KeyAt(entry);
        if (table is not DictObject dict)
            return new Child($"{place}", $"{{{place}}}", key);
        string step =
            key.String is { Length: <= MaxKeyInPath } text
            && !text.Any(letter => char.IsControl(letter) || char.IsSurrogate(letter))
                ? $"['{text.Replace(@"\", @"\\").Replace("'", @"\'")}']"
            : key.IsInteger ? $"[{key}]"
            : $"{{{place}}}";
        return new Child(Preview(key), step, dict.ItemAt(entry));
    }

    /// <summary>An instance's attributes, whichever way it stores them.</summary>
    public static IEnumerable<(string Name, Value Value)> AttributesOf(InstanceObject instance) =>
        (instance.Attributes is { } open ? Named(open) : instance.ListAttributes()).Where(one =>
            one.Value.IsBound && one.Name != ZoneMarker
        );

    private static Child AttributeOf(string name, Value value, int place)
    {
        bool isIdentifier =
            name.Length is > 0 and <= MemberObject.MaxNameLength
            && name.All(letter => char.IsLetterOrDigit(letter) || letter == '_');
        return new Child(Excerpt.Of(name), isIdentifier ? $".{name}" : $"{{{place}}}", value);
    }

    private static IEnumerable<(string Name, Value Value)> Named(DictObject variables) =>
        DictObject.NamedIn(variables).Where(one => !one.Name.StartsWith("__", StringComparison.Ordinal));

    [GeneratedRegex("""^\w+|\G(?!^)(\.\w+|\[-?\d+\]|\{\d+\}|\['(\\.|[^'\\])*'\]|\["(\\.|[^"\\])*"\])""")]
    private static partial Regex Steps();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escaped();
}
