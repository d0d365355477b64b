using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Iridium.Actors.Tests.Runtime;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
using Iridium.Palladium.Upgrades;
using Iridium.Runtime.Events;
using Iridium.Vm.Values;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Contracts;

/// <summary>
/// An application changes a function under a deployed script. Each call delivers exactly what the script meant, or is
/// rejected with the change named. A node knows that before the call, and stalls the program until it is upgraded.
/// The same holds for events, for results, and for a script that is deployed again.
/// </summary>
public sealed class SignaturePropertyTests
{
    /// <summary>Of the four calls, two are being retried when the host changes, and two are made afterward.</summary>
    private const string Source = """
        import asyncio
        from datetime import datetime
        from decimal import Decimal
        from host import f
        from iridium import call, HostError, HostFailure
        async def direct(delay):
            await asyncio.sleep(delay)
            try: AWAIT f(ARGUMENTS)
            except (HostError, TypeError) as error: return f"{type(error).__name__}: {error}"
            return "delivered"
        async def indirect(delay):
            await asyncio.sleep(delay)
            try: await call(f, ARGUMENTS)
            except (HostError, TypeError) as error: return f"{type(error).__name__}: {error}"
            return "delivered"
        """;

    private const string OnNode = """
        import asyncio, host
        from datetime import datetime
        from decimal import Decimal
        from iridium import HostError
        go = asyncio.Event()
        def release(): go.set()
        async def later():
            await go.wait()
            try: host.f(ARGUMENTS)
            except HostError as error: return str(error)
            return "delivered"
        def now(): host.f(ARGUMENTS)
        """;

    private const string Imports = "from datetime import datetime\nfrom decimal import Decimal\n";

    private static readonly Type[] Types =
    [
        typeof(int),
        typeof(long),
        typeof(string),
        typeof(bool),
        typeof(double),
        typeof(decimal),
        typeof(byte[]),
        typeof(DateTime),
        typeof(string[]),
    ];

    [Fact]
    public void A_call_is_delivered_exactly_or_rejected_with_the_change_named() =>
        CheckSeeds(0, 40, one => one.Check());

    [Fact, Trait("Category", "Long")]
    public void Many_calls_are_delivered_exactly_or_rejected_with_the_change_named() =>
        CheckSeeds(40, 1500, one => one.Check());

    [Fact]
    public Task A_program_stalls_if_its_calls_may_fail_and_can_be_upgraded() => CheckSeedsOnNodeAsync(0, 8);

    [Fact, Trait("Category", "Long")]
    public Task Many_programs_stall_if_their_calls_may_fail_and_can_be_upgraded() => CheckSeedsOnNodeAsync(8, 120);

    [Fact]
    public void An_event_arrives_as_it_was_meant_or_is_rejected() => CheckSeeds(0, 60, one => one.CheckEvent());

    [Fact]
    public void A_result_arrives_as_it_was_meant_or_is_rejected() => CheckSeeds(0, 40, one => one.CheckResult());

    [Fact]
    public void A_redeployed_call_keeps_its_meaning_or_is_rejected() => CheckSeeds(0, 40, one => one.CheckRedeploy());

    [Fact, Trait("Category", "Long")]
    public void Many_events_results_and_redeployed_calls_keep_their_meaning()
    {
        CheckSeeds(60, 500, one => one.CheckEvent());
        CheckSeeds(40, 500, one => one.CheckResult());
        CheckSeeds(40, 500, one => one.CheckRedeploy());
    }

    private static async Task CheckSeedsOnNodeAsync(int first, int count)
    {
        using var store = new TestStore();
        var release = new StrongBox<MethodInfo>();
        await using TestNode node = await TestNode.StartAsync(store.Location, build: iridium =>
            iridium.Services.AddSingleton<ITenantHostFunctions>(
                new Supplier(host => host.Add("f", release.Value!, target: null, scope: null))
            )
        );
        int stalled = 0;
        foreach (int seed in Enumerable.Range(first, count))
            stalled += await new Case(seed).CheckOnNodeAsync(node, release) ? 1 : 0;
        Assert.InRange(stalled, count / 5, count - 1);
    }

