namespace Iridium.Node.Shell;

/// <summary>The commands of the shell. <see cref="CommandTable"/> defines their syntax.</summary>
public enum ShellCommand
{
    Help,
    Quit,
    History,
    Program,
    ClearProgram,
    Registers,
    ClearRegisters,
    Reset,
    Symbols,
    LoadFile,
    Spawn,
    Send,
    Attach,
    Detach,
    Move,
    Drain,
    Debug,
    Kill,
    State,
    Trace,
    StartCluster,
    JoinCluster,
    ClusterMembers,
}
