using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Names;

/// <summary>Expressions, and the targets and patterns that bind names.</summary>
internal sealed partial class NameCollector
{
    /// <summary>Whether this is inside a comprehension's iterable, where assignment is not allowed.</summary>
    private bool _inIterable;

    /// <summary>Visits left-deep trees, such as sums and call chains, iteratively.</summary>
    private void Visit(Expression? expression)
    {
        errors.Source.Spend();
        while (expression is not null)
        {
            switch (expression)
            {
                case Expression.Binary binary:
                    Visit(binary.Right);
                    expression = binary.Left;
                    break;
                case Expression.Attribute attribute:
                    NoteMember(attribute);
                    expression = attribute.Value is Expression.Name ? null : attribute.Value;
                    break;
                case Expression.Subscript subscript:
                    Visit(subscript.Index);
                    expression = subscript.Value;
                    break;
                case Expression.Call call:
                    VisitArguments(call);
                    expression = call.Function;
                    break;
                case Expression.Unary unary:
                    expression = unary.Operand;
                    break;
                case Expression.Starred starred:
                    expression = starred.Value;
                    break;
                default:
                    VisitOther(expression);
                    return;
            }
        }
    }

    private void NoteMember(Expression.Attribute attribute)
    {
        table.Members.Add(attribute.Id);
        // The instruction will hold the mangled name.
        Mangle(attribute.Id);
        if (attribute.Id == "__import__")
            Require(Imports.ImportModule, attribute.Id);
        table.Attributes.Add(new FoundAttribute(attribute, _scope));
        NoteAttribute(attribute.Value, attribute.Id);
        if (attribute.Value is not Expression.Name owner)
            return;
        if (attribute.Id == "open" && owner.Id.Contains("builtin", StringComparison.Ordinal))
            Require("io", attribute.Id);
        table.UseMember(owner.Id, attribute.Id);
        table.Reads.Add(new NameRead(owner.Id, _scope, owner.Span));
        Read(owner.Id);
    }

    private void VisitArguments(Expression.Call call)
    {
        if (call.Function is Expression.Name function)
            NoteReflection(function.Id, call);
        if (call.Function is Expression.Name or Expression.Attribute)
            table.Calls.Add(new FoundCall(call, _scope));
        NoteClass(call.Function);
        CheckCall(call);
        if (!isOfLibrary)
            NoteLookupByName(call);
        foreach (Argument argument in call.Arguments)
            Visit(argument.Value);
    }

    private void VisitOther(Expression expression)
    {
        switch (expression)
        {
            case Expression.Name name:
                table.WholeNames.Add(name.Id);
                table.Reads.Add(new NameRead(name.Id, _scope, name.Span));
                Read(name.Id);
                break;
            case Expression.Constant { Value: string text } when !isOfLibrary:
                NoteString(text);
                break;
            case Expression.Boolean boolean:
                NoteGuards(boolean);
                break;
            case Expression.Format format:
                Visit(format);
                return;
            case Expression.Conditional conditional:
                NoteGuards(conditional);
                break;
            case Expression.Named named:
                VisitNamed(named);
                break;
            case Expression.Lambda lambda:
                VisitLambda(lambda);
                break;
            case Expression.Comprehension comprehension:
                VisitComprehension(comprehension);
                break;
            case Expression.Await await:
                CheckAwait(await.Span);
                break;
            case Expression.YieldFrom when _scope.IsAsync:
                errors.Add(expression.Span, ErrorMessages.YieldFromInAsync);
                break;
            case Expression.Yield or Expression.YieldFrom:
                VisitYield(expression.Span);
                break;
        }
        foreach (Expression? child in expression.Children())
            Visit(child);
    }

    private void Visit(ImmutableArray<Expression> items)
    {
        foreach (Expression item in items)
            Visit(item);
    }

    private void Visit(Expression.Format format)
    {
        foreach (FormatPart part in format.Parts)
        {
            if (part is not FormatPart.Field field)
                continue;
            Visit(field.Value);
            if (field.Specification is not null)
                Visit(field.Specification);
        }
    }

    private void Read(string name)
    {
        _scope.Use(Mangle(name), NameUse.Read);
        _topLevel.Reads.Add(name);
        if (name == "__import__" && !isOfLibrary)
            Require(Imports.ImportModule, name);
        if (name == "open")
            Require("io", name);
        // Zero-argument super() refers to the enclosing class.
        if (name == "super" && _scope.HasVariables)
            _scope.Use(NameResolver.ClassCell, NameUse.Read);
    }

    private void Bind(string name, Span span, NameUse use = NameUse.Bound, object? source = null)
    {
        table.Bindings.Add(new FoundBinding(name, _scope, source, span));
        CheckAssignable(name, span);
        if (_scope.Kind == ScopeKind.Module)
            _topLevel.Binds.Add(name);
        _scope.Use(Mangle(name), use);
    }

    private void CheckAssignable(string name, Span span)
    {
        if (name == "__debug__")
            errors.Add(span, ErrorMessages.CannotAssign(name));
    }

    /// <summary>Records the names that a target binds, and visits the expressions that it reads.</summary>
    private void Bind(Expression target, NameUse use = NameUse.Bound, Expression? source = null)
    {
        switch (target)
        {
            case Expression.Name name:
                Bind(name.Id, name.Span, use, source);
                break;
            case Expression.Starred starred:
                Bind(starred.Value, use);
                break;
            case Expression.Sequence targets:
                foreach (Expression item in targets.Items)
                    Bind(item, use);
                break;
            default:
                if (target is Expression.Attribute attribute)
                {
                    table.OptionalMembers.Add(attribute.Id);
                    table.Bindings.Add(new FoundBinding("." + attribute.Id, _scope, source, target.Span));
                    if (attribute.Value is Expression.Name { Id: "self" } && use == NameUse.Bound)
                        _scope.Parent?.NoteAttributeOfSelf(attribute.Id);
                    CheckAssignable(attribute.Id, target.Span);
                }
                CheckTarget(target);
                if (_scope.Kind == ScopeKind.Module)
                    NoteChange(target);
                Visit(target);
                break;
        }
    }

