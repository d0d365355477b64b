using Iridium.Palladium;

namespace Iridium.Actors.Client;

/// <summary>Translates the protocol's failures to the public exceptions.</summary>
internal static class Responses
{
    public static IResponse ThrowIfFailed(this IResponse response) =>
        response is Failed failure ? throw failure.ToException() : response;

    public static Exception ToException(this Failed failure) =>
        failure.Kind switch
        {
            FailureKind.Raised => new UncaughtException(failure.Type, failure.Message, failure.Traceback)
            {
                ReadAttributes = Palladium.Exchange.ExceptionReader.AttributesOf,
                Serialized = failure.Exception,
            },
            FailureKind.Limit => new LimitException(failure.Type, failure.Message) { Traceback = failure.Traceback },
            FailureKind.MissingFunction => new MissingFunctionException(failure.Type, failure.Message),
            FailureKind.Ended => new ProgramEndedException(failure.Message),
            FailureKind.NotFound => new ProgramNotFoundException(failure.Message),
            FailureKind.Faulted => new ProgramFaultedException(failure.Message),
            FailureKind.Suspended => new ProgramSuspendedException(failure.Message),
            FailureKind.IdempotencyConflict => new IdempotencyKeyConflictException(failure.Message),
            FailureKind.CallNotFound => new CallNotFoundException(failure.Message),
            FailureKind.Quota => new QuotaExceededException(nameof(TenantLimits.MaxStoredBytes), failure.Message),
            FailureKind.NodeUnavailable => new NodeUnavailableException(failure.Message),
            FailureKind.StoreUnavailable => new StoreUnavailableException(failure.Message),
            FailureKind.InvalidArguments => new ArgumentMismatchException(failure.Message),
            FailureKind.TooLarge => new PayloadTooLargeException(failure.Message),
            _ => new ProgramRejectedException(failure.Message),
        };
}
