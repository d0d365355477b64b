from iridium.http import _basic
from urllib3.util.retry import Retry
from urllib3.util.timeout import Timeout


def make_headers(keep_alive=None, accept_encoding=None, user_agent=None, basic_auth=None, *, disable_cache=None):
    """The first two have no effect, because the node has the connections."""
    headers = {"user-agent": user_agent, "cache-control": disable_cache and "no-cache",
               "authorization": basic_auth and _basic(*basic_auth.partition(":")[::2], "latin-1")}
    return {name: value for name, value in headers.items() if value}
