using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Iridium.Runtime.Programs;
using Iridium.Vm.Execution;
using Iridium.Vm.Jit;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Answers the requests of a node, in a worker or in the node's own process. It starts all its threads at once, because
/// a confined process cannot start any. It is thread-safe.
/// </summary>
internal sealed class RuntimeServer : IDisposable
{
    private readonly ConcurrentDictionary<long, ProgramSlot> _programs = [];
    private readonly ConcurrentDictionary<long, CancellationTokenSource> _cancellations = [];
    private readonly BlockingCollection<Action> _compilations = [];
    private readonly CancellationTokenSource _disposed = new();
    private readonly SemaphoreSlim _workArrived = new(0);
    private readonly Lock _lock = new();
    private readonly FairQueue<Work> _queue;
    private readonly ImageCache _images = new();
    private readonly IEngine _engine;
    private readonly RuntimeTools _tools;
    private readonly Action<Answer, bool> _answer;
    private int _sleeping;

    /// <param name="threads">How many programs compute at once.</param>
    /// <param name="answer">Receives each answer, and whether further requests are waiting. It must not throw.</param>
    public RuntimeServer(int threads, bool usesJit, Action<Answer, bool> answer)
    {
        _queue = new FairQueue<Work>(threads);
        _engine = usesJit ? new JitEngine(_compilations.Add) : Interpreter.Instance;
        _tools = new RuntimeTools(_images, _engine);
        _answer = answer;
        for (int thread = 0; thread <= threads; thread++)
            new Thread(Serve) { Name = "iridium-vm", IsBackground = true }.UnsafeStart();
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
                Add(new Work(message, slot, CancellationToken.None), step.IsContinuation);
                break;
            case not WorkerNotice:
                var cancellation = new CancellationTokenSource();
                _cancellations[message.Id] = cancellation;
                Add(new Work(message, null, cancellation.Token), isContinuation: false);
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

    private void Add(Work work, bool isContinuation)
    {
        lock (_lock)
        {
            _queue.Add(work.Message.Tenant, work, isContinuation);
            if (_sleeping == 0)
                return;
            _sleeping--;
        }
        _workArrived.Release();
    }

    private void Serve()
    {
        try
        {
            while (!_disposed.IsCancellationRequested)
            {
                if (!TryServeNext())
                    _workArrived.Wait(_disposed.Token);
            }
        }
        catch (OperationCanceledException) when (_disposed.IsCancellationRequested)
        {
            // The server has been disposed.
        }
    }

    /// <returns>False if there is no work. The thread is then counted as sleeping.</returns>
    private bool TryServeNext()
    {
        FairQueue<Work>.Turn turn;
        lock (_lock)
        {
            if (_queue.Take() is not { } next)
            {
                _sleeping++;
                return false;
            }
            turn = next;
        }
        long began = Stopwatch.GetTimestamp();
        WorkerResponse response = Handle(turn.Item);
        bool hasMore;
        lock (_lock)
        {
            _queue.Complete(turn, Stopwatch.GetElapsedTime(began));
            hasMore = _queue.Count > 0;
        }
        _answer(new Answer(turn.Item.Message.Id, response), hasMore);
        return true;
    }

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