    private void Bind(Pattern pattern)
    {
        if (pattern is Pattern.Value value)
            Visit(value.Expression);
        else if (pattern is Pattern.Class type)
            Visit(type.Type);
        foreach ((int index, Pattern part) in pattern.Parts().Index())
        {
            if (pattern is Pattern.Mapping mapping)
                Visit(mapping.Items[index].Key);
            Bind(part);
        }
        if (pattern.OwnName() is { } name)
            Bind(name, pattern.Span);
    }

    private void VisitLambda(Expression.Lambda lambda)
    {
        VisitDefaults(lambda.Parameters);
        Enter(Open(lambda, ScopeKind.Function, "<lambda>", _scope.ClassName), () =>
        {
            BindParameters(lambda.Parameters);
            Visit(lambda.Body);
        });
    }

    /// <summary>The first iterable belongs to the enclosing scope, and everything else to the comprehension.</summary>
    private void VisitComprehension(Expression.Comprehension comprehension)
    {
        // A comprehension truncated by a syntax error is still visited.
        if (comprehension.Clauses.IsEmpty)
            return;
        bool generator = comprehension.Kind == ComprehensionKind.Generator;
        VisitIterable(comprehension.Clauses[0].Iterable);
        ScopeKind kind = generator ? ScopeKind.Generator : ScopeKind.Inline;
        Scope scope = Open(comprehension, kind, generator ? "<genexpr>" : "", _scope.ClassName);
        bool isAsync = comprehension.Clauses.Any(clause => clause.IsAsync);
        if (isAsync && !generator)
            CheckAsyncComprehension(comprehension.Span);
        scope.IsGenerator = generator;
        scope.IsAsync = isAsync || !generator && _scope.IsAsync;
        Scope outer = _scope;
        _scope = scope;
        foreach (ComprehensionClause clause in comprehension.Clauses)
            Bind(clause.Target, NameUse.Bound | NameUse.Iteration);
        for (int i = 0; i < comprehension.Clauses.Length; i++)
        {
            if (i > 0)
                VisitIterable(comprehension.Clauses[i].Iterable);
            Visit(comprehension.Clauses[i].Conditions);
        }
        Visit(comprehension.Element);
        Visit(comprehension.Value);
        _scope = outer;
    }

    private void VisitIterable(Expression iterable)
    {
        bool outer = _inIterable;
        _inIterable = true;
        Visit(iterable);
        _inIterable = outer;
    }

    /// <summary>A <c>:=</c> in a comprehension binds in the enclosing function.</summary>
    private void VisitNamed(Expression.Named named)
    {
        Visit(named.Value);
        _scope.Frame.HasWalrus = true;
        if (_inIterable)
            errors.Add(named.Span, ErrorMessages.WalrusInIterable);
        string name = named.Target.Id;
        table.Bindings.Add(new FoundBinding(name, _scope, named.Value, named.Span));
        CheckAssignable(name, named.Span);
        if (_scope.TypeContext is { } place)
            errors.Add(named.Span, ErrorMessages.NotWithinTypes("named", place));
        Scope scope = _scope;
        while (scope.Kind is ScopeKind.Inline or ScopeKind.Generator)
        {
            string mangled = Mangle(name);
            errors.Source.Spend(1 + mangled.Length / 64);
            if ((scope.UseOf(mangled) & NameUse.Iteration) != 0)
            {
                errors.Add(named.Target.Span, ErrorMessages.WalrusOfIteration(name));
                return;
            }
            scope.Use(mangled, NameUse.Read);
            scope = scope.Parent!;
        }
        if (scope != _scope && scope.Kind == ScopeKind.Class)
            errors.Add(named.Target.Span, ErrorMessages.WalrusInClass);
        scope.Use(Mangle(name), NameUse.Bound);
    }

    private void VisitYield(Span span)
    {
        if (_scope.TypeContext is { } place)
            errors.Add(span, ErrorMessages.NotWithinTypes("yield", place));
        else if (_scope.Kind is ScopeKind.Inline or ScopeKind.Generator)
            errors.Add(span, ErrorMessages.YieldInComprehension);
        else if (!_scope.HasVariables)
            errors.Add(span, ErrorMessages.YieldOutside);
        _scope.IsGenerator = true;
        table.HasYield = true;
        CheckAsyncGenerator();
    }

    private void CheckAwait(Span span)
    {
        Scope frame = _scope.Frame;
        if (frame.Kind == ScopeKind.Generator)
            frame.IsAsync = true;
        else if (!frame.HasVariables)
            errors.Add(span, ErrorMessages.AwaitOutside);
        else if (!frame.IsAsync)
            errors.Add(span, ErrorMessages.OutsideAsync("await"));
    }

    private void CheckAsync(Span span, string statement)
    {
        if (!_scope.IsAsync)
            errors.Add(span, ErrorMessages.OutsideAsync(statement));
    }

    private void CheckAsyncComprehension(Span span)
    {
        Scope frame = _scope.Frame;
        if (frame.Kind == ScopeKind.Generator)
            frame.IsAsync = true;
        else if (!frame.IsAsync)
            errors.Add(span, ErrorMessages.AsyncComprehension);
    }
}
