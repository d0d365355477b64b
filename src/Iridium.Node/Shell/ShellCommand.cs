namespace Iridium.Node.Shell;

/// <summary>What a person can ask of the shell; <see cref="CommandTable"/> says how it is written.</summary>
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
    Start,
    Programs,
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
