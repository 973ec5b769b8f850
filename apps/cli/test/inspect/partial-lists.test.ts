/** A command never takes a partial list for the whole. */
import { CallRefusedError } from '@holdfast/client'
import { expect, test, vi } from 'vitest'
import { sessions } from '../../src/commands/inspect/sessions.ts'
import { drain } from '../../src/commands/maintain/drain.ts'
import { findLocks } from '../../src/commands/queries/find-locks.ts'
import { locateSession } from '../../src/commands/queries/find-sessions.ts'
import { catchUp } from '../../src/shell/catch-up.ts'

const busy = { id: 'abcdef0123456789', node: 'n2', session: '1', held: 3, forMs: 1 }
const newTerminal = () => ({ json: true, tell: vi.fn(), print: vi.fn() })

/** Its first list of sessions lacks those of n2, and its second one has them. */
function withSilentMember() {
  const lists = [undefined, [busy], []]
  return {
    status: async () => ({ members: [{ node: 'n2' }] }),
    order: async () => undefined,
    locks: vi.fn(() => []),
    sessions: (options) => lists.shift() ?? options?.onPartial() ?? [],
  }
}

test('drain does not call a silent node empty', async () => {
  const terminal = newTerminal()
  await drain(withSilentMember(), 'n2', terminal)
  expect(terminal.tell).toHaveBeenCalledWith(expect.any(String), { held: 3 })
})

test('sessions exits with 69 when a member is silent', async () => {
  expect(await sessions(withSilentMember(), newTerminal())).toBe(69)
})

test('a session of a silent member is still found by its id', async () => {
  expect(await locateSession(withSilentMember(), 'abcdef01')).toBe('n2/1')
})

test('a search for locks begins again when the members change', async () => {
  const cluster = withSilentMember()
  cluster.locks.mockImplementationOnce(function* () {
    yield busy
    throw new CallRefusedError('query', 'begin again', 'changed')
  })
  expect(await findLocks(cluster, {})).toEqual([])
})

test('a script goes on only after complete answers', async () => {
  const answers = [undefined, { partial: true }, {}, {}]
  await catchUp({ raw: {} }, [], async () => answers.shift())
  expect(answers).toEqual([])
})
