using System.Collections.Immutable;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// <c>match</c>. Prelude functions perform the structural tests, and captures stay in temporaries until the whole
/// pattern matches.
/// </summary>
internal sealed partial class FunctionCompiler
{
    private readonly record struct Captured(string Name, int Register);

    private void Write(Statement.Match match)
    {
        int subject = Temporary();
        Evaluate(match.Subject, subject);
        CodeLabel end = _code.NewLabel();
        RegisterSet after = RegisterSet.All;
        foreach (MatchCase branch in match.Cases)
        {
            int top = _top;
            CodeLabel next = _code.NewLabel();
            RegisterSet before = _bound;
            var captured = new List<Captured>();
            Match(branch.Pattern, subject, next, captured);
            foreach ((string name, int register) in captured)
                Store(name, register);
            if (branch.Guard is not null)
                Branch(branch.Guard, next, when: false);
            _top = top;
            Write(branch.Body);
            after &= _bound;
            Jump(end);
            _code.Mark(next);
            _bound = before;
            _top = top;
        }
        _code.Mark(end);
        _bound &= after;
    }

    /// <summary>
    /// Emits a match that falls through on success and jumps on failure. Captures remain in allocated temporaries.
    /// </summary>
    private void Match(Pattern pattern, int value, CodeLabel fails, List<Captured> captured)
    {
        if (_isOutOfRegisters)
            return;
        At(pattern.Span);
        switch (pattern)
        {
            case Pattern.Value constant:
                MatchValue(constant, value, fails);
                break;
            case Pattern.Capture or Pattern.Star when pattern.OwnName() is { } name:
                captured.Add(new(name, value));
                break;
            case Pattern.As named:
                Match(named.Inner, value, fails, captured);
                captured.Add(new(named.Name, value));
                break;
            case Pattern.Or or:
                MatchAny(or, value, fails, captured);
                break;
            case Pattern.Sequence sequence:
                MatchSequence(sequence, value, fails, captured);
                break;
            case Pattern.Mapping mapping:
                MatchMapping(mapping, value, fails, captured);
                break;
            case Pattern.Class type:
                MatchClass(type, value, fails, captured);
                break;
        }
    }

    private void MatchValue(Pattern.Value constant, int value, CodeLabel fails)
    {
        int result = Temporary();
        bool singleton = constant.Expression is Expression.Constant { Value: null or bool };
        Evaluate(constant.Expression, result);
        At(constant.Span);
        Emit(singleton ? Opcode.Is : Opcode.Eqv, result, value, result);
        _code.Emit(Opcode.Jumpf, fails, result);
        _top = result;
    }

    /// <summary>All alternatives bind the same names, and each moves them to the same registers.</summary>
    private void MatchAny(Pattern.Or or, int value, CodeLabel fails, List<Captured> captured)
    {
        var names = new List<string>();
        or.CollectNames(names);
        int first = Temporaries(names.Count);
        CodeLabel fits = _code.NewLabel();
        for (int i = 0; i < or.Alternatives.Length; i++)
        {
            int top = _top;
            bool last = i == or.Alternatives.Length - 1;
            CodeLabel next = last ? fails : _code.NewLabel();
            var own = new List<Captured>();
            Match(or.Alternatives[i], value, next, own);
            foreach ((string name, int register) in own)
                Move(first + names.IndexOf(name), register);
            if (!last)
            {
                Jump(fits);
                _code.Mark(next);
            }
            _top = top;
        }
        _code.Mark(fits);
        for (int i = 0; i < names.Count; i++)
            captured.Add(new(names[i], first + i));
    }

