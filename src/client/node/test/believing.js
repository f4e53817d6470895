// Injects a bug into the Node.js client, to check that scenarios_test.py detects it. With the
// bug, the client treats every refusal as final, even if a node may still execute an earlier copy of the
// request. That test runs the faulty client like this:
//     node --import ./test/believing.js test/player.js ...

import rules from '../lib/judge.js';

const { judge } = rules;
rules.judge = (error, isWrite, _, ...more) => judge(error, isWrite, false, ...more);
