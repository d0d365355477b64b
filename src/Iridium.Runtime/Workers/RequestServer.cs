using System.Collections.Concurrent;
using Google.Protobuf;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Hooks;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Keeps the programs of one worker, and computes the answers to its requests on the caller's threads. It is
/// thread-safe.
/// </summary>
/// <param name="time">The clock that ends the turns and deadlines of asks; null for the system's.</param>
internal sealed class RequestServer(ImageCache images, IEngine engine, TimeProvider? time = null)
{
    private readonly ConcurrentDictionary<long, ProgramSlot> _programs = [];
    private readonly ConcurrentDictionary<long, CancellationTokenSource> _cancellations = [];
    private readonly ConcurrentDictionary<string, long> _askBytes = [];
    private readonly RuntimeTools _tools = new(images, engine);

    /// <summary>A request that has arrived and has not been answered.</summary>
    /// <param name="Slot">The program of a step.</param>
    public sealed record Work(WorkerMessage Message, ProgramSlot? Slot, CancellationToken Cancellation)
    {
        /// <summary>Null unless the request is an <see cref="AskHook"/>.</summary>
        public AskRunner? Ask { get; init; }
    }

    /// <summary>Takes the next message. It does not block.</summary>
    /// <returns>The work for <see cref="AnswerTo"/>; null if the message needs no answer.</returns>
    public Work? Accept(WorkerMessage message)
    {
        switch (message.Request)
        {
            case WorkerNotice.Close close:
                _programs.TryRemove(close.Program, out _);
                return null;
            case WorkerNotice.Cancel cancel:
                _cancellations.GetValueOrDefault(cancel.Request)?.Cancel();
                return null;
            case WorkerNotice:
                return null;
            case Step step:
                // The slot is found now, so that a program that is closed before its first step has run is not kept.
                ProgramSlot slot = _programs.GetOrAdd(step.Program, static _ => new ProgramSlot());
                return new Work(message, slot, CancellationToken.None);
            default:
                var cancellation = new CancellationTokenSource();
                _cancellations[message.Id] = cancellation;
                AskRunner? runner = message.Request is AskHook ask
                    ? new AskRunner(
                        ask,
                        images,
                        engine,
                        () => (time ?? TimeProvider.System).GetElapsedTime(0),
                        bytes => Hold(ask.Tenant, bytes),
                        cancellation.Token
                    )
                    : null;
                return new Work(message, null, cancellation.Token) { Ask = runner };
        }
    }

    /// <returns>Null if the work needs another turn, which only an ask does.</returns>
    public Answer? AnswerTo(Work work)
    {
        if (Handle(work) is not { } response)
            return null;
        work.Ask?.Dispose();
        if (work.Slot is null)
            _cancellations.TryRemove(work.Message.Id, out _);
        return new Answer(work.Message.Id, response);
    }

    /// <summary>Cancels all requests, and drops all programs.</summary>
    public void Clear()
    {
        foreach (CancellationTokenSource cancellation in _cancellations.Values)
            cancellation.Cancel();
        _programs.Clear();
    }

    public static RequestFailed FailureOf(Exception failure, bool isStep) =>
        failure switch
        {
            OutOfMemoryException or { InnerException: OutOfMemoryException } => new(RequestFailure.OutOfMemory, ""),
            InvalidDataException or InvalidProtocolBufferException => new(RequestFailure.InvalidData, failure.Message),
            ReplayDivergenceException diverged => new(RequestFailure.Divergence, failure.Message, diverged.Level),
            RequestRejectedException => new(RequestFailure.Rejected, failure.Message),
            OperationCanceledException when !isStep => new(RequestFailure.Cancelled, failure.Message),
            ArgumentException when !isStep => new(RequestFailure.InvalidArgument, failure.Message),
            _ => new(RequestFailure.Bug, $"{failure.GetType().Name}: {failure.Message}\n{failure.StackTrace}"),
        };

    private long Hold(string tenant, long bytes) => _askBytes.AddOrUpdate(tenant, bytes, (_, sum) => sum + bytes);

    private WorkerResponse? Handle(Work work)
    {
        try
        {
            if (work.Ask is { } ask)
                return ask.RunTurn();
            if (work.Message.Request is not Step step)
                return _tools.Handle(work.Message.Request, work.Cancellation);
            if (work.Slot!.Program is { } program)
                return program.Run(step);
            ArgumentsBound? first = BindCreatingCall(step);
            if (first is { Failure: { } mismatch })
                return new CreationRefused(mismatch) { Fuel = first.Fuel };
            work.Slot.Program = new HostedProgram(step.Opening!, step.Now, images, engine);
            return work.Slot.Program.Run(step, first);
        }
        catch (Exception failure)
        {
            work.Slot?.Program = null;
            return FailureOf(failure, isStep: work.Slot is not null);
        }
    }

    /// <returns>Null unless the step creates a program for a call with JSON arguments.</returns>
    private ArgumentsBound? BindCreatingCall(Step step)
    {
        if (step.Opening is not { Stored: null } opening)
            return null;
        if (step.Requests is not [{ Request.Body: Invoke { IsJson: true } call }, ..])
            return null;
        StoredVersion code = step.Offer?.Target ?? opening.Code;
        return CallBinder.Bind(images, new(code.Template, images.Find(code)!), call, opening.Limits.PayloadBytes);
    }

    public sealed class ProgramSlot
    {
        public HostedProgram? Program { get; set; }
    }
}
