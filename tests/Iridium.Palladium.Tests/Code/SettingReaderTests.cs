using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Tests.Code;

public sealed class SettingReaderTests
{
    /// <summary>One line, so that a case begins in line 2.</summary>
    private const string Imports =
        "import decimal, iridium, typing; from decimal import Decimal; from iridium import on, setting; "
        + "from datetime import time; from iridium import Url; from zoneinfo import ZoneInfo; "
        + "from typing import Annotated, Final, List, Literal, Optional\n";

    [Theory]
    [InlineData("X = setting(-7)", "-7")]
    [InlineData("X = setting(24 * 3600, 'Seconds')", "86400")]
    [InlineData("X = setting(description='d', default=1.0)", "1.0")]
    [InlineData("X: float = setting(2)", "2.0")]
    [InlineData("X = setting([1, -2.5])", "[1.0, -2.5]")]
    [InlineData("X = setting('é\\n\"')", "'é\\n\"'")]
    [InlineData("X: Final = setting(False)", "False")]
    [InlineData("X: Final[Annotated[int, 'days']] = setting(1)", "1")]
    [InlineData("X: Decimal = setting(5)", "Decimal('5')")]
    [InlineData(
        "X: List[decimal.Decimal] = iridium.setting([Decimal('-0.10'), 2])",
        "[Decimal('-0.10'), Decimal('2')]"
    )]
    [InlineData("X: list[typing.Literal['a', 'b']] = setting(['b'])", "['b']")]
    [InlineData("Size = Literal[-1, 2]\nX: Size = setting(-1)", "-1")]
    [InlineData("type Tags = list[str]\nX: Tags = setting([])", "[]")]
    [InlineData("from iridium import setting as option\nWEEK = 7\nX = option(WEEK)", "7")]
    [InlineData("X = iridium.setting(1)\nclass C:\n X = 2\n def f(self, X): self.setting = X", "1")]
    [InlineData("from math import *\nX: list[int] = setting([1])", "[1]")]
    [InlineData("X = setting(time(8, 5), max=time(hour=12))", "datetime.time(8, 5)")]
    [InlineData("X = setting([ZoneInfo('Asia/Tokyo')])", "[zoneinfo.ZoneInfo(key='Asia/Tokyo')]")]
    [InlineData("X: Url = setting('https://a.example/b')", "'https://a.example/b'")]
    [InlineData("X: iridium.Url = setting('')", "''")]
    [InlineData("X: Url = setting(required=True)", "''")]
    [InlineData("X: list[int] = setting([], required=True)", "[]")]
    [InlineData("X: Decimal = setting(required=True, min=Decimal('0.50'))", "Decimal('0.50')")]
    [InlineData(
        "X: time = setting(required=True)\n@on(cron=f'{X.minute} {X.hour} * * *')\ndef f(e): pass",
        "datetime.time(0, 0)"
    )]
    public void Without_a_node_a_setting_has_its_default(string source, string expected) =>
        Assert.Equal(expected, Run(Imports + source));

    [Fact]
    public void Star_imports_work_and_another_function_of_that_name_is_left_alone()
    {
        Assert.Equal("'a'", Run("from iridium import *\nfrom typing import *\nX: Literal['a'] = setting('a')"));
        Assert.Equal("''", Run("from iridium import *\nX: Url = setting('')"));
        Assert.Equal("[2]", Run("import iridium\ndef setting(n): return 2 * n\nX = [setting(1)]"));
    }

