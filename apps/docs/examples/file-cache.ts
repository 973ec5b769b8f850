// Edits a text that several machines share. Each keeps it in memory, and saves it at each change.
//
//     node file-cache.ts notes      (a shared folder; a line that you type is added, an empty one shows all)
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { connect } from 'holdfast'
import { lockedCache } from 'holdfast/recipes'

const { HOLDFAST_ADDRESS = 'localhost' } = process.env
const [folder = 'notes'] = process.argv.slice(2)
mkdirSync(folder, { recursive: true })
const cluster = await connect(HOLDFAST_ADDRESS)

/** A file system checks no token. So each file is named after its writer's token, and the highest one counts. */
function versions(): bigint[] {
  const names = readdirSync(folder).filter((name) => !name.endsWith('.new'))
  return names.map(BigInt).sort((a, b) => (a > b ? -1 : 1))
}

function save(text: string, token: bigint): void {
  writeFileSync(`${folder}/${token}.new`, text)
  renameSync(`${folder}/${token}.new`, `${folder}/${token}`)
  for (const old of versions().filter((version) => version < token)) rmSync(`${folder}/${old}`)
}

const notes = lockedCache(cluster.lockspace('files'), folder, {
  load({ token }) {
    const [newest] = versions()
    const text = newest === undefined ? '' : readFileSync(`${folder}/${newest}`, 'utf8')
    // From now on, a late save of an earlier holder does not count.
    if (token !== undefined) save(text, token)
    return { text }
  },
  flush: ({ text }, { token }) => save(text, token),
})

for await (const line of createInterface({ input: process.stdin })) {
  if (line === '') console.log(await notes.read(({ text }) => text))
  else
    await notes.write((value) => {
      value.text += `${line}\n`
    })
}
await cluster.close()
