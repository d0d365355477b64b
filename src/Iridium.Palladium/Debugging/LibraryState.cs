using Iridium.Palladium.Library.Modules.Collections;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>
/// What the variable view shows of an instance of a library class that is written in Python: its state, without its
/// private fields.
/// </summary>
internal static class LibraryState
{
    private static readonly Field Waiters = new("waiters", "_waiters", IsCount: true);

    /// <summary>
    /// The private fields that users know by another name. The nearest class in an instance's MRO applies.
    /// </summary>
    private static readonly Dictionary<(string Module, string Class), Field[]> Fields = new()
    {
        [("_async_locks", "Event")] = [new("is_set", "_value"), Waiters],
        [("_async_locks", "Lock")] = [new("locked", "_is_held"), Waiters],
        [("_async_locks", "Semaphore")] = [new("value", "_value"), Waiters],
        [("_async_locks", "Condition")] = [new("lock", "_lock"), Waiters],
        [("asyncio", "Queue")] = [new("items", "_queue"), new("unfinished_tasks", "_unfinished")],
        [("asyncio", "Future")] =
        [
            new("name", "_name"),
            new("state", "_state"),
            new("result", "_result"),
            new("exception", "_error"),
        ],
        [("_contextvars", "ContextVar")] = [new("name", "_name")],
        [("fractions", "Fraction")] = [new("numerator", "_numerator"), new("denominator", "_denominator")],
        [("io", "_InMemory")] = [new("content", "_content"), new("appended", "_parts"), new("position", "_place")],
        [("ipaddress", "_Address")] = [new("address", "_ip")],
        [("pathlib", "PurePath")] = [new("root", "_root"), new("names", "_names")],
        [("threading", "Event")] = [new("is_set", "_flag")],
        [("threading", "Semaphore")] = [new("value", "_value")],
        [("xml.etree.ElementTree", "Element")] = [new("children", "_children")],
        [("xml.etree.ElementTree", "ElementTree")] = [new("root", "_root")],
    };

    /// <returns>Null if the class is the user's, or only holds attributes that the user names.</returns>
    public static (string Name, Value Value)[]? Of(ValueMachine machine, InstanceObject instance)
    {
        ClassObject type = instance.Class;
        if (!IsLibraryClass(machine.Program, type) || type.Name is "SimpleNamespace" or "Namespace" or "local")
            return null;
        Field[] fields = type.Mro.Select(one => Fields.GetValueOrDefault((one.Module, one.Name)))
            .FirstOrDefault(found => found is not null)
            ?? [];
        return
        [
            .. VariableTree.AttributesOf(instance).Where(one => !one.Name.StartsWith('_')),
            .. fields
                .Select(field => (field.Label, Value: field.Read(instance)))
                .Where(one => one.Value is { IsBound: true, IsNone: false }),
        ];
    }

    /// <summary>
    /// Some library classes claim a module that only CPython has, such as <c>_io</c>. Their methods tell where they are
    /// from.
    /// </summary>
    private static bool IsLibraryClass(ProgramCode program, ClassObject type) =>
        program.ModulesByName.TryGetValue(type.Module, out int module)
            ? program.Modules[module].IsLibrary
            : type.Attributes is { } members
                && members.Indexes.Any(index =>
                    members.ItemAt(index).Ref is FunctionObject { Code: var method }
                    && program.Modules[method.Module].IsLibrary
                    // The methods that the library generates for a user's dataclass have other names.
                    && method.QualifiedName == $"{type.Name}.{method.Name}"
                );

    /// <param name="IsCount">Whether only the length of a deque is shown, because its items are internal too.</param>
    private sealed record Field(string Label, string Attribute, bool IsCount = false)
    {
        public Value Read(InstanceObject instance) =>
            instance.GetAttribute(Attribute) is var value && IsCount && value.Ref is DequeObject deque
                ? (long)deque.Count
                : value;
    }
}
