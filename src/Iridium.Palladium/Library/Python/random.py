from _random import Random as _Generator
from math import acos as _acos, cos as _cos, exp as _exp, fabs as _fabs, floor as _floor, lgamma as _lgamma
from math import log as _log, log2 as _log2, pi as _pi, sqrt as _sqrt, e as _e

_NORMAL_BOUND = 1.7155277699214135             # 4 * exp(-0.5) / sqrt(2)


class Random(_Generator):
    """An independent generator. The same seed gives the same numbers as in CPython."""

    def __new__(cls, *args, **kwargs):
        return _Generator.__new__(cls)

    def __init__(self, x=None):
        if x is not None:
            self.seed(x)

    def __init_subclass__(cls, **kwargs):
        def reject(*args, **kwargs):
            raise NotImplementedError("in Iridium this method cannot use your random() or getrandbits(): override it too")

        super().__init_subclass__(**kwargs)
        if "random" in cls.__dict__ or "getrandbits" in cls.__dict__:
            for name in ("randbytes", "randrange", "randint", "uniform", "gauss", "choice", "choices", "sample", "shuffle"):
                if getattr(cls, name) is getattr(Random, name):
                    setattr(cls, name, reject)

    def __deepcopy__(self, memo=None):
        other = type(self)()
        other.setstate(self.getstate())
        return other

    __copy__ = __deepcopy__

    def __setstate__(self, state):
        self.setstate(state)

    def triangular(self, low=0.0, high=1.0, mode=None):
        drawn = self.random()
        if high == low:
            return low
        middle = 0.5 if mode is None else (mode - low) / (high - low)
        if drawn > middle:
            drawn = 1.0 - drawn
            middle = 1.0 - middle
            low, high = high, low
        return low + (high - low) * _sqrt(drawn * middle)

    def normalvariate(self, mu=0.0, sigma=1.0):
        while True:
            first = self.random()
            second = 1.0 - self.random()
            number = _NORMAL_BOUND * (first - 0.5) / second
            if number * number / 4.0 <= -_log(second):
                return mu + number * sigma

    def lognormvariate(self, mu=0.0, sigma=1.0):
        return _exp(self.normalvariate(mu, sigma))

    def expovariate(self, lambd=1.0):
        return -_log(1.0 - self.random()) / lambd

    def paretovariate(self, alpha):
        return (1.0 - self.random()) ** (-1.0 / alpha)

    def weibullvariate(self, alpha, beta):
        return alpha * (-_log(1.0 - self.random())) ** (1.0 / beta)

    def betavariate(self, alpha, beta):
        first = self.gammavariate(alpha, 1.0)
        return first / (first + self.gammavariate(beta, 1.0)) if first else 0.0

    def gammavariate(self, alpha, beta):
        if alpha <= 0.0 or beta <= 0.0:
            raise ValueError("gammavariate: alpha and beta must be > 0.0")
        if alpha == 1.0:
            return -_log(1.0 - self.random()) * beta
        if alpha < 1.0:
            return self._small_gamma(alpha) * beta
        root = _sqrt(2.0 * alpha - 1.0)
        while True:
            first = self.random()
            if not 1e-7 < first < 0.9999999:
                continue
            second = 1.0 - self.random()
            slope = _log(first / (1.0 - first)) / root
            result = alpha * _exp(slope)
            area = first * first * second
            rest = alpha - _log(4.0) + (alpha + root) * slope - result
            if rest + 1.0 + _log(4.5) - 4.5 * area >= 0.0 or rest >= _log(area):
                return result * beta

    def _small_gamma(self, alpha):
        while True:
            border = (_e + alpha) / _e
            place = border * self.random()
            result = place ** (1.0 / alpha) if place <= 1.0 else -_log((border - place) / alpha)
            drawn = self.random()
            if drawn <= (result ** (alpha - 1.0) if place > 1.0 else _exp(-result)):
                return result

    def vonmisesvariate(self, mu, kappa):
        if kappa <= 1e-6:
            return 2.0 * _pi * self.random()
        half = 0.5 / kappa
        radius = half + _sqrt(1.0 + half * half)
        while True:
            wave = _cos(_pi * self.random())
            distance = wave / (radius + wave)
            drawn = self.random()
            if drawn < 1.0 - distance * distance or drawn <= (1.0 - distance) * _exp(distance):
                break
        inverse = 1.0 / radius
        angle = _acos((inverse + wave) / (1.0 + inverse * wave))
        return (mu + angle if self.random() > 0.5 else mu - angle) % (2.0 * _pi)

    def binomialvariate(self, n=1, p=0.5):
        if n < 0:
            raise ValueError("n must be non-negative")
        if p <= 0.0 or p >= 1.0:
            if p == 0.0:
                return 0
            if p == 1.0:
                return n
            raise ValueError("p must be in the range 0.0 <= p <= 1.0")
        if n == 1:
            return int(self.random() < p)
        if p > 0.5:
            return n - self.binomialvariate(n, 1.0 - p)
        if n * p < 10.0:
            return self._few_successes(n, _log2(1.0 - p))
        return self._many_successes(n, p)

    def _few_successes(self, n, scale):
        successes = trials = 0
        if not scale:
            return 0
        while True:
            trials += _floor(_log2(self.random()) / scale) + 1
            if trials > n:
                return successes
            successes += 1

    def _many_successes(self, n, p):
        deviation = _sqrt(n * p * (1.0 - p))
        b = 1.15 + 2.53 * deviation
        a = -0.0873 + 0.0248 * b + 0.01 * p
        mode = _floor((n + 1) * p)
        while True:
            place = self.random() - 0.5
            margin = 0.5 - _fabs(place)
            result = _floor((2.0 * a / margin + b) * place + n * p + 0.5)
            if result < 0 or result > n:
                continue
            drawn = self.random()
            if margin >= 0.07 and drawn <= 0.92 - 4.2 / b:
                return result
            drawn *= (2.83 + 5.1 / b) * deviation / (a / (margin * margin) + b)
            if _log(drawn) <= (_lgamma(mode + 1) + _lgamma(n - mode + 1) - _lgamma(result + 1)
                               - _lgamma(n - result + 1) + (result - mode) * _log(p / (1.0 - p))):
                return result


