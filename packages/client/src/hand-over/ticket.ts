/** A ticket is text, so that it fits into a queue, a URL or a column. Programs store tickets, so a new format needs a new prefix. */
import { type HandOverParams, isHandOverParams, lockModes } from '@holdfast/lock-engine/internal'
import { hasShape, isOneOf, isText } from '@holdfast/primitives/internal'
import type { LockMode } from '@holdfast/session/internal'

export interface Ticket extends HandOverParams {
  readonly space: string
  readonly name: string
  readonly mode: LockMode
}

const PREFIX = 'hf1_'
const LENGTH_MAX = 4_096
const isOfLock = hasShape<Omit<Ticket, keyof HandOverParams>>(
  { space: isText(255), name: isText(255), mode: isOneOf(lockModes) },
  {},
)

export function textOfTicket({ space, name, mode, id, forMs }: Ticket): string {
  return PREFIX + Buffer.from(JSON.stringify([space, name, mode, id, forMs])).toString('base64url')
}

/** Throws `TypeError` for anything but a whole ticket. White space around it does not count. */
export function ticketOf(given: unknown): Ticket {
  const text = typeof given === 'string' && given.length <= LENGTH_MAX ? given.trim() : ''
  const [space, name, mode, id, forMs] = text.startsWith(PREFIX) ? fieldsIn(text) : []
  const ticket = { space, name, mode, id, forMs }
  if (isOfLock(ticket) && isHandOverParams(ticket)) return ticket as Ticket
  throw new TypeError(`a ticket is the whole text from \`handOver\`, which begins with ${PREFIX}`)
}

function fieldsIn(text: string): readonly unknown[] {
  try {
    const fields: unknown = JSON.parse(
      Buffer.from(text.slice(PREFIX.length), 'base64url').toString(),
    )
    return Array.isArray(fields) ? fields : []
  } catch {
    return []
  }
}
