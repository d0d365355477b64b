using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>Detects changes to classes and functions that CPython allows but the VM does not.</summary>
internal sealed partial class NameCollector
{
    private void CheckTarget(Expression target)
    {
        // An object that emulates a function or class can have its own attributes with these names.
        if (target is not Expression.Attribute { Value: not Expression.Name { Id: "self" } } attribute)
            return;
        if (attribute.Id == "__bases__")
            Reject("changing __bases__", "create a new class: type(name, bases, members)", target.Span);
    }

    private void CheckCall(Expression.Call call)
    {
        bool isSuper = call.Function is Expression.Name { Id: "super" } && IsBuiltIn("super");
        if (isSuper && call.Arguments is [{ Kind: ArgumentKind.Positional }])
            Reject("super() with one argument", "write super() or super(Class, self)", call.Span);
        else if (NameInTypes(call.Function) == "CodeType")
            Reject("creating a code object", "use compile()", call.Span);
    }

    private void CheckBase(Expression parent, Statement.Class type)
    {
        errors.Source.Spend(type.Body.Length / 64);
        if (parent is Expression.Name { Id: "map" or "zip" or "enumerate" } iterator && IsBuiltIn(iterator.Id))
        {
            if (MethodOf(type, "__next__") is { } next)
                Reject($"overriding __next__ of {iterator.Id}", "store an instance in an attribute", next.Header);
        }
        if (parent is Expression.Name { Id: "super" or "reversed" or "filter" } name && IsBuiltIn(name.Id))
            Reject($"deriving from {parent.LastName}", "store an instance in an attribute", parent.Span);
    }

    private static Statement.Function? MethodOf(Statement.Class type, string name) =>
        type.Body.OfType<Statement.Function>().FirstOrDefault(method => method.Name == name);

    private void CheckMetaclass(Statement.Class type)
    {
        bool isMetaclass = type.Arguments.Any(parent =>
            parent.Kind == ArgumentKind.Positional && parent.Value.LastName is "type" or "ABCMeta"
        );
        if (isMetaclass && MethodOf(type, "mro") is { } order)
            Reject("mro() in a metaclass", "reorder the bases", order.Header);
    }

    private bool IsBuiltIn(string name) => ((table.Module.UseOf(name) | _scope.UseOf(name)) & ~NameUse.Read) == 0;

    /// <summary>Returns the member of the <c>types</c> module that an expression refers to, or null.</summary>
    private string? NameInTypes(Expression expression) =>
        expression switch
        {
            Expression.Attribute { Value: Expression.Name { Id: "types" } } member
                when _importedModules.Contains("types") => member.Id,
            Expression.Name name => _importedTypes.GetValueOrDefault(name.Id),
            _ => null,
        };

    private void Reject(string what, string instead, Span span) =>
        table.Unsupported.Add(new UnsupportedUse(what, instead, _scope, span));
}
