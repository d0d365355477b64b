using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>
/// Selects what to inline at a call: the paths on which the callee returns within a few instructions, including nested
/// calls that do the same. A recursive function is therefore inlined into itself a few times.
/// </summary>
internal sealed class Inliner
{
    /// <summary>The maximum words of one function on a path.</summary>
    private const int MaxPathLength = 16;

    /// <summary>The maximum depth of nested inlining.</summary>
    private const int MaxLevels = 3;

    /// <summary>The maximum words inlined for one call.</summary>
    private const int MaxWords = 80;

    private const int MaxLocals = 8;

    private readonly RegionGraph _graph;
    private readonly Func<int, bool> _isAllowed;
    private readonly int _levels;
    private readonly int _maxWords;
    private int _visited;

    private Inliner(RegionGraph graph, Func<int, bool> isAllowed, int levels, int maxWords)
    {
        _graph = graph;
        _isAllowed = isAllowed;
        _levels = levels;
        _maxWords = maxWords;
    }

    /// <param name="isAllowed">Whether an instruction can be inlined at the call.</param>
    /// <param name="maxWords">The maximum words to inline.</param>
    /// <returns>The most deeply inlined path that fits, or null if the function has no short path.</returns>
    public static InlinePath? Find(RegionGraph graph, int call, Func<int, bool> isAllowed, int maxWords)
    {
        maxWords = Math.Min(maxWords, MaxWords);
        for (int levels = MaxLevels; levels > 0; levels--)
        {
            var inliner = new Inliner(graph, isAllowed, levels, maxWords);
            VirtualStack stack = VirtualStack.Empty.Call(graph.AddressOf(graph.Next(call)));
            InlinePath? path = inliner.FindFrom(graph[call].Target, stack, 1, 0);
            if (inliner._visited <= maxWords && path is not null)
                return path;
        }
        return null;
    }

    /// <returns>Null if no short path from here returns.</returns>
    private InlinePath? FindFrom(int index, VirtualStack stack, int level, int length)
    {
        if (length >= MaxPathLength)
            return null;
        _visited++;
        if (_visited > _maxWords)
            return null;
        if (!_graph.IsInside(index) || !_isAllowed(index))
            return null;
        int next = _graph.Next(index);
        int words = next - index;
        switch (_graph.FlowOf(index))
        {
            case Flow.Return:
                return FindReturn(index, stack, level);
            case Flow.Compare when _graph.IsFusedWithNext(index) && _isAllowed(next):
                return FindBranch(index, next, stack, level, length + 2);
            case Flow.JumpIf or Flow.JumpIfNot:
                return FindBranch(index, index, stack, level, length + 1);
            case Flow.Jump when _graph[index].Target > index:
                return FindFrom(_graph[index].Target, stack, level, length + 1) is { } there
                    ? InlinePath.Instruction.Of(index, 1, stack, 0, there)
                    : null;
            case Flow.Call when level < _levels:
                return FindCall(index, stack, level, length + 1);
            case Flow.Straight or Flow.Compare or Flow.Guarded:
                return
                    After(index, stack, out int dipped) is { } after
                    && FindFrom(next, after, level, length + words) is { } rest
                    ? InlinePath.Instruction.Of(index, words, after, dipped, rest)
                    : null;
            default:
                return null;
        }
    }

    private InlinePath? FindBranch(int compare, int jump, VirtualStack stack, int level, int length)
    {
        if (_graph.FlowOf(jump) == Flow.RegisterJumpIf || _graph[jump].Target <= jump)
            return null;
        int target = _graph[jump].Target;
        int next = _graph.Next(jump);
        InlinePath? taken = FindFrom(target, stack, level, length);
        InlinePath? not = FindFrom(next, stack, level, length);
        return taken is null && not is null
            ? null
            : InlinePath.Branch.Of(
                compare,
                jump,
                taken ?? InlinePath.SideExit.Of(target, stack),
                not ?? InlinePath.SideExit.Of(next, stack)
            );
    }

    private InlinePath? FindCall(int call, VirtualStack stack, int level, int length)
    {
        int site = _graph.Next(call);
        InlinePath? function = FindFrom(_graph[call].Target, stack.Call(_graph.AddressOf(site)), level + 1, 0);
        if (function?.Dropped is not { } dropped || stack.Pop(dropped) is not { } after)
            return null;
        return FindFrom(site, after, level, length) is { } rest ? InlinePath.Call.Of(call, function, rest) : null;
    }

    private InlinePath? FindReturn(int index, VirtualStack stack, int level)
    {
        int dropped = (Opcode)_graph[index].Code == Opcode.Retn ? _graph[index].Value : 0;
        // The outermost function drops slots from the real stack.
        return InlinePath.Return.Of(dropped, level == 1 ? dropped : 0);
    }

    /// <param name="dipped">The number of slots that must exist below the depth.</param>
    /// <returns>The stack after the instruction, or null if the virtual stack cannot represent it.</returns>
    private VirtualStack? After(int index, VirtualStack stack, out int dipped)
    {
        ref Decoded word = ref _graph[index];
        dipped = 0;
        switch ((Opcode)word.Code)
        {
            case Opcode.Push:
                return stack.Push();
            case Opcode.Pop:
                return stack.Pop(1);
            case Opcode.Drop:
                return stack.Pop(word.Value);
            case Opcode.Lds or Opcode.Sts:
                dipped = Math.Max(0, -(stack.Frame + word.Value));
                return stack.IsAccessible(word.Value) ? stack : null;
            case Opcode.Enter when word.Value <= MaxLocals:
                for (int slot = 0; slot < word.Value; slot++)
                    stack = stack.Push();
                return stack;
            case Opcode.Enter or Opcode.Pushf or Opcode.Popf:
                return null;
            default:
                return stack;
        }
    }
}
