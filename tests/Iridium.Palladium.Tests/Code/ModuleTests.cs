using Iridium.Palladium.Tests.Library;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Code;

/// <summary>Programs of several files.</summary>
public sealed class ModuleTests
{
    private static readonly Dictionary<string, PythonModule> Files = new()
    {
        ["shop"] = new("print('shop begins')\nfrom .prices import vat", "shop/__init__.py", isPackage: true),
        ["shop.prices"] = new(
            "from . import data\nfrom .data import RATE as rate\ndef vat(cents): return cents * rate // 100",
            "shop/prices.py"
        ),
        ["shop.data"] = new("print('data, once')\nRATE = 21\n_hidden = 1", "shop/data.py"),
        ["broken"] = new("def f(:\n    pass\nreturn 1", "broken.py"),
        ["tools"] = new(
            "from .parse import parse\nfrom shop.data import *\nif False: never = 1",
            "tools/__init__.py",
            true
        ),
        ["tools.parse"] = new("def parse(): return 'parsed'", "tools/parse.py"),
        ["lib.deep.util"] = new("U = 5", "lib/deep/util.py"),
        ["fails"] = new("1 / 0", "fails.py"),
        ["ledger"] = new("class Ledger:\n    def add(self): pass\n    def save(self): help('a')", "ledger.py"),
        ["common"] = new("import re, string", "common.py"),
        ["report"] = new(
            "def save(): help('a')\nif __name__ == '__main__':\n    import doctest\n    save(doctest)",
            "report.py"
        ),
    };

    [Fact]
    public void Modules_run_once_when_they_are_first_imported() =>
        Assert.Equal(
            "begin\nshop begins\ndata, once\n21 21\nTrue shop.data\n42\n",
            Run(
                """
                print("begin")
                import shop.prices
                import shop.data as data
                from shop.data import *
                print(shop.vat(100), RATE)
                print(shop.data is data, data.__name__)
                data.RATE = 42
                from shop import data as again
                print(again.RATE)
                """
            )
        );

    [Fact]
    public void An_error_in_a_module_reaches_its_importer_each_time() =>
        Assert.Equal(
            "division by zero\ndivision by zero\n",
            Run("for _ in range(2):\n    try: import fails\n    except ZeroDivisionError as error: print(error)")
        );

    [Fact]
    public void A_package_gives_the_names_that_it_has_when_it_has_run() =>
        Assert.EndsWith("parsed 21\n", Run("from tools import *\nfrom tools import parse\nprint(parse(), RATE)"));

    [Theory]
    [InlineData("try: import json\nexcept ImportError: import simplejson as json\njson", null)]
    [InlineData(
        "try: import ujson as json\nexcept ImportError: import simplejson as json\njson",
        "No module named 'simplejson'"
    )]
    [InlineData("import sys\nif sys.version_info < (3,):\n    import urlparse\n    urlparse, sys.maxint", null)]
    [InlineData("import sys\ntry: sys.maxint\nexcept AttributeError: hasattr(sys, 'frozen') and sys.frozen", null)]
    [InlineData("import sys\nsys.settrace(None)", "module 'sys' has no attribute 'settrace'")]
    [InlineData("import os, os.path\nos.path.sameopenfile(1, 2)", "module 'os.path' has no attribute 'sameopenfile'")]
    [InlineData("import sys\nsys._getframe().f_lasti", "'f_lasti' is not available")]
    [InlineData("type Size = (count := 3)", "named expression cannot be used within a type alias")]
    [InlineData("from _sys import write\nwrite('a')", "No module named '_sys'")]
    [InlineData("class A: pass\nA.__bases__ = (object,)", "changing __bases__ is not supported")]
    [InlineData("class Pairs(zip):\n    def __next__(self): pass", "overriding __next__ of zip is not supported")]
    [InlineData("class Meta(type):\n    def mro(cls): pass", "mro() in a metaclass is not supported")]
    [InlineData("import sys\nif sys.version_info >= (3, 11): import sqlite3\nsqlite3", "No module named 'sqlite3'")]
    [InlineData("import sys, asyncio\nif sys.platform == 'win32': asyncio.ProactorEventLoop()", null)]
    [InlineData("from os import *\nexecv(sep)", "os.execv is not available in Iridium")]
    [InlineData("import decimal\ndecimal.Context(clamp=1)", "decimal.Context(clamp=) is not available in Iridium")]
    public void A_missing_module_is_rejected_unless_its_import_is_guarded(string source, string? error) =>
        Assert.Equal(error, PythonScript.Compile(source).Errors.SingleOrDefault()?.Message);

