using System.Text;
using Iridium.Palladium;
using Iridium.Vm.Execution;

namespace Iridium.Benchmarks.Palladium;

/// <summary>A script whose functions are timed through the embedding API, with the default memory limit.</summary>
internal sealed class LoadedScript
{
    private readonly StringBuilder _output = new();
    private readonly PythonProgram _program;
    private readonly BenchmarkClock _clock;

    public LoadedScript(string source, IEngine engine, BenchmarkClock clock)
    {
        _clock = clock;
        _program = PythonScript
            .Compile(source, "workload.py")
            .Start(
                new Limits { Fuel = long.MaxValue, Time = TimeSpan.FromHours(1) },
                new PythonHost { Output = text => _output.Append(text), Engine = engine }
            );
    }

    public Timed Call(string function, params object?[] arguments)
    {
        _output.Clear();
        double start = _clock.Now();
        _program.Call(function, arguments);
        return new Timed(_clock.Now() - start, _output.ToString());
    }
}
