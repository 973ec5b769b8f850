/** An embedded node of any release, which prints how long it has waited for its first lock. */
const [checkout, file] = process.argv.slice(2)
const { embed } = await import(`${checkout}/apps/node/src/index.ts`)
const { sqlite } = await import(`${checkout}/packages/store-sqlite/src/index.ts`)

// A host names its files after the store, so this one has the same description wherever its file is.
const real = sqlite(file)
const store = { description: 'the store of the fixture' }
for (const method of ['check', 'read', 'swap', 'close']) store[method] = real[method].bind(real)

const from = performance.now()
const times = { outageMs: 15_000, aloneMs: 15_000 }
const cluster = await embed({ store, ...times, listen: { port: 0 }, onEvent: () => undefined })
await cluster.lockspace('old').acquire('first')
console.log(String(performance.now() - from))
setInterval(() => undefined, 60_000)
