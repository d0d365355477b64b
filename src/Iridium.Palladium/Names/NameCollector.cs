using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>
/// Walks a syntax tree once, creates its scopes, and records how each uses its names. Reports misplaced statements,
/// such as a <c>return</c> outside a function.
/// </summary>
internal sealed partial class NameCollector(NameTable table, ErrorList errors, bool isOfLibrary)
{
    /// <summary>Longer module names are not copied for each name imported from them.</summary>
    private const int MaxLibraryModuleLength = 40;

    private Scope _scope = table.Module;

    /// <summary>The number of loops that enclose the current statement in its function.</summary>
    private int _loops;

    /// <summary>The position of a <c>return</c> with a value in the function, if any.</summary>
    private Span? _returned;

    /// <summary>The top-level statement that contains the current one.</summary>
    private TopLevelStatement _topLevel = null!;

    public void Collect(Module module)
    {
        foreach (Statement statement in module.Body)
        {
            _topLevel = new TopLevelStatement(statement);
            table.TopLevel.Add(_topLevel);
            Visit(statement);
        }
    }

    private void Visit(ImmutableArray<Statement> body)
    {
        bool isGuarded = false;
        foreach (Statement statement in body)
        {
            Visit(statement);
            if (isGuarded || !IsEarlyExit(statement))
                continue;
            isGuarded = true;
            Guards.AddConditional(new Span(statement.Span.End, body[^1].Span.End));
        }
    }

    private void Visit(Statement statement)
    {
        errors.Source.Spend();
        switch (statement)
        {
            case Statement.Evaluation evaluation:
                if (_scope.Kind == ScopeKind.Module)
                    NoteChange(evaluation.Value);
                Visit(evaluation.Value);
                break;
            case Statement.Assignment assignment:
                NoteGuards(assignment);
                Visit(assignment.Value);
                foreach (Expression target in assignment.Targets)
                    Bind(target, source: assignment.Value);
                if (assignment.Targets is [var only])
                    Accumulators.Note(_scope, only, assignment.Value, Accumulators.PartOf(assignment) is not null);
                break;
            case Statement.Augmentation augmentation:
                Visit(augmentation.Value);
                Bind(augmentation.Target);
                if (augmentation.Operator == "+")
                    Accumulators.Note(_scope, augmentation.Target, augmentation.Value, isAppended: true);
                break;
            case Statement.Annotation annotation:
                VisitAnnotation(annotation);
                if (annotation.Value is { } initial)
                    Accumulators.Note(_scope, annotation.Target, initial, isAppended: false);
                break;
            case Statement.Delete delete:
                Bind(delete.Target, NameUse.Bound | NameUse.Deleted);
                break;
            case Statement.Return returned:
                VisitReturn(returned);
                break;
            case Statement.Raise raise:
                Visit(raise.Exception);
                Visit(raise.Cause);
                break;
            case Statement.Assert assertion:
                if (assertion.Test is Expression.Tuple tuple && tuple.Items.Any(item => item is not Expression.Starred))
                    table.AssertedTuples.Add(tuple.Span);
                Visit(assertion.Test);
                Visit(assertion.Message);
                break;
            case Statement.Break when _loops == 0:
                errors.Add(statement.Span, ErrorMessages.BreakOutside);
                break;
            case Statement.Continue when _loops == 0:
                errors.Add(statement.Span, ErrorMessages.ContinueOutside);
                break;
            case Statement.Global global:
                Declare(global.Names, NameUse.Global, global.Span);
                break;
            case Statement.Nonlocal nonlocal:
                Declare(nonlocal.Names, NameUse.Nonlocal, nonlocal.Span);
                break;
            case Statement.Import import:
                Note(import);
                foreach (ImportedModule module in import.Modules)
                    Bind(module.BoundName, module.Span, source: module.BoundModule);
                break;
            case Statement.ImportFrom import:
                Note(import);
                if (import.Names.IsEmpty && _scope.Kind != ScopeKind.Module)
                    errors.Add(import.Span, ErrorMessages.ImportStarInside);
                foreach (ImportedName name in import.Names)
                {
                    bool isKnown = import is { Level: 0, Module.Length: < MaxLibraryModuleLength };
                    Bind(name.BoundName, name.Span, source: isKnown ? $"{import.Module}.{name.Name}" : null);
                }
                break;
            case Statement.TypeAlias alias:
                VisitTypeAlias(alias);
                break;
            case Statement.Function function:
                VisitFunction(function);
                break;
            case Statement.Class type:
                VisitClass(type);
                break;
            default:
                VisitBlocks(statement);
                break;
        }
    }

