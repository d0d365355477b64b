using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Turns a parsed pattern into instructions.</summary>
[ChargedByCaller("The weight of the pattern; see PatternObject.Compile.")]
internal sealed class RegexCompiler
{
    private readonly List<int> _code = [];
    private readonly List<CharacterSet> _sets = [];
    private int _registers;

    private RegexCompiler(int registers) => _registers = registers;

    public static RegexProgram Compile(ParsedPattern pattern)
    {
        var compiler = new RegexCompiler(2 * pattern.Groups + 3);
        compiler.Add(pattern.Root);
        compiler.Emit(RegexOperation.Matched);
        // A matcher that was suspended while backtracking resumes here.
        compiler.Emit(RegexOperation.Fail);
        RegexStart start = RegexStartFinder.Find(pattern.Root);
        return new RegexProgram(pattern, [.. compiler._code], [.. compiler._sets], compiler._registers, start);
    }

    private int Here => _code.Count;

    private void Emit(RegexOperation operation, params ReadOnlySpan<int> operands)
    {
        _code.Add((int)operation);
        _code.AddRange(operands);
    }

    /// <param name="next">The following node in the same sequence, or null.</param>
    private void Add(RegexNode node, RegexNode? next = null)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        switch (node)
        {
            case RegexNode.Character character:
                Emit(RegexOperation.Character, character.Code);
                break;
            case RegexNode.AnyBut other:
                Emit(RegexOperation.AnyBut, other.Code);
                break;
            case RegexNode.AnyCharacter any:
                Emit(any.AlsoNewline ? RegexOperation.Any : RegexOperation.AnyInLine, 0);
                break;
            case RegexNode.OneOf oneOf:
                Emit(RegexOperation.OneOf, _sets.Count);
                _sets.Add(oneOf.Set);
                break;
            case RegexNode.Sequence sequence:
                AddSequence(sequence, next);
                break;
            case RegexNode.Alternatives alternatives:
                AddAlternatives(alternatives);
                break;
            case RegexNode.Group group:
                Emit(RegexOperation.Keep, 2 * group.Number);
                Add(group.Body);
                Emit(RegexOperation.CloseGroup, group.Number);
                break;
            case RegexNode.Repeat repeat:
                AddRepeat(repeat, next);
                break;
            case RegexNode.Place place:
                Emit(place.Operation);
                break;
            case RegexNode.GroupReference { IgnoresCase: true } reference:
                Emit(RegexOperation.SameAsGroupInAnyCase, reference.Number, reference.AsciiOnly ? 1 : 0);
                break;
            case RegexNode.GroupReference reference:
                Emit(RegexOperation.SameAsGroup, reference.Number);
                break;
            case RegexNode.Look look:
                AddLook(look);
                break;
            case RegexNode.Atomic atomic:
                AddHeld(() => Add(atomic.Body));
                break;
            case RegexNode.Conditional conditional:
                AddConditional(conditional);
                break;
            default:
                Emit(RegexOperation.Fail);
                break;
        }
    }

    private void AddSequence(RegexNode.Sequence sequence, RegexNode? next)
    {
        RegexNode[] parts = sequence.Parts;
        for (int index = 0; index < parts.Length; index++)
        {
            int end = index;
            while (end < parts.Length && parts[end] is RegexNode.Character)
                end++;
            if (end - index < 2)
            {
                Add(parts[index], index + 1 < parts.Length ? parts[index + 1] : next);
                continue;
            }
            Emit(RegexOperation.Text, end - index);
            for (; index < end; index++)
                _code.Add(((RegexNode.Character)parts[index]).Code);
            index--;
        }
    }

    private void AddAlternatives(RegexNode.Alternatives alternatives)
    {
        var ends = new List<int>();
        for (int index = 0; index < alternatives.Choices.Length; index++)
        {
            RegexNode choice = alternatives.Choices[index];
            if (index == alternatives.Choices.Length - 1)
            {
                Add(choice);
                break;
            }
            int first = FirstCharacter(choice);
            if (first >= 0)
                Emit(RegexOperation.TryCharacter, 0, first);
            else
                Emit(RegexOperation.Try, 0);
            int other = Here - (first >= 0 ? 2 : 1);
            Add(choice);
            Emit(RegexOperation.Jump, 0);
            ends.Add(Here - 1);
            _code[other] = Here;
        }
        foreach (int end in ends)
            _code[end] = Here;
    }

    /// <summary>Returns the character that every match of a node starts with, or -1.</summary>
    private static int FirstCharacter(RegexNode? node) =>
        node switch
        {
            RegexNode.Character character => character.Code,
            RegexNode.Sequence { Parts: [var first, ..] } => FirstCharacter(first),
            RegexNode.Group group => FirstCharacter(group.Body),
            RegexNode.Repeat { Minimum: > 0 } repeat => FirstCharacter(repeat.Body),
            _ => -1,
        };

    private void AddRepeat(RegexNode.Repeat repeat, RegexNode? next)
    {
        if (repeat.Maximum == 0)
            return;
        if (repeat.Body is RegexNode.Character or RegexNode.AnyBut or RegexNode.AnyCharacter or RegexNode.OneOf)
        {
            RegexOperation run = repeat.Kind switch
            {
                RepeatKind.Greedy => RegexOperation.GreedyRun,
                RepeatKind.Lazy => RegexOperation.LazyRun,
                _ => RegexOperation.PossessiveRun,
            };
            Emit(run, repeat.Minimum, repeat.Maximum, FirstCharacter(next));
            Add(repeat.Body);
        }
        else if (repeat.Kind == RepeatKind.Possessive)
            AddHeld(() => AddLoop(repeat, isGreedy: true));
        else
            AddLoop(repeat, repeat.Kind == RepeatKind.Greedy);
    }

    private void AddLoop(RegexNode.Repeat repeat, bool isGreedy)
    {
        if (repeat is { Minimum: 0, Maximum: 1 })
            AddOptional(repeat.Body, isGreedy);
        else if (repeat is not { Minimum: <= 1, Maximum: RegexNode.NoLimit } || repeat.Body.MinLength == 0)
            AddCounted(repeat, isGreedy);
        else
        {
            int enter = Here;
            if (repeat.Minimum == 0)
                Emit(RegexOperation.Jump, 0);
            int start = Here;
            Add(repeat.Body);
            if (repeat.Minimum == 0)
                _code[enter + 1] = Here;
            AddTry(start, isGreedy);
        }
    }

    /// <summary>Emits the choice between repeating and continuing, in greedy or lazy order.</summary>
    private void AddTry(int start, bool isGreedy)
    {
        if (isGreedy)
        {
            Emit(RegexOperation.Try, Here + 4);
            Emit(RegexOperation.Jump, start);
        }
        else
            Emit(RegexOperation.Try, start);
    }

    private void AddOptional(RegexNode body, bool isGreedy)
    {
        Emit(RegexOperation.Try, 0);
        int other = Here - 1;
        if (isGreedy)
        {
            Add(body);
            _code[other] = Here;
            return;
        }
        Emit(RegexOperation.Jump, 0);
        int end = Here - 1;
        _code[other] = Here;
        Add(body);
        _code[end] = Here;
    }

    private void AddCounted(RegexNode.Repeat repeat, bool isGreedy)
    {
        int register = _registers;
        _registers += 2;
        Emit(RegexOperation.Set, register, -1);
        Emit(RegexOperation.Set, register + 1, 0);
        int loop = Here;
        Emit(RegexOperation.Again, register, repeat.Minimum, repeat.Maximum, 0, isGreedy ? 1 : 0);
        Emit(RegexOperation.OneMore, register, repeat.Maximum);
        Add(repeat.Body);
        Emit(RegexOperation.Jump, loop);
        _code[loop + 4] = Here;
    }

    private void AddHeld(Action body)
    {
        int register = _registers++;
        Emit(RegexOperation.Hold, register);
        body();
        Emit(RegexOperation.Commit, register);
    }

    private void AddLook(RegexNode.Look look)
    {
        int register = _registers;
        _registers += 2;
        int back = look.IsBehind ? (int)look.Body.MinLength : 0;
        if (look.IsNegative)
            Emit(RegexOperation.LookNot, register, back, 0);
        else
            Emit(RegexOperation.Look, register, back);
        int after = Here - 1;
        Add(look.Body);
        Emit(look.IsNegative ? RegexOperation.LookNotEnd : RegexOperation.LookEnd, register);
        if (look.IsNegative)
            _code[after] = Here;
    }

    private void AddConditional(RegexNode.Conditional conditional)
    {
        Emit(RegexOperation.IfGroup, conditional.Number, 0);
        int otherwise = Here - 1;
        Add(conditional.Yes);
        Emit(RegexOperation.Jump, 0);
        int end = Here - 1;
        _code[otherwise] = Here;
        Add(conditional.No);
        _code[end] = Here;
    }
}
