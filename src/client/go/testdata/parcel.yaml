machine: parcel
version: 1
initial: NEW
attributes:
  owner:  {type: string, indexed: true}
  name:   {type: string, personal: true}
  weight: {type: number}
  due_at: {type: timestamp}
  goods:  {type: counts}
  tags:   {type: list}
states:
  NEW:  {timeout: {after: 30m, event: drop}}
  GONE: {final: true}
events:
  scan: {from: NEW}
  drop: {from: NEW, to: GONE}
