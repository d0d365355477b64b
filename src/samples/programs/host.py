"""Fake host functions for running the samples without a host. `HostFunctions.WriteStubs` writes stubs of real ones as host.pyi."""
from typing import Any

from iridium import HostError

def reserve(item: str, count: int) -> str: print(f"  reserve {count} {item}"); return "r-1"
def release(reservation: str) -> None: print(f"  release {reservation}")
def charge(customer: str, cents: int) -> str: print(f"  charge {customer} {cents}"); return "p-1"
def refund(payment: str) -> None: print(f"  refund {payment}")
def ship(reservation: str, address: str) -> str: raise HostError("no courier today")
def mail(to: str, text: str) -> None: print(f"  mail to {to}: {text}")

_replies = [{"tool": "search", "with": {"words": "iridium melting point"}}, {"answer": "Iridium melts at 2446 °C."}]
def model(talk: list[dict[str, str]]) -> dict[str, Any]: return _replies.pop(0)
def search(words: str) -> str: return f"{words}: 2446 °C"
