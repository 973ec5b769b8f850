import { drive, type Tick } from '@holdfast/driver'
import type { Instant, Machine } from '@holdfast/primitives'
import type { LaneRules } from '@holdfast/primitives/internal'
import { describe, expect, it } from 'vitest'
import { createFakeClock } from './fake-clock.ts'

type Input = { readonly kind: 'say'; readonly word: string } | { readonly kind: 'lost' }

/** Says back what it hears, and ticks at the deadline it is given. */
function createEcho(): Machine<Input | Tick, string> & { wake(at: Instant | undefined): void } {
  let outputs: string[] = []
  let deadline: Instant | undefined
  let inside = false
  return {
    handle(input, now) {
      expect(inside).toBe(false)
      inside = true
      if (input.kind === 'tick') deadline = undefined
      outputs.push(`${input.kind === 'say' ? input.word : input.kind}@${now}`)
      inside = false
    },
    drain() {
      const drained = outputs
      outputs = []
      return drained
    },
    deadline: () => deadline,
    wake(at) {
      deadline = at
    },
  }
}

interface Given {
  readonly onOutput?: (output: string) => void
  readonly lanes?: LaneRules<Input>
  readonly isBatched?: (input: Input) => boolean
  /** How long the machine works on one input. */
  readonly workMs?: number
}

function start(options: Given = {}) {
  const clock = createFakeClock()
  const echo = createEcho()
  const machine: typeof echo = {
    ...echo,
    handle(input, now) {
      echo.handle(input, now)
      clock.stall(options.workMs ?? 0)
    },
  }
  const turns: (readonly string[])[] = []
  const driver = drive<Input, string>({
    machine,
    clock,
    execute(outputs) {
      turns.push(outputs)
      for (const output of outputs) options.onOutput?.(output)
    },
    clockJumped: () => ({ kind: 'lost' }),
    isBatched: options.isBatched,
    ...(options.lanes === undefined ? {} : { lanes: options.lanes }),
  })
  return { clock, machine, turns, driver }
}

const say = (word: string): Input => ({ kind: 'say', word })

/** Runs the promises that wait, and nothing that the clock has set for soon. */
async function endOfTask(): Promise<void> {
  for (let index = 0; index < 3; index += 1) await Promise.resolve()
}