    private static void CheckSeeds(int first, int count, Func<Case, bool> check)
    {
        int delivered = Enumerable.Range(first, count).Count(seed => check(new Case(seed)));
        Assert.InRange(delivered, count / 5, count * 4 / 5);
    }

    private sealed class Case(int seed)
    {
        private readonly Random _random = new(seed);

        /// <summary>
        /// What the script passes, as <see cref="Show"/> writes it, by the id of its parameter or field.
        /// </summary>
        private readonly Dictionary<int, string> _meant = [];

        /// <summary>The names of what has changed incompatibly.</summary>
        private readonly List<string> _broken = [];

        private int _ids;

        /// <returns>Whether the calls were delivered.</returns>
        public bool Check()
        {
            Member[] before = InOrder(Enumerable.Range(0, _random.Next(1, 5)).Select(_ => NewMember(isField: false)));
            var options = new HostFunctionOptions
            {
                IsAsync = _random.Next(2) == 0,
                Retry = new RetryPolicy { InitialDelay = TimeSpan.FromHours(1) },
            };
            string arguments = Pass(before, positional: _random.Next(before.Length + 1), "{0}={1}");
            string source = Source.Replace("ARGUMENTS", arguments).Replace("AWAIT", options.IsAsync ? "await" : "");
            Member[] after = Change(before, isField: false);
            if (_random.Next(2) == 0)
                after = Change(after, isField: false);
            List<object?[]> received = [];

            HostFunctions first = GeneratedHost.Create(before, options, _ => throw new IOException());
            HostFunctions second = GeneratedHost.Create(after, options, received.Add);
            // Versions of earlier builds have no contract, and so only what their stubs declare.
            bool hasContract = _random.Next(4) > 0;
            var stub = new PythonModule(
                hasContract ? first.Describe("host") : first.Describe("host").Split("# contract")[0],
                "host.pyi"
            );
            var script = PythonScript.Compile(source, "app.py", name => name == "host" ? stub : null);

            string[] outcomes = Run(script, first, second);

            string story =
                $"Seed {seed}: f({arguments}) for ({string.Join<Member>(", ", before)}) and then "
                + $"({string.Join<Member>(", ", after)}) gave {string.Join(" / ", outcomes)}";
            Assert.True(outcomes.Count(outcome => outcome == "delivered") == received.Count, story);
            Assert.True(received.Count == 0 || received.Count == outcomes.Length, story);
            foreach (string rejection in outcomes.Where(outcome => outcome != "delivered"))
                Assert.True(_broken.Exists(rejection.Contains), story);
            List<string> foreseen = new ContractComparison(
                HostSignatures.Find(script.Verified, "host.f")!,
                second.ContractOf("host.f")
            ).Changes;
            Assert.All(foreseen, change => Assert.True(_broken.Exists(change.Contains), $"{change}. {story}"));
            Assert.True(
                received.Count > 0 || foreseen.Count > 0 || !hasContract || IsOutOfRange(outcomes[0]),
                $"Not foreseen. {story}"
            );
            AssertExact(before, after, received, story);
            return received.Count > 0;
        }

