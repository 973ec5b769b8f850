/**
 * A console, and the requests of its page with a search and a chain. One message opens the page, and the next closes it.
 * Arguments: the address of a node, and the search.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { startConsole } from '@holdfast/console'
import { hear, tell } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const [node = '', search = ''] = process.argv.slice(2)
const { address } = await startConsole({ cluster: await connect(node, { token: CLIENT_TOKEN }) })
const paths = ['state', 'chain?of=["bench","order/0"]', `locks?of=${search}`]
let answers = ''

tell('ready')
for (;;) {
  await hear()
  const closed = hear()
  for (let pause = delay(0); (await Promise.race([closed, pause])) === undefined; ) {
    pause = delay(1_000)
    answers = ''
    for (const path of paths) answers += await (await fetch(address + path)).text()
  }
  tell(answers)
}
