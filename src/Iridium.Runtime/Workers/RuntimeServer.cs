using System.Collections.Concurrent;
using Iridium.Vm.Execution;
using Iridium.Vm.Jit;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Answers the requests of a node, in a worker or in the node's own process. It starts all its threads at once, because
/// a confined process cannot start any. It is thread-safe.
/// </summary>
/// <remarks>
/// Steps that only continue a computation have threads of their own. A short call therefore never waits for them, and a
/// worker can let them yield to the calls of other workers. So have the asks of hooks, which never wait for a step.
/// </remarks>
internal sealed class RuntimeServer : IDisposable
{
    private readonly BlockingCollection<Action> _compilations = [];
    private readonly CancellationTokenSource _disposed = new();
    private readonly WorkQueue<RequestServer.Work> _requests;
    private readonly WorkQueue<RequestServer.Work> _computations;
    private readonly WorkQueue<RequestServer.Work> _asks;
    private readonly RequestServer _server;
    private readonly JitDemand _demand;

    /// <param name="threads">How many programs compute at once.</param>
    /// <param name="answer">Receives each answer, and whether further requests are waiting. It must not throw.</param>
    /// <param name="lowerPriority">Runs on each thread for computations, before this constructor returns.</param>
    public RuntimeServer(int threads, bool usesJit, Action<Answer, bool> answer, Action? lowerPriority = null)
    {
        IEngine engine = usesJit ? new JitEngine(_compilations.Add) : Interpreter.Instance;
        _demand = new JitDemand(engine, TimeProvider.System);
        _server = new RequestServer(new ImageCache(), _demand);
        _requests = new WorkQueue<RequestServer.Work>(AnswerTo, Queue, answer, _disposed.Token);
        _computations = new WorkQueue<RequestServer.Work>(AnswerTo, Queue, answer, _disposed.Token);
        _asks = new WorkQueue<RequestServer.Work>(AnswerTo, Queue, answer, _disposed.Token);
        _asks.Start("iridium-ask", threads);
        _requests.Start("iridium-vm", threads + 1);
        _computations.Start("iridium-compute", threads, lowerPriority);
        if (usesJit)
            new Thread(CompileHotCode) { Name = "iridium-jit", IsBackground = true }.UnsafeStart();
    }

    /// <summary>Queues a request. It does not block.</summary>
    public void Post(WorkerMessage message)
    {
        if (_server.Accept(message) is { } work)
            Queue(work);
    }

    public void Dispose()
    {
        _disposed.Cancel();
        _server.Clear();
    }

    private void Queue(RequestServer.Work work)
    {
        WorkQueue<RequestServer.Work> queue =
            work is { Message.Request: Step { IsContinuation: true } } or { Ask.IsComputation: true } ? _computations
            : work.Ask is null ? _requests
            : _asks;
        queue.Add(work.Message.Tenant, work);
    }

    private Answer? AnswerTo(RequestServer.Work work)
    {
        Answer? answer = _server.AnswerTo(work);
        return answer is not null && _demand.IsHigh ? answer with { NeedsJit = true } : answer;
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
}
