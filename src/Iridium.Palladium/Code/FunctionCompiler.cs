using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// Generates the code of one frame: a function, lambda, generator expression, class body or module. Variables take the
/// low registers, and temporaries form a stack above them. The consumer of an expression chooses its target register,
/// which avoids most moves.
/// </summary>
internal sealed partial class FunctionCompiler
{
    /// <summary>Marks an absent operand. It must equal <c>ValueForm.NoRegister</c>.</summary>
    private const int NoRegister = 255;

    /// <summary>The number of registers in a frame.</summary>
    private const int MaxRegisters = 255;

    private readonly ModuleContext _module;
    private readonly FunctionBuilder _code;
    private readonly Scope _frame;
    private readonly Dictionary<Variable, int> _registers = [];

    /// <summary>The frame's scope, or an inline one within it.</summary>
    private Scope _scope;

    /// <summary>The variables that are definitely assigned at this point.</summary>
    private RegisterSet _bound;

    private int _firstTemporary;
    private int _top;
    private int _maxRegisters;
    private Span _position;

    /// <summary>
    /// Whether the current statement has run out of registers. The rest of it is skipped: only the registers limit how
    /// deeply the items of a <c>with</c> and the clauses of comprehensions nest, and how many names a pattern binds.
    /// </summary>
    private bool _isOutOfRegisters;

    private FunctionCompiler(ModuleContext module, FunctionBuilder code, Scope frame)
    {
        _module = module;
        _code = code;
        _frame = frame;
        _scope = frame;
        module.Errors.Source.Spend(8 + frame.QualifiedName.Length / 16);
    }

    private ImageBuilder Image => _module.Image;

    private int Temporary() => Temporaries(1);

    /// <summary>Allocates temporaries on top of the stack. Resetting <see cref="_top"/> frees them.</summary>
    private int Temporaries(int count)
    {
        int first = _top;
        _top += count;
        if (_top > MaxRegisters)
        {
            // This code will never run. Code generation only has to be able to continue.
            _module.Errors.Add(
                _position,
                _firstTemporary >= MaxRegisters / 2
                    ? ErrorMessages.TooManyVariables(_frame.Name)
                    : ErrorMessages.TooComplex
            );
            _isOutOfRegisters = true;
            return 0;
        }
        _maxRegisters = Math.Max(_maxRegisters, _top);
        return first;
    }

    private void Emit(Opcode opcode, int a = 0, int b = 0, int c = 0, int d = 0)
    {
        _module.Errors.Source.Spend();
        _code.Emit(opcode, (byte)a, (byte)b, (byte)c, d);
    }

    private void Jump(CodeLabel target) => _code.Emit(Opcode.Jump, target);

    /// <summary>Sets the source position of the following instructions.</summary>
    private void At(Span span)
    {
        if (span == _position)
            return;
        _position = span;
        (int line, int column) = _module.Errors.Source.Locate(span.Start);
        (int endLine, int endColumn) = _module.Errors.Source.Locate(span.End);
        _code.At(line, column, endLine, endColumn);
    }

    private int StringConstant(string text) => Image.Constant(text);

    private void LoadNone(int target) => Emit(Opcode.Const, target, d: Image.Constant(Value.None));

    private void Move(int target, int source)
    {
        if (target != source)
            Emit(Opcode.Move, target, source);
    }

    private bool IsVariable(int register) => register < _firstTemporary;

    /// <summary>The register of a name that is an ordinary local variable, or -1.</summary>
    private int LocalOf(string name) => _scope.Find(name) is { IsCell: false } variable ? _registers[variable] : -1;

    private void Load(string id, int target)
    {
        string name = _scope.Mangle(id);
        Variable? variable = _scope.IsBoundInClass(id) ? null : _scope.Find(id);
        if (variable is null)
        {
            if (id == NamespaceParameter)
                Move(target, 0);
            else if (_scope.IsClassName(id) || _scope.IsBoundInClass(id))
                Emit(Opcode.Getname, target, NoRegister, d: StringConstant(name));
            else if (_module.IsPrelude)
                Emit(Opcode.Prelude, target, d: StringConstant(name));
            else
                LoadGlobal(name, target);
            if (IsAccumulator(id))
                Emit(Opcode.Check, target, d: StringConstant(name));
            return;
        }
        int register = _registers[variable];
        bool own = variable.Owner.Frame == _frame;
        if (!variable.IsCell)
        {
            PrepareRead(register, id);
            Move(target, register);
        }
        else if (_scope.Kind == ScopeKind.Class && !own)
            Emit(Opcode.Getname, target, register, d: StringConstant(name));
        else
            Emit(Opcode.Getcell, target, register, own ? 1 : 0, StringConstant(name));
    }

