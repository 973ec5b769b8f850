// @module-tag extended
import { readdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { expect, onTestFinished, test } from 'vitest'
import { dialOptionsOf } from '../../src/access/open-cluster.ts'
import { folderOfTest } from '../support/folder.ts'
import { holdfast } from '../support/in-process.ts'
import { startCommand } from '../support/running.ts'

/** Makes the users with the command, and leaves each token in a file. */
async function teams() {
  const folder = await folderOfTest()
  const accessFile = join(folder, 'access.json')
  const add = async (name: string, ...rights: string[]) => {
    const { stdout } = await holdfast('add-user', name, '--access-file', accessFile, ...rights)
    await writeFile(join(folder, name), stdout)
    return stdout
  }
  const tokens = {
    billing: await add('billing', '--lock', 'billing,shared', 'billing-*', '--locks', '100'),
    payroll: await add('payroll', '--lock', 'payroll', 'shared'),
    ops: await add('ops', '--admin'),
  }
  return { folder, accessFile, tokens }
}

test('the commands make users and tokens, and list them without the tokens', async () => {
  const { accessFile, tokens } = await teams()
  const file = ['--access-file', accessFile]
  const made = JSON.parse((await holdfast('add-token', 'billing', ...file, '--json')).stdout)
  expect(JSON.parse(await readFile(accessFile, 'utf8')).users[0]).toEqual({
    name: 'billing',
    tokens: [tokens.billing.trim(), made.token],
    lock: ['billing', 'shared', 'billing-*'],
    quota: { locks: 100 },
  })
  const { stdout } = await holdfast('users', ...file)
  expect(stdout).toContain(
    `, ${made.tokenId}\n  lock   billing, shared, billing-*\n  quota  100 locks`,
  )
  expect(stdout).not.toContain(made.token)
  expect(await holdfast('add-user', 'ops', '--admin', ...file)).toMatchObject({ code: 64 })
  expect(await holdfast('add-user', 'idle', ...file)).toMatchObject({ code: 64 })
})

test('the commands of a team neither show nor deny the locks of another', {
  tags: 'slow',
}, async () => {
  const { folder, accessFile, tokens } = await teams()
  const limits = { sessionLeaseMs: 3_600_000 }
  await using node = await createNode({ name: 'n1', listen: { port: 0 }, accessFile, limits })
  await using payroll = await connect(node.address, { token: tokens.payroll, name: 'pay-app' })
  await using billing = await connect(node.address, { token: tokens.billing })
  const { handle } = await payroll.lockspace('payroll').acquire('secret')
  await payroll.lockspace('shared').acquire('door')
  await billing.lockspace('billing').acquire('invoice')
  const as = (name: string, command: string, ...words: string[]) =>
    holdfast(command, '--address', node.address, '--token-file', join(folder, name), ...words)
  for (const words of [
    ['why', 'payroll/secret'],
    ['show', '--space', 'payroll', 'secret'],
    ['locks', '--space', 'payroll'],
    ['release', 'shared/door', '--force', '--yes'],
    ['end-session', handle.session, '--yes'],
    ['drain', 'n1'],
    ['run', '--space', 'payroll', 'secret', '--', 'true'],
  ]) {
    const { code, stderr } = await as('billing', ...words)
    expect([words, code, stderr]).toEqual([
      words,
      77,
      expect.stringContaining('user billing may not'),
    ])
  }
  for (const words of [['locks', '--wide'], ['sessions'], ['watch', '--once'], ['status']]) {
    const { code, stdout } = await as('billing', ...words)
    expect([words, code, stdout]).toEqual([words, 0, expect.not.stringMatching(/secret|payroll/)])
  }
  expect((await as('billing', 'why', 'billing/invoice')).stdout).toContain('is held by')
  expect((await as('billing', 'why', 'billing/free')).stdout).toContain('Nothing blocks')
  expect((await as('billing', 'why', 'shared/door')).stdout).toContain('no lock that you may read')
  expect((await as('ops', 'sessions')).stdout).toMatch(/pay-app .* payroll +[\da-f]{8} /)
})

test('a command that runs for long reads its token file again', async () => {
  const tokenFile = join(await folderOfTest(), 'token')
  const { token } = dialOptionsOf({ addresses: [], cluster: 'c', token: 'first', tokenFile })
  expect(await token()).toBe('first')
  await writeFile(tokenFile, 'second\n')
  expect(await token()).toBe('second')
})

test('a daemon reads its access file at SIGHUP, and logs refusals', async () => {
  const { folder, accessFile, tokens } = await teams()
  const place = ['--port', '0', '--data-dir', join(folder, 'data')]
  const flags = ['--name', 'n1', '--quick-start', '--access-file', accessFile, ...place]
  const { child, said, stdout } = startCommand(['node', ...flags])
  onTestFinished(() => void child.kill('SIGKILL'))
  await said('is active')
  const address = /listens at (\S+)/.exec(stdout())?.[1] ?? ''
  await using billing = await connect(address, { token: tokens.billing })
  await billing.lockspace('payroll').acquire('x').catch(String)
  await said('user billing may not lock in the lockspace payroll')
  child.kill('SIGHUP')
  await expect.poll(() => stdout().match(/has read its access file/g)).toHaveLength(2)
  await writeFile(accessFile, '{ "users": [\n{ "name": 7 } ] }')
  await said(`keeps its old rights: the file ${accessFile}, line 2`)
  expect(stdout()).not.toContain(tokens.billing.trim())
})

test('commands finish a rotation, and show who lags behind', async () => {
  const { folder, accessFile, tokens } = await teams()
  const limits = { sessionLeaseMs: 3_600_000 }
  await using node = await createNode({ name: 'n1', listen: { port: 0 }, accessFile, limits })
  let token = tokens.billing
  await using billing = await connect(node.address, { token: () => token })
  const lock = await billing.lockspace('billing').acquire('x')
  const onFile = (...words) => holdfast(...words, '--access-file', accessFile, '--json')
  const next = JSON.parse((await onFile('add-token', 'billing')).stdout)
  const [old] = JSON.parse((await onFile('users')).stdout).users[0].tokenIds
  const wrong = await onFile('remove-token', 'billing', token.trim())
  expect([wrong.code, wrong.stderr.includes(old), wrong.stderr.includes(token.trim())]).toEqual([
    64,
    true,
    false,
  ])
  expect(JSON.parse((await onFile('remove-token', 'billing', old)).stdout).tokenIds).toEqual([
    next.tokenId,
  ])
  const asOps = ['--address', node.address, '--token-file', join(folder, 'ops')]
  const sessions = async () => (await holdfast('sessions', ...asOps)).stdout
  await expect.poll(sessions).toContain(`${old} (removed)`)
  token = next.token
  await expect.poll(sessions).toContain(next.tokenId)
  expect([(await sessions()).includes('removed'), lock.held]).toEqual([false, true])
})

test('a flag without a lockspace, or with what a shell makes of a star, is refused', async () => {
  const { accessFile } = await teams()
  const add = (...words) => holdfast('add-user', 'new', '--access-file', accessFile, ...words)
  for (const words of [[''], [' , '], ['a', ''], await readdir('.')])
    expect([words, (await add('--lock', ...words)).code]).toEqual([words, 64])
  await add('--read', "'a-*'", 'my app')
  expect((await holdfast('users', '--access-file', accessFile)).stdout).toContain('a-*, "my app"')
})

test('a daemon with a small heap refuses huge access files, and its locks stay', async () => {
  const { folder, accessFile, tokens } = await teams()
  const place = ['--port', '0', '--data-dir', join(folder, 'data')]
  const flags = ['--name', 'n1', '--quick-start', '--access-file', accessFile, ...place]
  const { child, said, stdout } = startCommand(['node', ...flags, '--timing', 'wan'], {
    NODE_OPTIONS: '--max-old-space-size=256',
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  await said('is active')
  const address = /listens at (\S+)/.exec(stdout())?.[1] ?? ''
  await using billing = await connect(address, { token: tokens.billing })
  const lock = await billing.lockspace('billing').acquire('x')
  for (const [text, words] of [
    [`{ "users": [${'{},'.repeat(5_000_000)}] }`, 'is larger than 2 MiB'],
    [`{ "users": [${'{},'.repeat(500_000)}] }`, ' entries'],
    [`{ "users": [${'0,'.repeat(30_000)}] }`, 'users[0] must be an object'],
  ]) {
    await writeFile(`${accessFile}.next`, text)
    await rename(`${accessFile}.next`, accessFile)
    await said(words)
  }
  await lock.convert('PR')
  expect(lock.held).toBe(true)
})
