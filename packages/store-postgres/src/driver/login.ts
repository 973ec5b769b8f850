/** Opens one connection as the user's pool would. */
import { Socket } from 'node:net'
import { connect as connectSecurely } from 'node:tls'
import { StoreSetupError } from '@holdfast/store'
import { lookupOf } from '@holdfast/store/internal'
import type { Client } from 'pg'
import { codeOf, refuse } from '../errors.ts'
import type { Settings } from '../settings.ts'

/** Each PostgreSQL and each pooler answers this request for TLS with one byte, before any login. */
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex')
/** How a first answer begins: yes or no to TLS, an error, a message with its length, or a record of direct TLS. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are bytes of a protocol
const FIRST_ANSWER = /^([SN]$|E|[RNv](\0|$)|[\x15\x16])/

/** A client, and the socket that it got by the option `stream`. pg has no call that aborts a login. */
export interface Link {
  readonly client: Client
  readonly socket: Socket
}

/** Makes a client that is not yet connected. */
export async function newLink(settings: Settings): Promise<Link> {
  const { pool, warn } = settings
  const Own = pool?.options.Client
  const own = Own && (await construct(Own as typeof Client, settings))
  if (own !== undefined) return own
  if (Own !== undefined)
    warn('the Client of the pool is not that of pg, which Holdfast uses instead')
  settings.Client ??= (await import('pg').catch(() => undefined))?.default.Client
  settings.Client ??= await borrowClass(settings)
  const link = await construct(settings.Client as typeof Client, settings)
  const advice = 'use pg 8.11 or later, without NODE_PG_FORCE_NATIVE'
  return link ?? refuse(`the driver ignores the option stream: ${advice}`)
}

/** Finds a pg that cannot be imported from here, as under Jest. */
async function borrowClass({ pool }: Settings): Promise<object> {
  const client = await pool?.connect?.()
  if (!client) refuse('the driver is missing: run "npm install pg" where Holdfast is installed')
  client.release()
  return client.constructor
}

/** Returns `undefined` for a class that accepts no socket, such as that of pg-native. */
async function construct(
  Class: typeof Client,
  { pool, config }: Settings,
): Promise<Link | undefined> {
  let socket: Socket | undefined
  const stream = (given: object = {}): Socket => {
    socket = pool?.options.stream?.(given) ?? newSocket()
    return socket
  }
  const options = { ...(await config()), stream }
  try {
    const client = new Class(options).on('error', () => undefined)
    return socket && { client, socket }
  } catch (cause) {
    const { message } = cause as Error
    throw new StoreSetupError(`the driver refuses the settings (${message}): fix them`, { cause })
  }
}

/** The driver connects with a port and a host, and so has no place for a `lookup`. */
function newSocket(): Socket {
  const socket = new Socket()
  const direct = socket.connect.bind(socket)
  const connect = (port: number | string, host?: string): Socket =>
    host === undefined
      ? direct(String(port))
      : direct({ port: Number(port), host, lookup: lookupOf() })
  return Object.assign(socket, { connect })
}

/** Connects a fresh socket, and resolves when the server responds or refuses. Starts no session. */
export function probeServer(socket: Socket, { endpoint }: Settings): Promise<unknown> {
  return new Promise((resolve) => {
    socket.on('error', resolve).on('close', resolve)
    socket.once('data', (answer: Buffer) => {
      if (answer.toString() !== 'S') return resolve(undefined)
      // The server would log a handshake that breaks off. Nothing is sent, so any certificate will do.
      const secure = connectSecurely({ socket, rejectUnauthorized: false }, () => secure.end())
      secure.on('error', resolve).on('close', resolve).resume()
    })
    socket.once('connect', () => socket.write(SSL_REQUEST))
    if (typeof endpoint === 'string') socket.connect(endpoint)
    else socket.connect(...endpoint)
  })
}

export async function logIn({ client, socket }: Link, settings: Settings): Promise<void> {
  const usesFile = client.password === null
  if (usesFile) Object.assign(client, { password: settings.filePassword ?? null })
  await new Promise((resolve, reject) => {
    // This listener runs before the driver's, so a refused server gets no password.
    socket.once('data', (bytes: Buffer) => {
      const error = firstAnswerError(bytes.toString('latin1', 0, 2), settings)
      if (error === undefined) return
      reject(new StoreSetupError(error))
      socket.destroy()
    })
    client.connect().then(resolve, reject)
  }).catch((error: unknown) => {
    // The server refuses the password, so the file may have a newer one.
    if (codeOf(error).startsWith('28')) settings.filePassword = undefined
    throw error
  })
  if (usesFile) settings.filePassword = client.password
  settings.lastLogin = client
  await runHooks(client, settings).catch((cause: unknown) => {
    // These SQLSTATE classes indicate an outage.
    if (socket.destroyed || /^(08|5)/.test(Object(cause).code)) throw cause
    const message = `onConnect, verify or a connect listener of the pool fails (${cause}): fix it`
    throw new StoreSetupError(message, { cause })
  })
}

function firstAnswerError(answer: string, { needsBinding }: Settings): string | undefined {
  if (!FIRST_ANSWER.test(answer)) return 'the server is no PostgreSQL: check the host and the port'
  // With TLS the login begins only after the handshake.
  if (needsBinding && /^[Rv]|^N\0/.test(answer))
    return 'channel_binding=require needs TLS: add sslmode=verify-full'
  return undefined
}

async function runHooks(client: Client, { pool }: Settings): Promise<void> {
  if (pool === undefined) return
  const { onConnect, verify } = pool.options
  await onConnect?.(client)
  // Listeners may set the role or the search_path. Those that count clients need both events.
  const notify = (event: string): void => {
    for (const listener of pool.rawListeners?.(event) ?? []) listener.call(pool, client)
  }
  Object.assign(client, { release: () => undefined }).once('end', () => notify('remove'))
  notify('connect')
  if (verify === undefined) return
  await new Promise<void>((resolve, reject) => {
    verify(client, (error) => (error ? reject(error) : resolve()))
  })
}
