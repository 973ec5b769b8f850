/** Asks a program's function for its token before each dial, so that the token may change while the program runs. */

import type { Millis } from '@holdfast/primitives'
import { messageOf } from '@holdfast/primitives/internal'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'
import { ConnectError } from '../base/errors.ts'
import { abortable } from '../base/waiting.ts'

/** An access token, or a function that returns the current one. */
export type TokenSource = string | (() => string | Promise<string>)

/** How long the function may take, in ms. The client then calls it again. */
const ANSWER_MS: Millis = 5_000

/** Rejects with `ConnectError`, or with the signal's reason. */
export async function freshToken(
  source: Exclude<TokenSource, string>,
  signal: AbortSignal | undefined,
): Promise<string> {
  const late = Promise.withResolvers<never>()
  const timer = setTimeout(() => late.reject(new Error(`no answer in ${ANSWER_MS} ms`)), ANSWER_MS)
  let token: unknown
  try {
    token = await abortable(Promise.race([source(), late.promise]), signal)
  } catch (cause) {
    signal?.throwIfAborted()
    const why = messageOf(cause)
    throw failure(`has failed: ${why}`, true, { cause })
  } finally {
    clearTimeout(timer)
  }
  if (typeof token === 'string') return token
  throw failure('must return a text', false)
}

function failure(what: string, mayPass: boolean, options?: ErrorOptions): ConnectError {
  const detail = `the function \`token\` ${what}`
  return new ConnectError([{ address: '', code: 'failed', detail, mayPass }], options)
}
