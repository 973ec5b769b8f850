import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'

// Run under a lock: holdfast run journal -- node fenced-append.ts FILE LINE
//
// The token rises from grant to grant. Storage that remembers the highest token refuses a process that stood
// still while another one had the lock.
const [file = '', line = ''] = process.argv.slice(2)
const token = BigInt(process.env['HOLDFAST_TOKEN'] ?? '0')
const fence = `${file}.fence`
const newest = existsSync(fence) ? BigInt(readFileSync(fence, 'utf8')) : 0n

if (token < newest) {
  process.stderr.write(`token ${token} is older than ${newest}: this lock was lost\n`)
  process.exit(1)
}
writeFileSync(fence, String(token))
appendFileSync(file, `${line}\n`)
