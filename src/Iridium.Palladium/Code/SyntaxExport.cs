using System.Collections.Immutable;
using System.Text;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// Describes a syntax tree in the terms of CPython's <c>ast</c> module, as a flat list, so that no depth causes
/// recursion. Each entry is a list: the name of the node's class, its position or None, and its fields. A field that
/// is a node is a tuple with the index of a later entry. Operators and contexts are left to <c>ast.py</c>.
/// </summary>
internal sealed class SyntaxExport(SourceText source, Heap heap)
{
    private readonly Queue<object> _waiting = [];
    private int _count;

    /// <summary>Returns the entries of a module. The first is the module itself.</summary>
    public ListObject Export(Module module)
    {
        var entries = new ListObject(heap.Meter);
        ValueOf(new Node("Module", null, module.Body));
        while (_waiting.TryDequeue(out object? next))
        {
            Node node = Describe(next);
            heap.Meter.Work(20);
            var entry = heap.Meter.TakeObject(new ListObject(heap.Meter));
            entry.Add(heap, ValueOf(node.Class));
            entry.Add(heap, node.Span is { } span ? PositionOf(span) : Value.None);
            foreach (object? field in node.Fields)
                entry.Add(heap, ValueOf(field));
            entries.Add(heap, entry);
        }
        return entries;
    }

    private static Node Describe(object node) =>
        node switch
        {
            Node described => described,
            Expression expression => Describe(expression),
            Statement statement => Describe(statement),
            Pattern pattern => Describe(pattern),
            FormatPart.Text text => new("Constant", text.Span, text.Value),
            FormatPart.Field part => new(
                "FormattedValue",
                part.Span,
                part.Value,
                part.Conversion == 0 ? -1L : (long)part.Conversion,
                part.Specification
            ),
            ComprehensionClause clause => new(
                "comprehension",
                null,
                clause.Target,
                clause.Iterable,
                clause.Conditions,
                clause.IsAsync ? 1L : 0L
            ),
            Argument { Kind: ArgumentKind.Positional } argument => Describe(argument.Value),
            Argument { Kind: ArgumentKind.Star } argument => new("Starred", argument.Span, argument.Value),
            Argument argument => new("keyword", argument.Span, argument.Name, argument.Value),
            Parameter parameter => new("arg", parameter.Span, parameter.Name, parameter.Annotation),
            ExceptionHandler handler => new("ExceptHandler", handler.Span, handler.Type, handler.Name, handler.Body),
            WithItem item => new("withitem", null, item.Context, item.Target),
            ImportedModule module => new("alias", module.Span, module.Module, module.Alias),
            ImportedName name => new("alias", name.Span, name.Name, name.Alias),
            TypeParameter { Stars: 0 } type => new("TypeVar", type.Span, type.Name, type.Bound, type.Default),
            TypeParameter type => new(
                type.Stars == 1 ? "TypeVarTuple" : "ParamSpec",
                type.Span,
                type.Name,
                type.Default
            ),
            MatchCase branch => new("match_case", null, branch.Pattern, branch.Guard, branch.Body),
            _ => throw new ArgumentException($"{node.GetType()} is not a syntax node.", nameof(node)),
        };

    private static Node Describe(Expression expression)
    {
        (string name, object?[] fields) = expression switch
        {
            Expression.Constant constant => Of("Constant", constant.Value),
            Expression.Format format => Of("JoinedStr", format.Parts),
            Expression.Name variable => Of("Name", variable.Id),
            Expression.Attribute member => Of("Attribute", member.Value, member.Id),
            Expression.Subscript item => Of("Subscript", item.Value, item.Index),
            Expression.Slice slice => Of("Slice", slice.Lower, slice.Upper, slice.Step),
            Expression.Call call => Of("Call", call.Function, Positional(call.Arguments), Keywords(call.Arguments)),
            Expression.Unary unary => Of("UnaryOp", unary.Operator, unary.Operand),
            Expression.Binary binary => Of("BinOp", binary.Left, binary.Operator, binary.Right),
            Expression.Boolean all => Of("BoolOp", all.IsAnd ? "and" : "or", all.Operands),
            Expression.Comparison chain => Of(
                "Compare",
                chain.First,
                chain.Steps.Select(step => step.Operator),
                chain.Steps.Select(step => step.Right)
            ),
            Expression.Conditional choice => Of("IfExp", choice.Test, choice.Then, choice.Else),
            Expression.Lambda lambda => Of("Lambda", Describe(lambda.Parameters), lambda.Body),
            Expression.List list => Of("List", list.Items),
            Expression.Tuple tuple => Of("Tuple", tuple.Items),
            Expression.Set set => Of("Set", set.Items),
            Expression.Dict dict => Of(
                "Dict",
                dict.Items.Select(item => item.Key),
                dict.Items.Select(item => item.Value)
            ),
            Expression.Comprehension { Kind: ComprehensionKind.Dict } dict => Of(
                "DictComp",
                dict.Element,
                dict.Value,
                dict.Clauses
            ),
            Expression.Comprehension loop => Of(
                loop.Kind == ComprehensionKind.Generator ? "GeneratorExp" : $"{loop.Kind}Comp",
                loop.Element,
                loop.Clauses
            ),
            Expression.Starred starred => Of("Starred", starred.Value),
            Expression.Named named => Of("NamedExpr", named.Target, named.Value),
            Expression.Await awaited => Of("Await", awaited.Value),
            Expression.Yield yielded => Of("Yield", yielded.Value),
            _ => Of("YieldFrom", ((Expression.YieldFrom)expression).Value),
        };
        return new Node(name, expression.Span, fields);
    }