    private void VisitBlocks(Statement statement)
    {
        switch (statement)
        {
            case Statement.If branches:
                VisitBranches(branches);
                break;
            case Statement.While loop:
                Visit(loop.Test);
                VisitLoop(loop.Body);
                Visit(loop.Else);
                break;
            case Statement.For loop:
                if (loop.IsAsync)
                    CheckAsync(loop.Span, "async for");
                Visit(loop.Iterable);
                Bind(loop.Target);
                VisitLoop(loop.Body);
                Visit(loop.Else);
                break;
            case Statement.Try guarded:
                VisitTry(guarded);
                break;
            case Statement.With with:
                if (with.IsAsync)
                    CheckAsync(with.Span, "async with");
                foreach (WithItem item in with.Items)
                {
                    Visit(item.Context);
                    if (item.Target is not null)
                        Bind(item.Target);
                }
                NoteGuards(with);
                Visit(with.Body);
                break;
            case Statement.Match match:
                Visit(match.Subject);
                foreach (MatchCase branch in match.Cases)
                {
                    Bind(branch.Pattern);
                    Visit(branch.Guard);
                    Visit(branch.Body);
                }
                break;
        }
    }

    /// <summary>Records the name at the start of <c>name.method(…)</c> or <c>name.field</c>.</summary>
    private void NoteChange(Expression expression)
    {
        while (OwnerOf(expression) is { } owner)
            expression = owner;
        if (expression is Expression.Name name)
            _topLevel.Changes.Add(name.Id);

        static Expression? OwnerOf(Expression part) =>
            (part as Expression.Call)?.Function
            ?? (part as Expression.Attribute)?.Value
            ?? (part as Expression.Subscript)?.Value;
    }

    private void VisitLoop(ImmutableArray<Statement> body)
    {
        _loops++;
        Visit(body);
        _loops--;
    }

    private void VisitAnnotation(Statement.Annotation annotation)
    {
        Visit(annotation.Value);
        if (annotation.Target is Expression.Name name)
        {
            if (annotation.IsSimple || annotation.Value is not null)
                Bind(name, NameUse.Bound | NameUse.Annotated, annotation.Value);
            string mangled = Mangle(name.Id);
            if ((_scope.UseOf(mangled) & NameUse.Global) != 0 && annotation.IsSimple)
                errors.Add(annotation.Span, ErrorMessages.AnnotatedGlobal(name.Id, "global"));
        }
        else
            Bind(annotation.Target);
        // Annotations in functions are not evaluated. Those in modules and classes are, because they can be inspected.
        if (_scope.HasVariables)
            return;
        int first = table.Reads.Count;
        Visit(annotation.Type);
        for (int index = first; index < table.Reads.Count; index++)
            table.Reads[index] = table.Reads[index] with { IsInVariableHint = true };
    }

    private void VisitReturn(Statement.Return returned)
    {
        Visit(returned.Value);
        if (!_scope.HasVariables)
            errors.Add(returned.Span, ErrorMessages.ReturnOutside);
        if (returned.Value is null)
            return;
        _returned ??= returned.Span;
        CheckAsyncGenerator();
    }

