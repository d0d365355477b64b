using Akka.Actor;
using Iridium.Actors;

namespace Iridium.Node.Shell;

/// <summary>Goes through a durable program's past for a session. A long way may take seconds, and the session must
/// not.</summary>
internal sealed class HistoryActor : ReceiveActor
{
    private readonly IActorRef _node;
    private HistoryDebugger? _debugger;

    public HistoryActor(IActorRef node)
    {
        _node = node;
        Receive<Open>(OnOpen);
        Receive<Opened>(OnOpened);
        Receive<Typed>(typed => Sender.Tell(new Told(typed, _debugger!.Perform(typed.Line))));
    }

    /// <summary>Answered with <see cref="Told"/>, or with <see cref="DurableMessages.Refused"/> or
    /// <see cref="DurableMessages.NoSuchProgram"/>.</summary>
    public sealed record Open(string Program);

    /// <summary>Answered with <see cref="Told"/>.</summary>
    public sealed record Typed(string Line);

    /// <param name="Question">What this answers: the session may have given up the one before.</param>
    /// <param name="Text">Null at the end.</param>
    public sealed record Told(object Question, string? Text);

    private sealed record Opened(Open Question, object Answer, IActorRef Asker);

    /// <summary>On the dispatcher of programs: it runs one.</summary>
    public static Props Props(IActorRef node) =>
        Akka.Actor.Props.Create(() => new HistoryActor(node)).WithDispatcher(JitCompilation.Dispatcher);

    private void OnOpen(Open open)
    {
        IActorRef asker = Sender;
        Ask().PipeTo(Self, success: answer => new Opened(open, answer, asker));

        async Task<object> Ask()
        {
            NodeMessages.Programs programs = await _node.Ask<NodeMessages.Programs>(new NodeMessages.List());
            ProgramRow? row =
                programs.Nodes.SelectMany(node => node.Rows).FirstOrDefault(row => row.Name == open.Program);
            return await _node.Ask(new DurableMessages.GetHistory(open.Program, row?.Instructions ?? 0));
        }
    }

    private void OnOpened(Opened opened)
    {
        if (opened.Answer is not ProgramHistory history)
        {
            opened.Asker.Tell(opened.Answer);
            return;
        }
        _debugger = new HistoryDebugger(opened.Question.Program, history);
        opened.Asker.Tell(new Told(opened.Question, _debugger.Start()));
    }
}
