import type { Agent, IncomingMessage } from 'node:http'
import {
  type Answer,
  answerChallenge,
  failureOfConnection,
  lookupInTurn,
  SCHEME,
} from '@holdfast/transport/internal/sockets'
import { failureOfResponse } from './failure.ts'
import { http } from './http.ts'

/**
 * What a dialer needs to authenticate: its answer to the challenge, and the HTTP agent that keeps the
 * connection alive.
 */
export interface SolvedChallenge {
  readonly answer: Answer
  readonly agent: Agent
}

/** Asks the listener for a challenge and answers it. Rejects with `TransportError`. */
export function solveChallenge(
  address: string,
  token: string,
  signal: AbortSignal,
): Promise<SolvedChallenge> {
  const { Agent, get } = http()
  const agent = new Agent({ keepAlive: true, maxSockets: 1, lookup: lookupInTurn(address) })
  const url = new URL(address)
  url.protocol = 'http:'
  signal.addEventListener('abort', () => agent.destroy(), { once: true })
  return new Promise((resolve, reject) => {
    const onResponse = (response: IncomingMessage): void => {
      const answer = answerChallenge(response.headers['www-authenticate'], token)
      // The connection is free for the next request once this response was read to its end.
      if (answer !== undefined) response.resume().once('end', () => resolve({ answer, agent }))
      else void failureOfResponse(address, response).then(reject)
    }
    get(url, { agent, headers: { authorization: SCHEME } }, onResponse).on('error', (cause) =>
      reject(failureOfConnection(address, cause)),
    )
  })
}