    private void CheckAsyncGenerator()
    {
        if (_scope is { IsAsync: true, IsGenerator: true } && _returned is { } span)
            errors.Add(span, ErrorMessages.ReturnInAsyncGenerator);
    }

    private void Declare(ImmutableArray<string> names, NameUse use, Span span)
    {
        string word = use == NameUse.Global ? "global" : "nonlocal";
        if (use == NameUse.Nonlocal && _scope.Kind == ScopeKind.Module)
        {
            errors.Add(span, ErrorMessages.NonlocalInModule);
            return;
        }
        foreach (string name in names)
        {
            string mangled = Mangle(name);
            NameUse before = _scope.UseOf(mangled);
            string? problem =
                (before & NameUse.Parameter) != 0 ? ErrorMessages.ParameterAndGlobal(name, word)
                : (before & (NameUse.Global | NameUse.Nonlocal) & ~use) != 0 ? ErrorMessages.NonlocalAndGlobal(name)
                : (before & NameUse.Annotated) != 0 ? ErrorMessages.AnnotatedGlobal(name, word)
                : (before & (NameUse.Global | NameUse.Nonlocal)) != 0 ? null
                : (before & NameUse.Read) != 0 ? ErrorMessages.UsedBeforeGlobal(name, word)
                : (before & NameUse.Bound) != 0 ? ErrorMessages.AssignedBeforeGlobal(name, word)
                : null;
            if (problem is not null)
                errors.Add(span, problem);
            if (use == NameUse.Global)
                table.Globals.Add(mangled);
            _scope.Declare(mangled, use, span);
        }
    }

    private void VisitFunction(Statement.Function function)
    {
        Visit(function.Decorators);
        NoteGuards(function);
        VisitDefaults(function.Signature.Parameters);
        Bind(function.Name, function.Header, source: function);
        Scope outer = _scope;
        OpenTypeParameters(function.TypeParameters);
        VisitTypes(function.Signature);
        Scope scope = Open(function, ScopeKind.Function, function.Name, _scope.ClassName);
        scope.IsAsync = function.IsAsync;
        scope.ActsAsCoroutine = function.Decorators.Any(decorator => NameInTypes(decorator) == "coroutine");
        Enter(scope, () =>
        {
            BindParameters(function.Signature.Parameters);
            Visit(function.Body);
        });
        _scope = outer;
    }

    /// <summary>Type parameters are visible only inside their function or class.</summary>
    private void OpenTypeParameters(TypeParameterList? parameters)
    {
        if (parameters is null)
            return;
        _topLevel.Imports.Add(TypingNames.Import);
        _scope = OpenForTypes(parameters, ScopeKind.Inline, "", "the definition of a generic");
        foreach (TypeParameter parameter in parameters.Items)
        {
            Bind(parameter.Name, parameter.Span);
            foreach (Expression type in new[] { parameter.Bound, parameter.Default }.OfType<Expression>())
            {
                string role =
                    ReferenceEquals(type, parameter.Default) ? "default"
                    : type is Expression.Tuple ? "constraint"
                    : "bound";
                object key = table.LazyTypes[type] = new object();
                string place = $"a {TypingNames.TypeOf(parameter.Stars)} {role}";
                Enter(OpenForTypes(key, ScopeKind.Function, parameter.Name, place), () => Visit(type));
            }
        }
    }

    private Scope OpenForTypes(object node, ScopeKind kind, string name, string place)
    {
        Scope scope = Open(node, kind, name, _scope.ClassName);
        scope.TypeContext = place;
        if (_scope.Frame.Kind != ScopeKind.Class)
            return scope;
        scope.VisibleClass = _scope.Frame;
        if (kind == ScopeKind.Function)
            scope.Use(NameResolver.Namespace, NameUse.Parameter);
        return scope;
    }

