/** Tests witnesses on real WebDAV and S3 servers. */
import { existsSync } from 'node:fs'
import { placeCases } from '@mycelium/interface/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { openFileStore, openPlace, provePlace } from '../src/index.ts'
import { checkFileStore } from './check-file-store.ts'
import * as real from '@mycelium/test-support/place-servers'
import type { Stack } from '@mycelium/test-support/server-process'
import { startS3StandIn } from './stand-ins.ts'

const { login } = real
/** SeaweedFS can queue writers of the same name for a long time. */
const init = { login, timeoutMs: 60_000 }
const data = Uint8Array.of(1)
const noApache = existsSync(real.APACHE) ? '' : ' (skipped without apache2-bin)'

function against(
  server: { name: string; lacks?: string; start: (stack: Stack) => Promise<real.NewPlace> },
  tests: (newPlace: real.NewPlace) => void,
): void {
  if (server.lacks) return it.skip(server.name + server.lacks, () => {})
  describe(server.name, () => {
    const stack = new AsyncDisposableStack()
    let newPlace: real.NewPlace
    beforeAll(async () => void (newPlace = await server.start(stack)))
    afterAll(() => stack.disposeAsync())
    tests(() => newPlace())
  })
}

async function race(url: string): Promise<unknown> {
  await using one = openPlace(url, init)
  await using other = openPlace(url, init)
  return await provePlace([one, other])
}

function isFit(newPlace: real.NewPlace): void {
  it.each(placeCases)('$name', ({ run }) => {
    const url = newPlace()
    return run(async () => ({ one: openPlace(url, init), other: openPlace(url, init) }))
  })

  it('stores large files', async () => {
    await using store = openFileStore(newPlace(), init)
    await checkFileStore(store)
  })

  it('passes the race test', async () => {
    expect(await race(newPlace())).toEqual({ namesCount: 50, writersCount: 4 })
  })

  it('rejects wrong or missing credentials', async () => {
    for (const wrong of [{ user: 'stranger', password: 'wrong' }, undefined]) {
      await using place = openPlace(newPlace(), { login: wrong })
      const denied = { code: 'ERR_PLACE_DENIED' }
      await expect(place.create('a', data)).rejects.toMatchObject(denied)
      await expect(place.read('a')).rejects.toMatchObject(denied)
      await expect(place.write('a', data)).rejects.toMatchObject(denied)
      await expect(place.remove('a')).rejects.toMatchObject(denied)
    }
  })

  it('is recognized as served by this machine', async () => {
    await using place = openPlace(newPlace())
    expect(await place.isServedHere()).toBe(true)
  })
}

function isUnfit(newPlace: real.NewPlace): void {
  it('fails the race test', async () => {
    await expect(race(newPlace())).rejects.toMatchObject({ flaw: 'two-winners' })
  })
}

against({ name: 'Apache with DAV', lacks: noApache, start: real.startApache }, (newPlace) => {
  isFit(newPlace)

  it('does not create the witness directory itself', async () => {
    await using place = openPlace(`${newPlace()}/missing`, { login })
    await expect(place.create('a/1', data)).rejects.toThrow('there is no such directory')
  })

  it('is read-only over plain HTTP', async () => {
    await using dav = openPlace(newPlace(), { login })
    await using web = openPlace(dav.url.replace('dav', 'http'), { login })
    await dav.create('a/created', data)
    await dav.write('a/written', data)
    await expect(web.create('b', data)).rejects.toThrow('can only be read')
    await expect(web.write('b', data)).rejects.toThrow('can only be read')
    await expect(web.remove('a/written')).rejects.toThrow('can only be read')
    const found = await Promise.all(['a/created', 'a/written', 'b'].map((path) => web.read(path)))
    expect(found).toEqual([data, data, undefined])
  })
})
against({ name: 'MinIO', lacks: real.NO_PROGRAMS, start: real.startMinio }, isFit)
against({ name: 'SeaweedFS', lacks: real.NO_PROGRAMS, start: real.startSeaweed }, isFit)
against({ name: 'Garage', lacks: real.NO_PROGRAMS, start: real.startGarage }, isUnfit)
against({ name: 'a stand-in for S3', start: startS3StandIn }, isFit)
against({ name: 'one that ignores conditions', start: (s) => startS3StandIn(s, false) }, isUnfit)
