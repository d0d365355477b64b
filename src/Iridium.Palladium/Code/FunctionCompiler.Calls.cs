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
        bool plain = call.Arguments.Length <= ChunkLength && call.Arguments.All(argument => !argument.IsUnpacked);
        if (Array.FindIndex(_module.Settings, site => ReferenceEquals(site.Call, call)) is >= 0 and var setting)
            ReadSetting(setting, callee);
        else if (IsSuperWithoutArguments(call))
            CallSuper(call, callee);
        else if (plain && call.Function is Expression.Attribute method)
            CallMethod(call, method, callee);
        else if (!TryCallLength(call, callee) && !TryReduce(call, callee))
        {
            Evaluate(call.Function, callee);
            if (plain)
                CallPlain(call.Arguments, call.Span, callee);
            else
                CallUnpacked(call.Arguments, call.Span, callee);
        }
        if (_scope != _frame && IsCallOfLocals(call))
            AddInlineVariables(callee);
        Move(target, callee);
    }

    /// <summary>The value is asked of the host, so that one image serves deployments with any values.</summary>
    private void ReadSetting(int number, int callee)
    {
        (Setting setting, Expression.Call call) = _module.Settings[number];
        int arguments = Temporaries(3);
        At(call.Span);
        Emit(Opcode.Prelude, callee, d: StringConstant(SettingReader.PreludeFunction));
        LoadConstant((long)Setting.FirstIndex - number, arguments);
        LoadConstant(setting.StandIn, arguments + 1);
        LoadConstant(setting.Type, arguments + 2);
        Emit(Opcode.Callv, callee, 3, 0, -1);
        _top = callee + 1;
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
                if (!_bound.Contains(_registers[variable]) || variable.IsCell || !seen.Add(name))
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
        Argument[] keywords = [.. arguments.Where(argument => argument.IsNamed)];
        Argument[] others = [.. arguments.Where(argument => !argument.IsNamed)];
        if (others is [{ Kind: ArgumentKind.Star } only] && keywords.Any(one => one.Value is not Expression.Name))
        {
            // CPython evaluates a lone starred argument before the keywords, but iterates it after them.
            int iterable = Temporary();
            Evaluate(only.Value, iterable);
            CollectKeywords(keywords, named);
            Emit(Opcode.List, positional, positional, d: 0);
            At(only.Span);
            Emit(Opcode.Extend, positional, iterable);
            _top = iterable;
        }
        else if (keywords is [])
        {
            // An error names the callee only if CALLX follows the EXTEND.
            LoadNone(named);
            CollectPositional(others, positional);
        }
        else
        {
            CollectPositional(others, positional);
            CollectKeywords(keywords, named);
        }
        At(span);
        Emit(Opcode.Callx, callee);
    }

    /// <summary>A function's own <c>*args</c> are passed on without a copy, which CALLX allows.</summary>
    private void CollectPositional(Argument[] arguments, int target)
    {
        if (arguments is [])
            LoadConstant(TupleObject.Empty, target);
        else if (arguments is [{ Kind: ArgumentKind.Star } only] && IsCollector(only.Value, NameUse.Star))
            Evaluate(only.Value, target);
        else
            Collect(arguments, Opcode.List, target);
    }

    /// <summary>A function's own <c>**kwargs</c> are passed on without a copy, which CALLX allows.</summary>
    private void CollectKeywords(Argument[] arguments, int target)
    {
        if (arguments is [])
            LoadNone(target);
        else if (arguments is [{ Kind: ArgumentKind.DoubleStar } only] && IsCollector(only.Value, NameUse.DoubleStar))
            Evaluate(only.Value, target);
        else
            Collect(arguments, Opcode.Dict, target);
    }

    /// <summary>Whether an expression is a parameter that still holds the tuple or dict that its call made.</summary>
    private bool IsCollector(Expression expression, NameUse kind) =>
        expression is Expression.Name name
        && _scope.Kind != ScopeKind.Class
        && _scope.Find(name.Id) is { IsDeclaredNonlocal: false } variable
        && (variable.Owner.UseOf(variable.Name) & (kind | NameUse.Bound)) == kind;

    /// <summary>Creates a list or a dict from the first few plain arguments, and then adds the others.</summary>
    private void Collect(Argument[] arguments, Opcode display, int target)
    {
        // Each leading argument occupies a register, and a frame has a limited number of them.
        const int MaxLeading = 4;
        Argument[] leading = [.. arguments.Take(MaxLeading).TakeWhile(one => !one.IsUnpacked)];
        int first = _top;
        foreach (Argument argument in leading)
        {
            if (argument.Name is not null)
                LoadConstant(argument.Name, Temporary());
            Evaluate(argument.Value, Temporary());
        }
        Emit(display, target, leading is [] ? target : first, d: leading.Length);
        _top = first;
        AddUnpacked(arguments[leading.Length..], target);
    }

    /// <summary>Adds positional arguments to a list, or keyword arguments to a dict.</summary>
    private void AddUnpacked(Argument[] arguments, int target)
    {
        foreach (Argument argument in arguments)
        {
            int top = _top;
            int value = Operand(argument.Value);
            At(argument.Span);
            switch (argument.Kind)
            {
                case ArgumentKind.Positional:
                    Emit(Opcode.Append, target, value);
                    break;
                case ArgumentKind.Star:
                    Emit(Opcode.Extend, target, value);
                    break;
                case ArgumentKind.DoubleStar:
                    Emit(Opcode.Merge, target, value, 1);
                    break;
                case ArgumentKind.Keyword:
                    int pair = Temporaries(2);
                    LoadConstant(argument.Name!, pair);
                    Move(pair + 1, value);
                    Emit(Opcode.Dict, pair, pair, d: 1);
                    Emit(Opcode.Merge, target, pair, 1);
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
