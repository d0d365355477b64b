class TicketCreated:
    customer: str
    title: str

class Refusal(dict):
    reason: str
