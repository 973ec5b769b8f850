/** Plain calls: a request for all of a resource and nothing more, and an unlock without options. */
import { isUint } from '@holdfast/primitives'
import { lockModes } from './lock-mode.ts'
import type { LockCall } from './messages.ts'
import { nameFault } from './resource-key.ts'

export type PlainRequest = Extract<LockCall, { readonly kind: 'request' }>
/** The fields of a plain request that the tables need. */
export type Plain = Pick<PlainRequest, 'lock' | 'resource' | 'mode' | 'notify' | 'alone'>
type Unlock = Extract<LockCall, { readonly kind: 'unlock' }>

/** The number of fields of a plain request. A request with any other field goes the ordinary way. */
const requestFields = 8
const unlockFields = 3
const isNumber = isUint()

export function isPlainRequest(call: PlainRequest): boolean {
  const { resource, mode, notify, noQueue, useValue, alone } = call
  const fields = alone === undefined ? requestFields : requestFields + 1
  return (
    countFields(call) === fields &&
    useValue === false &&
    typeof notify === 'boolean' &&
    typeof noQueue === 'boolean' &&
    (alone === undefined || alone === true) &&
    lockModes.includes(mode) &&
    typeof resource?.space === 'string' &&
    typeof resource.name === 'string'
  )
}

export function isPlainUnlock(call: LockCall): call is Unlock {
  return call.kind === 'unlock' && countFields(call) === unlockFields
}

/** True for a request with good names, or an unlock, without any option. Such a call needs no further check. */
export function isPlainCall(call: LockCall): boolean {
  if (!isNumber(call.call) || !isNumber(call.lock)) return false
  if (call.kind !== 'request') return isPlainUnlock(call)
  const { resource } = call
  return isPlainRequest(call) && countFields(resource) === 2 && nameFault(resource) === undefined
}

function countFields(call: object): number {
  let fields = 0
  for (const _ in call) fields += 1
  return fields
}
