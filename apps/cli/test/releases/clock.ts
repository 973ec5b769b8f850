/**
 * Sets the wall clock of this process to `FIXTURE_TIME`, since tickets and markers expire.
 * `--import` loads it first, because Holdfast keeps the `Date.now` that it finds.
 */
const { now } = Date
let aheadMs = 0
Date.now = () => now() + aheadMs

export function setClock(at: number): void {
  aheadMs = at - now()
}

setClock(Number(process.env['FIXTURE_TIME'] ?? now()))
