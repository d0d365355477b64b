using System.Diagnostics;
using Iridium.Palladium.Tests.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Snapshots;

/// <summary>
/// This assembly, started as a program. It receives only images and snapshots, so it exposes any state in static
/// fields, addresses or .NET hash codes.
/// </summary>
public sealed class OtherProcess : IDisposable
{
    private readonly Process _process;
    private readonly BinaryWriter _to;
    private readonly BinaryReader _from;
    private byte[]? _image;

    public OtherProcess()
    {
        ProcessStartInfo start = StartInfo();
        start.RedirectStandardInput = true;
        _process = Process.Start(start)!;
        _to = new BinaryWriter(new BufferedStream(_process.StandardInput.BaseStream));
        _from = new BinaryReader(new BufferedStream(_process.StandardOutput.BaseStream));
    }

    /// <summary>Describes a run of this assembly whose standard output is redirected.</summary>
    public static ProcessStartInfo StartInfo(params string[] arguments) =>
        new(
            Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet",
            [typeof(OtherProcess).Assembly.Location, .. arguments]
        )
        {
            RedirectStandardOutput = true,
        };

    /// <summary>
    /// Runs a sweep in a process of its own: code that .NET has not optimized yet, and other tests' garbage, would
    /// distort the times.
    /// </summary>
    /// <param name="log">Receives the sweep's statistics.</param>
    /// <param name="arguments">The sweep's command line.</param>
    /// <returns>The problems that it has found, or an empty string.</returns>
    public static async Task<string> SweepAsync(Action<string> log, params string[] arguments)
    {
        ProcessStartInfo start = StartInfo(arguments);
        (
            start.RedirectStandardError,
            start.Environment["DOTNET_TieredCompilation"],
            start.Environment["DOTNET_GCRetainVM"]
        ) = (true, "0", "1");
        using Process process = Process.Start(start)!;
        // A function that never charges may also never end. On a busy machine, a sweep gets a tenth of a processor.
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(60));
        using CancellationTokenRegistration kill = deadline.Token.Register(process.Kill);
        string[] texts = await Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(),
            process.StandardError.ReadToEndAsync()
        );
        await process.WaitForExitAsync();
        log(texts[1]);
        return process.ExitCode == 0 ? texts[0] : $"{texts[0]}The sweep ended with code {process.ExitCode}: {texts[1]}";
    }

    /// <summary>Runs one instruction, and replies if it makes a host request.</summary>
    /// <returns>Its output, and the snapshot after it.</returns>
    internal static (string Printed, byte[] Snapshot) Step(PythonMachine machine)
    {
        List<VmEffect> effects = [];
        if (machine.PendingRequest is { } request)
            machine.Reply(ScriptRunner.ReplyTo(request, 1));
        Interpreter.Step(machine, 1, effects);
        string printed = string.Concat(
            from print in effects.OfType<VmEffect.Print>()
            where !print.IsError
            select print.Text
        );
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
            Sweep.NativeSweepTests.SweepFully(
                int.Parse(part),
                int.Parse(parts),
                margin is [var given] ? int.Parse(given) : 1
            );
            return;
        }
        if (arguments is ["mutate", var first, var count, .. var factor])
        {
            Sweep.MutationSweepTests.Sweep(
                int.Parse(first),
                int.Parse(count),
                factor is [var given] ? int.Parse(given) : 1
            );
            return;
        }
        if (arguments is ["frames", var seed, var seeds])
        {
            Engines.FrameFuzzTests.Fuzz(int.Parse(seed), int.Parse(seeds));
            return;
        }
        using var from = new BinaryReader(new BufferedStream(Console.OpenStandardInput()));
        using var to = new BinaryWriter(new BufferedStream(Console.OpenStandardOutput()));
        for (VerifiedImage? image = null; ; to.Flush())
        {
            if (Read(from) is { Length: > 0 } next)
                image = Verifier.Verify(next, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image;
            RestoreResult restored = Snapshot.Restore(Read(from), image!);
            (string printed, byte[] snapshot) = restored.Succeeded
                ? Step((PythonMachine)restored.Machine)
                : (restored.ToText(), []);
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
