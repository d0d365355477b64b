using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>Calls. The callee is in a register, with its arguments in the registers above it.</summary>
internal sealed partial class FunctionCompiler
{
    private void EvaluateCall(Expression.Call call, int target)
    {
        // If the target is the top temporary, use it for the callee so that the result needs no move.
        int callee = target == _top - 1 && !IsVariable(target) ? target : Temporary();
        _top = callee + 1;
        bool plain =
            call.Arguments.Length <= ChunkLength
            && call.Arguments.All(argument => argument.Kind is ArgumentKind.Positional or ArgumentKind.Keyword);
        if (IsSuperWithoutArguments(call))
            CallSuper(call, callee);
        else if (plain && call.Function is Expression.Attribute method)
            CallMethod(call, method, callee);
        else if (!TryCallLength(call, callee) && !TryReduce(call, callee))
        {
            Evaluate(call.Function, callee);
            if (_module.Cell?.Defers(call) == true)
                CallPrelude("deferred_in_cell", callee, callee);
            if (plain)
                CallPlain(call.Arguments, call.Span, callee);
            else
                CallUnpacked(call.Arguments, call.Span, callee);
        }
        if (_scope != _frame && IsCallOfLocals(call))
            AddInlineVariables(callee);
        Move(target, callee);
    }

    private bool IsCallOfLocals(Expression.Call call) =>
        call is { Arguments: [], Function: Expression.Name { Id: "locals" or "vars" } name }
        && _scope.Find(name.Id) is null
        && (_module.Names.Module.UseOf(name.Id) & NameUse.Bound) == 0;

    /// <summary>
    /// Supports <c>locals()</c> in comprehensions, whose variables are temporaries without names in the image.
    /// </summary>
    private void AddInlineVariables(int locals)
    {
        int copy = Temporaries(2);
        Emit(Opcode.Dict, copy, copy, d: 0);
        Emit(Opcode.Merge, copy, locals);
        var seen = new HashSet<string>();
        for (Scope scope = _scope; scope != _frame; scope = scope.Parent!)
        {
            foreach ((string name, Variable variable) in scope.Variables)
            {
                // Bound the number of instructions that one source token can generate.
                if (seen.Count == ChunkLength)
                    break;
                if (!_bound.Has(_registers[variable]) || variable.IsCell || !seen.Add(name))
                    continue;
                LoadConstant(name, copy + 1);
                if (variable.Owner.Accumulates(name))
                    Emit(Opcode.Check, _registers[variable], d: StringConstant(name));
                Emit(Opcode.Dictset, copy, copy + 1, _registers[variable]);
            }
        }
        Move(locals, copy);
        _top = copy;
    }

    private void CallMethod(Expression.Call call, Expression.Attribute method, int callee)
    {
        int owner = Operand(method.Value);
        At(method.Span);
        _top = callee + 1;
        Temporary();
        Emit(Opcode.Method, callee, owner, d: StringConstant(_scope.Mangle(method.Id)));
        int names = EvaluateArguments(call.Arguments);
        At(call.Span);
        Emit(Opcode.Callv, callee, call.Arguments.Length, 1, names);
    }

    private void CallPlain(ImmutableArray<Argument> arguments, Span span, int callee)
    {
        int names = EvaluateArguments(arguments);
        At(span);
        Emit(Opcode.Callv, callee, arguments.Length, 0, names);
    }

    /// <summary>Evaluates arguments in order into new temporaries.</summary>
    /// <returns>The index of the constant with the keyword names, or -1.</returns>
    private int EvaluateArguments(ImmutableArray<Argument> arguments)
    {
        var names = new List<Value>();
        foreach (Argument argument in arguments)
        {
            Evaluate(argument.Value, Temporary());
            if (argument.Name is not null)
                names.Add(argument.Name);
        }
        return names.Count == 0 ? -1 : Image.Constant(new TupleObject(names.ToArray()));
    }

    /// <summary>
    /// Compiles a call that has <c>*</c>, <c>**</c> or very many arguments by collecting them in a list and a dict.
    /// </summary>
    private void CallUnpacked(ImmutableArray<Argument> arguments, Span span, int callee)
    {
        int positional = Temporary();
        int named = Temporary();
        if (TryForward(arguments, positional, named))
        {
            At(span);
            Emit(Opcode.Callx, callee);
            return;
        }
        Emit(Opcode.List, positional, positional, d: 0);
        if (arguments.All(argument => argument.Kind is ArgumentKind.Positional or ArgumentKind.Star))
            LoadNone(named);
        else
            Emit(Opcode.Dict, named, named, d: 0);
        Argument[] keywords = [.. arguments.Where(IsNamed)];
        bool isOrderVisible =
            arguments.Length == keywords.Length + 1 && keywords.Any(keyword => keyword.Value is not Expression.Name);
        if (isOrderVisible && arguments.Where(argument => argument.Kind == ArgumentKind.Star).ToArray() is [var only])
        {
            // CPython evaluates a lone starred argument before the keywords, but iterates it after them.
            int iterable = Temporary();
            Evaluate(only.Value, iterable);
            AddUnpacked([.. keywords], positional, named);
            At(only.Span);
            Emit(Opcode.Extend, positional, iterable);
            _top = iterable;
        }
        else
            AddUnpacked(arguments, positional, named);
        At(span);
        Emit(Opcode.Callx, callee);
    }

