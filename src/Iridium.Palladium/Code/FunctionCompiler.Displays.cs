using System.Collections.Immutable;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;

namespace Iridium.Palladium.Code;

/// <summary>Lists, tuples, sets, dicts and f-strings.</summary>
internal sealed partial class FunctionCompiler
{
    /// <summary>
    /// The maximum number of items evaluated into registers at once. Longer displays are built item by item.
    /// </summary>
    private const int ChunkLength = 32;

    /// <returns>The first of the consecutive temporaries that hold the values.</returns>
    private int EvaluateAll(ImmutableArray<Expression> items)
    {
        int first = Temporaries(items.Length);
        for (int i = 0; i < items.Length; i++)
            Evaluate(items[i], first + i);
        return first;
    }

    private void EvaluateItems(ImmutableArray<Expression> items, Opcode opcode, int target)
    {
        bool starred = items.Any(item => item is Expression.Starred);
        if (!starred && items.Length <= ChunkLength)
        {
            Emit(opcode, target, items.IsEmpty ? target : EvaluateAll(items), d: items.Length);
            return;
        }
        int collected = Scratch(target);
        Emit(opcode == Opcode.Set ? Opcode.Set : Opcode.List, collected, collected, d: 0);
        foreach (Expression item in items)
        {
            int top = _top;
            int value = Operand(item is Expression.Starred unpacked ? unpacked.Value : item);
            At(item.Span);
            if (item is Expression.Starred)
                Emit(Opcode.Extend, collected, value);
            else
                Emit(opcode == Opcode.Set ? Opcode.Setadd : Opcode.Append, collected, value);
            _top = top;
        }
        if (opcode == Opcode.Tuple)
            Emit(Opcode.Totuple, target, collected);
        else
            Move(target, collected);
    }

    private void EvaluateDict(Expression.Dict dict, int target)
    {
        if (dict.Items.Length <= ChunkLength / 2 && dict.Items.All(item => item.Key is not null))
        {
            int first = dict.Items.IsEmpty ? target : Temporaries(2 * dict.Items.Length);
            for (int i = 0; i < dict.Items.Length; i++)
            {
                Evaluate(dict.Items[i].Key!, first + 2 * i);
                Evaluate(dict.Items[i].Value, first + 2 * i + 1);
            }
            At(dict.Span);
            Emit(Opcode.Dict, target, first, d: dict.Items.Length);
            return;
        }
        int collected = Scratch(target);
        Emit(Opcode.Dict, collected, collected, d: 0);
        foreach (DictItem item in dict.Items)
        {
            int top = _top;
            int key = item.Key is null ? -1 : Operand(item.Key);
            int value = Operand(item.Value);
            At(item.Key is null ? item.Value.Span : item.Key.Span.To(item.Value.Span));
            if (key < 0)
                Emit(Opcode.Merge, collected, value);
            else
                Emit(Opcode.Dictset, collected, key, value);
            _top = top;
        }
        Move(target, collected);
    }

    private void EvaluateFormat(Expression.Format format, int target)
    {
        if (format.Parts is [FormatPart.Field only])
        {
            EvaluateField(only, target);
            return;
        }
        int first = _top;
        foreach (FormatPart part in format.Parts)
        {
            if (_top - first == ChunkLength)
            {
                Emit(Opcode.Join, first, first, d: ChunkLength);
                _top = first + 1;
            }
            int register = Temporary();
            if (part is FormatPart.Field field)
                EvaluateField(field, register);
            else
                LoadConstant(((FormatPart.Text)part).Value, register);
        }
        Emit(Opcode.Join, target, first == _top ? target : first, d: _top - first);
    }

    private void EvaluateField(FormatPart.Field field, int target)
    {
        int top = _top;
        int value = Operand(field.Value);
        int specification = field.Specification is null ? NoRegister : Temporary();
        if (field.Specification is not null)
            Evaluate(field.Specification, specification);
        At(field.Span);
        Emit(Opcode.Format, target, value, specification, field.Conversion);
        _top = top;
    }
}
