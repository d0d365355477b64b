class TicketCreated:
    customer: str
    title: str
