using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>Simple statements and assignment targets.</summary>
internal sealed partial class FunctionCompiler
{
    private void Write(ImmutableArray<Statement> body)
    {
        foreach (Statement statement in body)
        {
            int top = _top;
            Write(statement);
            _top = top;
        }
    }

    private void Write(Statement statement)
    {
        _isOutOfRegisters = false;
        At(statement.Span);
        switch (statement)
        {
            case Statement.Evaluation evaluation when _module.ShowsValues && _frame.Kind == ScopeKind.Module:
                Show(evaluation);
                break;
            case Statement.Evaluation { Value: Expression.Constant } or Statement.Pass:
                break;
            case Statement.Evaluation evaluation:
                Evaluate(evaluation.Value, Temporary());
                break;
            case Statement.Assignment assignment:
                Write(assignment);
                break;
            case Statement.Augmentation augmentation:
                Write(augmentation);
                break;
            case Statement.Annotation annotation:
                Write(annotation);
                break;
            case Statement.Delete delete:
                Delete(delete.Target);
                break;
            case Statement.Return returned:
                Write(returned);
                break;
            case Statement.Raise raise:
                Write(raise);
                break;
            case Statement.Assert assertion:
                Write(assertion);
                break;
            case Statement.Break:
                Leave(Exit.Break, CurrentLoop, NoRegister);
                break;
            case Statement.Continue:
                Leave(Exit.Continue, CurrentLoop, NoRegister);
                break;
            case Statement.Import import:
                Write(import);
                break;
            case Statement.ImportFrom import:
                Write(import);
                break;
            case Statement.TypeAlias alias:
                Write(alias);
                break;
            case Statement.Function function:
                Write(function);
                break;
            case Statement.Class type:
                Write(type);
                break;
            case Statement.If branches:
                Write(branches);
                break;
            case Statement.While loop:
                Write(loop);
                break;
            case Statement.For loop:
                Write(loop);
                break;
            case Statement.Try guarded:
                Write(guarded);
                break;
            case Statement.With with:
                WriteWith(with, 0);
                break;
            case Statement.Match match:
                Write(match);
                break;
        }
    }

    private void Show(Statement.Evaluation evaluation)
    {
        int callee = Temporaries(2);
        Emit(Opcode.Prelude, callee, d: StringConstant("show_value"));
        Evaluate(evaluation.Value, callee + 1);
        Emit(Opcode.Callv, callee, 1, 0, -1);
    }

    private void Write(Statement.Assignment assignment)
    {
        if (
            Accumulators.PartOf(assignment) is { } part
            && TryAccumulate((Expression.Name)assignment.Targets[0], part, assignment.Value.Span, isInPlace: false)
        )
            return;
        if (assignment.Targets is [Expression.Name name] && LocalOf(name.Id) is >= 0 and var register)
        {
            Evaluate(assignment.Value, register);
            Bind(register, _scope.Mangle(name.Id));
            return;
        }
        if (assignment.Targets is [var only] && TryAssignInParallel(only, assignment.Value))
            return;
        // An earlier target can overwrite the variable that holds the value, as in `a, b = c = a`.
        int value = assignment.Targets.Length == 1 ? Operand(assignment.Value) : Temporary();
        if (assignment.Targets.Length > 1)
            Evaluate(assignment.Value, value);
        foreach (Expression target in assignment.Targets)
            Assign(target, value);
    }

    /// <summary><c>a, b = b, a</c> needs no tuple.</summary>
    private bool TryAssignInParallel(Expression target, Expression value)
    {
        if (target is not Expression.Tuple targets || value is not Expression.Tuple values)
            return false;
        int count = targets.Items.Length;
        bool plain =
            values.Items.Length == count
            && count <= ChunkLength
            && !targets.Items.Concat(values.Items).Any(item => item is Expression.Starred);
        if (!plain)
            return false;
        int first = EvaluateAll(values.Items);
        for (int i = 0; i < count; i++)
            Assign(targets.Items[i], first + i);
        return true;
    }

