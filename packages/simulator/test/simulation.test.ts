import type { Instant, Machine } from '@holdfast/primitives'
import { describe, expect, test } from 'vitest'
import type { Program, Simulation, SimulationOptions } from '../src/index.ts'
import { createSimulation, cutBetween, isolate } from '../src/index.ts'

type Input =
  | { readonly kind: 'tick' }
  | { readonly kind: 'say'; readonly to: string; readonly text: string }
  | { readonly kind: 'heard'; readonly from: string; readonly text: string }
  | { readonly kind: 'save'; readonly text: string }
  | { readonly kind: 'stored'; readonly write: number }
  | { readonly kind: 'failed'; readonly write: number }
  | { readonly kind: 'wake'; readonly at: Instant }
  | { readonly kind: 'guard' }

type Output =
  | { readonly kind: 'send'; readonly to: string; readonly text: string }
  | { readonly kind: 'store'; readonly write: number; readonly record: string }

interface Recorder extends Machine<Input, Output> {
  readonly heard: string[]
  readonly record: unknown
}

/** Writes down what it was given, and when by its own clock. */
function createRecorder(record: unknown): Recorder {
  const heard: string[] = []
  let outputs: Output[] = []
  let deadline: Instant | undefined
  let write = 0
  const show = (input: Input): string => {
    if (input.kind === 'heard') return `${input.from}:${input.text}`
    return input.kind
  }
  return {
    heard,
    record,
    handle(input, now) {
      heard.push(`${show(input)}@${Math.round(now)}`)
      if (input.kind === 'say') outputs.push({ kind: 'send', to: input.to, text: input.text })
      if (input.kind === 'save') {
        write += 1
        outputs.push({ kind: 'store', write, record: input.text })
      }
      if (input.kind === 'wake') deadline = input.at
      if (input.kind === 'tick') deadline = undefined
    },
    drain() {
      const drained = outputs
      outputs = []
      return drained
    },
    deadline: () => deadline,
  }
}

const program: Program<Input, Output, string, Recorder> = {
  create: ({ record }) => createRecorder(record),
  effect(output) {
    if (output.kind === 'send') return { kind: 'send', to: output.to, packets: [output.text] }
    return output
  },
  tick: () => ({ kind: 'tick' }),
  received: (from, text) => [{ kind: 'heard', from: from.node, text }],
  stored: (write) => ({ kind: 'stored', write }),
  storeFailed: (write) => ({ kind: 'failed', write }),
}

type World = Simulation<Input, Output, string, Recorder>

function world(extra: Partial<SimulationOptions<Input, Output, string, Recorder>> = {}): World {
  const simulation = createSimulation({
    seed: 1,
    nodes: [
      { name: 'a', timerLateMs: 0 },
      { name: 'b', timerLateMs: 0 },
    ],
    program,
    ...extra,
  })
  simulation.network.setDefaultPath({
    latency: { kind: 'constant', ms: 5 },
    lossPerMille: 0,
    repeatPerMille: 0,
    ordered: false,
  })
  for (const node of simulation.nodes) node.start()
  return simulation
}

const say = (text: string, to = 'b'): Input => ({ kind: 'say', to, text })
const heardBy = (simulation: World, name: string): readonly string[] =>
  simulation.node(name).machine?.heard ?? []

describe('time', () => {
  test('a clock of another rate and offset shows its own time, and its timers follow it', () => {
    const simulation = world({
      nodes: [{ name: 'a', clockRate: 2, clockOffsetMs: 1_000, timerLateMs: 0 }],
    })
    simulation.node('a').give({ kind: 'wake', at: 1_500 })
    simulation.run(249)
    expect(heardBy(simulation, 'a')).toEqual(['wake@1000'])
    simulation.run(251)
    expect(heardBy(simulation, 'a')).toEqual(['wake@1000', 'tick@1500'])
  })

  test('a machine that asks for ticks without end is found', () => {
    const spinning: Program<Input, Output, string, Recorder> = {
      ...program,
      create: () => ({ ...createRecorder(undefined), deadline: () => 0 }),
    }
    const simulation = createSimulation({ seed: 1, nodes: [{ name: 'a' }], program: spinning })
    expect(() => {
      simulation.node('a').start()
      simulation.run(10_000)
    }).toThrow(/ticks without end/)
  })

  test('a task that repeats itself at one instant is found', () => {
    const simulation = world()
    const again = (): void => simulation.after(0, again)
    again()
    expect(() => simulation.run(1)).toThrow(/time goes on/)
  })
})

