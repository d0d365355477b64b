using Iridium.Palladium.Library;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

/// <summary>Images share their decoded prelude, and that lets no invalid image pass.</summary>
public sealed class SharedPreludeTests
{
    [Fact]
    public void Images_share_the_prelude_and_keep_their_own_bytes()
    {
        byte[] bytes = PythonScript.Compile("print('append', 1)").Image!;
        VerifiedImage image = null!;

        // Other tests can push a prelude out of the few that are known.
        bool isShared = Enumerable
            .Range(0, 20)
            .Any(_ =>
            {
                ProgramCode other = Verify(PythonScript.Compile("print(2)").Image!).Image!.Values!;
                image = Verify(bytes).Image!;
                return other.Prelude == image.Values!.Prelude;
            });

        Assert.True(isShared);
        Assert.Equal(bytes, image.ToBytes());
        Assert.Equal(bytes.Length, image.CodeEnd);
        ProgramCode program = image.Values!;
        Assert.InRange(program.Prelude.Functions.Length, 200, program.Functions.Length - 1);
        foreach ((int number, Value constant) in program.Constants.Index().Where(one => one.Item.String is not null))
            Assert.Equal(number, program.NumberOf(constant.String!));
    }

    [Fact]
    public void A_change_anywhere_in_a_known_prelude_is_seen()
    {
        byte[] bytes = PythonScript.Compile("print(1)").Image!;
        VerifiedImage original = Verify(bytes).Image!;
        int rejected = 0;
        for (int at = ImageFormat.HeaderBytes; at < bytes.Length; at += 997)
        {
            byte[] changed = [.. bytes];
            changed[at] ^= 0x7F;
            original = Verify(bytes).Image!;

            VerificationResult result = Verify(changed);

            if (result.Accepted)
                Assert.Equal(changed, result.Image.ToBytes());
            else
                rejected++;
        }
        Assert.NotEqual(0, rejected);
        GC.KeepAlive(original);
    }

    [Fact]
    public void An_image_without_the_globals_that_a_known_prelude_uses_is_rejected()
    {
        VerificationResult complete = Verify(Build(hasGlobal: true));

        Assert.Single(complete.Image!.Values!.Prelude.Functions);
        Assert.Contains("names global 0 of 0", Verify(Build(hasGlobal: false)).Error!.Message);
        GC.KeepAlive(complete);

        static byte[] Build(bool hasGlobal)
        {
            var image = new ImageBuilder();
            if (hasGlobal)
                image.Global(PreludeCode.Module, "name");
            image.AddModule(new ModuleCode("__main__", "main.py", 0, null));
            image.AddModule(new ModuleCode("<prelude>", "<prelude>", 0, null));
            var code = new FunctionCode
            {
                Name = "f",
                QualifiedName = "f",
                Module = PreludeCode.Module,
                Registers = 1,
                Length = 2,
            };
            byte[] instructions = new byte[16];
            instructions[0] = (byte)Vm.Isa.Opcode.Getglobal;
            instructions[8] = (byte)Vm.Isa.Opcode.Return;
            image.NewFunction().CopyFrom(code, instructions);
            return image.ToBytes();
        }
    }

    private static VerificationResult Verify(byte[] image) =>
        Verifier.Verify(image, Vm.Isa.Limits.Default, StandardLibrary.Instance);
}
