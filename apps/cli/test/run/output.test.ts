import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'

const MODULE = new URL('../../src/io/non-blocking-output.ts', import.meta.url)

test.each([true, false])(
  'unread output stops nothing, and arrives whole (blocking: %s)',
  async (isBlocking) => {
    const random = createRandom(`output ${isBlocking}`)
    const parts = Array.from({ length: 40 }, (_, at) => [`${at}ä`, random.below(40_000)])
    const program = `import { writeSync } from 'node:fs'
    import { unblockOutput } from '${MODULE}'
    unblockOutput()
    for (const stream of [process.stdout, process.stderr]) stream._handle.setBlocking(${isBlocking})
    for (const [word, count] of ${JSON.stringify(parts)}) {
      console.log(word.repeat(count))
      console.error(word.repeat(count))
    }
    setTimeout(() => writeSync(3, 'the event loop runs'), 50)`
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    })
    await once(child.stdio[3], 'data')
    const expected = parts.map(([word, count]) => `${word.repeat(count)}\n`).join('')
    const outputs = await Promise.all([text(child.stdout), text(child.stderr)])
    expect(outputs.map((output) => output === expected)).toEqual([true, true])
  },
)
