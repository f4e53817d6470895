// Escapes the cells of CSV files.

/* Puts an apostrophe before text that a spreadsheet would run as a formula, and before empty text. `quorderctl order
 * import` removes one apostrophe, so text that already looks escaped in this way gets a second one. */
export const forSheet = (text) => (/^'*([=+\-@\t\r\n＝＋－＠]|$)/.test(text) ? `'${text}` : text);

export const forCsv = (text) => (/^ | $|[",;\t|\r\n\u00a0]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
