// Cuts the bytes of a connection into messages. The MessagePack library can decode a stream, but it finds
// the end of each chunk by throwing an exception, which costs more than decoding an order.
'use strict';

const { MESSAGE_BYTES } = require('./limits.js');

// For the type bytes from 0xc0 to 0xdf: the size of the number or length that follows. The protocol does not
// have the types with -1.
const WIDTHS = [
  0, -1, 0, 0, 1, 2, 4, -1, -1, -1, 4, 8, 1, 2, 4, 8,
  1, 2, 4, 8, -1, -1, -1, -1, -1, 1, 2, 4, 2, 4, 2, 4,
];

class Cutter {
  /** @type {Buffer} */
  #bytes = Buffer.alloc(0);
  #start = 0; // The offset of the next message.
  #at = 0; // The offset of its next value, which may not have arrived.
  #left = 1; // Its values from #at on.

  /** @param {Buffer} chunk */
  add(chunk) {
    const hasRest = this.#start < this.#bytes.length;
    this.#bytes = hasRest ? Buffer.concat([this.#bytes.subarray(this.#start), chunk]) : chunk;
    this.#at -= this.#start;
    this.#start = 0;
  }

  /** Returns the next message, or null if it is incomplete. Throws if it is invalid or too large. */
  next() {
    while (this.#left > 0 && this.#at < this.#bytes.length && this.#skip()) this.#left -= 1;
    if (this.#at + this.#left - this.#start > MESSAGE_BYTES) {
      throw new Error('the node sent a message that is too large');
    }
    if (this.#left > 0 || this.#at > this.#bytes.length) return null;
    const message = this.#bytes.subarray(this.#start, this.#at);
    this.#start = this.#at;
    this.#left = 1;
    return message;
  }

  /** Skips one value, or the header of a list or map. Returns false if the header is incomplete. */
  #skip() {
    const at = this.#at;
    const type = this.#bytes[at];
    const width = type >= 0xc0 && type <= 0xdf ? WIDTHS[type - 0xc0] : 0;
    if (width < 0) throw new Error('the node sent an invalid message');
    if (at + width >= this.#bytes.length) return false;
    this.#at += 1 + width;
    if (type < 0x80 || type > 0xdf) return true; // fixint
    if (type < 0x90) this.#left += 2 * (type - 0x80); // fixmap
    else if (type < 0xa0) this.#left += type - 0x90; // fixarray
    else if (type < 0xc0) this.#at += type - 0xa0; // fixstr
    else if (type >= 0xde) this.#left += 2 * this.#bytes.readUIntBE(at + 1, width); // map
    else if (type >= 0xdc) this.#left += this.#bytes.readUIntBE(at + 1, width); // array
    else if (type >= 0xd9 || (type >= 0xc4 && type <= 0xc6)) {
      this.#at += this.#bytes.readUIntBE(at + 1, width); // str, bin
    }
    return true;
  }
}

module.exports = { Cutter };
