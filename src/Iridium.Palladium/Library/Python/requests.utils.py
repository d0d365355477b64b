from urllib.parse import quote, unquote, urlparse, urlunparse

from _http_formats import links as parse_header_links
from requests.cookies import cookiejar_from_dict
from requests.models import _normalized as requote_uri
from requests.sessions import default_headers


def default_user_agent(): return default_headers()["User-Agent"]
def dict_from_cookiejar(cj): return cj.get_dict()
def add_dict_to_cookiejar(cj, cookie_dict): return cookiejar_from_dict(cookie_dict, cj)
