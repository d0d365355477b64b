# The parts that need no network: exceptions, constants, and the formats of addresses.
from ipaddress import IPv4Address as _IPv4Address, IPv6Address as _IPv6Address

AF_UNSPEC, AF_UNIX, AF_INET, AF_INET6 = 0, 1, 2, 10
SOCK_STREAM, SOCK_DGRAM = 1, 2
error, timeout = OSError, TimeoutError


class gaierror(OSError):
    pass


class herror(OSError):
    pass


def gethostname():
    """The name is the same on every node, because a program can move."""
    return "localhost"


def getfqdn(name=""):
    return name.strip() or gethostname()


def _address_class(family):
    if family not in (AF_INET, AF_INET6):
        raise OSError(97, "Address family not supported by protocol")
    return _IPv4Address if family == AF_INET else _IPv6Address


def inet_pton(af, ip, /):
    kind = _address_class(af)
    try:
        if "%" not in ip:
            return kind(ip).packed
    except ValueError:
        pass
    raise OSError("illegal IP address string passed to inet_pton")


def inet_ntop(af, packed_ip, /):
    kind = _address_class(af)
    if len(packed_ip) != (4 if af == AF_INET else 16):
        raise ValueError("invalid length of packed IP address string")
    return str(kind(bytes(packed_ip)))


def inet_aton(ip_addr, /):
    """Also accepts the short forms of C, in which the last number fills the remaining bytes."""
    try:
        *first, last = [_c_number(part) for part in ip_addr.split(".", 3)]
        return bytes(first) + last.to_bytes(4 - len(first))
    except (ValueError, OverflowError):
        raise OSError("illegal IP address string passed to inet_aton") from None


def _c_number(text):
    if not text.isascii() or not text.isalnum():
        raise ValueError(text)
    return int(text, 16 if text[:2] in ("0x", "0X") else 8 if text[0] == "0" else 10)


def inet_ntoa(packed_ip, /):
    if len(packed_ip) != 4:
        raise OSError("packed IP wrong length")
    return inet_ntop(AF_INET, packed_ip)


def htons(x, /): return int.from_bytes(x.to_bytes(2), "little")
def htonl(x, /): return int.from_bytes(x.to_bytes(4), "little")


ntohs, ntohl = htons, htonl
