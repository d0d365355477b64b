"""Writes client-members.txt, which is to the HTTP clients what cpython-members.txt is to the standard library.

Run it in this folder, with the releases that the clients name in __version__.
"""
import httpx, requests, urllib3

SAMPLES = """httpx.AsyncClient() httpx.Client() httpx.Cookies() httpx.Headers() httpx.QueryParams() httpx.Request("GET","/")
    httpx.Response(200) httpx.Timeout(1) httpx.URL() requests.Request() requests.Response()
    requests.Session() requests.adapters.HTTPAdapter() urllib3.HTTPHeaderDict() urllib3.HTTPResponse()
    urllib3.PoolManager() urllib3.Retry() urllib3.Timeout() urllib3.util.Retry() urllib3.util.retry.Retry()"""

with open("client-members.txt", "w") as file:
    for sample in [*SAMPLES.split(), 'requests.Request("GET","http://a").prepare()']:
        owner = "requests.PreparedRequest" if "prepare" in sample else sample.partition("(")[0]
        print(owner, "|", sample, "|", *[name for name in dir(eval(sample)) if name[0] != "_"], file=file)
