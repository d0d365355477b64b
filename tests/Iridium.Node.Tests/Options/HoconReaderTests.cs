using Iridium.Node.Options;

namespace Iridium.Node.Tests.Options;

/// <summary>Parsing of HOCON, and its errors.</summary>
public sealed class HoconReaderTests
{
    private static string Read(string text, params (string Name, string Value)[] environment)
    {
        HoconValue.Object file = HoconReader.Read(text, "f", (_, position) => HoconValue.Object.Empty(position));
        string? Variable(string name) => environment.FirstOrDefault(variable => variable.Name == name).Value;
        return new HoconResolver(file, Variable).Resolve().ToJson().ToJsonString().Replace('"', '\'');
    }

    [Theory]
    [InlineData("", "{}")]
    [InlineData("a = 1", "{'a':'1'}")]
    [InlineData("{ a : 1, b = 2 }", "{'a':'1','b':'2'}")]
    [InlineData("a.b = c d  e # f", "{'a':{'b':'c d  e'}}")]
    [InlineData("a { b { c = 1 } }\na.b.d = 2", "{'a':{'b':{'c':'1','d':'2'}}}")]
    [InlineData("a\n{\n b = 1 // c\n}", "{'a':{'b':'1'}}")]
    [InlineData("a = \"x # y\" # z", "{'a':'x # y'}")]
    [InlineData("\"a.b\" = \"\\t\\u0041\"", "{'a.b':'\\tA'}")]
    [InlineData("a = \"\"\"1\n\\2\"\"\"", "{'a':'1\\n\\\\2'}")]
    [InlineData("a = [1, {b = 2}, \"]\"\n x y,]", "{'a':['1',{'b':'2'},']','x y']}")]
    [InlineData("a =\n  [1]", "{'a':['1']}")]
    [InlineData("a = 1\na = 2", "{'a':'2'}")]
    [InlineData("a = [1]\na += 2\nb += 1", "{'a':['1','2'],'b':['1']}")]
    [InlineData("b = ${a.x}3\na { x = 1 }", "{'a':{'x':'1'},'b':'13'}")]
    [InlineData("a { x = 1 }\nb = ${a} { y = 2 }", "{'a':{'x':'1'},'b':{'x':'1','y':'2'}}")]
    [InlineData("a = [1]\nb = ${a} [2]", "{'a':['1'],'b':['1','2']}")]
    [InlineData("a = ${?HERE}\nb = ${HERE}/x\nc = 1\nc = ${?HERE}", "{'a':'h','b':'h/x','c':'h'}")]
    [InlineData("a = ${?GONE}\nb = x ${?GONE}\nc = 1\nc = ${?GONE}", "{'b':'x ','c':'1'}")]
    public void Valid_input_is_parsed(string text, string json) => Assert.Equal(json, Read(text, ("HERE", "h")));

    [Theory]
    [InlineData("akka { cluster { roles = [a] }\nb = 1", "1:6 this `{` is never closed")]
    [InlineData("a { b = 1 } }", "1:13 `}` closes nothing")]
    [InlineData("a = [1, 2\nb = 3", "1:5 this `[` is never closed")]
    [InlineData("a { b = [1 }", "1:9 this `[` is never closed")]
    [InlineData("a = \"x\nb = 1", "1:5 the quoted string is not closed on its line")]
    [InlineData("a = \"\"\"x\nb = 1", "1:5 the triple-quoted string is not closed")]
    [InlineData("a 1\nb = 2", "1:1 `a 1` has no value")]
    [InlineData("a =\nb = 2", "1:1 `a` has no value")]
    [InlineData("x\n a", "1:1 `x` has no value")]
    [InlineData("a..b = 1", "1:3 `.` cannot start a key")]
    [InlineData("a = 1 b = 2", "1:9 `=` is not allowed in an unquoted value")]
    [InlineData("a = akka.tcp://x", "1:13 `:` is not allowed in an unquoted value")]
    [InlineData("a = $b", "1:5 `$` starts a substitution such as ${NAME}")]
    [InlineData("a = ${b", "1:5 `$` starts a substitution such as ${NAME}")]
    [InlineData("a = \"\\q\"", "1:6 `\\` starts an unknown escape sequence")]
    [InlineData("a = ${GONE}", "1:1 `${GONE}` is neither an environment variable nor a key in this file")]
    [InlineData("a = ${b}\nb = ${a}", "1:1 `b` refers to itself")]
    [InlineData("a = x [1]", "1:1 strings, lists and objects cannot be concatenated")]
    public void Invalid_input_is_reported_with_its_position(string text, string expected)
    {
        UserErrorException error = Assert.Throws<UserErrorException>(() => Read(text));
        string position = error
            .Errors[0]
            .Where.Replace("f, line ", "", StringComparison.Ordinal)
            .Replace(", column ", ":", StringComparison.Ordinal);
        Assert.Equal(expected, $"{position} {error.Errors[0].What}");
    }

    /// <summary>For any input, the reader returns a value or an error with a valid position.</summary>
    [Fact]
    public void Garbage_causes_only_errors()
    {
        var random = new Random(8121);
        const string letters = "ab.=:{}[]\",\n #/$?+\\ ";
        for (int run = 0; run < 20_000; run++)
        {
            ReadOrReject(
                new([.. Enumerable.Range(0, random.Next(60)).Select(_ => letters[random.Next(letters.Length)])])
            );
        }
        foreach (string part in new[] { "{", "[", "a{", "a=[", "a.", "a = ${a} ", "a=\"\"\"", "a=1\n" })
            ReadOrReject(string.Concat(Enumerable.Repeat(part, 100_000)));
        ReadOrReject(
            "a0 = x\n" + string.Concat(Enumerable.Range(1, 200).Select(n => $"a{n} = ${{a{n - 1}}}${{a{n - 1}}}\n"))
        );
    }

    private static void ReadOrReject(string text)
    {
        try
        {
            Read(text);
        }
        catch (UserErrorException error)
        {
            Assert.StartsWith("f, line ", error.Errors[0].Where);
        }
    }
}
