"""Charges for each order, and sends it with the carrier of its country."""
from host import OrderPlaced
from iridium import Event, on
from shop import charge, ship

CARRIERS = {"UK": "Royal Mail", "Germany": "DHL", "France": "La Poste"}


@on("order.placed")
def fulfil(event: Event[OrderPlaced]):
    address = event.data.address
    country = address.split(", ")[2]
    charge(event.subject, event.data.total)
    carrier = CARRIERS[country]
    ship(event.subject, carrier)
