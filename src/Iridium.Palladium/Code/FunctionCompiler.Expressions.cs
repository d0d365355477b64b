using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

internal sealed partial class FunctionCompiler
{
    /// <summary>Returns a register that holds the value: the variable's own register, or a new temporary.</summary>
    private int Operand(Expression expression)
    {
        // If the function uses :=, a later operand could change the variable.
        if (expression is Expression.Name name && !_frame.HasWalrus && LocalOf(name.Id) is >= 0 and var register)
        {
            At(name.Span);
            PrepareRead(register, name.Id);
            return register;
        }
        int temporary = Temporary();
        Evaluate(expression, temporary);
        return temporary;
    }

    /// <summary>Evaluates an expression into a register and frees its temporaries.</summary>
    private void Evaluate(Expression expression, int target)
    {
        if (_isOutOfRegisters)
            return;
        _module.Errors.Source.CheckStack();
        int top = _top;
        switch (expression)
        {
            case Expression.Constant
            or Expression.Tuple
            or Expression.Unary
            or Expression.Binary when Constants.TryEvaluate(expression, out Value value):
                LoadConstant(value, target);
                break;
            case Expression.Name name:
                At(name.Span);
                Load(name.Id, target);
                break;
            case Expression.Binary binary:
                EvaluateBinary(binary, target);
                break;
            case Expression.Attribute { Value: Expression.Name module } missing
                when _module.Placeholders.Contains(missing):
                LoadPlaceholder($"{module.Id}.{missing.Id}", target);
                break;
            case Expression.Attribute attribute:
                int owner = Operand(attribute.Value);
                At(attribute.Span);
                Emit(Opcode.Getattr, target, owner, d: StringConstant(_scope.Mangle(attribute.Id)));
                break;
            case Expression.Subscript subscript:
                int container = Operand(subscript.Value);
                int index = Operand(subscript.Index);
                At(subscript.Span);
                Emit(Opcode.Getitem, target, container, index);
                break;
            case Expression.Call call:
                EvaluateCall(call, target);
                break;
            case Expression.Unary unary:
                EvaluateUnary(unary, target);
                break;
            default:
                EvaluateRarer(expression, target);
                break;
        }
        _top = top;
    }

    private void EvaluateRarer(Expression expression, int target)
    {
        switch (expression)
        {
            case Expression.List list:
                EvaluateItems(list.Items, Opcode.List, target);
                break;
            case Expression.Tuple tuple:
                EvaluateItems(tuple.Items, Opcode.Tuple, target);
                break;
            case Expression.Set set:
                EvaluateItems(set.Items, Opcode.Set, target);
                break;
            case Expression.Dict dict:
                EvaluateDict(dict, target);
                break;
            case Expression.Format format:
                EvaluateFormat(format, target);
                break;
            case Expression.Comprehension comprehension:
                EvaluateComprehension(comprehension, target);
                break;
            case Expression.Boolean or Expression.Comparison or Expression.Conditional:
                EvaluateBranches(expression, target);
                break;
            case Expression.Slice slice:
                int parts = Temporaries(3);
                EvaluateOrNone(slice.Lower, parts);
                EvaluateOrNone(slice.Upper, parts + 1);
                EvaluateOrNone(slice.Step, parts + 2);
                Emit(Opcode.Slice, target, parts);
                break;
            case Expression.Named named:
                int value = Scratch(target);
                Evaluate(named.Value, value);
                At(named.Span);
                StoreNamed(named.Target.Id, value);
                Move(target, value);
                break;
            case Expression.Lambda lambda:
                EvaluateLambda(lambda, target);
                break;
            case Expression.Await await:
                int awaited = Temporary();
                Evaluate(await.Value, awaited);
                At(await.Span);
                Await(awaited, target);
                break;
            case Expression.Yield yield:
                int yielded = Temporary();
                EvaluateOrNone(yield.Value, yielded);
                At(yield.Span);
                Emit(Opcode.Yield, target, yielded);
                break;
            case Expression.YieldFrom yield:
                int source = Temporary();
                Evaluate(yield.Value, source);
                At(yield.Span);
                if (_frame.ActsAsCoroutine)
                    CallPrelude("iterable_of_coroutine", source, source);
                Emit(Opcode.Iter, source, source);
                Delegate(source, target);
                break;
            case Expression.Starred:
                _module.Errors.Add(expression.Span, ErrorMessages.StarredHere);
                break;
            default:
                throw new InvalidOperationException($"{expression.GetType().Name} cannot be evaluated on its own.");
        }
    }

    private void EvaluateOrNone(Expression? expression, int target)
    {
        if (expression is null)
            LoadNone(target);
        else
            Evaluate(expression, target);
    }

