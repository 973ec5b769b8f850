/**
 * Proves that a process in this network namespace has died, such as the previous container of this pod.
 *
 * Each incarnation holds both ends of an idle TCP connection between two loopback addresses of its own. When
 * its process or thread dies, Linux closes both ends, and lists the connection as TIME_WAIT for a minute.
 *
 * Invariant: a live incarnation is never reported dead. TIME_WAIT needs a FIN from both ends, and this code
 * never sends one. The proof is a trace that is present, so it needs no identity of a host or a namespace. A
 * free port would prove nothing: it is also free in a clone of the VM, with the same boot id and host name.
 */
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { connect, createServer, type Socket } from 'node:net'
import { endianness } from 'node:os'
import type { ProcessId } from '@holdfast/membership'

/** A firewall may drop the connection's packets. */
const CONNECT_TIMEOUT_MS = 250
/** The kernel walks all connections of the host for each read. */
const READ_INTERVAL_S = 1
/** The two addresses in a row of `/proc/net/tcp` with the state TIME_WAIT. */
const TIME_WAIT = /: (\w{8}):\w{4} (\w{8}):\w{4} 06 /g
const OTHER_STATE = /: (\w{8}):\w{4} (\w{8}):\w{4} (?!06)/g

export class SocketMarkers {
  #own: { readonly key: string; readonly release: () => void } | undefined
  #closed = new Set<string>()
  #readAtS = Number.NEGATIVE_INFINITY

  /** Opens the marker of this incarnation, unless it is open. Never rejects. */
  async hold(self: ProcessId, secret: string): Promise<void> {
    const [from, to] = addressesOf(self, secret).map((bytes) => bytes.join('.')) as [string, string]
    const key = `${from} ${to}`
    if (process.platform !== 'linux' || this.#own?.key === key) return
    this.release()
    const ends: Socket[] = []
    const keep = (end: Socket): void => void ends.push(end.unref().on('error', () => undefined))
    const server = createServer({ allowHalfOpen: true }, (end) => {
      keep(end)
      server.close()
    })
    const release = (): void => {
      server.close()
      // A reset leaves no TIME_WAIT.
      for (const end of ends) if (!end.destroyed) end.resetAndDestroy()
    }
    this.#own = { key, release }
    try {
      const signal = AbortSignal.timeout(CONNECT_TIMEOUT_MS)
      server.unref().on('error', () => undefined)
      // Without `exclusive`, the primary process of `node:cluster` would listen.
      server.listen({ host: to, port: 0, exclusive: true }, () => {
        const { port } = server.address() as { readonly port: number }
        keep(connect({ host: to, port, localAddress: from, allowHalfOpen: true }))
      })
      await once(server, 'connection', { signal })
    } catch {
      // Without a marker, the next process waits for the outage time.
    }
  }

  /** Those of the processes whose marker the kernel has closed. Never rejects. */
  async deadAmong(named: readonly ProcessId[], secret: string): Promise<readonly ProcessId[]> {
    if (process.platform !== 'linux' || named.length === 0) return []
    if (process.uptime() >= this.#readAtS + READ_INTERVAL_S) {
      const table = await readFile('/proc/net/tcp', 'latin1').catch(() => '')
      this.#readAtS = process.uptime()
      this.#closed = new Set([...table.matchAll(TIME_WAIT)].map((row) => pairOf(row.slice(1))))
      // The addresses of an open marker are public on its host, so another program may have used them.
      for (const row of table.matchAll(OTHER_STATE)) this.#closed.delete(pairOf(row.slice(1)))
    }
    return named.filter((one) => this.#closed.has(pairOf(addressesOf(one, secret).map(asInTable))))
  }

  /** Closes the marker without a trace. */
  release(): void {
    this.#own?.release()
    this.#own = undefined
  }
}

/** 48 bits that depend on the cluster's secret, so that nobody can derive a marker from an incarnation. */
function addressesOf({ incarnation }: ProcessId, secret: string): readonly Buffer[] {
  const hash = createHmac('sha256', secret).update(`socket marker ${incarnation}`).digest()
  return [0, 3].map((at) => Buffer.of(127, ...hash.subarray(at, at + 3)))
}

function asInTable(address: Buffer): string {
  return (endianness() === 'LE' ? address.swap32() : address).toString('hex').toUpperCase()
}

/** Either end may have closed first. */
function pairOf(addresses: readonly string[]): string {
  return addresses.toSorted().join()
}
