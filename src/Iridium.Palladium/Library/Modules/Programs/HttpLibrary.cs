namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>The module <c>iridium.http</c>, which <c>iridium.http.py</c> implements.</summary>
internal static class HttpLibrary
{
    public const string Name = "iridium.http";

    /// <summary>The one host function that the module calls. Every node has it.</summary>
    public const string SendFunction = "_http.send";

    public const string NoNode =
        "HTTP requests need a node. Deploy the script, or give `iridium run` a --config with "
        + "iridium.modules.http.allowed-hosts. In a test, call http.fake(handler) in the program that sends them";

    /// <summary>For editors, and the source of docs/reference/iridium-module.md.</summary>
    public const string Stub = """"
        import builtins
        from collections.abc import Callable, Mapping
        from datetime import timedelta
        from typing import Any, TypedDict, Unpack

        from . import HostError

        _Options = TypedDict("_Options", {
            "content": bytes | str | None, "headers": Mapping[str, str | None] | None, "auth": tuple[str, str] | None,
            "secret": str | list[str] | None, "timeout": float | timedelta | tuple[float, float] | None,
            "allow_redirects": bool, "follow_redirects": bool, "retries": int, "idempotent": bool}, total=False)

        def request(method: str, url: str, *, params: Any = None, data: Any = None, json: Any = None,
                    **options: Unpack[_Options]) -> Response:
            """Sends a request, and returns its response, whatever the status code. It blocks, except in `await call()`.

            `params` is added to the URL's query. The body is `json`, a form (`data` as a dict or pairs), or bytes or
            text (`data` or `content`). The other options are `headers`, `auth` (a user and a password), `secret` (the
            name of one of the tenant's secrets, or a list of names), `timeout` (seconds for the request, and for each
            redirect), and `allow_redirects` or `follow_redirects`. `retries` is how often the request is repeated after
            a connection error, a timeout, 429 or 5xx. POST and PATCH are repeated only after 429 or if nothing was
            sent, unless `idempotent` is true. A request that the grants or a secret do not allow raises
            `PermissionError`.
            """
        def get(url: str, params: Any = None, **options: Unpack[_Options]) -> Response:
            """Sends a GET request."""
        def head(url: str, *, params: Any = None, **options: Unpack[_Options]) -> Response:
            """Sends a HEAD request."""
        def options(url: str, *, params: Any = None, **options: Unpack[_Options]) -> Response:
            """Sends an OPTIONS request."""
        def post(url: str, data: Any = None, json: Any = None, *, params: Any = None,
                 **options: Unpack[_Options]) -> Response:
            """Sends a POST request."""
        def put(url: str, data: Any = None, *, json: Any = None, params: Any = None,
                **options: Unpack[_Options]) -> Response:
            """Sends a PUT request."""
        def patch(url: str, data: Any = None, *, json: Any = None, params: Any = None,
                  **options: Unpack[_Options]) -> Response:
            """Sends a PATCH request."""
        def delete(url: str, *, data: Any = None, json: Any = None, params: Any = None,
                   **options: Unpack[_Options]) -> Response:
            """Sends a DELETE request."""
        def fake(handler: Callable[[Request], Response] | None, /) -> None:
            """Gives this program's requests to `handler` instead of sending them, for tests. `None` ends that."""

        class Response:
            """A whole response. `url` is the one after redirects. The keys of `headers` match in any case."""
            status_code: int
            reason: str
            url: str
            headers: dict[str, str]
            content: bytes
            text: str
            encoding: str
            ok: bool
            is_success: bool
            def __init__(self, status_code: int = 200, *, headers: Mapping[str, str] | None = None, json: Any = None,
                         content: bytes | None = None, text: str | None = None, reason: str = "") -> None:
                """Creates a response for `fake`."""
            def json(self, **options: Any) -> Any:
                """Parses the body with `json.loads`, which gets the options."""
            def raise_for_status(self) -> Response:
                """Raises `HTTPError` if the status code is 400 or more. Otherwise it returns the response."""

        class Request:
            """What the handler of `fake` receives. `url` includes the `params`."""
            method: str
            url: str
            headers: dict[str, str]
            content: bytes
            text: str
            secret: str | list[str] | None
            timeout: float | None
            def json(self, **options: Any) -> Any:
                """Parses the body with `json.loads`, which gets the options."""

        class RequestException(HostError, OSError):
            """A request has failed. The server may have acted on it."""
        class ConnectionError(RequestException, builtins.ConnectionError):
            """The host was not found, the connection or TLS has failed, or the response was not valid."""
        class Timeout(RequestException, TimeoutError):
            """The whole response did not arrive in time."""
        class HTTPError(RequestException):
            """The exception of `raise_for_status()`."""
            response: Response

        """";
}
