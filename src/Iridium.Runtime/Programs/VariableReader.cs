using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Programs;

/// <summary>Evaluates a <see cref="VariableQuery"/>, for the debugger and for a live program.</summary>
internal static class VariableReader
{
    /// <param name="depth">The depth of a frame; 0 for the main module.</param>
    public static VariablePage Read(Machine machine, int depth, VariableQuery query) =>
        machine is PythonMachine python
        && new VariableTree(python.Values, depth)
        {
            TaskLocals = query.TaskId is null
                ? null
                : new WaitingTasks(python, new ProgramLoop(python)).LocalsOf(query.TaskId),
        }.List(query.Path, Math.Max(0, query.Offset), Math.Clamp(query.Count, 0, VariableQuery.MaxCount))
            is var (nodes, total)
            ? new VariablePage(
                [
                    .. nodes.Select(node => new ProgramVariable(node.Name, node.Preview)
                    {
                        Path = node.Path,
                        Type = node.Type,
                        Count = node.Count,
                    }),
                ],
                total
            )
            : new VariablePage([], 0);
}
