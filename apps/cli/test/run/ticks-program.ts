/** Calls the job `mixed` for each tick, with the client in that folder, and prints which it has run. */
const [source, ticks] = process.argv.slice(2)
const { connect } = await import(`${source}/index.ts`)
const { runOnce } = await import(`${source}/recipes/index.ts`)

await using cluster = await connect()
const results = []
for (const tick of JSON.parse(ticks))
  results.push(await runOnce(cluster.lockspace('default'), 'mixed', { tick }, String))
console.log(JSON.stringify(results))
