using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Iridium.Actors;

namespace Iridium.Node.Shell;

/// <summary>
/// A session stands still while nobody reads its pipe, and programs in the background do not wait for it. Of what they
/// print meanwhile this mailbox keeps a bounded part, and counts the rest. All other messages are kept.
/// </summary>
internal sealed class SessionMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<SessionMailbox.Queue>
{
    public const string Id = "akka.actor.session-mailbox";

    /// <summary>Four megabytes: far more than a session that runs is ever behind.</summary>
    public const int MostCharacters = 2 << 20;

    /// <summary>So many lines were not kept.</summary>
    public sealed record Dropped(int Lines);

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Queue();

    public sealed class Queue : IMessageQueue
    {
        /// <summary>What a message takes besides its text, in characters.</summary>
        private const int Overhead = 50;

        private readonly UnboundedMessageQueue _messages = new();
        private int _characters;
        private int _dropped;

        public bool HasMessages => _messages.HasMessages;

        public int Count => _messages.Count;

        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            if (envelope.Message is VmMessages.Printed printed && _characters > MostCharacters)
            {
                Interlocked.Add(ref _dropped, Math.Max(1, printed.Text.AsSpan().Count('\n')));
                return;
            }
            Interlocked.Add(ref _characters, SizeOf(envelope));
            _messages.Enqueue(receiver, envelope);
        }

        public bool TryDequeue(out Envelope envelope)
        {
            if (Interlocked.Exchange(ref _dropped, 0) is > 0 and int lines)
                _messages.Enqueue(ActorRefs.Nobody, new Envelope(new Dropped(lines), ActorRefs.Nobody));
            if (!_messages.TryDequeue(out envelope)) return false;
            Interlocked.Add(ref _characters, -SizeOf(envelope));
            return true;
        }

        public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _messages.CleanUp(owner, deadletters);

        private static int SizeOf(Envelope envelope) =>
            envelope.Message is VmMessages.Printed printed ? printed.Text.Length + Overhead : 0;
    }
}
