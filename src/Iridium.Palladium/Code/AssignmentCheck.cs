using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Reports statements that are meant to set a module variable, and do not.</summary>
internal static class AssignmentCheck
{
    public static void Run(ModuleIndex index, Handler[] handlers)
    {
        CheckLocals(index, handlers);
        if (handlers.Length > 0)
            CheckSpelling(index);
    }

    private static void CheckSpelling(ModuleIndex index)
    {
        string[] unset = [.. index.Variables.Where(one => one.IsOfModule && IsNeverSet(one)).Select(one => one.Name)];
        IEnumerable<IndexedVariable> unread = index.Variables.Where(one =>
            one is { IsOfModule: true, Reads: [], Writes.Count: > 0 } && one.Writes.All(write => write.Owner.Length > 0)
        );
        foreach (IndexedVariable variable in unread.Take(Errors.ErrorList.MaxErrors))
        {
            if (index.Source.Suggest(variable.Name, unset) is { } near)
                index.Warn(
                    variable.Writes[0].Span,
                    $"nothing reads '{variable.Name}', and nothing changes '{near}'",
                    $"write `{near}` here and after `global`"
                );
        }
        foreach (Statement.Evaluation statement in index.All<Statement.Evaluation>())
        {
            if (statement.Value is Expression.Comparison(Expression.Name name, [("==", _)], _))
                index.Warn(statement.Span, $"`==` only compares, so '{name.Id}' does not change", "write `=`");
        }
    }

    private static void CheckLocals(ModuleIndex index, Handler[] handlers)
    {
        NameTable names = index.Module.Names;
        HashSet<Variable?> read = [.. names.Reads.Select(one => one.Scope.Find(one.Name))];
        HashSet<Scope> readByName =
        [
            .. from one in names.Reads where one.Name is "locals" or "vars" or "eval" or "exec" select one.Scope.Frame,
        ];
        HashSet<string> sharing = [.. handlers.Where(one => one.Kind != HandlerKind.Own).Select(one => one.Function)];
        foreach (IndexedVariable local in index.Variables.ToArray())
        {
            if (local is not { IsOfModule: false, Name: not "_", Writes: [var first, ..] })
                continue;
            bool isOnlyAssigned = local.Bindings.Count == local.Writes.Count && local.Writes.TrueForAll(IsAssignment);
            if (!isOnlyAssigned || first.Scope.Find(local.Name) is not { IsDeclaredNonlocal: false } variable)
                continue;
            IndexedVariable outer = index.VariableOf(local.Name, names.Module);
            if (outer.Writes.Count == 0 || readByName.Contains(first.Scope))
                continue;
            string function = $"{first.Scope.Name}()";
            string hint = $"write `global {local.Name}` as the first line of {function}";
            if (IsReadTooEarly(local, first))
                index.Warn(
                    first.Span,
                    $"this makes '{local.Name}' a new variable of {function}, which fails because it reads the "
                        + "variable before it has a value",
                    hint
                );
            else if (!read.Contains(variable) || sharing.Contains(first.Scope.QualifiedName) && IsNeverSet(outer))
                index.Warn(
                    first.Span,
                    $"this sets a new variable '{local.Name}' that only {function} has, so the one in line "
                        + $"{index.Source.LineOf(outer.Writes[0].Span.Start)} does not change",
                    hint
                );
        }
    }

    /// <summary>A loop variable, or a part of an unpacked result, is often unused on purpose.</summary>
    private static bool IsAssignment(Place target) =>
        target.Parent
            is { Syntax: Statement.Assignment or Statement.Augmentation or Statement.Annotation { Value: not null } }
                or { Syntax: Expression.Sequence, Parent.Syntax: Statement.Assignment { Value: Expression.Sequence } };

    /// <summary>In a loop, a read can follow an assignment that is further down.</summary>
    private static bool IsReadTooEarly(IndexedVariable local, Place first) =>
        local.IsTraced && local.Sources.TrueForAll(source => source.Flow == Flow.Updated)
        || first is { IsInLoop: false, Parent.Syntax: Statement.Augmentation }
        || local.Reads.Exists(read =>
            read.Scope == first.Scope && !(read.IsInLoop && first.IsInLoop) && read.Span.Start < first.Parent!.Span.End
        );

    /// <summary>Whether code reads a variable that keeps its empty initial value for ever.</summary>
    private static bool IsNeverSet(IndexedVariable outer) =>
        outer is { Reads.Count: > 0, OnlyValue: Expression.Constant { Value: null or false or 0L or "" } };
}