describe('network', () => {
  test('a packet arrives after the latency of its path', () => {
    const simulation = world()
    simulation.node('a').give(say('hello'))
    simulation.run(4)
    expect(heardBy(simulation, 'b')).toEqual([])
    simulation.run(5)
    expect(heardBy(simulation, 'b')).toEqual(['a:hello@5'])
  })

  test('the first rule that decides wins, and a removed rule decides nothing', () => {
    const simulation = world()
    const remove = simulation.network.install(({ packet }) =>
      packet === 'twice' ? { delaysMs: [1, 2] } : 'pass',
    )
    const heal = simulation.network.install(isolate('b'))
    simulation.node('a').give(say('twice'))
    simulation.node('a').give(say('once'))
    simulation.run(10)
    expect(heardBy(simulation, 'b')).toEqual(['a:twice@1', 'a:twice@2'])
    remove()
    simulation.node('a').give(say('twice'))
    simulation.run(20)
    expect(heardBy(simulation, 'b')).toHaveLength(2)
    heal()
    simulation.node('a').give(say('twice'))
    simulation.run(30)
    expect(heardBy(simulation, 'b')).toHaveLength(3)
  })

  test('a packet reaches only the start that listened when it was sent', () => {
    const simulation = world()
    simulation.node('a').give(say('late'))
    simulation.node('b').crash()
    simulation.node('b').start()
    simulation.node('a').give(say('fresh'))
    simulation.run(10)
    expect(heardBy(simulation, 'b')).toEqual(['a:fresh@5'])
  })

  test('a packet of a process that has died since still arrives', () => {
    const simulation = world()
    simulation.node('a').give(say('last words'))
    simulation.node('a').crash()
    simulation.run(10)
    expect(heardBy(simulation, 'b')).toEqual(['a:last words@5'])
  })

  test('an ordered path keeps the order that an unordered one breaks', () => {
    const orders = [true, false].map((ordered) => {
      const simulation = world()
      const latency = { kind: 'uniform', minMs: 0, maxMs: 50 } as const
      simulation.network.setPath('a', 'b', {
        latency,
        lossPerMille: 0,
        repeatPerMille: 0,
        ordered,
      })
      for (let number = 10; number < 40; number += 1) simulation.node('a').give(say(`${number}`))
      simulation.run(100)
      const arrived = heardBy(simulation, 'b').map((text) => text.slice(2, 4))
      expect(arrived).toHaveLength(30)
      return arrived.join() === [...arrived].sort().join()
    })
    expect(orders).toEqual([true, false])
  })

  test('a cut between two sides leaves each side connected', () => {
    const simulation = world({ nodes: ['a', 'b', 'c'].map((name) => ({ name })) })
    simulation.network.install(cutBetween(['a', 'b'], ['c']))
    simulation.node('a').give(say('near'))
    simulation.node('a').give(say('far', 'c'))
    simulation.run(10)
    expect(heardBy(simulation, 'b')).toHaveLength(1)
    expect(heardBy(simulation, 'c')).toHaveLength(0)
  })
})

