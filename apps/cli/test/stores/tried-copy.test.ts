// @module-tag extended
/** A copy of the database has had a cluster of its own, and then takes the place of the live one. */
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect } from 'vitest'
import { needs, startPostgres, startProxy, urlAt } from './servers.ts'
import { Service } from './service.ts'

const OUTAGE_MS = 15_000

describe.each(['its address', 'pg_restore'])(
  'a tried-out copy, swapped in by %s (skipped without PostgreSQL)',
  (way) => {
    needs('initdb').each(['no', 'a'])(
      'costs no lock, and gives no second holder, when %s new replica starts',
      async (fresh) => {
        const [live, copy] = [await startPostgres(), await startPostgres()]
        const proxy = await startProxy(live.port)
        const service = new Service({ url: urlAt(proxy.port), outageMs: OUTAGE_MS })
        for (let added = 0; added < 3; added += 1) service.add({ leads: true })
        await service.goesOn()

        live.run('pg_dump', '-Fc', '-f', 'dump', urlAt(live.port))
        live.run('pg_restore', '-d', urlAt(copy.port), 'dump')
        copy.sql('DELETE FROM holdfast')
        const tryout = new Service({ url: urlAt(copy.port), outageMs: OUTAGE_MS })
        const tester = tryout.add()
        await tryout.goesOn()
        await tester.stop('SIGTERM')
        expect(
          JSON.parse(copy.sql("SELECT record FROM holdfast WHERE cluster NOT LIKE '%.%'")).view
            .members,
        ).toEqual([])
        live.run('pg_dump', '-Fc', '-f', 'dump', urlAt(copy.port))

        // The process is loaded already, and the members have just written. So it sees the copy before they do.
        const newcomer = fresh === 'a' ? service.add({ leads: true, isHeldBack: true }) : undefined
        await expect.poll(() => newcomer?.all('loaded').length).not.toBe(0)
        const stamp = () => live.sql("SELECT stamp FROM holdfast WHERE cluster NOT LIKE '%.%'")
        await expect.poll(stamp).not.toBe(stamp())
        if (way === 'pg_restore') live.run('pg_restore', '--clean', '-d', urlAt(live.port), 'dump')
        else proxy.leadTo(copy.port)
        newcomer?.release()

        await delay(OUTAGE_MS)
        await service.goesOn()
        service.expectOneLeader()
        service.expectOneHolder()
        service.expectNoHarm()
        // The data in the copy has seen the tokens of the tryout.
        const lastToken = (one: Service) => BigInt(one.all('turn').at(-1).token)
        expect(lastToken(service)).toBeGreaterThan(lastToken(tryout))
      },
    )
  },
)
