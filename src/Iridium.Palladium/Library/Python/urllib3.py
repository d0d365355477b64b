# The API of the package urllib3, on top of iridium.http. HttpClientsTests compares it with the original.
from iridium.http import _run, _Sender
from urllib3.poolmanager import _VERSION as __version__, PoolManager
from urllib3.response import BaseHTTPResponse, HTTPHeaderDict, HTTPResponse
from urllib3.util import Retry, Timeout, make_headers


@_Sender
def request(method, url, *, timeout=3, **options):
    return _run(PoolManager().request, method, url, timeout=timeout, **options)


def disable_warnings(category=None):
    """There are none to disable."""
