machine: plan
version: 1
initial: ACTIVE
attributes:
  renews_at: {type: timestamp, required: true}
  renewals:  {type: integer, required: true}
  reminded:  {type: boolean, required: true}
states:
  ACTIVE: {timeouts: [{at: renews_at - 3d, event: remind}, {at: renews_at, event: renew}]}
  ENDED:  {final: true}
events:
  remind: {from: ACTIVE, set: {reminded: true}}
  renew:  {from: ACTIVE, set: {renews_at: renews_at + 30d, renewals: renewals + 1, reminded: false}}
  end:    {from: ACTIVE, to: ENDED}