    /// <summary>Stores a register in any assignment target.</summary>
    private void Assign(Expression target, int value)
    {
        int top = _top;
        switch (target)
        {
            case Expression.Name name:
                At(name.Span);
                Store(name.Id, value);
                break;
            case Expression.Attribute attribute:
                int owner = Operand(attribute.Value);
                At(attribute.Span);
                Emit(Opcode.Setattr, owner, value, d: StringConstant(_scope.Mangle(attribute.Id)));
                break;
            case Expression.Subscript subscript:
                int container = Operand(subscript.Value);
                int index = Operand(subscript.Index);
                At(subscript.Span);
                Emit(Opcode.Setitem, container, index, value);
                break;
            case Expression.Sequence targets:
                Unpack(targets.Items, targets.Span, value);
                break;
        }
        _top = top;
    }

    private void Unpack(ImmutableArray<Expression> targets, Span span, int value)
    {
        int first = Temporaries(Math.Max(1, targets.Length));
        int star = Array.FindIndex([.. targets], target => target is Expression.Starred);
        At(span);
        if (star < 0)
            Emit(Opcode.Unpack, first, value, d: targets.Length);
        else
            Emit(Opcode.Unpackx, first, value, d: star | targets.Length - star - 1 << 16);
        for (int i = 0; i < targets.Length; i++)
            Assign(targets[i] is Expression.Starred starred ? starred.Value : targets[i], first + i);
    }

    private void Write(Statement.Augmentation augmentation)
    {
        switch (augmentation.Target)
        {
            case Expression.Name name
                when augmentation.Operator == "+"
                    && TryAccumulate(name, augmentation.Value, augmentation.Span, isInPlace: true):
                break;
            case Expression.Name name:
                // A := on the right can change the variable, but its earlier value must be used.
                int current = _frame.HasWalrus ? -1 : LocalOf(name.Id);
                int result = current >= 0 ? current : Temporary();
                At(name.Span);
                Load(name.Id, result);
                Augment(augmentation, result);
                if (current < 0)
                    Store(name.Id, result);
                break;
            case Expression.Attribute attribute:
                int owner = Operand(attribute.Value);
                int member = Temporary();
                int text = StringConstant(_scope.Mangle(attribute.Id));
                At(attribute.Span);
                Emit(Opcode.Getattr, member, owner, d: text);
                Augment(augmentation, member);
                At(attribute.Span);
                Emit(Opcode.Setattr, owner, member, d: text);
                break;
            case Expression.Subscript subscript:
                int container = Operand(subscript.Value);
                int index = Operand(subscript.Index);
                int item = Temporary();
                At(subscript.Span);
                Emit(Opcode.Getitem, item, container, index);
                Augment(augmentation, item);
                At(subscript.Span);
                Emit(Opcode.Setitem, container, index, item);
                break;
        }
    }

    private void Augment(Statement.Augmentation change, int register) =>
        Combine(new(change.Target, change.Operator, change.Value, change.Span), register, register, isInPlace: true);

    private void Write(Statement.Annotation annotation)
    {
        if (annotation.Value is not null)
            Assign(annotation.Target, Operand(annotation.Value));
        // Annotations inside functions are not evaluated.
        if (_scope.HasVariables)
            return;
        int pair = Temporaries(2);
        EvaluateType(annotation.Type, pair + 1);
        if (!StoresAnnotations || !annotation.IsSimple)
            return;
        int types = Temporary();
        string name = ((Expression.Name)annotation.Target).Id;
        Load(AllTypes, types);
        LoadConstant(_scope.Mangle(name), pair);
        Emit(Opcode.Setitem, types, pair, pair + 1);
    }

    private void Delete(Expression target)
    {
        switch (target)
        {
            case Expression.Name name when _module.Names.HasYield && !_module.Module.IsLibrary:
                // This might be the last reference to a generator, whose `finally` must then run.
                int callee = Temporaries(2);
                At(name.Span);
                Emit(Opcode.Prelude, callee, d: StringConstant("_dropped"));
                Load(name.Id, callee + 1);
                Delete(name.Id);
                Emit(Opcode.Callv, callee, 1, 0, -1);
                _top = callee;
                break;
            case Expression.Name name:
                At(name.Span);
                Delete(name.Id);
                break;
            case Expression.Attribute attribute:
                int owner = Operand(attribute.Value);
                At(attribute.Span);
                Emit(Opcode.Delattr, owner, d: StringConstant(_scope.Mangle(attribute.Id)));
                break;
            case Expression.Subscript subscript:
                int container = Operand(subscript.Value);
                int index = Operand(subscript.Index);
                At(subscript.Span);
                Emit(Opcode.Delitem, container, index);
                break;
            case Expression.Sequence targets:
                foreach (Expression item in targets.Items)
                    Delete(item);
                break;
        }
    }

