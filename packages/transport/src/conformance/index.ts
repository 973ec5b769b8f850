/**
 * The conformance kit: the tests that every adapter must pass. The kit needs only the contract and vitest.
 *
 *     describeTransport('my transport', {
 *       capabilities: { ordered: true, reliable: true },
 *       createTransport: (identity, limits) => myTransport({ identity, limits }),
 *     })
 */
import { afterEach, beforeEach, describe } from 'vitest'
import { describeBackpressure } from './backpressure.ts'
import { describeBuffering } from './buffering.ts'
import { describeCancellation } from './cancellation.ts'
import { describeClosing } from './closing.ts'
import type { TransportFixture } from './fixture.ts'
import { describeFrames } from './frames.ts'
import { describeIdentity } from './identity.ts'
import { describeLinkOnTop } from './link-on-top.ts'
import { describeManyChannels } from './many-channels.ts'
import { describePausing } from './pausing.ts'
import { describeRefusals } from './refusals.ts'
import { createWorld, type World } from './world.ts'

export type { TransportFixture } from './fixture.ts'

/** Declares the tests of an adapter. Call it at the top of a test file. */
export function describeTransport(name: string, fixture: TransportFixture): void {
  describe(name, () => {
    let world: World
    beforeEach(() => {
      world = createWorld(fixture)
    })
    afterEach(() => world.close())
    const current = (): World => world

    describe('identity', () => describeIdentity(current))
    describe('refusals', () => describeRefusals(current))
    describe('cancellation', () => describeCancellation(current))
    describe('many channels', () => describeManyChannels(current))
    describe('frames', () => describeFrames(current))
    describe('pressure', () => describeBackpressure(current))
    describe('pausing', () => describePausing(current))
    describe('keeping', () => describeBuffering(current))
    describe('ends', () => describeClosing(current))
    describe('a link on top', () => describeLinkOnTop(current))
  })
}