    [Theory]
    [InlineData("def f():\n X = setting(1)", 3, "whole value of one top-level variable")]
    [InlineData("if on:\n X = setting(1)", 3, "whole value of one top-level variable")]
    [InlineData("X = setting(1) * 2", 2, "whole value of one top-level variable")]
    [InlineData("X = Y = setting(1)", 2, "whole value of one top-level variable")]
    [InlineData("X = setting()", 2, "takes a default")]
    [InlineData("X = setting(1, 'd', step=1)", 2, "takes a default")]
    [InlineData("X = setting(1, 'd', True)", 2, "takes a default")]
    [InlineData("X = setting(required=True)", 2, "unless it has a type and is required")]
    [InlineData("X = setting(1, required=1)", 2, "must be True or False")]
    [InlineData("X = setting(0, min=1, max=9)", 2, "must be a whole number from 1 to 9, not 0")]
    [InlineData("X = setting(1, min=2, max=1)", 2, "min= cannot exceed max=")]
    [InlineData("X = setting(1, min=0.5)", 2, "of the setting's type")]
    [InlineData("X = setting('a', max=3)", 2, "must be numbers or times")]
    [InlineData("X = setting(time(24))", 2, "must be a time of day")]
    [InlineData("X = setting(time(8, 0, 30))", 2, "default must be a literal")]
    [InlineData("X = setting(ZoneInfo('Mars/Base'))", 2, "must be a time zone")]
    [InlineData("X: ZoneInfo = setting('UTC')", 2, "is a str, but its type is ZoneInfo")]
    [InlineData("X: str = setting(time(8))", 2, "is a time, but its type is str")]
    [InlineData("X: Url = setting('Where to send it')", 2, "must be a web address")]
    [InlineData("X = setting(1, 2)", 2, "description must be a literal string")]
    [InlineData("X = setting(None)", 2, "default must be a literal")]
    [InlineData("X = setting(len('a'))", 2, "default must be a literal")]
    [InlineData("X = setting([[1]])", 2, "default must be a literal")]
    [InlineData("X = setting(Decimal(0.1))", 2, "default must be a literal")]
    [InlineData("X = setting(Decimal('NaN'))", 2, "must be a decimal number")]
    [InlineData("X = setting([])", 2, "items is not clear")]
    [InlineData("X = setting([1, 'a'])", 2, "items is not clear")]
    [InlineData("X: Optional[int] = setting(1)", 2, "type must be str, int")]
    [InlineData("X: list = setting([1])", 2, "type must be str, int")]
    [InlineData("X: Literal[1, 'a'] = setting(1)", 2, "type must be str, int")]
    [InlineData("A = B\nB = A\nX: A = setting(1)", 4, "type must be str, int")]
    [InlineData("X: int = setting('7')", 2, "must be a whole number, not \"7\"")]
    [InlineData("X: int = setting(7.0)", 2, "must be a whole number, not 7.0")]
    [InlineData("X: Decimal = setting(2.5)", 2, "is a float, but its type is Decimal")]
    [InlineData("X: Literal['a'] = setting('b')", 2, "must be one of \"a\", not \"b\"")]
    [InlineData("X = setting(1)\nX += 1", 3, "cannot assign or delete")]
    [InlineData("X = setting(1)\nX = setting(2)", 3, "cannot assign or delete")]
    [InlineData("X = setting(1)\ndef f():\n global X\n X = 2", 5, "cannot assign or delete")]
    public void A_mistake_is_an_error_with_its_line_and_a_correction(string source, int line, string message)
    {
        SourceError error = Assert.Single(PythonScript.Compile(Imports + source, "app.py").Errors);

        Assert.Contains(message, error.Message);
        Assert.Equal(line, error.Line);
        Assert.NotNull(error.Hint);
    }

    [Fact]
    public void Only_the_main_module_has_settings_and_only_so_many()
    {
        var other = new PythonModule(Imports + "X = setting(1)", "other.py");
        PythonScript importer = PythonScript.Compile("import other", "app.py", name => name == "other" ? other : null);
        string many = Imports + string.Concat(Enumerable.Range(0, 51).Select(number => $"X{number} = setting(1)\n"));

        Assert.Equal("only the main module can have settings", Assert.Single(importer.Errors).Message);
        Assert.Contains("a module can have 50 settings", Sources.ErrorsOf(many));
    }

    [Fact]
    public void A_schedule_must_be_valid_with_the_defaults()
    {
        const string Source = "HOUR = setting(24)\n@on(cron=f'0 {HOUR} * * *')\ndef daily(event): pass";

        Assert.Contains(
            "the hour must be from 0 to 23, and not 24 (cron '0 24 * * *')",
            Sources.ErrorsOf(Imports + Source)
        );
    }

    private static string Run(string source)
    {
        Assert.Empty(Sources.ErrorsOf(source));
        PythonProgram program = PythonScript.Compile(source + "\ndef show(): return repr(X)", "app.py").Start();
        return program.Call<string>("show");
    }
}
