/** One number: the `sharedNow` of a recent turn of this event loop. */
const turnAt = new Float64Array(new SharedArrayBuffer(8))

/** All programs of an event loop share it. So a crowd that keeps the loop busy is not taken for a block. */
export const lastTurn = (): Float64Array => turnAt
