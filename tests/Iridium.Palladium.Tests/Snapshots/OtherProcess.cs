using System.Diagnostics;
using Iridium.Palladium.Library;
using Iridium.Palladium.Tests.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Tests.Snapshots;

/// <summary>
/// This assembly, started as a program. It receives only images and snapshots, so it exposes any state in static fields, addresses or .NET hash
/// codes.
/// </summary>
public sealed class OtherProcess : IDisposable
{
    private readonly Process _process;
    private readonly BinaryWriter _to;
    private readonly BinaryReader _from;
    private byte[]? _image;

    public OtherProcess()
    {
        string dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        _process = Process.Start(new ProcessStartInfo(dotnet, [typeof(OtherProcess).Assembly.Location])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true,
        })!;
        _to = new BinaryWriter(new BufferedStream(_process.StandardInput.BaseStream));
        _from = new BinaryReader(new BufferedStream(_process.StandardOutput.BaseStream));
    }

    /// <summary>Runs one instruction, and replies if it makes a host request.</summary>
    /// <returns>Its output, and the snapshot after it.</returns>
    public static (string Printed, byte[] Snapshot) Step(Machine machine)
    {
        List<VmEffect> effects = [];
        if (machine.PendingRequest is { } request) machine.Reply(ScriptRunner.ReplyTo(request, 1));
        Interpreter.Step(machine, 1, effects);
        string printed = string.Concat(from print in effects.OfType<VmEffect.Print>() where !print.IsError select print.Text);
        return (printed, Snapshot.Take(machine));
    }

    /// <summary>Runs one instruction in the other process, on a newly restored machine.</summary>
    public (string Printed, byte[] Snapshot) Step(byte[] image, byte[] snapshot)
    {
        Write(_to, image == _image ? [] : image);
        _image = image;
        Write(_to, snapshot);
        _to.Flush();
        return (_from.ReadString(), Read(_from));
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }

    private static void Main(string[] arguments)
    {
        if (arguments is ["sweep", var part, var parts, .. var margin])
        {
            Sweep.NativeSweepTests.SweepFully(int.Parse(part), int.Parse(parts), margin is [var given] ? int.Parse(given) : 1);
            return;
        }
        if (arguments is ["growth"])
        {
            Console.WriteLine(Hostile.HostGrowthTests.MeasureGrowth());
            return;
        }
        using var from = new BinaryReader(new BufferedStream(Console.OpenStandardInput()));
        using var to = new BinaryWriter(new BufferedStream(Console.OpenStandardOutput()));
        for (VerifiedImage? image = null; ; to.Flush())
        {
            if (Read(from) is { Length: > 0 } next) image = Verifier.Verify(next, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image;
            RestoreResult restored = Snapshot.Restore(Read(from), image!);
            (string printed, byte[] snapshot) = restored.Succeeded ? Step(restored.Machine) : (restored.ToText(), []);
            to.Write(printed);
            Write(to, snapshot);
        }
    }

    private static byte[] Read(BinaryReader from) => from.ReadBytes(from.ReadInt32());

    private static void Write(BinaryWriter to, byte[] bytes)
    {
        to.Write(bytes.Length);
        to.Write(bytes);
    }
}
