def date_from_clock(cls, clock):
    return cls.fromtimestamp(clock() / 1000)


def datetime_from_clock(cls, clock, zone):
    return cls.fromtimestamp(clock() / 1000, zone)


def datetime_query_zone(made, zone, moment, results):
    # The zone's methods can create times in the same zone, and those must not query it again.
    if getattr(zone, "_is_asked", None) is not True:
        object.__setattr__(zone, "_is_asked", True)
        for method in (zone.utcoffset, zone.dst, zone.tzname, lambda at: zone.utcoffset(at and at.replace(fold=1 - at.fold))):
            try:
                results.append(method(moment))
            except Exception as error:
                results.append(error)
        if hasattr(results[0], "days") and zone.utcoffset(moment) != results[0]:
            results[0] = NotImplementedError("a tzinfo whose results change is not available in Iridium")
        object.__delattr__(zone, "_is_asked")
    return made


def datetime_in_zone(cls, utc, zone):
    return zone.fromutc(cls.combine(utc, utc.time(), zone))


def datetime_from_utc(moment, standard):
    moment += standard
    return moment + moment.dst()


def datetime_describe(start, zone, last):
    return f"{start}, tzinfo={zone!r}{last})"


def time_seconds(clock):
    return clock() / 1000


def time_nanoseconds(clock):
    return int(clock() * 1000) * 1000


def time_with_clock(function, clock):
    return function(clock() / 1000)


def time_with_now(function, clock):
    from time import localtime
    return function(localtime(clock() / 1000))


def time_format_now(function, clock, format):
    from time import localtime
    return function(format, localtime(clock() / 1000))
