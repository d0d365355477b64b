namespace Iridium.Node.Options;

/// <summary>The process exit codes. The numbers are append-only, and docs/reference/cli.md lists them.</summary>
public enum ExitCode
{
    /// <summary>The program completed, the shell was closed, or the command succeeded.</summary>
    Ok = 0,

    /// <summary>
    /// The program raised an exception, ran past its last instruction or met an illegal one; the node rejected a
    /// command; or a verification found damage.
    /// </summary>
    Stopped = 1,

    /// <summary>An option, environment variable or configuration key is invalid. Nothing was started.</summary>
    Usage = 2,

    /// <summary>
    /// The program was not run: the file is missing, the source has errors, or the image was rejected.
    /// </summary>
    NotAProgram = 3,

    /// <summary>The program crashed with a fault, such as a division by zero or an exceeded limit.</summary>
    Crashed = 4,

    /// <summary>
    /// The node could not start: a requested port is in use, or the data directory or store is unusable.
    /// </summary>
    NotStarted = 5,

    /// <summary>The cluster was not joined: there was no reply, or the alias is taken.</summary>
    NotJoined = 6,

    /// <summary>No Iridium node replied at the HTTP endpoint's address.</summary>
    NotReached = 7,

    /// <summary>The cluster removed this node because an operator downed it, or it could not be reached.</summary>
    Removed = 8,

    /// <summary>An internal error. Standard error has the details for a bug report.</summary>
    Internal = 70,

    /// <summary>Standard output cannot be written: the disk is full, or it was closed.</summary>
    OutputLost = 74,

    /// <summary>Interrupted with Ctrl+C.</summary>
    Interrupted = 130,

    /// <summary>The reader closed standard output, as in <c>iridium … | head -1</c>.</summary>
    ReaderGone = 141,

    /// <summary>Terminated by SIGTERM. A node instead shuts down gracefully and exits with 0.</summary>
    Terminated = 143,
}
