using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Library;

/// <summary>Runs a program to its end, and returns its output or the reason why it failed.</summary>
internal static class ScriptRunner
{
    private const int Slices = 20_000;

    /// <param name="source">The program.</param>
    /// <param name="find">Its other modules.</param>
    /// <param name="file">Its name.</param>
    public static string Run(string source, Func<string, PythonModule?>? find = null, string file = "script.py")
    {
        PythonScript script = PythonScript.Compile(source, file, find);
        if (!script.Errors.IsEmpty)
            throw new InvalidScriptException(script.Errors);
        VerificationResult verification = Verifier.Verify(
            script.Image!,
            Vm.Isa.Limits.Default,
            StandardLibrary.Instance
        );
        var machine = new PythonMachine(
            verification.Image ?? throw new InvalidOperationException(verification.Error?.Message)
        );
        var output = new StringBuilder();
        for (int slice = 0; slice < Slices; slice++)
        {
            List<VmEffect> effects = [];
            RunResult result = Interpreter.Instance.Run(machine, Vm.Isa.Limits.Default.SliceFuel, effects);
            foreach (VmEffect.Print print in effects.OfType<VmEffect.Print>())
                if (!print.IsError)
                    output.Append(print.Text);
            if (result.Stop == Stop.Waiting)
                machine.Reply(ReplyTo(machine.PendingRequest!.Value, slice));
            if (result.Stop is Stop.OutOfFuel or Stop.Waiting)
                continue;
            return machine.Values.Exceptions.Uncaught is { } error
                ? $"{output}uncaught {error.Class.Name}\n"
                : output.ToString();
        }
        return $"{output}It does not end.";
    }

    /// <summary>The clock is fixed at a time in November 2023.</summary>
    public static HostReply ReplyTo(HostRequest request, int slice) =>
        request.Kind switch
        {
            HostRequestKind.Argument when request.Index == 0 => new HostReply.Text("program.py"),
            HostRequestKind.Clock => new HostReply.Milliseconds(1_700_000_000_000),
            HostRequestKind.Random => new HostReply.Number(slice * 31_415_927),
            // A sleep, which completes at once.
            HostRequestKind.Function => new FunctionReply.Result(Vm.Values.Value.None),
            _ => new HostReply.End(),
        };
}
