using System.Collections.Concurrent;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Tests.Workers;

/// <summary>An attacker owns a worker, and can send the node any bytes.</summary>
[Trait("Category", "Long")]
public sealed class HostileWorkerTests
{
    private static readonly byte[] One = PythonCalls.Arguments(ValueReader.For(Naming.Default), [1]);

    [Fact]
    public async Task A_worker_that_hangs_floods_or_breaks_the_protocol_is_replaced_and_the_call_runs_once()
    {
        (string Reason, Func<Answer, byte[]> Bytes)[] attacks =
        [
            ("did nothing", _ => []),
            ("announced a frame", _ => [0xFF, 0xFF, 0xFF, 0x7F]),
            ("malformed", _ => [3, 0, 0, 0, 0xFF, 0xFF, 0xFF]),
            ("had not received", answer => WorkerNode.Encode(answer with { Id = answer.Id + 1000 })),
            ("broke the protocol", answer =>
                [.. Enumerable.Repeat(WorkerNode.Encode(answer), 10_000).SelectMany(frame => frame)]
            ),
            ("answered a step with", answer => WorkerNode.Encode(answer with { Response = new NamesFound([]) })),
            ("does not follow", Change(result => result with { Commit = result.Commit! with { SequenceNr = 99 } })),
            ("impossible counts", Change(result => result with { State = result.State with { Fuel = long.MaxValue } })),
            ("output is out of order", Add(Print(offset: 1000), Print(offset: 0))),
            (
                "invalid call",
                Add(new ProgramEffect.Send(1, "a\0b", new Invoke("add", One, CallMode.OneWay), 0, new(0, false)))
            ),
            // These two would make a transmitter throw, and so fail the requests of other tenants.
            (
                "invalid call",
                Add(new ProgramEffect.Send(0, "counter/a", new Invoke("add", One, CallMode.OneWay), 0, new(0, false)))
            ),
            ("only a node can give", Add(new ProgramEffect.Respond(1, 1, new Busy("") { IsSuspended = true }))),
            (
                "had not been offered",
                Change(result =>
                    result with
                    {
                        Notices = [new StepNotice.Upgraded(0, default, null, new([1], []), "")],
                    }
                )
            ),
        ];
        await using TestNode node = await WorkerNode.StartAsync(options =>
            options.Isolation.Deadline = TimeSpan.FromSeconds(2)
        );
        ProgramHandle victim = await node.DeployAsync("counter", Sources.Counter);
        await node.DeployIsolatedAsync("counter", Sources.Counter);
        Func<Answer, byte[]>? next = null;
        node.Tamper(
            (_, answer) =>
                (
                    answer.Response is StepResult { Commit: not null } ? Interlocked.Exchange(ref next, null) : null
                )?.Invoke(answer) ?? WorkerNode.Encode(answer)
        );

        foreach ((int index, (string reason, Func<Answer, byte[]> bytes)) in attacks.Index())
        {
            // A worker that has died before starts later, which is not what this test is about.
            string tenant = $"guest{index}";
            ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter, tenant);
            node.Log.Clear();
            next = bytes;

            Assert.Equal(1, await counter.Call<int>("add", 1));

            await TestNode.Until(() => node.Log.Any(line => line.Contains(reason, StringComparison.Ordinal)));
            Assert.Equal(index + 1, await victim.Call<int>("add", 1));
        }
    }

    [Fact]
    public async Task A_worker_acts_only_as_its_own_tenant_and_within_its_grants()
    {
        ConcurrentQueue<(string Function, HostCallContext Context)> calls = [];
        var entered = new TaskCompletionSource<IdempotencyKey>();
        var release = new TaskCompletionSource<int>();
        await using TestNode node = await WorkerNode.StartAsync(build: iridium =>
            iridium.AddHostFunctions(host =>
                host.Add("open.ping", (int number, HostCallContext context) => calls.Enqueue(("ping", context)))
                    .Add("vault.read", (int number, HostCallContext context) => calls.Enqueue(("read", context)))
                    .Add("vault.wait", (IdempotencyKey key) => entered.TrySetResult(key) ? release.Task : release.Task)
            )
        );
        ProgramHandle victim = await node.DeployAsync(
            "counter",
            $"{Sources.Counter}\nimport vault\ndef wait(): return vault.wait()"
        );
        ProgramHandle guest = await node.DeployIsolatedAsync("counter", Sources.Counter);
        await node.Tenants.SetGrantsAsync(WorkerNode.Tenant, new Grants { HostModules = ["open"] });
        Task<int> waiting = victim.Call<int>("wait");
        IdempotencyKey stolen = await entered.Task;
        ProgramEffect[] lies =
        [
            new ProgramEffect.CallHost(
                101,
                new HostCallRequest.HostFunction("vault.read", One) { Signature = "number" },
                Guid.NewGuid(),
                ""
            ),
            new ProgramEffect.CallHost(
                102,
                new HostCallRequest.HostFunction("open.ping", One) { Signature = "number" },
                stolen.Id,
                ""
            ),
            new ProgramEffect.CallHost(
                103,
                new HostCallRequest.HostFunction("open.ping", [0xFF, 0xFF]),
                Guid.NewGuid(),
                ""
            ),
            new ProgramEffect.Send(1, "counter/other", new Invoke("add", One, CallMode.OneWay), 0, new(0, false)),
            .. Enumerable
                .Range(2, 1000)
                .Select(number => new ProgramEffect.Respond(
                    number,
                    1,
                    new Returned(HostResultData.OfNumber(666).Value!)
                )),
        ];
        int answers = 0;
        node.Tamper(
            (_, answer) =>
                answer.Response is StepResult && Interlocked.Increment(ref answers) == 1
                    ? Add(lies)(answer)
                    : WorkerNode.Encode(answer)
        );

        await guest.Call("add", 1);
        ProgramHandle other = node.Client.ForTenant(WorkerNode.Tenant).GetProgram("counter", "other");
        await TestNode.Until(async () => await other.Call<int>("add", 0) == 1 && !calls.IsEmpty);
        release.SetResult(5);

        Assert.Equal(5, await waiting);
        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            node.Client.GetProgram("counter", "other").DescribeAsync()
        );
        (string function, HostCallContext context) = Assert.Single(calls);
        Assert.Equal(("ping", WorkerNode.Tenant, "counter"), (function, context.Tenant, context.Program));
        Assert.NotEqual(stolen.Id, context.IdempotencyKey.Id);
    }

    [Fact]
    public async Task A_worker_cannot_swap_approved_arguments_by_swapping_their_names()
    {
        ConcurrentQueue<int> sources = [];
        await using TestNode node = await WorkerNode.StartAsync(build: iridium =>
            iridium.AddHostFunctions(host =>
                host.Add("pay", (int source, int target) => sources.Enqueue(source), new() { RequiresApproval = true })
            )
        );
        ProgramHandle guest = await node.DeployIsolatedAsync("shop", "import host\ndef run(): host.pay(1, 2)");
        IIridiumPendingCalls pending = node.Client.ForTenant(WorkerNode.Tenant).PendingCalls;
        Func<Answer, byte[]> swap = Change(result => result with { Effects = [.. result.Effects.Select(Swap)] });
        node.Tamper((_, answer) => answer.Response is StepResult ? swap(answer) : WorkerNode.Encode(answer));
        await guest.SendAsync("run", []);

        await pending.CompleteAsync(Assert.Single(await pending.WaitAsync("shop").WaitAsync(TestNode.Patience)).Id);

        await TestNode.Until(async () =>
            !sources.IsEmpty
            || await pending.ListAsync().AnyAsync(call => call.Description == "host.pay(source=2, target=1)")
        );
        Assert.Empty(sources);

        static ProgramEffect Swap(ProgramEffect effect) =>
            effect is ProgramEffect.CallHost { IsDeferred: true, Request: HostCallRequest.HostFunction function } call
                ? call with
                {
                    Request = function with { Signature = "target\nsource" },
                }
                : effect;
    }

    private static ProgramEffect.Print Print(long offset) =>
        new(new OutputChunk(offset, DateTimeOffset.UnixEpoch, "x", false));

    private static Func<Answer, byte[]> Change(Func<StepResult, StepResult> change) =>
        answer => WorkerNode.Encode(answer with { Response = change((StepResult)answer.Response) });

    private static Func<Answer, byte[]> Add(params ProgramEffect[] effects) =>
        Change(result => result with { Effects = [.. effects, .. result.Effects] });
}
