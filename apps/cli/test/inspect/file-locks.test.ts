// @module-tag extended
import { fileLocks } from '@holdfast/client/files'
import { expect, test } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'

const open = await startOneNode()

test('`locks` and `why` show the ranges and labels of file locks', async () => {
  await using one = await open('editor')
  await using other = await open('mailer')
  await using third = await open('backup')
  const [editor, mailer, backup] = await Promise.all(
    [one, other, third].map((cluster, at) =>
      fileLocks(cluster).open('f', { label: `job\u001b${at}` }),
    ),
  )
  await editor.lock({ mode: 'write', start: 0, length: 100 })
  await editor.unlock({ start: 40, length: 20 })
  await mailer.lock({ mode: 'read', start: 500 })
  const waits = [backup.lock({ mode: 'read', start: 70, length: 1 })]
  await backup.test({ mode: 'read' })
  waits.push(editor.lock({ mode: 'write', start: 600, length: 10 }))
  await editor.test({ mode: 'read' })
  const { stdout: table } = await holdfast('locks', '--wide')
  for (const range of ['0-39', '60-99', '500-max', '70-70']) expect(table).toContain(` ${range} `)
  expect(table).toContain('job\\u{1b}1')
  const { stdout: why } = await holdfast('why', '--space', 'files', 'f')
  expect(why.replace(/\s+/g, ' ')).toMatch(
    /editor.* in EX \(60-99\).* "job\\u\{1b\}0".* for EX \(600-609\) on files\/f.* mailer.* in PR \(500-max\)/,
  )
  await Promise.allSettled([...waits, editor.close(), backup.close()])
})
