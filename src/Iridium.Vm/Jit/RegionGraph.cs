using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>
/// The control-flow graph of one region: where basic blocks start, where it can be entered, where returns and register
/// jumps may lead, and where the flag is live.
/// </summary>
internal sealed class RegionGraph
{
    private readonly DecodedProgram _program;
    private readonly bool[] _leader;
    private readonly bool[] _entry;
    private readonly bool[] _flagLive;
    private readonly int[] _anchor;
    private readonly Dictionary<int, int[]> _targets = [];
    private readonly Dictionary<int, int> _constantFrom = [];

    public RegionGraph(DecodedProgram program, int start, int end)
    {
        _program = program;
        Start = start;
        End = end;
        _leader = new bool[end - start + 1];
        _entry = new bool[end - start + 1];
        _flagLive = new bool[end - start + 1];
        MarkDirectTargets();
        MarkRegisterTargets();
        MarkReturns();
        for (int index = start; index < end; index = Next(index))
            if (Flows.EndsBlock(FlowOf(index)))
                Mark(_leader, Next(index));
        for (int index = start; index < end; index++)
            _leader[index - start] |= _entry[index - start];
        _anchor = new int[end - start];
        for (int index = start, anchor = start; index < end; index++)
        {
            if (IsEntry(index))
                anchor = index;
            _anchor[index - start] = anchor;
        }
        FindFlagLiveness();
    }

    public int Start { get; }

    /// <summary>The index after the last word.</summary>
    public int End { get; }

    /// <summary>The first instruction of each basic block.</summary>
    public IEnumerable<int> Leaders => Instructions().Where(IsLeader);

    public ref Decoded this[int index] => ref _program.Words[index];

    public bool IsInside(int index) => index >= Start && index < End;

    public bool IsLeader(int index) => IsInside(index) && _leader[index - Start];

    /// <summary>Whether a slice may start here.</summary>
    public bool IsEntry(int index) => IsInside(index) && _entry[index - Start];

    /// <summary>
    /// Returns the nearest preceding entry point, from which fuel is counted. Outside the region, each index is its own
    /// anchor.
    /// </summary>
    public int AnchorOf(int index) => IsInside(index) ? _anchor[index - Start] : index;

    /// <summary>Whether the flag's value on entry to a block can be read before it is overwritten.</summary>
    public bool IsFlagLive(int index) => !IsInside(index) || _flagLive[index - Start];

    public Flow FlowOf(int index) => Flows.Of(in _program.Words[index]);

    public int Next(int index) => index + _program.Words[index].Length;

    public IEnumerable<int> Instructions() => Instructions(Start, End);

    public IEnumerable<int> Instructions(int start, int end)
    {
        for (int index = start; index < end; index = Next(index))
            yield return index;
    }

    public IEnumerable<int> RestOfBlock(int first) =>
        Instructions(first, End).TakeWhile(index => index == first || !IsLeader(index));

    public int AddressOf(int index) => _program.AddressOf(index);

    public double Constant(int index) => _program.Constants[index];

    /// <summary>Returns the predicted targets of a return or register jump, most likely first.</summary>
    public int[] TargetsOf(int index) => _targets.GetValueOrDefault(index, []);

    /// <summary>
    /// Whether a register jump can only go to its one target, because its block has just loaded it.
    /// </summary>
    public bool IsCertain(int index) =>
        _constantFrom.TryGetValue(index, out int load) && RestOfBlock(load).Contains(index);

    /// <summary>Whether a comparison and the following conditional jump can be fused.</summary>
    public bool IsFusedWithNext(int index)
    {
        int next = Next(index);
        return FlowOf(index) == Flow.Compare
            && IsInside(next)
            && !IsLeader(next)
            && FlowOf(next) is Flow.JumpIf or Flow.JumpIfNot or Flow.RegisterJumpIf;
    }

    /// <summary>Returns all successors within the program, for finding loops and functions.</summary>
    public IEnumerable<int> SuccessorsOf(int index)
    {
        Flow flow = FlowOf(index);
        if (Flows.IsDirectJump(flow))
            yield return this[index].Target;
        if (flow is Flow.RegisterJump or Flow.RegisterJumpIf)
            foreach (int target in TargetsOf(index))
                yield return target;
        if (Flows.FallsThrough(flow) || flow is Flow.Call or Flow.CallRegister or Flow.Leave)
            yield return Next(index);
    }

    private void Mark(bool[] marks, int index)
    {
        if (index >= Start && index < End)
            marks[index - Start] = true;
    }

    private void MarkDirectTargets()
    {
        Mark(_entry, 0);
        Mark(_entry, Start);
        for (int index = 0; index < _program.Length; index = Next(index))
        {
            Flow flow = FlowOf(index);
            if (flow is not (Flow.Jump or Flow.JumpIf or Flow.JumpIfNot or Flow.Loop or Flow.Call or Flow.CallRegister))
                continue;
            // Slices end at targets of backward jumps, calls and returns. Regions meet at targets of jumps from other
            // regions.
            int target = flow == Flow.CallRegister ? -1 : this[index].Target;
            if (target <= index || flow == Flow.Call || !IsInside(index))
                Mark(_entry, target);
            else
                Mark(_leader, target);
            if (flow is Flow.Call or Flow.CallRegister)
                Mark(_entry, Next(index));
        }
    }

