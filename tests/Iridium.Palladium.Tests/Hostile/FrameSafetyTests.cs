using Iridium.Vm.Execution;
using Iridium.Vm.Values;
using static Iridium.Palladium.Tests.Hostile.Scripts;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// The engines do not check the bounds of registers, so code must never run on the frame of another function.
/// </summary>
public sealed class FrameSafetyTests
{
    [Fact]
    public void An_exception_in_a_fast_path_reaches_no_handler()
    {
        PythonMachine machine = Start(
            """
            import time
            class A: x = 1
            def read(): return A.x
            while True:
                try:
                    time.time()
                    read()
                except SystemError: break
            """
        );
        for (int round = 0; round < 3; round++)
            RunToRequest();
        // This stands for any bug: the cache of `A.x` now refers to an entry that does not exist.
        ((ClassObject)machine.Values.FindVariable("A").Ref!).Attributes!.Clear();

        Assert.Contains(
            "fast path",
            Assert.Throws<HostFailureException>(RunToRequest).Message,
            StringComparison.Ordinal
        );

        void RunToRequest()
        {
            Assert.Equal(Stop.Waiting, Interpreter.Instance.Run(machine, 100_000, []).Stop);
            machine.Reply(Library.ScriptRunner.ReplyTo(machine.PendingRequest!.Value, 1));
        }
    }

    [Fact]
    public void Every_member_of_object_can_be_cached_for_every_kind_of_value()
    {
        IEnumerable<string> uses = StandardLibrary
            .Instance.Members[Classes.Object]
            .Keys.SelectMany(name => (string[])[$"lambda x: x.{name}", $"lambda x: x.{name}(x, x, x, x)"]);
        PythonMachine machine = Start(
            $$"""
            for use in [{{string.Join(", ", uses)}}]:
                for value in ['', b'', 1, 2**70, 0.5, True, None, (), [], {}, set(), range(1), object(), int, len, use, ValueError()] * 2:
                    for attempt in 1, 2:
                        try: use(value)
                        except (TypeError, AttributeError): pass
            """
        );
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
    }

    [Fact]
    public void The_host_can_call_the_close_method_of_a_generator()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                def numbers(): yield 1
                started = numbers()
                next(started)
                stop = started.close
                def rest(): return list(started)
                """
            )
            .Start();
        Assert.Null(program.Call<object?>("stop"));
        Assert.Empty(program.Call<int[]>("rest"));
    }

    [Fact]
    public void The_variables_of_the_library_cannot_be_read_through_a_callback() =>
        Assert.Equal(
            Stop.Halted,
            Interpreter.Instance.Run(Start("assert not next(iter(locals, None))"), 100_000, []).Stop
        );

    [Fact]
    [Trait("Category", "Long")]
    public void An_exit_whose_message_exits_again_pays_for_its_tracebacks() =>
        Assert.IsAssignableFrom<PythonException>(
            Record.Exception(() =>
                PythonScript
                    .Compile(
                        """
                        import types
                        class A: pass
                        a = A()
                        A.__str__ = types.MethodType(exit, a)
                        exit(a)
                        """
                    )
                    .Start()
            )
        );
}
