import type { ResourceName } from '@holdfast/session/internal'
import { drawExponential } from '@holdfast/simulator'
import type { Client, ClientLock } from '../contract.ts'
import { Behaviour } from './behaviour.ts'

/** The default `pauseMs` of the deadlock search. */
const searchPauseMs = 100

/**
 * Client kind `ringer`: one party of a wait cycle, which becomes a deadlock. Each party holds one resource
 * and requests that of the next party. Sometimes a party cancels the request just before the deadlock search
 * would deny it. A party with an explicit owner sends its second request through another node.
 */
export class Deadlocker extends Behaviour {
  #first: ClientLock | undefined
  #second: { readonly client: Client; readonly lock: ClientLock } | undefined

  protected begin(client: Client): void {
    const { waitCycles } = this.setup
    if (!waitCycles.clients.includes(client)) waitCycles.clients.push(client)
    this.#first = undefined
    this.#second = undefined
    client.later(drawExponential(this.setup.random, this.setup.options.ringMs / 4), () => {
      if (!this.settling) this.#start(client)
    })
  }

  #start(client: Client): void {
    const { place, options, random } = this.setup
    const party = this.chance(options.ringOwnerShare) ? { owner: `party-${place}` } : {}
    this.#first = client.request({
      resource: this.#resource(place),
      mode: random.pick(['EX', 'PW', 'PR']),
      noQueue: false,
      useValue: false,
      notify: false,
      priority: random.pick([128, 128, 10, 200]),
      ...party,
    })
  }

  #resource(place: number): ResourceName {
    const { options } = this.setup
    return { space: options.spaces[0] ?? 'a', name: `ring-${place % options.ringSize}` }
  }

  protected held(client: Client, lock: ClientLock): void {
    const { options, random } = this.setup
    // The other parties get their first locks in this time.
    if (lock === this.#first) client.later(random.below(30), () => this.#requestNext(client, lock))
    else client.later(random.below(options.ringMs), () => this.#end(client))
  }

  #requestNext(client: Client, first: ClientLock): void {
    const { options, place, waitCycles, random } = this.setup
    if (this.settling || first.unlocking || this.#first !== first) return
    const { owner } = first.belief
    const others = waitCycles.clients.filter((other) => other.trusted)
    const requester = owner === undefined || others.length === 0 ? client : random.pick(others)
    const lock = requester.request({
      resource: this.#resource(place + 1),
      mode: 'EX',
      noQueue: false,
      useValue: false,
      notify: false,
      priority: random.pick([128, 128, 10, 200]),
      ...(owner === undefined ? {} : { owner }),
    })
    this.#second = { client: requester, lock }
    if (requester !== client) this.#watch(client, lock)
    if (!this.chance(options.ringBreakShare)) return
    const { deadlockMs = 1_000 } = options.opened ?? {}
    // The search begins when a call has waited for `deadlockMs` and a pause has passed. The search takes a few
    // milliseconds.
    const searchedAfter = deadlockMs + searchPauseMs + random.below(20)
    const after = random.pick([deadlockMs / 2, deadlockMs, searchedAfter, searchedAfter])
    client.later(after, () => this.#giveWay(client, lock))
  }

  /**
   * Polls a request that another client made for the same owner, because this client does not receive its
   * completion.
   */
  #watch(client: Client, lock: ClientLock): void {
    client.later(this.setup.options.ringMs, () => {
      if (this.#second?.lock !== lock) return
      if (lock.pending === undefined) this.#end(client)
      else this.#watch(client, lock)
    })
  }

  #giveWay(client: Client, lock: ClientLock): void {
    if (lock.pending === undefined || this.#second?.lock !== lock) return
    if (this.chance(50)) this.#second.client.cancel(lock)
    else this.#end(client)
  }

  override onDenied(client: Client, lock: ClientLock): void {
    if (lock === this.#first) this.#rest(client)
    else if (lock === this.#second?.lock) this.#end(client)
  }

  #end(client: Client): void {
    const second = this.#second
    if (second?.client.locks.has(second.lock.lock) === true) second.client.unlock(second.lock, {})
    const first = this.#first
    if (first !== undefined && client.locks.has(first.lock)) client.unlock(first, {})
    this.#rest(client)
  }

  #rest(client: Client): void {
    this.#first = undefined
    this.#second = undefined
    client.later(drawExponential(this.setup.random, this.setup.options.ringMs / 4), () => {
      if (!this.settling) this.#start(client)
    })
  }
}
