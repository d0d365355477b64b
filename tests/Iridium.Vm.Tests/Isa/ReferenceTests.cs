using System.Runtime.CompilerServices;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Tests.Isa;

public sealed class ReferenceTests
{
    private const string Start = "<!-- generated from the instruction table: scripts/dev/update-docs -->\n";
    private const string End = "<!-- end of the generated section -->\n";

    private static string PagePath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "../../../docs/reference/assembly.md");

    [Fact]
    public void The_reference_matches_the_instruction_table()
    {
        string page = File.ReadAllText(PagePath());
        int from = page.IndexOf(Start, StringComparison.Ordinal) + Start.Length;
        int to = page.IndexOf(End, StringComparison.Ordinal);
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            File.WriteAllText(PagePath(), page[..from] + Reference.ToMarkdown() + page[to..]);
        else
            Assert.Equal(Reference.ToMarkdown(), page[from..to]);
    }

    [Fact]
    public void The_example_of_the_reference_assembles()
    {
        string page = File.ReadAllText(PagePath());
        int from = page.IndexOf("; a comment, to the end of the line", StringComparison.Ordinal);
        string example = page[from..page.IndexOf("```", from, StringComparison.Ordinal)];
        AssemblyResult result = Assembler.Assemble(
            example,
            "assembly.md",
            new AssemblerOptions { Include = (path, _) => new IncludedSource(path, "") }
        );
        Assert.True(result.Succeeded, result.ErrorText());
        Assert.True(Verifier.Verify(result.Image).Accepted);
    }

    [Fact]
    public void Every_instruction_is_found_in_any_case()
    {
        Assert.Equal("ADD $r1 $r2 $r3", InstructionSet.Find("add")!.Syntax);
        Assert.All(InstructionSet.Table, row => Assert.Same(row, InstructionSet.Find(row.Name.ToLowerInvariant())));
        Assert.Null(InstructionSet.Find("nothing"));
    }
}
