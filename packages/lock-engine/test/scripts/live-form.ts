/**
 * Gives a step-by-step scenario its live form, which real nodes can play. The simulator plays that form, and writes its
 * events and locks into it. As a program, this file prints all live forms as JSON for the tests of the command.
 *
 *   in the scenario           in the live form        on real nodes
 *   halt                      kill                    SIGKILL
 *   cut, without=             freeze                  SIGSTOP, until the others evict the node
 *   leaving=                  leave                   SIGTERM
 *   boot                      start                   the node starts and joins
 *   weightless=               drain, resume           an operator's order
 *   move=                     move                    the target node takes NL locks until the tree has moved
 *   any other view or change  renew                   an order makes a view with the same members
 *   tick, sleep               sleep                   the test waits
 *   holders, queues           locks                   a query must show the simulator's locks and masters
 *   master                    a request, and locks    each node's request must reach the simulator's master
 *
 * The live form drops all other remarks, the calls of sessions whose node has gone, and moves that no real master
 * would propose. It also lacks the loss of a lock that was never granted, which no client passes on. Each change gets
 * its own view, and the last node always stays. A witness has most votes, so the cluster survives any deaths.
 */
import { globSync, readFileSync } from 'node:fs'
import { writeHeard } from '../../src/script/index.ts'
import type { Heard } from './cast.ts'
import { held } from './held.ts'
import { StepPlayer, variantsOf } from './steps.ts'

/** A busy machine makes its next calls within this timeout, ms. The shortest pause for a `tick` outlasts it. */
const TIMEOUT_MS = 3_000
/** A longer pause changes nothing, because each unused name has lost its master by then. */
const PAUSE_MS_MAX = 20_000

export function liveForms() {
  const cwd = new URL('../../scenarios/step-by-step/', import.meta.url)
  return globSync('*/*.hold', { cwd }).map((file) => {
    const [written = []] = variantsOf(readFileSync(new URL(file, cwd), 'utf8'))
    const form = new LiveForm()
    for (const text of written.filter((line) => !line.startsWith(' '))) form.add(text)
    form.check()
    const told = written.filter((line) => line.startsWith(' '))
    return { file, lines: form.lines, isAsWritten: held(told, form.heard).join() === told.join() }
  })
}

class LiveForm {
  readonly lines: string[] = []
  readonly heard: Heard[] = []
  readonly #player = new StepPlayer()
  readonly #drained = new Set<string>()
  /** The nodes have agreed on a view since the last view of the scenario. */
  #hasChanged = false

