import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, test, vi } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startCommand } from '../support/running.ts'

// The library prints through the console, which Vitest would keep from standard output.
vi.spyOn(console, 'log').mockImplementation((text) => void process.stdout.write(`${text}\n`))
const printed = async (...words: readonly string[]) => (await holdfast(...words)).stdout

test.each(['bash', 'zsh', 'fish'])('%s is taught to complete', async (shell) => {
  expect(await printed('completion', shell)).toContain(`# ${shell} completion for holdfast`)
})

test('commands and flags are completed', async () => {
  expect(await printed('complete', '--', 'mem')).toContain('members\t')
  expect(await printed('complete', '--', 'run', '--sl')).toContain('--slots\t')
})

test('only standard names are completed', async () => {
  const offered =
    (await printed('complete', '--', '')) + (await printed('complete', '--', 'watch', '--'))
  expect(offered).toMatch(/^force-new-cluster\t.*^--interval\t/ms)
  expect(offered).not.toMatch(/found-anew|story|--every/)
})

test.each(['run x ./se', 'run -w 2 x ls --a', 'status --token-file my'])(
  'the shell offers files for: %s',
  async (line) => {
    expect(await printed('complete', '--', ...line.split(' '))).toBe(':0\n')
  },
)

test('a node that hangs does not hold up the shell', { tags: 'extended' }, async () => {
  await using silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`
  const { ended } = startCommand(['complete', '--', 'show', '--address', address, 'pa'], {
    HOLDFAST_CLIENT_TOKEN: 'a-token-for-the-clients',
  })
  expect(await ended).toMatchObject({ code: 69, stdout: '', stderr: '' })
})

test('bash does not run the line that it completes', async () => {
  // The functions in front stand for those of the package bash-completion.
  const script = `
    _init_completion() { words=(holdfast run '$(echo ran)' --s); cword=3; cur=--s; }
    _get_comp_words_by_ref() { _init_completion; }
    __ltrim_colon_completions() { :; }
    holdfast() { echo "$4"; echo :4; }
    ${await printed('completion', 'bash')}
    __holdfast_complete; echo "\${COMPREPLY[@]}"`
  expect(spawnSync('bash', ['-c', script], { encoding: 'utf8' }).stdout).toBe('$(echo ran)\n')
})

const hasZsh = spawnSync('zsh', ['-c', ':']).status === 0

test('zsh keeps a name with a colon in one piece', async ({ skip }) => {
  skip(!hasZsh, 'zsh is not installed')
  // The functions in front stand for the completion system of zsh.
  const script = `
    compdef() { :; }; compset() { :; }
    _describe() { print -r -- \${(P)2}; }
    holdfast() { echo order:42; echo :4; }
    ${await printed('completion', 'zsh')}
    words=(holdfast show or); CURRENT=3; _holdfast`
  expect(spawnSync('zsh', ['-fc', script], { encoding: 'utf8' }).stdout).toBe('order\\:42\n')
})
