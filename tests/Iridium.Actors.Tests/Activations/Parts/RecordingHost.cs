using System.Reflection;

namespace Iridium.Actors.Tests.Activations.Parts;

/// <summary>A host that records its effects, and answers each question with what the test has set.</summary>
public class RecordingHost : DispatchProxy
{
    private readonly List<(string Name, object?[] Arguments)> _calls = [];

    /// <summary>The answers, by the name of the property or method.</summary>
    public Dictionary<string, object?> Answers { get; } =
        new()
        {
            ["Now"] = DateTimeOffset.UnixEpoch,
            ["Milliseconds"] = 0L,
            ["Generation"] = 1L,
            ["LatestDeletion"] = null,
            ["HasLease"] = true,
            ["HasCallsInFlight"] = false,
            ["IsInHostFunction"] = false,
            ["RunningCalls"] = Array.Empty<long>(),
            ["HasRoomToRun"] = true,
            ["TakeSeat"] = true,
            ["FindLimit"] = null,
            ["FindOverrun"] = null,
        };

    /// <summary>Returns one argument of each call of a method so far.</summary>
    public T[] Calls<T>(string name, int argument = 0) =>
        [.. _calls.Where(call => call.Name == name).Select(call => (T)call.Arguments[argument]!)];

    public int Count(string name) => _calls.Count(call => call.Name == name);

    public void Advance(TimeSpan time)
    {
        Answers["Now"] = (DateTimeOffset)Answers["Now"]! + time;
        Answers["Milliseconds"] = (long)Answers["Milliseconds"]! + (long)time.TotalMilliseconds;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        string name = targetMethod!.Name.Replace("get_", "", StringComparison.Ordinal);
        _calls.Add((name, args!));
        return targetMethod.ReturnType == typeof(void) ? null : Answers[name];
    }
}
