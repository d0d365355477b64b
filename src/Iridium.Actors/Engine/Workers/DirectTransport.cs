namespace Iridium.Actors.Engine.Workers;

/// <summary>
/// Passes the messages of trusted tenants to a server in the node's own process, without encoding them.
/// </summary>
internal sealed class DirectTransport(RuntimeServer server) : IWorkerTransport
{
    public static Worker Start(int threads, bool usesJit)
    {
        var worker = new Worker(int.MaxValue);
        var server = new RuntimeServer(threads, usesJit, (answer, _) => worker.Receive(answer));
        worker.Connect(
            new DirectTransport(server),
            new WorkerReady(Runtime.Execution.Engine.Current.ToText(), "it runs in the node's process")
        );
        worker.Lost.ContinueWith(_ => server.Dispose(), TaskScheduler.Default);
        return worker;
    }

    public bool IsFull => false;

    public void Send(WorkerMessage message) => server.Post(message);

    public void Flush(bool isUrgent) { }
}