    [Theory]
    [InlineData("from os import path\npath.joinn('a')", "module 'os.path' has no attribute 'joinn'")]
    [InlineData("from iridium import http\nhttp.gett('a')", "module 'iridium.http' has no attribute 'gett'")]
    [InlineData("def f():\n    import csv\n    csv.readr\nf()", "module 'csv' has no attribute 'readr'")]
    [InlineData("import tokenize\ntokenize.NAME, tokenize.NAMES", "module 'tokenize' has no attribute 'NAMES'")]
    [InlineData("import urllib3\nurllib3.util.retry.Try", "module 'urllib3.util.retry' has no attribute 'Try'")]
    [InlineData("import requests\nr = requests.get('a')\nr.next", "requests.Response.next is not available in Iridium")]
    [InlineData("from httpx import URL\nURL('a').raw", "httpx.URL.raw is not available in Iridium")]
    [InlineData("import requests\nr = requests.get('a')\nr.history, r.request.body, r.json().next", null)]
    [InlineData("import httpx\nif hasattr(httpx.URL, 'raw'): httpx.URL('a').raw", null)]
    [InlineData("import httpx\ntry: httpx.URL('a').raw\nexcept AttributeError: pass", null)]
    [InlineData("from os import path\ntry: path.joinn\nexcept AttributeError: pass", null)]
    public void A_name_that_the_library_lacks_is_rejected_unless_it_is_guarded(string source, string? error) =>
        Assert.Equal(error, PythonScript.Compile(source).Errors.SingleOrDefault()?.Message);

    [Theory]
    [InlineData("from lib.deep.util import U\nprint(U)")]
    [InlineData("from lib.deep import util\nprint(util.U)")]
    [InlineData("import lib.deep.util\nprint(lib.deep.util.U)")]
    public void A_package_needs_no_file_of_its_own(string source) => Assert.Equal("5\n", Run(source));

    [Theory]
    [InlineData("import http.client\nhttp.client.HTTPConnection('x')", "requests or httpx")]
    [InlineData("from http import client\nclient.HTTPConnection('x')", "requests or httpx")]
    [InlineData("from dateutil.parser import parse\nparse('x')", "--packages")]
    [InlineData("import sys\nsys.path.insert(0, 'lib')\nimport util\nutil.f()", "modules are resolved")]
    public void A_missing_module_has_one_error_with_a_hint(string source, string way) =>
        Assert.Contains(way, Assert.Single(PythonScript.Compile(source).Errors).Hint);

    [Theory]
    [InlineData("from common import *\nprint(string.digits[5])")]
    [InlineData("from common import re as patterns\nprint(patterns.escape('5'))")]
    [InlineData("import common\nprint(common.string.digits[5])")]
    public void A_module_exposes_the_modules_that_it_has_imported(string source) => Assert.Equal("5\n", Run(source));

    [Fact]
    public void A_prelude_exposes_the_modules_that_it_has_imported() =>
        Assert.Equal(
            "5",
            PythonScript
                .Compile("def five(): return string.digits[5]", shape: new ProgramShape { Prelude = "import string" })
                .Start()
                .Call<string>("five")
        );

    [Theory]
    [InlineData("from report import save", 0)]
    [InlineData("from report import save\nsave()", 1)]
    [InlineData("import report\nreport.save()", 1)]
    [InlineData("from ledger import Ledger\nLedger().add()", 0)]
    [InlineData("from ledger import Ledger\nLedger().save()", 1)]
    public void An_imported_module_has_warnings_for_what_is_used_of_it(string source, int warnings) =>
        Assert.Equal(warnings, PythonScript.Compile(source, find: Files.GetValueOrDefault).Warnings.Length);

    [Fact]
    public void The_errors_of_all_files_are_reported_at_once()
    {
        PythonScript script = PythonScript.Compile("import broken\nx = = 1", "main.py", Files.GetValueOrDefault);
        Assert.Equal(["main.py:2", "broken.py:1"], script.Errors.Select(error => $"{error.File}:{error.Line}"));
    }

    [Fact]
    public void An_image_contains_only_the_library_code_that_is_used()
    {
        int plain = PythonScript.Compile("print(1)").Image!.Length;
        int small = PythonScript.Compile("from itertools import pairwise\nprint(pairwise('ab'))").Image!.Length;
        int whole = PythonScript.Compile("import itertools\nprint(itertools)").Image!.Length;
        Assert.InRange(small - plain, 1, (whole - plain) / 5);
    }

    private static string Run(string source) => ScriptRunner.Run(source, Files.GetValueOrDefault);
}
