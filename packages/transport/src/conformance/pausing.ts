import { expect, it, type TestContext } from 'vitest'
import { setImmediate } from '../timers.ts'
import { deliver, numberOf, type Probe, testFrame } from './probe.ts'
import { roundTrip } from './settle.ts'
import type { World } from './world.ts'

const BURST = 50

/** Declares the tests of a side that stops reading. */
export function describePausing(world: () => World): void {
  describeFramesOfPaused(world)
  describeOthersOfPaused(world)
}

function describeFramesOfPaused(world: () => World): void {
  it('delivers no frame while it is paused, and goes on where it stopped', async (test) => {
    const [a, b] = [await world().site('a'), await world().site('b')]
    const { dialer, acceptor } = await world().join(a, b)
    skipWithoutPause(test, acceptor)
    const { reliable, ordered } = world().fixture.capabilities
    await deliver(dialer, acceptor, testFrame(BURST, 10), reliable)
    acceptor.pause()
    acceptor.pause()
    const before = acceptor.frames.length
    for (let n = 0; n < BURST; n += 1) dialer.send(testFrame(n, 200))
    await roundTrip(world())
    expect(acceptor.frames.length).toBe(before)
    // A pause stops one direction only.
    await deliver(acceptor, dialer, testFrame(1, 10), reliable)
    acceptor.resume()
    acceptor.resume()
    await deliver(dialer, acceptor, testFrame(BURST + 1, 10), reliable)
    expect(acceptor.wasReentered).toBe(false)
    if (!reliable) return
    await acceptor.until('what waited', () => acceptor.frames.length === before + BURST + 1)
    const got = acceptor.frames.slice(before, before + BURST).map(numberOf)
    if (ordered) expect(got).toEqual([...Array(BURST).keys()])
  })

  it('can pause from inside an event, and nothing more of the same burst comes', async (test) => {
    const [a, b] = [await world().site('a'), await world().site('b')]
    const { dialer, acceptor } = await world().join(a, b)
    skipWithoutPause(test, acceptor)
    const { reliable } = world().fixture.capabilities
    const pausing = acceptor.until('the first frame', () => {
      if (acceptor.frames.length === 0) return false
      acceptor.pause()
      return true
    })
    for (let n = 0; n < BURST; n += 1) dialer.send(testFrame(n, 20))
    await pausing
    await roundTrip(world())
    expect(acceptor.frames.length).toBe(1)
    acceptor.resume()
    if (reliable) {
      await acceptor.until('what waited', () => acceptor.frames.length === BURST)
    } else await deliver(dialer, acceptor, testFrame(BURST, 10), false)
  })
}

function describeOthersOfPaused(world: () => World): void {
  it('makes the sender wait when nobody reads', async (test) => {
    if (!world().fixture.capabilities.reliable) return
    const limits = { frameBytesMax: 8_192, queuedBytesMax: 64 * 1_024 }
    const [a, b] = [await world().site('a', { limits }), await world().site('b', { limits })]
    const { dialer, acceptor } = await world().join(a, b)
    skipWithoutPause(test, acceptor)
    acceptor.pause()
    let sent = 0
    // The system has queues of its own. Only frames beyond them wait in the channel.
    const bytesMax = 64 * 1_024 * 1_024
    for (let result = 'sent'; result === 'sent' && sent * 8_192 < bytesMax; sent += 1) {
      result = dialer.send(testFrame(sent, 8_192))
      await new Promise((resolve) => setImmediate(resolve))
    }
    expect(dialer.channel.queuedBytes).toBeGreaterThan(limits.queuedBytesMax)
    expect([acceptor.frames.length, dialer.timesWritable]).toEqual([0, 0])
    acceptor.resume()
    await dialer.until('room in the channel', () => dialer.timesWritable > 0)
    await acceptor.until('what waited', () => acceptor.frames.length === sent)
    expect(dialer.channel.queuedBytes).toBe(0)
  })

  it('tells of the end of a paused channel when it is closed here', async (test) => {
    const [a, b] = [await world().site('a'), await world().site('b')]
    const { dialer, acceptor } = await world().join(a, b)
    skipWithoutPause(test, acceptor)
    acceptor.pause()
    acceptor.close()
    await acceptor.until('the end here', () => acceptor.closes.length > 0)
    await dialer.until('the end there', () => dialer.closes.length > 0)
    expect(acceptor.wasReentered).toBe(false)
  })
}

/** An adapter may have none of the three members. One that has any must pass. */
function skipWithoutPause(test: TestContext, { channel }: Probe): void {
  const members = [channel.pause, channel.resume, channel.queuedBytes]
  if (members.every((member) => member === undefined)) test.skip('the adapter cannot pause')
}
