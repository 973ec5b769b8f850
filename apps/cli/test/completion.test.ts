import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { createNode } from '@holdfast/node'
import { expect, test } from 'vitest'
import { command, startCommand } from './running.ts'

const holdfast = (...args: readonly string[]): string => {
  const words = ['--conditions=@holdfast/source', command, ...args]
  return spawnSync(process.execPath, words, { encoding: 'utf8' }).stdout
}

test.each(['bash', 'zsh', 'fish'])('%s is taught to complete', (shell) => {
  expect(holdfast('completion', shell)).toContain(`# ${shell} completion for holdfast`)
})

test('commands and flags are completed', () => {
  expect(holdfast('complete', '--', 'mem')).toContain('members\t')
  expect(holdfast('complete', '--', 'run', '--sl')).toContain('--slots\t')
})

test.each(['run x ./se', 'run -w 2 x ls --a', 'status --token-file my'])(
  'the shell offers files for: %s',
  (line) => {
    expect(holdfast('complete', '--', ...line.split(' '))).toBe(':0\n')
  },
)

test('the locks of the lockspace are completed, but no name that a shell would run', async () => {
  await using node = await createNode({ name: 'n1', listen: { port: 0 } })
  await using cluster = await node.connect()
  await cluster.lockspace('default').acquire('paper')
  for (const name of ['paß:1', 'pa$(date)', 'other']) await cluster.lockspace('jobs').acquire(name)
  const words = ['show', `--address=${node.address}`, '--space', 'jobs', 'pa']
  const { stdout } = await startCommand(['complete', '--', ...words]).ended
  expect(stdout).toBe('paß:1\n:4\n')
})

test('a node that hangs does not hold up the shell', async () => {
  await using silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`
  const { ended } = startCommand(['complete', '--', 'show', '--address', address, 'pa'], {
    HOLDFAST_CLIENT_TOKEN: 'a-token-for-the-clients',
  })
  expect(await ended).toMatchObject({ code: 69, stdout: '', stderr: '' })
})

test('bash does not run the line that it completes', () => {
  // The functions in front stand for those of the package bash-completion.
  const script = `
    _init_completion() { words=(holdfast run '$(echo ran)' --s); cword=3; cur=--s; }
    _get_comp_words_by_ref() { _init_completion; }
    __ltrim_colon_completions() { :; }
    holdfast() { echo "$4"; echo :4; }
    ${holdfast('completion', 'bash')}
    __holdfast_complete; echo "\${COMPREPLY[@]}"`
  expect(spawnSync('bash', ['-c', script], { encoding: 'utf8' }).stdout).toBe('$(echo ran)\n')
})

const hasZsh = spawnSync('zsh', ['-c', ':']).status === 0

test('zsh keeps a name with a colon in one piece', ({ skip }) => {
  skip(!hasZsh, 'zsh is not installed')
  // The functions in front stand for the completion system of zsh.
  const script = `
    compdef() { :; }; compset() { :; }
    _describe() { print -r -- \${(P)2}; }
    holdfast() { echo order:42; echo :4; }
    ${holdfast('completion', 'zsh')}
    words=(holdfast show or); CURRENT=3; _holdfast`
  expect(spawnSync('zsh', ['-fc', script], { encoding: 'utf8' }).stdout).toBe('order\\:42\n')
})
