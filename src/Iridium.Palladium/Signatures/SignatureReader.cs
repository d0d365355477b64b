using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Iridium.Palladium.Analysis;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Signatures;

/// <summary>
/// Reads the signatures of a program's functions, and the classes that their type hints name, from its syntax trees.
/// </summary>
internal sealed partial class SignatureReader
{
    // The source is untrusted: aliases can be cyclic or expand exponentially. A hint beyond these limits accepts
    // anything.
    private const int MaxDepth = 32;
    private const int MaxSteps = 200_000;
    private const int CharactersPerStep = 16;

    /// <summary>
    /// A generic class can refer to itself with ever longer arguments. Beyond this, they accept anything.
    /// </summary>
    private const int MaxSpecializations = 1000;

    private readonly Dictionary<string, Lazy<ModuleNames>> _modules = [];
    private readonly Dictionary<Statement.Class, List<Specialization>> _classes = new(
        ReferenceEqualityComparer.Instance
    );
    private readonly Queue<Action> _unfinished = [];
    private readonly ModuleNames? _main;
    private int _steps;
    private int _specializations;

    /// <summary>What the type parameters of the class or alias that is being read stand for.</summary>
    private Dictionary<string, TypeHint> _bindings = [];

    /// <summary>A class with one list of type arguments, which is empty if it has none.</summary>
    /// <param name="Hint">Null for a class that cannot be created from JSON.</param>
    private sealed record Specialization(ImmutableArray<TypeHint> Arguments, ClassHint? Hint);

    /// <summary>A class or one of its bases, with what its type parameters stand for.</summary>
    private sealed record Ancestor(ModuleNames Module, Statement.Class Type, Dictionary<string, TypeHint> Bindings);

    /// <param name="modules">The program's own modules, the main module first.</param>
    public SignatureReader(ImmutableArray<ModuleCode> modules)
    {
        foreach (ModuleCode module in modules)
            _modules[module.Name] = new(() => new ModuleNames(module));
        _main = modules.IsEmpty ? null : _modules[modules[0].Name].Value;
    }

    public string? Documentation => _main is null ? null : DocstringOf(_main.Body);

    /// <summary>The classes that <see cref="ReadFunctions"/> met.</summary>
    public IEnumerable<ClassHint> Classes =>
        _classes.Values.SelectMany(all => all, (_, one) => one.Hint).OfType<ClassHint>();

    public ImmutableArray<FunctionSignature> ReadFunctions()
    {
        if (_main is null)
            return [];
        ImmutableArray<FunctionSignature> functions =
        [
            .. from function in _main.Body.OfType<Statement.Function>()
            where
                !function.Name.StartsWith('_')
                && !VersionFacts.IsMigration(_main, function)
                && _main.Symbols[function.Name] is Symbol.Defined last
                && ReferenceEquals(last.Statement, function)
            select ReadFunction(_main, function),
        ];
        while (_unfinished.TryDequeue(out Action? finish))
            finish();
        return functions;
    }

    private FunctionSignature ReadFunction(ModuleNames module, Statement.Function function)
    {
        string header = WhiteSpace()
            .Replace(module.Text[function.Header.Start..function.Header.End], " ")
            .TrimEnd(':', ' ');
        return new FunctionSignature(
            function.Name,
            header[(header.IndexOf("def ", StringComparison.Ordinal) is >= 0 and var def ? def + 4 : 0)..],
            DocstringOf(function.Body),
            [
                .. function.Signature.Parameters.Select(one =>
                    FieldOf(one.Name, Read(module, one.Annotation, 0), one.Default, one.Kind)
                ),
            ],
            Read(module, function.Signature.Returns, 0),
            !function.Decorators.IsEmpty
        );
    }

