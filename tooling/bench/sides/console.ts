/**
 * A console, plus the requests that its page would make with a search and a chain. On a message it reports
 * the last responses. Arguments: a node's address, and the search.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { startConsole } from '@holdfast/console'
import { receive, report } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const [node = '', search = ''] = process.argv.slice(2)
const { address } = await startConsole({ cluster: await connect(node, { token: CLIENT_TOKEN }) })
const paths = ['state', 'chain?of=["bench","order/0"]', `locks?of=${search}`]
let answers = ''

void receive().then(() => report(answers))
report('ready')
for (;;) {
  const pause = delay(1_000)
  let texts = ''
  for (const path of paths) texts += await (await fetch(address + path)).text()
  answers = texts
  await pause
}
