using Iridium.Actors.Tests.Runtime;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Deployments;
using Iridium.Vm.Execution;
using Xunit.Abstractions;

namespace Iridium.Actors.Tests.Stories;

/// <summary>
/// The rules of docs/write-scripts/changing-running-code.md and docs/write-scripts/workflows.md, one story each, and
/// the properties that hold for all programs.
/// </summary>
public sealed class StoryTests(ITestOutputHelper output)
{
    /// <summary>Empties what it can reach, and then fails.</summary>
    private const string Vandal = """

        import iridium
        @iridium.migration
        def vandalize(old):
            for value in old.values():
                if isinstance(value, (list, dict, set)): value.clear()
            raise ValueError("vandalized")
        """;

    private static readonly Dictionary<string, Story> ByTitle = Story.All.ToDictionary(story => story.Title);

    /// <summary>
    /// The variable <c>IRIDIUM_STORIES</c> names a folder of further stories; see <see cref="Story.InFolders"/>.
    /// </summary>
    private static readonly Dictionary<string, Story> Programs = ByTitle
        .Values.Concat(Story.SampleScripts)
        .Concat(Environment.GetEnvironmentVariable("IRIDIUM_STORIES") is { } folder ? Story.InFolders(folder) : [])
        .ToDictionary(story => story.Title);

    public static TheoryData<string> Titles => new(ByTitle.Keys);

    /// <summary>Every upgrade wakes the tasks of the excepted story, so it rests only once the upgrades stop.</summary>
    public static TheoryData<string> AllTitles =>
        new(Programs.Keys.Except(["Conditions that exceed the limit only together do not keep the program busy"]));

    [Theory, MemberData(nameof(Titles))]
    public void A_story_goes_as_told(string title) => new StoryRunner(ByTitle[title]).Run();

    [Theory, MemberData(nameof(AllTitles)), Trait("Category", "Long")]
    public void A_rejected_upgrade_and_one_that_adds_a_comment_change_nothing_at_any_point(string title)
    {
        var runner = new StoryRunner(Programs[title]) { Checks = false };
        List<UpgradeOutcome> outcomes = [];
        runner.Created = program =>
        {
            long fuel = -1;
            program.Observer = runtime =>
            {
                if (!runtime.IsLive || !runtime.Upgrades.IsPossible || runtime.Upgrades.IsPending)
                    return;
                // An upgrade has the conditions of until() checked, so one after each check would go on for ever.
                if (runtime.Execution.Fuel == fuel || runtime.Execution.Current!.Step == LoopStep.Check)
                    return;
                outcomes.Add(UpgradeInPlace(runner, program, runtime));
                fuel = runtime.Execution.Fuel;
            };
        };

        string disturbed = runner.Run();

        output.WriteLine($"{outcomes.Count(outcome => outcome.Rejection is null)} of {outcomes.Count} points upgraded");
        Assert.All(outcomes, outcome =>
            Assert.Contains("not allowed during an upgrade", outcome.Rejection ?? "not allowed during an upgrade")
        );
        Assert.Empty(
            outcomes.SelectMany(outcome =>
                outcome.Report.Changed.Concat(outcome.Report.Added).Concat(outcome.Report.Removed)
            )
        );
        if (
            !outcomes
                .SelectMany(outcome => outcome.Report.Warnings)
                .Any(warning => warning.EndsWith("start again", StringComparison.Ordinal))
        )
            Assert.Equal(
                new StoryRunner(Programs[title]) { Checks = false }
                    .Run()
                    .Split('\n'),
                disturbed.Split('\n')
            );
    }

    private static UpgradeOutcome UpgradeInPlace(StoryRunner runner, DrivenProgram program, ProgramRuntime runtime)
    {
        (int version, byte[] before) = (runtime.Version, Snapshot.Take(runtime.Execution.Current!.Machine));
        // A child does not run the main module, and so has no such migration.
        if (program.Context.Template.Module.Length == 0)
            Assert.NotNull(Try(runner.Compile(version, program.Context.Template.ProgramKind, after: Vandal)).Rejection);
        Assert.Equal(before, Snapshot.Take(runtime.Execution.Current.Machine));
        UpgradeOutcome outcome = Try(
            runner.Compile(version, program.Context.Template.ProgramKind, before: "# A comment.\n")
        );
        // The story's own deploys count on from here.
        outcome.Code?.Template.Version = version;
        return outcome;

        UpgradeOutcome Try(ProgramVersion code)
        {
            code.Template.Version = version + 1;
            runtime.Upgrades.Offer(new UpgradeOffer(code, []));
            Assert.True(runtime.Upgrades.TryUpgrade());
            return program.TakeUpgrade()!;
        }
    }
}