    private static Field FieldOf(
        string name,
        TypeHint type,
        Expression? value,
        ParameterKind kind = ParameterKind.Positional
    )
    {
        // `limit: int = None` is common, and means that None is allowed.
        if (value is Expression.Constant { Value: null })
            type = UnionOf([type, TypeHint.None]);
        bool isRequired = value is null && kind is not (ParameterKind.Star or ParameterKind.DoubleStar);
        return new Field(name, type, isRequired, kind)
        {
            Default = TryGetConstant(value, out object? constant) ? constant : null,
        };
    }

    private bool IsExhausted(int depth)
    {
        if (depth > MaxDepth)
            return true;
        _steps++;
        return _steps > MaxSteps;
    }

    /// <summary>Counts a string that is parsed or written again for each use of its alias or base class.</summary>
    /// <returns>Whether the steps suffice.</returns>
    private bool TryCount(object? constant)
    {
        if (constant is not string text)
            return true;
        if (_steps <= MaxSteps)
            _steps += text.Length / CharactersPerStep;
        return _steps <= MaxSteps;
    }

    private TypeHint Read(ModuleNames module, Expression? hint, int depth)
    {
        if (IsExhausted(depth))
            return TypeHint.Any;
        depth++;
        return hint switch
        {
            Expression.Constant { Value: null } => TypeHint.None,
            Expression.Name name when _bindings.TryGetValue(name.Id, out TypeHint? bound) => CountUse(bound, depth),
            Expression.Constant { Value: string { Length: < 1000 } text } => TryCount(text)
                ? Read(module, ParseQuoted(text), depth)
                : TypeHint.Any,
            Expression.Binary(var left, "|", var right, _) => UnionOf([
                Read(module, left, depth),
                Read(module, right, depth),
            ]),
            Expression.Subscript(var head, _, _) => Read(
                module,
                Resolve(module, head, depth),
                ArgumentsOf(hint),
                depth
            ),
            _ => Read(module, Resolve(module, hint, depth), [], depth),
        };
    }

    private static Expression? ParseQuoted(string text) =>
        Parser.Parse(new ErrorList(new SourceText(text.Trim(), ""))).Body is [Statement.Evaluation only]
            ? only.Value
            : null;

    private TypeHint Read(ModuleNames module, Symbol? symbol, ImmutableArray<Expression> arguments, int depth)
    {
        return symbol switch
        {
            Symbol.Imported(var path) when TypeHint.Scalars.GetValueOrDefault(path) is { } scalar => scalar,
            Symbol.Imported(var path) => ReadGeneric(module, TypingName(path), arguments, depth),
            Symbol.Defined(var owner, Statement.Class type) => ReadClass(owner, type, All(), depth) is { } found
                ? new TypeHint.Class(found)
                : TypeHint.Any,
            Symbol.Defined(var owner, Statement.TypeAlias alias) => Alias(owner, alias.Value, alias.TypeParameters),
            Symbol.Defined(var owner, Statement.Annotation alias) => Alias(owner, alias.Value),
            Symbol.Defined(
                var owner,
                Statement.Assignment { Value: Expression.Call { Arguments: [_, var wrapped] } call }
            ) when NameOf(owner, call.Function, depth) == "NewType" => Read(owner, wrapped.Value, depth),
            Symbol.Defined(var owner, Statement.Assignment alias) => Alias(owner, alias.Value),
            _ => TypeHint.Any,
        };

        TypeHint Alias(ModuleNames owner, Expression? value, TypeParameterList? parameters = null) =>
            With(Bind(owner, parameters, value is null ? [] : [value], All(), depth), () => Read(owner, value, depth));

        ImmutableArray<TypeHint> All() => ReadAll(module, arguments, depth);
    }

    private ImmutableArray<TypeHint> ReadAll(ModuleNames module, ImmutableArray<Expression> hints, int depth) =>
        [.. hints.Select(hint => Read(module, hint, depth))];

    private T With<T>(Dictionary<string, TypeHint> bindings, Func<T> read)
    {
        Dictionary<string, TypeHint> outer = _bindings;
        _bindings = bindings;
        T result = read();
        _bindings = outer;
        return result;
    }

