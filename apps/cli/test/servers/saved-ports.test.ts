import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { choosePorts, lastAskedPort } from '../../src/processes/saved-ports.ts'
import { folderOfTest } from '../support/folder.ts'

async function occupy(port: number): Promise<Server> {
  const server = createServer().listen({ host: '127.0.0.1', port })
  await once(server, 'listening')
  return server
}

it('a data folder keeps its ports, and says when one of them is taken', async () => {
  const data = await folderOfTest()
  const before = await occupy(18_461)
  const first = await choosePorts(data, 18_460, 2)
  expect(first).toEqual({ ports: [18_460, 18_462] })
  before.close()
  await once(before, 'close')
  expect(await choosePorts(data, 18_460, 2)).toEqual(first)

  const later = await occupy(18_462)
  expect(await choosePorts(data, 18_460, 2)).toEqual({
    ports: [18_460, 18_461],
    taken: [18_460, 18_462],
  })
  later.close()
  await once(later, 'close')
  expect(await choosePorts(data, 18_460, 2)).toEqual(first)
  expect(await choosePorts(data, 18_470, 2)).toEqual({ ports: [18_470, 18_471] })
  expect(await lastAskedPort(data)).toBe(18_470)
  expect(await lastAskedPort(join(data, 'none'))).toBeUndefined()
})
