using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Wire;
using Iridium.Runtime.Workers;

namespace Iridium.Fuzz;

/// <summary>A frame is either rejected as invalid, or is a complete answer that can be encoded again.</summary>
internal sealed class FrameTarget : IFuzzTarget
{
    private const string Source = """"
        from dataclasses import dataclass
        from enum import Enum
        from typing import Literal

        class Size(Enum):
            SMALL = 1

        @dataclass
        class Item:
            size: Size
            parts: list["Item"]

        def add(item: Item, tags: dict[str, tuple[int, float]], mode: Literal["a", 1] | None = None) -> bytes:
            """Adds an item."""
        """";

    public IEnumerable<byte[]> CreateSeeds()
    {
        var tools = new RuntimeTools(new ImageCache(), Vm.Execution.Interpreter.Instance);
        var image = Blob.Of(PythonScript.Compile(Source).Image);
        var failure = new ProgramFailure(DateTimeOffset.UnixEpoch, "add", "ValueError", "no", "line 1");
        var commit = new RuntimeCommit(
            3,
            [1, 2],
            [3],
            [(CallKey.Of(0, 0, "key"), new CallResult { At = 5 })],
            [new OutputChunk(0, DateTimeOffset.UnixEpoch, "text", true)]
        );
        WorkerResponse[] responses =
        [
            new WorkerReady("engine", "reason"),
            new RequestFailed(RequestFailure.Rejected, "reason"),
            new Compiled(null, PythonScript.Compile("if").Errors, []),
            new PastRestored(commit, HasLostEntries: false, KeptRuns: [-1]),
            tools.Handle(new Examine(image), default),
            tools.Handle(new ReadInterface(image), default),
            tools.Handle(new ReadSource(image), default),
            new StepResult(
                Handled: 1,
                commit,
                [
                    new ProgramEffect.Respond(1, 1, new Failed(FailureKind.Raised, "no")),
                    new ProgramEffect.Send(
                        1,
                        "cart/ada",
                        new Invoke("add", [3], CallMode.Call) { Chain = ["shop"] },
                        0,
                        new(0, false)
                    ),
                    new ProgramEffect.Abandon(1),
                ],
                [new StepNotice.TimerFired(TimeSpan.Zero), new StepNotice.Failed(1, failure)],
                new ProgramState { Status = ProgramStatus.Waiting, NextWakeUp = DateTimeOffset.UnixEpoch }
            ),
        ];
        return responses.Select(response => Encode(new Answer(1, response)));
    }

    public void Decode(byte[] input)
    {
        Answer answer;
        try
        {
            answer = WireFormat.Read<Answer>(new WireReader(input));
        }
        catch (InvalidDataException)
        {
            return;
        }
        // Encoding fails for an answer that lacks a required part.
        Encode(answer);
    }

    private static byte[] Encode(Answer answer)
    {
        var writer = new WireWriter();
        writer.Frame(answer);
        return writer.Take()[WireWriter.HeaderBytes..].ToArray();
    }
}
