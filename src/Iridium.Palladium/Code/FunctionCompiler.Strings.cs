using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <remarks>
/// Variables that accumulate a string. Between appends they can hold a <see cref="GrowingString"/>, so each read is
/// followed by CHECK. Only variables that visibly hold strings are chosen, so that <c>total += 1</c> pays nothing for
/// this.
/// </remarks>
internal sealed partial class FunctionCompiler
{
    private bool IsAccumulator(string id) =>
        _scope.Find(id) switch
        {
            { } variable => !variable.IsCell && variable.Owner.Accumulates(variable.Name),
            null => _module.AccumulatesGlobals && _module.Names.Module.Accumulates(_scope.Mangle(id)),
        };

    /// <summary>
    /// Compiles <c>name += part</c> or <c>name = name + part</c>, if the name is an accumulator of this frame.
    /// </summary>
    private bool TryAccumulate(Expression.Name name, Expression part, Span span, bool isInPlace)
    {
        // A function must not leave a growing string in a module variable, where the host would find it.
        if (!IsAccumulator(name.Id) || _scope.Find(name.Id) is null && _scope.Kind != ScopeKind.Module)
            return false;
        int local = LocalOf(name.Id);
        int result = local >= 0 && !_frame.HasWalrus ? local : Temporary();
        At(name.Span);
        if (local < 0)
            Emit(Opcode.Getglobal, result, d: Image.Global(_module.GlobalsNumber, name.Id));
        else
        {
            // CHECK would end the growth, but only a variable that may be unbound needs it here.
            Check(local, _scope.Mangle(name.Id));
            Move(result, local);
        }
        int value = Operand(part);
        At(span);
        Emit(Opcode.Addv, result, result, value, isInPlace ? 3 : 2);
        Store(name.Id, result);
        return true;
    }

    /// <summary>Emits what a read of a local variable needs first.</summary>
    private void PrepareRead(int register, string id)
    {
        if (IsAccumulator(id))
            Emit(Opcode.Check, register, d: StringConstant(_scope.Mangle(id)));
        else
            Check(register, _scope.Mangle(id));
    }

    /// <summary>
    /// Like <see cref="Operand"/>, for a truth test or <c>len</c>, which take a growing string as it is.
    /// </summary>
    private int TruthOperand(Expression expression)
    {
        if (expression is not Expression.Name name || !IsAccumulator(name.Id))
            return Operand(expression);
        if (_scope.Kind is ScopeKind.Class || _scope.IsBoundInClass(name.Id))
            return Operand(expression);
        At(name.Span);
        int register = LocalOf(name.Id);
        if (register >= 0)
            Check(register, _scope.Mangle(name.Id));
        else
            LoadGlobal(_scope.Mangle(name.Id), register = Temporary());
        return register;
    }

    /// <summary>
    /// Compiles <c>len(text)</c> without ending the string's growth. It calls the built-in itself, because no other
    /// code may see one.
    /// </summary>
    private bool TryCallLength(Expression.Call call, int callee)
    {
        if (call is not { Function: Expression.Name { Id: "len" }, Arguments: [var only] })
            return false;
        if (only is not { Kind: ArgumentKind.Positional, Value: Expression.Name text } || !IsAccumulator(text.Id))
            return false;
        bool mayBeRebound =
            _scope.Kind is ScopeKind.Class
            || _scope.Find("len") is not null
            || (_module.Names.Module.UseOf("len") & NameUse.Bound) != 0
            || _module.Names.HasStarImport;
        if (mayBeRebound)
            return false;
        Emit(Opcode.Prelude, callee, d: StringConstant("len"));
        int argument = Temporary();
        Move(argument, TruthOperand(text));
        At(call.Span);
        Emit(Opcode.Callv, callee, 1, 0, -1);
        _top = callee + 1;
        return true;
    }

    /// <summary>
    /// Leaves plain strings in the module's variables, for the host and for later versions of the program.
    /// </summary>
    private void FinishAccumulators()
    {
        if (!_module.AccumulatesGlobals || !_frame.Uses.Keys.Any(_frame.Accumulates))
            return;
        int callee = Temporary();
        Emit(Opcode.Prelude, callee, d: StringConstant("_finish_strings"));
        Emit(Opcode.Callv, callee, 0, 0, -1);
        _top = callee;
    }
}
