using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>
/// Selects what to inline at a call: the paths on which the callee returns within a few instructions, including nested
/// calls that do the same. A recursive function is therefore inlined into itself a few times.
/// </summary>
internal sealed class Inliner(RegionGraph graph, Func<int, bool> isAllowed, int levels, int maxWords)
{
    /// <summary>The maximum words of one function on a path.</summary>
    private const int MaxPathLength = 16;

    /// <summary>The maximum depth of nested inlining.</summary>
    private const int MaxLevels = 3;

    /// <summary>The maximum words inlined for one call.</summary>
    private const int MaxWords = 80;

    /// <summary><c>ENTER</c> counts as one word, but inlining it tracks a stack slot for each local.</summary>
    private const int MaxLocals = 8;

    private int _visited;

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
        if (_visited > maxWords)
            return null;
        if (!graph.IsInside(index) || !isAllowed(index))
            return null;
        int next = graph.Next(index);
        int words = next - index;
        switch (graph.FlowOf(index))
        {
            case Flow.Return:
                // The outermost function drops slots from the real stack.
                return new InlinePath.Return(graph[index].Value, SlotsBelow: level == 1 ? graph[index].Value : 0);
            case Flow.Compare when graph.IsFusedWithNext(index) && isAllowed(next):
                return FindBranch(index, next, stack, level, length + 2);
            case Flow.JumpIf or Flow.JumpIfNot:
                return FindBranch(index, index, stack, level, length + 1);
            case Flow.Jump when graph[index].Target > index:
                return FindFrom(graph[index].Target, stack, level, length + 1) is { } there
                    ? new InlinePath.Instruction(index, 1, stack, 0, there)
                    : null;
            case Flow.Call when level < levels:
                return FindCall(index, stack, level, length + 1);
            case Flow.Straight or Flow.Compare or Flow.Guarded:
                return
                    After(index, stack, out int slotsBelow) is { } after
                    && FindFrom(next, after, level, length + words) is { } rest
                    ? new InlinePath.Instruction(index, words, after, slotsBelow, rest)
                    : null;
            default:
                return null;
        }
    }

    /// <returns>Null if neither path returns, or if they drop different numbers of slots.</returns>
    private InlinePath? FindBranch(int compare, int jump, VirtualStack stack, int level, int length)
    {
        if (graph.FlowOf(jump) == Flow.RegisterJumpIf || graph[jump].Target <= jump)
            return null;
        int target = graph[jump].Target;
        int next = graph.Next(jump);
        InlinePath? taken = FindFrom(target, stack, level, length);
        InlinePath? notTaken = FindFrom(next, stack, level, length);
        if (taken is null && notTaken is null)
            return null;
        if (taken is not null && notTaken is not null && taken.Dropped != notTaken.Dropped)
            return null;
        taken ??= new InlinePath.SideExit(target, stack.Count);
        notTaken ??= new InlinePath.SideExit(next, stack.Count);
        return new InlinePath.Branch(compare, next - compare, taken, notTaken);
    }

    private InlinePath? FindCall(int call, VirtualStack stack, int level, int length)
    {
        int site = graph.Next(call);
        InlinePath? function = FindFrom(graph[call].Target, stack.Call(graph.AddressOf(site)), level + 1, 0);
        if (function?.Dropped is not { } dropped || stack.Pop(dropped) is not { } after)
            return null;
        return FindFrom(site, after, level, length) is { } rest ? new InlinePath.Call(call, function, rest) : null;
    }

    /// <param name="slotsBelow">The number of slots that must exist below the depth.</param>
    /// <returns>The stack after the instruction, or null if the virtual stack cannot represent it.</returns>
    private VirtualStack? After(int index, VirtualStack stack, out int slotsBelow)
    {
        ref Decoded word = ref graph[index];
        slotsBelow = 0;
        switch ((Opcode)word.Code)
        {
            case Opcode.Push:
                return stack.Push();
            case Opcode.Pop:
                return stack.Pop(1);
            case Opcode.Drop:
                return stack.Pop(word.Value);
            case Opcode.Lds or Opcode.Sts:
                slotsBelow = Math.Max(0, -(stack.Frame + word.Value));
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