class SystemRandom(Random):
    """For secrets. Mersenne Twister output is predictable from enough samples, so only digests of it are returned."""

    def __init__(self, x=None):
        self._source = _Generator()

    def seed(self, *args, **kwargs):
        pass

    def getstate(self, *args):
        raise NotImplementedError("System entropy source does not have state.")

    setstate = getstate

    def randbytes(self, n):
        from hashlib import sha256, shake_256
        if n < 0:
            raise ValueError("negative argument not allowed")
        seed = self._source.randbytes(32)
        return sha256(seed).digest()[:n] if n <= 32 else shake_256(seed).digest(n)

    def getrandbits(self, k):
        if k < 0:
            raise ValueError("number of bits must be non-negative")
        return int.from_bytes(self.randbytes((k + 7) // 8)) >> -k % 8

    def random(self):
        return self.getrandbits(53) / 2 ** 53

    def randrange(self, start, stop=None, step=1):
        numbers = range(start) if stop is None else range(start, stop, step)
        if not numbers or stop is None and step != 1:
            # Called for its error message.
            return self._source.randrange(start, stop) if step == 1 else self._source.randrange(start, stop, step)
        count = (numbers[-1] - numbers[0]) // numbers.step + 1
        # With this many extra bits, the modulo bias is undetectable.
        return numbers[0] + self.getrandbits(count.bit_length() + 128) % count * numbers.step

    def randint(self, a, b): return self.randrange(a, b + 1)
    def uniform(self, a, b): return a + (b - a) * self.random()
    def choice(self, seq): return seq[self.randrange(len(seq))] if len(seq) else self._source.choice(seq)

    def _drawn_once(method):
        return lambda self, *args, **kwargs: method(Random(self.getrandbits(256)), *args, **kwargs)

    gauss, choices, sample, shuffle = map(_drawn_once, [Random.gauss, Random.choices, Random.sample, Random.shuffle])


_shared = Random()
seed = _shared.seed
getstate = _shared.getstate
setstate = _shared.setstate
random = _shared.random
getrandbits = _shared.getrandbits
randbytes = _shared.randbytes
randrange = _shared.randrange
randint = _shared.randint
uniform = _shared.uniform
gauss = _shared.gauss
choice = _shared.choice
choices = _shared.choices
sample = _shared.sample
shuffle = _shared.shuffle
triangular = _shared.triangular
normalvariate = _shared.normalvariate
lognormvariate = _shared.lognormvariate
expovariate = _shared.expovariate
paretovariate = _shared.paretovariate
weibullvariate = _shared.weibullvariate
betavariate = _shared.betavariate
gammavariate = _shared.gammavariate
vonmisesvariate = _shared.vonmisesvariate
binomialvariate = _shared.binomialvariate
