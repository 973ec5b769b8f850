/** Each way of the README to install Holdfast, in an empty folder. A git URL gives the last commit. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { dirname, join } from 'node:path'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { addProgramsOfRoot, type Consumer, createEmptyFolder } from '../consumer.ts'

const URL = '"git+file://$CHECKOUT"'
const PACK = 'npx -y pnpm@12 --dir "$CHECKOUT" tarballs "$PWD/vendor"'

async function emptyFolder() {
  const consumer = await createEmptyFolder()
  onTestFinished(() => consumer.remove())
  return consumer
}

/** `holdfast up` starts files of its own, and so does `holdfast run`. */
async function expectCommand({ folder, run }: Consumer, bin: string) {
  const command = join(folder, bin, 'holdfast')
  const env = { PATH: `${dirname(process.execPath)}:/usr/bin:/bin`, HOME: folder }
  const port = await getPort()
  const words = ['up', '--nodes', '1', '--timing', 'fast', '--port', `${port}`]
  const up = spawn(command, words, { cwd: folder, env, stdio: 'ignore' })
  const ended = once(up, 'exit')
  try {
    const job = ['run', '--address', `ws://127.0.0.1:${port}`, 'job', '--', 'echo', 'ran']
    await expect.poll(() => run(command, job, env), { timeout: 90_000 }).toMatch(/^ran$/m)
  } finally {
    up.kill()
  }
  expect(await ended).toEqual([0, null])
}

async function expectRootPackage(consumer: Consumer) {
  await addProgramsOfRoot(consumer)
  for (const file of ['import.mjs', 'require.cjs', 'blocked.mjs']) {
    expect(await consumer.run(process.execPath, [file]), file).toBe('done\n')
  }
  const strict = ['--noEmit', '--strict', '--skipLibCheck', 'false', '--module', 'nodenext']
  expect(await consumer.run('tsc', [...strict, '--lib', 'es2024', 'strict.mts'])).toBe('')
  await expectCommand(consumer, 'node_modules/.bin')
}

test('npm installs from git', async () => {
  const consumer = await emptyFolder()
  await consumer.shell(`npm install ${URL}`)
  await expectRootPackage(consumer)
})

test('npm installs the command from git with --global, and again', async () => {
  const consumer = await emptyFolder()
  const line = `npm install --global --prefix "$PWD" ${URL}`
  await consumer.shell(`${line}; ${line}`)
  await expectCommand(consumer, 'bin')
})

test('pnpm installs from git', async ({ skip }) => {
  const consumer = await emptyFolder()
  const line = `npx -y pnpm@12 add --reporter=append-only --allow-build=holdfast@${URL} ${URL}`
  await consumer.shell(line).catch((error) => {
    const isUnsigned = /has no registry sign/.test(error.stdout)
    skip(isUnsigned, 'pnpm refuses to fetch the pinned pnpm from a registry without signatures')
    throw error
  })
  await expectRootPackage(consumer)
})

test('one command packs the tarballs, which npm and pnpm install', async () => {
  const [all, each] = [await emptyFolder(), await emptyFolder()]
  await all.shell(`${PACK}; npm install --offline ./vendor/holdfast.tgz`)
  await expectRootPackage(all)
  const ofPnpm = await emptyFolder()
  await ofPnpm.shell(`npx -y pnpm@12 add "${all.folder}"/vendor/holdfast.tgz`)
  await expectRootPackage(ofPnpm)
  await each.shell(`npm install "${all.folder}"/vendor/holdfast-*.tgz`)
  await each.shell('cp "$CHECKOUT"/tooling/publish/consumers/import.mjs .')
  expect(await each.run(process.execPath, ['import.mjs'])).toBe('done\n')
  await expectCommand(each, 'node_modules/.bin')
})
