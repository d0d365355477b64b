using System.IO.Pipelines;
using Iridium.Actors.Engine.Workers;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Image;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Workers;

/// <summary>A tenant pays for what its images and its worker's frames cost.</summary>
public sealed class ImageAndFrameCostTests
{
    [Fact]
    public void An_image_that_is_sent_again_is_not_decoded_again_while_it_is_in_use()
    {
        byte[] bytes = PythonScript.Compile(Sources.Counter).Image!;
        var images = new ImageCache();

        VerifiedImage first = images.Verify(Blob.Of(bytes));

        Assert.Same(first, images.Verify(Blob.Of(bytes.ToArray())));
    }

    [Fact]
    public async Task The_time_for_reading_an_answer_is_charged_to_the_tenant_of_its_request()
    {
        const int Characters = 4_000_000;
        var worker = new Worker(maxFrameBytes: 64 << 20);
        var answers = new Pipe();
        Task reading = new PipeTransport(worker, Stream.Null, answers.Reader.AsStream()).ReadAsync(_ => null);
        await SendAsync(new Answer(0, new WorkerReady("", null)));
        await worker.Ready;

        await AnswerAsync("quiet", "");
        await AnswerAsync("loud", new string('x', Characters));
        await answers.Writer.CompleteAsync();
        await reading;

        Dictionary<string, TimeSpan> times = worker.TakeNodeTime()!;
        Assert.True(times["loud"].TotalNanoseconds >= Characters * sizeof(char));
        Assert.Subset(new HashSet<string> { "quiet", "loud" }, times.Keys.ToHashSet());
        Assert.Null(worker.TakeNodeTime());

        Task AnswerAsync(string tenant, string text)
        {
            long id = worker.Send(tenant, new WorkerNotice.Trim(), (_, room) => room?.Dispose());
            return SendAsync(new Answer(id, new RequestFailed(RequestFailure.Rejected, text)));
        }

        async Task SendAsync(Answer answer) => await answers.Writer.WriteAsync(WorkerNode.Encode(answer));
    }

    [Fact]
    public async Task The_time_for_converting_a_host_call_is_charged_but_not_that_of_the_function()
    {
        var time = new FakeTimeProvider();
        HostFunctions functions = new HostFunctions().Add("read", () =>
        {
            time.Advance(TimeSpan.FromHours(1));
            return new SlowToConvert(time);
        });
        byte[] none = PythonCalls.Arguments(ValueReader.For(Naming.Default), []);
        var request = new HostCallRequest.HostFunction("host.read", none);
        TimeSpan charged = TimeSpan.Zero;
        var context = new HostCallContext(new IdempotencyKey(Guid.Empty)) { Meter = (time, used => charged += used) };

        HostResultData result = await HostCalls.CallAsync(functions, request, context, 1 << 20, CancellationToken.None);

        Assert.Equal(("", SlowToConvert.Duration), (result.Type, charged));
    }

    /// <remarks>A shared worker's own CPU time is not reported, so the time can only be the node's.</remarks>
    [Fact]
    [Trait("Category", "Long")]
    public async Task The_pool_reports_the_time_for_the_frames_of_a_shared_worker_by_tenant()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployIsolatedAsync(
            "echo",
            "def text(): return 'x' * 100_000",
            isolation: TenantIsolation.Shared("all")
        );

        // The node takes the times too, so this may need several calls.
        await TestNode.Until(async () =>
        {
            await program.Call<string>("text");
            return node.Services.Workers.TakeCpuTime().Exists(time => time.Tenant == WorkerNode.Tenant);
        });
    }

    private sealed class SlowToConvert(FakeTimeProvider time)
    {
        public static readonly TimeSpan Duration = TimeSpan.FromSeconds(12);

        public int Value
        {
            get
            {
                time.Advance(Duration);
                return 1;
            }
        }
    }
}