    /// <summary>
    /// Pairs type parameters with their arguments. Without a list of parameters, they are the type variables that some
    /// expressions mention, in that order.
    /// </summary>
    private Dictionary<string, TypeHint> Bind(
        ModuleNames module,
        TypeParameterList? parameters,
        IEnumerable<Expression> mentioning,
        ImmutableArray<TypeHint> arguments,
        int depth
    )
    {
        Dictionary<string, TypeHint> bindings = [];
        IEnumerable<string> names = parameters?.Items.Select(parameter => parameter.Name)
            ?? (arguments.IsEmpty ? [] : mentioning.SelectMany(hint => TypeVariablesIn(module, hint, depth)));
        foreach (string name in names.TakeWhile(_ => !IsExhausted(0)))
            bindings.TryAdd(name, arguments.ElementAtOrDefault(bindings.Count) ?? TypeHint.Any);
        return bindings;
    }

    private IEnumerable<string> TypeVariablesIn(ModuleNames module, Expression hint, int depth)
    {
        if (IsExhausted(depth))
            return [];
        depth++;
        return hint switch
        {
            Expression.Subscript generic => TypeVariablesIn(module, generic.Index, depth),
            Expression.Tuple tuple => tuple.Items.SelectMany(item => TypeVariablesIn(module, item, depth)),
            Expression.Binary(var left, "|", var right, _) => TypeVariablesIn(module, left, depth)
                .Concat(TypeVariablesIn(module, right, depth)),
            Expression.Name name
                when Resolve(module, name, depth) is Symbol.Defined(var owner, Statement.Assignment definition)
                    && NameOf(owner, definition.Value, depth) == "TypeVar" => [name.Id],
            _ => [],
        };
    }

    /// <summary>
    /// Counts a type argument for each of its uses, because each is converted and written on its own.
    /// </summary>
    private TypeHint CountUse(TypeHint hint, int depth)
    {
        return Fits(hint, depth) ? hint : TypeHint.Any;

        bool Fits(TypeHint part, int level) =>
            !IsExhausted(level)
            && (part is not TypeHint.Literal literal || literal.Values.All(value => !IsExhausted(0) && TryCount(value)))
            && PartsOf(part).All(inner => Fits(inner, level + 1));
    }

    private static ImmutableArray<TypeHint> PartsOf(TypeHint hint) =>
        hint switch
        {
            TypeHint.Collection collection => [collection.Item],
            TypeHint.Mapping mapping => [mapping.Key, mapping.Value],
            TypeHint.Tuple tuple => tuple.Items,
            TypeHint.Union union => union.Options,
            _ => [],
        };

    private bool AreSame(ImmutableArray<TypeHint> left, ImmutableArray<TypeHint> right) =>
        left.Length == right.Length && left.Zip(right).All(pair => AreSame(pair.First, pair.Second));

    private bool AreSame(TypeHint left, TypeHint right) =>
        !IsExhausted(0)
        && (left, right) switch
        {
            (TypeHint.Literal one, TypeHint.Literal other) => one.Values.SequenceEqual(other.Values),
            (TypeHint.Collection one, TypeHint.Collection other) when one.Type != other.Type => false,
            (TypeHint.Scalar or TypeHint.Class, _) => left == right,
            _ => left.GetType() == right.GetType() && AreSame(PartsOf(left), PartsOf(right)),
        };

