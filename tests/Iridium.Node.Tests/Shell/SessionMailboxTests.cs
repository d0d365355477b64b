using Akka.Actor;
using Iridium.Actors;
using Iridium.Node.Shell;

namespace Iridium.Node.Tests.Shell;

public sealed class SessionMailboxTests
{
    [Fact]
    public void Output_that_nobody_takes_is_counted_and_nothing_else_is_lost()
    {
        var queue = new SessionMailbox.Queue();
        var much = new VmMessages.Printed(default, new string('x', SessionMailbox.MostCharacters));
        var more = new VmMessages.Printed(default, "1\n2\n");

        Assert.Equal([much, "news", new SessionMailbox.Dropped(4)], Through(much, more, "news", more));
        Assert.Equal([more], Through(more));

        IEnumerable<object> Through(params object[] messages)
        {
            foreach (object message in messages) queue.Enqueue(ActorRefs.Nobody, new(message, ActorRefs.Nobody));
            while (queue.TryDequeue(out Envelope envelope)) yield return envelope.Message;
        }
    }
}
