import type { Client } from '../contract.ts'
import { Behaviour } from './behaviour.ts'

/** Client kind `keeper`: holds NL locks on the hot resources, so that these are never deleted. */
export class NullLockHolder extends Behaviour {
  protected begin(client: Client): void {
    const { spaces, hotNames } = this.setup.options
    for (const space of spaces) {
      for (let index = 0; index < hotNames; index += 1) {
        client.request({
          resource: { space, name: `hot-${index}` },
          mode: 'NL',
          noQueue: false,
          useValue: true,
          notify: false,
        })
      }
    }
  }

  protected held(): void {
    // The locks are held until the end.
  }
}
