"""The deployment that scripts/mcp-test publishes. The conformance suite calls test_simple_text and test_error_handling."""
from dataclasses import dataclass


@dataclass
class Point:
    x: int
    y: int


def simple_text() -> str:
    """Returns a text."""
    return "This is a simple text response for testing."


def error_handling():
    """Always fails."""
    raise ValueError("This tool intentionally returns an error for testing")


def add(first: Point, second: Point) -> Point:
    """Adds two points."""
    return Point(first.x + second.x, first.y + second.y)
