/** The files, sockets, process ids and clocks that the register of one process sees. */
import type { Directory, Host } from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'

export class SimDirectory implements Directory {
  readonly files: Map<string, string> = new Map()
  fault: 'full' | 'read-only' | undefined

  names(): readonly string[] {
    return [...this.files.keys()]
  }

  read(name: string): string | undefined {
    return this.files.get(name)
  }

  write(name: string, text: string): boolean {
    if (this.fault === undefined) this.files.set(name, text)
    return this.fault === undefined
  }

  remove(name: string): boolean {
    if (this.fault !== 'read-only') this.files.delete(name)
    return !this.files.has(name)
  }
}

interface Setup
  extends Pick<
    Host,
    'pid' | 'pidNamespace' | 'clockId' | 'now' | 'place' | 'mark' | 'tableSupport'
  > {
  readonly tmp: SimDirectory
  readonly pod: SimDirectory
}

export interface SimHost extends Setup, Omit<Host, keyof Setup> {
  /** The socket on which the process listens. */
  socket: string | undefined
  /** Runs while the process is between reading a PID file and asking for its PID. */
  beforeProbe?: (pid: number) => void
  refuses(name: string): boolean
}

/** `living`: the hosts of all running processes. */
export function createHost(
  setup: Setup,
  random: Random,
  living: () => readonly SimHost[],
): SimHost {
  const { pod, pidNamespace } = setup
  const host: SimHost = {
    ...setup,
    socket: undefined,
    uptime: (): Instant => setup.now() / 1_000,
    isPidFree(pid) {
      host.beforeProbe?.(pid)
      return !living().some((one) => one.pidNamespace === pidNamespace && one.pid === pid)
    },
    listen(name) {
      if (host.socket === name) return
      pod.files.delete(host.socket ?? '')
      host.socket = name
      pod.write(name, '')
    },
    refuses: (name) => pod.files.has(name) && !living().some(({ socket }) => socket === name),
    newKey: () => random.hex16(),
    newStamp: () => random.hex16(),
    digest: (text) => text,
  }
  return host
}
