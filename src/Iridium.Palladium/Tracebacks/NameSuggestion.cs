using Iridium.Palladium.Code;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tracebacks;

/// <summary>Computes the "Did you mean" hint that CPython appends to exceptions about a name.</summary>
internal static class NameSuggestion
{
    /// <summary>Returns the most fuel that <see cref="For"/> can be worth.</summary>
    public static long WorkFor(ValueMachine machine, ExceptionObject exception)
    {
        if (exception.Detail("name").String is not { Length: <= Suggestion.MaxNameLength } name)
            return 0;
        Value owner = exception.Detail("obj");
        int classes = (owner.Ref as ClassObject ?? Classes.Of(owner.IsBound ? owner : Value.None)).Mro.Length;
        long variables =
            machine.Program.Globals.Length
            + (machine.Modules.Find("__main__")?.Attributes?.End ?? 0)
            + ((owner.Ref as ModuleObject)?.Attributes?.End ?? 0);
        return Suggestion.WorkFor(name, Suggestion.MaxCandidates)
            + 2L * Suggestion.MaxCandidates * classes
            + 4 * variables;
    }

    /// <param name="machine">The machine that the exception ended.</param>
    /// <param name="near">The variables where the exception was raised.</param>
    /// <returns>An empty string if there is no suggestion.</returns>
    public static string For(ValueMachine machine, ExceptionObject exception, DictObject near)
    {
        if (exception.Detail("name").String is not { Length: <= Suggestion.MaxNameLength } name)
            return "";
        if (exception.Class.IsSubclassOf(Classes.Of(ErrorKind.AttributeError)))
        {
            Value owner = exception.Detail("obj");
            return
                owner.IsBound && Suggestion.For(name, Visible(machine.Introspection.NamesOf(owner), name)) is { } member
                ? $". Did you mean: '{member}'?"
                : "";
        }
        if (!exception.Class.IsSubclassOf(Classes.Of(ErrorKind.NameError)))
            return "";
        if (near.Get("self").Ref is InstanceObject self && HasAttribute(machine, self, name))
            return $". Did you mean: 'self.{name}'?";
        IEnumerable<string> known = DictObject
            .NamedIn(near)
            .Select(variable => variable.Name)
            .Concat(machine.Introspection.VariableNamesOf(machine.Modules.Find("__main__")!))
            .Concat(machine.Library.BuiltIns.Keys);
        string? meant = Suggestion.For(name, known.Where(one => !one.StartsWith('_')).Distinct());
        bool isModule = LibrarySources.Has(name);
        return (meant, isModule) switch
        {
            (null, false) => "",
            (null, true) => $". Did you forget to import '{name}'?",
            (_, false) => $". Did you mean: '{meant}'?",
            _ => $". Did you mean: '{meant}'? Or did you forget to import '{name}'?",
        };
    }

    private static bool HasAttribute(ValueMachine machine, InstanceObject self, string name)
    {
        // A search of many classes has a price, which the program must not pay.
        using (machine.Inspect(Heap.Unlimited()))
            return self.GetAttribute(name).IsBound || machine.Members.FindMember(self.Class, name).IsBound;
    }

    private static IEnumerable<string> Visible(Value[] names, string wanted) =>
        from name in names
        where name.String!.StartsWith('_') == wanted.StartsWith('_')
        select name.String;
}
