/** A node that clients connect to. Argument: an access file, if it shall have one. */
import { createNode } from '@holdfast/node'
import { report } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const [, , accessFile] = process.argv
const rights = accessFile === undefined ? {} : { accessFile }
const node = await createNode({
  name: 'far',
  listen: { port: 0 },
  quickStart: true,
  clientToken: CLIENT_TOKEN,
  ...rights,
})
report(node.address)