    private void LoadConstant(Value value, int target)
    {
        if (value.IsInteger && value.Bits == (int)value.Bits)
            Emit(Opcode.Int, target, d: (int)value.Bits);
        else
            Emit(Opcode.Const, target, d: Image.Constant(value));
    }

    /// <summary>
    /// Returns the register in which to build a value in several steps. A variable must keep its old value until the
    /// expression is complete, because the expression can read it.
    /// </summary>
    private int Scratch(int target) => IsVariable(target) ? Temporary() : target;

    private void Await(int value, int target)
    {
        Emit(Opcode.Iter, value, value, 1);
        Delegate(value, target);
    }

    /// <summary>Emits <c>yield from</c>. The result register holds the sent value, initially None.</summary>
    private void Delegate(int iterator, int target)
    {
        int result = Temporary();
        LoadNone(result);
        Emit(Opcode.Delegate, result, iterator);
        Move(target, result);
        _top = result;
    }

    /// <summary>A <c>:=</c> in a comprehension binds in the enclosing scope.</summary>
    private void StoreNamed(string name, int value)
    {
        Scope inner = _scope;
        while (_scope.Kind == ScopeKind.Inline)
            _scope = _scope.Parent!;
        Store(name, value);
        _scope = inner;
    }

    /// <summary>Evaluates a chain of binary operators iteratively, because a sum can have thousands of terms.</summary>
    private void EvaluateBinary(Expression.Binary binary, int target)
    {
        if (binary.Left is not Expression.Binary)
        {
            Combine(binary, Operand(binary.Left), target);
            return;
        }
        var chain = new Stack<Expression.Binary>();
        Expression first = binary;
        for (; first is Expression.Binary inner; first = inner.Left)
            chain.Push(inner);
        int sum = Temporary();
        int left = Operand(first);
        while (chain.TryPop(out Expression.Binary? next))
        {
            Combine(next, left, chain.Count == 0 ? target : sum);
            left = sum;
            _top = sum + 1;
        }
    }

    /// <summary>Emits an operation whose left operand is already evaluated.</summary>
    private void Combine(Expression.Binary binary, int left, int target, bool isInPlace = false)
    {
        (_, string sign, Expression operand, Span span) = binary;
        // One instruction can hold the constant of an addition or subtraction.
        if (sign is "+" or "-" && Constants.TryInteger(operand, out int number) && number != int.MinValue)
        {
            bool minus = sign == "-";
            At(span);
            Emit(Opcode.Addiv, target, left, (minus ? 1 : 0) | (isInPlace ? 2 : 0), minus ? -number : number);
            return;
        }
        int right = Operand(operand);
        At(span);
        Emit(OpcodeOf(sign), target, left, right, isInPlace ? 1 : 0);
    }

    private static Opcode OpcodeOf(string sign) =>
        sign switch
        {
            "+" => Opcode.Addv,
            "-" => Opcode.Subv,
            "*" => Opcode.Mulv,
            "/" => Opcode.Divv,
            "//" => Opcode.Floordiv,
            "%" => Opcode.Mod,
            "**" => Opcode.Pow,
            "@" => Opcode.Matmul,
            "<<" => Opcode.Shlv,
            ">>" => Opcode.Shrv,
            "&" => Opcode.Andv,
            "|" => Opcode.Orv,
            "^" => Opcode.Xorv,
            "==" => Opcode.Eqv,
            "!=" => Opcode.Ne,
            "<" => Opcode.Ltv,
            "<=" => Opcode.Le,
            ">" => Opcode.Gtv,
            ">=" => Opcode.Ge,
            "is" => Opcode.Is,
            "is not" => Opcode.Isnot,
            "in" => Opcode.In,
            "not in" => Opcode.Notin,
            _ => throw new ArgumentOutOfRangeException(nameof(sign), sign, null),
        };

    private void EvaluateUnary(Expression.Unary unary, int target)
    {
        int operand = Operand(unary.Operand);
        At(unary.Span);
        Opcode opcode = unary.Operator switch
        {
            "-" => Opcode.Neg,
            "+" => Opcode.Pos,
            "~" => Opcode.Invert,
            _ => Opcode.Notv,
        };
        Emit(opcode, target, operand);
    }

