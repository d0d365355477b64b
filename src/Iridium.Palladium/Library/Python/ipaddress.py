# An address is a number, and a network is its first address and a prefix length. IPv4 and IPv6 differ only in their
# notation.
from functools import cache, total_ordering

IPV4LENGTH = 32
IPV6LENGTH = 128

# The IANA special-purpose address registries.
_BLOCKS = {
    4: {
        "private": "0.0.0.0/8 10.0.0.0/8 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 192.0.2.0/24 192.168.0.0/16 "
                   "198.18.0.0/15 198.51.100.0/24 203.0.113.0/24 240.0.0.0/4",
        "public": "192.0.0.9 192.0.0.10", "shared": "100.64.0.0/10", "loopback": "127.0.0.0/8", "link": "169.254.0.0/16",
        "multicast": "224.0.0.0/4", "reserved": "240.0.0.0/4", "unspecified": "0.0.0.0",
    },
    6: {
        "private": "::1 :: ::ffff:0:0/96 64:ff9b:1::/48 100::/64 2001::/23 2001:db8::/32 2002::/16 fc00::/7 fe80::/10",
        "public": "2001:1::1 2001:1::2 2001:3::/32 2001:4:112::/48 2001:20::/27", "shared": "", "loopback": "::1",
        "link": "fe80::/10", "site": "fec0::/10", "multicast": "ff00::/8", "unspecified": "::",
        "reserved": "::/3 4000::/2 8000::/2 c000::/3 e000::/4 f000::/5 f800::/6 fe00::/9",
    },
}


class AddressValueError(ValueError):
    pass


class NetmaskValueError(ValueError):
    pass


@cache
def _blocks(version, purpose):
    return [ip_network(text)._span for text in _BLOCKS[version][purpose].split()]


@total_ordering
class _Span:
    """The base of addresses and networks. `_span` is the first and last number, and `_key()` defines the order."""

    def _is(self, purpose):
        first, last = self._span
        return any([low <= first and last <= high for low, high in _blocks(self.version, purpose)])

    is_private = property(lambda self: self._is("private") and not self._is("public"))
    is_global = property(lambda self: not self._is("shared") and not self.is_private)
    is_loopback = property(lambda self: self._is("loopback"))
    is_link_local = property(lambda self: self._is("link"))
    is_multicast = property(lambda self: self._is("multicast"))
    is_reserved = property(lambda self: self._is("reserved"))
    is_unspecified = property(lambda self: self._is("unspecified"))
    compressed = property(str)

    def __repr__(self): return f"{type(self).__name__}({str(self)!r})"
    def __hash__(self): return hash(self._key())
    def _is_like(self, other): return isinstance(other, _Network if isinstance(self, _Network) else _Address)

    def __eq__(self, other):
        return self.version == other.version and self._key() == other._key() if self._is_like(other) else NotImplemented

    def __lt__(self, other):
        if not self._is_like(other):
            return NotImplemented
        _check_versions(self, other)
        return self._key() < other._key()


def _check_versions(one, other):
    if one.version != other.version:
        raise TypeError(f"{one} and {other} are not of the same version")


class _Version4:
    version = 4
    max_prefixlen = 32
    exploded = property(str)


class _Version6:
    version = 6
    max_prefixlen = 128
    is_site_local = property(lambda self: self._is("site"))

    @property
    def exploded(self):
        _, slash, prefix = str(self).partition("/")
        first = IPv6Address(self._span[0])
        text = first.packed.hex(":", 2)
        return (text[:30] + str(first.ipv4_mapped) if first.ipv4_mapped else text) + slash + prefix


