// The state of the list of orders, which orders.js loads and the other files of this folder show.

import { chosen } from '../../base/address.js';
import { number } from '../../base/format.js';
import { ownValue } from '../../base/json.js';
import { machines } from '../../base/machines.js';
import { diagnosisOf, reasonOf } from '../../base/reasons.js';
import { $ } from '../../components/dom.js';
import { filterKey, isFiltered } from './query.js';

export const GROUPS_MAX = 6; // Reasons that contain request ids give one group for each order.

export const listing = {
  listed: null,      // The query of the list, its counts and its export, so that all have the same "now".
  listedKey: null,   // Its filters in the URL, or null if the list must be read again.
  cursor: null,
  loaded: [],        // The orders of the list, each with its `outline`.
  otherCurrencies: [], // Those of the orders that the last page has omitted for their currency.
  isExtended: false, // More than the first page was read. With a currency, the list can still be short.
  isLoading: false,
  hasFailed: false,  // A request for the list has failed.
  rejection: null,   // The reason, if the cluster has rejected the list's filters.
  isPartial: false,  // The list may omit orders: failing jobs are sampled, or an index is being built.
  outdated: false,   // A refresh was postponed because the user is working with the list, or is on another page.
  shownReason: null, // If set, the list shows only this group.
  filtered: { key: null, counts: null, turn: 0 }, // The counts for the filters in filterKey().
};

// The selected orders by id, in the version that the user saw. The list does not refresh while there are any.
export const selection = new Map();

const matchesReason = (one) => !chosen.reason || Boolean(diagnosisOf(one)?.last?.reason?.toLowerCase().includes(chosen.reason.toLowerCase()));
export const matchingOrders = () => listing.loaded.filter(matchesReason);
export const shownOrders = () => matchingOrders().filter((one) => listing.shownReason === null || reasonOf(one) === listing.shownReason);
export const isNarrowed = () => Boolean(chosen.reason) || listing.shownReason !== null;

// An incomplete group or search result must not be selected as if it were whole.
export const isReading = () => listing.isLoading || !listing.loaded.every(reasonOf);

/* Formats the number of orders in a state, or with null in all states. A plus sign means that there may be more. */
export function describeCount(state) {
  const counts = isFiltered() ? listing.filtered.key === filterKey() && listing.filtered.counts : machines.get(chosen.machine)?.counts;
  if (!counts) return '…';
  const isExact = counts.complete !== false || (state && state === counts.exactState);
  return `${number(state ? ownValue(counts.states, state) ?? 0 : counts.total)}${isExact ? '' : '+'}`;
}

/* Moves the focus to the start of the list, from a control that is about to disappear. */
export const focusList = () => $('#loaded p').focus({ preventScroll: true });
