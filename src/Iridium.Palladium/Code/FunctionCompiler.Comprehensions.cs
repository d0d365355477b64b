using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// Comprehensions run in the enclosing frame. Generator expressions are functions, except for
/// <see cref="InlineGenerators"/>.
/// </summary>
internal sealed partial class FunctionCompiler
{
    private const string GeneratorParameter = ".0";

    private void EvaluateComprehension(Expression.Comprehension comprehension, int target)
    {
        if (_module.Names[comprehension].Kind == ScopeKind.Generator)
            EvaluateGenerator(comprehension, target);
        else
            Collect(comprehension, comprehension.Kind, comprehension.Element, comprehension.Value, target);
    }

    /// <summary>Builds a set or a dict, or a list for any other kind.</summary>
    private void Collect(
        Expression.Comprehension comprehension,
        ComprehensionKind kind,
        Expression element,
        Expression? value,
        int target
    )
    {
        int collected = Scratch(target);
        (Opcode empty, Opcode add) = kind switch
        {
            ComprehensionKind.Set => (Opcode.Set, Opcode.Setadd),
            ComprehensionKind.Dict => (Opcode.Dict, Opcode.Dictset),
            _ => (Opcode.List, Opcode.Append),
        };
        int iterator = OpenIterator(comprehension);
        Emit(empty, collected, collected, d: 0);
        WriteInline(comprehension, iterator, () =>
        {
            int first = Operand(element);
            int second = value is null ? 0 : Operand(value);
            At(element.Span);
            if (add == Opcode.Append || comprehension.Kind != ComprehensionKind.Generator)
                Emit(add, collected, first, second);
            else
                WriteOutsideGenerator(() => Emit(add, collected, first, second));
        });
        Move(target, collected);
    }

    /// <summary>Emits the loops of a comprehension in this frame.</summary>
    private void WriteInline(Expression.Comprehension comprehension, int iterator, Action writeElement)
    {
        RegisterSet before = _bound;
        Scope outer = EnterInline(_module.Names[comprehension]);
        bool isGenerator = comprehension.Kind == ComprehensionKind.Generator;
        if (isGenerator)
            Open(new ControlBlock.Guard());
        WriteClause(comprehension, 0, iterator, writeElement);
        if (isGenerator)
            CloseGenerator(exception: iterator);
        _scope = outer;
        _bound = before;
    }

    /// <summary>
    /// Emits the work of the built-in that consumes an inline generator. A StopIteration that it raises does not leave
    /// the generator.
    /// </summary>
    private void WriteOutsideGenerator(Action write)
    {
        ControlBlock generator = _blocks[^1];
        Suspend(generator);
        write();
        generator.GuardedFrom = _code.MarkNew();
    }

    /// <summary>A StopIteration that leaves a generator becomes a RuntimeError.</summary>
    private void CloseGenerator(int exception)
    {
        CodeLabel end = _code.NewLabel();
        CodeLabel raised = Close(exception);
        Jump(end);
        _code.Mark(raised);
        CallPrelude("leave_generator", exception, exception);
        Emit(Opcode.Reraise, exception);
        // Never reached, but the verifier takes RERAISE to continue.
        Emit(Opcode.Return, exception);
        _code.Mark(end);
    }

    private void EvaluateIterator(ComprehensionClause clause, int iterator)
    {
        // A list that only the loop can see need not be built.
        Evaluate(
            clause is { IsAsync: false, Iterable: Expression.List list }
                ? new Expression.Tuple(list.Items, list.Span)
                : clause.Iterable,
            iterator
        );
        At(clause.Iterable.Span);
        if (clause.IsAsync)
            CallSpecial("__aiter__", iterator, iterator);
        else
            Emit(Opcode.Iter, iterator, iterator);
    }

    /// <summary>Emits the loop for one clause, with the later clauses nested inside.</summary>
    /// <param name="iterator">The register with the clause's iterator.</param>
    /// <param name="writeElement">Emits the body of the innermost loop.</param>
    private void WriteClause(Expression.Comprehension comprehension, int number, int iterator, Action writeElement)
    {
        if (_isOutOfRegisters)
            return;
        ComprehensionClause clause = comprehension.Clauses[number];
        int top = _top;
        CodeLabel end = _code.NewLabel();
        EnterLoop();
        CodeLabel next = BeginLoop(clause.Target);
        WriteNext(clause.Target, clause.Iterable.Span, clause.IsAsync, iterator, end);
        foreach (Expression condition in clause.Conditions)
            Branch(condition, next, when: false);
        if (number + 1 < comprehension.Clauses.Length)
        {
            int inner = Temporary();
            EvaluateIterator(comprehension.Clauses[number + 1], inner);
            WriteClause(comprehension, number + 1, inner, writeElement);
        }
        else
            writeElement();
        _loops--;
        Jump(next);
        _code.Mark(end);
        _top = top;
    }

    private void YieldElement(Expression element)
    {
        int value = Operand(element);
        At(element.Span);
        Emit(Opcode.Yield, Temporary(), value);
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
        WriteLater(compiler, compiler.NewCode(GeneratorParameter), () =>
        {
            compiler.WriteClause(comprehension, 0, iterator: 0, () => compiler.YieldElement(comprehension.Element));
            compiler.ReturnNone();
        });
    }
}
