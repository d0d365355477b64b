using System.Text;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Upgrades;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Upgrades;

/// <summary>
/// A program that is restored from a snapshot after each upgrade, and whose snapshot must survive each rejection.
/// </summary>
internal sealed class UpgradedProgram : IUpgradeHost
{
    private readonly StringBuilder _output = new();
    private readonly Random _random = new(1);
    private int _version = 1;

    public UpgradedProgram(
        string source,
        bool isScript = false,
        Vm.Image.ProgramFiles? files = null,
        HostFunctions? host = null
    )
    {
        Files = files;
        Host = host;
        Machine = new PythonMachine(Compile(source, Files, Host), new Vm.Isa.Limits { HeapBytes = 8 << 20 });
        if (!isScript)
            Machine.Values.SetVariable("__name__", "app");
        Run();
    }

    public PythonMachine Machine { get; private set; }

    /// <summary>The files of the next version.</summary>
    public Vm.Image.ProgramFiles? Files { get; set; }

    /// <summary>What the next version is compiled against.</summary>
    public HostFunctions? Host { get; set; }

    public List<HeldCall> Held { get; } = [];

    public static Vm.Image.VerifiedImage Compile(
        string source,
        Vm.Image.ProgramFiles? files = null,
        HostFunctions? host = null
    ) => PythonScript.Compile(source, "app.py", host: host, files: files).Verified;

    /// <summary>Returns the <c>repr</c> of a function's result, or the traceback.</summary>
    public string Call(string function)
    {
        Machine.Begin(Machine.Values.FindVariable(function), []);
        Run();
        if (Machine.State.Stop != Stop.Halted)
            return PythonTraceback.Of(Machine)!;
        Machine.Begin(Machine.Values.Library.BuiltIns["repr"], [Machine.Values.Result]);
        Run();
        return Machine.Values.Result.String!;
    }

    /// <summary>Gives a script a line, and returns all its output so far.</summary>
    public string Enter(string line)
    {
        Machine.Reply(new HostReply.Text(line));
        Run();
        return _output.ToString();
    }

    public UpgradeReport Upgrade(string source, bool prune = false)
    {
        UpgradeResult result = Try(source, prune);
        Assert.True(result is UpgradeResult.Upgraded, result.ToString());
        (PythonMachine upgraded, UpgradeReport report, _) = (UpgradeResult.Upgraded)result;
        var image = Vm.Image.Verifier.Verify(upgraded.Image.ToBytes(), null, StandardLibrary.Instance).Image!;
        Machine = (PythonMachine)Snapshot.Restore(Snapshot.Take(upgraded), image, upgraded.Limits).Machine!;
        _version++;
        return report;
    }

    public string Reject(string source) => Assert.IsType<UpgradeResult.Rejected>(Try(source, prune: false)).Reason;

    public HostReply Read(HostRequest request, UpgradeStep step) =>
        request.Kind switch
        {
            HostRequestKind.Clock => new HostReply.Milliseconds(1.7e12),
            HostRequestKind.Random => new HostReply.Number(_random.Next()),
            _ => new HostReply.End(),
        };

    public HostResultData ResultOf(HostCallRequest request, UpgradeStep step) => HostResultData.None;

    public void MergeSchedules(Func<MissingSchedule, bool> isInSource, ReportBuilder report) { }

    public IEnumerable<HeldCall> ListHeldCalls() => Held;

    private UpgradeResult Try(string source, bool prune)
    {
        byte[] before = Snapshot.Take(Machine);
        UpgradeResult result = Upgrader.Run(
            new UpgradeRequest(Machine, Compile(source, Files, Host), this)
            {
                OldVersionNumber = _version,
                Fuel = 3_000_000,
                Prune = prune,
            }
        );
        Assert.Equal(before, Snapshot.Take(Machine));
        return result;
    }

    private void Run()
    {
        List<VmEffect> effects = [];
        while (!Machine.State.Ended && Machine.PendingRequest is not { Kind: HostRequestKind.Line })
        {
            if (Machine.PendingRequest is { } request)
                Machine.Reply(Read(request, UpgradeStep.TopLevel));
            Interpreter.Instance.Run(Machine, 1_000_000, effects);
        }
        foreach (VmEffect.Print print in effects.OfType<VmEffect.Print>())
            _output.Append(print.Text);
    }
}
