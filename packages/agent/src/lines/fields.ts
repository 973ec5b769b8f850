/** Which fields each line may have, and what they must be. The session and the nodes check the rest. */
import { lockModes } from '@holdfast/session'

export interface Field {
  readonly is: (value: unknown) => boolean
  /** Ends the sentence "… must be". */
  readonly expected: string
}

const isText = (value: unknown): value is string => typeof value === 'string'
export const isCount = (value: unknown): value is number =>
  Number.isSafeInteger(value) && (value as number) >= 0

const count: Field = { is: isCount, expected: 'a whole number from 0 to 2^53 - 1' }
const text: Field = { is: isText, expected: 'a text' }
const flag: Field = { is: (value) => typeof value === 'boolean', expected: 'true or false' }
const hex: Field = {
  is: (value) => isText(value) && value.length <= 2_048 && /^([\da-f]{2})*$/i.test(value),
  expected: 'a text of two hexadecimal digits for each byte, and at most 1,024 bytes',
}
const offset: Field = {
  is: (value) => isText(value) && /^\d{1,20}$/.test(value) && BigInt(value) < 1n << 64n,
  expected: 'a decimal text from "0" to 2^64 - 1',
}
const holds: Field = {
  is: (value) => isText(value) && /^(\d{1,16}(,\d{1,16})*)?$/.test(value),
  expected: 'a text of lock numbers with commas, such as "3,7"',
}
const oneOf = (...all: readonly string[]): Field => ({
  is: (value) => isText(value) && all.includes(value),
  expected: `one of ${all.join(', ')}`,
})

const onLock = { call: count, lock: count }
const space = { space: text, spaceHex: hex }
const mode = oneOf(...lockModes)
const first = {
  ...onLock,
  ...space,
  name: text,
  nameHex: hex,
  mode,
  parent: count,
  owner: text,
  useValue: flag,
  notify: flag,
  persistent: flag,
}
const nesting = { holds, inferred: flag }
const params = {
  start: offset,
  end: offset,
  noQueue: flag,
  timeoutMs: count,
  priority: count,
  persistent: flag,
  tellHolders: flag,
  atHead: flag,
  anyOrder: flag,
  alternatePR: flag,
  alternateCW: flag,
  noDeadlockWait: flag,
  noDeadlockBlock: flag,
  ...nesting,
}
const recipe = { ...onLock, ...space, name: text, timeoutMs: count }
const write = { value: hex, invalidate: flag }

export interface Form {
  readonly needs: readonly string[]
  readonly fields: ReadonlyMap<string, Field>
}

function form(needs: readonly string[], fields: Readonly<Record<string, Field>>): Form {
  return { needs, fields: new Map(Object.entries({ kind: text, ...fields })) }
}

const NUMBERS = ['call', 'lock']

export const FORMS: ReadonlyMap<unknown, Form> = new Map(
  Object.entries({
    hello: form(['version'], {
      version: count,
      name: text,
      pid: count,
      token: text,
      mayBlockMs: count,
    }),
    ping: form(['sent'], { sent: count }),
    heard: form(['recall'], { recall: count }),
    watch: form(['pid', 'pidNamespace', 'startTime'], {
      pid: count,
      pidNamespace: count,
      startTime: count,
    }),
    request: form(NUMBERS, {
      ...first,
      ...params,
      alone: flag,
      scoped: flag,
      label: text,
      expedite: flag,
      masterHere: flag,
    }),
    adopt: form(NUMBERS, first),
    convert: form([...NUMBERS, 'mode'], {
      ...onLock,
      ...params,
      ...write,
      mode,
      useValue: flag,
      queueFair: flag,
      demote: flag,
    }),
    unlock: form(NUMBERS, {
      ...onLock,
      ...write,
      force: flag,
      orphan: flag,
      done: flag,
      unused: flag,
      subtree: oneOf('with', 'below'),
    }),
    cancel: form(NUMBERS, { ...onLock, subtree: flag }),
    slot: form([...NUMBERS, 'name', 'slots'], {
      ...recipe,
      ...nesting,
      scoped: flag,
      slots: count,
      weight: count,
      noQueue: flag,
    }),
    'in-use': form(['call', 'slots'], { ...recipe, nameHex: hex, slots: count }),
    lead: form(NUMBERS, { ...recipe, nameHex: hex, ...nesting, scoped: flag, about: text }),
    'run-once': form(NUMBERS, {
      ...recipe,
      nameHex: hex,
      ...nesting,
      scoped: flag,
      everyMs: count,
      tick: text,
      atLeastMs: count,
      dueAt: count,
      takeOver: flag,
    }),
    leader: form(['call'], { ...recipe, nameHex: hex, known: offset }),
    holders: form(['call'], { ...recipe, nameHex: hex }),
    purge: form(['call'], { call: count, ...space, node: count }),
    'back-up': form(['call'], { call: count }),
    count: form(['call'], { call: count, ...space, change: oneOf('up', 'first', 'down') }),
  }),
)
