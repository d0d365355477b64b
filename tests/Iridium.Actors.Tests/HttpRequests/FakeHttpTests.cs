using Iridium.Palladium;

namespace Iridium.Actors.Tests.HttpRequests;

public sealed class FakeHttpTests
{
    [Theory]
    [InlineData("import requests\nrequests.get('https://a', verify=False)")]
    [InlineData("import requests\nrequests.Session().get('https://a', proxies={'https': 'b'})")]
    [InlineData("from requests.auth import HTTPDigestAuth")]
    [InlineData("import httpx\nhttpx.Client(cert='a.pem')")]
    [InlineData("import urllib3\nurllib3.ProxyManager('https://a')")]
    [InlineData("import urllib3\nurllib3.PoolManager(cert_reqs='CERT_NONE')")]
    [InlineData("import urllib3\npool = urllib3.PoolManager()\npool.connection_from_url('https://a')")]
    [InlineData("import httpx\nhttpx.get('https://a').num_bytes_downloaded")]
    public void What_the_clients_lack_is_an_error_before_the_program_runs(string source) =>
        Assert.Contains("its own requests, httpx and urllib3", Assert.Single(PythonScript.Compile(source).Errors).Hint);

    [Theory, InlineData("requests"), InlineData("httpx")]
    public void A_copy_of_a_client_is_ignored_with_one_warning(string name)
    {
        string source = $"import {name}\nfrom {name} import get\nprint(get, {name}.post)";

        var script = PythonScript.Compile(source, find: module => module == name ? new("not Python !", "a.py") : null);

        Assert.Empty(script.Errors);
        Assert.Contains($"own copy of '{name}' is ignored", Assert.Single(script.Warnings).Message);
        Assert.Empty(PythonScript.Compile(source).Warnings);
    }

    [Fact]
    public void The_clients_can_be_extended_and_never_replace_or_ignore_silently()
    {
        const string Tests = """
            import json, httpx, pytest, requests, traceback, urllib3
            from unittest import mock
            from requests.packages.urllib3.util.retry import Retry
            from iridium import call, http

            def echo(request):
                return http.Response(json=[str(request.url), request.timeout, request.secret, request.headers.get("cookie")])

            async def test_subclasses():
                class Patient(requests.adapters.HTTPAdapter):
                    def send(self, request, **options): return super().send(request, **options | {"timeout": 7})
                class Api(requests.Session):
                    def request(self, method, url, **options): return super().request(method, "https://a" + url, **options)
                http.fake(echo)
                with Api(secret="s") as api:
                    api.mount("https://", Patient(max_retries=Retry(2)))
                    assert (await call(api.get, "/b", cookies={"c": "1"})).json() == ["https://a/b", 7, "s", "c=1"]

            async def test_hooks_and_streams():
                seen = []
                async def note(response): seen.append(response.status_code)
                http.fake(echo)
                async with httpx.AsyncClient(base_url="https://a/v1", event_hooks={"response": [note]}) as client:
                    async with client.stream("GET", "/b", secret="s") as response:
                        seen += [json.loads(line) async for line in response.aiter_lines()]
                assert seen == [httpx.codes.OK, ["https://a/v1/b", 5, "s", None]]

            def test_undecodable():
                http.fake(lambda request: http.Response(content=b"K\xfc"))
                for get in requests.get, httpx.get, http.get:
                    assert get("https://a").text == "K\ufffd"
                response = requests.get("https://a")
                response.encoding = "runes"
                with pytest.raises(LookupError):
                    response.text
                http.fake(lambda request: http.Response(content=b"K\xfc", headers={"Content-Type": "text/csv"}))
                assert http.get("https://a").text == "Kü"
                latin = {"Content-Type": "application/json; charset=latin-1"}
                assert httpx.Response(200, content=b'"\xfc"', headers=latin).json() == "ü"

            async def test_pools():
                http.fake(echo)
                response = await call(urllib3.PoolManager(secret="s").request, "GET", "https://a", fields={"b": 1})
                assert json.load(response)[::2] == ["https://a?b=1", "s"]
                assert urllib3.request("GET", "https://a/").json() == ["https://a/", 3, None, None]

            def test_values():
                http.fake(echo)
                assert http.get("https://a/\\", {"id": map(str, [1, 2])}).json()[0] == "https://a/%5C?id=1&id=2"

            def test_lacking():
                session = requests.Session()
                session.verify = False
                with pytest.raises(NotImplementedError, match="always verifies"):
                    session.get("https://a")

            def test_transports():
                class Own(httpx.BaseTransport): pass
                def connect(transport: httpx.BaseTransport | httpx.AsyncBaseTransport | None = None):
                    return httpx.Client(transport=transport)
                connect(httpx.HTTPTransport(retries=1))
                with pytest.raises(NotImplementedError, match="transport="):
                    connect(Own())

            def test_names_of_errors():
                assert traceback.format_exception_only(httpx.ReadTimeout("late")) == ["httpx.ReadTimeout: late\n"]
                assert {kind.__module__ for kind in httpx.HTTPStatusError.__mro__} == {"httpx", "builtins"}

            def test_patch():
                with mock.patch("requests.get", return_value=requests.codes.not_found):
                    assert requests.get(requests.utils.quote("a b")) == 404
            """;

        TestOutcome[] outcomes = [.. PythonTests.Compile(Tests).Run(host: PythonHost.Default.WithVirtualTime())];

        Assert.Equal(9, outcomes.Length);
        Assert.All(outcomes, outcome => Assert.True((outcome.Traceback ?? outcome.Message) is null, outcome.Traceback));
    }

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
