namespace Iridium.Palladium.Exchange;

/// <summary>
/// What a <see cref="LoopDriver{TFailure}"/> needs of whoever has a program's callers and its host calls in flight.
/// </summary>
/// <typeparam name="TFailure">The form in which the host gives a failure to a caller.</typeparam>
internal interface ILoopHost<TFailure>
{
    /// <summary>The program. An upgrade replaces it.</summary>
    PythonCalls Program { get; }

    LoopInputs ReadInputs();

    /// <summary>Gives a step its fuel, and begins it with <see cref="PythonCalls.BeginStep"/>.</summary>
    void BeginStep(LoopStep step, long argument);

    /// <summary>
    /// Abandons the requests of a call or step that was undone, and offers the results that it has taken again.
    /// </summary>
    void UndoRequests();

    /// <returns>False if nobody waits for an async call of this number.</returns>
    bool TryFailCall(long call, TFailure failure);

    /// <summary>Fails all async calls and abandons all host calls, because the tasks were dropped.</summary>
    void FailAllCalls(TFailure failure);

    /// <summary>Reports a failure that belongs to no call.</summary>
    /// <param name="isOfLoop">Whether the event loop itself has failed, and not one of its tasks.</param>
    void Report(TFailure failure, bool isOfLoop);
}
