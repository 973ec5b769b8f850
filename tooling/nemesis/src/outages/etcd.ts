/** For comparison: three members of etcd and `etcdctl lock`, all with default settings. */
import { join } from 'node:path'
import { type ServerProcess, startEtcd as startMember } from '@holdfast/servers'
import { waitUntil } from '../failover/wait.ts'
import { command } from '../network/command.ts'
import { addHost, addressOf, onHost } from '../network/hosts.ts'
import type { Port } from '../network/switch.ts'
import { hostOf } from '../processes/node-set.ts'
import { SAY_HELD } from './languages.ts'
import type { Service } from './service.ts'

/** A request that went to a dead leader fails only after 7 s, so the probe tries anew. */
const RIVAL = `say='echo granted $0 $(date +%s%3N)'
while read verb name; do
  if [ $verb = wait ]; then
    until etcdctl lock $name -- sh -c "$say" $name; do sleep 0.1; done &
    echo waits $name 1
  else
    until timeout -s KILL 0.5 etcdctl lock $(date +%N) -- sh -c "$say" $name; do :; done
  fi
done`

const urlOf = (port: Port, tcpPort = 2379): string =>
  `http://${addressOf(port, 'peers')}:${tcpPort}`
const endpointsOf = (servers: readonly { port: Port }[]): NodeJS.ProcessEnv => ({
  ETCDCTL_ENDPOINTS: servers.map(({ port }) => urlOf(port)).join(),
})

export async function startEtcd(base: Port, folder: string): Promise<Service> {
  const ports = [base + 1, base + 2, base + 3]
  for (const port of ports) await addHost(hostOf(port), port)
  const members = new Map<Port, ServerProcess>()
  const start = (port: Port): ServerProcess =>
    startMember({
      name: `e${port}`,
      url: urlOf(port),
      peers: Object.fromEntries(ports.map((each) => [`e${each}`, urlOf(each, 2380)])),
      wrapper: onHost(hostOf(port)),
      cwd: folder,
      env: { PATH: process.env['PATH'] },
      log: join(folder, `e${port}.log`),
    })
  const ask = (what: string): Promise<string> =>
    command('etcdctl', `--endpoints=${ports.map((port) => urlOf(port))}`, 'endpoint', what)
  return {
    name: 'etcd',
    base,
    async heal() {
      for (const port of ports)
        if (members.get(port)?.pid === undefined) members.set(port, start(port))
      await waitUntil('etcd is healthy', () =>
        ask('health').then(
          () => true,
          () => false,
        ),
      )
      const leader = (await ask('status')).split('\n').find((line) => line.includes(', true,'))
      const rank = (port: Port): number => (leader?.startsWith(urlOf(port)) ? 0 : 1)
      return ports
        .toSorted((one, other) => rank(one) - rank(other))
        .map((port) => ({ port, signal: (signal) => members.get(port)?.signal(signal) }))
    },
    holder(kind, name, servers) {
      const argv = ['etcdctl', 'lock', name, '--', 'sh', '-c', SAY_HELD, name]
      return ['remote', 'local'].includes(kind) ? { argv, env: endpointsOf(servers) } : undefined
    },
    rival: (servers) => ({ argv: ['sh', '-c', RIVAL], env: endpointsOf(servers.slice(0, 1)) }),
    async stop() {
      for (const member of members.values()) member.signal('SIGKILL')
    },
  }
}
