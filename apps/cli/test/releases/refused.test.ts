// @module-tag extended
/** Real nodes, programs and agents from before 0.5.0 meet today's. */
import { spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { find, newFolder } from '../stores/servers.ts'
import { isOnDemand, SOURCE, watch } from '../support/running.ts'
import { checkOut, hasCommit, REPOSITORY } from './checkout.ts'

const token = 'a-token-for-the-clients'
const RELEASES = {
  '0.4.0': '0cd6eec0',
  '0.3.0': '1a3c78a2',
  '0.2.0': '70b42f09',
  '0.1.0': '290adb28',
}
const sentence = (who: string) =>
  `${who} runs Holdfast 0.4.0 or earlier, which is too old: upgrade all nodes, programs and agents to 0.5.0 first`
const inOneLine = (text: string) => text.replace(/\s+/g, ' ')

function start(command: readonly string[], variables = {}) {
  const env = { ...process.env, HOLDFAST_CLIENT_TOKEN: token, TMPDIR: newFolder(), ...variables }
  const running = watch(spawn(command[0], command.slice(1), { env }))
  onTestFinished(() => void running.child.kill('SIGKILL'))
  return running
}

const holdfast = (checkout: string, args: readonly string[], variables = {}) =>
  start([process.execPath, SOURCE, join(checkout, 'apps/cli/src/main.ts'), ...args], variables)

/** The checkouts whose nodes have that setting. */
const hasSessionTimeout = new Set([REPOSITORY])

/** Returns a function that starts the node with that number. With a session timeout, an old node would stop by itself. */
async function newCluster(kind: string) {
  const [folder, ports] = [newFolder(), [await getPort(), await getPort(), await getPort()]]
  const peers = ports.map((port, at) => `n${at}=ws://127.0.0.1:${port}`)
  return (checkout: string, at: number) => {
    const own = {
      voters: [`--peers=${peers.toSpliced(at, 1)}`, '--peer-token=a-token-for-the-nodes'],
      store: [`--store=sqlite:${folder}/db`],
      alone: [],
    }[kind]
    const flags = [`--name=n${at}`, `--port=${ports[at]}`, `--data-dir=${folder}/n${at}`, ...own]
    if (hasSessionTimeout.has(checkout)) flags.push('--session-timeout-ms=0')
    const node = holdfast(checkout, ['node', '--quick-start', ...flags])
    return { ...node, address: `ws://127.0.0.1:${ports[at]}` }
  }
}

async function startAlone(checkout: string) {
  const node = (await newCluster('alone'))(checkout, 0)
  await node.said('has recovered')
  return node
}

describe.runIf(isOnDemand && Object.values(RELEASES).every(hasCommit)).each(Object.keys(RELEASES))(
  '%s; skipped without the history',
  (release) => {
    let old: string
    beforeAll(() => {
      old = checkOut(RELEASES[release])
      if (release === '0.4.0') hasSessionTimeout.add(old)
    })
    afterAll(() => rmSync(old, { recursive: true }))

    test('its program gets no lock', async () => {
      const node = await startAlone(REPOSITORY)
      const job = ['run', '--address', node.address, 'a', '--', 'echo', 'has run']
      const { code, stdout, stderr } = await holdfast(old, job).ended
      expect([code === 0, stdout]).toEqual([false, ''])
      expect(inOneLine(stderr)).toContain(sentence('the client'))
      await node.said(sentence('the client'))
    })

    test('no program connects to its node', async () => {
      const { address } = await startAlone(old)
      // A node of 0.1.0 ends the connection at today's first call, before it has told its version.
      const error = release === '0.1.0' ? 'the connection ended' : sentence('the node')
      for (const mayBlockMs of [0, 5_000])
        await expect(connect(address, { token, mayBlockMs })).rejects.toThrow(error)
    })

    test.each(['voters', 'store'])('nodes of both refuse each other on %s', async (kind) => {
      const startNode = await newCluster(kind)
      const stop = (node) => node.child.kill() && node.ended
      const olds = [0, 1, 2].map((at) => startNode(old, at))
      await Promise.all(olds.map(({ said }) => said('has recovered')))
      await using asker = await (await import(`${old}/packages/client/src/index.ts`)).connect(
        olds[0].address,
        { token },
      )
      const status = () => asker.status()
      await expect.poll(status).toMatchObject({ active: true, members: { length: 3 } })
      await stop(olds[2])
      const { code, stdout } = await startNode(REPOSITORY, 2).ended
      expect(code).not.toBe(0)
      expect(stdout).toMatch(new RegExp(sentence('(n[01]|a member)')))
      await asker.lockspace('s').request('the old cluster goes on', String)

      for (const node of olds.slice(0, 2)) await stop(node)
      const news = [0, 1].map((at) => startNode(REPOSITORY, at))
      await Promise.all(news.map(({ said }) => said('has recovered')))
      await using cluster = await connect(news[0].address, { token })
      const lock = await cluster.lockspace('s').acquire('a')
      const late = startNode(old, 2)
      const refusal = sentence('n2')
      // On a store it finds no secret to dial with, and stops at the record.
      if (kind === 'store') {
        const { stdout, stderr } = await late.ended
        expect(inOneLine(stdout + stderr)).toContain('the record in the store has format 3')
      } else {
        // It may also learn of the cluster's view before its dial is refused, and end by itself.
        const isRefused = [late.said(refusal), Promise.any(news.map(({ said }) => said(refusal)))]
        await Promise.any([Promise.all(isRefused), late.said('the cluster speaks version')])
      }
      expect([lock.held, (await cluster.status()).members.length]).toEqual([true, 2])
    })

    test.runIf(release !== '0.1.0' && find('python3'))('Python refuses its agent', async () => {
      const { address } = await startAlone(old)
      const socket = join(newFolder(), 'agent')
      await holdfast(old, ['agent', '--socket', socket, '--address', address]).said('\n')
      const PYTHONPATH = join(REPOSITORY, 'packages/client-python/src')
      const program = 'import holdfast\nwith holdfast.lock("a"): print("has run")'
      const { stdout, stderr } = await start(['python3', '-Bc', program], {
        PYTHONPATH,
        HOLDFAST_AGENT: socket,
      }).ended
      expect([stdout, stderr]).toEqual(['', expect.stringContaining(sentence('the agent'))])
    })
  },
)
