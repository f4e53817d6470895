"""Calls that the type checker must reject."""

from quorder import Client

from machines import parcel


def calls(client: Client, order: parcel.Order) -> None:
    parcel.expire(client, "p-1")
    parcel.ship(client, "p-1")  # wrong: a missing attribute
    parcel.ship(client, "p-1", tracking=7)  # wrong: another type
    parcel.ship(client, "p-1", tracking=None)  # wrong: cannot be removed
    parcel.fly(client, "p-1")  # wrong: an unknown event
    parcel.remind(client, "p-1")  # wrong: only for timeouts
    parcel.note(client, "p-1", tracking="t-1")  # wrong: not accepted
    parcel.create(client, "p-1", recipient="Ida", cents=1, size="HUGE")  # wrong: not in the enum
    print(order.attributes.colour)  # wrong: an unknown attribute
    parcel.work_then_ship(client, "NEW", "note", lambda job: parcel.ShipResult(tracking=job.order.id))
    parcel.work_then_ship(client, "NEW", "note", lambda job: parcel.NoteResult())  # wrong: another event
    parcel.work_then_ship(client, "NEW", "note", lambda job: job.order.attributes.old)  # wrong: unknown
    parcel.work_then_ship(client, "OLD", "note", lambda job: None)  # wrong: an unknown state
    client.batch([
        parcel.expire_operation("p-1"),
        parcel.ship_operation("p-1"),  # wrong: a missing attribute
        parcel.ship_operation("p-1", tracking=7),  # wrong: another type
        parcel.fly_operation("p-1"),  # wrong: an unknown event
        parcel.expire_operation("p-1", timeout=1),  # wrong: an option of the whole batch
    ], atomic=True)
