using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// <c>try</c>, <c>with</c>, and the cleanup when <c>return</c>, <c>break</c> or <c>continue</c> exits them.
/// </summary>
internal sealed partial class FunctionCompiler
{
    private readonly List<ControlBlock> _blocks = [];

    private ControlBlock.Loop? CurrentLoop => _blocks.OfType<ControlBlock.Loop>().LastOrDefault();

    private void Open(ControlBlock block)
    {
        _blocks.Add(block);
        block.GuardedFrom = _code.MarkNew();
    }

    /// <summary>Closes the innermost block and routes its exceptions to a handler.</summary>
    /// <returns>The label of the handler, which the caller marks.</returns>
    private CodeLabel Close(int register)
    {
        CodeLabel handler = _code.NewLabel();
        ControlBlock block = _blocks[^1];
        Suspend(block);
        foreach ((CodeLabel first, CodeLabel end) in block.Guarded)
            _code.Guard(first, end, handler, register);
        _blocks.RemoveAt(_blocks.Count - 1);
        return handler;
    }

    private void Suspend(ControlBlock block)
    {
        if (block.GuardedFrom is not { } first)
            return;
        // Each early exit splits the ranges of all blocks that it leaves.
        _module.Errors.Source.Spend(2);
        block.Guarded.Add((first, _code.MarkNew()));
        block.GuardedFrom = null;
    }

    /// <summary>Exits all blocks inside a loop, or in the whole function, innermost first.</summary>
    /// <param name="loop">The loop to break or continue, or null for a return.</param>
    /// <param name="result">The register with the return value.</param>
    private void Leave(Exit exit, ControlBlock.Loop? loop, int result)
    {
        RegisterSet before = _bound;
        var suspended = new List<ControlBlock>();
        bool handedOver = false;
        for (int i = _blocks.Count - 1; i >= 0 && _blocks[i] != loop && !handedOver; i--)
        {
            // Cleanup code is not protected by the block that it exits.
            if (_blocks[i].GuardedFrom is not null)
                suspended.Add(_blocks[i]);
            Suspend(_blocks[i]);
            handedOver = LeaveBlock(_blocks[i], exit, loop, result);
        }
        if (!handedOver)
        {
            if (exit == Exit.Break)
                LeaveBlock(loop!, exit, loop, result);
            if (exit == Exit.Return)
                Emit(Opcode.Return, result);
            else
                Jump(exit == Exit.Break ? loop!.End : loop!.Next);
        }
        foreach (ControlBlock block in suspended)
            block.GuardedFrom = _code.MarkNew();
        _bound = before | RegisterSet.All;
    }

    /// <returns>Whether the block completes the rest of the exit itself.</returns>
    private bool LeaveBlock(ControlBlock block, Exit exit, ControlBlock.Loop? loop, int result)
    {
        switch (block)
        {
            case ControlBlock.Handler handler:
                Emit(Opcode.Handled, handler.Previous);
                return false;
            case ControlBlock.Loop { Iterator: { } iterator }:
                Emit(Opcode.Release, iterator);
                return false;
            case ControlBlock.Named named:
                ClearException(named.Name);
                return false;
            case ControlBlock.With with:
                _top = CallExit(with, exception: -1);
                return false;
            case ControlBlock.Finally final:
                int choice = final.Exits.IndexOf((exit, loop));
                if (choice < 0)
                {
                    choice = final.Exits.Count;
                    final.Exits.Add((exit, loop));
                }
                if (exit == Exit.Return)
                    Move(final.Result, result);
                Emit(Opcode.Int, final.Choice, d: choice + 1);
                Jump(final.Start);
                return true;
            default:
                return false;
        }
    }

    private void Write(Statement.Try guarded)
    {
        if (guarded.Finally.IsEmpty)
            WriteHandled(guarded);
        else
            WriteFinally(guarded);
    }

    private void WriteFinally(Statement.Try guarded)
    {
        int exception = Temporaries(4);
        int previous = exception + 1;
        var final = new ControlBlock.Finally(_code.NewLabel(), Choice: exception + 2, Result: exception + 3);
        RegisterSet before = _bound;
        // Each entry to the block sets only some of these registers, and stale values in the others would count as
        // program state.
        LoadNone(exception);
        LoadNone(final.Choice);
        LoadNone(final.Result);
        Open(final);
        if (guarded.Handlers.IsEmpty)
            Write(guarded.Body);
        else
            WriteHandled(guarded);
        RegisterSet after = _bound;
        Emit(Opcode.Int, final.Choice, d: 0);
        Jump(final.Start);
        CodeLabel raised = Close(exception);
        _code.Mark(raised);
        _code.Mark(final.Start);
        _bound = before;
        Emit(Opcode.Handle, exception, previous);
        Open(new ControlBlock.Handler(previous, Exception: -1));
        Write(guarded.Finally);
        RegisterSet own = _bound;
        CloseHandler(previous);
        Emit(Opcode.Reraise, exception);
        for (int i = 0; i < final.Exits.Count; i++)
        {
            CodeLabel other = _code.NewLabel();
            int choice = Temporary();
            Emit(Opcode.Int, choice, d: i + 1);
            Emit(Opcode.Eqv, choice, choice, final.Choice);
            _code.Emit(Opcode.Jumpf, other, choice);
            Leave(final.Exits[i].Exit, final.Exits[i].Loop, final.Result);
            _code.Mark(other);
            _top = choice;
        }
        _bound = after | own;
    }

