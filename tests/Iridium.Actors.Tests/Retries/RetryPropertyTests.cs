using System.Text;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Retries;

/// <summary>
/// Generated workflows fail at each of their steps, by a bug or by an outage, also in a callee that they share. Others
/// wait there, or are cancelled. They are fixed and retried, with crashes in between. No effect happens twice unless
/// the retry asks for that, and each ends like a run that never failed, unless it has compensated.
/// </summary>
public sealed class RetryPropertyTests
{
    private const string Reference = "reference";

    [Trait("Category", "Long")]
    [Theory, InlineData(1), InlineData(2)]
    public Task A_retried_workflow_ends_like_one_that_never_failed(int seed) => CheckAsync(seed, statements: 11);

    [Theory, MemberData(nameof(Seeds)), Trait("Category", "Long")]
    public Task Many_retried_workflows_end_like_ones_that_never_failed(int seed) => CheckAsync(seed, statements: 14);

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(3, 12)];

    /// <summary>One order meets every bug and outage in turn, and is retried after each fix.</summary>
    [Trait("Category", "Long")]
    [Theory, InlineData(1), InlineData(2)]
    public async Task A_workflow_that_fails_again_after_each_retry_ends_like_one_that_never_failed(int seed)
    {
        const string Key = "unlucky";
        var random = new Random(seed);
        var workflow = new GeneratedWorkflow(random, statements: 11);
        var faults = new Queue<Fault>(
            workflow.Faults.Where(fault => fault is { Compensates: false, Stop: Stop.Fails })
        );
        await using var shop = new RetryShop();
        shop.Configure = options =>
            options.Node.PassivateAfter = seed % 2 == 0 ? TimeSpan.FromMilliseconds(5) : TimeSpan.FromHours(1);
        await shop.StartAsync();
        await PrepareFaultsAsync();
        string expected = await shop.ResultAsync<string>(await PlaceAsync(shop, Reference));
        CallId call = await PlaceAsync(shop, Key);

        while (faults.TryDequeue(out Fault? fault))
        {
            ProgramHandle order = shop.Client.GetProgram("order", Key);
            ProgramDescription failed = await TestNode.Until(order, one => one.OpenFailures == 1);
            await PrepareFaultsAsync();
            Exception? failure = await Record.ExceptionAsync(() => order.RetryAsync());
            Assert.True(failure is null, $"{fault} {failed.LastFailure}: {failure}\n{workflow.Order(hasBugs: true)}");
        }

        Assert.Equal(expected, (await shop.ResultAsync<string>(call)).Replace($"{Key}:", $"{Reference}:"));
        Assert.Equal(EffectsOf(Reference), EffectsOf(Key));
        shop.AssertKeysAreStable();

        async Task PrepareFaultsAsync()
        {
            shop.Repair();
            foreach (Fault fault in faults)
                shop.Break($"{Key}:{fault.Key}");
            await shop.DeployAsync("child", WithBugs(workflow.Child(hasBugs: true)));
            await shop.DeployAsync("order", WithBugs(workflow.Order(hasBugs: true)));
        }

        string WithBugs(string source) =>
            faults.Aggregate(source, (text, fault) => text.Replace($"key == '{fault.Key}'", $"key == '{Key}'"));

        string[] EffectsOf(string key) =>
            [
                .. shop.Effects()
                    .Where(effect => effect.StartsWith(key, StringComparison.Ordinal))
                    .Select(effect => effect[key.Length..].Split(' ')[0])
                    .Order(StringComparer.Ordinal),
            ];
    }

    private static async Task<CallId> PlaceAsync(RetryShop shop, string key)
    {
        ProgramHandle order = shop.Client.GetProgram("order", key);
        CallId call = await order.SendAsync("place", [key]);
        await TestNode.Until(async () => await order.Call<bool>("approve"));
        return call;
    }

    private static async Task CheckAsync(int seed, int statements)
    {
        var random = new Random(seed);
        var workflow = new GeneratedWorkflow(random, statements);
        await using var shop = new RetryShop { NeedsOwnNode = true };
        shop.Configure = options =>
        {
            // Small slices and early passivation put snapshots and new times in the middle of the steps.
            options.Vm.SliceFuel = random.Next(2) == 0 ? 2000 : 50_000;
            options.Node.PassivateAfter = random.Next(2) == 0 ? TimeSpan.FromMilliseconds(5) : TimeSpan.FromHours(1);
        };
        await shop.StartAsync();
        await DeployAsync(hasBugs: true);
        string expected = await shop.ResultAsync<string>(await PlaceAsync(shop, Reference));
        Dictionary<Fault, CallId> calls = [];
        foreach (Fault fault in workflow.Faults)
        {
            shop.Break($"{fault.Key}:{fault.Key}");
            calls[fault] = await PlaceAsync(shop, fault.Key);
        }
        var later = new CallOptions { Delay = TimeSpan.FromDays(1) };
        foreach (Fault fault in workflow.Faults)
        {
            await UntilStoppedAsync(fault);
            await OrderOf(fault.Key).SendAsync("approve", [], later);
        }
        await shop.Client.GetProgram("child", "shared").Call("release");
        await shop.CrashAsync();
        Dictionary<string, int> before = shop.Effects().CountBy(effect => effect).ToDictionary();
        shop.Repair();
        await DeployAsync(hasBugs: false);

        Fault[] faults = [.. workflow.Faults];
        random.Shuffle(faults);
        HashSet<Fault> rejected = [];
        foreach (Fault[] part in faults.Chunk(faults.Length / 2 + 1))
        {
            foreach (Fault fault in part)
            {
                var options = new RetryOptions { Waiting = fault.Stop is Stop.Stuck or Stop.Held };
                if (fault.Repeats is not null)
                {
                    var refused = await Assert.ThrowsAsync<RetryRejectedException>(() =>
                        OrderOf(fault.Key).RetryAsync()
                    );
                    Assert.Contains(fault.Repeats, refused.Difference);
                    options = options with { RepeatStep = true };
                }
                Exception? failure = await Record.ExceptionAsync(() => OrderOf(fault.Key).RetryAsync(options));
                bool isExpected = fault.Compensates
                    ? failure is RetryRejectedException { Reason: RetryRejection.EffectAfterFailure }
                    : failure is null;
                Assert.True(isExpected, $"Seed {seed}, {fault}: {failure}\n{workflow.Order(hasBugs: true)}");
                if (failure is not null)
                    rejected.Add(fault);
            }
            await shop.CrashAsync();
        }

        foreach (Fault fault in faults.Except(rejected))
        {
            if (fault.Stop == Stop.Held)
                await shop
                    .Client.GetProgram(
                        fault.IsInChild ? "child" : "order",
                        fault.IsInChild ? $"{fault.Key}-work" : fault.Key
                    )
                    .Call("release");
            string result = await shop.ResultAsync<string>(calls[fault]);
            Assert.Equal(expected.Replace("old", "new"), result.Replace($"{fault.Key}:", $"{Reference}:"));
            Assert.Equal(EffectsOf(Reference), EffectsOf(fault.Key));
            Assert.Single((await OrderOf(fault.Key).InspectAsync()).Timers);
            // A crash can repeat a parallel step that was in flight, with the same key. Nothing repeats the others.
            IEnumerable<string> repeated = shop.Effects()
                .Where(effect => effect.StartsWith($"{fault.Key}:", StringComparison.Ordinal) && !fault.IsParallel)
                .CountBy(effect => effect)
                .Where(now => now.Value > before.GetValueOrDefault(now.Key, int.MaxValue))
                .Select(now => now.Key.Split(':')[1]);
            Assert.Equal(fault.Repeats is null ? [] : [fault.Repeats], repeated);
        }
        foreach (Fault fault in rejected)
            await Assert.ThrowsAsync<UncaughtException>(() => shop.ResultAsync<string>(calls[fault]));
        shop.AssertKeysAreStable();
        Assert.Empty((await shop.Node.Cluster.VerifyStoreAsync()).Findings);

        ProgramHandle OrderOf(string key) => shop.Client.GetProgram("order", key);

        async Task UntilStoppedAsync(Fault fault)
        {
            ProgramHandle order = OrderOf(fault.Key);
            if (fault.Stop == Stop.Fails)
            {
                await TestNode.Until(order, failed => failed.OpenFailures == 1);
                return;
            }
            await TestNode.Until(() => shop.Effects().Contains($"{fault.Key}:before {fault.Key}"));
            ProgramHandle waiter = fault.IsInChild ? shop.Client.GetProgram("child", $"{fault.Key}-work") : order;
            await TestNode.Until(waiter, one =>
                one.Status == ProgramStatus.Waiting && one.Tasks is [{ Source: var line }] && line.Contains("until")
            );
            if (fault.Stop != Stop.Cancelled)
                return;
            await shop.Client.CancelAsync(calls[fault]);
            await Assert.ThrowsAnyAsync<Exception>(() => shop.ResultAsync<string>(calls[fault]));
        }

        async Task DeployAsync(bool hasBugs)
        {
            await shop.DeployAsync("child", workflow.Child(hasBugs));
            await shop.DeployAsync("order", workflow.Order(hasBugs));
        }

        // What follows a space is a time or a random number.
        string[] EffectsOf(string key) =>
            [
                .. shop.Effects()
                    .Where(effect =>
                        effect.StartsWith($"{key}:", StringComparison.Ordinal) && !effect.Contains(":before ")
                    )
                    .Distinct()
                    .Select(effect => effect[key.Length..].Split(' ')[0])
                    .Order(StringComparer.Ordinal),
            ];
    }

    /// <summary>One way to fail. The order of that key meets the bug or the outage of that name.</summary>
    /// <param name="Compensates">Whether the workflow refunds when it fails there.</param>
    private sealed record Fault(string Key, bool Compensates)
    {
        public Stop Stop { get; init; }

        public bool IsParallel { get; init; }

        public bool IsInChild { get; init; }

        /// <summary>The effect that a shared callee has had before it fails there.</summary>
        public string? Repeats { get; init; }
    }

    private enum Stop
    {
        Fails,

        /// <summary>It waits for ever, and the fix removes that wait.</summary>
        Stuck,

        /// <summary>The same, but it is cancelled before the retry.</summary>
        Cancelled,

        /// <summary>It waits in both versions, until it is released after its move.</summary>
        Held,
    }

    private sealed class GeneratedWorkflow
    {
        private const int Kinds = 11;

        private const string Header = """
            import asyncio, host, time, uuid
            from iridium import HostError, call, instance, send, until
            log = []
            is_released = False
            def release():
                global is_released
                is_released = True

            """;

        private readonly StringBuilder _order = new();
        private readonly StringBuilder _child = new();
        private bool _isInSaga;

        public GeneratedWorkflow(Random random, int statements)
        {
            int[] kinds = [.. Enumerable.Range(0, statements).Select(index => index % Kinds)];
            random.Shuffle(kinds);
            foreach (int kind in kinds)
            {
                AddStatement(kind);
                Line(Bug());
                Line(Wait((Stop)random.Next(1, 4), isInChild: false));
            }
        }

        public List<Fault> Faults { get; } = [];

        public string Order(bool hasBugs) =>
            Fix(
                $$"""
                {{Header}}
                is_waiting = is_approved = False
                def approve():
                    global is_approved
                    is_approved = is_waiting
                    return is_approved
                async def place(key):
                    global is_waiting
                    await call(host.step, f"{key}:charge {uuid.uuid4()}")
                    is_waiting = True
                    await until(lambda: is_approved)
                {{_order}}
                    return " ".join(log) + " {{(hasBugs ? "old" : "new")}}"
                """,
                hasBugs
            );

        public string Child(bool hasBugs) => Fix($"{Header}def note(text): host.step(text)\n{_child}", hasBugs);

        private static string Fix(string source, bool hasBugs) =>
            string.Join(
                '\n',
                source
                    .Split('\n')
                    .Where(line => hasBugs || !(line.Contains("raise KeyError") || line.Contains("lambda: False")))
            );

        private void Line(string text) => _order.Append(' ', _isInSaga ? 8 : 4).Append(text).Append('\n');

        private string NextFault(string kind)
        {
            Faults.Add(new Fault($"{kind}{Faults.Count}", _isInSaga));
            return Faults[^1].Key;
        }

        private string Bug() => $"if key == '{NextFault("bug")}': raise KeyError(key)";

        /// <summary>The order reports that it has got there. The fix keeps that effect.</summary>
        private string Wait(Stop stop, bool isInChild)
        {
            string key = NextFault("wait");
            Faults[^1] = Faults[^1] with { Stop = stop, IsInChild = isInChild };
            return $"if key == '{key}': await call(host.step, f'{{key}}:before {{key}}')\n"
                + $"    if key == '{key}': await until(lambda: {(stop == Stop.Held ? "is_released" : "False")})";
        }

        private string Step() => $"f'{{key}}:{NextFault("outage")}'";

        private void AddStatement(int kind)
        {
            int name = Faults.Count;
            switch (kind)
            {
                case 0:
                    Line($"log.append(await call(host.step, {Step()}))");
                    break;
                case 1:
                    Line($"log.append(host.step({Step()}))");
                    break;
                case 2:
                    Line($"log.extend(await asyncio.gather(call(host.step, {Step()}), call(host.step, {Step()})))");
                    for (int index = name; index < Faults.Count; index++)
                        Faults[index] = Faults[index] with { IsParallel = true };
                    break;
                case 3:
                    Line("await asyncio.sleep(0.01)");
                    Line($"await call(host.step, f'{{key}}:stamp{name} {{time.time()}} {{uuid.uuid4()}}')");
                    break;
                case 4:
                    Line($"send(instance('child', key + '-mail').note, f'{{key}}:mail{name}')");
                    Line($"log.append(str(instance('child', key + '-mail').note(f'{{key}}:read{name}')))");
                    break;
                case 5 or 6:
                    string wait = kind == 5 ? "await call(host.step, " : "host.step(";
                    _child.Append($"{(kind == 5 ? "async " : "")}def work{name}(key):\n");
                    _child.Append($"    log.append({wait}{Step()}))\n    {Bug()}\n    log.append({wait}{Step()}))\n");
                    _child.Append("    return ' '.join(log)\n");
                    string work = $"instance('child', key + '-work').work{name}";
                    Line(kind == 5 ? $"log.append({work}(key))" : $"log.append(await call({work}, key))");
                    if (kind == 5)
                        break;
                    _child.Append($"async def hold{name}(key):\n    {Wait(Stop.Held, isInChild: true)}\n");
                    Line($"await call(instance('child', key + '-work').hold{name}, key)");
                    break;
                case 9:
                    _child.Append($"def quote{name}(key):\n    {Bug()}\n    return host.step({Step()})\n");
                    Line($"log.append(await call(instance('child', 'shared').quote{name}, key))");
                    break;
                case 10:
                    _child.Append($"async def book{name}(key):\n    await call(host.step, f'{{key}}:label{name}')\n");
                    _child.Append($"    return await call(host.step, {Step()})\n");
                    Faults[^1] = Faults[^1] with { Repeats = $"label{name}" };
                    Line($"log.append(instance('child', 'shared').book{name}(key))");
                    break;
                case 7:
                    Line("try:");
                    _isInSaga = true;
                    AddStatement(0);
                    Line(Bug());
                    _isInSaga = false;
                    Line("except Exception:");
                    Line("    await call(host.step, f'{key}:refund')");
                    Line("    raise");
                    break;
                default:
                    Line("async with asyncio.timeout(3600):");
                    Line($"    log.append(await call(host.step, {Step()}))");
                    break;
            }
        }
    }
}
