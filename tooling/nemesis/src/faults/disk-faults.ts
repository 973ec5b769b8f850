import { rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Member, NodeSet } from '../processes/node-set.ts'
import type { Fault } from './fault.ts'
import { FAULT_DURATION_MS, prove, running, type Testbed } from './testbed.ts'

/** More bytes than the disk of a node can hold. */
const FILLING = Buffer.alloc(4 * 1_024 * 1_024)

const diskFull: Fault = {
  name: 'disk-full',
  about: 'the disk of one node is full while another node is lost',
  async play(testbed) {
    const [member, other] = pair(testbed)
    const path = join(member.dataDir, 'filling')
    const error = await writeFile(path, FILLING).then(() => 'none', codeOf)
    prove(error === 'ENOSPC', `filling the disk of ${member.name} ended with ${error}`)
    await loseForAWhile(testbed.nodeSet, other)
    await rm(path)
    return `a write of ${member.name}'s disk failed with ${error}`
  },
}

const diskHung: Fault = {
  name: 'disk-hung',
  about: 'the writes of one node hang while another node is lost',
  async play(testbed) {
    const [member, other] = pair(testbed)
    await running(member).tamper({ isDiskHung: true })
    await loseForAWhile(testbed.nodeSet, other)
    const { hungWrites } = await running(member).tamper({ isDiskHung: false })
    prove(hungWrites > 0, `${member.name} wrote nothing while its disk hung`)
    return `${hungWrites} writes of ${member.name} hung`
  },
}

const folderLost: Fault = {
  name: 'folder-lost',
  about: 'one node loses its process and its data folder, and is started again',
  async play({ nodeSet, random }) {
    const member = random.pick(nodeSet.members)
    const record = join(member.dataDir, 'record')
    const { ino } = await stat(record)
    await nodeSet.end(member, 'SIGKILL')
    await rm(record, { recursive: true })
    await nodeSet.start(member)
    await delay(FAULT_DURATION_MS)
    const found = await stat(record).catch(() => undefined)
    prove(found?.ino !== ino, `${member.name} has its old folder`)
    return `the record of ${member.name} was deleted`
  },
}

/** Kills a node and restarts it later, which forces the others to persist a view without it. */
async function loseForAWhile(nodeSet: NodeSet, member: Member): Promise<void> {
  await nodeSet.end(member, 'SIGKILL')
  await delay(FAULT_DURATION_MS)
  await nodeSet.start(member)
}

function pair({ nodeSet, random }: Testbed): readonly [Member, Member] {
  const member = random.pick(nodeSet.members)
  return [member, random.pick(nodeSet.members.filter((other) => other !== member))]
}

const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : String(error)

export const diskFaults: readonly Fault[] = [diskFull, diskHung, folderLost]