    /// <summary>Calls a library function that returns the parts of a matching value, or None.</summary>
    /// <returns>The register with the parts. Higher registers are free.</returns>
    private int EmitDestructuring(
        string function,
        CodeLabel fails,
        int value,
        params ReadOnlySpan<Action<int>> arguments
    )
    {
        int callee = Temporaries(2 + arguments.Length);
        Emit(Opcode.Prelude, callee, d: StringConstant(function));
        Move(callee + 1, value);
        for (int i = 0; i < arguments.Length; i++)
            arguments[i](callee + 2 + i);
        Emit(Opcode.Callv, callee, 1 + arguments.Length, 0, -1);
        LoadNone(callee + 1);
        Emit(Opcode.Isnot, callee + 1, callee, callee + 1);
        _code.Emit(Opcode.Jumpf, fails, callee + 1);
        _top = callee + 1;
        return callee;
    }

    private void MatchSequence(Pattern.Sequence sequence, int value, CodeLabel fails, List<Captured> captured)
    {
        int star = Array.FindIndex([.. sequence.Items], item => item is Pattern.Star);
        int count = sequence.Items.Length;
        int parts = EmitDestructuring(
            "_match_sequence",
            fails,
            value,
            register => LoadConstant(star < 0 ? count : count - 1, register),
            register => LoadConstant(star >= 0, register)
        );
        if (count == 0)
            return;
        int first = Temporaries(count);
        if (star < 0)
            Emit(Opcode.Unpack, first, parts, d: count);
        else if (sequence.Items[star] is Pattern.Star { Name: null })
            TakeEnds(parts, first, star, count);
        else
            Emit(Opcode.Unpackx, first, parts, d: star | count - star - 1 << 16);
        for (int i = 0; i < count; i++)
            Match(sequence.Items[i], first + i, fails, captured);
    }

    /// <summary>
    /// Extracts the items around a <c>*_</c> without iterating over the middle, which can be infinite.
    /// </summary>
    private void TakeEnds(int sequence, int first, int star, int count)
    {
        int length = Temporary();
        if (star < count - 1)
            CallPrelude("len", sequence, length);
        for (int i = 0; i < count; i++)
        {
            if (i == star)
                continue;
            LoadConstant(i < star ? i : i - count, first + i);
            if (i > star)
                Emit(Opcode.Addv, first + i, first + i, length);
            Emit(Opcode.Getitem, first + i, sequence, first + i);
        }
        _top = length;
    }

    private void MatchMapping(Pattern.Mapping mapping, int value, CodeLabel fails, List<Captured> captured)
    {
        int count = mapping.Items.Length;
        ImmutableArray<Expression> keys = [.. mapping.Items.Select(item => item.Key)];
        int parts = EmitDestructuring(
            "_match_mapping",
            fails,
            value,
            register => Evaluate(new Expression.Tuple(keys, mapping.Span), register),
            register => LoadConstant(mapping.Rest is not null, register)
        );
        // The values in key order, followed by a dict of the rest if the pattern captures it.
        int wanted = count + (mapping.Rest is null ? 0 : 1);
        if (wanted == 0)
            return;
        int first = Temporaries(wanted);
        Emit(Opcode.Unpack, first, parts, d: wanted);
        for (int i = 0; i < count; i++)
            Match(mapping.Items[i].Value, first + i, fails, captured);
        if (mapping.Rest is not null)
            captured.Add(new(mapping.Rest, first + count));
    }

    private void MatchClass(Pattern.Class type, int value, CodeLabel fails, List<Captured> captured)
    {
        ImmutableArray<Pattern> items = [.. type.Positional, .. type.Keywords.Select(keyword => keyword.Value)];
        Value[] names = [.. type.Keywords.Select(keyword => (Value)keyword.Name)];
        int parts = EmitDestructuring(
            "_match_class",
            fails,
            value,
            register => Evaluate(type.Type, register),
            register => LoadConstant(type.Positional.Length, register),
            register => LoadConstant(new TupleObject(names), register)
        );
        if (items.IsEmpty)
            return;
        int first = Temporaries(items.Length);
        Emit(Opcode.Unpack, first, parts, d: items.Length);
        for (int i = 0; i < items.Length; i++)
            Match(items[i], first + i, fails, captured);
    }
}
