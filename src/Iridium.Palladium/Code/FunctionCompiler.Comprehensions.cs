using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>Comprehensions run in the enclosing frame. Generator expressions are functions.</summary>
internal sealed partial class FunctionCompiler
{
    private const string GeneratorParameter = ".0";

    private void EvaluateComprehension(Expression.Comprehension comprehension, int target)
    {
        if (comprehension.Kind == ComprehensionKind.Generator)
        {
            EvaluateGenerator(comprehension, target);
            return;
        }
        int collected = Scratch(target);
        Opcode empty = comprehension.Kind switch
        {
            ComprehensionKind.List => Opcode.List,
            ComprehensionKind.Set => Opcode.Set,
            _ => Opcode.Dict,
        };
        int iterator = Temporary();
        EvaluateIterator(comprehension.Clauses[0], iterator);
        Emit(empty, collected, collected, d: 0);
        RegisterSet before = _bound;
        Scope outer = EnterInline(_module.Names[comprehension]);
        WriteClause(comprehension, 0, iterator, collected);
        _scope = outer;
        _bound = before;
        Move(target, collected);
    }

    private void EvaluateIterator(ComprehensionClause clause, int iterator)
    {
        Evaluate(clause.Iterable, iterator);
        At(clause.Iterable.Span);
        if (clause.IsAsync) CallSpecial("__aiter__", iterator, iterator);
        else Emit(Opcode.Iter, iterator, iterator);
    }

    /// <summary>Emits the loop for one clause, with the later clauses nested inside.</summary>
    /// <param name="comprehension">The comprehension.</param>
    /// <param name="number">The index of the clause.</param>
    /// <param name="iterator">The register with the clause's iterator.</param>
    /// <param name="collected">The register with the collection being built, or -1 in a generator.</param>
    private void WriteClause(Expression.Comprehension comprehension, int number, int iterator, int collected)
    {
        ComprehensionClause clause = comprehension.Clauses[number];
        int top = _top;
        CodeLabel end = _code.NewLabel();
        CodeLabel next = BeginLoop(clause.Target);
        WriteNext(clause.Target, clause.Iterable.Span, clause.IsAsync, iterator, end);
        foreach (Expression condition in clause.Conditions) Branch(condition, next, when: false);
        if (number + 1 < comprehension.Clauses.Length)
        {
            int inner = Temporary();
            EvaluateIterator(comprehension.Clauses[number + 1], inner);
            WriteClause(comprehension, number + 1, inner, collected);
        }
        else WriteElement(comprehension, collected);
        Jump(next);
        _code.Mark(end);
        _top = top;
    }

    private void WriteElement(Expression.Comprehension comprehension, int collected)
    {
        int element = Operand(comprehension.Element);
        int value = comprehension.Value is null ? 0 : Operand(comprehension.Value);
        At(comprehension.Element.Span);
        switch (comprehension.Kind)
        {
            case ComprehensionKind.List: Emit(Opcode.Append, collected, element); break;
            case ComprehensionKind.Set: Emit(Opcode.Setadd, collected, element); break;
            case ComprehensionKind.Dict: Emit(Opcode.Dictset, collected, element, value); break;
            case ComprehensionKind.Generator: Emit(Opcode.Yield, Temporary(), element); break;
        }
    }

    private void EvaluateGenerator(Expression.Comprehension comprehension, int target)
    {
        Scope scope = _module.Names[comprehension];
        int callee = Temporaries(2);
        FunctionBuilder code = Image.NewFunction();
        Emit(Opcode.Function, callee, NoRegister, NoRegister, code.Number);
        EvaluateIterator(comprehension.Clauses[0], callee + 1);
        At(comprehension.Span);
        Emit(Opcode.Callv, callee, 1, 0, -1);
        Move(target, callee);
        var compiler = new FunctionCompiler(_module, code, scope);
        var frame = new FrameCode { Parameters = [GeneratorParameter], Positional = 1, Captures = CapturesOf(scope) };
        _module.Pending.Enqueue(() => compiler.WriteFunction(frame, () =>
        {
            compiler.WriteClause(comprehension, 0, iterator: 0, collected: -1);
            compiler.ReturnNone();
        }));
    }
}
