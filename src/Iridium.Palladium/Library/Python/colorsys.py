# Conversions between color systems. Each coordinate is between 0 and 1, except for I and Q.


def _hue(r, g, b):
    high, spread = max(r, g, b), max(r, g, b) - min(r, g, b)
    red, green, blue = [(high - part) / spread for part in (r, g, b)]
    return ((blue - green if r == high else 2.0 + red - blue if g == high else 4.0 + green - red) / 6.0) % 1.0


def rgb_to_hsv(r, g, b):
    high, low = max(r, g, b), min(r, g, b)
    return (0.0, 0.0, high) if high == low else (_hue(r, g, b), (high - low) / high, high)


def hsv_to_rgb(h, s, v):
    if s == 0.0:
        return v, v, v
    sector = int(h * 6.0)
    rest = h * 6.0 - sector
    low, falling, rising = v * (1.0 - s), v * (1.0 - s * rest), v * (1.0 - s * (1.0 - rest))
    return ((v, rising, low), (falling, v, low), (low, v, rising), (low, falling, v), (rising, low, v), (v, low, falling))[sector % 6]


def rgb_to_hls(r, g, b):
    high, low = max(r, g, b), min(r, g, b)
    light = (high + low) / 2.0
    if high == low:
        return 0.0, light, 0.0
    return _hue(r, g, b), light, (high - low) / (high + low if light <= 0.5 else 2.0 - high - low)


def hls_to_rgb(h, l, s):
    high = l * (1.0 + s) if l <= 0.5 else l + s - l * s
    low = 2.0 * l - high

    def part(hue):
        return (low + (high - low) * hue * 6.0 if hue < 1 / 6 else high if hue < 0.5 else
                low + (high - low) * (2 / 3 - hue) * 6.0 if hue < 2 / 3 else low)
    return (l, l, l) if s == 0.0 else (part((h + 1 / 3) % 1.0), part(h % 1.0), part((h - 1 / 3) % 1.0))
