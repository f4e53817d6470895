machine: meal
version: 2
migrate:
  states: {PLACED: WAITING, COOKING: BOILING}
  attributes: {dish: course, tray: plate, note: remark}
  values: {heat: {MILD: GENTLE, WARM: FIERY}}
initial: WAITING
attributes:
  guest:  {type: string, indexed: true}
  course: {type: string, required: true}
  plate:  {type: string}
  remark: {type: string}
  cents:  {type: integer}
  heat:   {type: enum, values: [GENTLE, FIERY]}
owners: {customer: {is: guest, sees: [course, cents]}}
states:
  WAITING: {}
  BOILING: {timeout: {after: 1m, event: give_back}}
  SERVED:  {final: true}
events:
  edit:      {from: [WAITING, BOILING], accepts: [remark], roles: [customer]}
  cook:      {from: WAITING, to: BOILING}
  serve:     {from: BOILING, to: SERVED, requires: [plate], accepts: [remark, cents, heat]}
  give_back: {from: BOILING, to: WAITING}
