/** A daemon in its own process, as operators start it. Arguments: the port and the data directory. */
import { runDaemon } from '@holdfast/node/internal/daemon'
import { readConfiguration } from '@holdfast/node/internal/settings'
import './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const [port = '', dataDir = ''] = process.argv.slice(2)
const flags = { name: 'bench', port, dataDir, clientToken: CLIENT_TOKEN }
const read = readConfiguration({ flags, environment: {} })
if (!read.ok) throw new Error(read.faults.join('\n'))
process.exitCode = await runDaemon({ settings: read.settings, endWithStdin: false })
