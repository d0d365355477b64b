# Libraries such as dateutil read time zones from the system's files. A module that names that folder gets this open() in place
# of the built-in one. It generates the files from the data behind zoneinfo, and reaches nothing outside the program.
import builtins
import io
import os.path
import struct
from datetime import datetime
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

_FOLDER = "/usr/share/zoneinfo/"
_ANCIENT, _FIRST, _LAST, _WEEK = -2**33, -2**31, 2**31 - 1, 7 * 86400


def _zone_at(path):
    try:
        return ZoneInfo(os.path.relpath(path, _FOLDER)) if isinstance(path, str) and path.startswith(_FOLDER) else None
    except (ZoneInfoNotFoundError, ValueError):
        return None


def _transitions(rules_at):
    """The seconds at which the rules change. No zone has changed and changed back within a week."""
    start, rules = _FIRST, rules_at(_FIRST)
    while start < _LAST:
        end = min(start + _WEEK, _LAST)
        if rules_at(end) != rules:
            while end - start > 1:
                middle = (start + end) // 2
                start, end = (middle, end) if rules_at(middle) == rules else (start, middle)
            rules = rules_at(end)
            yield end
        start = end


def _tzif(zone):
    """Version 1 of the format of RFC 8536."""
    def rules_at(second):
        moment = datetime.fromtimestamp(second, zone)
        return int(moment.utcoffset().total_seconds()), bool(moment.dst()), moment.tzname()

    # The format starts in 1901. As in the system's files, earlier times get the zone's first rules, which are its local mean time.
    times = ([] if rules_at(_ANCIENT) == rules_at(_FIRST) else [_FIRST]) + list(_transitions(rules_at))
    kinds = list(dict.fromkeys(map(rules_at, [_ANCIENT, *times])))
    names = "".join([f"{name}\0" for _, _, name in kinds])
    return b"".join([
        struct.pack(f">4s16x6l{len(times)}l", b"TZif", 0, 0, 0, len(times), len(kinds), len(names), *times),
        bytes([kinds.index(rules_at(second)) for second in times]),
        *[struct.pack(">l?B", offset, is_summer, names.index(f"{name}\0")) for offset, is_summer, name in kinds], names.encode()])


def open(file, mode="r", *args, **kwargs):
    zone = _zone_at(file)
    return io.BytesIO(_tzif(zone)) if zone and mode == "rb" else builtins.open(file, mode, *args, **kwargs)


os.path.isfile = lambda path: _zone_at(path) is not None
