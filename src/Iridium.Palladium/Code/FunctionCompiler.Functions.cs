using System.Collections.Immutable;
using System.Text;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>The definitions and frames of functions, lambdas and classes.</summary>
internal sealed partial class FunctionCompiler
{
    private const string NamespaceParameter = NameResolver.Namespace;

    /// <summary>Compiles a module's top-level code.</summary>
    /// <returns>The index of its function.</returns>
    public static int WriteModule(ModuleContext module, ImmutableArray<Statement> body)
    {
        FunctionBuilder code = module.Image.NewFunction();
        var compiler = new FunctionCompiler(module, code, module.Names.Module);
        FunctionCode frame = module.Names.FindsGlobalsByName
            ? compiler.NewCode(ValueMachine.GlobalsVariable, ValueMachine.LocalsVariable)
            : compiler.NewCode() with
            {
                Documentation = module.Module.Signatures is { } all ? compiler.StringConstant(all) : -1,
            };
        compiler.WriteFunction(frame, () =>
        {
            if (DocstringOf(body) is { } documentation)
                compiler.StoreConstant("__doc__", documentation);
            if (compiler.StoresAnnotations)
                compiler.BuildAnnotations();
            compiler.Write(body);
            compiler.FinishAccumulators();
            compiler.ReturnNone();
        });
        module.CompilePending();
        return code.Number;
    }

    /// <summary>Compiles the functions in one prelude file. They exist without a <c>def</c> being executed.</summary>
    public static void WritePrelude(ModuleContext module)
    {
        foreach (Statement.Function function in module.Module.Tree.Body.OfType<Statement.Function>())
        {
            FunctionBuilder code = module.Image.NewFunction();
            module.Image.AddPrelude(function.Name, code.Number);
            var compiler = new FunctionCompiler(module, code, module.Names[function]);
            ImmutableArray<Parameter> parameters = function.Signature.Parameters;
            ImmutableArray<Expression> defaults = [.. parameters.Select(one => one.Default).OfType<Expression>()];
            Constants.TryEvaluate(new Expression.Tuple(defaults, function.Header), out Value constant);
            FunctionCode frame = compiler.NewCode(parameters) with
            {
                Defaults = defaults.IsEmpty ? -1 : module.Image.Constant(constant),
            };
            compiler.WriteFunction(frame, () =>
            {
                compiler.Write(function.Body);
                compiler.ReturnNone();
            });
        }
        module.CompilePending();
    }

    public static string? DocstringOf(ImmutableArray<Statement> body) =>
        body is [Statement.Evaluation { Value: Expression.Constant { Value: string text } }, ..]
            ? WithoutIndent(text)
            : null;

    /// <summary>Since Python 3.13, a docstring is dedented and its tabs are expanded.</summary>
    private static string WithoutIndent(string text)
    {
        string[] lines = Array.ConvertAll(text.Split('\n'), WithoutTabs);
        int common = int.MaxValue;
        foreach (string line in lines.AsSpan(1))
            if (line.AsSpan().IndexOfAnyExcept(' ') is >= 0 and var indent)
                common = Math.Min(common, indent);
        if (common == int.MaxValue)
            common = 0;
        lines[0] = lines[0].TrimStart(' ');
        foreach (ref string line in lines.AsSpan(1))
            line = line[Math.Min(common, line.Length)..];
        return string.Join('\n', lines);
    }

    private static string WithoutTabs(string line)
    {
        var expanded = new StringBuilder();
        foreach (char letter in line)
        {
            if (letter == '\t')
                expanded.Append(' ', 8 - expanded.Length % 8);
            else
                expanded.Append(letter);
        }
        return expanded.ToString();
    }

    private void ReturnNone()
    {
        int result = Temporary();
        LoadNone(result);
        Emit(Opcode.Return, result);
        _top = result;
    }

    private void Return(Expression result) => Emit(Opcode.Return, Operand(result));

    /// <summary>Assigns registers to variables, emits the body and completes the function.</summary>
    private void WriteFunction(FunctionCode frame, Action writeBody)
    {
        foreach (string parameter in frame.Parameters)
        {
            if (_frame.Variables.TryGetValue(parameter, out Variable? variable))
                AddVariable(variable, bound: true);
            else
                Temporary();
        }
        foreach (Variable variable in _frame.Captured)
            AddVariable(variable, bound: true);
        foreach (Variable variable in _frame.Variables.Values)
        {
            if (!_registers.ContainsKey(variable) && (variable.IsCell || _frame.HasVariables))
                AddVariable(variable, bound: false);
        }
        _firstTemporary = _top;
        foreach (Variable variable in _frame.Variables.Values)
        {
            if (variable.IsCell)
                Emit(Opcode.Cell, _registers[variable]);
        }
        writeBody();

        // The first call analyzes liveness, with a pass over the whole function for each level of loops.
        _module.Errors.Source.Spend((long)_code.Length * _maxLoops / 32);
        _code.Finish(frame with { Registers = _maxRegisters, Variables = NamedRegisters() });
    }

    private void AddVariable(Variable variable, bool bound)
    {
        int register = Temporary();
        _registers[variable] = register;
        if (bound && !variable.IsCell)
            Bind(register, variable.Name);
    }