    /// <summary>Closes an exception handling block, so that a new exception also ends the handling.</summary>
    private void CloseHandler(int previous)
    {
        CodeLabel end = _code.NewLabel();
        int exception = Temporary();
        CodeLabel raised = Close(exception);
        Jump(end);
        _code.Mark(raised);
        Emit(Opcode.Handled, previous);
        Emit(Opcode.Reraise, exception);
        _code.Mark(end);
        Emit(Opcode.Handled, previous);
        _top = exception;
    }

    /// <summary>Emits a <c>try</c> body with its <c>except</c> and <c>else</c> clauses.</summary>
    private void WriteHandled(Statement.Try guarded)
    {
        int top = _top;
        int exception = Temporaries(2);
        int previous = exception + 1;
        CodeLabel end = _code.NewLabel();
        RegisterSet before = _bound;
        Open(new ControlBlock.Guard());
        Write(guarded.Body);
        CodeLabel raised = Close(exception);
        Write(guarded.Else);
        Jump(end);
        RegisterSet after = _bound;
        _code.Mark(raised);
        _bound = before;
        Emit(Opcode.Handle, exception, previous);
        Open(new ControlBlock.Handler(previous, exception));
        CodeLabel handled = _code.NewLabel();
        foreach (ExceptionHandler handler in guarded.Handlers)
        {
            CodeLabel next = _code.NewLabel();
            _bound = before;
            if (handler.Type is not null)
            {
                int type = Temporary();
                Evaluate(handler.Type, type);
                At(handler.Type.Span);
                Emit(Opcode.Matches, type, exception, type);
                _code.Emit(Opcode.Jumpf, next, type);
                _top = type;
            }
            WriteHandler(handler, exception);
            after &= _bound;
            Jump(handled);
            _code.Mark(next);
        }
        if (guarded.Handlers[^1].Type is not null)
            Emit(Opcode.Reraise, exception);
        _code.Mark(handled);
        CloseHandler(previous);
        _code.Mark(end);
        _bound = after;
        _top = top;
    }

    private void WriteHandler(ExceptionHandler handler, int exception)
    {
        if (handler.Name is null)
        {
            Write(handler.Body);
            return;
        }
        int top = _top;
        Store(handler.Name, exception);
        Open(new ControlBlock.Named(handler.Name));
        Write(handler.Body);
        CodeLabel end = _code.NewLabel();
        int other = Temporary();
        CodeLabel raised = Close(other);
        RegisterSet after = _bound;
        ClearException(handler.Name);
        Jump(end);
        _code.Mark(raised);
        ClearException(handler.Name);
        Emit(Opcode.Reraise, other);
        _code.Mark(end);
        _bound = after;
        _top = top;
    }

    /// <summary>
    /// Deletes the name bound by <c>except … as</c>. The program might already have deleted it, which is not an error.
    /// </summary>
    private void ClearException(string name)
    {
        int none = Temporary();
        LoadNone(none);
        Store(name, none);
        Delete(name);
        _top = none;
    }

    /// <summary>Emits one item of a <c>with</c>, with the later items nested inside.</summary>
    private void WriteWith(Statement.With with, int number)
    {
        if (number == with.Items.Length || _isOutOfRegisters)
        {
            Write(with.Body);
            return;
        }
        WithItem item = with.Items[number];
        int exit = Temporaries(2);
        int entered = Temporaries(2);
        int context = Operand(item.Context);
        At(item.Context.Span);
        Emit(Opcode.Special, entered, context, d: StringConstant(with.IsAsync ? "__aenter__" : "__enter__"));
        Emit(Opcode.Special, exit, context, d: StringConstant(with.IsAsync ? "__aexit__" : "__exit__"));
        Emit(Opcode.Callv, entered, 0, 1, -1);
        if (with.IsAsync)
            Await(entered, entered);
        _top = entered + 1;
        var block = new ControlBlock.With(exit, with.IsAsync);
        RegisterSet before = _bound;
        Open(block);
        if (item.Target is not null)
            Assign(item.Target, entered);
        _top = entered;
        WriteWith(with, number + 1);
        RegisterSet after = _bound;
        _top = entered;
        int exception = Temporaries(2);
        CodeLabel end = _code.NewLabel();
        CodeLabel raised = Close(exception);
        At(item.Context.Span);
        CallExit(block, exception: -1);
        Jump(end);
        _code.Mark(raised);
        Emit(Opcode.Handle, exception, exception + 1);
        Open(new ControlBlock.Handler(exception + 1, exception));
        int reply = CallExit(block, exception);
        CodeLabel swallowed = _code.NewLabel();
        _code.Emit(Opcode.Jumpt, swallowed, reply);
        Emit(Opcode.Reraise, exception);
        _code.Mark(swallowed);
        CloseHandler(exception + 1);
        _code.Mark(end);
        _bound = before & after;
        _top = exit;
    }

    /// <summary>Calls the <c>__exit__</c> of a <c>with</c>.</summary>
    /// <param name="exception">The register with the exception that ended it, or -1.</param>
    /// <returns>The register with the result, above all registers in use.</returns>
    private int CallExit(ControlBlock.With with, int exception)
    {
        int callee = Temporaries(5);
        Move(callee, with.ExitMethod);
        Move(callee + 1, with.ExitMethod + 1);
        if (exception < 0)
        {
            for (int i = 2; i < 5; i++)
                LoadNone(callee + i);
        }
        else
        {
            Emit(Opcode.Getattr, callee + 2, exception, d: StringConstant("__class__"));
            Move(callee + 3, exception);
            Emit(Opcode.Getattr, callee + 4, exception, d: StringConstant("__traceback__"));
        }
        Emit(Opcode.Callv, callee, 3, 1, -1);
        if (with.IsAsync)
            Await(callee, callee);
        _top = callee;
        return callee;
    }
}