    /// <summary>
    /// Predicts register jump targets from LOAD instructions: the preceding one in the same block if there is one,
    /// otherwise any in the program.
    /// </summary>
    private void MarkRegisterTargets()
    {
        for (int index = 0; index < _program.Length; index = Next(index))
        {
            if (FlowOf(index) is not (Flow.RegisterJump or Flow.RegisterJumpIf or Flow.CallRegister))
                continue;
            if (TryFindConstant(index, out int loaded, out int from))
            {
                int target = TargetOf(index, loaded);
                if (target < 0 || target >= _program.Length)
                    continue;
                _targets[index] = [target];
                if (IsInside(index))
                    _constantFrom[index] = from;
            }
            else
            {
                _targets[index] =
                [
                    .. ConstantsOf(this[index].A)
                        .Select(value => TargetOf(index, value))
                        .Where(target => target >= 0 && target < _program.Length)
                        .Distinct()
                        .Take(8),
                ];
            }
            foreach (int target in _targets[index])
                Mark(_entry, target);
        }
    }

    private int TargetOf(int index, int loaded) =>
        _program.IndexOf(
            (Opcode)this[index].Code switch
            {
                Opcode.Jmpf => AddressOf(index) + 2 + loaded,
                Opcode.Jmpb => AddressOf(index) + 2 - loaded,
                _ => loaded,
            }
        );

    private bool TryFindConstant(int jump, out int value, out int from)
    {
        byte register = this[jump].A;
        value = 0;
        // Compares write no register, so the constant may have been loaded before them; eight words are far enough.
        for (from = jump - 1; from >= Math.Max(0, jump - 8); from--)
        {
            ref Decoded word = ref this[from];
            if (word.Code == Operation.Extension)
                continue;
            if (Flows.EndsBlock(FlowOf(from)))
                return false;
            if ((RegisterUse.Of(in word).Writes & (1UL << register)) == 0)
                continue;
            switch ((Opcode)word.Code)
            {
                case Opcode.Load or Opcode.Loadi32:
                    value = word.Value;
                    return true;
                case Opcode.Lui
                    when from > 0 && (Opcode)this[from - 1].Code == Opcode.Load && this[from - 1].A == register:
                    from--;
                    value = (this[from].Value << 16) | word.Value;
                    return true;
                default:
                    return false;
            }
        }
        return false;
    }

    private IEnumerable<int> ConstantsOf(byte register)
    {
        for (int index = 0; index < _program.Length; index = Next(index))
        {
            ref Decoded word = ref this[index];
            if ((Opcode)word.Code is Opcode.Load or Opcode.Loadi32 && word.A == register)
                yield return word.Value;
        }
    }

    /// <summary>Predicts that a return goes to the instruction after a call of its function.</summary>
    private void MarkReturns()
    {
        int[] calls = [.. Instructions().Where(index => FlowOf(index) is Flow.Call or Flow.CallRegister)];
        Dictionary<int, List<int>> returns = calls.SelectMany(CalleesOf).Distinct().ToDictionary(one => one, ReturnsOf);
        foreach (int exit in Instructions().Where(index => FlowOf(index) == Flow.Return))
        {
            int[] callers = Array.FindAll(calls, call => CalleesOf(call).Any(callee => returns[callee].Contains(exit)));
            int[] likely = callers.Length > 0 ? callers : calls;
            // The nearest first: a recursive function returns to itself more often than to where it started.
            _targets[exit] = [.. likely.Select(Next).Where(IsInside).Distinct().OrderBy(site => Math.Abs(site - exit))];
        }
    }

    private int[] CalleesOf(int call) => FlowOf(call) == Flow.Call ? [this[call].Target] : TargetsOf(call);

    private List<int> ReturnsOf(int function)
    {
        var returns = new List<int>();
        var seen = new HashSet<int>();
        var open = new Stack<int>([function]);
        while (open.TryPop(out int index))
        {
            if (!IsInside(index) || !seen.Add(index))
                continue;
            if (FlowOf(index) == Flow.Return)
                returns.Add(index);
            foreach (int next in SuccessorsOf(index))
                open.Push(next);
        }
        return returns;
    }

    /// <summary>
    /// Iterates backward to a fixed point. Any exit from the region makes the flag visible to the interpreter.
    /// </summary>
    private void FindFlagLiveness()
    {
        int[] blocks = [.. Leaders.Reverse()];
        for (bool changed = true; changed; )
        {
            changed = false;
            foreach (int block in blocks)
            {
                bool live = IsFlagSeenFrom(block);
                changed |= live != _flagLive[block - Start];
                _flagLive[block - Start] = live;
            }
        }
    }

    private bool IsFlagSeenFrom(int block)
    {
        for (int index = block; ; index = Next(index))
        {
            if (index != block && (!IsInside(index) || IsLeader(index)))
                return IsFlagLive(index);
            switch (FlowOf(index))
            {
                case Flow.Compare:
                    return false;
                case Flow.Straight when (Opcode)this[index].Code != Opcode.Sete:
                    break;
                case Flow.Jump when this[index].Target > index:
                    return IsFlagLive(this[index].Target);
                default:
                    return true;
            }
        }
    }
}
