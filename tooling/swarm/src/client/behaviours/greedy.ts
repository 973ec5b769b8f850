import type { Client, ClientLock } from '../contract.ts'
import { Behaviour } from './behaviour.ts'

/** How many locks the client requests at once. */
const BURST = 300
const PAUSE_MS = 500

/** Requests more locks at once than its node can handle within a lease, and then unlocks them all. */
export class Greedy extends Behaviour {
  protected begin(client: Client): void {
    this.again(client, PAUSE_MS, () => {
      if (client.locks.size === 0) this.#requestBurst(client)
    })
  }

  #requestBurst(client: Client): void {
    const [space = 'a'] = this.setup.options.spaces
    for (let index = 0; index < BURST; index += 1) {
      client.request({
        resource: { space, name: `greedy-${this.setup.place}-${index}` },
        mode: 'EX',
        noQueue: false,
        useValue: false,
        notify: false,
      })
    }
  }

  protected held(client: Client, lock: ClientLock): void {
    this.giveUp(client, lock)
  }
}
