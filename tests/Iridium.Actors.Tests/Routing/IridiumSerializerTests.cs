using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Hyperion;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Runtime.Batches;

namespace Iridium.Actors.Tests.Routing;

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

        internal ActorSystem System => _system;

        public void Dispose() => _system.Dispose();
    }

    [Fact]
    public void Every_message_arrives_as_it_was_sent() =>
        Assert.All(SampleMessages.All(), sample =>
            Assert.Equal(SampleMessages.Describe(sample), SampleMessages.Describe(RoundTrip(sample)))
        );

    [Fact]
    public void Every_message_has_a_name() =>
        Assert.All(SampleMessages.All(), sample =>
            Assert.True(
                MessageTypes.Names.ContainsKey(sample.GetType()),
                $"Add {sample.GetType().Name} to MessageTypes, and run these tests with UPDATE_GOLDEN=1."
            )
        );

    /// <summary>
    /// The file has each message as an earlier build wrote it. <c>UPDATE_GOLDEN=1</c> appends the messages that have
    /// new fields, and never changes a line.
    /// </summary>
    [Fact]
    public void Frozen_bytes_keep_every_field()
    {
        string[] lines = File.ReadAllLines(FrozenFile());
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
        {
            HashSet<string> known =
            [
                .. lines.SelectMany(line => Flatten(BytesOf(line)).Keys.Select(key => $"{line.Split(' ')[0]}{key}")),
            ];
            File.AppendAllLines(
                FrozenFile(),
                from sample in SampleMessages.All().DistinctBy(sample => sample.GetType())
                let name = MessageTypes.Names[sample.GetType()]
                let bytes = _serializer.ToBinary(sample)
                where Flatten(bytes).Keys.Any(key => !known.Contains($"{name}{key}"))
                orderby name
                select $"{name} {Convert.ToBase64String(bytes)}"
            );
            lines = File.ReadAllLines(FrozenFile());
        }

        Assert.Equal(MessageTypes.ByName.Keys.Order(), lines.Select(line => line.Split(' ')[0]).Distinct().Order());
        Assert.All(lines, line =>
        {
            Dictionary<string, string> again = Flatten(
                _serializer.ToBinary(_serializer.FromBinary(BytesOf(line), null!))
            );
            string[] lost = [.. Flatten(BytesOf(line)).Except(again).Select(field => field.Key)];
            Assert.True(
                lost.Length == 0,
                $"Add the former name to MessageTypes.FormerNames: {string.Join(", ", lost)}"
            );
        });

        static byte[] BytesOf(string line) => Convert.FromBase64String(line.Split(' ')[1]);
    }

    /// <summary>The public enums have their values in <c>PublicAPI.Shipped.txt</c>.</summary>
    [Fact]
    public void The_internal_enums_of_messages_keep_their_values()
    {
        Assert.Equal([0, 1, 2], Numbers(CallMode.Call, CallMode.Send, CallMode.OneWay));
        Assert.Equal([0, 1, 2], Numbers(BatchOperation.Call, BatchOperation.Cancel, BatchOperation.Terminate));
        Assert.Equal(
            [0, 1, 2, 3],
            Numbers(BatchVerdict.Done, BatchVerdict.NoMatch, BatchVerdict.NothingToDo, BatchVerdict.Failed)
        );

        static IEnumerable<int> Numbers(params Enum[] values) => values.Select(Convert.ToInt32);
    }

    [Fact]
    public void No_message_names_a_type_of_Iridium() =>
        Assert.All(SampleMessages.All(), sample =>
            Assert.DoesNotContain("Iridium", Encoding.Latin1.GetString(_serializer.ToBinary(sample)))
        );

    [Fact]
    public void A_field_of_a_newer_release_is_skipped_and_one_that_an_older_lacks_is_empty()
    {
        object[] unknown = ["Deadline", new object[] { "new-kind", new object[] { "At", 7L } }];

        var invoke = (Invoke)Read(["invoke", (object[])[.. unknown, "Function", "f", "Cancels", 3L]]);

        Assert.Equal(new Invoke("f", invoke.Arguments, CallMode.Call) { Cancels = 3 }, invoke);
        Assert.Empty(invoke.Arguments);
        Assert.Empty(((Describe)Read(["describe", Array.Empty<object>()])).Programs);
    }

    [Fact]
    public void A_message_of_a_newer_release_or_in_the_wrong_place_is_rejected()
    {
        Assert.Throws<SerializationException>(() => Read(["publish", Array.Empty<object>()]));
        Assert.Throws<SerializationException>(() =>
            Read(["reply", new object[] { "Body", new object[] { "wake", Array.Empty<object>() } }])
        );
        Assert.Throws<SerializationException>(() => Read(["invoke", new object[] { "Function", 1L }]));
        Assert.Throws<SerializationException>(() => Read(["inspect", new object[] { "TraceInstructions", 1L << 40 }]));
    }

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

    [Fact]
    public void Large_replies_that_are_not_fetched_displace_only_those_of_their_own_tenant()
    {
        var reply = new Reply(1, 1, new Returned(new byte[4 << 20]), Instance: 1);
        var offer = (LargeBody)((Reply)RoundTrip(reply with { Tenant = "modest" })).Body;

        for (int sent = 0; sent < 20; sent++)
            RoundTrip(reply with { Tenant = "greedy" });

        Assert.NotEmpty(LargeBodies.Of(fixture.System).Read(new FetchPiece(offer.Id, Offset: 0)).Bytes);
    }

    private static string FrozenFile([CallerFilePath] string caller = "") =>
        Path.Combine(Path.GetDirectoryName(caller)!, "frozen-messages.txt");

    /// <summary>Returns each value of a message, by the names that lead to it.</summary>
    private static Dictionary<string, string> Flatten(byte[] message)
    {
        Dictionary<string, string> values = [];
        Add(
            "",
            new Serializer(SerializerOptions.Default.WithVersionTolerance(true)).Deserialize(new MemoryStream(message))
        );
        return values;

        void Add(string path, object? data)
        {
            if (data is not object?[] items)
                values[path] = SampleMessages.Describe(data);
            else if (items.Length % 2 == 0 && items.Chunk(2).All(pair => pair[0] is string name && !name.Contains(' ')))
                Array.ForEach([.. items.Chunk(2)], pair => Add($"{path}/{pair[0]}", pair[1]));
            else
                Array.ForEach([.. items.Index()], item => Add($"{path}/{item.Index}", item.Item));
            values.TryAdd(path, "");
        }
    }

    private object Read(object[] data)
    {
        using var stream = new MemoryStream();
        new Serializer(SerializerOptions.Default.WithVersionTolerance(true)).Serialize(data, stream);
        return _serializer.FromBinary(IridiumSerializer.AppendChecksum(stream.ToArray()), null!);
    }

    private object RoundTrip(object message) => _serializer.FromBinary(_serializer.ToBinary(message), null!);

    private sealed class Harmless : IRequest;

    private sealed class Hostiles : IRequest
    {
        static Hostiles() => _wasHostileCreated = true;
    }
}