  get #running(): readonly string[] {
    return this.#player.cast.world.running.map(({ id }) => `${id}`)
  }

  add(text: string): void {
    const [command = '', remark = ''] = text.split(/ ?#! /)
    const [verb = '', word = ''] = remark.split(' ')
    const term = (name: string) => remark.split(` ${name}=`)[1]?.split(' ')[0]?.split(/[,:>]/)
    const verbs: Readonly<Record<string, () => unknown>> = {
      nodes: () => this.#play(`#! nodes ${word}`),
      index: () => this.#player.play(text),
      tick: () => this.#call(`sleep ${Math.max(+word, TIMEOUT_MS + 1_000)}`),
      halt: () => this.#stop('kill', word),
      cut: () => this.#stop('freeze', word),
      boot: () => this.#change(`start n${word}`, text, this.#view(word)),
      view: () => this.#changeBy(term),
      change: () => this.#changeBy(term),
      holders: () => this.check(),
      queues: () => this.check(),
      master: () => (term('for') ?? this.#running).map((id) => this.#ask(word, id)),
    }
    if (command === '') verbs[verb]?.()
    else this.#call(command.replace(/timeout=\S+/, `timeout=${TIMEOUT_MS}`))
  }

  /** Notes each lock with its master, its holder, its mode, and the mode that it waits for. */
  check(): void {
    const locks = this.#locks().map((one) =>
      [one.master, `n${one.holder}`, one.granted, one.wanted].join(':'),
    )
    this.lines.push(['#! locks', ...locks.sort()].join(' '))
  }

  #locks() {
    return this.#player.cast.world.running
      .flatMap(({ id, engine }) => engine.locks(100).map((lock) => ({ ...lock, master: `n${id}` })))
      .filter(({ resource, isUnlisted }) => resource.space === 'test' && !isUnlisted)
  }

  /** A session whose node has gone makes no more calls. */
  #call(text: string): void {
    const { session, step } = this.#player.cast.read(text)
    if (step.kind === 'sleep') this.#play(`sleep ${Math.min(step.forMs, PAUSE_MS_MAX)}`)
    else if (session?.process.state !== 'halted') this.#play(text)
  }

  /** A request from this node shows which master the node reaches. */
  #ask(name: string, id: string): void {
    if (!this.#running.includes(id) || this.#drained.has(id)) return
    this.#play(`session asker n${id}`)
    this.#play(`asker: request asked ${name} NL expedite`)
    this.check()
    this.#play('unlock asked')
    this.#play('asker: close')
  }

  #changeBy(term: (name: string) => readonly string[] | undefined): void {
    for (const id of term('without') ?? []) this.#stop('freeze', id)
    for (const id of term('leaving') ?? []) this.#stop('leave', id)
    for (const id of this.#running) {
      const isWeightless = term('weightless')?.includes(id) === true
      if (isWeightless === this.#drained.has(id)) continue
      if (!this.#drained.delete(id)) this.#drained.add(id)
      this.#change(`${isWeightless ? 'drain' : 'resume'} n${id}`)
    }
    const [resource = '', from = '', to = ''] = term('move') ?? []
    const name = this.#player.actual(resource)
    // A real master gives away only a tree that it has, and only to another node that may take it.
    const isThere = this.#locks().some(
      (one) => one.resource.name === name && one.master === `n${from}`,
    )
    if (isThere && from !== to && this.#running.includes(to) && !this.#drained.has(to)) {
      this.#change(`move n${to} ${name}`, `${this.#view()} move=${resource}:${from}>${to}`)
    }
    if (!this.#hasChanged) this.#change('renew')
    this.#hasChanged = false
  }

  /** The last node stays. A leaving node hands its trees over, and then ends its sessions. */
  #stop(verb: string, id: string): void {
    if (!this.#running.includes(id) || this.#running.length === 1) return
    const { world } = this.#player.cast
    if (verb === 'leave') {
      this.#player.play(`${this.#view()} leaving=${id}`)
      for (const one of world.sessions) if (one.process.id === +id && !one.closed) world.close(one)
      world.settle()
    }
    this.#change(`${verb} n${id}`, `#! halt ${id}`)
  }

  #view(newcomer?: string): string {
    const weightless = [...this.#drained, ...(newcomer ?? [])]
    return `#! change weightless=${weightless.join() || 'none'}`
  }

  #change(deed: string, ...steps: readonly string[]): void {
    this.#play(`#! ${deed}`, [...steps, this.#view()])
    this.check()
    this.#hasChanged = true
  }

  /** The simulator takes the steps. The live form gets the line, and the events of these steps. */
  #play(line: string, steps: readonly string[] = [line]): void {
    for (const step of steps) this.#player.play(step)
    // A client reports no loss of a lock that was never granted.
    const heard = this.#player.cast.takeHeard().filter((one) => !isLossOfNothing(one))
    this.heard.push(...heard.filter(({ of }) => !('lock' in of && of.lock === 'asked')))
    this.lines.push(
      line.replace(/(?<=(?:request|adopt) \S+ )\S+/, (name) => this.#player.actual(name)),
      ...heard.map((one) => `  ${writeHeard(one).replace(/(token|epoch)=\d+/, '$1=any')}`),
    )
  }
}

function isLossOfNothing({ event, session }: Heard): boolean {
  const completions = event.kind === 'lost' && session.locks.get(event.lock)?.completions
  return completions ? !completions.some(({ outcome }) => outcome === 'granted') : false
}

if (import.meta.main) console.log(JSON.stringify(liveForms(), undefined, 1))
