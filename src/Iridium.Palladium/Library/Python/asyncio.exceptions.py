from _loop import CancelledError, InvalidStateError

TimeoutError = TimeoutError
