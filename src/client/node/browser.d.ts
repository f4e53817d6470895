/**
 * `quorder/browser`: live orders and stock from a gateway for owners (`quorder-gate --owners`).
 * Records have the keys of the gateway's JSON. Times are microseconds since the Unix epoch.
 */

/** The attributes that the owner may see. Pass your own type to orders() and get(). */
export type Attributes = Record<string, any>;

export interface Order<A = Attributes> {
  id: string;
  machine: string;
  state: string;
  version: number;
  /** True if the order has ended. */
  final: boolean;
  created_at: number;
  updated_at: number;
  /** When the order entered its state. */
  entered_at: number;
  /** The timeout of its state. */
  deadline: { at: number; event: string } | null;
  attributes: A;
  /** The events of the owner's roles in this state, whatever their conditions. */
  allowed: string[];
}

export interface Change {
  /** The id of the order. */
  id: string;
  machine: string;
  /** The version of the order after the event. */
  version: number;
  event: string;
  /** Null if the event has created the order. */
  from: string | null;
  to: string;
  at: number;
}

export interface OrderEvent extends Change {
  /** The visible attributes that the event has set, with null for removed ones. */
  attributes: Attributes;
}

export interface Receipt extends Change {
  /** True if an earlier attempt with the same key had already been executed. */
  replayed: boolean;
}

export interface Filter {
  machine: string;
  /** Only orders in these states. If it is omitted or empty, orders in all states. */
  states?: readonly string[];
  /** The highest number of orders. Default: 100. */
  limit?: number;
}

export interface OrdersView<A = Attributes> {
  /** The last list, newest first. Null until a list has succeeded. */
  orders: Order<A>[] | null;
  /** True if the list has stopped at `limit`, and older orders may exist. */
  more: boolean;
  /** True while the list is current. Otherwise, show that it may be old; the module keeps trying. */
  live: boolean;
  /** Why the last list has failed, or null. */
  error: QuorderError | null;
}

export interface StockView {
  /** The last available amount of each name. A name is missing until its first amount arrives. */
  levels: Record<string, number>;
  /** True while all amounts are current. */
  live: boolean;
}

/** Ends a watch. Its callback is never called afterwards. */
export type Stop = () => void;

export interface Owner {
  /**
   * Calls `callback` with the owner's orders, and again after each change. Lists of one machine share a
   * connection. An exception in the callback is logged, and stops nothing.
   */
  orders<A = Attributes>(filter: Filter, callback: (view: OrdersView<A>) => unknown): Stop;
  /**
   * Calls `callback` with the available amounts of up to 256 resources, and again after each change. It needs
   * no JWT, but the gateway must list `kind` in `--public-resources`.
   */
  stock(kind: string, names: readonly string[], callback: (view: StockView) => unknown): Stop;
  /**
   * Sends an event, if the order is still in `order.state`. After 429, 5xx or no answer, it repeats the request
   * with one idempotency key for up to 30 s. If the error's `outcome` is `unknown`, call it again with the same
   * arguments and `{key: error.key}`.
   */
  send(
    order: Pick<Order, 'id' | 'state'>,
    event: string,
    attributes?: object | null,
    options?: { key?: string },
  ): Promise<Receipt>;
  get<A = Attributes>(id: string): Promise<Order<A>>;
  /** Returns all events of an order, oldest first. */
  history(id: string): Promise<OrderEvent[]>;
}

/**
 * Returns the user's JWT, or '' if the user is not logged in. It is called before each request. With `refresh`,
 * the gateway has rejected the last JWT. An exception counts as an outage, with the code `unreachable`.
 */
export type GetJwt = (request: { refresh: boolean }) => string | Promise<string>;

/** `url` is the address of the gateway, such as `https://api.shop.example`. Only stock() works without `getJwt`. */
export function owner(url: string, getJwt?: GetJwt): Owner;

export class QuorderError extends Error {
  private constructor();
  /** The gateway's code, such as `version_conflict`. Without an answer from the gateway, `unreachable`. */
  code: string;
  /**
   * `refused`: the request was rejected. `failed`: it had no effect, and may succeed later. `unknown`, only from
   * send(): the event may have been executed, whatever `code` is.
   */
  outcome: 'refused' | 'failed' | 'unknown';
  /** The idempotency key of send(). */
  key?: string;
  /** The HTTP status, if there was an answer. */
  status?: number;
  /** The name of a rejected attribute. */
  attribute?: string;
  /** The header `Retry-After`. */
  retryAfterMs?: number;
  cause?: unknown;
}
