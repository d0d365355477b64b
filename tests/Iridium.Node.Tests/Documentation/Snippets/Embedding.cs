using Iridium.Palladium;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>Snippets about the packages that need no actor system. The compiler checks them.</summary>
internal static class Embedding
{
    public static List<string> CheckOrder()
    {
        // begin-snippet: sandbox
        PythonScript script = PythonScript.Compile(
            """
            def problems(order):
                if order.country not in ("DE", "FR"):
                    return [f"we do not deliver to {order.country}"]
                return []
            """,
            "rules.py"
        );
        foreach (var error in script.Errors)
            Console.WriteLine(error); // all errors: line, column, message, hint

        PythonProgram rules = script.Start(new Limits { Memory = 64 << 20, Fuel = 10_000_000 });
        List<string> found = rules.Call<List<string>>("problems", new { Country = "CH", Total = 19.90 });
        // end-snippet
        return found;
    }

    public static void UseShape(Action<string> block)
    {
        // begin-snippet: sandbox-shape
        var host = new HostFunctions().Add("block", (string customer) => block(customer));
        var shape = new ProgramShape { Entry = "rule(event)", Prelude = "from host import block" };
        PythonScript script = PythonScript.Compile(
            "if event.total > 100: block(event.customer)",
            host: host,
            shape: shape
        );
        // end-snippet
    }

    public static void Assemble(string source, IEngine engine)
    {
        // begin-snippet: assemble
        AssemblyResult assembled = Assembler.Assemble(source, "demo.iasm"); // assembled.ErrorText() if not Succeeded
        VerificationResult verified = Verifier.Verify(assembled.Image!); // verified.Error?.Message if not Accepted
        var machine = new AssemblyMachine(verified.Image!, Iridium.Vm.Isa.Limits.Default);
        var effects = new List<VmEffect>();
        RunResult result = engine.Run(machine, machine.Limits.SliceFuel, effects);
        // end-snippet
    }
}