    private TypeHint ReadGeneric(ModuleNames module, string name, ImmutableArray<Expression> arguments, int depth)
    {
        TypeHint At(int index) => Read(module, arguments.ElementAtOrDefault(index), depth);
        ImmutableArray<TypeHint> All() => ReadAll(module, arguments, depth);
        return name switch
        {
            "list" or "List" or "Sequence" or "MutableSequence" or "Iterator" or "Generator" => new TypeHint.Collection(
                "list",
                At(0)
            ),
            "Iterable" or "Collection" when !arguments.IsEmpty => new TypeHint.Collection("list", At(0)),
            "set" or "Set" or "AbstractSet" or "MutableSet" => new TypeHint.Collection("set", At(0)),
            "frozenset" or "FrozenSet" => new TypeHint.Collection("frozenset", At(0)),
            "tuple" or "Tuple" => arguments is [] or [_, Expression.Constant { Value: Ellipsis }]
                ? new TypeHint.Collection("tuple", At(0))
                : new TypeHint.Tuple(All()),
            "dict" or "Dict" or "Mapping" or "MutableMapping" => new TypeHint.Mapping(At(0), At(1)),
            "Optional" => UnionOf([At(0), TypeHint.None]),
            "Union" when !arguments.IsEmpty => UnionOf(All()),
            "Annotated" or "Final" or "Required" or "NotRequired" or "ReadOnly" or "dataclasses.InitVar" => At(0),
            "Literal" => LiteralOf(arguments),
            _ => TypeHint.Any,
        };
    }

    private static TypeHint UnionOf(ImmutableArray<TypeHint> options)
    {
        options =
        [
            .. options.SelectMany(option => option is TypeHint.Union inner ? inner.Options : [option]).Distinct(),
        ];
        return options.Contains(TypeHint.Any) ? TypeHint.Any
            : options is [var only] ? only
            : new TypeHint.Union(options);
    }

    private TypeHint LiteralOf(IReadOnlyList<Expression> expressions)
    {
        var values = new object?[expressions.Count];
        for (int index = 0; index < values.Length; index++)
            if (IsExhausted(0) || !TryGetConstant(expressions[index], out values[index]) || !TryCount(values[index]))
                return TypeHint.Any;
        return values.Length == 0 ? TypeHint.Any : new TypeHint.Literal([.. values]);
    }

    private static bool TryGetConstant(Expression? expression, out object? value)
    {
        (bool isConstant, value) = expression switch
        {
            Expression.Constant { Value: null or string or long or bool } constant => (true, constant.Value),
            Expression.Constant { Value: double number } when double.IsFinite(number) => (true, number),
            Expression.Unary("-", Expression.Constant { Value: long number }, _) => (true, -number),
            _ => (false, (object?)null),
        };
        return isConstant;
    }

    private Symbol? Resolve(ModuleNames module, Expression? name, int depth)
    {
        if (IsExhausted(depth))
            return null;
        depth++;
        return name switch
        {
            Expression.Name simple => Find(module, simple.Id, depth) ?? new Symbol.Imported(simple.Id),
            Expression.Attribute dotted when Resolve(module, dotted.Value, depth) is Symbol.Imported owner => Follow(
                $"{owner.Path}.{dotted.Id}",
                depth
            ),
            _ => null,
        };
    }

    private Symbol? Find(ModuleNames module, string name, int depth)
    {
        if (IsExhausted(depth))
            return null;
        depth++;
        if (module.Symbols.TryGetValue(name, out Symbol? symbol))
            return symbol is Symbol.Imported imported ? Follow(imported.Path, depth) : symbol;
        foreach (string other in module.StarImports)
        {
            if (IsExhausted(depth))
                return null;
            if (TypeHint.Scalars.ContainsKey($"{other}.{name}"))
                return new Symbol.Imported($"{other}.{name}");
            if (_modules.TryGetValue(other, out Lazy<ModuleNames>? own) && Find(own.Value, name, depth) is { } found)
                return found;
        }
        return null;
    }

    /// <summary>Follows an imported name into the program's own modules.</summary>
    private Symbol Follow(string path, int depth) =>
        !_modules.ContainsKey(path)
        && path.LastIndexOf('.') is > 0 and var dot
        && _modules.TryGetValue(path[..dot], out Lazy<ModuleNames>? owner)
        && Find(owner.Value, path[(dot + 1)..], depth) is { } found
            ? found
            : new Symbol.Imported(path);

