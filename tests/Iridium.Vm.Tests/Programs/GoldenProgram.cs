using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Tests.Programs;

/// <summary>
/// A program whose comments state its expected behavior:
/// <code>
/// ; limits: tiny              run with TestLimits.Tiny
/// ; reply: line 'text'        the host's replies, in order: line, end, argument, clock, random
/// ; expect: stop 0            crash NAME, runs off, illegal, and what Check below knows
/// </code>
/// </summary>
public sealed partial class GoldenProgram
{
    private const long MaxFuel = 200_000_000;

    private GoldenProgram(string name, string source)
    {
        Name = name;
        Source = source;
        foreach (Match match in Comment().Matches(source))
        {
            string text = match.Groups[2].Value.Trim();
            switch (match.Groups[1].Value)
            {
                case "expect":
                    Expectations.Add(text);
                    break;
                case "reply":
                    Replies.Add(ParseReply(text));
                    break;
                default:
                    Limits = text == "tiny" ? TestLimits.Tiny : throw new FormatException($"{name}: limits {text}?");
                    break;
            }
        }
    }

    public string Name { get; }
    public string Source { get; }
    public List<string> Expectations { get; } = [];
    public List<HostReply> Replies { get; } = [];
    public Limits Limits { get; } = Limits.Default;

    public static IReadOnlyList<GoldenProgram> All { get; } = Load("programs");

    public static IReadOnlyList<GoldenProgram> Samples { get; } = Load("samples");

    public VerifiedImage Assemble()
    {
        AssemblyResult assembled = Assembler.Assemble(Source, Name);
        Assert.True(assembled.Succeeded, assembled.ErrorText());
        VerificationResult verification = Verifier.Verify(assembled.Image, Limits);
        Assert.True(verification.Accepted, verification.Error?.Message);
        return verification.Image;
    }

    /// <summary>Runs to the end in slices of that fuel, and replies to host requests.</summary>
    public static List<VmEffect> Run(IEngine engine, AssemblyMachine machine, long fuel, IEnumerable<HostReply> replies)
    {
        var effects = new List<VmEffect>();
        using IEnumerator<HostReply> next = replies.GetEnumerator();
        while (true)
        {
            RunResult result = engine.Run(machine, fuel, effects);
            if (result.Ended)
                return effects;
            Assert.True(machine.FuelUsed < MaxFuel, "The program does not end.");
            if (result.Stop != Stop.Waiting)
                continue;
            Assert.True(next.MoveNext(), $"The program asks {machine.PendingRequest}, and no reply is left.");
            machine.Reply(next.Current);
        }
    }

    public static string Printed(IEnumerable<VmEffect> effects) =>
        string.Concat(effects.OfType<VmEffect.Print>().Select(print => print.Text));

    /// <summary>Checks every expectation against how the program ended.</summary>
    public void Check(AssemblyMachine machine, List<VmEffect> effects)
    {
        Assert.NotEmpty(Expectations);
        foreach (string expectation in Expectations)
            Assert.True(
                Holds(expectation, machine, effects),
                $"{Name}: expected {expectation}; it {machine.State.ToText()}\n"
                    + CrashReport.Of(machine, []).ToText()
                    + $"printed: {Printed(effects)}"
            );
    }

    private static bool Holds(string expectation, AssemblyMachine machine, List<VmEffect> effects)
    {
        RunResult state = machine.State;
        string[] words = expectation.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        long Number() => long.Parse(words[^1], CultureInfo.InvariantCulture);
        int Index() => int.Parse(Digits().Match(words[0]).Value, CultureInfo.InvariantCulture);
        byte[] Bytes(int skip) => [.. words.Skip(skip).Select(word => byte.Parse(word, CultureInfo.InvariantCulture))];
        switch (words[0])
        {
            case "stop":
                return state.Stop == Stop.Halted && state.Code == Number();
            case "runs":
                return state.Stop == Stop.RanOff && state.Code == 1;
            case "illegal":
                return state.Stop == Stop.Illegal && state.Code == 1;
            case "crash":
                return state.Stop == Stop.Crashed && state.Fault == Enum.Parse<Fault>(words[1]);
            case "code":
                return state.Code == Number();
            case "pc":
                return machine.ProgramCounter == Number();
            case "fuel":
                return machine.FuelUsed == Number();
            case "flag":
                return machine.EqualFlag == (words[1] == "set");
            case "remainder":
                return machine.Remainder == Number();
            case "counter":
                return machine.LoopCounter == Number();
            case "base":
                return machine.BasePointer == Number();
            case "depth":
                return machine.Stack.Length == Number();
            case "heap":
                return machine.HeapBytes == Number();
            case "output":
                return machine.OutputBytes == Number();
            case "version":
                return machine.Image.Version == Number();
            case "finding":
                byte[] strict = ImageFormat.Compose(1, machine.Image.ReadOnlyData.Span, machine.Image.Code.Span);
                return Verifier.Verify(strict).ErrorText().Contains(expectation["finding ".Length..]);
            case "data":
                return machine.Image.ReadOnlyData.Span.SequenceEqual(Bytes(1));
            case "prints":
                return Printed(effects) == Unquote(expectation["prints ".Length..]);
        }
        if (words[0].StartsWith('$'))
            return machine.Registers[Index()] == Number();
        if (words[0].StartsWith("f$"))
            return machine.FloatRegisters[Index()].Equals(double.Parse(words[^1], CultureInfo.InvariantCulture));
        if (words[0].StartsWith("heap["))
            return machine.Heap[Index()..].StartsWith(Bytes(2));
        throw new FormatException($"There is no expectation '{expectation}'.");
    }

    private static string Unquote(string quoted)
    {
        var text = new StringBuilder();
        for (int i = 1; i < quoted.Length - 1; i++)
        {
            if (quoted[i] != '\\')
                text.Append(quoted[i]);
            else
                text.Append(
                    quoted[++i] switch
                    {
                        'n' => '\n',
                        't' => '\t',
                        'r' => '\r',
                        '0' => '\0',
                        char other => other,
                    }
                );
        }
        return text.ToString();
    }

    private static HostReply ParseReply(string text)
    {
        string[] words = text.Split(' ', 2);
        return words[0] switch
        {
            "line" or "argument" => new HostReply.Text(Unquote(words[1])),
            "end" => new HostReply.End(),
            "clock" => new HostReply.Milliseconds(double.Parse(words[1], CultureInfo.InvariantCulture)),
            "random" => new HostReply.Number(int.Parse(words[1], CultureInfo.InvariantCulture)),
            _ => throw new FormatException($"There is no reply '{text}'."),
        };
    }

    private static List<GoldenProgram> Load(string folder)
    {
        string root = Path.Combine(AppContext.BaseDirectory, folder);
        return
        [
            .. Directory
                .EnumerateFiles(root, "*.iasm", SearchOption.AllDirectories)
                .Order(StringComparer.Ordinal)
                .Select(file => new GoldenProgram(Path.GetRelativePath(root, file), File.ReadAllText(file))),
        ];
    }

    [GeneratedRegex(@"^\s*; (expect|reply|limits): (.*)$", RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex(@"\d+")]
    private static partial Regex Digits();
}
