using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// What a blocked program wants from the runtime that hosts it among other programs. Arguments of calls are serialized
/// as by <see cref="PythonCalls.Arguments"/>.
/// </summary>
internal abstract record HostCallRequest
{
    /// <summary>A host function. <see cref="HostCalls.CallAsync"/> calls it, in any process.</summary>
    /// <param name="Arguments">
    /// A serialized tuple of the positional arguments' tuple and the keyword arguments' dict.
    /// </param>
    public sealed record HostFunction(string Name, byte[] Arguments) : HostCallRequest
    {
        /// <summary>
        /// Whether a stub has put all arguments in their positions. They are then one tuple, in which an omitted
        /// argument is unbound.
        /// </summary>
        public bool IsArranged { get; init; }

        /// <summary>
        /// The parameters that the calling version was compiled against, as <see cref="Linkage.HostSignatures"/> finds
        /// them. Null if it has no record of them.
        /// </summary>
        public string? Signature { get; init; }

        /// <summary>The serialized object whose method it is; null for a function.</summary>
        public byte[]? Target { get; init; }
    }

    /// <summary>A request that fails the same way on every host.</summary>
    public sealed record Invalid(HostResultData Error) : HostCallRequest;

    public sealed record Sleep(TimeSpan Duration) : HostCallRequest;

    public sealed record Me : HostCallRequest;

    public sealed record Info : HostCallRequest;

    /// <param name="Name">Empty for a generated name.</param>
    /// <param name="Node">Empty for any node.</param>
    public sealed record Start(string Module, string Name, string Node) : HostCallRequest;

    public sealed record Find(string Program) : HostCallRequest;

    public sealed record Call(string Program, string Function, byte[] Arguments) : HostCallRequest;

    /// <param name="Program">Null for the program itself.</param>
    public sealed record Send(string? Program, string Function, byte[] Arguments, TimeSpan Delay) : HostCallRequest
    {
        /// <summary>Whether the program said when, and so gets a timer that it can cancel.</summary>
        public bool ReturnsTimer { get; init; }

        /// <summary>The time of the call in Unix microseconds, in place of the delay.</summary>
        public long? At { get; init; }

        /// <summary>Null unless the call recurs.</summary>
        public ScheduleOptions? Schedule { get; init; }
    }

    public sealed record ListTimers : HostCallRequest;

    /// <param name="Program">The program that set the timer.</param>
    public sealed record CancelTimer(string Program, long Number) : HostCallRequest;

    /// <param name="Program">
    /// Whose function is called when <paramref name="Watched"/> has ended; null for the program itself.
    /// </param>
    public sealed record Watch(string Watched, string? Program, string Function, byte[] Arguments) : HostCallRequest;

    /// <param name="Data">As <see cref="DataWriter"/> has written it.</param>
    public sealed record Publish(string Type, byte[] Data, string? Subject) : HostCallRequest;

    /// <param name="Program">Null for the program itself.</param>
    /// <param name="Lifetime">Null for the default.</param>
    public sealed record Link(string? Program, string Function, byte[] Arguments, TimeSpan? Lifetime, bool IsOnce)
        : HostCallRequest
    {
        /// <summary>The texts of its page, each empty for the default.</summary>
        public (string Title, string Text, string Button) Page { get; init; } = ("", "", "");
    }

    public sealed record End(string Program, bool FreesName = false) : HostCallRequest
    {
        /// <summary>Whether the request completes only when the program has ended.</summary>
        public bool Waits { get; init; } = true;
    }

    /// <summary>Reads a request of the module <c>iridium</c>.</summary>
    /// <param name="function">Its name without <see cref="ProgramsModule.Prefix"/>.</param>
    /// <param name="maxBytes">The limit for the arguments of a call.</param>
    public static HostCallRequest Read(string function, TupleObject given, int maxBytes)
    {
        try
        {
            return function switch
            {
                "me" => new Me(),
                "info" => new Info(),
                "start" => new Start(Text(0), Text(1), Text(2)),
                "find" or "testing.find_link" or "testing.use_link" => new Find(Text(0)),
                "testing.active" or "testing.paused" or "testing.disabled" => new Find(Text(0)),
                "call" => new Call(Text(0), Text(1), Bytes(2)),
                "send" => new Send(given[1].String, Text(2), Bytes(3), Duration(4) ?? TimeSpan.Zero)
                {
                    ReturnsTimer = !given[4].IsNone || !given[5].IsNone,
                    At = given[5].IsInteger ? given[5].Bits : null,
                },
                "schedule" => new Send(given[1].String, Text(2), Bytes(3), TimeSpan.Zero)
                {
                    ReturnsTimer = true,
                    Schedule = new ScheduleOptions(
                        given[4].String,
                        Duration(5) ?? TimeSpan.Zero,
                        Text(6),
                        given[7].String,
                        (Overlap)Math.Clamp(given[8].Bits, 0, (long)Overlap.Allow)
                    ),
                },
                "timers" => new ListTimers(),
                "cancel" => new CancelTimer(Text(0), given[1].Bits),
                "watch" => new Watch(Text(0), given[1].String, Text(2), Bytes(3)),
                "publish" or "testing.ask" or "testing.deliver" or "testing.settings" => new Publish(
                    Text(0),
                    Bytes(1),
                    given[2].String
                ),
                "link" => new Link(given[1].String, Text(2), Bytes(3), Duration(4), given[5].Bits != 0)
                {
                    Page = (Text(6), Text(7), Text(8)),
                },
                "end" => new End(Text(0), given[1].Bits != 0),
                _ => throw new InvalidCastException(),
            };
        }
        catch (ProgramError unsendable)
        {
            return new Invalid(HostResultData.Of(unsendable.Raised));
        }
        // A hand-made image can ask in ways that the compiler never does.
        catch (Exception malformed) when (malformed is InvalidCastException or IndexOutOfRangeException)
        {
            return new Invalid(HostResultData.HostError($"iridium.{function}() was called with invalid arguments"));
        }

        string Text(int index) => given[index].String ?? throw new InvalidCastException();

        TimeSpan? Duration(int index) => given[index].IsFloat ? HostCalls.TimeOf(given[index]) : null;

        byte[] Bytes(int index) => DataWriter.ToBytes(given[index], maxBytes);
    }
}
