using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Execution;

/// <summary>The results of requests that live programs, upgrades, retries and tests have in common.</summary>
internal static class HostResults
{
    /// <summary>Returns the result of <c>info()</c>.</summary>
    public static HostResultData OfInfo(string tenant, string deployment, string? key, int version) =>
        HostResultData.OfObject(
            new Dictionary<string, object?>
            {
                ["tenant"] = tenant,
                ["deployment"] = deployment,
                ["key"] = key,
                ["version"] = version,
            }
        );

    /// <summary>Serves a request. An argument that it rejects becomes a <c>ValueError</c> in the program.</summary>
    public static HostResultData Serve(Func<HostResultData> request)
    {
        try
        {
            return request();
        }
        catch (ArgumentException invalid)
        {
            return HostResultData.Error("ValueError", invalid.Message);
        }
    }

    /// <summary>Translates another program's response to what the calling program sees.</summary>
    public static HostResultData OfResponse(IResponse response, string callee) =>
        response switch
        {
            Returned returned => new HostResultData(returned.Value, "", "")
            {
                HasAbsorbedCancellation = returned.HasAbsorbedCancellation,
            },
            Failed { Kind: FailureKind.Raised, Type: CallResult.Cancelled } => HostResultData.Cancelled,
            Failed { Kind: FailureKind.Raised } raised => HostResultData.Error(raised.Type, WithoutClass(raised)) with
            {
                Exception = raised.Exception,
                Origin = callee,
                HasAbsorbedCancellation = raised.HasAbsorbedCancellation,
            },
            Failed { Kind: FailureKind.MissingFunction } missing => HostResultData.Error(
                "AttributeError",
                missing.Message
            ),
            Failed failure => HostResultData.Error(
                failure.Kind is FailureKind.NotFound or FailureKind.Ended ? "Ended" : "RuntimeError",
                failure.Message
            ) with
            {
                // A call that may have run in a deleted program gets neither; see Failed.Deleted.
                WasRefused = failure.Kind is FailureKind.NotFound or FailureKind.Quota,
            },
            _ => HostResultData.None,
        };

    private static string WithoutClass(Failed raised)
    {
        // A class that a program defines is qualified by its module.
        string[] parts = raised.Message.Split(": ", 2);
        bool isClass = parts[0] == raised.Type || parts[0].EndsWith($".{raised.Type}", StringComparison.Ordinal);
        return isClass ? parts.ElementAtOrDefault(1) ?? "" : raised.Message;
    }
}