describe('processes', () => {
  test('what arrives during a pause is handled in one turn behind the late tick', () => {
    const simulation = world()
    simulation.node('b').give({ kind: 'wake', at: 3 })
    simulation.node('b').pause()
    simulation.node('a').give(say('one'))
    simulation.run(100)
    simulation.node('b').resume()
    expect(heardBy(simulation, 'b')).toEqual(['wake@0', 'tick@100', 'a:one@100'])
  })

  test('a process at work lets inputs wait; lanes have their turn, and so has a tick', () => {
    const heard = (from: string): Input => ({ kind: 'heard', from, text: '' })
    const lanes = {
      laneOf: (input: Input) => (input.kind === 'heard' ? input.from.charCodeAt(0) : undefined),
      overtakes: () => false,
    }
    const simulation = createSimulation({
      seed: 1,
      nodes: [{ name: 'a', inputMs: 4 }],
      program: { ...program, lanes },
    })
    const node = simulation.node('a')
    node.start()
    for (const from of 'xxxxxxxxxxy') node.give(heard(from))
    node.give({ kind: 'wake', at: 1 })
    simulation.run(1_000)
    expect(heardBy(simulation, 'a')).toEqual([
      ...['x:@0', 'wake@4', 'x:@4', 'tick@4'],
      ...['y:@16', 'x:@16', 'x:@24', 'x:@24', 'x:@32', 'x:@32', 'x:@40', 'x:@40', 'x:@48'],
    ])
  })

  test('the clock stands still during a suspend, and the guard comes first', () => {
    const simulation = world()
    simulation.node('b').give({ kind: 'wake', at: 50 })
    simulation.run(20)
    simulation.node('b').suspend()
    simulation.node('a').give(say('one'))
    simulation.run(1_020)
    simulation.node('b').resume({ first: { kind: 'guard' } })
    simulation.run(1_060)
    expect(heardBy(simulation, 'b')).toEqual(['wake@0', 'guard@20', 'a:one@20', 'tick@50'])
  })

  test('a crash between two outputs loses the second', () => {
    const simulation = world()
    simulation.node('a').crashAfterOutputs(1)
    simulation.node('a').give(say('first'))
    simulation.node('a').give(say('second'))
    simulation.run(10)
    expect(heardBy(simulation, 'b')).toEqual(['a:first@5'])
    expect(simulation.node('a').state).toBe('down')
  })
})

describe('disks', () => {
  test('a durable record is read at the next start, a lost one is not', () => {
    const simulation = world()
    const node = simulation.node('a')
    node.give({ kind: 'save', text: 'kept' })
    simulation.run(10)
    expect(heardBy(simulation, 'a')[1]).toMatch(/^stored@/)
    node.crash()
    node.start()
    expect(node.machine?.record).toBe('kept')
    node.crash()
    node.disk.record = undefined
    node.start()
    expect(node.machine?.record).toBeUndefined()
  })

  test('a write under way at a crash is kept on some seeds and lost on others', () => {
    const found = new Set<unknown>()
    for (let seed = 0; seed < 20; seed += 1) {
      const simulation = world({ seed })
      const node = simulation.node('a')
      node.give({ kind: 'save', text: 'unsure' })
      node.crash()
      node.start()
      found.add(node.machine?.record)
    }
    expect([...found].sort()).toEqual(['unsure', undefined])
  })

  test('a failed write says so and leaves the old record', () => {
    const simulation = world()
    const node = simulation.node('a')
    node.disk.setBehaviour({ latency: { kind: 'constant', ms: 1 }, failurePerMille: 1_000 })
    node.give({ kind: 'save', text: 'never' })
    simulation.run(5)
    expect(heardBy(simulation, 'a')[1]).toBe('failed@1')
    node.crash()
    node.start()
    expect(node.machine?.record).toBeUndefined()
  })
})

describe('one seed', () => {
  const play = (seed: number): string => {
    const simulation = world({ seed, traceEntriesMax: 10 })
    simulation.network.setDefaultPath({
      latency: { kind: 'exponential', minMs: 1, meanMs: 20 },
      lossPerMille: 200,
      repeatPerMille: 200,
      ordered: false,
    })
    for (let number = 0; number < 50; number += 1) simulation.node('a').give(say(`${number}`))
    simulation.run(1_000)
    expect(simulation.trace.entries()).toHaveLength(10)
    expect(simulation.trace.forgotten).toBeGreaterThan(10)
    return simulation.digest()
  }

  test('gives one digest, and another seed another', () => {
    expect(play(7)).toBe(play(7))
    expect(play(7)).not.toBe(play(8))
  })
})
