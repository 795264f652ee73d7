/** A clone has the disk of its original, so the test applies to one engine under several names. */
import { prepareContainerArchive } from '@mycelium/images'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createProjectEngine } from '../../src/index.ts'
import { nativeEngineLack, startNativeEngine } from '../../src/testing.ts'
import { read } from '../read/folder-kit.ts'
import { execute } from './engine-kit.ts'

const lack = nativeEngineLack()
const fileOf = (more: string): string => `services:
  web:
    build: ./app
    command: sleep 1d
    stop_signal: SIGKILL
    environment: {SELF: shop_web_1}
    secrets: [key]
    volumes: [db:/db, logs:/logs, ${more}:/more]
secrets: {key: {file: ./key}}
volumes:
  db:
  logs: {name: "\${COMPOSE_PROJECT_NAME}-logs"}
  ${more}:`

describe.skipIf(lack)(`a clone of a project${lack}`, { timeout: 600_000 }, () => {
  it('keeps the containers, volumes, networks and images of the original', async () => {
    const native = await startNativeEngine()
    const engine = createProjectEngine(native)
    onTestFinished(async () => {
      engine.close()
      await native.stop()
    })
    await native.load((await prepareContainerArchive('busybox')).archivePath)
    const files = { 'app/Dockerfile': 'FROM mycelium-busybox:1\nENV A=b', key: 'k' }
    const named = (name: string, more: string) =>
      read({ ...files, 'compose.yaml': fileOf(more) }, { name })
    const sh = async (script: string): Promise<string> =>
      (await execute(engine, { service: 'web', command: ['sh', '-c', script] })).stdout
    const original = await named('shop', 'first')
    await engine.apply(original.source, original)
    await sh('printf row | tee /db/a /logs/a')

    const clone = await named('trial', 'first')
    expect((await engine.preview(clone.source)).changes).toEqual([])
    expect((await engine.apply(clone.source, clone)).changes).toEqual([])

    const edited = await named('trial', 'second')
    expect((await engine.apply(edited.source, edited)).changes).toEqual([
      'service web: replaced',
      'volume shop_second: starts empty',
      expect.stringMatching(/^volume shop_first .*mycelium data volumes trial$/),
    ])
    expect(await sh('cat /db/a /logs/a')).toBe('rowrow')
    expect(await engine.update()).toEqual({ changes: [] })
    expect(await engine.services()).toMatchObject([{ image: 'shop-web', state: 'running' }])
    await engine.revert()
    expect(await engine.removeVolume('second')).toBe('shop_second')
    const volumes = (await engine.volumes()).map(({ name }) => name)
    expect(volumes).toEqual(['shop-logs', 'shop_db', 'shop_first'])
    expect((await engine.preview((await named('third', 'first')).source)).changes).toEqual([])
  })
})
