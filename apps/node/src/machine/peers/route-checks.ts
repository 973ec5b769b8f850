/** Validates the messages of session failover that come from other nodes. */
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import {
  type Check,
  hasShape,
  isFlag,
  isListOf,
  isOpenUnion,
  isText,
  isUint,
  isWord,
} from '@holdfast/primitives/internal'
import {
  FAILOVER,
  LIST_ENTRIES_MAX,
  POLL,
  type RegistryEntry,
  type RouteAsk,
  type RouteMessage,
} from '@holdfast/recovery/internal'
import { isProgram } from './admin-rpc.ts'

const [number, id] = [isUint(), isText(64)]
const isEntry = hasShape<RegistryEntry>(
  { id, route: number, waitMs: isUint(2 * ORDERED_PROMISE_MAX), node: isText(255) },
  { program: isProgram },
)
const entries = isListOf(isEntry, LIST_ENTRIES_MAX)

const isMessage: Check<RouteMessage> = isOpenUnion<RouteMessage>({
  'route-ask': [
    {
      ask: number,
      what: isWord<RouteAsk['what']>({ register: true, [FAILOVER]: true, [POLL]: true }),
      id,
      route: number,
    },
    { entry: isEntry },
  ],
  'registry-list': [
    { own: entries, pending: entries, isInformed: isFlag, isClean: isFlag, isLast: isFlag },
    {},
  ],
  'route-unregister': [{ id, route: number }, {}],
  'route-answer': [{ ask: number }, {}],
  'route-progress': [{ id, entries: number }, {}],
  'route-ban': [{ id, detail: isText(2_048) }, {}],
  'reclaims-done': [{}, {}],
})

export function isRouteMessage(value: unknown): value is RouteMessage {
  return isMessage(value)
}
