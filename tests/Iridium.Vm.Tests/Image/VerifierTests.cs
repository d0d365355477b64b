using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Tests.Programs;

namespace Iridium.Vm.Tests.Image;

public sealed class VerifierTests
{
    private static readonly byte[] Halt = ImageFormat.Compose(0, [], [5, 0, 0, 0]);

    private static string Reason(byte[] image) => Verifier.Verify(image).ErrorText();

    private static byte[] With(byte[] image, int at, byte value)
    {
        byte[] changed = [.. image];
        changed[at] = value;
        return changed;
    }

    [Fact]
    public void A_whole_image_is_accepted()
    {
        VerifiedImage image = Verifier.Verify(Halt).Image!;
        Assert.Equal((0, 68, 72), (image.Version, image.CodeStart, image.CodeEnd));
        Assert.Equal(Halt, image.ToBytes());
    }

    [Fact]
    public void Each_part_of_the_header_is_verified()
    {
        Assert.Contains("not an Iridium image", Reason([]));
        Assert.Contains("not an Iridium image", Reason([1, 2, 3]));
        Assert.Contains("not an Iridium image", Reason(With(Halt, 3, 0)));
        Assert.Contains("truncated", Reason([.. "EP"u8]));
        Assert.Contains("truncated", Reason(Halt[..67]));
        Assert.Contains("has version 2", Reason(With(Halt, 4, 2)));
        Assert.Contains("reserved", Reason(With(Halt, 5, 1)));
        Assert.Contains("reserved", Reason(With(Halt, 63, 1)));
        Assert.Contains("read-only section should have", Reason(With(Halt, 64, 5)));
        Assert.Contains("read-only section should have", Reason(With(Halt, 67, 255)));
        Assert.Contains("not a whole number", Reason(With(Halt, 64, 1)));
    }

    [Fact]
    public void An_image_may_be_as_long_as_the_limit_and_not_longer()
    {
        Limits limits = Limits.Default with { ImageBytes = Halt.Length };
        Assert.True(Verifier.Verify(Halt, limits).Accepted);
        byte[] longer = ImageFormat.Compose(0, [1], [5, 0, 0, 0]);
        Assert.EndsWith("the limit is 72.", Verifier.Verify(longer, limits).ErrorText());
    }

    [Theory]
    [InlineData("has opcode 150", 150, 0, 0, 0)]
    [InlineData("names register 32", 18, 32, 0, 0)]
    [InlineData("where no instruction starts", 20, 0, 70, 0)]
    [InlineData("where no instruction starts", 20, 0, 76, 0)]
    [InlineData("where no instruction starts", 61, 0, 0, 64)]
    [InlineData("not terminated", 21, 0, 0, 0)]
    [InlineData("but only 4 remain", 51, 0, 0, 0)]
    public void Version_1_must_be_free_of_defects_and_version_0_keeps_its_meaning(string reason, params int[] word)
    {
        byte[] code = [.. word.Select(part => (byte)part)];
        VerificationResult judged = Verifier.Verify(ImageFormat.Compose(1, [], code));
        Assert.Contains(reason, judged.Error!.Message);
        Assert.Contains("68", judged.Error.Message);
        if (InstructionSet.Find(code[0], 0) is null)
            return;
        Assert.True(Verifier.Verify(ImageFormat.Compose(0, [], code)).Accepted);
    }

    [Fact]
    public void A_target_may_be_the_end_where_programs_run_off() =>
        Assert.True(Verifier.Verify(ImageFormat.Compose(1, [], [20, 0, 72, 0])).Accepted);

    [Fact]
    public void An_extension_word_is_no_target()
    {
        // LOADI32 at 68, its constant at 72, GOTO 72 at 76.
        byte[] image = ImageFormat.Compose(1, [], [51, 0, 0, 0, 0, 0, 0, 0, 61, 0, 0, 72]);
        Assert.Contains("where no instruction starts", Reason(image));
    }

    /// <summary>
    /// Any image that passes verification ends with a defined result. IRIDIUM_FUZZ raises the number of images.
    /// </summary>
    [Fact]
    public void A_verified_image_never_throws()
    {
        int rounds = int.TryParse(Environment.GetEnvironmentVariable("IRIDIUM_FUZZ"), out int asked) ? asked : 20_000;
        var random = new Random(20_261);
        byte[][] seeds = [.. GoldenProgram.All.Select(program => program.Assemble().ToBytes())];
        var effects = new List<VmEffect>();
        for (int round = 0; round < rounds; round++)
        {
            byte[] image = round % 3 == 0 ? Noise(random) : Mutate(random, seeds[random.Next(seeds.Length)]);
            if (Verifier.Verify(image) is not { Accepted: true, Image: var verified })
                continue;
            var machine = new AssemblyMachine(verified, TestLimits.Tiny);
            for (int slice = 0; slice < 4 && !machine.State.Ended; slice++)
            {
                RunResult result = Interpreter.Instance.Run(machine, 200, effects);
                if (result.Stop == Stop.Waiting)
                    machine.Reply(AnyReply(machine.PendingRequest!.Value, random));
            }
            Assert.True(Enum.IsDefined(machine.State.Fault), $"round {round}");
            effects.Clear();
        }
    }

    internal static HostReply AnyReply(HostRequest request, Random random) =>
        request.Kind switch
        {
            HostRequestKind.Clock => new HostReply.Milliseconds(random.NextDouble()),
            HostRequestKind.Random => new HostReply.Number(random.Next()),
            _ when random.Next(3) == 0 => new HostReply.End(),
            _ => new HostReply.Text(new string('ü', random.Next(20))),
        };

    internal static byte[] Noise(Random random)
    {
        byte[] code = new byte[4 * random.Next(1, 40)];
        random.NextBytes(code);
        // Mostly valid opcodes and registers; otherwise only the first instruction would be tested.
        for (int at = 0; at < code.Length; at += 4)
        {
            code[at] %= 101;
            for (int part = 1; part < 4; part++)
                if (random.Next(8) > 0)
                    code[at + part] %= 32;
        }
        byte[] data = new byte[random.Next(8)];
        return ImageFormat.Compose(random.Next(2), data, code);
    }

    internal static byte[] Mutate(Random random, byte[] seed)
    {
        byte[] image = [.. seed];
        for (int change = random.Next(1, 6); change > 0; change--)
            image[
                random.Next(10) == 0
                    ? random.Next(image.Length)
                    : random.Next(Math.Min(64, image.Length - 1), image.Length)
            ] = (byte)random.Next(random.Next(2) == 0 ? 48 : 256);
        return image;
    }
}