describe('a driver', () => {
  it('lets inputs bypass it after any pause, but not behind a waiting one', async () => {
    const { clock, driver } = start()
    await clock.settle()
    clock.stall(1_000)
    expect(driver.mayBypass(1, clock.now())).toBe(true)
    driver.push(say('a'))
    expect(driver.mayBypass(1, clock.now())).toBe(false)
  })

  it('lets a flood bypass it for one time slice in each turn of the event loop', async () => {
    const { clock, driver } = start()
    for (let turn = 0; turn < 3; turn += 1) {
      await clock.settle()
      const begun = clock.now()
      for (let frame = 0; frame < 100 && driver.mayBypass(100, clock.now()); frame += 1)
        clock.stall(1)
      expect(clock.now() - begun).toBe(7)
    }
  })

  it('handles batched inputs of several tasks in one turn, and others in their own task', async () => {
    const { clock, turns, driver } = start({ isBatched: (input) => input.word !== 'now' })
    await clock.settle()
    for (const word of ['now', 'a', 'b']) {
      driver.push(say(word))
      await endOfTask()
    }
    expect(turns.map(({ length }) => length)).toEqual([1])
    await clock.settle()
    expect(turns.map(({ length }) => length)).toEqual([1, 2])
  })

  it('sends the outputs of half of many inputs early, and does not cut a few', async () => {
    const { clock, turns, driver } = start()
    for (let count = 0; count < 190; count += 1) driver.push(say('a'))
    await clock.settle()
    expect(turns.map(({ length }) => length)).toEqual([95, 95])
  })

  it('handles all inputs of a turn, then carries out the orders together', async () => {
    const { clock, turns, driver } = start()
    driver.push(say('a'))
    driver.push(say('b'))
    expect(turns).toEqual([])
    await clock.settle()
    expect(turns).toEqual([['a@1000', 'b@1000']])
  })

  it('never enters the machine from its own orders', async () => {
    const { clock, turns, driver } = start({
      onOutput(output) {
        if (output === 'a@1000') driver.push(say('answer'))
      },
    })
    driver.push(say('a'))
    driver.push(say('b'))
    await clock.settle()
    expect(turns).toEqual([['a@1000', 'b@1000'], ['answer@1000']])
  })

  it('ticks the machine at its deadline, by one timer', async () => {
    const { clock, machine, turns, driver } = start()
    machine.wake(1_300)
    driver.push(say('a'))
    await clock.settle()
    expect(clock.alarms).toBe(1)
    await clock.advance(299)
    expect(turns.flat()).toEqual(['a@1000'])
    await clock.advance(1)
    expect(turns.flat()).toEqual(['a@1000', 'tick@1300'])
    expect(clock.alarms).toBe(0)
  })

  it('follows a deadline that comes nearer, and one that moves away', async () => {
    const { clock, machine, turns, driver } = start()
    machine.wake(5_000)
    driver.push(say('a'))
    await clock.settle()
    machine.wake(1_100)
    driver.push(say('b'))
    await clock.settle()
    expect(clock.alarms).toBe(1)
    machine.wake(1_200)
    await clock.advance(199)
    expect(turns.flat()).toEqual(['a@1000', 'b@1000'])
    await clock.advance(1)
    expect(turns.flat().at(-1)).toBe('tick@1200')
  })

  it('asks a machine that begins with a deadline', async () => {
    const clock = createFakeClock()
    const machine = createEcho()
    machine.wake(1_000)
    const outputs: string[] = []
    drive<Input, string>({ machine, clock, execute: (some) => void outputs.push(...some) })
    await clock.settle()
    expect(outputs).toEqual(['tick@1000'])
  })

  it('reads what has arrived before it ticks', async () => {
    const { clock, machine, turns, driver } = start()
    machine.wake(1_100)
    driver.push(say('first'))
    await clock.settle()
    // The alarm is late, as after a stop of the process; what arrived meanwhile is read in its turn.
    clock.after(100, () => driver.push(say('waited in the socket')))
    await clock.advance(500)
    expect(turns.flat().slice(1)).toEqual(['waited in the socket@1100', 'tick@1100'])
  })

  it('tells of lost time before anything else', async () => {
    const { clock, turns, driver } = start()
    await clock.advance(200)
    clock.suspend(60_000)
    driver.push(say('after'))
    await clock.settle()
    expect(turns.flat()).toEqual(['lost@1200', 'after@1200'])
  })

  it('tells of lost time also when no turn of the event loop came between', async () => {
    const { clock, turns, driver } = start()
    await clock.advance(200)
    driver.push(say('wakes the loop'))
    await clock.settle()
    clock.suspend(60_000)
    driver.push(say('after'))
    await endOfTask()
    expect(turns.flat().slice(1)).toEqual(['lost@1200', 'after@1200'])
  })

  it('handles an input when its task has ended, without the event loop', async () => {
    const { clock, turns, driver } = start()
    await clock.settle()
    driver.push(say('a'))
    expect(turns).toEqual([])
    await endOfTask()
    expect(turns).toEqual([['a@1000']])
  })

  it('lets the event loop have its turn every few milliseconds', async () => {
    const { clock, turns, driver } = start({ workMs: 2 })
    await clock.settle()
    for (const word of ['a', 'b', 'c', 'd']) {
      driver.push(say(word))
      await endOfTask()
    }
    expect(turns.flat()).toEqual(['a@1000', 'b@1002', 'c@1004'])
    await clock.settle()
    expect(turns.flat().at(-1)).toBe('d@1006')
  })

  it('ends a turn after some work, and sends what was ordered, before it goes on', async () => {
    const { clock, turns, driver } = start({ workMs: 4 })
    await clock.settle()
    for (const word of ['a', 'b', 'c', 'd', 'e']) driver.push(say(word))
    await endOfTask()
    expect(turns).toEqual([['a@1000', 'b@1004']])
    await clock.settle()
    expect(turns.slice(1)).toEqual([['c@1008', 'd@1012'], ['e@1016']])
  })

  it('lets each lane have its turn, and says who should hold back', async () => {
    const rooms: (number | undefined)[] = []
    const { clock, turns, driver } = start({
      lanes: {
        laneOf: (input) => (input.kind === 'say' ? input.word.charCodeAt(0) : undefined),
        overtakes: () => false,
        hasRoom: (lane) => rooms.push(lane),
      },
    })
    const taken = Array.from({ length: 5_000 }, () => driver.push(say('a')))
    expect([taken.indexOf(false), driver.push(say('b'))]).toEqual([2_047, true])
    expect(rooms).toEqual([])
    await clock.settle()
    expect(turns.flat().indexOf('b@1000')).toBe(8)
    expect([turns.flat().length, rooms]).toEqual([5_001, [97]])
  })

  it('lets what others said go before a tick, but not for ever', async () => {
    const { clock, machine, turns, driver } = start({ workMs: 20 })
    await clock.settle()
    machine.wake(1_000)
    for (let index = 0; index < 5; index += 1) driver.push(say('a'))
    await clock.settle()
    expect(turns.flat().at(-1)).toBe('tick@1080')
    machine.wake(1_000)
    for (let index = 0; index < 30; index += 1) driver.push(say('a'))
    await clock.settle()
    const kinds = turns.flat().map((output) => output.split('@')[0])
    expect(kinds.slice(6).indexOf('tick')).toBe(10)
  })

  it('asks a machine that has more to do in each turn of the event loop, behind its inputs', async () => {
    const { clock, machine, turns, driver } = start()
    const { handle } = machine
    let portions = 0
    machine.handle = (input, now) => {
      handle(input, now)
      if (input.kind !== 'tick') return
      portions += 1
      machine.wake(portions < 4 ? now : undefined)
      if (portions === 2) driver.push(say('meanwhile'))
    }
    machine.wake(1_000)
    await clock.settle()
    expect(turns).toEqual([
      ['tick@1000'],
      ['tick@1000'],
      ['meanwhile@1000', 'tick@1000'],
      ['tick@1000'],
    ])
    expect(clock.alarms).toBe(0)
  })

  it('does nothing more once it was stopped', async () => {
    const { clock, machine, turns, driver } = start()
    machine.wake(1_100)
    driver.push(say('a'))
    await clock.settle()
    driver.push(say('b'))
    driver.stop()
    driver.stop()
    driver.push(say('c'))
    await clock.advance(1_000)
    expect(turns.flat()).toEqual(['a@1000'])
    expect(clock.alarms).toBe(0)
  })
})
