using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;

namespace Iridium.Palladium.Tests.Names;

/// <summary>Name resolution.</summary>
public sealed class ScopeTests
{
    [Fact]
    public void A_function_has_locals_and_reads_enclosing_scopes() =>
        Check(
            """
            total = 0
            def add(number):
                global total
                total += number
                result = len(str(total))
                return result
            """,
            """
            <module>: total, add
            add: number local; total, str, len global; result local
            """
        );

    [Fact]
    public void Closures_share_cells_through_all_frames_between() =>
        Check(
            """
            def counter(step):
                count = 0
                def outer():
                    def inner():
                        nonlocal count
                        count += step
                    return inner
                return outer
            """,
            """
            <module>: counter
            counter: step cell; count cell; outer local
            counter.<locals>.outer: inner local; captures count, step
            counter.<locals>.outer.<locals>.inner: count free; step free; captures count, step
            """
        );

    [Fact]
    public void Functions_do_not_see_the_names_of_their_class_but_super_finds_it() =>
        Check(
            """
            class Child(Base):
                size = 1
                def grow(self):
                    super().grow()
                    self.__secret = size
            """,
            """
            <module>: Child, Base
            Child: size, grow
            Child.grow: self local; super global; __class__ free; size global; captures __class__
            """
        );

    [Fact]
    public void A_comprehension_has_its_own_variables_in_the_enclosing_frame() =>
        Check(
            """
            def f(rows):
                cells = [last := cell for row in rows for cell in row]
                return [lambda: cell for cell in cells], (row for row in rows)
            """,
            """
            <module>: f
            f: rows local; last local; cells local
            f.<locals>.<inline>: row local; cell local; last local
            f.<locals>.<inline>: cell cell
            f.<locals>.<lambda>: cell free; captures cell
            f.<locals>.<genexpr>: row local
            """
        );

    [Fact]
    public void Private_names_carry_their_class()
    {
        NameTable names = Read("class _Safe:\n    def open(self): return __key, __name__");
        Scope open = names.Scopes.Last();
        Assert.Equal(["_Safe__key", "__name__"], open.Uses.Keys.Where(name => name != "self"));
    }

    [Fact]
    public void Type_parameters_are_scoped_to_their_definition() =>
        Check(
            """
            class Stack[T]:
                items: list[T]
            """,
            """
            <module>: Stack
            <inline>: T cell; .generic local
            Stack: items; T free; list; captures T
            """
        );

    private static NameTable Read(string source)
    {
        NameTable? names = Sources.Read(source, "demo.py", out SourceError[] errors);
        Assert.Empty(errors);
        return names!;
    }

    private static void Check(string source, string expected) =>
        Assert.Equal(expected.ReplaceLineEndings("\n"), string.Join("\n", Read(source).Scopes.Select(Describe)));

    private static string Describe(Scope scope)
    {
        string title = scope.Name.Length > 0 ? scope.QualifiedName : scope.QualifiedName + "<inline>";
        var groups = new List<(string Names, string Place)>();
        foreach (string name in scope.Uses.Keys)
        {
            string place = LocationOf(scope, name);
            // Names that are looked up dynamically are grouped, and each variable is listed separately.
            if (groups.Count > 0 && place is "" or " global" && groups[^1].Place == place)
                groups[^1] = ($"{groups[^1].Names}, {name}", place);
            else
                groups.Add((name, place));
        }
        IEnumerable<string> parts = groups.Select(group => group.Names + group.Place);
        if (scope.Captured.Count > 0)
            parts = parts.Append("captures " + string.Join(", ", scope.Captured.Select(variable => variable.Name)));
        return $"{title}: {string.Join("; ", parts)}";
    }

    private static string LocationOf(Scope scope, string name) =>
        scope.Find(name) switch
        {
            null => scope.HasVariables ? " global" : "",
            { } variable when variable.Owner.Frame != scope.Frame => " free",
            { IsCell: true } => " cell",
            _ => " local",
        };
}
