using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// Calls of <c>sum</c>, <c>any</c> and other built-ins that become loops. See <see cref="InlineGenerators"/>.
/// </summary>
internal sealed partial class FunctionCompiler
{
    /// <param name="call">Any call.</param>
    /// <param name="result">The top temporary.</param>
    /// <returns>
    /// False if the function has to be called. An inline generator expression then evaluates to a list.
    /// </returns>
    private bool TryReduce(Expression.Call call, int result)
    {
        if (
            InlineGenerators.GeneratorOf(call) is not { } generator
            || _module.Names[generator].Kind != ScopeKind.Inline
        )
            return false;
        if (call.Function is not Expression.Name { Id: not "sorted" and var name })
            return false;
        switch (name)
        {
            case "sum":
                WriteSum(call, generator, result);
                break;
            case "any" or "all":
                WriteAny(generator, endsWith: name == "any", result);
                break;
            case "next":
                WriteFirst(call, generator, result);
                break;
            case "min" or "max":
                WriteExtreme(call, generator, name, result);
                break;
            case "dict" when generator.Element is Expression.Tuple { Items: [var key, var value] }:
                Collect(generator, ComprehensionKind.Dict, key, value, result);
                break;
            default:
                ComprehensionKind kind = name == "set" ? ComprehensionKind.Set : ComprehensionKind.List;
                Collect(generator, kind, generator.Element, null, result);
                if (name == "tuple")
                    Emit(Opcode.Totuple, result, result);
                break;
        }
        return true;
    }

    private int OpenIterator(Expression.Comprehension generator)
    {
        int iterator = Temporary();
        EvaluateIterator(generator.Clauses[0], iterator);
        return iterator;
    }

    private void WriteSum(Expression.Call call, Expression.Comprehension generator, int total)
    {
        int iterator = OpenIterator(generator);
        if (call.Arguments is [_, var start])
            Evaluate(start.Value, total);
        else
            LoadConstant(0, total);
        // Only floats need a running total, which compensates for rounding.
        bool isCount =
            call.Arguments.Length == 1
            && generator.Element is Expression.Constant { Value: long } or Expression.Comparison;
        At(call.Span);
        if (!isCount)
            CallPrelude("_new_total", total, total);
        WriteInline(generator, iterator, () =>
        {
            int item = Operand(generator.Element);
            At(call.Span);
            WriteOutsideGenerator(() => Emit(Opcode.Addv, total, total, item));
        });
        if (!isCount)
            CallPrelude("_total", total, total);
    }

    private void WriteAny(Expression.Comprehension generator, bool endsWith, int result)
    {
        int iterator = OpenIterator(generator);
        CodeLabel found = _code.NewLabel();
        CodeLabel end = _code.NewLabel();
        WriteInline(generator, iterator, () =>
        {
            if (
                generator.Element is Expression.Comparison or Expression.Boolean or Expression.Unary { Operator: "not" }
            )
            {
                Branch(generator.Element, found, when: endsWith);
                return;
            }
            int item = Operand(generator.Element);
            WriteOutsideGenerator(() => _code.Emit(endsWith ? Opcode.Jumpt : Opcode.Jumpf, found, item));
        });
        LoadConstant(!endsWith, result);
        Jump(end);
        _code.Mark(found);
        Emit(Opcode.Release, iterator);
        LoadConstant(endsWith, result);
        _code.Mark(end);
    }

    private void WriteFirst(Expression.Call call, Expression.Comprehension generator, int result)
    {
        int iterator = OpenIterator(generator);
        EvaluateOrNone(call.Arguments is [_, var fallback] ? fallback.Value : null, result);
        CodeLabel found = _code.NewLabel();
        CodeLabel end = _code.NewLabel();
        WriteInline(generator, iterator, () =>
        {
            Move(result, Operand(generator.Element));
            Jump(found);
        });
        if (call.Arguments.Length == 1)
        {
            At(call.Span);
            LoadConstant(TupleObject.Empty, result);
            Emit(Opcode.Iter, result, result);
            CallPrelude("next", result, result);
        }
        Jump(end);
        _code.Mark(found);
        Emit(Opcode.Release, iterator);
        _code.Mark(end);
    }

    private void WriteExtreme(Expression.Call call, Expression.Comprehension generator, string name, int best)
    {
        int iterator = OpenIterator(generator);
        int hasBest = Temporary();
        bool hasKey = call.Arguments.Any(argument => argument.Name == "key");
        (int function, int bestKey) = hasKey ? (Temporary(), Temporary()) : (-1, best);
        LoadConstant(false, hasBest);
        // Until there is an item, this is the argument with which the built-in raises its error.
        LoadConstant(TupleObject.Empty, best);
        if (hasKey)
            LoadNone(bestKey);
        foreach (Argument argument in call.Arguments.Skip(1))
            Evaluate(argument.Value, argument.Name == "key" ? function : best);
        WriteInline(generator, iterator, () =>
        {
            int item = Operand(generator.Element);
            WriteOutsideGenerator(() => WriteChoice(item));
        });
        if (call.Arguments.Any(argument => argument.Name == "default"))
            return;
        CodeLabel end = _code.NewLabel();
        _code.Emit(Opcode.Jumpt, end, hasBest);
        CallPrelude(name, best, best);
        _code.Mark(end);

        void WriteChoice(int item)
        {
            CodeLabel take = _code.NewLabel();
            CodeLabel skip = _code.NewLabel();
            int key = hasKey ? Temporaries(2) : item;
            At(call.Span);
            if (hasKey)
            {
                Move(key, function);
                Move(key + 1, item);
                Emit(Opcode.Callv, key, 1, 0, -1);
            }
            _code.Emit(Opcode.Jumpf, take, hasBest);
            int isBetter = Temporary();
            Emit(name == "max" ? Opcode.Gtv : Opcode.Ltv, isBetter, key, bestKey);
            _code.Emit(Opcode.Jumpf, skip, isBetter);
            _code.Mark(take);
            Move(best, item);
            if (hasKey)
                Move(bestKey, key);
            LoadConstant(true, hasBest);
            _code.Mark(skip);
        }
    }
}
