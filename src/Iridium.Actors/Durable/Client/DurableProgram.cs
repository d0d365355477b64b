using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Akka.Actor;

namespace Iridium.Actors;

/// <summary>A durable program, wherever it lives now. Made by <see cref="IridiumClient"/>.</summary>
public sealed partial class DurableProgram
{
    /// <summary>A program whose node died is back within seconds; one whose store is gone is not.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly ActorSystem _system;
    private readonly IActorRef _node;
    private readonly IActorRef _outbox;

    internal DurableProgram(string name, ActorSystem system, IActorRef node, IActorRef outbox, CallClient calls)
    {
        Name = name;
        _system = system;
        _node = node;
        _outbox = outbox;
        _calls = calls;
    }

    public string Name { get; }

    /// <summary>What the program prints, line by line, from the oldest that is kept until it ends. It goes on when the
    /// program's node dies, and leaves out and repeats nothing. The program waits for whoever reads it
    /// slowly.</summary>
    public IAsyncEnumerable<string> Output => ReadLines(CancellationToken.None);

    /// <summary>Gives the program a line to read, once, whatever dies meanwhile. Lines arrive in the order of the
    /// calls.</summary>
    /// <returns>When the line is stored.</returns>
    /// <exception cref="KeyNotFoundException">There is no such program.</exception>
    /// <exception cref="AskTimeoutException">It could not be stored yet. It is still being tried.</exception>
    /// <exception cref="ArgumentOutOfRangeException">It is longer than <see cref="MessageLimits.Text"/>.</exception>
    public async Task Send(string line)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(line.Length, MessageLimits.Text);
        Check(await _outbox.Ask(new OutboxActor.Line(Name, line), Timeout));
    }

    /// <summary>How the program ended, as soon as it has.</summary>
    /// <exception cref="KeyNotFoundException">There is no such program.</exception>
    public async Task<ProgramResult> Result(CancellationToken cancellation = default)
    {
        // Behind all output: only the end is of interest.
        await foreach (object message in Follow(long.MaxValue, cancellation))
        {
            if (message is DurableMessages.Ended { RestartsIn: null } ended)
                return new ProgramResult(ended.State, ended.Code, ended.Instructions);
        }
        throw new OperationCanceledException(cancellation);
    }

    /// <summary>Has the program live at the node of this alias, as long as that is there.</summary>
    /// <exception cref="KeyNotFoundException">There is no such program.</exception>
    /// <exception cref="InvalidOperationException">There is no such node.</exception>
    public async Task Move(string node) => Check(await _node.Ask(new DurableMessages.Move(Name, node), Timeout));

    /// <summary>Ends the program, if it runs, and forgets it: its name is free again.</summary>
    /// <exception cref="KeyNotFoundException">There is no such program.</exception>
    public async Task End()
    {
        if (!(await _node.Ask<CallMessages.Ended>(new CallMessages.End(Name), Timeout)).WasThere) throw NotThere();
    }

    private void Check(object answer)
    {
        if (answer is DurableMessages.NoSuchProgram) throw NotThere();
        if (answer is DurableMessages.Refused refused)
            throw new InvalidOperationException($"{Name}: {refused.Reason}.");
    }

    private KeyNotFoundException NotThere() => new($"There is no durable program {Name}.");

    private async IAsyncEnumerable<string> ReadLines([EnumeratorCancellation] CancellationToken cancellation)
    {
        string open = "";
        await foreach (object message in Follow(0, cancellation))
        {
            if (message is not DurableMessages.Output output) continue;
            string[] lines = (open + output.Text).Split('\n');
            open = lines[^1];
            foreach (string line in lines[..^1]) yield return line;
        }
        if (open.Length > 0) yield return open;
    }

    private async IAsyncEnumerable<object> Follow(
        long position, [EnumeratorCancellation] CancellationToken cancellation)
    {
        Channel<object> news = Channel.CreateUnbounded<object>();
        IActorRef follower = _system.ActorOf(
            FollowerActor.Props(_node, Name, position, message => news.Writer.TryWrite(message)));
        try
        {
            await foreach (object message in news.Reader.ReadAllAsync(cancellation))
            {
                if (message is DurableMessages.NoSuchProgram) throw NotThere();
                yield return message;
                if (message is DurableMessages.Ended { RestartsIn: null }) yield break;
                if (message is DurableMessages.Output output)
                    follower.Tell(new DurableMessages.Seen(Name, output.Position + output.Text.Length));
            }
        }
        finally
        {
            _system.Stop(follower);
        }
    }
}
