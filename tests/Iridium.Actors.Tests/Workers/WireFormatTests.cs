using Iridium.Runtime.Wire;

namespace Iridium.Actors.Tests.Workers;

public sealed class WireFormatTests
{
    private static readonly Answer Sample = new(
        7,
        new StepResult(
            Handled: 1,
            new RuntimeCommit(
                3,
                [1, 2],
                null,
                [(CallKey.Of(0, 0, "key"), new CallResult { At = 5 })],
                [new(0, DateTimeOffset.UnixEpoch, "\ud800", true)]
            ),
            [
                new ProgramEffect.Respond(1, 1, new Failed(FailureKind.Raised, "no")),
                new ProgramEffect.Send(1, "a", new("f", [3], CallMode.Call) { Chain = ["b"] }, 0, new(0, false)),
            ],
            [new StepNotice.TimerFired(TimeSpan.FromTicks(-1))],
            new ProgramState { Status = ProgramStatus.Waiting, NextWakeUp = DateTimeOffset.UnixEpoch }
        )
    );

    [Fact]
    public void Every_message_is_plain_data_and_no_answer_can_name_stored_code()
    {
        HashSet<Type> answers = WireFormat.TypesIn(typeof(Answer));

        Assert.Contains(typeof(Blob), WireFormat.TypesIn(typeof(WorkerMessage)));
        Assert.Contains(typeof(ProgramEffect.CallHost), answers);
        Assert.Empty(
            answers.Intersect([
                typeof(Blob),
                typeof(Template),
                typeof(Engine.Protocol.LargeBody),
                typeof(Engine.Workers.WorkerLost),
            ])
        );
    }

    [Fact]
    public void A_frame_is_read_as_it_was_written_and_every_damaged_one_is_rejected_or_complete()
    {
        byte[] frame = WorkerNode.Encode(Sample)[WireWriter.HeaderBytes..];
        Assert.Equal(WorkerNode.Encode(Sample), WorkerNode.Encode(Read(frame)));

        for (int index = 0; index < frame.Length; index++)
        {
            Assert.Throws<InvalidDataException>(() => Read(frame[..index]));
            for (int value = 0; value <= byte.MaxValue; value++)
            {
                byte[] damaged = [.. frame];
                damaged[index] = (byte)value;
                // Encoding fails for an answer that lacks a required part.
                Exception? failure = Record.Exception(() => WorkerNode.Encode(Read(damaged)));
                Assert.True(failure is null or InvalidDataException, $"{failure}");
            }
        }
    }

    [Fact]
    public void An_image_is_sent_once_while_the_worker_has_it_and_again_afterwards()
    {
        var writer = new WireWriter();
        var shared = new SharedValues();
        var image = Blob.Of(new byte[10_000]);

        (Blob first, int firstSize) = Send(image);
        (Blob second, int secondSize) = Send(image);
        for (int other = 0; other < 300; other++)
            Send(Blob.Of(BitConverter.GetBytes(other)));
        (Blob third, int thirdSize) = Send(image);

        Assert.Same(first, second);
        Assert.InRange(secondSize, 1, 200);
        Assert.Equal((firstSize, 10_000), (thirdSize, third.Bytes.Length));

        (Blob, int) Send(Blob blob)
        {
            writer.Frame(new WorkerMessage(1, "", new Examine(blob)));
            ReadOnlyMemory<byte> frame = writer.Take()[WireWriter.HeaderBytes..];
            return (
                ((Examine)WireFormat.Read<WorkerMessage>(new WireReader(frame, shared)).Request).Image,
                frame.Length
            );
        }
    }

    [Fact]
    public void A_worker_drops_the_image_of_a_version_that_is_no_longer_used()
    {
        var shared = new SharedValues();
        for (int version = 0; version < 20; version++)
        {
            shared.Add($"{version}", version, bytes: 1);
            for (int use = 0; use < 1000; use++)
                Assert.NotNull(shared.Find($"{version}"));
        }

        Assert.Equal([16, 17, 18, 19], Enumerable.Range(0, 20).Where(one => shared.Find($"{one}") is not null));
    }

    private static Answer Read(byte[] frame) => WireFormat.Read<Answer>(new WireReader(frame));
}