    private static Node Describe(Statement statement)
    {
        (string name, object?[] fields) = statement switch
        {
            Statement.Evaluation evaluation => Of("Expr", evaluation.Value),
            Statement.Assignment assignment => Of("Assign", assignment.Targets, assignment.Value),
            Statement.Augmentation change => Of("AugAssign", change.Target, change.Operator, change.Value),
            Statement.Annotation hint => Of("AnnAssign", hint.Target, hint.Type, hint.Value, hint.IsSimple ? 1L : 0L),
            Statement.Delete delete => Of(
                "Delete",
                delete.Target is Expression.Tuple several ? several.Items : [delete.Target]
            ),
            Statement.Return returned => Of("Return", returned.Value),
            Statement.Raise raise => Of("Raise", raise.Exception, raise.Cause),
            Statement.Assert assertion => Of("Assert", assertion.Test, assertion.Message),
            Statement.Global global => Of("Global", global.Names),
            Statement.Nonlocal nonlocal => Of("Nonlocal", nonlocal.Names),
            Statement.Import import => Of("Import", import.Modules),
            Statement.ImportFrom from => Of(
                "ImportFrom",
                from.Module.Length == 0 ? null : from.Module,
                from.Names.IsEmpty ? [new ImportedName("*", null, from.Span)] : from.Names,
                (long)from.Level
            ),
            Statement.TypeAlias alias => Of("TypeAlias", alias.Name, alias.TypeParameters?.Items ?? [], alias.Value),
            Statement.If branches => Of(
                "If",
                branches.Branches[0].Test,
                branches.Branches[0].Body,
                Otherwise(branches)
            ),
            Statement.While loop => Of("While", loop.Test, loop.Body, loop.Else),
            Statement.For loop => Of(
                loop.IsAsync ? "AsyncFor" : "For",
                loop.Target,
                loop.Iterable,
                loop.Body,
                loop.Else
            ),
            Statement.Try guarded => Of("Try", guarded.Body, guarded.Handlers, guarded.Else, guarded.Finally),
            Statement.With with => Of(with.IsAsync ? "AsyncWith" : "With", with.Items, with.Body),
            Statement.Match match => Of("Match", match.Subject, match.Cases),
            Statement.Function function => Of(
                function.IsAsync ? "AsyncFunctionDef" : "FunctionDef",
                function.Name,
                Describe(function.Signature.Parameters),
                function.Body,
                function.Decorators,
                function.Signature.Returns,
                null,
                function.TypeParameters?.Items ?? []
            ),
            Statement.Class type => Of(
                "ClassDef",
                type.Name,
                Positional(type.Arguments),
                Keywords(type.Arguments),
                type.Body,
                type.Decorators,
                type.TypeParameters?.Items ?? []
            ),
            Statement.Break => Of("Break"),
            Statement.Continue => Of("Continue"),
            _ => Of("Pass"),
        };
        Span span = statement switch
        {
            Statement.Function function => new Span(function.Header.Start, function.Span.End),
            Statement.Class type => new Span(type.Header.Start, type.Span.End),
            _ => statement.Span,
        };
        return new Node(name, span, fields);
    }

