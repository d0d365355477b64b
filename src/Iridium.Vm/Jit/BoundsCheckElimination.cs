using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>
/// Describes a single-block loop whose induction variable is a heap address compared with an invariant limit, and in
/// which only that address can fault. One check before the loop that the limit is within the heap replaces the bounds
/// checks inside, because the loop condition keeps the address below the limit.
/// </summary>
/// <param name="Address">The induction variable's register. One step in the loop writes it.</param>
/// <param name="Limit">The limit's register. The loop does not write it.</param>
/// <param name="Inclusive">Whether the loop continues when both are equal.</param>
/// <param name="Reach">The number of bytes accessed, starting at the address.</param>
internal sealed record BoundsCheckElimination(byte Address, byte Limit, bool Inclusive, int Reach)
{
    /// <returns>Null if the loop needs its bounds checks.</returns>
    public static BoundsCheckElimination? Find(RegionGraph graph, int head, int jump)
    {
        int compare = head;
        while (compare < jump && graph.Next(compare) != jump)
            compare = graph.Next(compare);
        if (compare >= jump || !graph.IsFusedWithNext(compare))
            return null;
        ref Decoded last = ref graph[compare];
        bool taken = graph.FlowOf(jump) == Flow.JumpIf;
        (byte address, byte limit, bool inclusive)? continuesWhile = ((Opcode)last.Code, taken) switch
        {
            (Opcode.Lt, true) or (Opcode.Gte, false) => (last.A, last.B, false),
            (Opcode.Lte, true) or (Opcode.Gt, false) => (last.A, last.B, true),
            (Opcode.Gt, true) or (Opcode.Lte, false) => (last.B, last.A, false),
            (Opcode.Gte, true) or (Opcode.Lt, false) => (last.B, last.A, true),
            _ => null,
        };
        if (continuesWhile is not { } condition || condition.address == condition.limit)
            return null;
        int reach = ReachOf(graph, head, compare, condition.address, condition.limit);
        return reach > 0 ? new(condition.address, condition.limit, condition.inclusive, reach) : null;
    }

    /// <returns>0 if anything else may fault, or if no step writes the address.</returns>
    private static int ReachOf(RegionGraph graph, int head, int compare, byte address, byte limit)
    {
        int reach = 0;
        bool stepped = false;
        for (int index = head; index < compare; index = graph.Next(index))
        {
            ref Decoded word = ref graph[index];
            ulong writes = RegisterUse.Of(in word).Writes;
            if ((writes >> limit & 1) != 0)
                return 0;
            if ((writes >> address & 1) != 0)
            {
                if (stepped || !IsStep(in word, address))
                    return 0;
                stepped = true;
            }
            if (graph.FlowOf(index) == Flow.Straight && (Opcode)word.Code != Opcode.Sete)
                continue;
            int bytes = BytesOf((Opcode)word.Code);
            if (bytes == 0 || stepped || word.A != address)
                return 0;
            reach = Math.Max(reach, word.Value + bytes);
        }
        return stepped ? reach : 0;
    }

    private static bool IsStep(in Decoded word, byte register) =>
        (Opcode)word.Code switch
        {
            Opcode.Inc or Opcode.Dec => true,
            Opcode.Addi => word.A == register,
            Opcode.Add => word.A == register ^ word.B == register,
            _ => false,
        };

    /// <summary>Returns how many bytes of the heap an instruction accesses.</summary>
    public static int BytesOf(Opcode opcode) =>
        opcode switch
        {
            Opcode.Ldb or Opcode.Stb => 1,
            Opcode.Loadm or Opcode.Setm or Opcode.Ldw or Opcode.Stw => 4,
            Opcode.Ldf or Opcode.Stf => 8,
            _ => 0,
        };
}
