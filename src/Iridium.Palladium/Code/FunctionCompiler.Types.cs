using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>Annotations and type parameters.</summary>
internal sealed partial class FunctionCompiler
{
    private const string AllTypes = "__annotations__";

    /// <summary>Classes store variable annotations. Modules do so only if they access them.</summary>
    private bool StoresAnnotations =>
        _scope.Kind == ScopeKind.Class || _scope.Kind == ScopeKind.Module && _scope.UseOf(AllTypes) != NameUse.None;

    private void BuildAnnotations()
    {
        int types = Temporary();
        Emit(Opcode.Dict, types, types, d: 0);
        Store(AllTypes, types);
        _top = types;
    }

    /// <summary>Compiles annotations into a separate function that is evaluated on first access.</summary>
    private void AttachAnnotations(Signature signature, Span header, int function)
    {
        int types = Temporary();
        ImmutableArray<Parameter> ofClass =
        [
            .. from name in _module.Names[signature].Uses.Keys
            where (_module.Names[signature].UseOf(name) & NameUse.Parameter) != 0 && !_module.AnnotationsAreStrings
            select Passing(name, header),
        ];
        MakeFunction(signature, ofClass, types, documentation: null, compiler =>
        {
            int result = compiler.Temporary();
            compiler.Emit(Opcode.Dict, result, result, d: 0);
            foreach (Parameter parameter in signature.Parameters)
                compiler.AddType(result, parameter.Name, parameter.Annotation);
            compiler.AddType(result, "return", signature.Returns);
            compiler.Emit(Opcode.Return, result);
        });
        Emit(Opcode.Setattr, function, types, d: StringConstant("__annotate__"));
        _top = types;
    }

    private void AddType(int types, string name, Expression? type)
    {
        if (type is null)
            return;
        int key = Temporaries(2);
        LoadConstant(_scope.Mangle(name), key);
        EvaluateType(type, key + 1);
        Emit(Opcode.Dictset, types, key, key + 1);
        _top = key;
    }

    private void EvaluateType(Expression type, int target)
    {
        if (_module.AnnotationsAreStrings)
            LoadConstant(_module.Errors.Source.Text[type.Span.Start..type.Span.End], target);
        else
            EvaluateUnpacked(type, target);
    }

    /// <summary><c>*Ts</c> evaluates to the only item of <c>Ts</c>.</summary>
    private void EvaluateUnpacked(Expression type, int target)
    {
        if (type is Expression.Starred starred)
        {
            Evaluate(starred.Value, target);
            Emit(Opcode.Unpack, target, target, d: 1);
        }
        else
            Evaluate(type, target);
    }

    /// <summary>Creates the type parameters.</summary>
    /// <returns>The scope to restore afterwards.</returns>
    private Scope EnterTypeParameters(TypeParameterList? parameters)
    {
        if (parameters is null)
            return _scope;
        Scope outer = EnterInline(_module.Names[parameters]);
        foreach (TypeParameter parameter in parameters.Items)
        {
            At(parameter.Span);
            int type = ImportTyping(TypingNames.TypeOf(parameter.Stars));
            LoadConstant(parameter.Name, Temporary());
            if (parameter.Stars != 1)
                LoadConstant(true, Temporary());
            int names = parameter.Stars != 1 ? Image.Constant(new TupleObject("infer_variance")) : -1;
            Emit(Opcode.Callv, type, parameter.Stars != 1 ? 2 : 1, 0, names);
            Store(parameter.Name, type);
            AttachLazily(type, parameter.Bound is Expression.Tuple ? "__constraints__" : "__bound__", parameter.Bound);
            AttachLazily(type, "__default__", parameter.Default);
            _top = type;
        }
        return outer;
    }

    /// <summary>
    /// A bound or default can refer to later names, so it is compiled into a function that is evaluated on first
    /// access.
    /// </summary>
    private void AttachLazily(int variable, string attribute, Expression? type)
    {
        if (type is null)
            return;
        int callee = Temporaries(4);
        Emit(Opcode.Method, callee, variable, d: StringConstant("_evaluate_later"));
        LoadConstant(attribute, callee + 2);
        object key = _module.Names.LazyTypes[type];
        MakeFunction(key, NamespaceIfInClass(type.Span), callee + 3, documentation: null, compiler =>
        {
            int result = compiler.Temporary();
            compiler.EvaluateUnpacked(type, result);
            compiler.Emit(Opcode.Return, result);
        });
        Emit(Opcode.Callv, callee, 2, 1, -1);
    }

    /// <summary>With the namespace in its first register, a function resolves names as the class body does.</summary>
    private ImmutableArray<Parameter> NamespaceIfInClass(Span span) =>
        _frame.Kind == ScopeKind.Class ? [Passing(NamespaceParameter, span)] : [];

    /// <summary>Returns the parameter <c>name=name</c>.</summary>
    private static Parameter Passing(string name, Span span) =>
        new(ParameterKind.Positional, name, null, new Expression.Name(name, span), span);

    /// <summary>Stores the type parameters of a function or class in <c>__type_params__</c>.</summary>
    private void KeepTypeParameters(TypeParameterList? parameters, int target)
    {
        if (parameters is null)
            return;
        int value = Temporary();
        Evaluate(new Expression.Tuple(NamesOf(parameters), parameters.Items[0].Span), value);
        Emit(Opcode.Setattr, target, value, d: StringConstant("__type_params__"));
        _top = value;
    }

    private static ImmutableArray<Expression> NamesOf(TypeParameterList? parameters) =>
        [.. (parameters?.Items ?? []).Select(item => new Expression.Name(item.Name, item.Span))];

    private int ImportTyping(string name)
    {
        int register = Temporary();
        Emit(Opcode.Import, register, d: StringConstant(TypingNames.Module));
        Emit(Opcode.Importfrom, register, register, d: StringConstant(name));
        return register;
    }

    /// <summary><c>class Box[T](Base)</c> means <c>class Box(Base, Generic[T])</c>.</summary>
    private ImmutableArray<Argument> AddGenericBase(Statement.Class type, ImmutableArray<Argument> arguments)
    {
        int generic = ImportTyping(TypingNames.Generic);
        Evaluate(new Expression.Tuple(NamesOf(type.TypeParameters), type.Header), Temporary());
        Emit(Opcode.Callv, generic, 1, 0, -1);
        Store(TypingNames.GenericBase, generic);
        _top = generic;
        int bases = arguments.Count(item => !item.IsNamed);
        return arguments.Insert(bases, Argument.Positional(new Expression.Name(TypingNames.GenericBase, type.Header)));
    }

    private void Write(Statement.TypeAlias alias)
    {
        At(alias.Span);
        Scope outer = EnterTypeParameters(alias.TypeParameters);
        int callee = ImportTyping(TypingNames.Alias);
        LoadConstant(alias.Name.Id, Temporary());
        MakeFunction(alias, NamespaceIfInClass(alias.Span), Temporary(), documentation: null, compiler =>
            compiler.Return(alias.Value)
        );
        Evaluate(new Expression.Tuple(NamesOf(alias.TypeParameters), alias.Span), Temporary());
        Emit(Opcode.Callv, callee, 3, 0, Image.Constant(new TupleObject("type_params")));
        _scope = outer;
        Store(alias.Name.Id, callee);
    }
}
