import { agentPlants } from './agent-plants.ts'
import { backlogPlants } from './backlog-plants.ts'
import { callPlants } from './call-plants.ts'
import { clientPlants } from './client-plants.ts'
import { clockPlants } from './clock-plants.ts'
import { compactFailoverPlants } from './compact-failover-plants.ts'
import { deadlockPlants } from './deadlock-plants.ts'
import { failoverPlants } from './failover-plants.ts'
import { fastPathPlants } from './fast-path-plants.ts'
import { formerMemberPlants } from './former-member-plants.ts'
import { freeingPlants } from './freeing-plants.ts'
import { libraryPlants } from './library-plants.ts'
import { linkPlants } from './link-plants.ts'
import { lockPlants } from './lock-plants.ts'
import { membershipPlants } from './membership-plants.ts'
import type { Bug, Plant } from './plant.ts'
import { recoveryPlants } from './recovery-plants.ts'
import { registerPlants } from './register-plants.ts'
import { reservationPlants } from './reservation-plants.ts'
import { restartPlants } from './restart-plants.ts'
import { rightsPlants } from './rights-plants.ts'
import { savedStatePlants } from './saved-state-plants.ts'
import { storeCopyPlants } from './store-copy-plants.ts'
import { storeDeathPlants } from './store-death-plants.ts'
import { storeFailoverPlants } from './store-failover-plants.ts'
import { storePlants } from './store-plants.ts'
import { ticketPlants } from './ticket-plants.ts'
import { timeoutPlants } from './timeout-plants.ts'

/**
 * The short outage time stops cut-off members early, which hides mistakes in the long waits. So these bugs are
 * planted in a cluster that does without it.
 */
function withWholeOutage(bug: Bug): Bug {
  if (bug.schedule === 'minority-takes-over' || bug.schedule === 'deploy-without-store') return bug
  const edits = [
    {
      file: 'packages/membership/src/by-store/outage.ts',
      find: 'export function shortOutageOf(view: View): Millis {',
      replace: 'export function shortOutageOf(view: View): Millis {\n  if (view) return Infinity',
    },
    {
      file: 'packages/membership/src/by-store/plan.ts',
      find: '!isLegacyProtocol(base)',
      replace: 'false',
    },
  ]
  return { ...bug, also: [...(bug.also ?? []), ...edits] }
}

const groups: Readonly<Record<string, readonly Bug[]>> = {
  membership: membershipPlants,
  store: [...storePlants, ...storeCopyPlants, ...storeFailoverPlants, ...storeDeathPlants].map(
    withWholeOutage,
  ),
  register: [...registerPlants, ...formerMemberPlants.map(withWholeOutage)],
  locks: [...lockPlants, ...fastPathPlants],
  recovery: recoveryPlants,
  calls: callPlants,
  deadlock: deadlockPlants,
  client: [...clientPlants, ...restartPlants],
  clocks: clockPlants,
  failover: [...failoverPlants, ...freeingPlants, ...compactFailoverPlants],
  timeout: timeoutPlants,
  library: libraryPlants,
  links: linkPlants,
  tickets: [...ticketPlants, ...reservationPlants, ...savedStatePlants, ...backlogPlants],
  rights: rightsPlants,
  agents: agentPlants,
}

/** All bugs that the swarm must find. */
export const plants: readonly Plant[] = Object.entries(groups).flatMap(([group, bugs]) =>
  bugs.map((bug) => ({ ...bug, group })),
)

export function findPlant(name: string): Plant {
  const plant = plants.find((candidate) => candidate.name === name)
  if (plant === undefined) throw new Error(`there is no plant called ${name}; try --plant list`)
  return plant
}