        /// <summary>An event meets a version of the release before or after its own.</summary>
        /// <returns>Whether the handler has got it.</returns>
        public bool CheckEvent()
        {
            (Member before, Member after) = NewRecords();
            bool isFromLog = _random.Next(2) == 0;
            (Member known, Member sent) = isFromLog ? (after, before) : (before, after);
            string story = $"Seed {seed}: {sent} for {known}";
            string reads = string.Join(", ", known.Fields.Select(field => $"event.data.{field.Name}"));
            string source = $"from iridium import on\n@on('e')\ndef run(event): return [{reads}]";
            var image = PythonScript.Compile(source, host: Declare(known)).Verified;
            HostFunctions publisher = Declare(sent);
            Dictionary<int, object> values = sent.Fields.ToDictionary(one => one.Id, one => NewValue(one.Type!));
            object data = Activator.CreateInstance(publisher.DataTypeOf("e")!, [.. values.Values])!;
            FunctionContract contract = publisher.ContractOfEvent("e")!;

            (ReadOnlyMemory<byte> arguments, string? mismatch) = EventGate.Fit(
                image,
                PythonCalls.Arguments(publisher.Reader, [new { Type = "e", Data = data }]),
                EventFit.NamesOf(contract)
            );

            if (mismatch is not null)
            {
                Assert.True(_broken.Exists(mismatch.Contains), $"{mismatch} {story}");
                Assert.NotEmpty(new ContractComparison(HostSignatures.Find(image, "event e")!, contract).Changes);
                return false;
            }
            Value bound = DataReader.ToHostValue(DataReader.SplitArguments(arguments.ToArray())[0].Data);
            var got = (DictObject)((DictObject)bound.Ref!).Get("data").Ref!;
            foreach (Member field in known.Fields)
            {
                object? meant = values.GetValueOrDefault(field.Id, field.Default!);
                string type = Classes.Of(got.Get(field.Name)).Name;
                Assert.True(
                    Palladium.Host.PythonTypes.Of(field.Type!).StartsWith(type, StringComparison.Ordinal)
                        || (type == "int" && field.Type == typeof(double)),
                    story
                );
                Assert.True(
                    meant is not null
                        && Show(meant) == Show(publisher.Writer.Copy(got.Get(field.Name), meant.GetType())),
                    story
                );
            }
            return true;

            static HostFunctions Declare(Member record)
            {
                HostFunctions host = GeneratedHost.Create([record], new(), _ => { });
                host.AddEvent("e", host.Function("host.f")!.Parameters[0].Type);
                return host;
            }
        }

        /// <summary>A script returns the record of an earlier release, in the process and as JSON.</summary>
        /// <returns>Whether the application has got it.</returns>
        public bool CheckResult()
        {
            (Member before, Member after) = NewRecords();
            string literal = Pass([before], positional: 1, "");
            string story = $"Seed {seed}: {literal} for {after}";
            HostFunctions host = GeneratedHost.Create([after], new(), _ => { });
            Type type = host.Function("host.f")!.Parameters[0].Type;
            PythonProgram program = PythonScript.Compile($"{Imports}result = {literal}").Start();
            MethodInfo get = typeof(PythonProgram).GetMethod(nameof(PythonProgram.Get))!.MakeGenericMethod(type);
            object? ofJson = host.JsonConverter.Convert(program.Get<JsonElement>("result"), type, out Mismatch? inJson);
            try
            {
                object? result = get.Invoke(program, ["result"]);
                Assert.True(inJson is null, $"{inJson}. {story}");
                AssertExact(
                    [before],
                    [after],
                    [
                        [result],
                        [ofJson],
                    ],
                    story
                );
                return true;
            }
            catch (TargetInvocationException thrown) when (thrown.InnerException is InvalidResultException rejected)
            {
                Assert.True(_broken.Exists(rejected.Message.Contains), $"{rejected.Message} {story}");
                // JSON does not tell a date from a string, but it has the names of the fields.
                Assert.True(inJson is not null || !rejected.Message.Contains("the field"), story);
                return false;
            }
        }

