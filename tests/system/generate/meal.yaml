# A queue with an owner. The programs named `kitchen` use the names of this version.
machine: meal
version: 1
initial: PLACED
attributes:
  guest: {type: string, indexed: true}
  dish:  {type: string, required: true}
  tray:  {type: string}
  note:  {type: string}
  cents: {type: integer}
  heat:  {type: enum, values: [MILD, WARM, FIERY]}
owners: {customer: {is: guest, sees: [dish, cents]}}
states:
  PLACED:  {}
  COOKING: {timeout: {after: 1m, event: give_back}}
  SERVED:  {final: true}
events:
  edit:      {from: [PLACED, COOKING], accepts: [note], roles: [customer]}
  cook:      {from: PLACED, to: COOKING}
  serve:     {from: COOKING, to: SERVED, requires: [tray], accepts: [note, cents, heat]}
  give_back: {from: COOKING, to: PLACED}