class _Address(_Span):
    _scope = ""

    def __init__(self, address):
        bits = self.max_prefixlen
        wrong = None
        if isinstance(address, int):
            self._ip = address
            if not 0 <= address < 1 << bits:
                wrong = "< 0" if address < 0 else f">= 2**{bits}"
        elif isinstance(address, bytes):
            self._ip = int.from_bytes(address)
            if len(address) != bits // 8:
                wrong = f"len {len(address)} != {bits // 8}"
        elif "/" in (text := str(address)):
            raise AddressValueError(f"Unexpected '/' in {address!r}")
        elif not text:
            raise AddressValueError("Address cannot be empty")
        else:
            self._ip = self._read(text)
        if wrong:
            raise AddressValueError(f"{address!r} ({wrong}) is not permitted as an IPv{self.version} address")

    _span = property(lambda self: (self._ip, self._ip))
    packed = property(lambda self: self._ip.to_bytes(self.max_prefixlen // 8))

    def _key(self): return 0, self._ip, self._scope
    def __int__(self): return self._ip
    def __add__(self, other): return type(self)(self._ip + other) if isinstance(other, int) else NotImplemented
    def __sub__(self, other): return type(self)(self._ip - other) if isinstance(other, int) else NotImplemented

    def __format__(self, spec):
        if spec[-1:] in "s":
            return format(str(self), spec)
        options, kind = spec[:-1], spec[-1].replace("n", "b" if self.version == 4 else "x")
        if options not in ("", "#", "_", "#_") or kind not in "bxX":
            return super().__format__(spec)
        digits = self.max_prefixlen // (1 if kind == "b" else 4)
        width = digits + ("_" in options) * (digits // 4 - 1) + ("#" in options) * 2
        return format(self._ip, f"{options.rstrip('_')}0{width}{options.lstrip('#')}{kind}")


def _octet(text):
    if not text:
        raise ValueError("Empty octet not permitted")
    if text.strip("0123456789"):
        raise ValueError(f"Only decimal digits permitted in {text!r}")
    if len(text) > 3:
        raise ValueError(f"At most 3 characters permitted in {text!r}")
    if text[0] == "0" and len(text) > 1:
        raise ValueError(f"Leading zeros are not permitted in {text!r}")
    if int(text) > 255:
        raise ValueError(f"Octet {text} (> 255) not permitted")
    return int(text)


class IPv4Address(_Version4, _Address):
    def _read(self, text):
        try:
            if text.count(".") != 3:
                raise ValueError("Expected 4 octets")
            return int.from_bytes(bytes([_octet(part) for part in text.split(".")]))
        except ValueError as error:
            raise AddressValueError(f"{error} in {text!r}") from None

    def __str__(self): return "%d.%d.%d.%d" % tuple(self.packed)

    reverse_pointer = property(lambda self: "%d.%d.%d.%d.in-addr.arpa" % tuple(self.packed[::-1]))
    ipv6_mapped = property(lambda self: IPv6Address(0xFFFF << 32 | self._ip))


def _groups(text):
    """Returns the eight groups of an IPv6 address, expanding `::`."""
    if text.count(":") < 2:
        raise ValueError("At least 3 parts expected")
    start, _, last = text.rpartition(":")
    if "." in last:
        text = f"{start}:{IPv4Address(last).packed.hex(':', 2)}"
    if text.count(":") > 8:
        raise ValueError("At most 8 colons permitted")
    before, gap, behind = text.partition("::")
    if "::" in ":" + behind:
        raise ValueError("At most one '::' permitted")
    if not gap and text.count(":") != 7:
        raise ValueError("Exactly 8 parts expected without '::'")
    if before.startswith(":") or (behind if gap else before).endswith(":"):
        raise ValueError(f"{'Leading' if before.startswith(':') else 'Trailing'} ':' only permitted as part of '::'")
    before, behind = [side.split(":") if side else [] for side in (before, behind)]
    if gap and len(before + behind) > 7:
        raise ValueError("Expected at most 7 other parts with '::'")
    for group in before + behind:
        if group.strip("0123456789abcdefABCDEF"):
            raise ValueError(f"Only hex digits permitted in {group!r}")
        if len(group) > 4:
            raise ValueError(f"At most 4 characters permitted in {group!r}")
    return before + ["0"] * (8 - len(before + behind)) + behind


class IPv6Address(_Version6, _Address):
    def _read(self, whole):
        text, percent, self._scope = whole.partition("%")
        if percent and (not self._scope or "%" in self._scope):
            raise AddressValueError(f'Invalid IPv6 address: "{whole!r}"')
        try:
            return int("".join([group.zfill(4) for group in _groups(text)]), 16)
        except ValueError as error:
            raise AddressValueError(f"{error} in {text!r}") from None

    def __str__(self):
        scope = self._scope and "%" + self._scope
        if self.ipv4_mapped:
            return f"::ffff:{self.ipv4_mapped}{scope}"
        text = ":".join([f"{self._ip >> shift & 0xFFFF:x}" for shift in range(112, -1, -16)])
        for count in range(8, 1, -1):
            before, zeros, behind = f":{text}:".partition(":0" * count + ":")
            if zeros:
                return f"{before[1:]}::{behind[:-1]}{scope}"
        return text + scope

    def _is(self, purpose):
        return self.ipv4_mapped._is(purpose) if self.ipv4_mapped and purpose != "site" else super()._is(purpose)

    def _within(self, shift, flipped=0):
        return IPv4Address((self._ip >> shift ^ flipped) & 0xFFFFFFFF)

    scope_id = property(lambda self: self._scope or None)
    reverse_pointer = property(lambda self: ".".join(self.packed.hex()[::-1]) + ".ip6.arpa")
    ipv4_mapped = property(lambda self: self._within(0) if self._ip >> 32 == 0xFFFF else None)
    sixtofour = property(lambda self: self._within(80) if self._ip >> 112 == 0x2002 else None)
    teredo = property(lambda self: (self._within(64), self._within(0, -1)) if self._ip >> 96 == 0x20010000 else None)


def _address_and_mask(given, bits):
    parts = given if isinstance(given, tuple) else [given] if isinstance(given, (int, bytes)) else str(given).split("/")
    if len(parts) > 2:
        raise AddressValueError(f"Only one '/' permitted in {given!r}")
    return (*parts, bits)[:2]


def _prefix_length(mask, bits):
    """Parses `24`, `255.255.255.0` or `0.0.0.255`."""
    if (isinstance(mask, int) or mask.isascii() and mask.isdigit()) and 0 <= int(mask) <= bits:
        return int(mask)
    if bits == 32:
        for flipped in (0, 0xFFFFFFFF):
            for length in range(33):
                if mask == str(IPv4Address((1 << 32) - (1 << 32 - length) ^ flipped)):
                    return length
    raise NetmaskValueError(f"{mask!r} is not a valid netmask")


class _Masked:
    with_prefixlen = property(str)
    with_netmask = property(lambda self: f"{str(self).partition('/')[0]}/{self.netmask}")
    with_hostmask = property(lambda self: f"{str(self).partition('/')[0]}/{self.hostmask}")


class _Network(_Masked, _Span):
    def __init__(self, address, strict=True):
        address, mask = _address_and_mask(address, self.max_prefixlen)
        self.network_address = self._address(address)
        self.prefixlen = _prefix_length(mask, self.max_prefixlen)
        self.num_addresses = 1 << self.max_prefixlen - self.prefixlen
        first = self.network_address._ip & -self.num_addresses
        if first != self.network_address._ip:
            if strict:
                raise ValueError(f"{self} has host bits set")
            self.network_address = self._address(first)
        self._span = first, first + self.num_addresses - 1

    broadcast_address = property(lambda self: self._address(self._span[1]))
    hostmask = property(lambda self: self._address(self.num_addresses - 1))
    netmask = property(lambda self: self._address((1 << self.max_prefixlen) - self.num_addresses))

    def _key(self): return self._span[0], self.prefixlen, self.network_address._scope
    def __str__(self): return f"{self.network_address}/{self.prefixlen}"
    def __iter__(self): return map(self._address, range(self._span[0], self._span[1] + 1))
    def overlaps(self, other): return self.network_address in other or other.network_address in self
    def supernet_of(self, other): return other.subnet_of(self)
    def compare_networks(self, other): return (self > other) - (self < other)

    def __contains__(self, other):
        return self.version == other.version and isinstance(other, _Address) and self._span[0] <= other._ip <= self._span[1]

    def __getitem__(self, index):
        if not -self.num_addresses <= index < self.num_addresses:
            raise IndexError("address out of range")
        return self._address(self._span[0] + index % self.num_addresses)

    def hosts(self):
        if self.num_addresses <= 2:
            return list(self) if self.num_addresses == 1 else iter(self)
        return map(self._address, range(self._span[0] + 1, self._span[1] + (self.version == 6)))

    def subnet_of(self, other):
        if not isinstance(other, _Network):
            raise TypeError(f"Unable to test subnet containment between {self} and {other}")
        _check_versions(self, other)
        return self.prefixlen >= other.prefixlen and self.network_address in other

    def _other_length(self, difference, wanted, direction):
        if wanted is None:
            return self.prefixlen + direction * difference
        if (wanted - self.prefixlen) * direction < 0:
            raise ValueError(f"new prefix must be {'longer' if direction > 0 else 'shorter'}")
        if difference != 1:
            raise ValueError("cannot set prefixlen_diff and new_prefix")
        return wanted

    def subnets(self, prefixlen_diff=1, new_prefix=None):
        length = self.prefixlen if self.num_addresses == 1 else self._other_length(prefixlen_diff, new_prefix, 1)
        if length < self.prefixlen:
            raise ValueError("prefix length diff must be > 0")
        if length > self.max_prefixlen:
            raise ValueError(f"prefix length diff {length} is invalid for netblock {self}")
        for first in range(self._span[0], self._span[1] + 1, 1 << self.max_prefixlen - length):
            yield self if self.num_addresses == 1 else type(self)((first, length))

    def supernet(self, prefixlen_diff=1, new_prefix=None):
        length = self.prefixlen and self._other_length(prefixlen_diff, new_prefix, -1)
        if length < 0:
            raise ValueError(f"current prefixlen is {self.prefixlen}, cannot have a prefixlen_diff of {self.prefixlen - length}")
        return type(self)((self._span[0], length), strict=False)

    def address_exclude(self, other):
        if not isinstance(other, _Network):
            raise TypeError(f"{other} is not a network object")
        if not other.subnet_of(self):
            raise ValueError(f"{other} not contained in {self}")
        for length in range(self.prefixlen + 1, other.prefixlen + 1):
            yield type(self)((other._span[0] ^ 1 << self.max_prefixlen - length, length), strict=False)


class IPv4Network(_Version4, _Network):
    _address = IPv4Address


class IPv6Network(_Version6, _Network):
    _address = IPv6Address
    is_loopback = property(lambda self: self.network_address.is_loopback and self.broadcast_address.is_loopback)


class _Interface(_Masked):
    def __init__(self, address):
        super().__init__(_address_and_mask(address, None)[0])
        self.network = self._network(address, strict=False)
        self.ip = self.network._address(self._ip)
        self.netmask, self.hostmask = self.network.netmask, self.network.hostmask

    def _key(self): return 1, self.network._key(), self._ip, self._scope
    def __str__(self): return f"{super().__str__()}/{self.network.prefixlen}"


class IPv4Interface(_Interface, IPv4Address):
    _network = IPv4Network


class IPv6Interface(_Interface, IPv6Address):
    _network = IPv6Network
    is_loopback = property(lambda self: self.network.is_loopback)
    is_unspecified = property(lambda self: self.network.is_unspecified)


def _either(kinds, noun, address, *more):
    for kind in kinds:
        try:
            return kind(address, *more)
        except (AddressValueError, NetmaskValueError):
            pass
    raise ValueError(f"{address!r} does not appear to be an IPv4 or IPv6 {noun}")


def ip_address(address): return _either((IPv4Address, IPv6Address), "address", address)
def ip_network(address, strict=True): return _either((IPv4Network, IPv6Network), "network", address, strict)
def ip_interface(address): return _either((IPv4Interface, IPv6Interface), "interface", address)


def _covering(version, first, last):
    """Returns the fewest networks that cover exactly this range."""
    kind = IPv4Network if version == 4 else IPv6Network
    while first <= last:
        free = (last + 1 - first).bit_length() - 1
        while first % (1 << free):
            free -= 1
        yield kind((first, kind.max_prefixlen - free))
        first += 1 << free


def summarize_address_range(first, last):
    if not isinstance(first, _Address) or not isinstance(last, _Address):
        raise TypeError("first and last must be IP addresses, not networks")
    if first > last:
        raise ValueError("last IP address must be greater than first")
    yield from _covering(first.version, first._ip, last._ip)


def collapse_addresses(addresses):
    addresses = sorted(addresses, key=lambda item: item._span)
    spans = []
    for item in addresses:
        _check_versions(item, addresses[0])
        first, last = item._span
        if spans and first <= spans[-1][1] + 1:
            spans[-1][1] = max(spans[-1][1], last)
        else:
            spans.append([first, last])
    given = {item._span: item for item in addresses if isinstance(item, _Network)}     # with their scopes
    return (given.get(network._span, network) for span in spans for network in _covering(addresses[0].version, *span))


_BaseAddress, _BaseNetwork = _Address, _Network
