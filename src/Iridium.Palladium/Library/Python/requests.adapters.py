from iridium.http import _NO_TIMEOUT, _reject_connection_options, _seconds, _send, _Sender
from requests.models import Response as _Response
from urllib3.util.retry import Retry


class BaseAdapter:
    def close(self): pass


class HTTPAdapter(BaseAdapter):
    def __init__(self, pool_connections=10, pool_maxsize=10, max_retries=0, pool_block=False):
        _reject_connection_options(None, init_poolmanager=hasattr(self, "init_poolmanager"))
        self.max_retries = max_retries

    @_Sender
    def send(self, request, stream=False, timeout=None, verify=True, cert=None, proxies=None):
        _reject_connection_options(verify, cert=cert, proxies=proxies)
        connect, read = timeout if isinstance(timeout, tuple) else (timeout, timeout)
        # A redirect can lead to another adapter, which must not find this one's retries in the request.
        sent = request._copy()
        sent.timeout = _seconds(read) or _NO_TIMEOUT
        sent._connect_timeout = _seconds(connect)
        if sent.retries is None and self.max_retries:
            from urllib3.util.retry import Retry as Rules
            sent.retries = Rules.from_int(self.max_retries)
        response = yield from _send(sent, _Response())
        response.request = request
        if getattr(sent.retries, "raise_on_status", False) and sent.retries._rejects(sent, response):
            from requests.exceptions import RetryError
            message = f"Max retries exceeded with url: {request.path_url} (too many {response.status_code} error responses)"
            raise response._blame(RetryError(message, request=request))
        return response
