using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Hyperion;
using Iridium.Actors.Delivery;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Tests.Delivery;

public sealed class IridiumSerializerTests(IridiumSerializerTests.Fixture fixture)
    : IClassFixture<IridiumSerializerTests.Fixture>
{
    private static readonly ProgramId Program = ProgramId.Create("tenant", "cart", "ada");

    private static bool _wasHostileCreated;

    private readonly IridiumSerializer _serializer = fixture.Serializer;

    public sealed class Fixture : IDisposable
    {
        private readonly ActorSystem _system = ActorSystem.Create(
            "serializer",
            "akka { loglevel = OFF, stdout-loglevel = OFF }"
        );

        public Fixture() => Serializer = new IridiumSerializer((ExtendedActorSystem)_system);

        internal IridiumSerializer Serializer { get; }

        public void Dispose() => _system.Dispose();
    }

    [Fact]
    public void Every_message_arrives_as_it_was_sent() =>
        Assert.All(SampleMessages.All(), sample =>
            Assert.Equal(SampleMessages.Describe(sample), SampleMessages.Describe(RoundTrip(sample)))
        );

    [Fact]
    public void Optional_members_may_be_absent()
    {
        var request = new Request(Program, new WriteLine(null));
        var reply = new Reply(
            1,
            1,
            new Updates(
                0,
                [],
                new ProgramExit(ProgramStatus.Completed, 0, 0, 1),
                1,
                0,
                0,
                new ProgramAttached("node1", 1)
            ),
            0
        );

        Assert.Equal(request, RoundTrip(request));
        Assert.Equal(SampleMessages.Describe(reply), SampleMessages.Describe(RoundTrip(reply)));
    }

    [Fact]
    public void An_enum_value_that_only_a_newer_node_knows_arrives() =>
        Assert.Equal((FailureKind)99, ((Failed)RoundTrip(new Failed((FailureKind)99, "new"))).Kind);

    [Fact]
    public void An_incomplete_message_is_rejected() =>
        Assert.All<IIridiumMessage>(
            [
                new Request(null!, new Wake()),
                new Request(Program, null!),
                new Request(new ProgramId("tenant", null!), new Wake()),
                new Request(Program, new Invoke(null!, [], CallMode.Call)),
                new Request(Program, new Invoke("f", null!, CallMode.Call)),
                new Request(Program, new Invoke("f", [], CallMode.Call) { Chain = [null!] }),
                new Request(Program, new Describe([null!])),
                new Reply(1, 1, new Descriptions([new ProgramDescription { Id = null! }]), 0),
            ],
            message => Assert.Throws<SerializationException>(() => RoundTrip(message))
        );

    [Fact]
    public void An_uninitialized_array_is_incomplete() =>
        Assert.False(MessageTypes.Instance.IsComplete(new Describe(default)));

    [Fact]
    public void No_object_of_a_foreign_type_is_created()
    {
        var writer = new Serializer(SerializerOptions.Default.WithVersionTolerance(true));
        object[] foreign =
        [
            new Harmless(),
            new List<object> { new Harmless() },
            new[] { new Harmless() },
            new Request(Program, new Harmless()),
            new InvalidOperationException(),
            "text",
        ];
        foreach (object message in foreign)
        {
            using var stream = new MemoryStream();
            writer.Serialize(message, stream);
            // The bytes name a type that nothing has used yet, so its first object would be noticed.
            string bytes = Encoding
                .Latin1.GetString(stream.ToArray())
                .Replace(nameof(Harmless), nameof(Hostiles), StringComparison.Ordinal);
            Assert.ThrowsAny<Exception>(() =>
                _serializer.FromBinary(IridiumSerializer.AppendChecksum(Encoding.Latin1.GetBytes(bytes)), null!)
            );
            Assert.False(_wasHostileCreated);
        }
    }

    /// <summary>
    /// Akka.Remote drops a message after this exception, and closes the connection after most others.
    /// </summary>
    [Fact]
    public void Corrupt_bytes_give_a_serialization_exception()
    {
        var random = new Random(IridiumSerializer.Id);
        foreach (byte[] bytes in SampleMessages.All().Select(_serializer.ToBinary))
        {
            for (int round = 0; round < 4; round++)
            {
                byte[] changed = bytes[..(round % 2 == 0 ? bytes.Length : random.Next(1, bytes.Length))];
                changed[random.Next(changed.Length)] ^= (byte)random.Next(1, 256);
                Assert.Throws<SerializationException>(() => _serializer.FromBinary(changed, null!));
            }
        }
    }

    [Fact]
    public void A_body_beyond_the_frame_is_replaced_by_an_offer()
    {
        var request = new Request(Program, new Invoke("f", new byte[1 << 20], CallMode.Call)) { Number = 7 };

        var arrived = (Request)RoundTrip(request);

        Assert.InRange(Assert.IsType<LargeBody>(arrived.Body).Length, 1 << 20, 2 << 20);
        Assert.Equal(request, arrived with { Body = request.Body });
    }

    private object RoundTrip(object message) => _serializer.FromBinary(_serializer.ToBinary(message), null!);

    private sealed class Harmless : IRequest;

    private sealed class Hostiles : IRequest
    {
        static Hostiles() => _wasHostileCreated = true;
    }
}
