# Objects of the library that hold others, or are in the middle of their work.
import json
from decimal import Decimal

third = Decimal(2) / 3
print(third, len(range(3)), json.dumps(1j, default=str), json.dumps([third], default=lambda value: str(value)))
