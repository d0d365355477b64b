namespace Iridium.Runtime.Execution;

/// <summary>Is told what a program does, live and in a replay. It must not change the program.</summary>
/// <remarks>Each method that reports a step is called before the step is counted.</remarks>
internal interface IRuntimeObserver
{
    /// <summary>A live call has left the queue after this time.</summary>
    void CallDequeued(TimeSpan waited) { }

    /// <summary>A timer of a live program has fired this long after its time.</summary>
    void TimerFired(TimeSpan lateness) { }

    /// <summary>A timer has been set, or has been removed before its call has started.</summary>
    void TimerChanged(ScheduledCall timer, RunStatus status, string reason = "") { }

    /// <summary>A send, or a message about a call, is about to leave for another program.</summary>
    void MessagePosted(ScheduledCall message) { }

    /// <summary>Such a message of a live program has had its final response.</summary>
    void MessageEnded(ScheduledCall message, Protocol.IResponse response) { }

    void CallAccepted(Call call) { }

    /// <summary>An accepted call has been cancelled before its start.</summary>
    void CallWithdrawn(Call call, CallResult result) { }

    void CallStarted(Call call) { }

    /// <param name="call">Null for a service's top-level code.</param>
    void CallFinished(Call? call, CallResult result) { }

    /// <summary>The top-level code, a plain call or a step of the event loop has ended.</summary>
    void TurnEnded() { }

    /// <summary>Returns the W3C <c>traceparent</c> for what a running call causes; null if it is not traced.</summary>
    string? TraceParentOf(Call call) => null;

    /// <summary>The machine's pending request has started, and will complete by a record.</summary>
    void HostCallStarted(long number) { }

    /// <summary>A task has started a host call that it awaits.</summary>
    void OperationStarted(Operation operation) { }

    void HostCallCompleted(HostResult result) { }

    /// <param name="line">Null at the end of the input.</param>
    void LineRead(string? line) { }

    void RunEnded(RunExit exit) { }
}