    /// <summary>Describes this function, as far as that is known before its code is generated.</summary>
    private FunctionCode NewCode(params ReadOnlySpan<string> positional)
    {
        FunctionKind kind = _frame.Kind switch
        {
            ScopeKind.Class => FunctionKind.ClassBody,
            ScopeKind.Module => FunctionKind.Module,
            _ => FunctionKind.Plain,
        };
        if (_frame.IsGenerator)
            kind |= FunctionKind.Generator;
        if (_frame.IsAsync)
            kind |= FunctionKind.Coroutine;
        return new FunctionCode
        {
            Name = _frame.Name,
            QualifiedName = _frame.QualifiedName,
            Module = _module.Number,
            Kind = kind,
            Registers = 0,
            Parameters = [.. positional],
            Positional = positional.Length,
        };
    }

    /// <remarks>Not LINQ: over value types it cannot be precompiled, and every new process would wait for it.</remarks>
    private ImmutableArray<(string, byte)> NamedRegisters()
    {
        var names = new string?[_firstTemporary];
        foreach ((Variable variable, int register) in _registers)
            if (register < names.Length)
                names[register] = variable.Name;
        ImmutableArray<(string, byte)>.Builder named = ImmutableArray.CreateBuilder<(string, byte)>(names.Length);
        for (int register = 0; register < names.Length; register++)
            if (names[register] is { } name)
                named.Add((name, (byte)register));
        return named.DrainToImmutable();
    }

    private FunctionCode NewCode(ImmutableArray<Parameter> parameters)
    {
        int Count(ParameterKind kind) => parameters.Count(parameter => parameter.Kind == kind);
        return NewCode() with
        {
            Parameters = [.. parameters.Select(parameter => _frame.Mangle(parameter.Name))],
            PositionalOnly = Count(ParameterKind.PositionalOnly),
            Positional = Count(ParameterKind.PositionalOnly) + Count(ParameterKind.Positional),
            TakesRest = Count(ParameterKind.Star) > 0,
            TakesKeywords = Count(ParameterKind.DoubleStar) > 0,
        };
    }

    /// <summary>Queues a nested function, which captures cells from this frame's registers.</summary>
    private void WriteLater(FunctionCompiler nested, FunctionCode frame, Action writeBody)
    {
        frame = frame with { Captures = [.. nested._frame.Captured.Select(variable => (byte)_registers[variable])] };
        _module.Pending.Enqueue(() => nested.WriteFunction(frame, writeBody));
    }

    private void EvaluateLambda(Expression.Lambda lambda, int target) =>
        MakeFunction(lambda, lambda.Parameters, target, documentation: null, compiler => compiler.Return(lambda.Body));

    /// <summary>Emits the creation of a function and its defaults. The body is compiled later.</summary>
    private void MakeFunction(
        object node,
        ImmutableArray<Parameter> parameters,
        int target,
        string? documentation,
        Action<FunctionCompiler> writeBody
    )
    {
        Scope scope = _module.Names[node];
        int top = _top;
        (int defaults, int keywordDefaults) = EvaluateDefaults(parameters, scope);
        FunctionBuilder code = Image.NewFunction();
        Emit(Opcode.Function, target, defaults, keywordDefaults, code.Number);
        _top = top;
        var compiler = new FunctionCompiler(_module, code, scope);
        int docstring = documentation is null ? -1 : StringConstant(documentation);
        WriteLater(compiler, compiler.NewCode(parameters) with { Documentation = docstring }, () =>
            writeBody(compiler)
        );
    }

    /// <returns>The registers with the tuple of positional defaults and the dict of keyword-only defaults.</returns>
    private (int Positional, int Keywords) EvaluateDefaults(ImmutableArray<Parameter> parameters, Scope scope)
    {
        IEnumerable<Parameter> optional = parameters.Where(item => item.Default is not null);
        Parameter[] positional = [.. optional.Where(item => item.Kind != ParameterKind.KeywordOnly)];
        Parameter[] named = [.. optional.Where(item => item.Kind == ParameterKind.KeywordOnly)];
        int defaults = NoRegister;
        int keywordDefaults = NoRegister;
        if (positional.Length > 0)
        {
            defaults = Temporary();
            var items = new Expression.Tuple([.. positional.Select(item => item.Default!)], positional[0].Span);
            Evaluate(items, defaults);
        }
        if (named.Length > 0)
        {
            keywordDefaults = Temporary();
            Expression Key(Parameter item) => new Expression.Constant(scope.Mangle(item.Name), item.Span);
            Evaluate(
                new Expression.Dict([.. named.Select(item => new DictItem(Key(item), item.Default!))], named[0].Span),
                keywordDefaults
            );
        }
        return (defaults, keywordDefaults);
    }

