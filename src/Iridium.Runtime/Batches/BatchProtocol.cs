using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Batches;

/// <summary>
/// Has a program check a batch's filter and, in the same step, perform its action. The reply is a
/// <see cref="BatchReceipt"/>, or <see cref="Busy"/>.
/// </summary>
/// <remarks>
/// The receipt is stored like the result of a call, in the commit that has the action. Every repetition of the request
/// gets that receipt, from whichever node it comes, and does nothing.
/// </remarks>
/// <param name="Job">The id of the batch's job.</param>
internal sealed record BatchRequest(long Job, BatchOperation Operation) : IRequest
{
    /// <summary>The job is the sender of its call, and sends only one to each program.</summary>
    public const long CallNumber = 1;

    public string Function { get; init; } = "";

    public byte[] Arguments { get; init; } = [];

    /// <summary>Whether the node has found that the program no longer matches, and only needs the receipt.</summary>
    public bool IsExcluded { get; init; }

    /// <summary>The labels that the program must have, each as <c>name=value</c>.</summary>
    public string[] Labels { get; init; } = [];

    /// <summary>
    /// The status that the program must have; null for any. Its node checks whether it is failed, and the program
    /// whether it is running, waiting or idle.
    /// </summary>
    public ProgramStatus? Status { get; init; }

    /// <summary>
    /// The program's count of failures when the batch found none of them open; otherwise null. An activation may not
    /// have learned of their repair yet.
    /// </summary>
    public long? RepairedAt { get; init; }

    /// <summary>The line at which the program must wait; null for any.</summary>
    public SourceLocation? WaitingAt { get; init; }

    public static CallKey ReceiptKeyOf(long job) => CallKey.Of(job, 0, null);

    public static CallKey CallKeyOf(long job) => CallKey.Of(job, CallNumber, null);
}

internal enum BatchOperation
{
    Call,

    /// <summary>Cancels the calls that are queued or have started.</summary>
    Cancel,
    Terminate,
}

/// <summary>What a batch has done to one program.</summary>
internal sealed record BatchReceipt(BatchVerdict Verdict, string Detail) : IResponse
{
    public static BatchReceipt NoMatch { get; } = new(BatchVerdict.NoMatch, "It no longer matches the filter.");

    public static BatchReceipt Ended { get; } = new(BatchVerdict.NothingToDo, "It has ended.");
}

/// <remarks>The names are stored.</remarks>
internal enum BatchVerdict
{
    Done,
    NoMatch,
    NothingToDo,
    Failed,
}
