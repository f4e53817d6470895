// The order that the user has opened. The list of orders shows it too.

export const opened = {
  id: null,              // The order that the user opened last.
  order: null,           // That order with its `outline`, once it has been read.
  historySize: 0,        // The number of events that the user has asked for.
  eventNames: new Map(), // The labels of its latest events, by seq.
  mayBeOutdated: false,  // The stream has skipped events, which may be this order's.
};
