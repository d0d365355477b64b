using Iridium.Actors.Engine.Workers;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Workers;
using Iridium.Vm.Execution;

namespace Iridium.Simulator.World;

/// <summary>A worker without its process: the real server and runtime, whose answers take virtual time.</summary>
internal sealed class SimulatedWorker(Worker worker, SimulatedProcess process, Timeline timeline, Random random)
    : IWorkerTransport
{
    /// <summary>
    /// The answers for the sources that any run has compiled, which would otherwise take most of its time.
    /// </summary>
    private static readonly Dictionary<string, WorkerResponse> Compilations = [];

    private readonly RequestServer _server = new(new ImageCache(), Interpreter.Instance, process);

    /// <summary>Occurs just before it would answer a request.</summary>
    public event Action<WorkerRequest>? Receiving;

    public Worker Worker => worker;

    /// <summary>It answers nothing before this time.</summary>
    public TimeSpan PausedUntil { get; set; }

    public bool IsFull => false;

    public void Start() =>
        process.Post(random.Between(0.005, 0.5), () =>
            worker.Connect(this, new WorkerReady(Engine.Current.ToText(), null))
        );

    public void Send(WorkerMessage message)
    {
        if (_server.Accept(message) is not { } work)
            return;
        TimeSpan pause = PausedUntil > timeline.Now ? PausedUntil - timeline.Now : TimeSpan.Zero;
        process.Post(pause + random.Between(0.00005, 0.005), () =>
        {
            Receiving?.Invoke(message.Request);
            if (!worker.Lost.IsCompleted)
                worker.Receive(AnswerTo(work));
        });
    }

    public void Flush(bool isUrgent) { }

    private Answer AnswerTo(RequestServer.Work work)
    {
        if (work.Message.Request is not Compile { Source.Main.Text: var source })
            return _server.AnswerTo(work)!;
        if (!Compilations.ContainsKey(source))
            Compilations.Add(source, _server.AnswerTo(work)!.Response);
        return new Answer(work.Message.Id, Compilations[source]);
    }
}
