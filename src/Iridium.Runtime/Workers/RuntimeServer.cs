using System.Collections.Concurrent;
using Google.Protobuf;
using Iridium.Runtime.Programs;
using Iridium.Vm.Execution;
using Iridium.Vm.Jit;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Answers the requests of a node, in a worker or in the node's own process. It starts all its threads at once, because
/// a confined process cannot start any. It is thread-safe.
/// </summary>
/// <remarks>
/// Steps that only continue a computation have threads of their own. A short call therefore never waits for them, and a
/// worker can let them yield to the calls of other workers.
/// </remarks>
internal sealed class RuntimeServer : IDisposable
{
    private readonly ConcurrentDictionary<long, ProgramSlot> _programs = [];
    private readonly ConcurrentDictionary<long, CancellationTokenSource> _cancellations = [];
    private readonly BlockingCollection<Action> _compilations = [];
    private readonly CancellationTokenSource _disposed = new();
    private readonly WorkLane<Work> _requests;
    private readonly WorkLane<Work> _computations;
    private readonly ImageCache _images = new();
    private readonly IEngine _engine;
    private readonly RuntimeTools _tools;

    /// <param name="threads">How many programs compute at once.</param>
    /// <param name="answer">Receives each answer, and whether further requests are waiting. It must not throw.</param>
    /// <param name="lowerPriority">Runs on each thread for computations, before this constructor returns.</param>
    public RuntimeServer(int threads, bool usesJit, Action<Answer, bool> answer, Action? lowerPriority = null)
    {
        _engine = usesJit ? new JitEngine(_compilations.Add) : Interpreter.Instance;
        _tools = new RuntimeTools(_images, _engine);
        _requests = new WorkLane<Work>(AnswerTo, answer, _disposed.Token);
        _computations = new WorkLane<Work>(AnswerTo, answer, _disposed.Token);
        _requests.Start("iridium-vm", threads + 1);
        _computations.Start("iridium-compute", threads, lowerPriority);
        if (usesJit)
            new Thread(CompileHotCode) { Name = "iridium-jit", IsBackground = true }.UnsafeStart();
    }

    /// <param name="Slot">The program of a step.</param>
    private sealed record Work(WorkerMessage Message, ProgramSlot? Slot, CancellationToken Cancellation);

    /// <summary>Queues a request. It does not block.</summary>
    public void Post(WorkerMessage message)
    {
        switch (message.Request)
        {
            case WorkerNotice.Close close:
                _programs.TryRemove(close.Program, out _);
                break;
            case WorkerNotice.Cancel cancel:
                _cancellations.GetValueOrDefault(cancel.Request)?.Cancel();
                break;
            case Step step:
                // The slot is found now, so that a program that is closed before its first step has run is not kept.
                ProgramSlot slot = _programs.GetOrAdd(step.Program, static _ => new ProgramSlot());
                WorkLane<Work> lane = step.IsContinuation ? _computations : _requests;
                lane.Add(message.Tenant, new Work(message, slot, CancellationToken.None));
                break;
            case not WorkerNotice:
                var cancellation = new CancellationTokenSource();
                _cancellations[message.Id] = cancellation;
                _requests.Add(message.Tenant, new Work(message, null, cancellation.Token));
                break;
        }
    }

    public void Dispose()
    {
        _disposed.Cancel();
        foreach (CancellationTokenSource cancellation in _cancellations.Values)
            cancellation.Cancel();
        _programs.Clear();
    }

    private static RequestFailed FailureOf(Exception failure, bool isStep) =>
        failure switch
        {
            OutOfMemoryException or { InnerException: OutOfMemoryException } => new(RequestFailure.OutOfMemory, ""),
            InvalidDataException or InvalidProtocolBufferException => new(RequestFailure.InvalidData, failure.Message),
            ReplayDivergenceException => new(RequestFailure.Divergence, failure.Message),
            RequestRejectedException => new(RequestFailure.Rejected, failure.Message),
            OperationCanceledException when !isStep => new(RequestFailure.Cancelled, failure.Message),
            ArgumentException when !isStep => new(RequestFailure.InvalidArgument, failure.Message),
            _ => new(RequestFailure.Bug, $"{failure.GetType().Name}: {failure.Message}\n{failure.StackTrace}"),
        };

    private Answer AnswerTo(Work work) => new(work.Message.Id, Handle(work));

    private WorkerResponse Handle(Work work)
    {
        try
        {
            if (work.Message.Request is not Step step)
                return _tools.Handle(work.Message.Request, work.Cancellation);
            work.Slot!.Program ??= new HostedProgram(step.Opening!, step.Now, _images, _engine);
            return work.Slot.Program.Run(step);
        }
        catch (Exception failure)
        {
            work.Slot?.Program = null;
            return FailureOf(failure, isStep: work.Slot is not null);
        }
        finally
        {
            if (work.Slot is null)
                _cancellations.TryRemove(work.Message.Id, out _);
        }
    }

    private void CompileHotCode()
    {
        while (!_disposed.IsCancellationRequested)
        {
            try
            {
                CompileNext();
            }
            catch (Exception)
            {
                // Code that cannot be compiled stays in the interpreter, where it behaves the same.
            }
        }
    }

    private void CompileNext() => _compilations.Take(_disposed.Token)();

    private sealed class ProgramSlot
    {
        public HostedProgram? Program { get; set; }
    }
}