    private string? NameOf(ModuleNames module, Expression expression, int depth) =>
        Resolve(module, HeadOf(expression), depth) is Symbol.Imported imported ? TypingName(imported.Path) : null;

    private static Expression HeadOf(Expression expression) =>
        expression switch
        {
            Expression.Call call => call.Function,
            Expression.Subscript generic => generic.Value,
            _ => expression,
        };

    private static string TypingName(string path) => TypingModule().Replace(path, "");

    private static string? DocstringOf(ImmutableArray<Statement> body) => FunctionCompiler.DocstringOf(body)?.Trim();

    /// <returns>Null for a class that cannot be created from JSON.</returns>
    private ClassHint? ReadClass(
        ModuleNames module,
        Statement.Class type,
        ImmutableArray<TypeHint> arguments,
        int depth
    )
    {
        if (_specializations >= MaxSpecializations)
            arguments = [];
        List<Specialization> known = _classes.GetOrAdd(type, _ => []);
        if (known.Find(one => AreSame(one.Arguments, arguments)) is { } found)
            return found.Hint;
        HashSet<string?> bases = [];
        CollectBases(module, type, arguments: null, [], bases, depth);
        _specializations += arguments.IsEmpty ? 0 : 1;
        bool isEnum = bases.Any(name =>
            name is "enum.Enum" or "enum.IntEnum" or "enum.StrEnum" or "enum.Flag" or "enum.IntFlag"
        );
        ClassKind? kind =
            isEnum ? ClassKind.Enum
            : bases.Contains("TypedDict") ? ClassKind.TypedDict
            : bases.Contains("NamedTuple") ? ClassKind.NamedTuple
            : IsDataclass(module, type) ? ClassKind.Dataclass
            : null;
        ClassHint? hint = kind is null
            ? null
            : new ClassHint(module.Name, type.Name, kind.Value, DocstringOf(type.Body));
        known.Add(new Specialization(arguments, hint));
        if (hint is null)
            return null;
        TryCount(hint.Documentation);
        if (!isEnum)
        {
            // The arguments of a base can name the class itself, so they are read when it is known.
            _unfinished.Enqueue(() =>
            {
                List<Ancestor> lineage = [];
                CollectBases(module, type, arguments, lineage, [], 0);
                hint.Fields = ReadFields(lineage, hint.Kind);
            });
        }
        else if (!bases.Contains("enum.Flag") && !bases.Contains("enum.IntFlag"))
            hint.Values = ReadMembers(module, type, bases.Contains("enum.StrEnum"));
        return hint;
    }

    /// <param name="arguments">The type arguments of the class; null if no type arguments are to be read.</param>
    /// <param name="lineage">Receives the program's own base classes, then the class itself.</param>
    /// <param name="imported">Receives the names of the other base classes.</param>
    private void CollectBases(
        ModuleNames module,
        Statement.Class type,
        ImmutableArray<TypeHint>? arguments,
        List<Ancestor> lineage,
        HashSet<string?> imported,
        int depth
    )
    {
        _steps += type.Arguments.Length / 16;
        Expression[] parents =
        [
            .. type.Arguments.Where(one => one.Kind == ArgumentKind.Positional).Select(one => one.Value),
        ];
        // Generic[…] decides the order of the parameters.
        IEnumerable<Expression> mentioning = parents.OrderBy(parent => NameOf(module, parent, depth) != "Generic");
        Dictionary<string, TypeHint> bindings = Bind(module, type.TypeParameters, mentioning, arguments ?? [], depth);
        foreach (Expression parent in Enumerable.Reverse(parents))
        {
            if (Resolve(module, HeadOf(parent), depth) is Symbol.Defined(var owner, Statement.Class own))
            {
                ImmutableArray<TypeHint>? passed = arguments is null
                    ? null
                    : With(bindings, () => ReadAll(module, ArgumentsOf(parent), depth + 1));
                CollectBases(owner, own, passed, lineage, imported, depth + 1);
            }
            else
                imported.Add(NameOf(module, parent, depth));
        }
        lineage.Add(new Ancestor(module, type, bindings));
    }