    private void Write(Statement.Function function)
    {
        int result = EvaluateDecorators(function.Decorators);
        At(function.Header);
        Scope outer = EnterTypeParameters(function.TypeParameters);
        MakeFunction(function, function.Signature.Parameters, result, DocstringOf(function.Body), compiler =>
        {
            compiler.At(function.Header);
            compiler.Write(function.Body);
            compiler.ReturnNone();
        });
        if (function.Signature.HasTypes)
            AttachAnnotations(function.Signature, function.Header, result);
        KeepTypeParameters(function.TypeParameters, result);
        _scope = outer;
        CallDecorators(function.Decorators, result);
        At(function.Header);
        Store(function.Name, result);
        _top = result - function.Decorators.Length;
    }

    /// <summary>Evaluates decorators from top to bottom into the registers below the decorated object.</summary>
    /// <returns>The register for the decorated object.</returns>
    private int EvaluateDecorators(ImmutableArray<Expression> decorators)
    {
        foreach (Expression decorator in decorators)
            Evaluate(decorator, Temporary());
        return Temporary();
    }

    /// <summary>
    /// Applies decorators from bottom to top. Each result lands in the next decorator's argument register.
    /// </summary>
    private void CallDecorators(ImmutableArray<Expression> decorators, int result)
    {
        for (int i = decorators.Length - 1; i >= 0; i--)
        {
            At(decorators[i].Span);
            int callee = result - (decorators.Length - i);
            Emit(Opcode.Callv, callee, 1, 0, -1);
        }
        if (decorators.Length > 0)
            Move(result, result - decorators.Length);
    }

    private void Write(Statement.Class type)
    {
        int result = EvaluateDecorators(type.Decorators);
        At(type.Header);
        Scope outer = EnterTypeParameters(type.TypeParameters);
        ImmutableArray<Argument> arguments = type.Arguments;
        if (type.TypeParameters is not null)
            arguments = AddGenericBase(type, arguments);
        int callee = _top;
        Emit(Opcode.Prelude, Temporary(), d: StringConstant("__build_class__"));
        Scope scope = _module.Names[type];
        FunctionBuilder code = Image.NewFunction();
        Emit(Opcode.Function, Temporary(), NoRegister, NoRegister, code.Number);
        LoadConstant(type.Name, Temporary());
        bool plain = arguments.All(item => !item.IsUnpacked);
        if (plain)
        {
            int names = EvaluateArguments(arguments);
            At(type.Header);
            Emit(Opcode.Callv, callee, arguments.Length + 2, 0, names);
        }
        else
            BuildClassUnpacked(type, arguments, callee);
        KeepTypeParameters(type.TypeParameters, callee);
        _scope = outer;
        Move(result, callee);
        CallDecorators(type.Decorators, result);
        At(type.Header);
        Store(type.Name, result);
        _top = result - type.Decorators.Length;
        var compiler = new FunctionCompiler(_module, code, scope);
        WriteLater(compiler, compiler.NewCode(NamespaceParameter), () => compiler.WriteClassBody(type));
    }

    /// <summary><c>class A(*bases, **options)</c>.</summary>
    private void BuildClassUnpacked(Statement.Class type, ImmutableArray<Argument> arguments, int callee)
    {
        int body = Temporaries(2);
        Move(body, callee + 1);
        Move(body + 1, callee + 2);
        Emit(Opcode.List, callee + 1, body, d: 2);
        _top = callee + 3;
        AddUnpacked([.. arguments.Where(argument => !argument.IsNamed)], callee + 1);
        CollectKeywords([.. arguments.Where(argument => argument.IsNamed)], callee + 2);
        At(type.Header);
        Emit(Opcode.Callx, callee);
    }

    private void WriteClassBody(Statement.Class type)
    {
        int value = Temporary();
        LoadGlobal("__name__", value);
        if (_module.AccumulatesGlobals)
            Emit(Opcode.Check, value, d: StringConstant("__name__"));
        Store("__module__", value);
        LoadConstant(_frame.QualifiedName, value);
        Store("__qualname__", value);
        Span opening = type.Decorators is [var first, ..] ? first.Span : type.Header;
        StoreDetail("__firstlineno__", _module.Errors.Source.LineOf(opening.Start));
        if (DocstringOf(type.Body) is { } documentation)
        {
            LoadConstant(documentation, value);
            Store("__doc__", value);
        }
        if (type.Body.Any(IsOrHasAnnotation))
            BuildAnnotations();
        _top = value;
        Write(type.Body);
        StoreDetail("__static_attributes__", new TupleObject([.. _frame.StaticAttributes.Select(name => (Value)name)]));
        if (_frame.Variables[NameResolver.ClassCell] is { IsCell: true } cell)
            Emit(Opcode.Setname, _registers[cell], d: StringConstant("__classcell__"));
        ReturnNone();
    }

    /// <summary>Library classes omit these details, which would otherwise be in every snapshot.</summary>
    private void StoreDetail(string name, Value constant)
    {
        if (!_module.Module.IsLibrary)
            StoreConstant(name, constant);
    }

    private void StoreConstant(string name, Value constant)
    {
        int value = Temporary();
        LoadConstant(constant, value);
        Store(name, value);
        _top = value;
    }

    private static bool IsOrHasAnnotation(Statement statement) =>
        statement is Statement.Annotation { IsSimple: true } || statement.Nested().Any(IsOrHasAnnotation);
}
