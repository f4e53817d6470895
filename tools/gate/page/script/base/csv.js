// Names CSV files, and escapes their cells.

import { toLocal } from './format.js';

/* The name ends with the local time, so that two files of one day differ. It must not contain personal values. */
export const csvName = (...parts) => `${[...parts.filter(Boolean), toLocal(Date.now(), 19).replace('T', '-').replaceAll(':', '')].join('-').replace(/[^\w.-]/g, '_')}.csv`;

/* Puts an apostrophe before text that a spreadsheet would run as a formula, and before empty text. `quorderctl order
 * import` removes one apostrophe, so text that already looks escaped in this way gets a second one. */
export const forSheet = (text) => (/^'*([=+\-@\t\r\n＝＋－＠]|$)/.test(text) ? `'${text}` : text);

export const forCsv = (text) => (/^ | $|[",;\t|\r\n\u00a0]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
