using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// The world of an <see cref="ActivationMachine"/>: what it can read, and the effects that it can have. No method
/// blocks, and none calls the machine back. An effect that completes later does so through the method of the machine
/// that it names.
/// </summary>
internal interface IActivationHost
{
    /// <summary>The cluster's time.</summary>
    DateTimeOffset Now { get; }

    /// <summary>A monotonic clock, in milliseconds.</summary>
    long Milliseconds { get; }

    /// <summary>The numbers of the host calls that have no outcome yet.</summary>
    long[] RunningCalls { get; }

    /// <summary>The generation of the store that this node knows.</summary>
    long Generation { get; }

    /// <inheritdoc cref="StoreSession.HasLease"/>
    bool HasLease { get; }

    /// <summary>The number of the latest deletion that the node knows of; null if it has yet to learn one.</summary>
    long? LatestDeletion { get; }

    /// <summary>Whether a host call, or a call or send to another program, has no outcome yet.</summary>
    bool HasCallsInFlight { get; }

    /// <summary>Whether a host function is running. The node knows that without its worker's word.</summary>
    bool IsInHostFunction { get; }

    /// <summary>
    /// Calls <see cref="ActivationMachine.OnTimer"/> after a delay. It replaces an earlier timer of that kind.
    /// </summary>
    void StartTimer(ActivationTimer timer, TimeSpan delay);

    /// <summary>
    /// Calls <see cref="ActivationMachine.OnTimer"/> with <see cref="ActivationTimer.Alarm"/> at a time of the cluster.
    /// </summary>
    void SetAlarm(DateTimeOffset time);

    /// <summary>Returns which limit of its tenant keeps the program from new work now; null if none does.</summary>
    Pause? FindLimit();

    /// <returns>False if the program must wait for <see cref="ActivationMachine.OnSettingsChanged"/>.</returns>
    bool HasRoomToRun();

    /// <summary>
    /// Returns why the program must get no step at all; null if it may. A pause only asks a worker to wait. This
    /// applies to a tenant that is further beyond its limits than a worker which obeys can take it.
    /// </summary>
    string? FindOverrun();

    /// <summary>Says that another program waits for this one, which may not have been admitted yet.</summary>
    void ExpediteAdmission();

    /// <summary>Takes a place in the tenant's worker, unless the program has one.</summary>
    /// <returns>False if the program must wait for <see cref="ActivationMachine.OnSettingsChanged"/>.</returns>
    bool TakeSeat();

    /// <summary>Waits for the suspect's turn, and calls <see cref="ActivationMachine.OnTurn"/>.</summary>
    void TakeTurn(int maxGroup);

    /// <summary>Reads the program, and calls <see cref="ActivationMachine.OnLoaded"/>.</summary>
    /// <param name="claim">
    /// After a crash, the row to write first, so that a replay which crashes the node is noticed too.
    /// </param>
    void Load(ProgramRecord? claim);

    /// <summary>Ends the suspect's turn.</summary>
    void EndProbation();

    /// <summary>Compares the row with its claim, and calls <see cref="ActivationMachine.OnRowChecked"/>.</summary>
    void CheckRow(ProgramRecord claim);

    /// <summary>Asks for the result of a call to another program, if that is in flight.</summary>
    void AskAgain(long message);

    /// <summary>Reads stored results, and calls <see cref="ActivationMachine.OnLookedUp"/>.</summary>
    void LookUp(RequestQueue.Lookup[] batch);

    /// <summary>Reads the keys of all stored results, and calls <see cref="ActivationMachine.OnKeysRead"/>.</summary>
    void ReadKeys();

    /// <summary>
    /// Fetches a request's body from another node, and calls <see cref="ActivationMachine.OnTransferred"/>.
    /// </summary>
    void Transfer(LargeBody body);

    /// <summary>Reads the inbox from a position on, and calls <see cref="ActivationMachine.OnNextEvent"/>.</summary>
    void ReadNextEvent(long from);

    void Tell(object address, object message);

    /// <summary>Sends a step to the program's worker, and calls <see cref="ActivationMachine.OnAnswer"/>.</summary>
    /// <remarks>Nothing else runs in the worker during a step that <see cref="Step.IsCautious"/>.</remarks>
    /// <param name="needsPermit">Whether it first waits for a permit of its tenant. It is in flight meanwhile.</param>
    void Send(Step step, bool needsPermit);

