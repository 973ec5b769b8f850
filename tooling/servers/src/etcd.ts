import { findProgram } from './machine.ts'
import { type ProcessOptions, ServerProcess } from './server-process.ts'

export interface EtcdOptions extends ProcessOptions {
  /** Where it serves clients. Commas separate several URLs. */
  readonly url: string
  /** Its data goes to `NAME.etcd` in `cwd`. */
  readonly name?: string
  /** The peer URL of each member by name, this one included. Default: it is alone. */
  readonly peers?: Readonly<Record<string, string>>
  readonly flags?: readonly string[]
  /** A command that runs the server, such as `nsenter`. */
  readonly wrapper?: readonly string[]
}

export const hasEtcd: boolean = findProgram('etcd') !== undefined

/** Does not wait for an answer, because a member gives none before its peers run. */
export function startEtcd(options: EtcdOptions): ServerProcess {
  const { url, name = 'default', peers, flags = [], wrapper = [], ...rest } = options
  const own = [
    `--name=${name}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${peers?.[name] ?? 'http://127.0.0.1:0'}`,
  ]
  if (peers) {
    const members = Object.entries(peers).map((member) => member.join('='))
    own.push(`--initial-advertise-peer-urls=${peers[name]}`, `--initial-cluster=${members}`)
  }
  return new ServerProcess([...wrapper, findProgram('etcd') ?? 'etcd', ...own, ...flags], rest)
}
