// A node in a process of its own. Prints its address.
import { createNode } from '@holdfast/node'

const limits = { sessionLeaseMs: 2_000 }
const node = await createNode({ name: 'n1', listen: { port: 0 }, limits })
console.log(node.address)
