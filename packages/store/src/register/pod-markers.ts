/**
 * Markers in `/dev/shm`, which a pod keeps while its containers restart, however long the back-off. Each
 * incarnation listens on a Unix socket there. When it dies, the file stays and refuses connections.
 *
 * Invariant: a live incarnation is never reported dead. Its socket has its name only while it listens. The
 * kernel accepts for a frozen process, and answers EAGAIN when the backlog is full. A listener under another
 * kernel would look dead, so the directory must be in this kernel's memory.
 */
import { createHash, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import {
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs'
import { connect, createServer, type Server } from 'node:net'
import { hostname, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { ProcessId, RegisterRequest, SharedRecord } from '@holdfast/membership'
import { nextSighting, type Sighting } from '@holdfast/membership/internal'
import { readSmallFile } from '../internal.ts'
import { ignoringErrors, isPrivate } from './marker-files.ts'

const SHARED_MEMORY = '/dev/shm'
const TMPFS_MAGIC = 0x01021994
/** The path of a Unix socket has at most 107 bytes. */
const SOCKET_NAME = /^\w{1,32}$/
/** The number is that of the format. */
const SIGHTING = 'sighting.1.json'

/** No method throws or rejects: without a marker, the next process only waits longer. */
export class PodMarkers {
  readonly #directory: string
  #own: { readonly path: string; readonly server: Server } | undefined
  #sighting: Sighting | undefined

  /** `key` names the cluster and its store. */
  constructor(key: string) {
    // Pods may share the host's directory, and yet reach different stores or have different clocks.
    const spaces = ['net', 'time'].map((kind) =>
      ignoringErrors(() => readlinkSync(`/proc/self/ns/${kind}`)),
    )
    const pod = JSON.stringify([key, hostname(), tmpdir(), spaces])
    const hash = createHash('sha256').update(pod).digest('hex').slice(0, 32)
    this.#directory = join(SHARED_MEMORY, `holdfast-${process.geteuid?.()}`, hash)
  }

  /** Opens the marker of this incarnation, unless it is open. */
  hold({ incarnation }: ProcessId): void {
    const path = join(this.#directory, incarnation)
    if (this.#own?.path === path || !SOCKET_NAME.test(incarnation)) return
    this.#release()
    this.#inDirectory(() => {
      const server = createServer((socket) => socket.destroy())
      this.#own = { path, server: server.unref().on('error', () => undefined) }
      // With `exclusive`, this process listens itself, and at once.
      server.listen({ path: `${path}.draft`, exclusive: true })
      // Under its first name, Node.js would also delete it when the thread ends.
      if (server.listening) renameSync(`${path}.draft`, path)
    })
  }

  /** Those of the processes whose marker refuses connections. Removes such markers of all others. */
  async deadAmong(named: readonly ProcessId[]): Promise<readonly ProcessId[]> {
    const dead: ProcessId[] = []
    for (const name of this.#inDirectory(() => readdirSync(this.#directory)) ?? []) {
      const path = join(this.#directory, name)
      if (!SOCKET_NAME.test(name) || path === this.#own?.path || !(await refuses(path))) continue
      const owners = named.filter(({ incarnation }) => incarnation === name)
      if (owners.length === 0) ignoringErrors(() => rmSync(path))
      dead.push(...owners)
    }
    return dead
  }

  /** Adds the record that a request has found or written to what the pod has seen. */
  see(request: RegisterRequest, record: SharedRecord | undefined): Sighting {
    const path = join(this.#directory, SIGHTING)
    const last = this.#inDirectory((): Sighting => JSON.parse(String(readSmallFile(path, true))))
    const now = Number(process.hrtime.bigint() / 1_000_000n)
    this.#sighting = nextSighting(last ?? this.#sighting, request, record, now)
    this.#inDirectory(() => {
      const draft = `${path}.${randomUUID()}`
      try {
        writeFileSync(draft, JSON.stringify(this.#sighting))
        renameSync(draft, path)
      } catch {
        for (const stale of [draft, path]) rmSync(stale, { force: true })
      }
    })
    return this.#sighting
  }

  /** Leaves only what the next container needs: a running watch, and what belongs to other markers. */
  close(): void {
    this.#release()
    if (this.#sighting?.watch !== undefined) return
    this.#inDirectory(() => {
      if (readdirSync(this.#directory).some((name) => name !== SIGHTING)) return
      rmSync(join(this.#directory, SIGHTING), { force: true })
      rmdirSync(this.#directory)
    })
  }

  #release(): void {
    const own = this.#own
    this.#own = undefined
    if (own === undefined) return
    // If the file cannot be removed, the socket must stay open.
    ignoringErrors(() => {
      rmSync(own.path, { force: true })
      own.server.close()
    })
  }

  #inDirectory<Result>(action: () => Result): Result | undefined {
    return ignoringErrors(() => {
      if (process.platform !== 'linux' || statfsSync(SHARED_MEMORY).type !== TMPFS_MAGIC)
        return undefined
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
      return isPrivate(dirname(this.#directory)) ? action() : undefined
    })
  }
}

async function refuses(path: string): Promise<boolean> {
  try {
    const socket = connect(path).on('error', () => undefined)
    await once(socket, 'connect')
    socket.destroy()
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED'
  }
}