    private void Write(Statement.Return returned)
    {
        int value = Temporary();
        EvaluateOrNone(returned.Value, value);
        At(returned.Span);
        Leave(Exit.Return, null, value);
    }

    private void Write(Statement.Raise raise)
    {
        ControlBlock.Handler? handler = _blocks.OfType<ControlBlock.Handler>().LastOrDefault();
        if (raise.Exception is null)
        {
            // Outside a handler, only a caller can know which exception is being handled.
            At(raise.Span);
            Emit(Opcode.Reraise, handler is { Exception: >= 0 } ? handler.Exception : NoRegister);
        }
        else
        {
            int exception = Operand(raise.Exception);
            bool none = raise.Cause is Expression.Constant { Value: null };
            int cause = raise.Cause is null || none ? NoRegister : Operand(raise.Cause);
            At(raise.Span);
            Emit(Opcode.Raise, exception, cause, none ? 1 : 0);
        }
        _bound = RegisterSet.All;
    }

    private void Write(Statement.Assert assertion)
    {
        if (_module.ExplainsAsserts && assertion.Test is Expression.Comparison { Steps: [var step] } comparison)
        {
            WriteExplainedAssert(assertion, comparison, step);
            return;
        }
        CodeLabel end = _code.NewLabel();
        Branch(assertion.Test, end, when: true);
        RegisterSet before = _bound;
        int exception = Temporary();
        At(assertion.Test.Span);
        Emit(Opcode.Prelude, exception, d: StringConstant("AssertionError"));
        if (assertion.Message is not null)
        {
            Evaluate(assertion.Message, Temporary());
            At(assertion.Test.Span);
            Emit(Opcode.Callv, exception, 1, 0, -1);
        }
        Emit(Opcode.Raise, exception, NoRegister);
        _code.Mark(end);
        _bound = before;
    }

    /// <summary>Emits a test assertion that keeps both operands to report them on failure.</summary>
    private void WriteExplainedAssert(Statement.Assert assertion, Expression.Comparison comparison, ComparisonStep step)
    {
        CodeLabel end = _code.NewLabel();
        int callee = Temporaries(4);
        Evaluate(comparison.First, callee + 1);
        Evaluate(step.Right, callee + 3);
        At(comparison.Span);
        Emit(OpcodeOf(step.Operator), callee, callee + 1, callee + 3);
        _code.Emit(Opcode.Jumpt, end, callee);
        RegisterSet before = _bound;
        Emit(Opcode.Prelude, callee, d: StringConstant("failed_comparison"));
        LoadConstant(step.Operator, callee + 2);
        if (assertion.Message is not null)
            Evaluate(assertion.Message, Temporary());
        At(comparison.Span);
        Emit(Opcode.Callv, callee, assertion.Message is null ? 3 : 4, 0, -1);
        Emit(Opcode.Raise, callee, NoRegister);
        _code.Mark(end);
        _bound = before;
    }

    private void Write(Statement.Import import)
    {
        foreach (ImportedModule module in import.Modules)
        {
            if (_module.UnusedImports.Contains(module))
                continue;
            int value = Temporary();
            At(module.Span);
            string first = module.Module.Split('.')[0];
            if (_module.Placeholders.Contains(module))
            {
                // `import urllib.request` binds urllib, which is available.
                if (module.Alias is null && LibrarySources.Has(first))
                {
                    Emit(Opcode.Import, value, d: StringConstant(first));
                    int name = Temporary();
                    LoadConstant(module.Module, name);
                    CallPrelude("missing_submodule", name, name);
                    _top = name;
                }
                else
                    LoadPlaceholder(module.Module, value);
                Store(module.Alias ?? first, value);
                continue;
            }
            CodeLabel imported = TryCustomImport(module.Module, module.Alias is not null, [], value);
            RejectIfInternal(module.Module);
            foreach (string part in _module.Module.PartsUsedOf(module))
                Emit(Opcode.Import, value, d: StringConstant($"{module.Module}.{part}"));
            Emit(Opcode.Import, value, d: StringConstant(module.Module));
            if (module.Alias is null && first != module.Module)
                Emit(Opcode.Import, value, d: StringConstant(first));
            _code.Mark(imported);
            Store(module.Alias ?? first, value);
        }
    }

