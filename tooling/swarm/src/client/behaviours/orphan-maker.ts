import type { LockMode, ResourceName } from '@holdfast/session/internal'
import type { Client, ClientLock } from '../contract.ts'
import { Behaviour } from './behaviour.ts'

const modes: readonly LockMode[] = ['EX', 'PW', 'PR', 'PR', 'CR']

/**
 * Client kind `testator`: takes persistent locks, leaves them as orphans, and adopts the orphans of others by
 * name, mode and owner. Some of the locks have a parent, and some cover only a range.
 */
export class OrphanMaker extends Behaviour {
  protected begin(client: Client): void {
    const { options } = this.setup
    this.again(client, options.thinkMs, () => this.#act(client))
  }

  protected held(client: Client, lock: ClientLock): void {
    const { options, random } = this.setup
    client.later(random.below(2 * options.holdMs), () => {
      if (lock.pending !== undefined || lock.unlocking || !client.locks.has(lock.lock)) return
      const what = random.below(100)
      if (this.settling || what < 30) this.giveUp(client, lock)
      else if (what < 44) this.#requestChild(client, lock)
      else if (what < 61) this.#die(client)
      else if (what < 70 && !hasBelow(client, lock)) client.unlock(lock, { orphan: true })
    })
  }

  #act(client: Client): void {
    const { random } = this.setup
    if (client.locks.size >= 4) {
      if (this.chance(20)) this.#die(client)
      return
    }
    const { resource, owner } = this.#drawTarget()
    const named = { resource, mode: this.#mode(), useValue: true, ...owner }
    if (this.chance(50)) {
      const lock = client.adopt({ ...named, notify: this.chance(50), persistent: this.chance(50) })
      this.#maybeAbortAdoption(client, lock)
    } else {
      const range = this.chance(30) ? { range: { start: 0n, end: BigInt(random.below(3)) } } : {}
      client.request({
        ...named,
        ...range,
        notify: this.chance(50),
        persistent: true,
        ...(this.chance(30) ? { noQueue: true } : { noQueue: false, timeoutMs: 500 }),
      })
    }
    // The call before may have ended the session.
    if (this.chance(2) && client.connected) {
      client.purge({
        ...(this.chance(50) ? { space: resource.space } : {}),
        ...(this.chance(50) ? { node: 1 + random.below(3) } : {}),
      })
    }
  }

  /** Sometimes gives an orphan back before the node has answered the adoption. */
  #maybeAbortAdoption(client: Client, lock: ClientLock): void {
    if (!this.chance(20)) return
    client.later(this.setup.random.below(5), () => {
      if (lock.pending?.kind === 'adopt') client.unlock(lock, { orphan: true })
    })
  }

  /**
   * One of the names always has the same owner, because an adoption does not tell the owner of the adopted
   * lock.
   */
  #drawTarget(): { resource: ResourceName; owner: { owner?: string } } {
    const { random, options } = this.setup
    const index = random.below(3)
    const resource = { space: random.pick(options.spaces), name: `estate-${index}` }
    return { resource, owner: index === 0 && !options.soleHeirs ? { owner: 'heirs' } : {} }
  }

  #mode(): LockMode {
    const { random, options } = this.setup
    return options.soleHeirs ? 'EX' : random.pick(modes)
  }

  #requestChild(client: Client, parent: ClientLock): void {
    const { owner } = parent.belief
    client.request({
      resource: { space: parent.resource.space, name: 'below' },
      parent,
      mode: this.#mode(),
      noQueue: true,
      useValue: true,
      notify: false,
      persistent: this.chance(50),
      ...(owner === undefined ? {} : { owner }),
    })
  }

  #die(client: Client): void {
    const { random } = this.setup
    if (this.chance(50)) client.close()
    else client.crash(random.chance(2, 3) ? random.below(50) : undefined)
  }
}

function hasBelow(client: Client, lock: ClientLock): boolean {
  return [...client.locks.values()].some(({ parent }) => parent === lock)
}