    /// <summary>Records metrics and spans, and charges the tenant.</summary>
    void Record(StepNotice notice);

    /// <summary>Charges live work to the tenant's rate.</summary>
    void SpendFuel(long fuel);

    /// <summary>
    /// Finds the callers that cannot repeat their requests, and calls <see cref="ActivationMachine.OnInput"/>.
    /// </summary>
    void CheckCallers(IReadOnlyList<SilentCaller> silent);

    /// <summary>
    /// Calls <see cref="ActivationMachine.OnCommitted"/> or <see cref="ActivationMachine.OnCommitFailed"/>.
    /// </summary>
    void Write(ProgramCommit commit);

    /// <summary>
    /// Performs an effect whose causes are committed. Outcomes go to <see cref="ActivationMachine.OnInput"/>.
    /// </summary>
    void Perform(ProgramEffect effect);

    /// <summary>Starts to deliver the tenant's due watches, which the scheduler would do within a second.</summary>
    void DeliverNotices();

    /// <summary>Delivers the program's events, which a commit has woken.</summary>
    /// <param name="hasEnded">Whether the program has ended with that commit.</param>
    void DeliverEvents(bool hasEnded);

    /// <summary>Updates the program's share of the node's memory.</summary>
    void Reserve(long bytes, MemoryBudget.Activity activity, bool isBlocked);

    /// <summary>Charges the tenant for the results and texts that the node holds for the program.</summary>
    /// <returns>False if they have grown, and the node now holds too much for the tenant.</returns>
    bool TryHold(long bytes);

    /// <summary>Asks for room for the program's results in its tenant's window, unless it has asked already.</summary>
    /// <returns>The bytes; 0 if it must wait for <see cref="ActivationCommand.Continue"/>.</returns>
    long ClaimRoom(long bytes);

    /// <summary>Returns that room, because the results have been passed on.</summary>
    void ReleaseRoom();

    /// <summary>Stops the host calls and the sends that are in flight. The next activation repeats them.</summary>
    void StopCalls();

    /// <summary>Says that the program cannot be passivated to make room.</summary>
    void DeclinePassivation();

    /// <summary>
    /// Gives up the program's row, and calls <see cref="ActivationMachine.OnReleased"/> or
    /// <see cref="ActivationMachine.OnReleaseFailed"/>.
    /// </summary>
    void Release(Func<CatalogState, CatalogState> change);

    /// <summary>Ends the program's worker, because its answer cannot be true.</summary>
    void Distrust(string reason);

    /// <summary>Writes usage that no commit has.</summary>
    /// <param name="onlyIfDeleted">Whether the program's next activation would count it.</param>
    void RecordUsage(DeploymentUsage used, bool onlyIfDeleted);

    /// <summary>Closes the program in its worker. Its calls continue, and it keeps its share of the memory.</summary>
    void LeaveSeat();

    /// <summary>
    /// Gives back everything that the activation holds on its node and in its worker, and stops its timers.
    /// </summary>
    void Close();

    /// <summary>Tells the NodeActor that the activation has ended.</summary>
    /// <param name="isRetired">Whether it stays, for the output of an unnamed script.</param>
    /// <param name="isInDoubt">Whether the program's row may name this node as its owner, now or later.</param>
    void End(bool isRetired, bool isInDoubt);
}

/// <summary>Why a program that could run does not.</summary>
/// <param name="Retry">When to look again; null if a message will say so.</param>
internal sealed record Pause(ProgramStatus Status, string? Detail, TimeSpan? Retry);

internal enum ActivationTimer
{
    /// <summary>A timer of the program may be due.</summary>
    Alarm,
    CheckIdle,
    Claim,

    /// <summary>Journals which programs have accepted the calls that are still in flight.</summary>
    NoteCallees,

    /// <summary>What held the program back may be over.</summary>
    Continue,

    /// <summary>The program has had its time to finish its work in an evicted worker.</summary>
    Evict,

    /// <summary>The worker has had its time to hand the program over.</summary>
    Leave,

    /// <summary>The program's row is given up now.</summary>
    Release,
    StoreOutput,
}

/// <summary>Why a program leaves memory.</summary>
internal enum Passivation
{
    /// <summary>It is idle, moves, or its tenant is suspended.</summary>
    Ordinary,

    /// <summary>The node needs its memory, or another should run it. A program in a host function declines.</summary>
    Pressure,

    /// <summary>The node is drained or stops.</summary>
    Shutdown,
}
