/**
 * A client process that holds many locks and reports the heap used per lock. Arguments: the address, the
 * count, and optionally a key of `USUAL`.
 */
import { connect } from '@holdfast/client'
import { heapBytes } from '../measure/heap-bytes.ts'
import { holdMany, openSessions } from './hold-many.ts'
import { report } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'
import { USUAL } from './usual-options.ts'

const [address = '', count = '0', option = ''] = process.argv.slice(2)
const clusters = await openSessions(Number(count), () => connect(address, { token: CLIENT_TOKEN }))
const before = heapBytes()
report('connected')
const locks = await holdMany(Number(count), clusters, USUAL[option])
report((heapBytes() - before) / locks.length)
