/** Two clusters in the tables of one database share the directories of their machine. */
import { spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { openRegister } from '@holdfast/store/register'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'

const processOf = (node: string) => ({
  node,
  incarnation: randomUUID().slice(0, 8).padEnd(16, '0'),
})
const request = (more = {}) => ({ kind: 'register-request', request: 1, withinMs: 60_000, ...more })

function recordOf(by: { node: string }, founded: number) {
  const member = {
    ...by,
    id: 1,
    joined: 1,
    address: 'a',
    votes: 0,
    weight: 1,
    speaks: 2,
    leaving: false,
  }
  const view = {
    ...{ clusterId: by.node, epoch: 1, founded, lastActive: 0, members: [member], voters: [] },
    ...{ protocol: 2, timing: TIMING_DEFAULT, ghosts: [], names: [], lastId: 1, notes: [] },
    ...{ replaces: [], reason: '', store: { outageMs: 9, aloneMs: 9, widest: 0, longestMs: 0 } },
  }
  return { format: 1, stamp: 's', active: 1, view }
}

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'holdfast-marks-'))
  vi.stubEnv('TMPDIR', folder)
  return () => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  }
})

/** Another process becomes the only member, and is killed. Returns its record. */
function dieAsMember(place: string, founded: number) {
  const by = processOf(place)
  const next = recordOf(by, founded)
  const script = `
    const { openRegister } = await import(${JSON.stringify(import.meta.resolve('../src/register/index.ts'))})
    const store = { description: 'db', place: () => '${place}', check() {}, read() {}, swap: () => true }
    const register = await openRegister(store, 'holdfast')
    await register.answer(${JSON.stringify(request({ by, swap: { next } }))})
    process.kill(process.pid, 'SIGKILL')`
  spawnSync(process.execPath, [
    '--conditions=@holdfast/source',
    '--input-type=module',
    '-e',
    script,
  ])
  for (const pod of globSync(`/dev/shm/holdfast-*/*/${by.incarnation}`))
    onTestFinished(() => rmSync(join(pod, '..'), { recursive: true, force: true }))
  return next
}

/** What a new process of that cluster learns from the machine. The store first answers its second check. */
async function nearby(place: string, record: object, more = {}) {
  let checks = 0
  const store = {
    description: 'db',
    place: () => (checks > 1 ? place : undefined),
    check: async () => (++checks > 1 ? undefined : Promise.reject(new Error('away'))),
    read: async () => ({ stamp: 's', text: JSON.stringify(record) }),
    close: async () => undefined,
  }
  const register = await openRegister(store, 'holdfast')
  const answer = await register.answer(request({ by: processOf('next'), ...more }))
  await register.close()
  return answer.nearby
}

/** Gives the files the form that 0.4.0 has written. */
function removeMarks(incarnation: string): void {
  for (const file of globSync(join(folder, '*/*/*00000000')))
    writeFileSync(
      file,
      JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), mark: undefined }),
    )
  const [socket] = globSync(`/dev/shm/holdfast-*/*/${incarnation}`)
  for (const file of socket ? globSync(join(socket, '../{sighting.1,*00000000}.*.json')) : []) {
    if (file.includes('sighting'))
      writeFileSync(join(file, '../sighting.1.json'), '{"era":901,"serial":0}')
    rmSync(file)
  }
}

test.each(['this release', '0.4.0'])(
  'the files of %s serve their own cluster alone',
  async (release) => {
    const [shop, blog] = [dieAsMember('shop', 100), dieAsMember('blog', 900)]
    const [{ incarnation }] = shop.view.members
    if (release === '0.4.0') removeMarks(incarnation)
    // As a member, the blog's next process removes what it takes for obsolete.
    await nearby('blog', blog, { seat: { clusterId: 'blog', era: 902 }, journal: [] })
    const known = await nearby('shop', shop)
    expect([known.era, known.lacksWrites, known.dead]).toEqual([
      101,
      undefined,
      [{ node: 'shop', incarnation, hadClients: true }],
    ])
    expect(globSync(`/dev/shm/holdfast-*/*/${incarnation}`).length > 0).toBe(existsSync('/dev/shm'))
  },
)

test.for(['this release', '0.4.0'])(
  'the files of %s reveal a backup',
  async (release, { skip }) => {
    skip(!existsSync('/dev/shm'), 'needs /dev/shm')
    const shop = dieAsMember('shop', 900)
    if (release === '0.4.0') removeMarks(shop.view.members[0].incarnation)
    expect(await nearby('shop', recordOf(processOf('shop'), 100))).toMatchObject({
      era: 901,
      lacksWrites: true,
    })
  },
)
