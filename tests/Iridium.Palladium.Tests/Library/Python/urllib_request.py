import http
from http import HTTPMethod, HTTPStatus
from io import BytesIO
from urllib.error import HTTPError, URLError
from urllib.request import Request, urlopen

for status in HTTPStatus:
    print(repr(status), status, status.phrase, status.is_success, status.is_client_error, status.is_server_error)
print(http.HTTPStatus(422) is HTTPStatus.UNPROCESSABLE_ENTITY, HTTPStatus.OK == 200, len(HTTPStatus.__members__))
print(list(HTTPMethod), HTTPMethod.GET, HTTPMethod("PUT") == "PUT")

request = Request("https://a.example:8443/b?c=1#d", headers={"X-API-KEY": "k"})
print(request.type, request.host, request.selector, request.fragment, request.origin_req_host, request.get_full_url())
request.add_unredirected_header("accept", "*/*")
print(request.get_method(), request.header_items(), request.has_header("X-api-key"), request.get_header("X-API-KEY"))
request.data = b""
print(request.get_method(), Request("http://a", method="PUT").get_method())

error = HTTPError("http://a", 404, "Not Found", {"a": "b"}, BytesIO(b"gone"))
print(error, repr(error), error.status, error.reason, error.headers, error.geturl(), error.read(), isinstance(error, OSError))
for arguments in ["a.example"], ["gopher://a"], ["http://a.invalid", "text"]:
    try:
        urlopen(*arguments)
    except (URLError, ValueError, TypeError) as error:
        print(type(error).__name__, error)
