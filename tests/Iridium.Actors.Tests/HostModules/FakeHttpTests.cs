using Iridium.Palladium;

namespace Iridium.Actors.Tests.HostModules;

public sealed class FakeHttpTests
{
    [Fact]
    public void A_test_can_fake_all_requests_or_replace_one_function()
    {
        const string Tests = """
            import iridium, pytest
            from unittest import mock
            from urllib.request import urlopen
            from iridium import HostError, call, http

            def echo(request):
                return http.Response(201, json=[request.method, request.url, request.secret, request.text])

            def test_blocking():
                http.fake(echo)
                assert iridium.http.post("https://a", json=1, secret="s").json() == ["POST", "https://a", "s", "1"]
                assert urlopen("https://a").status == 201

            async def test_awaited():
                http.fake(echo)
                assert (await call(http.get, "https://a", {"b": 1})).json()[1] == "https://a?b=1"

            def test_failure():
                def fail(request): raise http.Timeout("late")
                http.fake(fail)
                with pytest.raises(TimeoutError, match="late"):
                    http.get("https://a")

            def test_patch():
                with mock.patch("iridium.http.get", return_value=http.Response(404)):
                    assert not http.get("https://a").ok

            def test_encoding():
                response = http.Response(content="größe".encode("latin-1"))
                response.encoding = "latin-1"
                assert response.text == "größe"

            def test_truth():
                assert http.Response(302) and not http.Response(500)

            def test_exceptions():
                with pytest.raises(http.exceptions.HTTPError):
                    http.Response(404).raise_for_status()

            def test_head():
                http.fake(lambda request: http.Response(302 - 102 * request.follow_redirects))
                assert http.head("https://a").status_code == 302
                assert http.head("https://a", allow_redirects=True).status_code == 200
                assert http.head("https://a", follow_redirects=True).status_code == 200

            def test_unfaked():
                with pytest.raises(HostError, match="call http.fake"):
                    http.get("https://a")
            """;

        TestOutcome[] outcomes = [.. PythonTests.Compile(Tests).Run(host: PythonHost.Default.WithVirtualTime())];

        Assert.Equal(9, outcomes.Length);
        Assert.All(outcomes, outcome => Assert.Null(outcome.Traceback ?? outcome.Message));
    }
}
