using System.Text.Json;
using Iridium.Actors;
using Iridium.Client.Http;
using Iridium.Node.Client;

namespace Iridium.Node.Tests.Client;

public sealed class ReceivedTests
{
    private const string FromNewerNode =
        """{"id":"7","action":"publish","tenant":"default","status":"running","shard":3}""";

    [Theory]
    [InlineData(true, FromNewerNode)]
    [InlineData(false, "7 unknown running")]
    public void The_response_of_a_newer_node_is_read_and_its_json_is_printed_whole(bool json, string expected)
    {
        using var output = new StringWriter();
        var session = new ClientSession(null!, null!, json, output, TextWriter.Null) { Audit = (_, _, _) => { } };

        session.Print(new Received<JobDescription>(JsonElement.Parse(FromNewerNode)), job =>
            $"{job.Id} {job.Action.ToName()} {job.Status.ToName()}"
        );

        Assert.Equal(expected, $"{output}".TrimEnd());
    }

    [Fact]
    public void Json_of_another_shape_is_not_from_the_api() =>
        Assert.Contains(
            "is not from Iridium's API",
            Assert
                .Throws<HttpRequestException>(() => new Received<JobDescription>(JsonElement.Parse("[]")).Value)
                .Message
        );
}
