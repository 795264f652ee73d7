/** Checks that the most used Compose keys behave on our engine as they do under Compose. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareContainerArchive } from '@mycelium/images'
import { expect, it, onTestFinished } from 'vitest'
import { createProjectEngine, readProject } from '../../src/index.ts'
import {
  KEY_OBSERVATIONS,
  nativeEngineLack,
  observeKeyCases,
  startNativeEngine,
  writeKeyCases,
} from '../../src/testing.ts'
import { execute } from './engine-kit.ts'

const lack = nativeEngineLack()

it.skipIf(lack)(
  `the 15 most used keys behave as in Docker Compose${lack}`,
  { timeout: 600_000 },
  async () => {
    const native = await startNativeEngine()
    const engine = createProjectEngine(native)
    const path = await mkdtemp(join(tmpdir(), 'mycelium-keys-'))
    onTestFinished(async () => {
      engine.close()
      await native.stop()
      await rm(path, { recursive: true })
    })
    await native.load((await prepareContainerArchive('busybox')).archivePath)

    await writeKeyCases(`/proc/${native.pid}/root/srv/plain`)
    const compose = (...words: string[]): Promise<string> =>
      native.run('docker-compose', '--project-directory=/srv/plain', ...words)
    await compose('up', '--detach')
    const plain = await observeKeyCases(async (service, command) => ({
      stdout: await compose('exec', '-T', service, ...command),
    }))
    expect(plain).toEqual(KEY_OBSERVATIONS)
    await compose('down', '--volumes')

    await writeKeyCases(path)
    await writeFile(
      join(path, 'compose.override.yaml'),
      'services: { web: { ports: ["127.0.0.1:81:80"] } }',
    )
    const { source, open } = await readProject({ path, environment: {} })
    await engine.apply(source, { open })
    expect(
      await observeKeyCases((service, command) => execute(engine, { service, command })),
    ).toEqual(plain)
    // This differs from Compose: the gateway connects from outside, and it keeps the LAN out.
    expect(await native.run('wget', '-qO-', 'http://172.29.7.1:81')).toBe('page\n')
    const again = await readProject({ path, environment: {} })
    expect(await engine.apply(again.source, again)).toEqual({ changes: [], conflicts: [] })
  },
)
