package wrong

import (
	"context"

	"service/machines"
)

func calls(ctx context.Context, parcels machines.ParcelClient) {
	parcels.Ship(ctx, "p-1", "t-1")
	parcels.Ship(ctx, "p-1")                                             // wrong: a missing attribute
	parcels.Ship(ctx, "p-1", 7)                                          // wrong: another type
	parcels.Fly(ctx, "p-1")                                              // wrong: an unknown event
	parcels.Remind(ctx, "p-1")                                           // wrong: only for timeouts
	parcels.Note(ctx, "p-1", machines.ParcelNoteOptional{Tracking: nil}) // wrong: not accepted
	parcels.ShipOp("p-1")                                                // wrong: a missing attribute
	parcels.ShipOp("p-1", 7)                                             // wrong: another type
	parcels.FlyOp("p-1")                                                 // wrong: an unknown event
	_ = machines.ParcelCreateOptional{Tracking: nil}                     // wrong: not accepted
	_ = machines.ParcelStateLost                                         // wrong: an unknown state
}
