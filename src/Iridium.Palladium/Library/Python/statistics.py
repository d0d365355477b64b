# Sums are exact: integers over a common denominator, rounded once at the end.
from math import exp, fsum, isqrt, lcm, log, sqrt, sumprod

from _moments import moments
from _namedtuple import namedtuple
from _normal import NormalDist, StatisticsError

LinearRegression = namedtuple("LinearRegression", "slope intercept")


def _kind(values):
    """Returns the result type: integers yield to all other types, and fractions to floats."""
    kind = int
    for value in values:
        other = type(value)
        if other is bool or other is int or issubclass(kind, other):
            continue
        if issubclass(kind, int) or issubclass(other, kind) or issubclass(other, float) and hasattr(kind, "denominator"):
            kind = other
        elif not issubclass(other, int) and not (issubclass(kind, float) and hasattr(other, "denominator")):
            raise TypeError(f"don't know how to coerce {kind.__name__} and {other.__name__}")
    return kind


def _ratio(value):
    if not hasattr(value, "as_integer_ratio"):
        raise TypeError(f"can't convert type '{type(value).__name__}' to numerator/denominator")
    return value.as_integer_ratio()


def _sum(ratios):
    """The exact sum of fractions, as numerator and denominator."""
    sums = {}
    for numerator, denominator in ratios:
        sums[denominator] = sums.get(denominator, 0) + numerator
    common = 1
    for denominator in sums:
        common = lcm(common, denominator)
    return sum([numerator * (common // denominator) for denominator, numerator in sums.items()]), common


def _made(kind, numerator, denominator):
    if issubclass(kind, int):
        return numerator / denominator if numerator % denominator else kind(numerator // denominator)
    if issubclass(kind, float):
        return kind(numerator / denominator)
    return kind(numerator, denominator) if hasattr(kind, "denominator") else kind(numerator) / kind(denominator)


def _listed(data, name, least=1):
    values = list(data)
    if len(values) < least:
        number = "two data points" if least == 2 else "one data point"
        raise StatisticsError(f"{name} requires at least {number}")
    return values


def mean(data):
    values = _listed(data, "mean")
    if exact := moments(values):
        kind, total, _, scale = exact
        return _made(kind, total, scale * len(values))
    try:
        total, common = _sum([_ratio(value) for value in values])
    except (OverflowError, ValueError):        # an infinity or NaN, which dominates the result
        return sum(values)
    return _made(_kind(values), total, common * len(values))


def fmean(data, weights=None):
    values = _listed(data, "fmean")
    if weights is None:
        return fsum(values) / len(values)
    weights = list(weights)
    if len(weights) != len(values):
        raise StatisticsError("data and weights must be the same length")
    total = fsum(weights)
    if not total:
        raise StatisticsError("sum of weights must be non-zero")
    return sumprod(values, weights) / total


def geometric_mean(data):
    values = list(data)
    if not values:
        raise StatisticsError("Must have a non-empty dataset")
    for value in values:
        if value < 0:
            raise StatisticsError("No negative inputs allowed", value)
    return exp(fsum(map(log, values)) / len(values)) if all(values) else sum([0.0 * float(value) for value in values])


def harmonic_mean(data, weights=None):
    values = _listed(data, "harmonic_mean")
    if min(values) < 0:
        raise StatisticsError("harmonic mean does not support negative values")
    weights = [1] * len(values) if weights is None else list(weights)
    if len(weights) != len(values):
        raise StatisticsError("Number of weights does not match data size")
    if min(weights) < 0 or not any(weights):
        raise StatisticsError("harmonic mean does not support negative values" if any(weights) else
                              "Weighted sum must be positive")
    if len(values) == 1:
        return values[0]
    if not all(values):
        return 0
    parts = [weight / value for value, weight in zip(values, weights)]
    for part in parts:
        if part != part:
            return part
    top, bottom = _sum([_ratio(part) for part in parts])
    total, common = _sum([_ratio(weight) for weight in weights])
    return _made(_kind(parts), total * bottom, common * top)


def median(data):
    values = sorted(data)
    if not values:
        raise StatisticsError("no median for empty data")
    middle = len(values) // 2
    return values[middle] if len(values) % 2 else (values[middle - 1] + values[middle]) / 2


def median_low(data):
    values = sorted(data)
    if not values:
        raise StatisticsError("no median for empty data")
    return values[(len(values) - 1) // 2]


def median_high(data):
    values = sorted(data)
    if not values:
        raise StatisticsError("no median for empty data")
    return values[len(values) // 2]


def median_grouped(data, interval=1.0):
    values = sorted(data)
    if not values:
        raise StatisticsError("no median for empty data")
    middle = values[len(values) // 2]
    below = sum([value < middle for value in values])
    interval = fsum([interval])                # converts any number, but not a string, to a float
    return fsum([middle]) - interval / 2 + interval * (len(values) / 2 - below) / values.count(middle)


def _counted(data):
    counts = {}
    for value in data:
        counts[value] = counts.get(value, 0) + 1
    return counts


def mode(data):
    counts = _counted(data)
    if not counts:
        raise StatisticsError("no mode for empty data")
    return max(counts, key=counts.get)


def multimode(data):
    counts = _counted(data)
    most = max(counts.values(), default=0)
    return [value for value, count in counts.items() if count == most]


def quantiles(data, *, n=4, method="exclusive"):
    if n < 1:
        raise StatisticsError("n must be at least 1")
    values = sorted(data)
    if len(values) < 2:
        if not values:
            raise StatisticsError("must have at least one data point")
        return values * (n - 1)
    if method not in ("exclusive", "inclusive"):
        raise ValueError(f"Unknown method: {method!r}")
    result = []
    for cut in range(1, n):
        place, part = divmod(cut * (len(values) + (1 if method == "exclusive" else -1)), n)
        if method == "exclusive":
            place = min(max(place, 1), len(values) - 1)
            part = cut * (len(values) + 1) - place * n
            place -= 1
        result.append((values[place] * (n - part) + values[place + 1] * part) / n if part or method == "exclusive"
                      else (values[place] * n) / n)
    return result


def _spread(data, name, center, less):
    """Returns the variance as a fraction. `less` is subtracted from the count."""
    values = _listed(data, name, 1 + less)
    if center is None and (exact := moments(values)):
        kind, total, squares, scale = exact
        return kind, len(values) * squares - total * total, scale * scale * len(values) * (len(values) - less)
    if center is None:
        ratios = [_ratio(value) for value in values]
        top, bottom = _sum(ratios)
        bottom *= len(values)
        squares = _sum([((a * bottom - top * b) ** 2, (b * bottom) ** 2) for a, b in ratios])
    else:
        values = [(value - center) * (value - center) for value in values]
        squares = _sum([_ratio(value) for value in values])
    return _kind(values), squares[0], squares[1] * (len(values) - less)


def variance(data, xbar=None):
    return _made(*_spread(data, "variance", xbar, 1))


def pvariance(data, mu=None):
    return _made(*_spread(data, "pvariance", mu, 0))


def _root(kind, top, bottom):
    """Takes the integer root of a scaled-up number, with an odd last digit as a sticky digit."""
    digits = 2 if kind in (int, float) or not hasattr(kind, "sqrt") else 10
    scale = 1
    while top and top * scale * scale < bottom << 256:
        scale *= digits ** 16
    root = isqrt(top * scale * scale // bottom)
    rest = root * root * bottom != top * scale * scale
    return (root | rest) / scale if digits == 2 else kind(root * 10 + rest) / kind(scale * 10)


def stdev(data, xbar=None):
    return _root(*_spread(data, "stdev", xbar, 1))


def pstdev(data, mu=None):
    return _root(*_spread(data, "pstdev", mu, 0))


def _paired(x, y, name):
    x, y = list(x), list(y)
    if len(x) != len(y):
        raise StatisticsError(f"{name} requires that both inputs have same number of data points")
    if len(x) < 2:
        raise StatisticsError(f"{name} requires at least two data points")
    xbar, ybar = fsum(x) / len(x), fsum(y) / len(y)
    return [value - xbar for value in x], [value - ybar for value in y], xbar, ybar


def _product(left, right):
    return sumprod(map(float, left), map(float, right))


def covariance(x, y, /):
    x, y, _, _ = _paired(x, y, "covariance")
    return _product(x, y) / (len(x) - 1)


def _ranks(values):
    """Equal values share the mean of their ranks."""
    order = sorted(range(len(values)), key=values.__getitem__)
    ranks, start = [0] * len(values), 0
    for end in range(1, len(order) + 1):
        if end == len(order) or values[order[end]] != values[order[start]]:
            for place in order[start:end]:
                ranks[place] = (start + end + 1) / 2
            start = end
    return ranks


def correlation(x, y, /, *, method="linear"):
    if method not in ("linear", "ranked"):
        raise ValueError(f"Unknown method: {method!r}")
    if method == "ranked":
        x, y = _ranks(list(x)), _ranks(list(y))
    x, y, _, _ = _paired(x, y, "correlation")
    spread = sqrt(_product(x, x) * _product(y, y))
    if not spread:
        raise StatisticsError("at least one of the inputs is constant")
    return _product(x, y) / spread


def linear_regression(x, y, /, *, proportional=False):
    if proportional:
        x, y = list(x), list(y)
        return LinearRegression(_product(x, y) / _product(x, x), 0.0)
    x, y, xbar, ybar = _paired(x, y, "linear regression")
    spread = _product(x, x)
    if not spread:
        raise StatisticsError("x is constant")
    slope = _product(x, y) / spread
    return LinearRegression(slope, ybar - slope * xbar)
