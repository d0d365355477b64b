using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Hosting;

public sealed class FastFailoverTests
{
    [Trait("Category", "Long")]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_settings_replace_the_defaults_but_not_the_applications_own(bool isFirst)
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddAkka("shop", akka =>
            {
                if (isFirst)
                    akka.WithFastFailover();
                akka.AddHocon(
                        """
                        akka { loglevel = OFF, stdout-loglevel = OFF, cluster.gossip-interval = 3s }
                        """,
                        HoconAddMode.Prepend
                    )
                    .WithRemoting("127.0.0.1", 0)
                    .WithClustering();
                if (!isFirst)
                    akka.WithFastFailover();
            })
            .BuildServiceProvider();
        Config cluster = services.GetRequiredService<ActorSystem>().Settings.Config.GetConfig("akka.cluster");
        string[] keys = ["gossip-interval", "leader-actions-interval", "split-brain-resolver.stable-after"];
        Assert.Equal(["3s", "200ms", "20s"], keys.Select(key => cluster.GetString(key)));
    }
}
