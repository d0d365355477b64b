using System.Text;
using Iridium.Vm.Assembly;

namespace Iridium.Vm.Tests.Assembly;

/// <summary>Encodings and line endings of source files.</summary>
public sealed class SourceTextTests
{
    private const string Source = ".data\ntext: .asciiz 'é漢'   ; ein Wörtchen\n.code\n    prts @text\n    hlt\n";

    private static readonly byte[] Expected = Assembler.Assemble(Source).Image!;

    public static TheoryData<string> SameSources =>
        [
            Source.Replace("\n", "\r\n"),
            Source.Replace('\n', '\r'),
            "\uFEFF" + Source,
            "#!/usr/bin/env iridium\n" + Source,
            "\uFEFF#!/usr/bin/env -S iridium --json\r\n" + Source,
            Source.Replace("text:", "text :"),
        ];

    [Theory]
    [MemberData(nameof(SameSources))]
    public void Line_endings_byte_order_marks_and_a_shebang_change_nothing(string source)
    {
        AssemblyResult result = Assembler.Assemble(Encoding.UTF8.GetBytes(source), "demo.iasm");
        Assert.True(result.Succeeded, result.ErrorText());
        Assert.Equal(Expected, result.Image);
    }

    [Theory]
    [InlineData("\r")]
    [InlineData("\r\n")]
    [InlineData("\n")]
    public void An_error_names_its_line_with_any_line_ending(string lineEnd)
    {
        string source = string.Join(lineEnd, "#!/usr/bin/env iridium", ".data ; x", ".code", "inc $99", "hlt");
        Diagnostic diagnostic = Assert.Single(Assembler.Assemble(source).Diagnostics);
        Assert.Equal((4, 5, "inc $99"), (diagnostic.Line, diagnostic.Column, diagnostic.LineText));
    }

    public static TheoryData<string, int, string> Encodings =>
        new()
        {
            { "iso-8859-1", 2, "save the file as UTF-8" },
            { "utf-16", 1, "it seems to be UTF-16: save it as UTF-8" },
            { "utf-16BE", 1, "it seems to be UTF-16BE: save it as UTF-8" },
            { "utf-32", 1, "it seems to be UTF-32: save it as UTF-8" },
            { "utf-32BE", 1, "it seems to be UTF-32BE: save it as UTF-8" },
        };

    [Theory]
    [MemberData(nameof(Encodings))]
    public void Another_encoding_is_an_error_that_names_the_line(string name, int line, string hint)
    {
        var encoding = Encoding.GetEncoding(name);
        foreach (byte[] mark in new[] { [], encoding.GetPreamble() })
        {
            byte[] bytes = [.. mark, .. encoding.GetBytes(Source)];
            Diagnostic diagnostic = Assert.Single(Assembler.Assemble(bytes, "demo.iasm").Diagnostics);
            Assert.Equal(
                (DiagnosticKind.Encoding, "demo.iasm", line, hint),
                (diagnostic.Kind, diagnostic.File, diagnostic.Line, diagnostic.Hint)
            );
        }
    }

    [Fact]
    public void The_caret_is_below_the_first_invalid_byte() =>
        Assert.Equal(
            """
            demo.iasm:2:4: error: this line is not UTF-8 text
              2 | caf? und mehr
                |    ^ save the file as UTF-8
            """.ReplaceLineEndings("\n").Replace('?', '\uFFFD'),
            Assembler.Assemble(Encoding.Latin1.GetBytes("; eins\ncafé und mehr"), "demo.iasm").ErrorText()
        );

    [Fact]
    public void An_included_source_in_another_encoding_is_named()
    {
        byte[] bytes = Encoding.Latin1.GetBytes("nop\n; é");
        AssemblyResult result = Assembler.Assemble(
            ".data .code .include 'lib.iasm'",
            "main.iasm",
            new AssemblerOptions { Include = (path, _) => IncludedSource.Decode(path, bytes) }
        );
        Diagnostic diagnostic = Assert.Single(result.Diagnostics);
        Assert.Equal(("lib.iasm", 2), (diagnostic.File, diagnostic.Line));
    }

    [Fact]
    public void A_binary_file_is_reported_as_such()
    {
        Diagnostic diagnostic = Assert.Single(Assembler.Assemble([0x7F, 0x45, 0x4C, 0x46, 2, 1, 1, 0, 0]).Diagnostics);
        Assert.Equal("the file is neither a source nor an Iridium image", diagnostic.Hint);
    }

    /// <summary>Many errors in one very long line must not each keep a copy of it.</summary>
    [Fact]
    public void Errors_in_one_line_are_limited_in_number()
    {
        AssemblyResult result = Assembler.Assemble(string.Concat(Enumerable.Repeat("junk ! ", 30_000)));
        Assert.InRange(result.Diagnostics.Length, 1, 1000);
        Assert.InRange(result.ErrorText().Length, 1, 1_000_000);
    }
}