    private static Node Describe(Pattern pattern)
    {
        (string name, object?[] fields) = pattern switch
        {
            Pattern.Value { Expression: Expression.Constant { Value: null or bool } constant } => Of(
                "MatchSingleton",
                constant.Value
            ),
            Pattern.Value value => Of("MatchValue", value.Expression),
            Pattern.Capture capture => Of("MatchAs", null, capture.Name),
            Pattern.As named => Of("MatchAs", named.Inner, named.Name),
            Pattern.Or either => Of("MatchOr", either.Alternatives),
            Pattern.Sequence sequence => Of("MatchSequence", sequence.Items),
            Pattern.Star star => Of("MatchStar", star.Name),
            Pattern.Mapping mapping => Of(
                "MatchMapping",
                mapping.Items.Select(item => item.Key),
                mapping.Items.Select(item => item.Value),
                mapping.Rest
            ),
            Pattern.Class type => Of(
                "MatchClass",
                type.Type,
                type.Positional,
                type.Keywords.Select(item => item.Name),
                type.Keywords.Select(item => item.Value)
            ),
            _ => throw new ArgumentException($"{pattern.GetType()} is not a pattern.", nameof(pattern)),
        };
        return new Node(name, pattern.Span, fields);
    }

    private static Node Describe(ImmutableArray<Parameter> parameters)
    {
        ILookup<ParameterKind, Parameter> kinds = parameters.ToLookup(parameter => parameter.Kind);
        return new Node(
            "arguments",
            null,
            kinds[ParameterKind.PositionalOnly],
            kinds[ParameterKind.Positional],
            kinds[ParameterKind.Star].FirstOrDefault(),
            kinds[ParameterKind.KeywordOnly],
            kinds[ParameterKind.KeywordOnly].Select(parameter => parameter.Default),
            kinds[ParameterKind.DoubleStar].FirstOrDefault(),
            parameters
                .Where(parameter => parameter.Kind <= ParameterKind.Positional)
                .Select(parameter => parameter.Default)
                .OfType<Expression>()
        );
    }

    /// <summary>An <c>elif</c> is an <c>if</c> statement in the <c>else</c> block.</summary>
    private static object Otherwise(Statement.If statement)
    {
        object rest = statement.Else;
        foreach (Branch branch in statement.Branches.Skip(1).Reverse())
            rest = new[]
            {
                new Node("If", new Span(branch.Test.Span.Start, statement.Span.End), branch.Test, branch.Body, rest),
            };
        return rest;
    }

    private static (string, object?[]) Of(string name, params ReadOnlySpan<object?> fields) => (name, fields.ToArray());

    private static IEnumerable<Argument> Positional(ImmutableArray<Argument> arguments) =>
        arguments.Where(argument => !argument.IsNamed);

    private static IEnumerable<Argument> Keywords(ImmutableArray<Argument> arguments) =>
        arguments.Where(argument => argument.IsNamed);

    /// <summary>Converts a constant, a list of fields, or a node, which becomes a later entry.</summary>
    private Value ValueOf(object? field)
    {
        switch (field)
        {
            // The parser shares some strings, and what a program shares must not depend on that.
            case string text:
                return heap.Meter.CopyString(text);
            case null or ValueType and not System.Collections.IEnumerable or byte[] or Ellipsis:
                Value constant = Constants.Of(field);
                heap.Meter.Take(constant.Ref is HeapObject { Mark: not HeapObject.Shared } made ? made.Size : 0);
                return constant;
            case System.Collections.IEnumerable items:
                var list = heap.Meter.TakeObject(new ListObject(heap.Meter));
                foreach (object? item in items)
                    list.Add(heap, ValueOf(item));
                return list;
            default:
                _waiting.Enqueue(field);
                return heap.Meter.TakeObject(new TupleObject((Value)(long)_count++));
        }
    }

    private TupleObject PositionOf(Span span)
    {
        (long line, long column) = Locate(span.Start);
        (long endLine, long endColumn) = Locate(span.End);
        return heap.Meter.TakeObject(new TupleObject(line, column, endLine, endColumn));
    }

    /// <summary>Returns a line and the offset in it, which counts bytes of UTF-8.</summary>
    private (long Line, long Offset) Locate(int position)
    {
        (int line, int column) = source.Locate(position);
        heap.Meter.Work(column / 64);
        return (line, Encoding.UTF8.GetByteCount(source.Text.AsSpan(position - column + 1, column - 1)));
    }

    private sealed class Node(string name, Span? span, params ReadOnlySpan<object?> fields)
    {
        public string Class => name;

        public Span? Span => span;

        public object?[] Fields { get; } = fields.ToArray();
    }
}
