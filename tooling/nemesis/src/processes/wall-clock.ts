/**
 * Simulates wall-clock steps within one process. Load it before any package, because packages capture
 * `Date.now`.
 */
let steppedMs = 0
const realTime = Date.now
Date.now = () => realTime() + steppedMs
globalThis.Date = new Proxy(Date, {
  construct: (target, given: []) =>
    Reflect.construct(target, given.length === 0 ? [target.now()] : given),
})

export function stepWallClock(byMs: number): void {
  steppedMs += byMs
}
