using Iridium.Tests;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Code;

/// <summary>The verifier accepts everything that the compiler emits.</summary>
public sealed class ImageTests
{
    private static readonly string[] Samples =
    [
        .. Directory.GetFiles(Sources.SampleFolder, "*.py").Select(File.ReadAllText),
    ];

    [Fact]
    public void The_samples_become_images()
    {
        foreach (string sample in Samples)
            Check(PythonScript.Compile(sample, find: Sources.AnyModule), sample);
    }

    [Fact]
    public void The_assembler_writes_what_the_compiler_emits()
    {
        byte[] bytes = PythonScript.Compile(Samples[0], find: Sources.AnyModule).Image!;
        VerifiedImage image = Verifier.Verify(bytes, Vm.Isa.Limits.Default, new NoLibrary()).Image!;
        string text = ImageSource.Of(image);
        Assert.DoesNotContain(".byte", text[text.IndexOf("\n.code\n", StringComparison.Ordinal)..]);
        Assert.Equal(bytes, Assembler.Assemble(text).Image);
    }

    private static void Check(PythonScript script, string source)
    {
        Assert.Empty(script.Errors);
        VerificationResult verification = Verifier.Verify(script.Image!, Vm.Isa.Limits.Default, new NoLibrary());
        Assert.True(verification.Accepted, $"{verification.Error?.Message}\n{source}");
    }

    private sealed class NoLibrary : ILibrary
    {
        public IReadOnlyDictionary<string, Value> BuiltIns { get; } = new Dictionary<string, Value>();

        public IReadOnlyDictionary<ClassObject, IReadOnlyDictionary<string, Value>> Members { get; } =
            new Dictionary<ClassObject, IReadOnlyDictionary<string, Value>>();

        public IReadOnlyDictionary<string, IReadOnlyDictionary<string, Value>> Modules { get; } =
            new Dictionary<string, IReadOnlyDictionary<string, Value>>();
    }
}
