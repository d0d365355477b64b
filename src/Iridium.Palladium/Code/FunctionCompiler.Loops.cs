using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary><c>if</c> and loops.</summary>
internal sealed partial class FunctionCompiler
{
    /// <summary>The number of loops around the current instruction, and the most that there have been.</summary>
    private int _loops,
        _maxLoops;

    private void Write(Statement.If branches)
    {
        CodeLabel end = _code.NewLabel();
        RegisterSet after = RegisterSet.All;
        for (int i = 0; i < branches.Branches.Length; i++)
        {
            Branch branch = branches.Branches[i];
            bool last = i == branches.Branches.Length - 1 && branches.Else.IsEmpty;
            CodeLabel next = last ? end : _code.NewLabel();
            Branch(branch.Test, next, when: false);
            RegisterSet before = _bound;
            Write(branch.Body);
            after &= _bound;
            _bound = before;
            if (last)
                break;
            Jump(end);
            _code.Mark(next);
        }
        Write(branches.Else);
        _code.Mark(end);
        _bound &= after;
    }

    /// <summary>The test is emitted after the body, so that each iteration jumps only once.</summary>
    private void Write(Statement.While loop)
    {
        CodeLabel test = _code.NewLabel();
        CodeLabel end = _code.NewLabel();
        RegisterSet before = _bound;
        if (loop.Test is not Expression.Constant { Value: true })
            Jump(test);
        CodeLabel body = _code.MarkNew();
        WriteLoopBody(loop.Body, new ControlBlock.Loop(test, end));
        _code.Mark(test);
        _bound = before;
        Branch(loop.Test, body, when: true);
        Write(loop.Else);
        _code.Mark(end);
        _bound = before;
    }

    private void Write(Statement.For loop)
    {
        CodeLabel exhausted = _code.NewLabel();
        CodeLabel end = _code.NewLabel();
        int iterator = Temporary();
        EvaluateIterator(new ComprehensionClause(loop.Target, loop.Iterable, [], loop.IsAsync), iterator);
        RegisterSet before = _bound;
        CodeLabel next = BeginLoop(loop.Target);
        WriteNext(loop.Target, loop.Iterable.Span, loop.IsAsync, iterator, exhausted);
        WriteLoopBody(loop.Body, new ControlBlock.Loop(next, end, loop.IsAsync ? null : iterator));
        Jump(next);
        _code.Mark(exhausted);
        _bound = before;
        Write(loop.Else);
        _code.Mark(end);
        _bound = before;
    }

    /// <summary>
    /// Marks the start of each iteration. NEXT does not write its register at the end, so a stale value from before the
    /// loop would count as program state.
    /// </summary>
    private CodeLabel BeginLoop(Expression target)
    {
        if (target is not Expression.Name name || LocalOf(name.Id) < 0)
        {
            int top = _top;
            Emit(Opcode.Unbind, Temporary());
            _top = top;
        }
        return _code.MarkNew();
    }

    /// <summary>Stores the next item in the loop target, or jumps to the end.</summary>
    private void WriteNext(Expression target, Span span, bool isAsync, int iterator, CodeLabel end)
    {
        int top = _top;
        if (isAsync)
            WriteNextAsync(target, span, iterator, end);
        else if (target is Expression.Name name && LocalOf(name.Id) is >= 0 and var register)
        {
            At(span);
            _code.Emit(Opcode.Next, end, register, iterator);
            Bind(register, _scope.Mangle(name.Id));
        }
        else
        {
            int item = Temporary();
            At(span);
            _code.Emit(Opcode.Next, end, item, iterator);
            // Unpack into the item's own register, so that the machine can see that the tuple is dead.
            if (target is Expression.Tuple)
                _top = top;
            Assign(target, item);
        }
        _top = top;
    }

    /// <summary>An asynchronous iterator ends with an exception.</summary>
    private void WriteNextAsync(Expression target, Span span, int iterator, CodeLabel end)
    {
        int item = Temporaries(2);
        CodeLabel found = _code.NewLabel();
        At(span);
        Open(new ControlBlock.Guard());
        CallSpecial("__anext__", iterator, item);
        Await(item, item);
        Jump(found);
        CodeLabel raised = Close(item);
        _code.Mark(raised);
        Emit(Opcode.Prelude, item + 1, d: StringConstant("StopAsyncIteration"));
        Emit(Opcode.Matches, item + 1, item, item + 1);
        _code.Emit(Opcode.Jumpt, end, item + 1);
        Emit(Opcode.Reraise, item);
        _code.Mark(found);
        Assign(target, item);
    }

    private void WriteLoopBody(ImmutableArray<Statement> body, ControlBlock.Loop loop)
    {
        _blocks.Add(loop);
        EnterLoop();
        Write(body);
        _loops--;
        _blocks.RemoveAt(_blocks.Count - 1);
    }

    private void EnterLoop() => _maxLoops = Math.Max(_maxLoops, ++_loops);
}
