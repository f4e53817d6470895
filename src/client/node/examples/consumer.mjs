// Stores each event of the feed in a database, exactly once:
//     node consumer.mjs ENDPOINTS DATABASE

import Database from 'better-sqlite3';
import { Client } from 'quorder';

const [endpoints, path] = process.argv.slice(2);
const db = new Database(path);
db.exec(`
  CREATE TABLE IF NOT EXISTS steps (seq INTEGER PRIMARY KEY, id TEXT, event TEXT, state TEXT);
  CREATE TABLE IF NOT EXISTS position (one INTEGER PRIMARY KEY, fromSeq INTEGER, epoch INTEGER);
`);
const addStep = db.prepare('INSERT INTO steps VALUES (?, ?, ?, ?)');
const setPosition = db.prepare('REPLACE INTO position VALUES (1, ?, ?)');

// Saves the events and the feed position in one transaction, so a crash cannot lose or repeat an event.
const take = db.transaction((/** @type {import('quorder').FeedBatch} */ batch) => {
  for (const { seq, id, event, to } of batch.events) addStep.run(seq, id, event, to);
  setPosition.run(batch.nextSeq, batch.epoch);
});

const position = db.prepare('SELECT fromSeq, epoch FROM position').get() ?? { fromSeq: 1 };
const q = new Client(endpoints);
process.once('SIGINT', () => void q.close()); // Ends the loop.
for await (const batch of q.feedBatches(/** @type {object} */ (position))) take(batch);
db.close();
