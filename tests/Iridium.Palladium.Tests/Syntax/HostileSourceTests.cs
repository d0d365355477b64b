using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Tests.Syntax;

/// <summary>No source can crash or hang the compiler.</summary>
public sealed class HostileSourceTests
{
    /// <summary>Smaller than a thread's stack on any system that .NET supports.</summary>
    private const int StackBytes = 512 << 10;

    /// <summary>The repeated prefix, the middle, and the repeated suffix.</summary>
    public static TheoryData<string, string, string> Deep =>
        new()
        {
            { "(", "1", ")" },
            { "[", "1", "]" },
            { "{1:", "1", "}" },
            { "f(", "1", ")" },
            { "f'{", "1", "}'" },
            { "f'{a:{", "1", "}}'" },
            { "1+", "1", "" },
            { "1**", "1", "" },
            { "-", "1", "" },
            { "not ", "1", "" },
            { "lambda:", "1", "" },
            { "a if b else ", "1", "" },
            { "a", ".b", ".b" },
            { "a", "()", "()" },
            { "a=", "1", "" },
            { "a<", "1", "" },
            { "a and ", "1", "" },
            { "'a' ", "", "" },
            { "(-a**b if c else [", "1", "])" },
            { "match x:\n case [", "a", "]" },
            { "[", "a", " for a in b]" },
            { "a ", "b", "" },
            { "if a:\n ", "b", "" },
        };

    [Theory]
    [MemberData(nameof(Deep))]
    public void A_source_of_any_depth_compiles_or_gets_an_error(string opening, string middle, string closing)
    {
        foreach (int depth in (int[])[90, 199, 990, 50_000])
        {
            string source =
                string.Concat(Enumerable.Repeat(opening, depth))
                + middle
                + string.Concat(Enumerable.Repeat(closing, depth));
            // A stack overflow would end the test run, so it cannot go unnoticed.
            var thread = new Thread(() => Sources.ErrorsOf(source), StackBytes);
            thread.Start();
            thread.Join();
        }
    }

    [Theory]
    [InlineData("total = ", "(", "too many nested parentheses")]
    [InlineData("total = 1", " + 1", "too deeply nested: assign parts of this expression to variables")]
    public void Excessive_nesting_is_named_in_the_error(string start, string repeated, string message)
    {
        Sources.Read(start + string.Concat(Enumerable.Repeat(repeated, 50_000)), "demo.py", out SourceError[] errors);
        Assert.Equal(message, Assert.Single(errors).Message);
    }

    [Theory]
    [InlineData("match x:\n    :\n    case b'c': pass")]
    [InlineData("{*a: 1}")]
    [InlineData("a[*b:]")]
    [InlineData("match *a:\n    case _: pass")]
    public void Sources_that_mutation_has_found_are_errors(string source) => Assert.NotEmpty(Sources.ErrorsOf(source));

    /// <summary>IRIDIUM_SOURCES raises the number of sources.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public void Mutated_sources_never_throw_and_their_images_can_run()
    {
        string? asked = Environment.GetEnvironmentVariable("IRIDIUM_SOURCES");
        int count = asked is null ? 3_000 : int.Parse(asked);
        string[] samples = [.. Directory.GetFiles(Sources.SampleFolder, "*.py").Select(File.ReadAllText)];
        for (int seed = 0; seed < count; seed++)
        {
            string source = SourceMutation.Of(samples, new Random(seed));
            try
            {
                PythonScript script = PythonScript.Compile(source, "demo.py", seed % 2 == 0 ? null : Sources.AnyModule);
                Assert.Equal(script.Errors.IsEmpty, script.Image is not null);
                foreach (SourceError error in script.Errors)
                    error.ToText();
                if (script.Image is not { } image)
                    continue;
                VerificationResult verification = Verifier.Verify(
                    image,
                    Vm.Isa.Limits.Default,
                    StandardLibrary.Instance
                );
                Assert.True(verification.Accepted, $"seed {seed}: {verification.Error?.Message}\n{source}");
            }
            catch (Exception exception) when (exception is not Xunit.Sdk.XunitException)
            {
                Assert.Fail($"seed {seed}: {exception}\n{source}");
            }
        }
    }
}
