# Describes the sandbox, never the host: the results are the same on every node.
import sys


def python_implementation(): return "Palladium"
def python_version_tuple(): return tuple(map(str, sys.version_info[:3]))
def python_version(): return ".".join(python_version_tuple())
def system(): return "Iridium"
def platform(aliased=False, terse=False): return system()
def machine(): return ""
def node(): return ""
def processor(): return ""
def release(): return ""
def version(): return ""