        /// <summary>The same source is compiled for the next release, and gets the keywords that it is told.</summary>
        /// <returns>Whether its call was delivered.</returns>
        public bool CheckRedeploy()
        {
            Member[] before = InOrder(Enumerable.Range(0, _random.Next(2, 5)).Select(_ => NewMember(isField: false)));
            string call = $"f({Pass(before, positional: _random.Next(before.Length + 1), "{0}={1}")})";
            Member[] after = Change(before, isField: false);
            string story =
                $"Seed {seed}: {call} for ({string.Join<Member>(", ", before)}) "
                + $"and then ({string.Join<Member>(", ", after)})";
            List<object?[]> received = [];
            ProgramCode old = Compile(before).Verified.Values!;
            PythonScript script = Compile(after);
            if (Review() is [var only] && only.Split("To keep the meaning, write ") is [_, var corrected])
            {
                call = corrected;
                script = Compile(after);
                Assert.DoesNotContain(Review(), finding => finding.Contains("To keep the meaning"));
            }
            string rejection = string.Concat(script.Errors.Select(error => error.Message).Concat(Review()));
            if (rejection.Length == 0)
                rejection = Record.Exception(() => script.Start())?.Message ?? "";
            // The compiler counts surplus arguments, and names any other.
            bool isNamed =
                rejection.Contains("positional argument")
                || before.Concat(after).Any(one => rejection.Contains(one.Name))
                || _broken.Exists(rejection.Contains);
            Assert.True(received.Count == 1 || isNamed, $"{rejection}. {story}");
            AssertExact(before, after, received, story);
            return received.Count == 1;

            PythonScript Compile(Member[] release) =>
                PythonScript.Compile(
                    $"{Imports}from host import f\n{call}",
                    host: GeneratedHost.Create(release, new(), received.Add)
                );

            string[] Review() =>
                script.Errors.IsEmpty
                    ? [.. new MeaningReview(old, script.Verified.Values!).FindChanges(includesDoubts: true)]
                    : [];
        }

        private (Member Before, Member After) NewRecords()
        {
            Member[] fields = InOrder(Enumerable.Range(0, _random.Next(2, 5)).Select(_ => NewMember(isField: true)));
            var record = new Member(++_ids, NewName(), Type: null) { Fields = fields };
            return (record, record with { Fields = Change(fields, isField: true) });
        }

        /// <summary>A task waits while the host changes, and a call is made afterward.</summary>
        /// <returns>Whether the program has stalled.</returns>
        public async Task<bool> CheckOnNodeAsync(TestNode node, StrongBox<MethodInfo> release)
        {
            Member[] before = InOrder(Enumerable.Range(0, _random.Next(1, 5)).Select(_ => NewMember(isField: false)));
            string arguments = Pass(before, positional: _random.Next(before.Length + 1), "{0}={1}");
            Member[] after = Change(before, isField: false);
            string story =
                $"Seed {seed}: f({arguments}) for ({string.Join<Member>(", ", before)}) and then ({string.Join<Member>(", ", after)})";
            var keyed = new CallOptions { IdempotencyKey = "k" };
            List<object?[]> received = [];
            release.Value = GeneratedHost.Emit(before, _ => throw new IOException());
            ProgramHandle app = await node.DeployAsync("app", OnNode.Replace("ARGUMENTS", arguments), $"t{seed}");
            await app.SendAsync("later", [], keyed);

            release.Value = GeneratedHost.Emit(after, received.Add);
            await node.Tenants.ReloadHostFunctionsAsync($"t{seed}");
            Task now = app.Call("now");
            ProgramDescription described = await TestNode.Until(app, one =>
                now.IsCompleted || one.Status == ProgramStatus.Stalled
            );
            bool isStalled = !now.IsCompleted;
            if (isStalled)
            {
                Assert.True(_broken.Exists(described.Detail!.Contains), $"{described.Detail}. {story}");
                // The host's function stays in the new version, with today's signature.
                await node.DeployAsync("app", OnNode.Replace("host.f(ARGUMENTS)", "host.f"), $"t{seed}");
                Assert.True((await node.Client.ForTenant($"t{seed}").UpgradeAsync("app")).Skipped == 0, story);
            }
            await now.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
            await app.Call("release");

            string outcome = await app.CallAsync<string>("later", [], keyed);
            Assert.True((await app.DescribeAsync()).Version == (isStalled ? 2 : 1), story);
            Assert.True(
                outcome == "delivered" ? received.Count > 0 : isStalled && _broken.Exists(outcome.Contains),
                $"{outcome}. {story}"
            );
            AssertExact(before, after, received, story);
            return isStalled;
        }

