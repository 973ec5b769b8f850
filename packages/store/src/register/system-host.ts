/** The files, sockets, process ids and clocks of this machine, as the register needs them. */
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, readlinkSync, renameSync, statfsSync } from 'node:fs'
import { connect, createServer, type Server } from 'node:net'
import { hostname, tmpdir, uptime } from 'node:os'
import { join } from 'node:path'
import type { Host } from '@holdfast/membership/internal'
import { isPidFree } from '@holdfast/transport/internal/processes'
import { hasRows } from '../portable.ts'
import type { Store } from '../store.ts'
import { type KeyPair, newKeyPair } from './peer-keys.ts'
import { ignoringErrors, PrivateDirectory } from './private-directory.ts'

const SHARED_MEMORY = '/dev/shm'
const TMPFS_MAGIC = 0x01021994

export const newStamp = (): string => randomBytes(16).toString('hex')

export const digest = (text: string): string => hashOf(text).slice(0, 16)

export class SystemHost implements Host {
  readonly tmp: PrivateDirectory
  readonly pod: PrivateDirectory
  readonly pid: number = process.pid
  readonly pidNamespace: string | undefined = pidNamespace()
  readonly clockId: string = `${ignoringErrors(bootId) ?? hostname()} ${namespaceOf('time')}`
  readonly place: () => string
  readonly mark: Host['mark']
  readonly tableSupport: Host['tableSupport']
  readonly isPidFree: Host['isPidFree'] = isPidFree
  readonly uptime: () => number = uptime
  readonly newStamp: () => string = newStamp
  keyPair: KeyPair | undefined
  readonly digest: (text: string) => string = digest
  readonly now = (): number => Number(process.hrtime.bigint() / 1_000_000n)
  #socket: { readonly name: string; readonly server: Server } | undefined

  constructor(store: Store, cluster: string) {
    const key = JSON.stringify([store.description, cluster])
    const top = process.geteuid ? `holdfast-${process.geteuid()}` : 'holdfast'
    // Pods may share the host's directory, and yet reach different stores or have different clocks.
    const pod = JSON.stringify([key, hostname(), tmpdir(), ['net', 'time'].map(namespaceOf)])
    // A listener under another kernel would look dead, so the sockets must be in this kernel's memory.
    const isInMemory =
      process.platform === 'linux' &&
      ignoringErrors(() => statfsSync(SHARED_MEMORY).type) === TMPFS_MAGIC
    this.tmp = new PrivateDirectory(join(tmpdir(), top, `${hashOf(key)}.members`))
    this.pod = new PrivateDirectory(isInMemory ? join(SHARED_MEMORY, top, hashOf(pod)) : undefined)
    this.tableSupport = {
      hasRows: hasRows(store),
      writeLimit: store.writeLimit,
    }
    this.place = (): string => store.place?.() ?? store.description
    this.mark = store.place && ((): string => this.digest(this.place()))
  }

  newKey(): string {
    this.keyPair = newKeyPair()
    return this.keyPair.publicKey
  }

  listen(name: string): void {
    if (this.#socket?.name === name) return
    this.#stopListening()
    this.pod.create()
    this.pod.at(name, (path) => {
      const server = createServer((socket) => socket.destroy())
      this.#socket = { name, server: server.unref().on('error', () => undefined) }
      // With `exclusive`, this process listens itself, and at once.
      server.listen({ path: `${path}.draft`, exclusive: true })
      // Under its first name, Node.js would also delete it when the thread ends.
      if (server.listening) renameSync(`${path}.draft`, path)
    })
  }

  /** The kernel accepts for a frozen process, and answers EAGAIN when the backlog is full. */
  async refuses(name: string): Promise<boolean> {
    const socket = this.pod.at(name, (path) => connect(path).on('error', () => undefined))
    try {
      if (socket !== undefined) await once(socket, 'connect')
      socket?.destroy()
      return false
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED'
    }
  }

  close(): void {
    this.#stopListening()
    this.tmp.removeIfEmpty()
    this.pod.removeIfEmpty()
  }

  #stopListening(): void {
    // If the file cannot be removed, the socket must stay open.
    if (this.#socket && this.pod.remove(this.#socket.name)) this.#socket.server.close()
    this.#socket = undefined
  }
}

/** Containers share a kernel, but each has its own PIDs. macOS and Windows have a single namespace. */
function pidNamespace(): string | undefined {
  if (process.platform === 'darwin' || process.platform === 'win32') return hostname()
  return ignoringErrors(() => `${bootId()} ${readlinkSync('/proc/self/ns/pid')}`)
}

function bootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
}

function namespaceOf(kind: string): string | undefined {
  return ignoringErrors(() => readlinkSync(`/proc/self/ns/${kind}`))
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 32)
}
