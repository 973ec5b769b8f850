import type { Agent, IncomingMessage } from 'node:http'
import { TransportError } from '@holdfast/transport'
import { http } from './http.ts'
import { type Answer, answerChallenge, SCHEME } from './proof.ts'

/** What a dialer needs to get in: its answer to the challenge, on the one connection that the agent keeps. */
export interface Ticket {
  readonly answer: Answer
  readonly agent: Agent
}

/** Asks the listener for a challenge and answers it. Rejects with `TransportError`. */
export function askForTicket(address: string, token: string, signal: AbortSignal): Promise<Ticket> {
  const { Agent, get } = http()
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const url = new URL(address)
  url.protocol = 'http:'
  return new Promise((resolve, reject) => {
    const fail = (
      code: 'unreachable' | 'refused',
      detail: string,
      options?: ErrorOptions,
    ): void => {
      agent.destroy()
      reject(new TransportError(code, address, detail, options))
    }
    const onResponse = (response: IncomingMessage): void => {
      const answer = answerChallenge(response.headers['www-authenticate'], token)
      // The connection is free for the next request once this response was read to its end.
      if (answer !== undefined) response.resume().once('end', () => resolve({ answer, agent }))
      else fail('refused', 'the program that listens there is no node')
    }
    get(url, { agent, signal, headers: { authorization: SCHEME } }, onResponse).once(
      'error',
      // Errors of the system have a code. A malformed response has a code of the parser.
      (cause: NodeJS.ErrnoException) => {
        const isWrongAnswer = cause.code?.startsWith('HPE_') === true
        fail(isWrongAnswer ? 'refused' : 'unreachable', cause.message, { cause })
      },
    )
  })
}