        /// <summary>Python has one type for all integers, so no contract shows that a number no longer fits.</summary>
        private static bool IsOutOfRange(string rejection) =>
            rejection.Contains("must be int, not") || rejection.Contains("is too large");

        private void AssertExact(Member[] before, Member[] after, List<object?[]> received, string story)
        {
            foreach (object?[] values in received)
            {
                (Member Member, object? Value)[] arrived = [.. after.Zip(values).SelectMany(WithFields)];
                Assert.True(_meant.Keys.All(id => arrived.Any(one => one.Member.Id == id)), $"Dropped. {story}");
                foreach ((Member member, object? value) in arrived.Where(one => one.Member.Type is not null))
                {
                    // The stub shows a literal default to the script's author, who then means that one.
                    object? omitted = Array.Find(before, one => one.Id == member.Id)?.Default is { } old and not double
                        ? old
                        : member.Default;
                    string? expected = _meant.GetValueOrDefault(member.Id) ?? (omitted is null ? null : Show(omitted));
                    Assert.True(expected == Show(value), $"{member.Name} is {Show(value)}, not {expected}. {story}");
                }
            }
        }

        private string[] Run(PythonScript script, HostFunctions before, HostFunctions after)
        {
            var driver = new RuntimeDriver { IsTimeFrozen = true };
            var template = new Template { File = "app.py", Kind = (int)ProgramKind.Service };
            DrivenProgram program = driver.Add("app", new ProgramVersion(template, script.Verified));
            program.Host.Functions = before;
            // A blocking call holds up the program, so it comes last.
            DrivenRequest[] calls =
            [
                driver.Call("app", "direct", 60),
                driver.Call("app", "indirect", 60),
                driver.Call("app", "indirect", 0),
                driver.Call("app", "direct", 1),
            ];
            driver.Run();
            driver.Wait(TimeSpan.FromSeconds(2));
            driver.Run();
            Assert.All(calls, call => Assert.Null(call.Response));
            int snapshots = _random.Next(2);
            program.WantsSnapshot = () => snapshots > 0;
            if (snapshots > 0)
                program.TakeStep();
            snapshots = 0;

            program.Host.Functions = after;
            program.Restart();
            driver.IsTimeFrozen = false;
            driver.Run();
            return Array.ConvertAll(calls, call =>
                DataReader.ToHostValue(Assert.IsType<Returned>(call.Response).Value).String!
            );
        }

        private static IEnumerable<(Member, object?)> WithFields((Member Member, object? Value) one) =>
            one
                .Member.Fields.Select(field =>
                    (field, one.Value!.GetType().GetProperty(field.Name)!.GetValue(one.Value))
                )
                .Prepend(one);

        private static Member[] InOrder(IEnumerable<Member> members) =>
            [.. members.OrderBy(one => one.Default is not null)];

        /// <summary>Numbers of different types are shown alike, because 7 is delivered exactly as 7.0.</summary>
        private static string Show(object? value) =>
            value switch
            {
                string text => $"'{text}'",
                byte[] bytes => $"b'{Encoding.ASCII.GetString(bytes)}'",
                DateTime time => $"datetime({time.Year}, {time.Month}, {time.Day})",
                string[] items => $"[{string.Join(", ", items.Select(Show))}]",
                _ => Convert.ToString(value ?? "None", CultureInfo.InvariantCulture)!,
            };

        private Member NewMember(bool isField)
        {
            int id = ++_ids;
            if (!isField && _random.Next(4) == 0)
                return new Member(id, NewName(), Type: null)
                {
                    Fields = InOrder(Enumerable.Range(0, _random.Next(1, 4)).Select(_ => NewMember(isField: true))),
                };
            Type type = Types[_random.Next(Types.Length)];
            return new Member(id, NewName(), type, _random.Next(3) == 0 ? NewDefault(type) : null);
        }

