using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class RowReleaseTests
{
    private readonly TestActivation _test = TestActivation.Running();
    private readonly RowRelease _release;

    public RowReleaseTests() => _release = new(_test.Activation, _test.Node, _test.Host);

    [Fact]
    public void An_interrupted_program_is_due_again_at_once()
    {
        _release.Begin(failure: null, TimeSpan.Zero);

        Assert.Equal(StoredStatus.Passivated, Written().Status);
        Assert.Equal(_test.Host.Now, Written().WakeAt);
    }

    [Fact]
    public void A_damaged_journal_faults_the_program_after_the_delay()
    {
        _release.Begin(_release.Report(new InvalidDataException("damaged"), 0), TimeSpan.FromSeconds(1));
        Assert.Equal(0, _test.World.Count("Release"));

        _release.Write();

        Assert.Equal(ProgramStatus.Faulted, Written().Status);
    }

    private CatalogState Written() =>
        Assert.Single(_test.World.Calls<Func<CatalogState, CatalogState>>("Release"))(_test.Row.State);
}
