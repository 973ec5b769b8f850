import type { Event } from '../history/event.ts'

/** The client programs of a run, by kind. A program that replaces another one counts, too. */
export interface ClientCoverage {
  /** Programs on the machine of a node, which reach it over loopback. */
  readonly local: number
  /** Programs on a host of their own. */
  readonly remote: number
  /** The grants that local programs got from their own node, over loopback. */
  readonly loopbackGrants: number
  /** Grants through a link, at a node other than the session's home. */
  readonly linkGrants: number
}

type Started = Extract<Event, { readonly kind: 'started' }>

const startsOf = (history: readonly Event[]): readonly Started[] =>
  history.filter((event) => event.kind === 'started')

const isAsPlaced = ({ isLocal, hasLoopback }: Started): boolean => isLocal === hasLoopback

export function countClients(history: readonly Event[]): ClientCoverage {
  const starts = startsOf(history).filter(isAsPlaced)
  const local = starts.filter(({ isLocal }) => isLocal).length
  const grants = history.filter((event) => event.kind === 'granted')
  const loopbackGrants = grants.filter(({ isAtHome }) => isAtHome).length
  const linkGrants = grants.filter(({ isOnLink }) => isOnLink).length
  return { local, remote: starts.length - local, loopbackGrants, linkGrants }
}

/** Returns why the run has not tested each kind of client, or `undefined`. */
export function findMissingKind(history: readonly Event[]): string | undefined {
  const odd = startsOf(history).find((start) => !isAsPlaced(start))
  if (odd !== undefined) {
    return `the ${odd.isLocal ? 'local' : 'remote'} client ${odd.client} was ${odd.isLocal ? 'not ' : ''}on loopback`
  }
  const { remote, loopbackGrants, linkGrants } = countClients(history)
  if (loopbackGrants === 0) return 'no lock was granted over loopback'
  if (linkGrants === 0) return 'no lock was granted on a link'
  return remote === 0 ? 'no client was remote' : undefined
}