    private void LoadGlobal(string name, int target)
    {
        if (_module.Names.FindsGlobalsByName)
            UseNamespace("_get_name", name, NoRegister, target);
        else
            Emit(Opcode.Getglobal, target, d: Image.Global(_module.GlobalsNumber, name));
    }

    /// <summary>Calls one of the <see cref="Namespaces"/> functions. The value and the target are optional.</summary>
    private void UseNamespace(string function, string name, int value, int target)
    {
        // As in CPython, a `global` statement in any function also applies to the top level.
        bool isLocal = _frame.Kind == ScopeKind.Module && !_module.Names.Globals.Contains(name);
        int top = _top;
        int count =
            value != NoRegister ? 3
            : target == NoRegister ? 2
            : isLocal ? 4
            : 3;
        int callee = Temporaries(1 + count);
        if (value != NoRegister)
            Move(callee + 3, value);
        else if (target != NoRegister)
        {
            // A read passes the namespaces, so that its fast path need not find them in the frame.
            int globals = _registers[_module.Names.Module.Variables[ValueMachine.GlobalsVariable]];
            Emit(Opcode.Getcell, callee + 3, globals, d: StringConstant(name));
            if (isLocal)
                Move(callee + 4, ValueMachine.LocalsRegister);
        }
        Emit(Opcode.Prelude, callee, d: StringConstant(function));
        LoadConstant(name, callee + 1);
        LoadConstant(isLocal, callee + 2);
        Emit(Opcode.Callv, callee, count, 0, -1);
        if (target != NoRegister)
            Move(target, callee);
        _top = top;
    }

    /// <summary>Calls a prelude function, or a built-in that programs cannot override.</summary>
    private void CallPrelude(string function, int argument, int target)
    {
        int callee = Temporaries(2);
        Emit(Opcode.Prelude, callee, d: StringConstant(function));
        Move(callee + 1, argument);
        Emit(Opcode.Callv, callee, 1, 0, -1);
        Move(target, callee);
        _top = callee;
    }

    /// <summary>Emits a check that a variable is bound, unless it is definitely assigned.</summary>
    private void Check(int register, string name)
    {
        if (_bound.Contains(register))
            return;
        Emit(Opcode.Check, register, d: StringConstant(name));
        Bind(register, name);
    }

    /// <summary>
    /// Marks a variable as definitely assigned. A variable that is deleted anywhere can be unbound again in a later
    /// loop iteration.
    /// </summary>
    private void Bind(int register, string name)
    {
        if ((_frame.UseOf(name) & NameUse.Deleted) == 0)
            _bound = _bound.With(register);
    }

    private void Store(string id, int value)
    {
        string name = _scope.Mangle(id);
        Variable? variable = _scope.Find(id);
        if (variable is null)
        {
            if (_scope.IsClassName(id))
                Emit(Opcode.Setname, value, d: StringConstant(name));
            else if (_module.Names.FindsGlobalsByName)
                UseNamespace("_set_name", name, value, NoRegister);
            else
                Emit(Opcode.Setglobal, value, d: Image.Global(_module.GlobalsNumber, name));
            return;
        }
        int register = _registers[variable];
        if (variable.IsCell)
            Emit(Opcode.Setcell, register, value);
        else
        {
            Move(register, value);
            Bind(register, name);
        }
    }

    private void Delete(string id)
    {
        string name = _scope.Mangle(id);
        Variable? variable = _scope.Find(id);
        if (variable is null)
        {
            if (_scope.IsClassName(id))
                Emit(Opcode.Delname, d: StringConstant(name));
            else if (_module.Names.FindsGlobalsByName)
                UseNamespace("_delete_name", name, NoRegister, NoRegister);
            else
                Emit(Opcode.Delglobal, d: Image.Global(_module.GlobalsNumber, name));
            return;
        }
        int register = _registers[variable];
        if (variable.IsCell)
            Emit(Opcode.Delcell, register, d: StringConstant(name));
        else
        {
            Check(register, name);
            Emit(Opcode.Unbind, register);
            _bound = _bound.Without(register);
        }
    }

    /// <summary>Allocates registers for the variables of an inline scope, for the duration of that scope.</summary>
    private Scope EnterInline(Scope scope)
    {
        Scope outer = _scope;
        _scope = scope;
        foreach (Variable variable in scope.Variables.Values)
        {
            int register = Temporary();
            _registers[variable] = register;
            _bound = _bound.Without(register);
            Emit(Opcode.Unbind, register);
            if (variable.IsCell)
                Emit(Opcode.Cell, register);
        }
        return outer;
    }
}
