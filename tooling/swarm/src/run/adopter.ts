/** At the end of a world, the adopter adopts all orphans, which would block other locks for ever. */
import type { HeldReport } from '@holdfast/lock-engine/internal'
import type { ResourceName } from '@holdfast/session/internal'
import { pathKey } from '../base/path-key.ts'
import type { Workload } from '../client/behaviours/workload.ts'
import type { AdoptOptions, Client, ClientLock } from '../client/contract.ts'
import { isWitness } from '../world/conditions.ts'
import { within } from '../world/within.ts'
import type { World } from '../world/world.ts'

/** How often the adopter looks for orphans, ms. */
const POLL_MS = 50

/** From now on the adopter adopts every orphan and unlocks it. Returns a function that ends this. */
export function adoptOrphans(world: World): () => void {
  const node = world.nodes.find((candidate) => !isWitness(world, candidate))
  if (node === undefined) return () => undefined
  const adopter = new Adopter(world)
  const client = world.visit(node, 'adopter', adopter)
  within(world, {
    checker: 'service-returns',
    boundMs: world.options.boundMs,
    missing: () => (client.trusted ? undefined : `${node.name} has opened no session`),
  })
  return () => {
    adopter.stop()
    client.close()
  }
}

class Adopter implements Workload {
  readonly #world: World
  #stopped = false

  constructor(world: World) {
    this.#world = world
  }

  onOpened(client: Client): void {
    // The last session may have ended a moment before `stop`.
    if (this.#stopped) client.close()
    else this.#poll(client)
  }

  /** Adopts one orphan at a time, the deepest first, because an orphan's parent may be an orphan, too. */
  #poll(client: Client): void {
    if (this.#stopped) return
    const [orphan] = this.#orphans()
    if (orphan === undefined || client.locks.size > 0)
      client.later(POLL_MS, () => this.#poll(client))
    else this.#reach(client, orphan, undefined)
  }

  #orphans(): readonly HeldReport[] {
    const held = this.#world.nodes.flatMap(({ machine }) => machine?.engine.held() ?? [])
    const orphans = held.filter(({ orphan, unlocking }) => orphan && !unlocking)
    return orphans.sort((a, b) => depthOf(b.resource) - depthOf(a.resource))
  }

  /** Takes a lock on each name of the orphan's path, in a mode that blocks nothing. */
  #reach(client: Client, orphan: HeldReport, parent: ClientLock | undefined): void {
    const { space, name, path = [] } = orphan.resource
    const level = parent === undefined ? 0 : depthOf(parent.resource) + 1
    const next = path[level]
    const above = parent === undefined ? {} : { parent }
    const owner = orphan.owner === undefined ? {} : { owner: orphan.owner }
    if (next === undefined) {
      const of: AdoptOptions = {
        resource: { space, name },
        mode: orphan.granted ?? 'NL',
        useValue: false,
        notify: false,
        ...above,
        ...owner,
      }
      client.adopt(of)
      return
    }
    this.#wanted = { key: pathKey(orphan.resource), orphan }
    client.request({
      resource: { space, name: next },
      mode: 'NL',
      noQueue: false,
      expedite: true,
      useValue: false,
      notify: false,
      ...above,
      ...owner,
    })
  }

  #wanted: { readonly key: string; readonly orphan: HeldReport } | undefined

  onGranted(client: Client, lock: ClientLock): void {
    const wanted = this.#wanted
    if (wanted?.key.startsWith(`${pathKey(lock.resource)}/`) === true) {
      this.#reach(client, wanted.orphan, lock)
    } else this.#giveUp(client)
  }

  onDenied(client: Client): void {
    this.#giveUp(client)
  }

  #giveUp(client: Client): void {
    this.#wanted = undefined
    for (const lock of client.locks.values()) {
      if (lock.parent === undefined && !lock.unlocking) client.unlock(lock, { subtree: 'with' })
    }
    client.later(POLL_MS, () => this.#poll(client))
  }

  onBlocking(): void {
    // The adopter unlocks everything at once.
  }

  onEnded(client: Client): void {
    if (!this.#stopped) this.#world.redial(client)
  }

  settle(): void {
    // The adopter keeps no locks.
  }

  stop(): void {
    this.#stopped = true
  }
}

function depthOf({ path = [] }: ResourceName): number {
  return path.length
}