    /// <summary>Code from <c>compile</c> can be given built-ins that lack or replace <c>__import__</c>.</summary>
    /// <returns>The label that it jumps to if a replacement has put a module in the target.</returns>
    private CodeLabel TryCustomImport(string module, bool hasAlias, IEnumerable<string> names, int target)
    {
        CodeLabel imported = _code.NewLabel();
        if (!_module.Names.FindsGlobalsByName)
            return imported;
        Value[] request = [module, hasAlias, .. names.Select(name => (Value)name)];
        LoadConstant(new TupleObject(request), target);
        CallPrelude("custom_import", target, target);
        _code.Emit(Opcode.Jumpt, imported, target);
        return imported;
    }

    /// <summary>
    /// An import inside <c>try</c> passes the compile-time check, and the machine would find the internal module.
    /// </summary>
    private void RejectIfInternal(string module)
    {
        if (_module.Module.IsLibrary || !_module.IsInternal(module))
            return;
        int name = Temporary();
        LoadConstant(module, name);
        CallPrelude("reject_import", name, name);
        _top = name;
    }

    private void LoadPlaceholder(string name, int target)
    {
        LoadConstant(name, target);
        CallPrelude("missing_import", target, target);
    }

    private void Write(Statement.ImportFrom import)
    {
        if (import is { Module: "__future__", Level: 0 })
            return;
        if (!import.Names.IsEmpty && import.Names.All(_module.UnusedImports.Contains))
            return;
        int module = Temporary();
        int value = Temporary();
        // With too many dots, Python fails at run time. A module name that starts with a dot has the same effect.
        string source = _module.Module.Resolve(import) ?? "." + import.Module;
        At(import.Span);
        IEnumerable<string> names = import.Names.Select(name => name.Name).DefaultIfEmpty("*");
        CodeLabel imported = TryCustomImport(source, hasAlias: false, names, module);
        if (!import.IsImplied)
            RejectIfInternal(source);
        if (
            import.Names.IsEmpty
            || !import.Names.All(name => _module.Placeholders.Contains(name) || _module.UnusedImports.Contains(name))
        )
            Emit(Opcode.Import, module, d: StringConstant(source));
        _code.Mark(imported);
        if (import.Names.IsEmpty && !LibrarySources.Has(source) && source != ShapedModule.Prelude)
        {
            // The names in a user module are known only after it has run.
            foreach (string name in _module.Names.FindsGlobalsByName ? [] : _module.StarNames(source))
            {
                _module.Errors.Source.Spend(2 + name.Length / 16);
                Image.Global(_module.GlobalsNumber, name);
            }
            Emit(Opcode.Prelude, value, d: StringConstant("import_all"));
            Move(Temporary(), module);
            LoadConstant(_module.Names.FindsGlobalsByName ? Value.None : _module.Module.Name, Temporary());
            Emit(Opcode.Callv, value, 2, 0, -1);
        }
        else if (import.Names.IsEmpty)
        {
            foreach (string name in _module.StarNames(source))
            {
                Emit(Opcode.Importfrom, value, module, d: StringConstant(name));
                Store(name, value);
            }
        }
        foreach (ImportedName name in import.Names)
        {
            if (_module.UnusedImports.Contains(name))
                continue;
            At(name.Span);
            if (_module.IsSubmodule(source, name.Name))
                Emit(Opcode.Import, value, d: StringConstant($"{source}.{name.Name}"));
            // The package might have replaced its submodule with a function: `from .parse import parse`.
            if (_module.Placeholders.Contains(name))
                LoadPlaceholder($"{source}.{name.Name}", value);
            else
                Emit(Opcode.Importfrom, value, module, d: StringConstant(name.Name));
            Store(name.BoundName, value);
        }
    }
}
