# A shipping label. The sixth attempt raises an alert, and is the last one.
machine: label
version: 1
keep: 60h
initial: DUE
attributes:
  depot:     {type: string, required: true, indexed: true}
  sale:      {type: string}       # a label without it is a poison job
  failures:  {type: integer}
  failed_at: {type: timestamp}
states:
  DUE:      {}
  PRINTING: {timeout: {after: 10s, event: give_back}}
  DEAD:     {timeout: {after: 1m, event: drop}}
  PRINTED:  {final: true}
  DROPPED:  {final: true}
events:
  print:   {from: DUE, to: PRINTING}
  printed: {from: PRINTING, to: PRINTED}
  give_back:
    - {from: PRINTING, to: DEAD, when: failures >= 5}
    - {from: PRINTING, to: DUE, set: {failures: failures + 1, failed_at: now}}
  drop:    {from: DEAD, to: DROPPED}
