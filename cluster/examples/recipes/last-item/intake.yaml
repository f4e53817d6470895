machine: intake
version: 1
initial: BOOKED
attributes:
  announced: {type: counts}    # may be sold before it arrives
  arrived:   {type: counts}    # on the shelf, and announced before
  withdrawn: {type: counts}    # announced, but will not arrive
  received:  {type: counts}    # on the shelf, and not announced
  lost:      {type: counts}
states: {BOOKED: {final: true}}
events:
  create:
    - {when: announced != nil, accepts: [announced], supplies: {sellable: announced, expected: announced}}
    - {when: arrived != nil, accepts: [arrived], supplies: {shelf: arrived}, removes: {expected: arrived}}
    - {when: withdrawn != nil, accepts: [withdrawn], removes: {sellable: withdrawn, expected: withdrawn}}
    - {when: received != nil, accepts: [received], supplies: {sellable: received, shelf: received}}
    - {requires: [lost], accepts: [], removes: {sellable: lost, shelf: lost}}