        /// <summary>No name is a part of another, or of a message.</summary>
        private string NewName() => $"q{++_ids}x";

        private object? NewDefault(Type? type) =>
            type is { IsPrimitive: true } || type == typeof(string) ? NewValue(type) : null;

        /// <summary>
        /// The strings are valid as Base64, as a date and as a number, which a serializer would accept.
        /// </summary>
        private object NewValue(Type type)
        {
            int number = _random.Next(1000, 9999);
            return Type.GetTypeCode(type) switch
            {
                TypeCode.Int32 => number,
                TypeCode.Int64 => _random.Next(2) == 0 ? number : (1L << 53) + 2 * number + 1,
                TypeCode.String => _random.Next(2) == 0 ? $"{number}" : $"{number}-01-02",
                TypeCode.Boolean => number % 2 == 0,
                TypeCode.Double => number + _random.Next(2) / 2.0,
                TypeCode.Decimal => number + 0.1234567890123456789m,
                TypeCode.DateTime => new DateTime(number, 1, 2),
                _ when type == typeof(byte[]) => Encoding.ASCII.GetBytes($"{number}"),
                _ => new[] { $"{number}" },
            };
        }

        private string Pass(Member[] members, int positional, string named)
        {
            List<string> passed = [];
            foreach ((int index, Member member) in members.Index())
            {
                if (index >= positional && member.Default is not null && _random.Next(2) == 0)
                    continue;
                object? value = member.Type is null ? null : NewValue(member.Type);
                _meant[member.Id] = Show(value);
                string literal = value switch
                {
                    null => $"{{{Pass(member.Fields, positional: 0, "'{0}': {1}")}}}",
                    decimal => $"Decimal('{Show(value)}')",
                    double => $"float({Show(value)})",
                    _ => Show(value),
                };
                passed.Add(
                    index < positional
                        ? literal
                        : string.Format(CultureInfo.InvariantCulture, named, member.Name, literal)
                );
            }
            return string.Join(", ", passed);
        }

        private Member[] Change(Member[] members, bool isField)
        {
            List<Member> changed = [.. members.OrderBy(_ => _random.Next())];
            Member old = changed.Count > 0 ? changed[0] : NewMember(isField);
            switch (changed.Count == 0 ? 0 : _random.Next(old.Type is null ? 14 : 8))
            {
                case 0 or 1:
                    changed.Add(NewMember(isField));
                    if (changed[^1].Default is null)
                        _broken.Add(changed[^1].Name);
                    break;
                case 2:
                    changed.RemoveAt(0);
                    Break(old);
                    break;
                case 3:
                    // Without a former name, it is another parameter.
                    changed[0] = old with { Id = ++_ids, Name = NewName(), FormerName = null };
                    Break(old);
                    _broken.Add(changed[0].Name);
                    break;
                case 4:
                    changed[0] = old with { Name = NewName(), FormerName = old.FormerName ?? old.Name };
                    if (_broken.Contains(old.Name) || old.Fields.Any(field => _broken.Contains(field.Name)))
                        _broken.Add(changed[0].Name);
                    break;
                case 5:
                    Type type = Types[_random.Next(Types.Length)];
                    changed[0] = old with
                    {
                        Type = type,
                        Fields = [],
                        Default = old.Default is null ? null : NewDefault(type),
                    };
                    Break(old);
                    break;
                case 6:
                    changed[0] = old with { Default = _random.Next(2) == 0 ? null : NewDefault(old.Type) };
                    if (old.Default is not null && changed[0].Default is null)
                        Break(old);
                    break;
                case >= 8:
                    changed[0] = old with { Fields = Change(old.Fields, isField: true) };
                    break;
            }
            return InOrder(changed);
        }

        private void Break(Member member) => _broken.AddRange([member.Name, member.FormerName ?? member.Name]);
    }
}