    /// <summary>
    /// Passes a function's own <c>*args</c> and <c>**kwargs</c> on without copying them, which CALLX allows.
    /// </summary>
    private bool TryForward(ImmutableArray<Argument> arguments, int positional, int named)
    {
        Argument? keywords =
            arguments is [.., { Kind: ArgumentKind.DoubleStar } last] && IsCollector(last.Value, NameUse.DoubleStar)
                ? last
                : null;
        ImmutableArray<Argument> others = keywords is null ? arguments : arguments[..^1];
        if (others.Any(IsNamed))
            return false;
        if (others is [{ Kind: ArgumentKind.Star } only] && IsCollector(only.Value, NameUse.Star))
            Evaluate(only.Value, positional);
        else if (keywords is null)
            return false;
        else if (others.IsEmpty)
            LoadConstant(TupleObject.Empty, positional);
        else
        {
            Emit(Opcode.List, positional, positional, d: 0);
            AddUnpacked(others, positional, named);
        }
        EvaluateOrNone(keywords?.Value, named);
        return true;
    }

    /// <summary>Whether an expression is a parameter that still holds the tuple or dict that its call made.</summary>
    private bool IsCollector(Expression expression, NameUse kind) =>
        expression is Expression.Name name
        && _scope.Kind != ScopeKind.Class
        && _scope.Find(name.Id) is { IsDeclaredNonlocal: false } variable
        && (variable.Owner.UseOf(variable.Name) & (kind | NameUse.Bound)) == kind;

    private static bool IsNamed(Argument argument) => argument.Kind is ArgumentKind.Keyword or ArgumentKind.DoubleStar;

    /// <summary>
    /// Adds arguments to a list and a dict. Positional ones, starred or not, are evaluated before keywords.
    /// </summary>
    private void AddUnpacked(ImmutableArray<Argument> arguments, int positional, int named)
    {
        foreach (Argument argument in arguments.Where(argument => !IsNamed(argument)).Concat(arguments.Where(IsNamed)))
        {
            int top = _top;
            int value = Operand(argument.Value);
            At(argument.Span);
            switch (argument.Kind)
            {
                case ArgumentKind.Positional:
                    Emit(Opcode.Append, positional, value);
                    break;
                case ArgumentKind.Star:
                    Emit(Opcode.Extend, positional, value);
                    break;
                case ArgumentKind.DoubleStar:
                    Emit(Opcode.Merge, named, value, 1);
                    break;
                case ArgumentKind.Keyword:
                    int pair = Temporaries(2);
                    LoadConstant(argument.Name!, pair);
                    Move(pair + 1, value);
                    Emit(Opcode.Dict, pair, pair, d: 1);
                    Emit(Opcode.Merge, named, pair, 1);
                    break;
            }
            _top = top;
        }
    }

    private bool IsSuperWithoutArguments(Expression.Call call) =>
        call is { Arguments: [], Function: Expression.Name { Id: "super" } }
        && _scope.Find("super") is null
        && _scope.Find(NameResolver.ClassCell) is not null
        && _frame.FirstParameter is not null
        && (_module.Names.Module.UseOf("super") & NameUse.Bound) == 0;

    /// <summary>Compiles <c>super()</c> as <c>super(__class__, self)</c>.</summary>
    private void CallSuper(Expression.Call call, int callee)
    {
        Evaluate(call.Function, callee);
        Load(NameResolver.ClassCell, Temporary());
        // An enclosing comprehension does not know the parameter unless it mentions it.
        Scope inner = _scope;
        _scope = _frame;
        Load(_frame.FirstParameter!, Temporary());
        _scope = inner;
        At(call.Span);
        Emit(Opcode.Callv, callee, 2, 0, -1);
    }

    /// <summary>Calls a method that a statement needs, such as <c>__aiter__</c>, without arguments.</summary>
    private void CallSpecial(string method, int owner, int result)
    {
        int callee = Temporaries(2);
        Emit(Opcode.Special, callee, owner, d: StringConstant(method));
        Emit(Opcode.Callv, callee, 0, 1, -1);
        Move(result, callee);
        _top = callee;
    }
}
