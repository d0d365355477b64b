using Akka.TestKit.Xunit2;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Node;

namespace Iridium.Actors.Tests.Node;

/// <summary>How a node offers a new version to its active programs.</summary>
public sealed class UpgradeOfferTests : TestKit
{
    /// <remarks>The test's actor stands for programs that have not yet read their first offer.</remarks>
    [Fact]
    public async Task Repeated_offers_upgrade_no_more_idle_programs_at_once()
    {
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location);
        NodeServices services = node.Services;
        await node.DeployAsync("order", "def which(): return 'old'");
        ActiveProgram[] programs = await ActivateAsync(node, count: 300);
        await node.DeployAsync("order", "def which(): return 'new'");
        var reconciler = new StoreReconciler(
            services.Session,
            services.Catalog,
            services.Tenants,
            services.Upgrades,
            services.Transmitter,
            services.Logger
        );

        await reconciler.OfferUpgradesAsync(programs);
        ActivationCommand.Offer[] first = ReceiveOffers(300);
        foreach (ActiveProgram program in programs[..256])
            program.Activation.Offer(first[0].Version);
        await reconciler.OfferUpgradesAsync(programs);

        Assert.Equal(256, first.Count(offer => offer.IsEager));
        Assert.Equal(0, ReceiveOffers(300 - 256).Count(offer => offer.IsEager));
    }

    private ActivationCommand.Offer[] ReceiveOffers(int count) =>
        [.. ReceiveN(count, TestNode.Patience).Cast<ActivationCommand.Offer>()];

    private async Task<ActiveProgram[]> ActivateAsync(TestNode node, int count)
    {
        const string Tenant = ProgramId.DefaultTenant;
        NodeServices services = node.Services;
        var latest = await services.Catalog.FindLatestAsync(Tenant, "order");
        List<ActiveProgram> programs = [];
        for (int number = 0; number < count; number++)
        {
            ProgramId id = node.Client.GetProgram("order", $"{number}").Id;
            string hash = latest!.Template.Hex;
            var template = await services.Catalog.GetTemplateAsync(Tenant, hash);
            var activation = Activation.OfNewProgram(
                id,
                template,
                hash,
                null,
                services.Tenants[Tenant],
                services.Clock
            );
            activation.Number = number;
            programs.Add(new ActiveProgram(activation, TestActor));
        }
        return [.. programs];
    }
}