    /// <summary>The value is compiled as a function, because an alias can refer to itself or to later names.</summary>
    private void VisitTypeAlias(Statement.TypeAlias alias)
    {
        Bind(alias.Name);
        _topLevel.Imports.Add(TypingNames.Import);
        Scope outer = _scope;
        OpenTypeParameters(alias.TypeParameters);
        Enter(OpenForTypes(alias, ScopeKind.Function, alias.Name.Id, "a type alias"), () => Visit(alias.Value));
        _scope = outer;
    }

    /// <summary>Annotations are evaluated on first access, by a separate function.</summary>
    private void VisitTypes(Signature signature)
    {
        if (!signature.HasTypes)
            return;
        Scope types = Open(signature, ScopeKind.Function, "__annotate__", _scope.ClassName);
        Enter(types, () =>
        {
            foreach (Parameter parameter in signature.Parameters)
                Visit(parameter.Annotation);
            Visit(signature.Returns);
        });
        if (_scope.Frame.Kind != ScopeKind.Class)
            return;
        // A function cannot see its class's names, such as an inner class, so this one receives them as parameter
        // defaults.
        foreach (
            string name in types.Uses.Keys.Where(name => (_scope.Frame.UseOf(name) & NameUse.Bound) != 0).ToArray()
        )
            types.Use(name, NameUse.Parameter);
    }

    private void VisitClass(Statement.Class type)
    {
        Visit(type.Decorators);
        Bind(type.Name, type.Header, source: type);
        Scope outer = _scope;
        OpenTypeParameters(type.TypeParameters);
        if (type.TypeParameters is not null)
        {
            Bind(TypingNames.GenericBase, type.Header);
            Read(TypingNames.GenericBase);
        }
        foreach (Argument argument in type.Arguments)
        {
            Visit(argument.Value);
            NoteClass(argument.Value);
            if (argument.Kind == ArgumentKind.Positional)
                CheckBase(argument.Value, type);
        }
        CheckMetaclass(type);
        Enter(Open(type, ScopeKind.Class, type.Name, type.Name), () => Visit(type.Body));
        _scope = outer;
    }

    private void VisitDefaults(ImmutableArray<Parameter> parameters)
    {
        foreach (Parameter parameter in parameters)
            Visit(parameter.Default);
    }

    private void BindParameters(ImmutableArray<Parameter> parameters)
    {
        foreach (Parameter parameter in parameters)
        {
            string name = Mangle(parameter.Name);
            if (_scope.UseOf(name) != NameUse.None)
                errors.Add(parameter.Span, ErrorMessages.DuplicateParameter(parameter.Name));
            CheckAssignable(name, parameter.Span);
            _scope.Use(name, NameUse.Parameter);
            if (parameter.Kind is ParameterKind.Star or ParameterKind.DoubleStar)
                _scope.Use(name, parameter.Kind == ParameterKind.Star ? NameUse.Star : NameUse.DoubleStar);
            table.Bindings.Add(new FoundBinding(parameter.Name, _scope, parameter, parameter.Span));
            if (parameter.Kind is ParameterKind.PositionalOnly or ParameterKind.Positional or ParameterKind.Star)
                _scope.FirstParameter ??= parameter.Name;
        }
    }

    /// <summary>A private name grows by the name of its class, which the source has only once.</summary>
    private string Mangle(string name)
    {
        string mangled = _scope.Mangle(name);
        errors.Source.Spend((mangled.Length - name.Length) / 16);
        return mangled;
    }

    private Scope Open(object node, ScopeKind kind, string name, string? className)
    {
        Scope scope = table.Open(node, kind, name, _scope, className);
        errors.Source.Spend(4 + scope.QualifiedName.Length / 32);
        return scope;
    }

    private void Enter(Scope scope, Action visit)
    {
        Scope outer = _scope;
        int loops = _loops;
        Span? returned = _returned;
        _scope = scope;
        _loops = 0;
        _returned = null;
        visit();
        _scope = outer;
        _loops = loops;
        _returned = returned;
    }
}
