using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>What a proposal says that a draft can do. It may say too much, and never too little.</summary>
public sealed class AbilityTests
{
    private const string Anything = "End *, Event *, Host *, HostFunction *, Program *, Secret *, Start *";

    [Theory]
    [InlineData(
        "import asyncio, dataclasses, datetime, decimal, json, logging, re, urllib.parse",
        "re.compile('a')",
        ""
    )]
    [InlineData("from dataclasses import dataclass\n@dataclass\nclass A: n: int", "A(1)", "")]
    [InlineData("import iridium\ndef g(event: iridium.Event): pass", "pass", "")]
    [InlineData("import host", "host.mail(x)", "HostFunction host.mail")]
    [InlineData("from host import refund as r", "[r][0](x)", "HostFunction host.refund")]
    [InlineData("import requests", "requests.post('https://a.com', json=x, secret='k')", "Host a.com, Secret k")]
    [InlineData("from httpx import get as g\nB = 'https://a.com'", "g(f'{B}/{x}')", "Host a.com")]
    [InlineData("from iridium import call, http", "call(http.get, 'https://a.com/' + x)", "Host a.com")]
    [InlineData("import requests\nE = requests.exceptions.HTTPError", "pass", "")]
    [InlineData("import requests", "requests.get(x)", "Host *")]
    [InlineData("import requests", "requests.get('https://a.com' + x)", "Host *, Host a.com")]
    [InlineData("import requests", "requests.get('https://a.com/', secret=x)", "Host a.com, Secret *")]
    [InlineData("import requests\ndef g(u): requests.get(u)", "g('https://a.com')", "Host *, Host a.com")]
    [InlineData("import requests\nB = 'https://a.com/'", "requests.get(f'{B:.9}{x}')", "Host *, Host a.com")]
    [InlineData(
        "import requests\nB = {'u': 'https://a.com/'}",
        "B['u'] = x; requests.get(B['u'])",
        "Host *, Host a.com"
    )]
    [InlineData("import requests", "requests.get('https://a.com/', auth=x)", "Host *, Host a.com, Secret *")]
    [InlineData("import requests", "requests.get(**x)", "Host *, Secret *")]
    [InlineData("import requests", "list(map(requests.get, x))", "Host *, Secret *")]
    [InlineData("import requests", "requests.Session().get(x)", "Host *, Secret *")]
    [InlineData("import urllib.request", "urllib.request.urlopen(x)", "Host *, Secret *")]
    [InlineData("import requests\ndef g(a: requests.get('https://a.com')): pass", "pass", "Host *, Secret *")]
    [InlineData("from iridium import publish", "publish('a.b'); publish(x)", "Event *, Event a.b")]
    [InlineData(
        "from iridium import end, find, instance",
        "instance('a', x); end(find('b/c'))",
        "End *, Program a, Program b"
    )]
    [InlineData("import iridium as i", "i.find(x)", "Program *")]
    [InlineData("import helper", "helper.tell(x)", "Host b.com")]
    [InlineData("import helper", "helper.URL = x", "Host *, Host b.com, Secret *")]
    [InlineData("import iridium, typing\nclass A: a: str(1)", "typing.get_type_hints(A)", Anything)]
    [InlineData("from functools import singledispatch as s", "s(f).register(x)", Anything)]
    [InlineData("import requests", "type(requests.get('https://a.com')).url = x", "Host *, Host a.com, Secret *")]
    [InlineData("import requests", "del type(requests.get('https://a.com')).ok", "Host *, Host a.com, Secret *")]
    [InlineData("class A: pass", "A.n = x", "")]
    [InlineData("import helper", "helper.requests.get(x)", $"{Anything}, Host b.com")]
    [InlineData("from helper import requests", "requests.get(x)", $"{Anything}, Host b.com")]
    [InlineData("import requests", "m = requests; m.get(x)", Anything)]
    [InlineData("class A: import requests", "A.requests.get(x)", Anything)]
    [InlineData("from iridium import http", "http._ask(x)", Anything)]
    [InlineData("from iridium import *", "publish(x)", Anything)]
    [InlineData("import json", "getattr(json, x)", Anything)]
    [InlineData("import sys", "sys.modules[x]", Anything)]
    [InlineData("", "e = eval; e(x)", Anything)]
    [InlineData("import logging", "logging._log_to_host(x)", Anything)]
    [InlineData("from __future__ import annotations\nimport collections", "collections.namedtuple('A', x)", "")]
    [InlineData("import enum, typing\nclass A(typing.NamedTuple): n: int", "enum.Enum('B', x)", "")]
    [InlineData("", "__import__(x)", Anything)]
    [InlineData("", "f.__globals__[x]", Anything)]
    [InlineData("", "match f:\n        case object(__globals__=g): g[x]", Anything)]
    public async Task What_is_computed_counts_as_any(string top, string body, string expected)
    {
        const string Helper = "import requests\nURL = 'https://b.com/'\ndef tell(x): requests.post(URL, json=x)";
        await using TestTenant tenant = await TestTenant.CreateAsync(host =>
            host.Add("mail", (string to) => true).Add("refund", (string order) => true)
        );
        var source = new ProgramSource($"{top}\ndef f(x):\n    {body}", "app.py")
        {
            Modules = new Dictionary<string, PythonModule> { ["helper"] = new(Helper, "helper.py") },
        };
        DraftHandle handle = tenant.Client.GetDraftHandle("app");

        DraftReview review = await handle.ReviewAsync(
            await handle.SaveAsync(source, new(), null, default),
            false,
            default
        );

        Assert.Equal(
            expected.Split(", ", StringSplitOptions.RemoveEmptyEntries).Order(),
            review.Proposed.Abilities.Select(one => $"{one.Kind} {one.Name ?? "*"}").Order()
        );
    }
}
