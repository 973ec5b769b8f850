import { command } from './command.ts'
import { NETS, type Net, type Port } from './switch.ts'

/** Returns the address of the host with this port, in one of the two nets. */
export const addressOf = (port: Port, net: Net): string => `10.${NETS[net]}.0.${port}`

/** The address at which a program reaches its own host. These frames never pass the switch. */
export const LOOPBACK = '127.0.0.1'

/** The VXLAN underlay addresses: that of the switch, and the source address of all hosts' interfaces. */
export const cabling = { own: '10.99.0.1', cables: '10.99.0.2' } as const

/** The namespace in which all interfaces are created. Their frames always travel through it. */
const CABLES = 'cables'
/** Fits a 1,500-byte frame plus its outer headers. */
const CABLE_MTU = '1600'

/** Creates the namespaces of a run. Only the run's own mounts and networks change. */
export async function createUnderlay(): Promise<void> {
  await command('mount', '-t', 'tmpfs', 'none', '/run')
  await command('ip', 'link', 'set', 'lo', 'up')
  await command('ip', 'netns', 'add', CABLES)
  const ends = ['switch', 'type', 'veth', 'peer', 'name', 'uplink', 'netns', CABLES]
  await command('ip', 'link', 'add', ...ends)
  await command('ip', 'address', 'add', `${cabling.own}/24`, 'dev', 'switch')
  await command('ip', 'link', 'set', 'switch', 'mtu', CABLE_MTU, 'up')
  await command('ip', '-n', CABLES, 'address', 'add', `${cabling.cables}/24`, 'dev', 'uplink')
  await command('ip', '-n', CABLES, 'link', 'set', 'uplink', 'mtu', CABLE_MTU, 'up')
}

/** Creates a host with a name and one interface. */
export async function addHost(name: string, port: Port): Promise<void> {
  await command('ip', 'netns', 'add', name)
  await command('ip', '-n', name, 'link', 'set', 'lo', 'up')
  await attachInterface(port, ['netns', name], ['-n', name])
}

/** Gives this process an interface of its own, through which it asks the nodes for their state. */
export function joinNetwork(port: Port): Promise<void> {
  return attachInterface(port, ['netns', '1'], [])
}

/** Returns the command that starts a program on a host. */
export const onHost = (name: string): readonly string[] => ['nsenter', `--net=/run/netns/${name}`]

async function attachInterface(
  port: Port,
  targetNamespace: readonly string[],
  namespaceFlags: readonly string[],
): Promise<void> {
  const hardware = `02:00:00:00:00:${port.toString(16).padStart(2, '0')}`
  // The receiver computes the checksums of the inner frames, because no device on the way does.
  const tunnel = ['remote', cabling.own, 'local', cabling.cables, 'dstport', '4789']
  const sums = ['nolearning', 'remcsumtx', 'remcsumrx']
  const kind = ['type', 'vxlan', 'id', String(port), ...tunnel, ...sums]
  const device = `host${port}`
  await command('ip', '-n', CABLES, 'link', 'add', device, 'address', hardware, ...kind)
  await command('ip', '-n', CABLES, 'link', 'set', device, ...targetNamespace)
  await command('ip', ...namespaceFlags, 'link', 'set', device, 'mtu', '1500', 'up')
  for (const net of ['peers', 'clients'] as const) {
    await command(
      'ip',
      ...namespaceFlags,
      'address',
      'add',
      `${addressOf(port, net)}/24`,
      'dev',
      device,
    )
  }
}
