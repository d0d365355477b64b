# Averages and spreads, rounded once at the end.
import statistics
from decimal import Decimal
from fractions import Fraction

for data in ([1, 2, 3, 4], [1.5, 2.5, 3.25, 8], [3, 1, 3, 2, 2], [0.1] * 10, [Fraction(1, 2), Fraction(1, 3)],
             [Decimal("1.1"), Decimal("2.2")], [7, 7]):
    print(statistics.mean(data), statistics.median(data), statistics.mode(data), statistics.multimode(data),
          statistics.stdev(data), statistics.pvariance(data), statistics.fmean(data), statistics.median_low(data))
print(statistics.quantiles([1, 2, 3, 4, 5]), statistics.quantiles(range(1, 100), n=10), statistics.harmonic_mean([40, 60]))
print(statistics.geometric_mean([54, 24, 36]), statistics.fmean([1, 2], weights=[1, 3]))
print(statistics.correlation([1, 2, 3], [2, 4, 7]), statistics.linear_regression([1, 2, 3], [2, 4, 7]))
normal = statistics.NormalDist(100, 15)
print(normal, normal.cdf(130), normal.inv_cdf(0.9), normal.zscore(130))
for wrong in (lambda: statistics.mean([]), lambda: statistics.stdev([1]), lambda: statistics.median([]),
              lambda: statistics.mode([]), lambda: statistics.mean("ab")):
    try:
        wrong()
    except (statistics.StatisticsError, TypeError) as error:
        print(type(error).__name__, error)
