using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Debugger;

/// <summary>Evaluates a <see cref="VariableQuery"/>, for the debugger and for a live program.</summary>
internal static class VariableReader
{
    /// <param name="depth">The depth of a frame; 0 for the main module.</param>
    public static VariablePage Read(Machine machine, int depth, VariableQuery query)
    {
        if (machine is not PythonMachine python)
            return new VariablePage([], 0);
        var tree = new VariableTree(python.Values, depth)
        {
            TaskLocals = query.TaskId is null
                ? null
                : new WaitingTasks(python, new ProgramLoop(python)).LocalsOf(query.TaskId),
        };
        int count = Math.Clamp(query.Count, 0, VariableQuery.MaxCount);
        if (tree.List(query.Path, Math.Max(0, query.Offset), count) is not var (nodes, total))
            return new VariablePage([], 0);
        IEnumerable<ProgramVariable> variables = nodes.Select(node => new ProgramVariable(node.Name, node.Preview)
        {
            Path = node.Path,
            Type = node.Type,
            Count = node.Count,
        });
        return new VariablePage([.. variables], total);
    }
}