    private static ImmutableArray<Expression> ArgumentsOf(Expression hint) =>
        hint switch
        {
            Expression.Subscript { Index: Expression.Tuple tuple } => tuple.Items,
            Expression.Subscript generic => [generic.Index],
            _ => [],
        };

    private bool IsDataclass(ModuleNames module, Statement.Class type) =>
        type.Decorators.Any(decorator => NameOf(module, decorator, 0) is "dataclasses.dataclass" or "dataclass");

    private ImmutableArray<Field> ReadFields(List<Ancestor> lineage, ClassKind kind)
    {
        OrderedDictionary<string, Field> fields = [];
        foreach ((ModuleNames module, Statement.Class type, Dictionary<string, TypeHint> bindings) in lineage)
        {
            _steps += (type.Body.Length + type.Arguments.Length) / 16;
            if (_steps > MaxSteps)
                break;
            if (kind == ClassKind.Dataclass && !IsDataclass(module, type))
                continue;
            bool isTotal = !IsFalse(type.Arguments, "total");
            foreach (Statement.Annotation member in type.Body.OfType<Statement.Annotation>())
            {
                string? qualifier = NameOf(module, member.Type, 0);
                if (
                    member.Target is not Expression.Name { Id: var name }
                    || qualifier is "ClassVar" or "dataclasses.KW_ONLY"
                )
                    continue;
                Expression? value = member.Value;
                bool isComputed = false;
                if (value is Expression.Call call && NameOf(module, call, 0) is "dataclasses.field" or "field")
                {
                    _steps += call.Arguments.Length / 16;
                    isComputed = IsFalse(call.Arguments, "init");
                    value = call
                        .Arguments.FirstOrDefault(argument => argument.Name is "default" or "default_factory")
                        ?.Value;
                }
                Field field = FieldOf(name, With(bindings, () => Read(module, member.Type, 0)), value);
                if (isComputed)
                    field = field with { IsComputed = true, IsRequired = false };
                if (kind == ClassKind.TypedDict)
                    field = field with { IsRequired = isTotal ? qualifier != "NotRequired" : qualifier == "Required" };
                fields[name] = TryCount(field.Default) ? field : field with { Default = null };
            }
        }
        return [.. fields.Values];

        static bool IsFalse(ImmutableArray<Argument> arguments, string name) =>
            arguments.Any(argument => argument.Name == name && argument.Value is Expression.Constant { Value: false });
    }

    private TypeHint ReadMembers(ModuleNames module, Statement.Class type, bool isStrEnum)
    {
        // These methods make an enum accept other values than the ones that are written down.
        bool hasOtherValues = type.Body.Any(member =>
            member is Statement.Function { Name: "_missing_" or "__new__" or "_generate_next_value_" }
        );
        if (hasOtherValues)
            return TypeHint.Any;
        List<Expression> values = [];
        foreach (Statement.Assignment member in type.Body.OfType<Statement.Assignment>())
        {
            if (member.Targets is not [Expression.Name { Id: var name }])
                return TypeHint.Any;
            if (name.StartsWith('_'))
                continue;
            long next = values is [.., Expression.Constant { Value: long previous }] ? previous + 1 : 1;
            values.Add(
                member.Value is Expression.Call call && NameOf(module, call, 0) == "enum.auto"
                    ? new Expression.Constant(isStrEnum ? name.ToLowerInvariant() : next, default)
                    : member.Value
            );
        }
        return LiteralOf(values);
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex WhiteSpace();

    [GeneratedRegex(@"^(typing|collections\.abc)\.")]
    private static partial Regex TypingModule();
}
