using System.Text;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Tests.Library;

namespace Iridium.Palladium.Tests.Language;

/// <summary>Every CPython API of a supported module is either implemented or rejected at compile time.</summary>
public sealed class UnsupportedApiTests
{
    private static string Table =>
        Path.Combine(LanguageTests.Root(), "src", "Iridium.Palladium", "Library", "UnsupportedApis.txt");

    /// <summary>After a change to the library, IRIDIUM_ACCEPT_LIBRARY=1 regenerates the table.</summary>
    [Fact]
    public void The_table_has_all_members_and_keywords_that_are_missing_and_no_others()
    {
        var program = new StringBuilder(File.ReadAllText(Stored("unsupported.py")));
        foreach (string module in Modules())
            program.Append($"import {module}\n[{module}]\n");
        // Nothing is rejected inside a try statement.
        program.Append("try:\n");
        var rows = File.ReadLines(Stored("cpython-members.txt")).Concat(File.ReadLines(Stored("client-members.txt")));
        foreach (string[] row in rows.Select(line => line.Split(" | ")))
            program.Append($"    compare('{row[0]}', lambda: {row[1]}, '{row[2]}')\n");
        string found = ScriptRunner.Run($"{program}except AttributeError: raise\nconclude()");

        Assert.DoesNotContain("uncaught", found, StringComparison.Ordinal);
        if (Environment.GetEnvironmentVariable("IRIDIUM_ACCEPT_LIBRARY") is null)
            Assert.Equal(File.ReadAllText(Table), found);
        else
            File.WriteAllText(Table, found);
    }

    [Fact]
    public void Each_unsupported_API_is_rejected()
    {
        string[] modules = Modules();
        Assert.All(File.ReadLines(Table).Select(line => line.Split(' ')).Where(row => row[0][^1] != '*'), row =>
        {
            string module = modules.Last(name => $"{row[0]}.".StartsWith($"{name}.", StringComparison.Ordinal));
            // Some classes cannot be named here, and the number of errors per source is limited.
            string start = $"import {module}\ntry: owner = {row[0]}\nexcept AttributeError: pass\n";
            foreach (string[] members in row.Skip(1).Chunk(20))
            {
                string uses = string.Concat(members.Select(member => $"owner.{member.Replace("=", "=1")}\n"));
                Assert.Equal(members.Length, PythonScript.Compile(start + uses).Errors.Length);
            }
        });
    }

    [Theory]
    [InlineData("'a'.encode('big5')", "encoding 'big5'")]
    [InlineData("NAME = 'EUC-JP'\nstr(b'a', encoding=NAME)", "encoding 'EUC-JP'")]
    [InlineData("import pathlib\npath = pathlib.Path('a')\npath.owner()", "Path.owner")]
    [InlineData(
        "import re\nclass A:\n def __init__(self):\n  self.a = re.compile('a')\n  self.a.scanner('')",
        "Pattern.scanner"
    )]
    [InlineData(
        "from argparse import ArgumentParser as Parser\nParser(prefix_chars='+')",
        "ArgumentParser(prefix_chars=)"
    )]
    [InlineData("from decimal import Decimal\ndef f(price: Decimal): price.shift(1)\nf(1)", "Decimal.shift")]
    [InlineData("import decimal\ndef f(price): price.compare_total(1)\nf(1)", "Decimal.compare_total")]
    [InlineData("import logging\nlogging.getLogger()._cache", "Logger._cache")]
    [InlineData("import textwrap\nclass A(textwrap.TextWrapper):\n def _split(self, text): pass", "TextWrapper._split")]
    [InlineData("import unittest\nclass A(unittest.TestCase):\n def run(self): super().run()", "TestCase.run")]
    [InlineData("def f():\n from os import path\n path.sameopenfile(1, 2)\nf()", "os.path.sameopenfile")]
    [InlineData("print(str.upper.__doc__)", "str.upper.__doc__")]
    public void Common_spellings_of_an_unsupported_API_are_detected(string source, string what)
    {
        SourceError error = Assert.Single(PythonScript.Compile(source).Errors);
        Assert.EndsWith($"{what} is not available in Iridium", error.Message, StringComparison.Ordinal);
        Assert.Equal(source.Replace("\nf(", "").Count('\n') + 1, error.Line);
    }

    [Theory]
    [InlineData("import decimal\ndef f(worker): worker.shift(), worker.max_mag\nf(1)")]
    [InlineData("import collections, decimal\na = decimal.Decimal(1)\na = collections.deque()\na.rotate(1)")]
    [InlineData("import decimal\na = decimal.Decimal(1)\ndef f(b):\n global a\n a = b\na.rotate(1)")]
    [InlineData("import decimal\na = decimal.Decimal(1)\n[a.rotate(1) for a in []]")]
    [InlineData("import decimal\nclass A(decimal.Decimal):\n def shift(self): pass\nA().shift()")]
    [InlineData(
        "import argparse\nclass A(argparse.ArgumentParser):\n def __init__(self, **rest): pass\nA(prefix_chars=1)"
    )]
    [InlineData("import typing\ndef f(file: typing.TextIO): file.read()\nf(1)")]
    [InlineData("import io, sys\nsys.stdout = io.StringIO()\nsys.stdout.seek(0)")]
    [InlineData("import contextlib, io, sys\nwith contextlib.redirect_stdout(io.StringIO()): sys.stdout.seek(0)")]
    [InlineData("import types, zoneinfo\ntypes.SimpleNamespace(clear_cache=int).clear_cache()")]
    [InlineData("import pathlib\npath = pathlib.Path()\nif hasattr(path, 'owner'): path.owner()")]
    [InlineData("try: 'a'.encode('big5')\nexcept LookupError: pass")]
    [InlineData("def never(): 'a'.encode('big5')")]
    [InlineData("a = b\nb = a\na.cast()")]
    [InlineData("def size(items): pass\nsize.__doc__ = len.__doc__")]
    [InlineData("class A(dict): 'mine'\nprint(A.__doc__, A().__doc__, property(A).__doc__)")]
    public void An_ambiguous_name_is_not_rejected(string source) => Assert.Empty(PythonScript.Compile(source).Errors);

    [Theory]
    [InlineData("'a'.encode('big' + '5'[:])")]
    [InlineData("getattr(argparse.ArgumentParser(), 'register')")]
    [InlineData("getattr(argparse, 'FileType')")]
    [InlineData("argparse.ArgumentParser(**{'prefix_chars': '+'})")]
    public void An_unsupported_API_that_is_found_at_run_time_does_not_blame_the_program(string source) =>
        Assert.Contains(
            "not available in Iridium",
            ScriptRunner.Run($"import argparse\ntry: {source}\nexcept Exception as error: print(error)")
        );

    private static string[] Modules() =>
        [
            .. File.ReadLines(Stored("cpython-names.txt"))
                .Select(row => row.Split(':')[0])
                .Where(owner => owner[^1] != '.'),
            .. "httpx requests requests.adapters urllib3 urllib3.util urllib3.util.retry".Split(' '),
        ];

    private static string Stored(string file) => Path.Combine(AppContext.BaseDirectory, "Language", file);
}