    /// <summary>Evaluates short-circuiting expressions.</summary>
    private void EvaluateBranches(Expression expression, int target)
    {
        int value = Scratch(target);
        CodeLabel end = _code.NewLabel();
        RegisterSet before = _bound;
        switch (expression)
        {
            case Expression.Boolean boolean:
                Evaluate(boolean.Operands[0], value);
                before = _bound;
                for (int i = 1; i < boolean.Operands.Length; i++)
                {
                    _code.Emit(boolean.IsAnd ? Opcode.Jumpf : Opcode.Jumpt, end, value);
                    Evaluate(boolean.Operands[i], value);
                }
                break;
            case Expression.Comparison comparison:
                Compare(comparison, value, end);
                break;
            case Expression.Conditional conditional:
                CodeLabel otherwise = _code.NewLabel();
                Branch(conditional.Test, otherwise, when: false);
                before = _bound;
                Evaluate(conditional.Then, value);
                Jump(end);
                _code.Mark(otherwise);
                _bound = before;
                Evaluate(conditional.Else, value);
                break;
        }
        _code.Mark(end);
        _bound = before;
        Move(target, value);
    }

    /// <summary>
    /// Emits a comparison chain. Each step jumps to the end if it is false, and each operand is evaluated once.
    /// </summary>
    private void Compare(Expression.Comparison comparison, int target, CodeLabel end)
    {
        if (TrySearchConstantSet(comparison, target))
            return;
        int left = Operand(comparison.First);
        RegisterSet before = default;
        for (int i = 0; i < comparison.Steps.Length; i++)
        {
            ComparisonStep step = comparison.Steps[i];
            int right = ComparisonOperand(step, comparison.Steps.Length == 1);
            if (i == 0)
                before = _bound;
            At(comparison.Span);
            Emit(OpcodeOf(step.Operator), target, left, right);
            if (i < comparison.Steps.Length - 1)
                _code.Emit(Opcode.Jumpf, end, target);
            left = right;
        }
        _bound = before;
    }

    /// <summary>A list that is only searched need not be built.</summary>
    private int ComparisonOperand(ComparisonStep step, bool isAlone) =>
        // In a chain the list is also the left side of the next comparison.
        Operand(
            isAlone && step is { Operator: "in" or "not in", Right: Expression.List list }
                ? new Expression.Tuple(list.Items, list.Span)
                : step.Right
        );

    /// <summary>A set cannot be a constant, because each program hashes strings differently. Its members can.</summary>
    private bool TrySearchConstantSet(Expression.Comparison comparison, int target)
    {
        if (
            comparison.Steps is not [{ Operator: "in" or "not in", Right: Expression.Set set } step]
            || !set.Items.All(item => item is Expression.Constant { Value: string or long })
        )
            return false;
        int callee = Temporaries(3);
        Emit(Opcode.Prelude, callee, d: StringConstant("_is_among"));
        Evaluate(comparison.First, callee + 1);
        Evaluate(new Expression.Tuple(set.Items, set.Span), callee + 2);
        At(comparison.Span);
        Emit(Opcode.Callv, callee, 2, 0, -1);
        if (step.Operator == "in")
            Move(target, callee);
        else
            Emit(Opcode.Notv, target, callee);
        return true;
    }

    /// <summary>Emits a jump that is taken if the condition has the given truth value.</summary>
    private void Branch(Expression test, CodeLabel target, bool when)
    {
        int top = _top;
        switch (test)
        {
            case Expression.Unary { Operator: "not" } not:
                Branch(not.Operand, target, !when);
                break;
            case Expression.Boolean boolean:
                BranchBoolean(boolean, target, when);
                break;
            case Expression.Comparison comparison:
                CodeLabel end = _code.NewLabel();
                int result = Temporary();
                Compare(comparison, result, end);
                _code.Mark(end);
                _code.Emit(when ? Opcode.Jumpt : Opcode.Jumpf, target, result);
                break;
            case Expression.Constant { Value: bool truth }:
                if (truth == when)
                    Jump(target);
                break;
            default:
                int operand = TruthOperand(test);
                At(test.Span);
                _code.Emit(when ? Opcode.Jumpt : Opcode.Jumpf, target, operand);
                break;
        }
        _top = top;
    }

    private void BranchBoolean(Expression.Boolean boolean, CodeLabel target, bool when)
    {
        // "a and b" is false as soon as one operand is. To jump when it is true, the earlier operands must skip the
        // jump.
        bool direct = boolean.IsAnd != when;
        CodeLabel skip = _code.NewLabel();
        RegisterSet before = default;
        for (int i = 0; i < boolean.Operands.Length; i++)
        {
            bool last = i == boolean.Operands.Length - 1;
            if (direct || last)
                Branch(boolean.Operands[i], target, when);
            else
                Branch(boolean.Operands[i], skip, !when);
            if (i == 0)
                before = _bound;
        }
        _code.Mark(skip);
        _bound = before;
    }
}
